//! Reads the text in screenshots of a VGA text mode.

use std::io::Read;

use flate2::read::ZlibDecoder;

/// The VGA BIOS, which contains the font.
const FIRMWARE: &str = "/usr/share/seabios/vgabios-stdvga.bin";
/// The font's second glyph, a face. The first is empty and of the same size, and the others follow.
const FACE: [u8; HEIGHT] = *b"\0\0\x7e\x81\xa5\x81\x81\xbd\x99\x81\x81\x7e\0\0\0\0";
/// The lines of a glyph. Each is a byte, with one bit per pixel.
const HEIGHT: usize = 16;
const COLUMNS: usize = 80;

/// Which pixels of a screen are lit, line by line.
pub struct Picture {
    pub width: usize,
    pub lit: Vec<bool>,
}

impl Picture {
    /// Decodes a PNG as QEMU writes it: three bytes per pixel, not interlaced.
    pub fn from_png(png: &[u8]) -> Picture {
        let (mut rest, mut size, mut packed) = (&png[8..], [0; 2], Vec::new());
        while let Some((head, after)) = rest.split_at_checked(8) {
            let (data, next) = after.split_at(number(&head[..4]));
            match &head[4..] {
                b"IHDR" => {
                    assert_eq!(data[8..], [8, 2, 0, 0, 0], "another kind of PNG");
                    size = [number(&data[..4]), number(&data[4..8])];
                }
                b"IDAT" => packed.extend_from_slice(data),
                _ => {}
            }
            // Skip the checksum.
            rest = &next[4..];
        }
        let mut lines = Vec::new();
        ZlibDecoder::new(&packed[..]).read_to_end(&mut lines).unwrap();
        let [width, height] = size;
        let (mut lit, mut above) = (Vec::new(), vec![0; width * 3]);
        assert_eq!(lines.len(), (width * 3 + 1) * height);
        for line in lines.chunks(width * 3 + 1) {
            above = unfiltered(line[0], &line[1..], &above);
            lit.extend(above.chunks(3).map(|pixel| pixel != [0; 3]));
        }
        Picture { width, lit }
    }

    /// Returns the text on a black screen. Each line has the screen's full width.
    pub fn text(&self) -> String {
        let firmware = std::fs::read(FIRMWARE).unwrap();
        let face = firmware.windows(HEIGHT).position(|it| it == FACE).unwrap();
        let letters = &firmware[face - HEIGHT..];
        let letter = |row: usize, column: usize| {
            let line = |y: usize| {
                let from = (row * HEIGHT + y) * self.width + column * (self.width / COLUMNS);
                self.lit[from..from + 8].iter().fold(0_u8, |bits, lit| bits << 1 | u8::from(*lit))
            };
            let seen: [u8; HEIGHT] = std::array::from_fn(line);
            let is_it = |code: &u8| letters[usize::from(*code) * HEIGHT..].starts_with(&seen);
            (b' '..=b'~').find(is_it).map_or('\u{fffd}', char::from)
        };
        let rows = self.lit.len() / self.width / HEIGHT;
        let row = |row| (0..COLUMNS).map(|column| letter(row, column)).chain(['\n']).collect();
        (0..rows).map(row).collect::<Vec<String>>().concat()
    }
}

fn number(bytes: &[u8]) -> usize {
    bytes.iter().fold(0, |number, byte| number << 8 | usize::from(*byte))
}

/// Reverses the PNG filter of a line, which stores each byte's difference from its left and upper neighbours.
fn unfiltered(filter: u8, line: &[u8], above: &[u8]) -> Vec<u8> {
    let mut bytes: Vec<u8> = Vec::with_capacity(line.len());
    for (at, differs) in line.iter().enumerate() {
        let before = |line: &[u8]| at.checked_sub(3).map_or(0, |at| i16::from(line[at]));
        let (left, up, corner) = (before(&bytes), i16::from(above[at]), before(above));
        let expected = match filter {
            0 => 0,
            1 => left,
            2 => up,
            3 => i16::midpoint(left, up),
            // The Paeth predictor.
            4 => [left, up, corner]
                .into_iter()
                .min_by_key(|it| (left + up - corner - it).abs())
                .unwrap(),
            other => panic!("no filter of PNG: {other}"),
        };
        bytes.push(differs.wrapping_add(u8::try_from(expected).unwrap()));
    }
    bytes
}
