//! Tests with disks that `qemu-img` creates. If it is not installed, the error must name its package.

use std::{fs, process::Command};

use super::*;

const MIB: usize = 1 << 20;

fn qemu_img(arguments: &[&str]) {
    let output = Command::new("qemu-img").args(arguments).output().unwrap();
    assert!(output.status.success(), "{arguments:?}: {output:?}");
}

fn source(path: &Path) -> Source {
    Source::new(None, path.display().to_string())
}

#[test]
fn conversion_to_qcow2_keeps_the_content() {
    let folder = tempfile::tempdir().unwrap();
    let path = |name: &str| folder.path().join(name);
    if !qemu_img::is_installed() {
        fs::write(path("disk"), b"vhdxfile").unwrap();
        let error = to_qcow2(&source(&path("disk")), &path("disk"), &|| Ok(())).unwrap_err();
        assert!(error.to_string().contains("qemu-utils"), "{error}");
        return;
    }
    let mut disk = vec![0; 3 * MIB];
    disk[510..512].copy_from_slice(b"\x55\xaa");
    disk[2 * MIB..2 * MIB + 4].copy_from_slice(b"data");
    fs::write(path("raw"), &disk).unwrap();
    let raw = path("raw").display().to_string();
    let formats = [
        ("vmdk", "subformat=monolithicSparse"),
        ("vhdx", "subformat=dynamic"),
        ("vpc", "subformat=dynamic,force_size=on"),
        ("vpc", "subformat=fixed,force_size=on"),
        ("vdi", "static=off"),
        ("vmdk", "subformat=streamOptimized"),
    ];
    let check = |name: &str| {
        let path = path(name);
        let converted = if name == "raw" {
            shrink(name, &path, &|| Ok(()))
        } else {
            to_qcow2(&source(&path), &path, &|| Ok(()))
        };
        let converted = converted.unwrap().unwrap();
        assert_eq!(Content::of(&fs::read(converted.path()).unwrap()), Content::Qcow2, "{name}");
        let back = folder.path().join("back").display().to_string();
        let converted = converted.path().display().to_string();
        qemu_img(&["convert", "-f", "qcow2", "-O", "raw", &converted, &back]);
        assert!(fs::read(back).unwrap() == disk, "{name}");
    };
    for (format, options) in formats {
        let to = path("disk").display().to_string();
        qemu_img(&["convert", "-f", "raw", "-O", format, "-o", options, &raw, &to]);
        check("disk");
    }
    // The last format is the one in .ova files.
    let vmdk = fs::read(path("disk")).unwrap();
    let mut gzip = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    io::Write::write_all(&mut gzip, &vmdk).unwrap();
    for member in [vmdk, gzip.finish().unwrap(), disk.clone()] {
        let mut archive = tar::Builder::new(fs::File::create(path("ova")).unwrap());
        for (name, data) in [("web.ovf", b"<Envelope/>" as &[u8]), ("web-disk1", &member)] {
            let mut header = tar::Header::new_ustar();
            header.set_size(data.len() as u64);
            archive.append_data(&mut header, name, data).unwrap();
        }
        archive.finish().unwrap();
        check("ova");
    }
    check("raw");
    let unchanged = to_qcow2(&source(&path("raw")), &path("raw"), &|| Ok(())).unwrap();
    assert!(unchanged.is_none());
    let cancelled =
        to_qcow2(&source(&path("disk")), &path("disk"), &|| Err(io::Error::other("enough")));
    assert!(cancelled.is_err());
}
