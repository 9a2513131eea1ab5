//! A named pipe that libvirt takes for the file of a saved guest.
//!
//! libvirt expects the header each time it opens the path: 9.0 opens it once, 11.3 twice. All openings share one pipe,
//! because AppArmor and SELinux grant QEMU only the file that is at the path.

use std::{io, os::fd::OwnedFd, path::PathBuf, time::Duration};

use drivers::{
    DriverError,
    stream::{broken, in_time},
};
use rustix::fs::{CWD, Mode, inotify, mkfifoat};
use tokio::{io::AsyncWriteExt, net::unix::pipe, time};

const POLL_INTERVAL: Duration = Duration::from_millis(10);
/// How long libvirt may take to start QEMU.
const START_TIMEOUT: Duration = Duration::from_secs(60);

/// Dropping it ends the guest's memory.
pub(super) struct SavedGuest {
    pub(super) path: PathBuf,
    header: Vec<u8>,
    /// Also open for reading, so that the pipe lasts between libvirt's openings.
    pipe: pipe::Sender,
    /// Has an event for each opening of the path.
    openings: OwnedFd,
}

impl SavedGuest {
    pub(super) fn create(path: PathBuf, definition: &str) -> io::Result<SavedGuest> {
        let _ = std::fs::remove_file(&path);
        mkfifoat(CWD, &path, Mode::RUSR | Mode::WUSR)?;
        let pipe = pipe::OpenOptions::new().read_write(true).open_sender(&path)?;
        let openings =
            inotify::init(inotify::CreateFlags::NONBLOCK | inotify::CreateFlags::CLOEXEC)?;
        inotify::add_watch(&openings, &path, inotify::WatchFlags::OPEN)?;
        Ok(SavedGuest { path, header: header(definition)?, pipe, openings })
    }

    /// Answers each opening with the header, until libvirt has started the guest's QEMU.
    pub(super) async fn write_headers<F: Future<Output = Result<bool, DriverError>>>(
        &mut self,
        has_started: impl Fn() -> F,
    ) -> Result<(), DriverError> {
        let answer = async {
            // The first header is never left out, or libvirt would take the definition from the source's data.
            let mut has_header = false;
            loop {
                // In this order, an opening after the start gets no header.
                let was_opened = rustix::io::read(&self.openings, &mut [0; 1024]).is_ok();
                if has_header && has_started().await? {
                    return Ok(());
                }
                if was_opened {
                    self.pipe.write_all(&self.header).await.map_err(broken)?;
                    has_header = true;
                }
                time::sleep(POLL_INTERVAL).await;
            }
        };
        let result = time::timeout(START_TIMEOUT, answer).await;
        let result = result.unwrap_or_else(|_| Err(broken("libvirt has not started QEMU in time")));
        // Without the file, a libvirt that is late fails instead of waiting for a writer.
        result.inspect_err(|_| _ = std::fs::remove_file(&self.path))
    }

    pub(super) async fn write_memory(&mut self, data: &[u8]) -> Result<(), DriverError> {
        in_time(self.pipe.write_all(data)).await
    }
}

/// The start of a saved guest in version 2 of libvirt's format: the magic, 19 numbers and the definition. The numbers
/// that are 0 say that the guest was not running, and that the memory is not compressed.
fn header(definition: &str) -> io::Result<Vec<u8>> {
    let mut numbers = [0_u32; 19];
    (numbers[0], numbers[1]) = (2, u32::try_from(definition.len() + 1).map_err(io::Error::other)?);
    let numbers = numbers.map(u32::to_ne_bytes);
    Ok([b"LibvirtQemudSave", numbers.as_flattened(), definition.as_bytes(), b"\0"].concat())
}

#[cfg(test)]
mod tests {
    use std::{
        fs::File,
        io::Read,
        sync::{
            Arc,
            atomic::{AtomicBool, Ordering},
        },
    };

    use super::*;

    /// A reader opens the path this often and reads a header each time. Then it reads the memory.
    async fn check(openings: usize, definition: &str, has_started_before: bool) {
        let directory = tempfile::tempdir().unwrap();
        let mut saved = SavedGuest::create(directory.path().join("pipe"), definition).unwrap();
        let (path, expected) = (saved.path.clone(), saved.header.clone());
        let started = Arc::new(AtomicBool::new(has_started_before));
        let start = started.clone();
        let reader = tokio::task::spawn_blocking(move || {
            let open = |_| {
                let (mut file, mut header) = (File::open(&path).unwrap(), vec![0; expected.len()]);
                file.read_exact(&mut header).unwrap();
                assert_eq!(header, expected);
                file
            };
            (1..openings).map(open).for_each(drop);
            let last = open(0);
            start.store(true, Ordering::SeqCst);
            // As a security driver may, to label the file.
            File::options().read(true).write(true).open(&path).unwrap();
            io::read_to_string(last).unwrap()
        });
        saved.write_headers(|| async { Ok(started.load(Ordering::SeqCst)) }).await.unwrap();
        saved.write_memory(b"memory").await.unwrap();
        drop(saved);
        assert_eq!(reader.await.unwrap(), "memory");
    }

    #[tokio::test]
    async fn memory_follows_the_header_however_often_the_path_is_opened() {
        let longer_than_a_pipe = "x".repeat(100_000);
        for openings in 1..=3 {
            check(openings, "<domain/>", false).await;
            check(openings, &longer_than_a_pipe, false).await;
        }
        check(1, "<domain/>", true).await;
    }
}
