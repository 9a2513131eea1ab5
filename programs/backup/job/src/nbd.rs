//! The part of an NBD client that `qemu-nbd` needs: one request at a time, and simple replies.
//! See <https://github.com/NetworkBlockDevice/nbd/blob/master/doc/proto.md>.

mod server;

pub use server::{Access, Server};

use std::{
    io::{Error, Read, Result, Write},
    os::unix::net::UnixStream,
    time::Duration,
};

/// A sync of a large disk, or a read at idle priority, can take minutes.
const TIMEOUT: Duration = Duration::from_secs(300);

const GREETING: &[u8; 16] = b"NBDMAGICIHAVEOPT";
const FIXED_NEWSTYLE_AND_NO_ZEROES: u32 = 3;
const OPTION_EXPORT_NAME: u32 = 1;
const REQUEST_MAGIC: u32 = 0x2560_9513;
const REPLY_MAGIC: u32 = 0x6744_6698;

#[derive(Clone, Copy)]
enum Command {
    Read = 0,
    Write = 1,
    Disconnect = 2,
    Flush = 3,
    WriteZeroes = 6,
}

/// A connection to a disk. After an error it must not be used again.
pub struct Connection {
    stream: UnixStream,
    /// The disk's size in bytes.
    pub size: u64,
}

impl Connection {
    /// Selects the default export.
    pub fn negotiate(mut stream: UnixStream) -> Result<Connection> {
        stream.set_read_timeout(Some(TIMEOUT))?;
        stream.set_write_timeout(Some(TIMEOUT))?;
        if receive(&mut stream)? != *GREETING {
            return Err(Error::other("the server does not speak NBD"));
        }
        let _server_flags: [u8; 2] = receive(&mut stream)?;
        stream.write_all(&FIXED_NEWSTYLE_AND_NO_ZEROES.to_be_bytes())?;
        let name_length = [0; 4];
        let option = [&GREETING[8..], &OPTION_EXPORT_NAME.to_be_bytes(), &name_length];
        stream.write_all(&option.concat())?;
        let size = u64::from_be_bytes(receive(&mut stream)?);
        let _export_flags: [u8; 2] = receive(&mut stream)?;
        Ok(Connection { stream, size })
    }

    /// Reads a range within the disk.
    pub fn read(&mut self, offset: u64, length: usize) -> Result<Vec<u8>> {
        self.send(Command::Read, offset, length)?;
        self.reply()?;
        let mut data = vec![0; length];
        self.stream.read_exact(&mut data)?;
        Ok(data)
    }

    /// Writes data, which is durable only after a flush.
    pub fn write(&mut self, offset: u64, data: &[u8]) -> Result<()> {
        self.send(Command::Write, offset, data.len())?;
        self.stream.write_all(data)?;
        self.reply()
    }

    /// Makes a range read as zeros.
    pub fn write_zeros(&mut self, offset: u64, length: usize) -> Result<()> {
        self.send(Command::WriteZeroes, offset, length)?;
        self.reply()
    }

    /// Makes all earlier writes durable.
    pub fn flush(&mut self) -> Result<()> {
        self.send(Command::Flush, 0, 0)?;
        self.reply()
    }

    /// Ends the connection, so that the server can exit.
    pub fn disconnect(mut self) {
        let _ = self.send(Command::Disconnect, 0, 0);
    }

    fn send(&mut self, command: Command, offset: u64, length: usize) -> Result<()> {
        let length = u32::try_from(length).map_err(Error::other)?;
        let (flags, cookie) = ([0; 2], [0; 8]);
        let request: [&[u8]; 6] = [
            &REQUEST_MAGIC.to_be_bytes(),
            &flags,
            &(command as u16).to_be_bytes(),
            &cookie,
            &offset.to_be_bytes(),
            &length.to_be_bytes(),
        ];
        self.stream.write_all(&request.concat())
    }

    fn reply(&mut self) -> Result<()> {
        if u32::from_be_bytes(receive(&mut self.stream)?) != REPLY_MAGIC {
            return Err(Error::other("the server's reply is not NBD"));
        }
        let error = i32::from_be_bytes(receive(&mut self.stream)?);
        let _cookie: [u8; 8] = receive(&mut self.stream)?;
        // NBD's error numbers are those of Linux.
        if error == 0 { Ok(()) } else { Err(Error::from_raw_os_error(error)) }
    }
}

fn receive<const N: usize>(stream: &mut UnixStream) -> Result<[u8; N]> {
    let mut bytes = [0; N];
    stream.read_exact(&mut bytes)?;
    Ok(bytes)
}
