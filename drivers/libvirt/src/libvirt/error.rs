//! Converts libvirt and I/O errors to driver errors.

use drivers::{DriverError, ErrorKind};
use virt::error::{Error, ErrorNumber};

/// Classifies a libvirt error.
#[expect(clippy::wildcard_enum_match_arm, reason = "the enum belongs to another crate")]
pub(crate) fn from_libvirt(error: &Error) -> DriverError {
    if is_disk_lock_error(error.message()) {
        // A constant message, so that the same failure is not reported repeatedly.
        let message = "its disks are still locked by another process; a shared file system keeps the locks of a \
                       lost host for a while";
        return DriverError::new(ErrorKind::Locked, message);
    }
    // QEMU calls a `ceph.conf` that it may not read missing.
    if let Some((_, rest)) = error.message().split_once("error reading conf file ") {
        let file = rest.split(':').next().unwrap_or(rest);
        let message = format!(
            "error reading conf file {file}; let QEMU's user read it, as with `chmod 644 {file}`"
        );
        return DriverError::new(ErrorKind::Transient, message);
    }

    let kind = match error.code().unwrap_or(ErrorNumber::InternalError) {
        ErrorNumber::NoDomain | ErrorNumber::NoNetwork => ErrorKind::NotFound,
        ErrorNumber::OperationInvalid => ErrorKind::Conflict,
        ErrorNumber::XmlError | ErrorNumber::XmlDetail | ErrorNumber::ConfigUnsupported => {
            ErrorKind::Permanent
        }
        ErrorNumber::AuthFailed | ErrorNumber::AccessDenied => ErrorKind::Auth,
        // The connection broke during the call, so the daemon may have executed it.
        ErrorNumber::Rpc | ErrorNumber::SystemError | ErrorNumber::OperationTimeout => {
            ErrorKind::Ambiguous
        }
        _ => ErrorKind::Transient,
    };
    DriverError::new(kind, error.message().to_owned())
}

/// Whether QEMU could not lock a disk. libvirt's message includes QEMU's last output.
fn is_disk_lock_error(message: &str) -> bool {
    message.split("Failed to get ").skip(1).any(|rest| {
        let rest = rest.strip_prefix("shared ").unwrap_or(rest);
        rest.starts_with('"')
            && rest.split('"').nth(2).is_some_and(|rest| rest.starts_with(" lock"))
    })
}

/// Whether the error is "no such domain".
pub(crate) fn is_no_domain(error: &Error) -> bool {
    error.code().is_known_and(|code| code == ErrorNumber::NoDomain)
}

/// Returns a converter from I/O errors to transient errors about `what`.
pub(crate) fn io(what: &str) -> impl FnOnce(std::io::Error) -> DriverError {
    let what = what.to_owned();
    move |error| DriverError::new(ErrorKind::Transient, format!("{what}: {error}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lock_errors_are_recognised_by_their_message() {
        let rows = [
            (
                "QEMU: -device virtio-blk: Failed to get \"write\" lock\nIs another process using it?",
                true,
            ),
            ("Failed to get shared \"write\" lock", true),
            ("Failed to get \"consistent read\" lock", true),
            ("Failed to get domain job", false),
            ("Failed to get \"write\"", false),
            ("", false),
        ];
        for (message, locked) in rows {
            assert_eq!(is_disk_lock_error(message), locked, "{message}");
        }
    }
}
