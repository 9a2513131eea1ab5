//! The kernel's resources that a guest under QEMU takes.

/// The setting `fs.aio-max-nr`: how many asynchronous I/O requests all processes together may reserve. The kernel's
/// default is enough for 32 guests. QEMU 7 starts no further guest, and QEMU 10 falls back to slower threads.
pub const AIO_LIMIT_FILE: &str = "/proc/sys/fs/aio-max-nr";

/// A guest reserves 1,024 for its main thread, and as many for its I/O thread.
pub const AIO_REQUESTS_PER_GUEST: u64 = 2_048;

/// The limit that the libvirt driver sets: enough for 2,048 guests. Only what is reserved takes memory.
pub const AIO_REQUESTS_MIN: u64 = 2_048 * AIO_REQUESTS_PER_GUEST;
