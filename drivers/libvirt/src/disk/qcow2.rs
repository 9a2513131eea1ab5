//! Reads qcow2 headers.

use std::{
    ffi::OsString,
    fs::File,
    io::{self, Seek},
    os::unix::{ffi::OsStringExt, fs::FileExt},
    path::{Path, PathBuf},
};

use drivers::DriverError;

use crate::libvirt::error::io;

/// The backing file of a qcow2 file, if any.
///
/// # Errors
/// If the header cannot be read.
pub(crate) fn backing_file(file: &File) -> io::Result<Option<PathBuf>> {
    let (mut offset, mut length) = ([0; 8], [0; 4]);
    file.read_exact_at(&mut offset, 8)?;
    file.read_exact_at(&mut length, 16)?;
    let (offset, length) = (u64::from_be_bytes(offset), u32::from_be_bytes(length));
    if offset == 0 {
        return Ok(None);
    }
    // QEMU's limit.
    const BYTES_MAX: u32 = 1_023;
    let mut name = vec![0; usize::try_from(length.min(BYTES_MAX)).unwrap_or(0)];
    file.read_exact_at(&mut name, offset)?;
    Ok(Some(OsString::from_vec(name).into()))
}

/// The virtual size of a qcow2 disk.
///
/// # Errors
/// If the header cannot be read.
pub(crate) fn size_bytes(file: &File) -> io::Result<u64> {
    const SIZE_OFFSET: u64 = 24;
    read_u64(file, SIZE_OFFSET)
}

/// Like `size_bytes`, for the layer at a path.
pub(crate) fn size_of(layer: &Path) -> Result<u64, DriverError> {
    File::open(layer).and_then(|file| size_bytes(&file)).map_err(io("the VM's disk"))
}

/// The length of a layer's file or volume.
pub(crate) fn stored_bytes(layer: &Path) -> Result<u64, DriverError> {
    File::open(layer)
        .and_then(|mut file| file.seek(io::SeekFrom::End(0)))
        .map_err(io("the VM's disk"))
}

/// The offset of the LUKS header in a qcow2 file. `None` if it is not encrypted.
///
/// # Errors
/// If the header cannot be read, or the file has another kind of encryption.
pub(crate) fn luks_header(file: &File) -> io::Result<Option<u64>> {
    const METHOD_OFFSET: u64 = 32;
    const LUKS_EXTENSION: u64 = 0x0537_be77;
    if read_u64(file, METHOD_OFFSET)? >> 32 == 0 {
        return Ok(None);
    }

    let data = find_extension(file, LUKS_EXTENSION)?;
    let data = data.ok_or_else(|| io::Error::other("it is encrypted, but not with LUKS"))?;
    read_u64(file, data).map(Some)
}

/// Whether a qcow2 file declares its backing file as raw.
///
/// # Errors
/// If the header cannot be read.
pub(crate) fn has_raw_backing(file: &File) -> io::Result<bool> {
    const BACKING_FORMAT_EXTENSION: u64 = 0xe279_2aca;
    let Some(data) = find_extension(file, BACKING_FORMAT_EXTENSION)? else { return Ok(false) };
    Ok(read_u64(file, data)?.to_be_bytes() == *b"raw\0\0\0\0\0")
}

/// The offset of the data of a header extension.
fn find_extension(file: &File, kind: u64) -> io::Result<Option<u64>> {
    const HEADER_LENGTH_OFFSET: u64 = 100;
    // Each extension is a type, a length, and data that is padded to 8 bytes.
    let mut offset = read_u64(file, HEADER_LENGTH_OFFSET)? >> 32;
    loop {
        let extension = read_u64(file, offset)?;
        match extension >> 32 {
            0 => return Ok(None),
            found if found == kind => return Ok(Some(offset + 8)),
            _ => offset += 8 + (extension & 0xffff_ffff).next_multiple_of(8),
        }
    }
}

/// Whether a qcow2 file was never written to: its L1 table is empty.
///
/// # Errors
/// If the header or the table cannot be read.
pub(crate) fn is_blank(file: &File) -> io::Result<bool> {
    const L1_SIZE_OFFSET: u64 = 36;
    const L1_TABLE_OFFSET: u64 = 40;
    let mut length = [0; 4];
    file.read_exact_at(&mut length, L1_SIZE_OFFSET)?;
    // QEMU limits the table to 32 MiB.
    let entries = usize::try_from(u32::from_be_bytes(length)).unwrap_or(0).min(4 << 20);
    let mut table = vec![0; entries * 8];
    file.read_exact_at(&mut table, read_u64(file, L1_TABLE_OFFSET)?)?;
    Ok(table.iter().all(|byte| *byte == 0))
}

pub(crate) fn read_u64(file: &File, offset: u64) -> io::Result<u64> {
    let mut bytes = [0; 8];
    file.read_exact_at(&mut bytes, offset)?;
    Ok(u64::from_be_bytes(bytes))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn backing_file_is_read_from_the_header() {
        let file = tempfile::tempfile().unwrap();
        file.write_all_at(&[0; 104], 0).unwrap();
        assert_eq!(backing_file(&file).unwrap(), None);
        file.write_all_at(&200_u64.to_be_bytes(), 8).unwrap();
        file.write_all_at(&7_u32.to_be_bytes(), 16).unwrap();
        file.write_all_at(b"/images/and more", 200).unwrap();
        assert_eq!(backing_file(&file).unwrap(), Some("/images".into()));
    }

    #[test]
    fn size_and_blankness_are_read_from_the_header() {
        let file = tempfile::tempfile().unwrap();
        file.write_all_at(&[0; 104], 0).unwrap();
        file.write_all_at(&(5_u64 << 20).to_be_bytes(), 24).unwrap();
        file.write_all_at(&2_u32.to_be_bytes(), 36).unwrap();
        file.write_all_at(&200_u64.to_be_bytes(), 40).unwrap();
        file.write_all_at(&[0; 16], 200).unwrap();
        assert_eq!(size_bytes(&file).unwrap(), 5 << 20);
        assert!(is_blank(&file).unwrap());
        file.write_all_at(&[1], 215).unwrap();
        assert!(!is_blank(&file).unwrap());
    }
}
