//! Writes small ISO 9660 images. Each directory takes one sector.

use std::{collections::BTreeSet, path::Path};

/// Bytes of a sector.
pub(super) const SECTOR: usize = 2_048;
/// The sector of the first volume descriptor.
const DESCRIPTORS: usize = 16;

/// One naming of the files: ISO 9660's own, or Joliet's, which Windows reads.
struct Tree<'a> {
    is_joliet: bool,
    /// The sector of its two path tables, which its directories follow.
    start: usize,
    /// Parents first.
    directories: &'a [&'a Path],
    /// Each file with its sector and its length.
    files: &'a [(&'a Path, usize, usize)],
}

/// Builds an image of these files, given by their paths.
pub(super) fn image(label: &str, files: &[(&str, Vec<u8>)], has_joliet: bool) -> Vec<u8> {
    let parents = files.iter().flat_map(|(path, _)| Path::new(path).ancestors().skip(1));
    let parents: BTreeSet<_> = parents.map(|path| (path.iter().count(), path)).collect();
    let directories: Vec<_> = parents.into_iter().map(|(_, path)| path).collect();
    let trees = 1 + usize::from(has_joliet);
    let start = |tree| DESCRIPTORS + trees + 1 + tree * (2 + directories.len());
    let (mut image, mut placed) = (vec![0; start(trees) * SECTOR], Vec::new());
    for (path, content) in files {
        placed.push((Path::new(path), image.len() / SECTOR, content.len()));
        image.extend(content);
        image.resize(image.len().next_multiple_of(SECTOR), 0);
    }
    let size = image.len() / SECTOR;
    let mut put = |sector: usize, at: usize, bytes: &[u8]| {
        image[sector * SECTOR + at..][..bytes.len()].copy_from_slice(bytes);
    };
    for number in 0..trees {
        let tree = Tree {
            is_joliet: number > 0,
            start: start(number),
            directories: &directories,
            files: &placed,
        };
        tree.describe(label, size)
            .iter()
            .for_each(|(at, bytes)| put(DESCRIPTORS + number, *at, bytes));
        put(tree.start, 0, &tree.path_table(false));
        put(tree.start + 1, 0, &tree.path_table(true));
        directories.iter().for_each(|path| put(tree.sector_of(path), 0, &tree.directory(path)));
    }
    put(DESCRIPTORS + trees, 0, b"\xffCD001\x01");
    image
}

impl Tree<'_> {
    fn text(&self, text: &str) -> Vec<u8> {
        match self.is_joliet {
            true => text.encode_utf16().flat_map(u16::to_be_bytes).collect(),
            false => text.into(),
        }
    }

    fn name(&self, path: &Path, is_directory: bool) -> Vec<u8> {
        let Some(name) = path.file_name().map(|name| name.to_string_lossy()) else {
            return vec![0];
        };
        let suffix = match (is_directory, name.contains('.')) {
            _ if self.is_joliet => return self.text(&name),
            (true, _) => "",
            (false, true) => ";1",
            (false, false) => ".;1",
        };
        (name.to_uppercase() + suffix).into()
    }

    /// The root is its own parent.
    fn position_of(&self, directory: Option<&Path>) -> usize {
        self.directories.iter().position(|it| Some(*it) == directory).unwrap_or(0)
    }

    fn sector_of(&self, directory: &Path) -> usize {
        self.start + 2 + self.position_of(Some(directory))
    }

    /// The fields of its volume descriptor, with their offsets. Dates are left unspecified.
    fn describe(&self, label: &str, sectors: usize) -> Vec<(usize, Vec<u8>)> {
        let spaces = |bytes: usize| self.text(&" ".repeat(bytes))[..bytes].to_vec();
        let mut fields = vec![
            (0, [&[1 + u8::from(self.is_joliet)][..], b"CD001\x01"].concat()),
            (8, spaces(64)),
            (40, self.text(label)),
            (80, both_endian(sectors)),
            (88, if self.is_joliet { b"%/E".into() } else { Vec::new() }),
            (120, [1, 1, SECTOR].map(both_endian_u16).concat()),
            (132, both_endian(self.path_table(false).len())),
            (140, little_endian(self.start).into()),
            (148, big_endian(self.start + 1).into()),
            (156, dir_record(&[0], self.start + 2, SECTOR, true)),
            (190, spaces(623)),
            (881, vec![1]),
        ];
        fields.extend([813, 830, 847, 864].map(|at| (at, vec![b'0'; 16])));
        fields
    }

    fn path_table(&self, is_big_endian: bool) -> Vec<u8> {
        let entry = |path: &&Path| {
            let (name, sector) = (self.name(path, true), both_endian(self.sector_of(path)));
            let (parent, half) =
                (both_endian_u16(self.position_of(path.parent()) + 1), usize::from(is_big_endian));
            let fields =
                [&[byte(name.len()), 0], &sector[4 * half..][..4], &parent[2 * half..][..2], &name];
            [fields.concat(), vec![0; name.len() % 2]].concat()
        };
        self.directories.iter().flat_map(entry).collect()
    }

    fn directory(&self, path: &Path) -> Vec<u8> {
        let directories = self.directories.iter().map(|it| (*it, self.sector_of(it), SECTOR, true));
        let entries =
            directories.chain(self.files.iter().map(|&(path, at, bytes)| (path, at, bytes, false)));
        let entries = entries.filter(|entry| entry.0.parent() == Some(path));
        let entries: BTreeSet<_> = entries
            .map(|(path, at, bytes, is_directory)| {
                (self.name(path, is_directory), at, bytes, is_directory)
            })
            .collect();
        // Itself and its parent come first.
        let parent = self.start + 2 + self.position_of(path.parent());
        let own = [(vec![0], self.sector_of(path), SECTOR, true), (vec![1], parent, SECTOR, true)];
        let entries = own.into_iter().chain(entries);
        entries
            .flat_map(|(name, at, bytes, is_directory)| dir_record(&name, at, bytes, is_directory))
            .collect()
    }
}

/// A directory record.
fn dir_record(name: &[u8], at: usize, bytes: usize, is_directory: bool) -> Vec<u8> {
    // 33 bytes plus the name, padded to an even length.
    let length = (33 + name.len()).next_multiple_of(2);
    let mut dir_record = vec![byte(length), 0];
    dir_record.extend(both_endian(at));
    dir_record.extend(both_endian(bytes));
    dir_record.extend([0; 7]);
    dir_record.extend([if is_directory { 2 } else { 0 }, 0, 0]);
    dir_record.extend(both_endian_u16(1));
    dir_record.push(byte(name.len()));
    dir_record.extend(name);
    dir_record.resize(length, 0);
    dir_record
}

fn byte(number: usize) -> u8 {
    u8::try_from(number).unwrap_or(u8::MAX)
}

fn little_endian(number: usize) -> [u8; 4] {
    u32::try_from(number).unwrap_or(u32::MAX).to_le_bytes()
}

fn big_endian(number: usize) -> [u8; 4] {
    u32::try_from(number).unwrap_or(u32::MAX).to_be_bytes()
}

/// ISO 9660 stores numbers in both byte orders.
fn both_endian(number: usize) -> Vec<u8> {
    [little_endian(number), big_endian(number)].concat()
}

fn both_endian_u16(number: usize) -> Vec<u8> {
    let number = u16::try_from(number).unwrap_or(u16::MAX);
    [number.to_le_bytes(), number.to_be_bytes()].concat()
}
