//! Load generators. In closed-loop load, each client sends its next request when it has the last response;
//! `run_fixed_rate` sends at a fixed rate.

use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail};
use async_trait::async_trait;
use hdrhistogram::Histogram;

/// A client that generates load.
#[async_trait]
pub(crate) trait LoadClient: Send {
    /// Sends one request and waits for the response.
    async fn request(&mut self) -> Result<()>;
}

/// The concurrent clients of a load.
pub(crate) type LoadClients = Vec<Box<dyn LoadClient>>;

#[derive(Clone, Copy, Debug)]
pub(crate) struct LoadDuration {
    /// Requests in this period are not measured.
    pub(crate) warm_up: Duration,
    /// The measured period, after the warm-up.
    pub(crate) measured: Duration,
}

impl LoadDuration {
    /// Divides both periods.
    pub(crate) fn divided_by(self, by: u32) -> LoadDuration {
        LoadDuration { warm_up: self.warm_up / by, measured: self.measured / by }
    }
}

/// The statistics of one load.
#[derive(Clone, Copy, Debug)]
pub(crate) struct LoadStats {
    /// Completed requests per second.
    pub(crate) per_s: f64,
    /// Median latency.
    pub(crate) p50_ms: f64,
    /// 95th percentile of the latency.
    pub(crate) p95_ms: f64,
    /// 99th percentile of the latency.
    pub(crate) p99_ms: f64,
    /// Number of measured requests.
    pub(crate) measured: u64,
    /// Number of requests including the warm-up.
    pub(crate) total: u64,
    /// CPU time of the whole machine per request, µs.
    pub(crate) cpu_us: f64,
}

/// Timeout of a request.
const TIMEOUT: Duration = Duration::from_secs(60);
const TIMEOUT_US: u64 = 60_000_000;

/// Returns a histogram for latencies in µs.
///
/// # Errors
/// Never, with these bounds.
pub(crate) fn histogram() -> Result<Histogram<u64>> {
    const DIGITS: u8 = 3;
    Ok(Histogram::new_with_bounds(1, TIMEOUT_US, DIGITS)?)
}

/// Runs all clients in a closed loop.
///
/// # Errors
/// If any request fails, since that invalidates the result.
pub(crate) async fn run_closed_loop(
    clients: LoadClients,
    duration: LoadDuration,
) -> Result<LoadStats> {
    let begin = Instant::now() + duration.warm_up;
    let end = begin + duration.measured;
    let mut tasks = tokio::task::JoinSet::new();
    for mut client in clients {
        tasks.spawn(async move {
            let (mut latencies, mut total) = (histogram()?, 0);
            loop {
                let sent_at = Instant::now();
                // Each client measures at least one request, however slow the machine is.
                if sent_at >= end && !latencies.is_empty() {
                    return anyhow::Ok((latencies, total));
                }
                let response = tokio::time::timeout(TIMEOUT, client.request()).await;
                response.context("a request timed out after a minute")??;
                total += 1;
                // Select by start time, so that a stall across the end is included.
                if sent_at >= begin {
                    let took = sent_at.elapsed().as_micros();
                    latencies.saturating_record(u64::try_from(took).unwrap_or(TIMEOUT_US).max(1));
                }
            }
        });
    }
    stats(tasks, begin, duration.measured).await
}

/// Sends `per_s` requests a second, round-robin over the clients. Latency counts from the scheduled time, so it
/// includes delays caused by earlier requests.
///
/// # Errors
/// As [`run_closed_loop`].
pub(crate) async fn run_fixed_rate(
    clients: LoadClients,
    per_s: u32,
    duration: Duration,
) -> Result<LoadStats> {
    let begin = tokio::time::Instant::now();
    let interval = Duration::from_secs(1) / per_s;
    let period = interval * u32::try_from(clients.len())?;
    let mut tasks = tokio::task::JoinSet::new();
    for (number, mut client) in clients.into_iter().enumerate() {
        let mut due = begin + interval * u32::try_from(number)?;
        tasks.spawn(async move {
            let mut latencies = histogram()?;
            // Give up after twice the duration. The result then shows that the rate was not sustained.
            while due < begin + duration && tokio::time::Instant::now() < begin + 2 * duration {
                tokio::time::sleep_until(due).await;
                let response = tokio::time::timeout(TIMEOUT, client.request()).await;
                response.context("a request timed out after a minute")??;
                let took = due.elapsed().as_micros();
                latencies.saturating_record(u64::try_from(took).unwrap_or(TIMEOUT_US).max(1));
                due += period;
            }
            let total = latencies.len();
            anyhow::Ok((latencies, total))
        });
    }
    let stats = stats(tasks, begin.into_std(), duration).await?;
    // Overrunning the duration lowers the rate.
    let took = begin.elapsed().max(duration);
    Ok(LoadStats { per_s: stats.measured as f64 / took.as_secs_f64(), ..stats })
}

async fn stats(
    mut tasks: tokio::task::JoinSet<Result<(Histogram<u64>, u64)>>,
    begin: Instant,
    duration: Duration,
) -> Result<LoadStats> {
    tokio::time::sleep_until(begin.into()).await;
    let before = busy_seconds()?;
    let (mut latencies, mut total) = (histogram()?, 0);
    while let Some(joined) = tasks.join_next().await {
        let (client_times, client_total) = joined.context("a client panicked")??;
        latencies.add(client_times)?;
        total += client_total;
    }
    let busy_seconds = busy_seconds()? - before;
    let millis = |quantile| latencies.value_at_quantile(quantile) as f64 / 1_000.0;
    Ok(LoadStats {
        per_s: latencies.len() as f64 / duration.as_secs_f64(),
        p50_ms: millis(0.5),
        p95_ms: millis(0.95),
        p99_ms: millis(0.99),
        measured: latencies.len(),
        total,
        cpu_us: busy_seconds / latencies.len() as f64 * 1e6,
    })
}

/// `USER_HZ`: the unit of CPU time in `/proc`.
pub(crate) const TICKS_PER_S: f64 = 100.0;

/// Returns the busy time of all CPUs since boot, seconds.
fn busy_seconds() -> Result<f64> {
    let stat = std::fs::read_to_string("/proc/stat")?;
    let line = stat.lines().next().context("/proc/stat is empty")?;
    let ticks: Vec<f64> = line.split_whitespace().flat_map(str::parse).collect();
    let [user, nice, system, _idle, _waits, irq, softirq, ..] = ticks[..] else {
        bail!("/proc/stat begins with {line:?}");
    };
    Ok((user + nice + system + irq + softirq) / TICKS_PER_S)
}
