use domain::image::FileKind;
use newtype_uuid::GenericUuid;

use super::*;
use crate::disk::qemu_img;

#[test]
fn layer_takes_the_key_of_the_one_below_and_has_no_plain_text() {
    if Command::new("qemu-img").arg("--version").output().is_err() {
        return;
    }
    let directory = tempfile::tempdir().unwrap();
    let [image, lower, upper] =
        ["image", "a.qcow2", "a.4.qcow2"].map(|it| directory.path().join(it));
    let key = DiskKeyId::from_untyped_uuid(uuid::Uuid::new_v4());
    std::fs::write(&image, vec![b'I'; 1 << 20]).unwrap();
    let create = || qemu_img::create(&lower, Some((&image, FileKind::Raw)), None, Some(key));
    assert!(create().unwrap_err().message.contains("has not sent"));
    add_key(key, DiskKey::new("passphrase".to_owned()));
    create().unwrap();
    qemu_img::create(&upper, Some(("a.qcow2".as_ref(), FileKind::Qcow2)), None, None).unwrap();
    assert_eq!((key_of(&upper), layers_below(&upper)), (Ok(Some(key)), Ok(vec![lower])));

    // The write copies the rest of its cluster up from the image.
    let (name, mut io) = (qemu_name(&upper).unwrap(), Command::new("qemu-io"));
    unlock(&mut io, &name).unwrap();
    io.args(["-c", "write -P 87 0 4k", "-c", "read -P 73 4k 4k"]).arg(&name);
    assert!(io.output().unwrap().status.success());
    let content = std::fs::read(&upper).unwrap();
    assert!(!content.windows(16).any(|it| it == [b'W'; 16] || it == [b'I'; 16]));
    assert_eq!(file_in(&name), Some(upper));
}
