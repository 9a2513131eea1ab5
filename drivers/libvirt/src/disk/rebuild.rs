//! Creates the layer of a rebuild: a copy of an image that hides all layers below it.

use std::path::Path;

use domain::image::FileKind;
use drivers::{DriverError, LaunchSpec};

use super::{encryption::qemu_name, qcow2, qemu_img, size_mib};
use crate::store::{
    ImageFile,
    medium::{Medium, Room},
};

/// Creates a layer at `path` that reads as the new image, followed by zeros. It is backed by `backing`, like every
/// layer, and does not refer to the image's file.
pub(crate) fn create_layer(
    medium: &dyn Medium,
    launch: &LaunchSpec,
    (image, kind): ImageFile,
    backing: &Path,
    path: &Path,
) -> Result<(), DriverError> {
    let image_bytes = u64::from(size_mib(image, kind)?) << 20;
    let size =
        qcow2::size_of(backing)?.max(image_bytes).max(u64::from(launch.spec.root_disk_mib) << 20);
    medium.add(path, Room { data_bytes: image_bytes, disk_bytes: size }, launch.fence, &|partial| {
        // An overlay of the full size makes `convert` write the zeros behind the image too.
        let padded = partial.with_extension("padded.partial");
        let fill = || {
            qemu_img::create(&padded, Some((image, kind)), Some(size), None)?;
            let backing = Path::new(backing.file_name().unwrap_or_default());
            qemu_img::create(partial, Some((backing, FileKind::Qcow2)), Some(size), None)?;
            qemu_img::fill(&qemu_name(partial)?, (&padded, FileKind::Qcow2), false)
        };
        let filled = fill();
        let _ = std::fs::remove_file(&padded);
        filled
    })
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use domain::Fence;

    use super::*;
    use crate::{disk::run_command, store::medium::Files};

    #[test]
    fn layer_reads_as_the_image_and_hides_the_old_data() {
        if Command::new("qemu-img").arg("--version").output().is_err() {
            return;
        }
        let directory = tempfile::tempdir().unwrap();
        let file = |name: &str| directory.path().join(name);
        let qemu_img = |arguments: &str| {
            let mut command = Command::new("qemu-img");
            command.args(arguments.split(' ')).current_dir(directory.path());
            run_command(command).unwrap();
        };
        std::fs::write(file("old"), vec![7; 4 << 20]).unwrap();
        qemu_img("convert -f raw -O qcow2 old root.qcow2");
        let mut expected = vec![0; 1 << 20];
        expected[1..512].fill(0xfe);
        std::fs::write(file("image"), &expected).unwrap();

        let (launch, image) =
            (drivers::conformance::launch_spec(1, Fence::new(1, 1)), file("image"));
        create_layer(
            &Files::default(),
            &launch,
            (&image, FileKind::Raw),
            &file("root.qcow2"),
            &file("root.5.qcow2"),
        )
        .unwrap();
        std::fs::remove_file(file("image")).unwrap();
        assert_eq!(std::fs::read_dir(directory.path()).unwrap().count(), 3);
        qemu_img("convert -f qcow2 -O raw root.5.qcow2 new");
        expected.resize(4 << 20, 0);
        assert!(std::fs::read(file("new")).unwrap() == expected);
    }
}
