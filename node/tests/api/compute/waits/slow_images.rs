//! Images that one node sends slowly: its file is a named pipe for one download.

use std::{
    fs::{self, File},
    io::Write as _,
    path::PathBuf,
    sync::mpsc,
    time::Duration,
};

use client::Upload;
use domain::id::Digest;
use rustix::fs::{CWD, FileType, Mode, mknodat};

use crate::{compute::images::create_image_with, harness::Lab, shell::Shell};

/// Nodes send files in chunks of this size.
const CHUNK_BYTES: usize = 512 << 10;
const CHUNKS: usize = 48;

pub(super) struct SlowImage {
    /// The holder's file.
    stored: PathBuf,
    content: Vec<u8>,
}

/// Creates the disk `slow` and the CD `cd` in a cluster of three nodes. Returns the index of their holder. The node after
/// it lacks them, and cannot fetch them yet, since the copies of the other two are damaged.
pub(super) async fn create(lab: &Lab, shell: &Shell) -> (usize, Vec<SlowImage>) {
    let disk = vec![0; CHUNKS * CHUNK_BYTES];
    let mut cd = disk.clone();
    cd[32_769..][..5].copy_from_slice(b"CD001");
    let images = [("slow", "raw", disk), ("cd", "iso", cd)];

    let uploads = images.each_ref().map(|(name, _, content)| {
        fs::write(shell.path(name), content).unwrap();
        let sha256 = Digest::sha256(content).to_string();
        Upload { path: shell.path(name), sha256, size_bytes: content.len() as u64 }
    });
    let client = lab.client();
    let holder = client.upload(&uploads, |_| ()).await.unwrap();
    let index = holder[1..].parse::<usize>().unwrap() - 1;

    let mut created = Vec::new();
    for ((name, part, content), upload) in images.into_iter().zip(uploads) {
        let on = |index: usize| {
            lab.directory().join(format!("n{}/images/{}", index % 3 + 1, upload.sha256))
        };
        // The size is checked when the image is created. Afterwards a short file makes downloads fail sooner.
        fs::write(on(index), [&content[..content.len() - 1], b"x"].concat()).unwrap();
        fs::write(on(index + 2), "").unwrap();
        create_image_with(&client, name, part, &upload, &holder).await.unwrap();
        fs::write(on(index), "").unwrap();
        created.push(SlowImage { stored: on(index), content });
    }
    (index, created)
}

impl SlowImage {
    /// Sends a chunk at each interval, and the rest when the result is dropped. Calls `request`, and returns once the
    /// download has begun.
    pub(super) fn trickle(self, interval: Duration, request: impl FnOnce()) -> mpsc::Sender<()> {
        let next = self.stored.with_extension("next");
        mknodat(CWD, &next, FileType::Fifo, Mode::RWXU, 0).unwrap();
        fs::rename(&next, &self.stored).unwrap();

        let stored = self.stored.clone();
        let (brake, released) = mpsc::channel();
        std::thread::spawn(move || {
            // This blocks until the node opens the pipe. Later readers get a plain file.
            let mut pipe = File::options().write(true).open(&self.stored).unwrap();
            fs::write(&next, &self.content).unwrap();
            fs::rename(&next, &self.stored).unwrap();

            for (number, chunk) in self.content.chunks(CHUNK_BYTES).enumerate() {
                if pipe.write_all(chunk).is_err() {
                    // The node has stopped.
                    return;
                }
                // The second half lasts for minutes, in case the machine is busy.
                let delay = if number < CHUNKS / 2 { interval } else { Duration::from_secs(15) };
                let _ = released.recv_timeout(delay);
            }
        });

        request();
        eventually::blocking::until("the download", || stored.is_file());
        brake
    }
}
