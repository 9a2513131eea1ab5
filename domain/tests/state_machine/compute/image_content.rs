//! The recognition of image files by their first bytes.

use novacron_domain::image::{
    FileKind,
    content::{Content, HEAD_BYTES, check},
};

/// Builds a header of zeros with these signatures.
fn head(signatures: &[(usize, &[u8])]) -> Vec<u8> {
    let mut head = vec![0; HEAD_BYTES];
    for (at, signature) in signatures {
        head[*at..at + signature.len()].copy_from_slice(signature);
    }
    head
}

fn disk(version: u8, backing: u8, features: u8) -> Vec<u8> {
    let size = (48_u64 << 20 | 1).to_be_bytes();
    head(&[(0, b"QFI\xfb"), (7, &[version]), (15, &[backing]), (24, &size), (79, &[features])])
}

#[test]
fn content_must_match_the_declared_format() {
    const SIZE: u64 = 5 << 20;
    use FileKind::{Initrd, Kernel, Qcow2, Raw};
    let boots: &[(usize, &[u8])] = &[(510, b"\x55\xaa")];
    let page = b"\n<!DOCTYPE html><title>404 Not Found</title>".to_vec();
    let table: &[(FileKind, Vec<u8>, Result<u32, &str>)] = &[
        (Qcow2, disk(3, 0, 0), Ok(49)),
        (Qcow2, disk(2, 0, 0xff), Ok(49)),
        (Qcow2, disk(3, 0, 1), Ok(49)),
        (Qcow2, disk(3, 200, 0), Err("has a backing file; convert it with `qemu-img")),
        (Qcow2, disk(2, 200, 0), Err("has a backing file")),
        (Qcow2, disk(3, 0, 4), Err("keeps its data in a separate file")),
        (Qcow2, disk(1, 0, 0), Err("version 1")),
        (Qcow2, disk(4, 0, 0), Err("cannot be read")),
        (Qcow2, disk(3, 0, 0)[..20].to_vec(), Err("cannot be read")),
        (Qcow2, head(&[(0, b"QFI\xfb"), (7, &[3]), (24, &[0xff; 8])]), Err("more than")),
        (Qcow2, head(&[]), Err("is not a qcow2 disk")),
        (Qcow2, head(boots), Err("is a raw disk; import it as raw")),
        (Qcow2, page.clone(), Err("is a web page (HTML)")),
        (Qcow2, b"root:x:0:0:root:/root:/bin/bash\n".to_vec(), Err("is a text")),
        (Qcow2, Vec::new(), Err("is empty")),
        (Raw, head(boots), Ok(5)),
        (Raw, head(&[]), Ok(5)),
        (Raw, vec![0xc3; 700], Ok(5)),
        (Raw, disk(3, 0, 0), Err("is a qcow2 disk; import it as qcow2")),
        (
            Raw,
            head(&[(0, b"\xfd7zXZ\0")]),
            Err("is compressed with xz; decompress it with `unxz FILE`"),
        ),
        (Raw, head(&[(0, b"\x1f\x8b\x08")]), Err("gunzip")),
        (Raw, head(&[(0, b"\x28\xb5\x2f\xfd")]), Err("unzstd")),
        (Raw, head(&[(0, b"BZh9"), (4, b"1AY&SY")]), Err("bunzip2")),
        (Raw, head(&[(0, b"KDMV")]), Err("(vmdk); convert it with `qemu-img convert -O qcow2")),
        (Raw, b"# Disk DescriptorFile\nversion=1\n".to_vec(), Err("vmdk")),
        (Raw, head(&[(0, b"vhdxfile")]), Err("vhdx")),
        (Raw, head(&[(0, b"conectix")]), Err("vhd")),
        (Raw, head(&[(0x40, b"\x7f\x10\xda\xbe")]), Err("vdi")),
        (Raw, head(&[(257, b"ustar")]), Err("ova")),
        (Raw, head(&[(0, b"PK\x03\x04")]), Err("unzip")),
        (Raw, head(&[(32_769, b"CD001")]), Err("iso")),
        (Raw, head(&[(32_769, b"CD001"), (510, b"\x55\xaa")]), Ok(5)),
        (Raw, head(&[(0x202, b"HdrS"), (510, b"\x55\xaa")]), Err("is a Linux kernel")),
        (Raw, page.clone(), Err("is a web page (HTML)")),
        (Kernel, head(&[(0x202, b"HdrS"), (510, b"\x55\xaa")]), Ok(0)),
        (Kernel, head(&[(0, b"\x1f\x8b\x08")]), Ok(0)),
        (Kernel, page.clone(), Err("is a web page (HTML)")),
        (Initrd, head(&[(0, b"070701")]), Ok(0)),
        (Initrd, Vec::new(), Err("is empty")),
    ];
    for (kind, head, expected) in table {
        let found = check(*kind, head, SIZE);
        let prefix = &head[..head.len().min(40)];
        match (&found, expected) {
            (Err(found), Err(expected)) => assert!(found.contains(expected), "{found}"),
            _ => assert_eq!(found, expected.map_err(str::to_owned), "{kind:?} {prefix:x?}"),
        }
    }
}

#[test]
fn disks_are_distinguished_from_other_files() {
    let cd: &[(usize, &[u8])] = &[(32_769, b"CD001"), (510, b"\x55\xaa")];
    let table = [
        (disk(3, 0, 0), Ok(FileKind::Qcow2)),
        (head(&[(510, b"\x55\xaa")]), Ok(FileKind::Raw)),
        (head(&[]), Err("if it is a raw disk")),
        (head(cd), Err("USB stick")),
        (head(&[(0, b"vhdxfile")]), Err("qemu-img")),
    ];
    for (head, expected) in table {
        match (Content::of(&head).disk_format(), expected) {
            (Err(found), Err(expected)) => assert!(found.contains(expected), "{found}"),
            (found, expected) => assert_eq!(found, expected.map_err(str::to_owned)),
        }
    }
}
