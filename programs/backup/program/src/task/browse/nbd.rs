//! The part of an NBD server that QEMU needs to read a disk: one export, and simple replies.
//! See <https://github.com/NetworkBlockDevice/nbd/blob/master/doc/proto.md>.

use std::{
    io::{Error, Read, Result, Write},
    net::Shutdown,
    os::unix::net::{UnixListener, UnixStream},
    sync::Arc,
    thread,
};

use parking_lot::Mutex;

use super::blobs::Blobs;
use crate::repository::tree::Node;

const GREETING: &[u8; 16] = b"NBDMAGICIHAVEOPT";
const FIXED_NEWSTYLE: u16 = 1;
const OPTION_EXPORT_NAME: u32 = 1;
const OPTION_BYTES_MAX: u32 = 8 << 10;
const OPTION_REPLY_MAGIC: u64 = 0x0003_e889_0455_65a9;
const UNSUPPORTED_OPTION: u32 = (1 << 31) + 1;
const HAS_FLAGS_AND_READ_ONLY: u16 = 3;

const REQUEST_MAGIC: u32 = 0x2560_9513;
const REPLY_MAGIC: u32 = 0x6744_6698;
const READ: u16 = 0;
const READ_BYTES_MAX: u32 = 32 << 20;
const EIO: u32 = 5;

/// The requests that are served at a time, so that a store's round trips overlap.
const THREADS: usize = 8;

struct Export {
    blobs: Arc<Blobs>,
    segments: Vec<Node>,
    size_bytes: u64,
}

/// Serves the disk with these segments until the process ends. QEMU's tools connect one after the other.
pub fn serve(listener: UnixListener, blobs: Arc<Blobs>, segments: Vec<Node>) {
    let size_bytes = segments.iter().map(|segment| segment.size).sum();
    let export = Export { blobs, segments, size_bytes };

    thread::spawn(move || {
        for stream in listener.incoming().map_while(Result::ok) {
            if export.negotiate(&stream).is_ok() {
                export.transmit(&stream);
            }
        }
    });
}

impl Export {
    /// Refuses all options but the oldest, to which clients fall back.
    fn negotiate(&self, mut stream: &UnixStream) -> Result<()> {
        stream.write_all(&[&GREETING[..], &FIXED_NEWSTYLE.to_be_bytes()].concat())?;
        let _client_flags: [u8; 4] = receive(stream)?;

        loop {
            let _magic: [u8; 8] = receive(stream)?;
            let option = u32::from_be_bytes(receive(stream)?);
            let length = u32::from_be_bytes(receive(stream)?);
            if length > OPTION_BYTES_MAX {
                return Err(Error::other("the option is too long"));
            }
            stream.read_exact(&mut vec![0; length as usize])?;

            if option == OPTION_EXPORT_NAME {
                let flags = HAS_FLAGS_AND_READ_ONLY.to_be_bytes();
                return stream
                    .write_all(&[&self.size_bytes.to_be_bytes()[..], &flags, &[0; 124]].concat());
            }
            let refusal: [&[u8]; 4] = [
                &OPTION_REPLY_MAGIC.to_be_bytes(),
                &option.to_be_bytes(),
                &UNSUPPORTED_OPTION.to_be_bytes(),
                &[0; 4],
            ];
            stream.write_all(&refusal.concat())?;
        }
    }

    /// Serves reads, until the client sends anything else.
    fn transmit(&self, stream: &UnixStream) {
        let (requests, replies) = (Mutex::new(stream), Mutex::new(stream));

        thread::scope(|scope| {
            for _ in 0..THREADS {
                scope.spawn(|| {
                    while self.serve_read(&requests, &replies).is_ok() {}
                    _ = stream.shutdown(Shutdown::Both);
                });
            }
        });
    }

    fn serve_read(
        &self,
        requests: &Mutex<&UnixStream>,
        replies: &Mutex<&UnixStream>,
    ) -> Result<()> {
        let request: [u8; 28] = receive(*requests.lock())?;
        let mut fields = &request[..];
        let magic = u32::from_be_bytes(receive(&mut fields)?);
        let _flags: [u8; 2] = receive(&mut fields)?;
        let command = u16::from_be_bytes(receive(&mut fields)?);
        let cookie: [u8; 8] = receive(&mut fields)?;
        let offset = u64::from_be_bytes(receive(&mut fields)?);
        let length = u32::from_be_bytes(receive(&mut fields)?);

        let is_inside = offset.checked_add(length.into()).is_some_and(|end| end <= self.size_bytes);
        if magic != REQUEST_MAGIC || command != READ || length > READ_BYTES_MAX || !is_inside {
            return Err(Error::other("the request is no read"));
        }

        let mut data = vec![0; length as usize];
        let (error, data) = match self.blobs.read(&self.segments, offset, &mut data) {
            Ok(()) => (0, data),
            Err(_) => (EIO, Vec::new()),
        };

        let mut stream = replies.lock();
        stream
            .write_all(&[&REPLY_MAGIC.to_be_bytes()[..], &error.to_be_bytes(), &cookie].concat())?;
        stream.write_all(&data)
    }
}

fn receive<const N: usize>(mut source: impl Read) -> Result<[u8; N]> {
    let mut bytes = [0; N];
    source.read_exact(&mut bytes)?;
    Ok(bytes)
}
