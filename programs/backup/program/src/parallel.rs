//! Runs work on a fixed number of threads.

use std::{
    panic::resume_unwind,
    sync::atomic::{AtomicUsize, Ordering::Relaxed},
    thread,
};

use crate::failure::Result;

/// The threads for work on data. Each may hold a pack in memory.
pub const DATA_THREADS: usize = 8;
/// The threads for small requests, which mostly wait for the store.
pub const REQUEST_THREADS: usize = 32;

/// Applies `work` to all items, and returns the results in the items' order. No item is begun after a failure.
pub fn map<T: Sync, R: Send>(
    threads: usize,
    items: &[T],
    work: impl Fn(&T) -> Result<R> + Sync,
) -> Result<Vec<R>> {
    let next = AtomicUsize::new(0);
    let worker = || -> Result<Vec<(usize, R)>> {
        let mut results = Vec::new();
        loop {
            let number = next.fetch_add(1, Relaxed);
            let Some(item) = items.get(number) else { return Ok(results) };
            let result = work(item).inspect_err(|_| next.store(items.len(), Relaxed))?;
            results.push((number, result));
        }
    };
    let parts: Result<Vec<_>> = thread::scope(|scope| {
        let workers: Vec<_> = (0..threads.min(items.len())).map(|_| scope.spawn(worker)).collect();
        workers.into_iter().map(|it| it.join().unwrap_or_else(|it| resume_unwind(it))).collect()
    });
    let mut results: Vec<_> = parts?.into_iter().flatten().collect();
    results.sort_by_key(|(number, _)| *number);
    Ok(results.into_iter().map(|(_, result)| result).collect())
}
