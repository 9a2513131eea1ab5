//! Parses the headers of uploaded image files.
#![no_main]

use domain::image::{FileKind, content};

fn sample() -> Vec<u8> {
    let mut head = vec![0; content::HEAD_BYTES];
    head[..8].copy_from_slice(b"QFI\xfb\0\0\0\x03");
    head
}

libfuzzer_sys::fuzz_target!(init: novacron_fuzz::write_samples([sample()]), |head: &[u8]| {
    for kind in [FileKind::Qcow2, FileKind::Raw, FileKind::Kernel, FileKind::Initrd] {
        let _ = content::check(kind, head, head.len() as u64);
    }
});
