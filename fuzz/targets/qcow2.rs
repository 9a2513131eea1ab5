//! Parses the headers of uploaded image files.
#![no_main]

use domain::image::{Part, content};

fn sample() -> Vec<u8> {
    let mut head = vec![0; content::HEAD_BYTES];
    head[..8].copy_from_slice(b"QFI\xfb\0\0\0\x03");
    head
}

libfuzzer_sys::fuzz_target!(init: novacron_fuzz::begin([sample()]), |head: &[u8]| {
    for part in [Part::Qcow2, Part::Raw, Part::Kernel, Part::Initrd] {
        let _ = content::check(part, head, head.len() as u64);
    }
});
