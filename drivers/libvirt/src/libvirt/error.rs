//! What libvirt's errors mean.

use drivers::{DriverError, ErrorKind};
use virt::error::{Error, ErrorNumber};

/// A failed call into libvirt.
#[expect(clippy::wildcard_enum_match_arm, reason = "the enum is another crate's")]
pub(crate) fn libvirt(error: &Error) -> DriverError {
    if is_locked(error.message()) {
        // Always the same words: what is known already is not told again.
        let message = "its disks are still locked by another process; a shared file system keeps the locks of a \
                       lost host for a while";
        return DriverError::new(ErrorKind::Locked, message);
    }
    let kind = match error.code().unwrap_or(ErrorNumber::InternalError) {
        ErrorNumber::NoDomain | ErrorNumber::NoNetwork => ErrorKind::NotFound,
        ErrorNumber::OperationInvalid => ErrorKind::Conflict,
        ErrorNumber::XmlError | ErrorNumber::XmlDetail | ErrorNumber::ConfigUnsupported => {
            ErrorKind::Permanent
        }
        ErrorNumber::AuthFailed | ErrorNumber::AccessDenied => ErrorKind::Auth,
        // The connection broke under the call: the daemon may have done it.
        ErrorNumber::Rpc | ErrorNumber::SystemError | ErrorNumber::OperationTimeout => {
            ErrorKind::Ambiguous
        }
        _ => ErrorKind::Transient,
    };
    DriverError::new(kind, error.message().to_owned())
}

/// Whether QEMU could not lock a disk. libvirt passes on what it said before it ended.
fn is_locked(message: &str) -> bool {
    message.split("Failed to get ").skip(1).any(|rest| {
        let rest = rest.strip_prefix("shared ").unwrap_or(rest);
        rest.starts_with('"')
            && rest.split('"').nth(2).is_some_and(|rest| rest.starts_with(" lock"))
    })
}

/// Whether libvirt knows no such domain.
pub(crate) fn is_missing(error: &Error) -> bool {
    error.code().is_known_and(|code| code == ErrorNumber::NoDomain)
}

/// A failed call into the operating system.
pub(crate) fn io(what: &str) -> impl FnOnce(std::io::Error) -> DriverError {
    let what = what.to_owned();
    move |error| DriverError::new(ErrorKind::Transient, format!("{what}: {error}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_locked_disk_is_known_by_what_qemu_says() {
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
            assert_eq!(is_locked(message), locked, "{message}");
        }
    }
}
