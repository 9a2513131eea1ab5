//! Reads the text in screenshots of a VGA text mode.
//!
//! The screen is a grid of 80 columns. Each cell is compared with the glyphs of the VGA BIOS's font.

use std::io::Read;

use flate2::read::ZlibDecoder;

/// The VGA BIOS, which contains the font.
const FIRMWARE: &str = "/usr/share/seabios/vgabios-stdvga.bin";
/// The font's second glyph, a face. The first is empty and of the same size, and the others follow.
const SMILEY_GLYPH: [u8; GLYPH_HEIGHT] = *b"\0\0\x7e\x81\xa5\x81\x81\xbd\x99\x81\x81\x7e\0\0\0\0";
/// The lines of a glyph. Each is a byte, with one bit per pixel.
const GLYPH_HEIGHT: usize = 16;
const COLUMNS: usize = 80;

/// Which pixels of a screen are lit, line by line.
pub struct Screenshot {
    pub width: usize,
    pub lit: Vec<bool>,
}

impl Screenshot {
    /// Decodes a PNG as QEMU writes it: three bytes per pixel, not interlaced.
    pub fn from_png(png: &[u8]) -> Screenshot {
        let (mut rest, mut size, mut compressed) = (&png[8..], [0; 2], Vec::new());
        while let Some((head, after)) = rest.split_at_checked(8) {
            let (data, next) = after.split_at(big_endian(&head[..4]));
            match &head[4..] {
                b"IHDR" => {
                    // 8 bits per channel, RGB, standard compression and filters, not interlaced.
                    assert_eq!(data[8..], [8, 2, 0, 0, 0], "another kind of PNG");
                    size = [big_endian(&data[..4]), big_endian(&data[4..8])];
                }
                b"IDAT" => compressed.extend_from_slice(data),
                _ => {}
            }
            // Skip the checksum.
            rest = &next[4..];
        }
        let mut lines = Vec::new();
        ZlibDecoder::new(&compressed[..]).read_to_end(&mut lines).unwrap();
        let [width, height] = size;
        let (mut lit, mut above) = (Vec::new(), vec![0; width * 3]);
        assert_eq!(lines.len(), (width * 3 + 1) * height);
        for line in lines.chunks(width * 3 + 1) {
            above = unfiltered(line[0], &line[1..], &above);
            lit.extend(above.chunks(3).map(|pixel| pixel != [0; 3]));
        }
        Screenshot { width, lit }
    }

    /// Returns the text on a black screen. Each line has the screen's full width.
    pub fn text(&self) -> String {
        let firmware = std::fs::read(FIRMWARE).unwrap();
        let face = firmware.windows(GLYPH_HEIGHT).position(|it| it == SMILEY_GLYPH).unwrap();
        let font = &firmware[face - GLYPH_HEIGHT..];
        let letter = |row: usize, column: usize| {
            let line = |y: usize| {
                let from = (row * GLYPH_HEIGHT + y) * self.width + column * (self.width / COLUMNS);
                self.lit[from..from + 8].iter().fold(0_u8, |bits, lit| bits << 1 | u8::from(*lit))
            };
            let seen: [u8; GLYPH_HEIGHT] = std::array::from_fn(line);
            let matches_glyph =
                |code: &u8| font[usize::from(*code) * GLYPH_HEIGHT..].starts_with(&seen);
            (b' '..=b'~').find(matches_glyph).map_or('\u{fffd}', char::from)
        };
        let rows = self.lit.len() / self.width / GLYPH_HEIGHT;
        let row = |row| (0..COLUMNS).map(|column| letter(row, column)).chain(['\n']).collect();
        (0..rows).map(row).collect::<Vec<String>>().concat()
    }
}

fn big_endian(bytes: &[u8]) -> usize {
    bytes.iter().fold(0, |value, byte| value << 8 | usize::from(*byte))
}

/// Reverses the PNG filter of a line, which stores each byte's difference from its left and upper neighbours.
fn unfiltered(filter: u8, line: &[u8], above: &[u8]) -> Vec<u8> {
    let mut bytes: Vec<u8> = Vec::with_capacity(line.len());
    for (at, delta) in line.iter().enumerate() {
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
        bytes.push(delta.wrapping_add(u8::try_from(expected).unwrap()));
    }
    bytes
}
