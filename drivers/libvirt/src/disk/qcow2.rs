//! What the head of a qcow2 file says.

use std::{
    ffi::OsString,
    fs::File,
    io,
    os::unix::{ffi::OsStringExt, fs::FileExt},
    path::PathBuf,
};

/// The file that a qcow2 file rests on, if it rests on one.
///
/// # Errors
/// When it cannot be read.
pub(crate) fn backing(file: &File) -> io::Result<Option<PathBuf>> {
    let (mut offset, mut length) = ([0; 8], [0; 4]);
    file.read_exact_at(&mut offset, 8)?;
    file.read_exact_at(&mut length, 16)?;
    let (offset, length) = (u64::from_be_bytes(offset), u32::from_be_bytes(length));
    if offset == 0 {
        return Ok(None);
    }
    // More than that QEMU does not take.
    const BYTES_MAX: u32 = 1_023;
    let mut name = vec![0; usize::try_from(length.min(BYTES_MAX)).unwrap_or(0)];
    file.read_exact_at(&mut name, offset)?;
    Ok(Some(OsString::from_vec(name).into()))
}

/// The size of the disk that a qcow2 file holds.
///
/// # Errors
/// When it cannot be read.
pub(crate) fn size_bytes(file: &File) -> io::Result<u64> {
    const SIZE: u64 = 24;
    number(file, SIZE)
}

/// Whether nothing was ever written to a qcow2 file: no part of the disk has a place in it.
///
/// # Errors
/// When it cannot be read.
pub(crate) fn is_blank(file: &File) -> io::Result<bool> {
    const TABLE_LENGTH: u64 = 36;
    const TABLE: u64 = 40;
    let mut length = [0; 4];
    file.read_exact_at(&mut length, TABLE_LENGTH)?;
    // QEMU takes tables up to 32 MiB.
    let entries = usize::try_from(u32::from_be_bytes(length)).unwrap_or(0).min(4 << 20);
    let mut table = vec![0; entries * 8];
    file.read_exact_at(&mut table, number(file, TABLE)?)?;
    Ok(table.iter().all(|byte| *byte == 0))
}

fn number(file: &File, offset: u64) -> io::Result<u64> {
    let mut bytes = [0; 8];
    file.read_exact_at(&mut bytes, offset)?;
    Ok(u64::from_be_bytes(bytes))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_disk_says_what_it_rests_on() {
        let file = tempfile::tempfile().unwrap();
        file.write_all_at(&[0; 104], 0).unwrap();
        assert_eq!(backing(&file).unwrap(), None);
        file.write_all_at(&200_u64.to_be_bytes(), 8).unwrap();
        file.write_all_at(&7_u32.to_be_bytes(), 16).unwrap();
        file.write_all_at(b"/images/and more", 200).unwrap();
        assert_eq!(backing(&file).unwrap(), Some("/images".into()));
    }

    #[test]
    fn a_disk_says_its_size_and_whether_it_was_written() {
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
