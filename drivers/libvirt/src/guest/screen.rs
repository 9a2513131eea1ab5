//! A guest's screen: the VNC socket and screenshots.

use std::path::PathBuf;

use async_trait::async_trait;
use domain::id::VmId;
use drivers::{DriverError, ErrorKind, SCREENSHOT_BYTES_MAX, Screen};
use virt::{connect::Connect, domain::Domain, stream::Stream};

use crate::{
    guest::xml,
    host::{CallContext, LibvirtHost},
};

/// The screenshot format of QEMU 7.1 and later.
const PNG: &str = "image/png";
/// The first screen of a guest.
const FIRST_SCREEN: u32 = 0;

#[async_trait]
impl Screen for LibvirtHost {
    async fn screen_socket(&self, vm: VmId) -> Result<PathBuf, DriverError> {
        self.run_read_only(move |ctx| ctx.screen_socket(vm)).await
    }

    async fn screenshot(&self, vm: VmId) -> Result<Vec<u8>, DriverError> {
        self.query_qemu(vm, move |ctx| ctx.screenshot(vm)).await
    }
}

impl CallContext {
    pub(crate) fn screen_socket(&self, id: VmId) -> Result<PathBuf, DriverError> {
        self.check_running(id)?;
        let socket = xml::screen_socket(&self.files().directory(id));
        if socket.exists() {
            return Ok(socket);
        }
        let message = "the guest was started without a screen; reboot the VM to give it one";
        Err(DriverError::new(ErrorKind::Conflict, message))
    }

    pub(crate) fn screenshot(&self, id: VmId) -> Result<Vec<u8>, DriverError> {
        self.check_running(id)?;
        let domain = self.libvirt().require_domain(id)?;
        take_screenshot(&self.libvirt().connect()?, &domain).map_err(|error| match error {
            ScreenshotError::Libvirt(error) => self.libvirt().failed(&error),
            ScreenshotError::Unusable(message) => DriverError::new(ErrorKind::Permanent, message),
        })
    }
}

/// Why a screenshot failed.
#[derive(Debug)]
enum ScreenshotError {
    Libvirt(virt::error::Error),
    Unusable(String),
}

impl From<virt::error::Error> for ScreenshotError {
    fn from(error: virt::error::Error) -> ScreenshotError {
        ScreenshotError::Libvirt(error)
    }
}

/// Takes a screenshot. `connect` must be the connection of `domain`.
fn take_screenshot(connect: &Connect, domain: &Domain) -> Result<Vec<u8>, ScreenshotError> {
    let stream = Stream::new(connect, 0)?;
    let kind = domain.screenshot(&stream, FIRST_SCREEN, 0)?;
    let received = if kind == PNG {
        receive(&stream)
    } else {
        Err(ScreenshotError::Unusable(format!(
            "the host's QEMU takes screenshots as {kind}, not as {PNG}"
        )))
    };
    match received {
        Ok(screenshot) => stream.finish().map(|()| screenshot).map_err(ScreenshotError::Libvirt),
        // Abort, or the rest of the screenshot would be sent on a connection that later calls reuse.
        Err(error) => {
            let _ = stream.abort();
            Err(error)
        }
    }
}

fn receive(stream: &Stream) -> Result<Vec<u8>, ScreenshotError> {
    let (mut screenshot, mut chunk) = (Vec::new(), vec![0; 64 << 10]);
    loop {
        let count = usize::try_from(stream.recv(&mut chunk)?).unwrap_or_default();
        if count == 0 {
            return Ok(screenshot);
        }
        if screenshot.len() + count > SCREENSHOT_BYTES_MAX {
            let message = format!("the screenshot is larger than {SCREENSHOT_BYTES_MAX} bytes");
            return Err(ScreenshotError::Unusable(message));
        }
        screenshot.extend_from_slice(&chunk[..count]);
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
            let screenshot = take_screenshot(&connect, &domain).unwrap();
            assert!(screenshot.starts_with(b"\x89PNG\r\n"), "{:?}", screenshot.get(..8));
            assert!(screenshot.ends_with(b"IEND\xae\x42\x60\x82"));
        }
    }
}
