//! Raises the kernel's limits that guests use up. The driver does it, and not a file of the package, so that it also
//! covers rented hosts and installations by hand.

use drivers::{AIO_LIMIT_FILE, AIO_REQUESTS_MIN};

/// Never lowers a limit. If it fails, `novacron doctor` says whether the limit is too low for this host.
pub(crate) fn raise() {
    let limit = std::fs::read_to_string(AIO_LIMIT_FILE).ok();
    let limit = limit.and_then(|text| text.trim().parse::<u64>().ok());

    if limit.is_some_and(|limit| limit < AIO_REQUESTS_MIN)
        && let Err(error) = std::fs::write(AIO_LIMIT_FILE, AIO_REQUESTS_MIN.to_string())
    {
        tracing::info!(%error, file = AIO_LIMIT_FILE, "cannot raise a limit of the kernel");
    }
}
