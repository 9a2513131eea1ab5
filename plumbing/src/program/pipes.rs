//! Serves all pipes of a child on one thread, so that a full pipe blocks neither process.

use std::{
    collections::VecDeque,
    fs::File,
    io::{Error, Read, Result, Write},
    mem,
    os::fd::OwnedFd,
    process::{Child, ExitStatus, Output},
    time::{Duration, Instant},
};

use rustix::{
    event::{PollFd, PollFlags, Timespec, poll},
    io::Errno,
};

/// Linux's `PIPE_BUF`: a writable pipe takes this much without blocking.
const CHUNK_BYTES: usize = 4_096;

#[derive(Clone, Copy)]
enum Stream {
    Stdin,
    Stdout,
    Stderr,
}

#[derive(Default)]
pub(super) struct Pipes {
    open: Vec<(Stream, File)>,
    /// The bytes that are not written yet.
    pub(super) input: VecDeque<u8>,
    stdout: Vec<u8>,
    stderr: Vec<u8>,
}

impl Pipes {
    pub(super) fn take(child: &mut Child) -> Pipes {
        let all = [
            (Stream::Stdin, child.stdin.take().map(OwnedFd::from)),
            (Stream::Stdout, child.stdout.take().map(OwnedFd::from)),
            (Stream::Stderr, child.stderr.take().map(OwnedFd::from)),
        ];
        let open = all.into_iter().filter_map(|(stream, pipe)| Some((stream, File::from(pipe?))));
        Pipes { open: open.collect(), ..Pipes::default() }
    }

    pub(super) fn take_output(&mut self, status: ExitStatus) -> Output {
        Output { status, stdout: mem::take(&mut self.stdout), stderr: mem::take(&mut self.stderr) }
    }

    /// Writes and reads for a time. Returns whether all pipes are closed.
    pub(super) fn transfer(&mut self, timeout: Duration) -> Result<bool> {
        let started = Instant::now();

        while !self.open.is_empty() {
            let Some(left) = timeout.checked_sub(started.elapsed()) else { return Ok(false) };
            let Some(index) = self.find_ready(left)? else { continue };

            let (stream, pipe) = &mut self.open[index];
            let bytes = match stream {
                Stream::Stdin => write_chunk(pipe, &mut self.input),
                Stream::Stdout => read_chunk(pipe, &mut self.stdout)?,
                Stream::Stderr => read_chunk(pipe, &mut self.stderr)?,
            };
            if bytes == 0 {
                self.open.remove(index);
            }
        }
        Ok(true)
    }

    /// Waits for a pipe that does not block, and returns its index.
    fn find_ready(&self, timeout: Duration) -> Result<Option<usize>> {
        let timeout = Timespec::try_from(timeout).map_err(Error::other)?;
        // Each end of a pipe reports only its own direction.
        let events = PollFlags::IN | PollFlags::OUT;
        let mut pipes: Vec<_> =
            self.open.iter().map(|(_, pipe)| PollFd::new(pipe, events)).collect();

        match poll(&mut pipes, Some(&timeout)) {
            Ok(_) => Ok(pipes.iter().position(|pipe| !pipe.revents().is_empty())),
            Err(Errno::INTR) => Ok(None),
            Err(error) => Err(error.into()),
        }
    }
}

fn write_chunk(pipe: &mut File, input: &mut VecDeque<u8>) -> usize {
    let length = input.len().min(CHUNK_BYTES);
    // If the program has stopped reading, its exit status says why.
    let bytes = pipe.write(&input.make_contiguous()[..length]).unwrap_or(0);
    input.drain(..bytes);
    bytes
}

fn read_chunk(pipe: &mut File, output: &mut Vec<u8>) -> Result<usize> {
    let mut chunk = [0; CHUNK_BYTES];
    let bytes = pipe.read(&mut chunk)?;
    output.extend_from_slice(&chunk[..bytes]);
    Ok(bytes)
}
