//! Long computations that must not slow down requests.

use std::{
    io,
    sync::atomic::{AtomicBool, Ordering},
};

/// The lowest priority. On a busy machine the thread gets about 1.5 % of a CPU.
const NICE: i32 = 19;

static IS_URGENT: AtomicBool = AtomicBool::new(false);

/// Gives all further computations of this process the normal priority. For the sample cluster, whose user waits for them.
pub fn compute_urgently() {
    IS_URGENT.store(true, Ordering::Relaxed);
}

fn is_urgent() -> bool {
    // Tests of nodes wait for this work, also on a busy machine. The unit test below is about the priority itself.
    let is_awaited = !cfg!(test) && std::env::var_os("NOVACRON_TEST_NORMAL_PRIORITY").is_some();
    is_awaited || IS_URGENT.load(Ordering::Relaxed)
}

/// Runs `work` at the lowest priority. It needs a new thread, because a thread cannot raise its priority again.
pub(crate) async fn compute<T: Send + 'static>(
    name: &str,
    work: impl FnOnce() -> T + Send + 'static,
) -> io::Result<T> {
    let (sender, result) = tokio::sync::oneshot::channel();
    std::thread::Builder::new().name(name.to_owned()).spawn(move || {
        if !is_urgent() {
            let _ = rustix::process::setpriority_process(Some(rustix::thread::gettid()), NICE);
        }
        let _ = sender.send(work());
    })?;
    result.await.map_err(|_| io::Error::other("the thread panicked"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn only_the_computation_has_a_low_priority() {
        let nice = || rustix::process::getpriority_process(Some(rustix::thread::gettid())).unwrap();
        let before = nice();
        assert_eq!((compute("test", nice).await.unwrap(), nice()), (NICE, before));
    }
}
