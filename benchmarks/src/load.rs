//! Load generators. In closed-loop load, each client sends its next request when it has the last response; `pace` sends
//! at a fixed rate.

use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail};
use async_trait::async_trait;
use hdrhistogram::Histogram;

/// A client that generates load.
#[async_trait]
pub(crate) trait Asker: Send {
    /// Sends one request and waits for the response.
    async fn ask(&mut self) -> Result<()>;
}

/// The concurrent clients of a load.
pub(crate) type Askers = Vec<Box<dyn Asker>>;

/// The duration of a load.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Lasting {
    /// Requests in this period are not measured.
    pub(crate) warm_up: Duration,
    /// The measured period, after the warm-up.
    pub(crate) counted: Duration,
}

impl Lasting {
    /// Divides both periods.
    pub(crate) fn divided(self, by: u32) -> Lasting {
        Lasting { warm_up: self.warm_up / by, counted: self.counted / by }
    }
}

/// The statistics of one load.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Seen {
    /// Completed requests per second.
    pub(crate) per_s: f64,
    /// Median latency.
    pub(crate) p50_ms: f64,
    /// 95th percentile of the latency.
    pub(crate) p95_ms: f64,
    /// 99th percentile of the latency.
    pub(crate) p99_ms: f64,
    /// Number of measured requests.
    pub(crate) asked: u64,
    /// Number of requests including the warm-up.
    pub(crate) made: u64,
    /// CPU time of the whole machine per request, µs.
    pub(crate) processors_us: f64,
}

/// Timeout of a request.
const LONGEST: Duration = Duration::from_secs(60);
const LONGEST_US: u64 = 60_000_000;

/// Returns a histogram for latencies in µs.
///
/// # Errors
/// Never, with these bounds.
pub(crate) fn histogram() -> Result<Histogram<u64>> {
    const DIGITS: u8 = 3;
    Ok(Histogram::new_with_bounds(1, LONGEST_US, DIGITS)?)
}

/// Runs all clients in a closed loop.
///
/// # Errors
/// If any request fails, since that invalidates the result.
pub(crate) async fn drive(askers: Askers, lasting: Lasting) -> Result<Seen> {
    let begin = Instant::now() + lasting.warm_up;
    let end = begin + lasting.counted;
    let mut all = tokio::task::JoinSet::new();
    for mut asker in askers {
        all.spawn(async move {
            let (mut times, mut made) = (histogram()?, 0);
            loop {
                let asked = Instant::now();
                // Each client measures at least one request, however slow the machine is.
                if asked >= end && !times.is_empty() {
                    return anyhow::Ok((times, made));
                }
                let answer = tokio::time::timeout(LONGEST, asker.ask()).await;
                answer.context("a request timed out after a minute")??;
                made += 1;
                // Select by start time, so that a stall across the end is included.
                if asked >= begin {
                    let took = asked.elapsed().as_micros();
                    times.saturating_record(u64::try_from(took).unwrap_or(LONGEST_US).max(1));
                }
            }
        });
    }
    seen(all, begin, lasting.counted).await
}

/// Sends `per_s` requests a second, round-robin over the clients. Latency counts from the scheduled time, so it
/// includes delays caused by earlier requests.
///
/// # Errors
/// As [`drive`].
pub(crate) async fn pace(askers: Askers, per_s: u32, lasting: Duration) -> Result<Seen> {
    let begin = tokio::time::Instant::now();
    let each = Duration::from_secs(1) / per_s;
    let turn = each * u32::try_from(askers.len())?;
    let mut all = tokio::task::JoinSet::new();
    for (number, mut asker) in askers.into_iter().enumerate() {
        let mut due = begin + each * u32::try_from(number)?;
        all.spawn(async move {
            let mut times = histogram()?;
            // Give up after twice the duration. The result then shows that the rate was not sustained.
            while due < begin + lasting && tokio::time::Instant::now() < begin + 2 * lasting {
                tokio::time::sleep_until(due).await;
                let answer = tokio::time::timeout(LONGEST, asker.ask()).await;
                answer.context("a request timed out after a minute")??;
                let took = due.elapsed().as_micros();
                times.saturating_record(u64::try_from(took).unwrap_or(LONGEST_US).max(1));
                due += turn;
            }
            let made = times.len();
            anyhow::Ok((times, made))
        });
    }
    let seen = seen(all, begin.into_std(), lasting).await?;
    // Overrunning the duration lowers the rate.
    let took = begin.elapsed().max(lasting);
    Ok(Seen { per_s: seen.asked as f64 / took.as_secs_f64(), ..seen })
}

async fn seen(
    mut all: tokio::task::JoinSet<Result<(Histogram<u64>, u64)>>,
    begin: Instant,
    lasting: Duration,
) -> Result<Seen> {
    tokio::time::sleep_until(begin.into()).await;
    let before = worked()?;
    let (mut times, mut made) = (histogram()?, 0);
    while let Some(one) = all.join_next().await {
        let (its_times, its_made) = one.context("a client panicked")??;
        times.add(its_times)?;
        made += its_made;
    }
    let worked = worked()? - before;
    let millis = |quantile| times.value_at_quantile(quantile) as f64 / 1_000.0;
    Ok(Seen {
        per_s: times.len() as f64 / lasting.as_secs_f64(),
        p50_ms: millis(0.5),
        p95_ms: millis(0.95),
        p99_ms: millis(0.99),
        asked: times.len(),
        made,
        processors_us: worked / times.len() as f64 * 1e6,
    })
}

/// `USER_HZ`: the unit of CPU time in `/proc`.
pub(crate) const TICKS_PER_S: f64 = 100.0;

/// Returns the busy time of all CPUs since boot, seconds.
fn worked() -> Result<f64> {
    let stat = std::fs::read_to_string("/proc/stat")?;
    let line = stat.lines().next().context("/proc/stat is empty")?;
    let ticks: Vec<f64> = line.split_whitespace().flat_map(str::parse).collect();
    let [user, nice, system, _idle, _waits, irq, softirq, ..] = ticks[..] else {
        bail!("/proc/stat begins with {line:?}");
    };
    Ok((user + nice + system + irq + softirq) / TICKS_PER_S)
}
