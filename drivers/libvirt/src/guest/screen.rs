//! A guest's screen: the VNC socket and screenshots.

use std::path::PathBuf;

use domain::id::VmId;
use drivers::{DriverError, ErrorKind, PICTURE_BYTES_MAX};
use virt::{connect::Connect, domain::Domain, stream::Stream};

use crate::{guest::xml, host::Inner};

/// The screenshot format of QEMU 7.1 and later.
const PNG: &str = "image/png";
/// The first screen of a guest.
const FIRST: u32 = 0;

impl Inner {
    pub(crate) fn screen_socket(&self, id: VmId) -> Result<PathBuf, DriverError> {
        self.expect_guest(id)?;
        let socket = xml::screen_socket(&self.directory(id));
        if socket.exists() {
            return Ok(socket);
        }
        let message = "the guest was started without a screen; reboot the VM to give it one";
        Err(DriverError::new(ErrorKind::Conflict, message))
    }

    pub(crate) fn picture(&self, id: VmId) -> Result<Vec<u8>, DriverError> {
        self.expect_guest(id)?;
        let domain = self.existing(id)?;
        take(&self.connect()?, &domain).map_err(|error| match error {
            Untaken::Libvirt(error) => self.failed(&error),
            Untaken::Unusable(message) => DriverError::new(ErrorKind::Permanent, message),
        })
    }
}

/// Why a screenshot failed.
#[derive(Debug)]
enum Untaken {
    Libvirt(virt::error::Error),
    Unusable(String),
}

impl From<virt::error::Error> for Untaken {
    fn from(error: virt::error::Error) -> Untaken {
        Untaken::Libvirt(error)
    }
}

/// Takes a screenshot. `connect` must be the connection of `domain`.
fn take(connect: &Connect, domain: &Domain) -> Result<Vec<u8>, Untaken> {
    let stream = Stream::new(connect, 0)?;
    let kind = domain.screenshot(&stream, FIRST, 0)?;
    let received = if kind == PNG {
        receive(&stream)
    } else {
        Err(Untaken::Unusable(format!("the host's QEMU takes screenshots as {kind}, not as {PNG}")))
    };
    match received {
        Ok(picture) => stream.finish().map(|()| picture).map_err(Untaken::Libvirt),
        // Abort, or the rest of the screenshot would be sent on a connection that later calls reuse.
        Err(error) => {
            let _ = stream.abort();
            Err(error)
        }
    }
}

fn receive(stream: &Stream) -> Result<Vec<u8>, Untaken> {
    let (mut picture, mut piece) = (Vec::new(), vec![0; 64 << 10]);
    loop {
        let count = usize::try_from(stream.recv(&mut piece)?).unwrap_or_default();
        if count == 0 {
            return Ok(picture);
        }
        if picture.len() + count > PICTURE_BYTES_MAX {
            let message = format!("the screenshot is larger than {PICTURE_BYTES_MAX} bytes");
            return Err(Untaken::Unusable(message));
        }
        picture.extend_from_slice(&piece[..count]);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Uses libvirt's test driver, whose only guest has a screen.
    #[test]
    fn screenshot_is_a_complete_png() {
        let connect = Connect::open(Some("test:///default")).unwrap();
        let domain = connect.lookup_domain_by_name("test").unwrap();
        // The connection can be reused.
        for _ in 0..2 {
            let picture = take(&connect, &domain).unwrap();
            assert!(picture.starts_with(b"\x89PNG\r\n"), "{:?}", picture.get(..8));
            assert!(picture.ends_with(b"IEND\xae\x42\x60\x82"));
        }
    }
}
