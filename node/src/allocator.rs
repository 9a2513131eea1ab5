//! The program's allocator.

use std::{
    cell::Cell,
    time::{Duration, Instant},
};

/// A node makes many small allocations on several threads; see docs/adr/0016.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

const RELEASE_INTERVAL: Duration = Duration::from_secs(10);

thread_local! {
    static RELEASED_AT: Cell<Instant> = Cell::new(Instant::now());
}

/// Returns this thread's free memory to the kernel, at intervals. mimalloc does that only while a thread allocates, so
/// an idle node would keep the memory of its last load.
pub(crate) fn release_free_memory() {
    if RELEASED_AT.get().elapsed() >= RELEASE_INTERVAL {
        RELEASED_AT.set(Instant::now());
        mimalloc::collect(true);
    }
}
