//! Detects a file's type from its first bytes. A file that is not a disk must be refused at import, or the mistake
//! would show only when a guest fails to boot.

use super::FileKind;
use crate::limit;

/// The number of leading bytes needed for detection. The signature of a CD has the highest offset.
pub const HEAD_BYTES: usize = (32 << 10) + 6;

/// The detected type of a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Content {
    /// A disk in qcow2 format.
    Qcow2,
    /// A raw disk with a boot sector.
    Disk,
    /// A Linux kernel.
    Kernel,
    /// The image of a CD; some of them boot from a disk too.
    Cd {
        /// Whether it has a boot sector.
        boots_as_disk: bool,
    },
    /// A compressed file that the CLI can decompress.
    Compressed(Compression),
    /// A known format that no guest can boot from.
    Other {
        /// Its description, worded to follow "is".
        description: &'static str,
        /// Advice for the user; `FILE` stands for the file's name.
        remedy: &'static str,
    },
    /// None of these. A raw disk without a boot sector cannot be distinguished from arbitrary bytes.
    Unknown,
}

/// A compression format.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Compression {
    /// gzip.
    Gzip,
    /// xz.
    Xz,
    /// Zstandard.
    Zstd,
}

const CONVERT: &str = "convert it with `qemu-img convert -O qcow2 FILE FILE.qcow2`";
const TEXT: Content = Content::Other {
    description: "a text file, perhaps an error message",
    remedy: "check what it says, and download the file again",
};
const HTML: Content = Content::Other {
    description: "a web page (HTML), perhaps the error page of a download",
    remedy: "check what it says, and download the file again",
};

const fn convertible(description: &'static str) -> Content {
    Content::Other { description, remedy: CONVERT }
}

/// File signatures: offset, bytes and the type that they indicate.
const SIGNATURES: &[(usize, &[u8], Content)] = &[
    (0, b"QFI\xfb", Content::Qcow2),
    (0, b"\x1f\x8b\x08", Content::Compressed(Compression::Gzip)),
    (0, b"\xfd7zXZ\0", Content::Compressed(Compression::Xz)),
    (0, b"\x28\xb5\x2f\xfd", Content::Compressed(Compression::Zstd)),
    (0, b"KDMV", convertible("a VMware disk (vmdk)")),
    (0, b"COWD", convertible("a VMware disk (vmdk)")),
    (
        0,
        b"# Disk DescriptorFile",
        Content::Other {
            description: "the descriptor of a VMware disk (vmdk), whose data is in separate files",
            remedy: CONVERT,
        },
    ),
    (0, b"vhdxfile", convertible("a Hyper-V disk (vhdx)")),
    (0, b"conectix", convertible("a Hyper-V disk (vhd)")),
    (0x40, b"\x7f\x10\xda\xbe", convertible("a VirtualBox disk (vdi)")),
    (0, b"QED\0", convertible("a QED disk")),
    (
        257,
        b"ustar",
        Content::Other {
            description: "an archive (tar, ova)",
            remedy: "unpack it with `tar -xf FILE`, and convert the disk in it with `qemu-img convert -O qcow2 DISK \
                     DISK.qcow2`",
        },
    ),
    (
        0,
        b"PK\x03\x04",
        Content::Other { description: "a zip archive", remedy: "unpack it with `unzip FILE`" },
    ),
    (
        0,
        b"7z\xbc\xaf\x27\x1c",
        Content::Other { description: "a 7z archive", remedy: "unpack it with `7z x FILE`" },
    ),
    (
        4,
        b"1AY&SY",
        Content::Other {
            description: "compressed with bzip2",
            remedy: "decompress it with `bunzip2 FILE`",
        },
    ),
    (0x202, b"HdrS", Content::Kernel),
    (56, b"ARM\x64", Content::Kernel),
];

impl Content {
    /// Detects the type from a file's first [`HEAD_BYTES`], or from the whole file if it is shorter.
    #[must_use]
    pub fn of(head: &[u8]) -> Content {
        let has = |at: usize, signature: &[u8]| {
            head.get(at..).is_some_and(|rest| rest.starts_with(signature))
        };
        if head.is_empty() {
            return Content::Other { description: "empty", remedy: "download the file again" };
        }
        if let Some((.., content)) =
            SIGNATURES.iter().find(|(at, signature, _)| has(*at, signature))
        {
            return *content;
        }
        let boots_as_disk = has(510, b"\x55\xaa");
        // A DVD may have only UDF.
        match (has(32_769, b"CD001") || has(32_769, b"BEA01"), boots_as_disk) {
            (true, _) => Content::Cd { boots_as_disk },
            (false, true) => Content::Disk,
            (false, false) if is_html(head) => HTML,
            (false, false) if is_text(head) => TEXT,
            (false, false) => Content::Unknown,
        }
    }

    /// Returns the description, worded to follow "is", and the remedy.
    const fn describe(self) -> (&'static str, &'static str) {
        match self {
            Content::Qcow2 => ("a qcow2 disk", "import it as qcow2"),
            Content::Disk => ("a raw disk", "import it as raw"),
            Content::Kernel => ("a Linux kernel", "import it as kernel"),
            Content::Cd { boots_as_disk: false } => ("a CD image (iso)", "import it as iso"),
            Content::Cd { boots_as_disk: true } => (
                "a CD image (iso)",
                "import it as iso; imported as raw, this one boots as from a USB stick",
            ),
            Content::Compressed(Compression::Gzip) => {
                ("compressed with gzip", "decompress it with `gunzip FILE`")
            }
            Content::Compressed(Compression::Xz) => {
                ("compressed with xz", "decompress it with `unxz FILE`")
            }
            Content::Compressed(Compression::Zstd) => {
                ("compressed with zstd", "decompress it with `unzstd FILE`")
            }
            Content::Other { description, remedy } => (description, remedy),
            Content::Unknown => ("of an unknown type", "if it is a raw disk, import it as raw"),
        }
    }

    fn to_error<T>(self) -> Result<T, String> {
        let (description, remedy) = self.describe();
        Err(format!("is {description}; {remedy}"))
    }

    /// Returns the disk format.
    ///
    /// # Errors
    /// If the file is not a disk. The message has its type and a remedy, and is worded to follow the file's name.
    pub fn disk_format(self) -> Result<FileKind, String> {
        match self {
            Content::Qcow2 => Ok(FileKind::Qcow2),
            Content::Disk => Ok(FileKind::Raw),
            Content::Kernel
            | Content::Cd { .. }
            | Content::Compressed(_)
            | Content::Other { .. }
            | Content::Unknown => self.to_error(),
        }
    }
}

/// Whether the file begins with text, as an error page or a list of checksums does, but no disk.
fn is_text(head: &[u8]) -> bool {
    let prefix = &head[..head.len().min(512)];
    let is_printable =
        |byte: &u8| !byte.is_ascii_control() || matches!(byte, b'\t' | b'\n' | b'\r');
    // The last character may be truncated.
    let is_utf8 =
        std::str::from_utf8(prefix).map_or_else(|error| error.error_len().is_none(), |_| true);
    is_utf8 && prefix.iter().all(is_printable)
}

/// Whether the text begins like an HTML page.
fn is_html(text: &[u8]) -> bool {
    let text = text.strip_prefix(b"\xef\xbb\xbf").unwrap_or(text).trim_ascii_start();
    let begins = |signature: &[u8]| {
        text.get(..signature.len()).is_some_and(|prefix| prefix.eq_ignore_ascii_case(signature))
    };
    begins(b"<!doctype html") || begins(b"<html")
}

/// Checks a file's first bytes against its declared format. Returns the virtual size of its disk, MiB, or 0 if it is
/// not a disk.
///
/// # Errors
/// If the format differs, or the disk is unusable or too large. The message is worded to follow the file's name.
pub fn check(kind: FileKind, head: &[u8], size_bytes: u64) -> Result<u32, String> {
    let content = Content::of(head);
    let disk_bytes = match (kind, content) {
        (FileKind::Qcow2, Content::Qcow2) => qcow2_size(head)?,
        (FileKind::Raw, Content::Disk | Content::Unknown | Content::Cd { boots_as_disk: true }) => {
            size_bytes
        }
        // A kernel may be compressed, and an initrd may have any format.
        (
            FileKind::Kernel | FileKind::Initrd,
            Content::Kernel | Content::Compressed(_) | Content::Disk | Content::Unknown,
        ) => 0,
        (FileKind::Iso, Content::Cd { .. }) => 0,
        (FileKind::Iso, Content::Unknown) => {
            return Err("is not the image of a CD or DVD; download the file again".to_owned());
        }
        (FileKind::Qcow2, Content::Unknown) => {
            return Err("is not a qcow2 disk; if it is a raw disk, import it as raw".to_owned());
        }
        (
            FileKind::Qcow2 | FileKind::Raw | FileKind::Kernel | FileKind::Initrd | FileKind::Iso,
            _,
        ) => {
            return content.to_error();
        }
    };
    let disk_mib = u32::try_from(disk_bytes.div_ceil(1 << 20)).unwrap_or(u32::MAX);
    if disk_mib > limit::DISK_MIB_MAX {
        return Err(format!("has a disk of more than {} MiB", limit::DISK_MIB_MAX));
    }
    Ok(disk_mib)
}

/// Returns the virtual size of a qcow2 disk, bytes. A file that refers to another file is refused: the hypervisor would
/// open that file on the host too, and the guest could read it.
fn qcow2_size(head: &[u8]) -> Result<u64, String> {
    const EXTERNAL_DATA: u64 = 1 << 2;
    let read_be = |at: usize, bytes: usize| -> Option<u64> {
        let field = head.get(at..at + bytes)?;
        Some(field.iter().fold(0, |value, byte| value << 8 | u64::from(*byte)))
    };
    let (version, backing, size) = (read_be(4, 4), read_be(8, 8), read_be(24, 8));
    let incompatible = if version == Some(2) { Some(0) } else { read_be(72, 8) };
    let reason = match (version, backing, size, incompatible) {
        (Some(2 | 3), Some(0), Some(size), Some(features)) if features & EXTERNAL_DATA == 0 => {
            return Ok(size);
        }
        (Some(2 | 3), Some(0), Some(_), Some(_)) => "keeps its data in a separate file",
        (Some(2 | 3), Some(_), Some(_), Some(_)) => "has a backing file",
        (Some(1), ..) => "is a qcow disk of version 1",
        _ => return Err("has a header that cannot be read; download the file again".to_owned()),
    };
    Err(format!("{reason}; {CONVERT}"))
}
