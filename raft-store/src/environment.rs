//! A store's environment: clocks, threads and connections to peers. A simulation replaces them.

use std::{io, num::NonZeroU64, sync::Arc, time::Duration};

use domain::id::{ClusterId, NodeId};
use futures_util::future::BoxFuture;
use parking_lot::Mutex;
use tokio::{
    io::{AsyncRead, AsyncWrite},
    net::TcpStream,
    sync::oneshot,
};
use tokio_rustls::TlsConnector;

use crate::{identity, wall_clock::wall_ms};

/// The boot clock and the wall clock.
#[derive(Clone, Copy)]
pub(crate) struct Clocks {
    /// Time since boot. It runs during suspend and cannot be set.
    pub(crate) since_boot: fn() -> Duration,
    /// Unix milliseconds.
    pub(crate) wall_ms: fn() -> u64,
}

impl Clocks {
    /// The real clocks.
    pub(crate) const REAL: Clocks = Clocks { since_boot: guard::since_boot, wall_ms };
}

/// Returns the time until the next run of a task with the interval `every`. Runs are aligned to multiples of the
/// interval on the wall clock, so the proposals of all nodes share a sync and a message, and the tasks of one node
/// share a wakeup. Correctness does not depend on synchronised clocks.
#[must_use]
pub fn until_next_interval(every: Duration, wall_ms: u64) -> Duration {
    /// Offset of each run, so that a small clock correction does not cause a second run.
    const OFFSET_MS: u64 = 20;
    let every_ms = u64::try_from(every.as_millis()).unwrap_or(u64::MAX).max(1);
    let left_ms = every_ms - wall_ms.saturating_sub(OFFSET_MS) % every_ms;
    let is_too_soon = left_ms < every_ms / 20;
    Duration::from_millis(if is_too_soon { left_ms + every_ms } else { left_ms })
}

/// Where blocking work runs.
#[derive(Clone, Copy, Debug)]
pub(crate) enum BlockingWork {
    /// On a separate thread.
    Thread,
    /// Inline, because thread scheduling is not deterministic.
    #[cfg(feature = "simulation")]
    Inline,
}

impl BlockingWork {
    pub(crate) async fn run<T: Send + 'static>(
        self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> io::Result<T> {
        match self {
            BlockingWork::Thread => Ok(tokio::task::spawn_blocking(work).await?),
            #[cfg(feature = "simulation")]
            BlockingWork::Inline => Ok(work()),
        }
    }

    /// Like `run`, at low priority. For long background work.
    pub(crate) async fn run_low_priority<T: Send + 'static>(
        self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> io::Result<T> {
        match self {
            BlockingWork::Thread => {
                let (sender, done) = oneshot::channel();
                let work = Arc::new(Mutex::new(Some(work)));
                let take = |work: &Mutex<Option<_>>| work.lock().take();
                let thread = std::thread::Builder::new().name("snapshot".to_owned());
                let shared = work.clone();
                let spawned = thread.spawn(move || {
                    lower_priority();
                    if let Some(work) = take(&shared) {
                        let _ = sender.send(work());
                    }
                });
                // If no thread can be spawned, fall back to the blocking pool.
                if spawned.is_err()
                    && let Some(work) = take(&work)
                {
                    return self.run(work).await;
                }
                done.await.map_err(|_| io::Error::other("the thread panicked"))
            }
            #[cfg(feature = "simulation")]
            BlockingWork::Inline => Ok(work()),
        }
    }
}

/// Background work pauses for this multiple of the CPU time that it has used. So it takes at most 10% of a core even if
/// another core is idle, because busy cores slow each other down.
pub(crate) const IDLE_FACTOR: u32 = 9;

/// CPU time used by this thread.
pub(crate) fn thread_cpu_time() -> Duration {
    let spent = rustix::time::clock_gettime(rustix::time::ClockId::ThreadCPUTime);
    spent.try_into().unwrap_or_default()
}

/// Lowers this thread's priority, in favour of threads that serve requests.
pub(crate) fn lower_priority() {
    /// A tenth of the normal weight. Not the lowest, because the work must finish on a busy machine too.
    const NICE: i32 = 10;

    // Tests wait for this work, also on a busy machine.
    if std::env::var_os("NOVACRON_TEST_NORMAL_PRIORITY").is_some() {
        return;
    }

    let _ = rustix::process::setpriority_process(Some(rustix::thread::gettid()), NICE);
}

/// Sets the timer slack of this thread and of those that it starts, so that their timers can share wakeups with others.
/// For background threads.
pub(crate) fn set_timer_slack() {
    /// 250 ms: a heartbeat wakes the node within that time anyway.
    const SLACK: NonZeroU64 = NonZeroU64::new(250_000_000).expect("it is not zero");
    let _ = rustix::thread::set_current_timer_slack(Some(SLACK));
}

/// A bidirectional byte stream.
pub trait ByteStream: AsyncRead + AsyncWrite + Send + Unpin {}
impl<T: AsyncRead + AsyncWrite + Send + Unpin> ByteStream for T {}

#[derive(Clone)]
pub(crate) struct Environment {
    pub(crate) clocks: Clocks,
    pub(crate) blocking: BlockingWork,
    pub(crate) dial: Arc<dyn Dial>,
}

/// Connects to peers.
pub(crate) trait Dial: Send + Sync {
    /// Connects to `address` and verifies that `node` is at the other end.
    fn dial(
        &self,
        node: NodeId,
        address: String,
    ) -> BoxFuture<'static, io::Result<Box<dyn ByteStream>>>;
}

/// Over TCP with mutual TLS.
pub(crate) struct TlsDialer {
    pub(crate) cluster: ClusterId,
    pub(crate) identity: Arc<identity::Identity>,
}

impl Dial for TlsDialer {
    fn dial(
        &self,
        node: NodeId,
        address: String,
    ) -> BoxFuture<'static, io::Result<Box<dyn ByteStream>>> {
        let (config, cluster) = (self.identity.client_config(), self.cluster);
        Box::pin(async move {
            let connector = TlsConnector::from(Arc::new(config.map_err(io::Error::other)?));
            let name = identity::server_name(cluster, node).map_err(io::Error::other)?;
            let tcp = TcpStream::connect(&address).await?;
            tcp.set_nodelay(true)?;
            Ok(Box::new(connector.connect(name, tcp).await?) as Box<dyn ByteStream>)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn intervals_are_aligned_to_the_wall_clock() {
        // Interval, current time, and expected wait; all ms.
        for (every_ms, wall_ms, left_ms) in [
            (1_000, 7_000_020, 1_000),
            (1_000, 7_000_023, 997),
            (1_000, 7_000_900, 120),
            (1_000, 7_000_970, 50),
            // The clock went back slightly, or this run took nearly the whole interval.
            (1_000, 7_000_019, 1_001),
            (1_000, 7_000_971, 1_049),
            (10_000, 7_003_020, 7_000),
            (10_000, 7_009_600, 10_420),
        ] {
            let left = until_next_interval(Duration::from_millis(every_ms), wall_ms);
            assert_eq!(left, Duration::from_millis(left_ms), "{every_ms} at {wall_ms}");
        }
    }
}
