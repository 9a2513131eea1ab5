//! Reads machines' CPU usage from a cloud's monitoring service.

use std::{collections::BTreeMap, ops::Range, time::Duration};

use async_trait::async_trait;
use drivers::{CpuHistory, DriverError, ErrorKind};
use jiff::Timestamp;

use crate::http::Http;

/// Older values are ignored. EC2 has one value for five minutes, and publishes it minutes later.
const AGE_MAX: Duration = Duration::from_secs(900);
/// The most machines that one reading asks for, where each takes a request.
const SAMPLE_MAX: usize = 10;

/// A cloud's monitoring service. Its requests use neither the rate limiter nor the circuit breaker of renting.
#[async_trait]
pub trait Monitoring: Send + Sync {
    /// Reads the newest CPU usage of the machines with these ids.
    async fn cpu_usage(&self, ids: &[String]) -> Result<MachineUsage, DriverError>;

    /// Reads all values of at most 100 machines, in a period of at most three hours: Unix seconds. The result may have
    /// older values too.
    async fn cpu_history(
        &self,
        ids: &[String],
        period_s: Range<u64>,
    ) -> Result<MachineHistories, DriverError>;

    /// Whether machines of this type are held at a baseline when their CPU credits are used up.
    fn has_credits(&self, _machine_type: &str) -> bool {
        false
    }

    /// Like [`Monitoring::cpu_usage`] for the credits that such machines have left, in thousandths and up to one.
    async fn credits(&self, _ids: &[String]) -> Result<MachineUsage, DriverError> {
        Ok(MachineUsage::default())
    }

    /// Like [`Monitoring::cpu_history`], for the values of [`Monitoring::credits`].
    async fn credit_history(
        &self,
        _ids: &[String],
        _period_s: Range<u64>,
    ) -> Result<MachineHistories, DriverError> {
        Ok(MachineHistories::new())
    }
}

/// Returns a machine's demand for CPU. Without credits it gets only its baseline, however much it needs, and so counts
/// as fully used. A credit is a minute of one vCPU. An idle machine earns half of one in five minutes at least.
pub(crate) fn demand(permille: u32, credits: Option<&u32>) -> u32 {
    const USED_UP: u32 = 200;
    if credits.is_some_and(|left| *left < USED_UP) { 1_000 } else { permille }
}

/// The result of [`Monitoring::cpu_history`], by the machines' ids.
pub type MachineHistories = BTreeMap<String, CpuHistory>;

/// A start and an end.
pub(crate) type Period = (Timestamp, Timestamp);

/// The result of [`Monitoring::cpu_usage`].
#[derive(Clone, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct MachineUsage {
    /// Thousandths of each machine's vCPUs, by its id. Lacks machines without a recent value.
    pub permille: BTreeMap<String, u32>,
    /// The list price of the requests, billionths of a US dollar.
    pub price_nanos: u64,
}

/// Returns the start and end of the period to ask for, in whole seconds of the cloud's clock.
pub(crate) fn period(http: &Http) -> Period {
    let now = http.now();
    let whole = |time| Timestamp::from_second(Timestamp::try_from(time)?.as_second());
    (whole(now - AGE_MAX).unwrap_or_default(), whole(now).unwrap_or_default())
}

pub(crate) fn to_period(period_s: &Range<u64>) -> Period {
    let time = |at_s: u64| Timestamp::from_second(at_s.cast_signed()).unwrap_or_default();
    (time(period_s.start), time(period_s.end))
}

/// Converts a time in RFC 3339 to Unix seconds.
pub(crate) fn parse_time(text: &str) -> Option<u64> {
    text.parse::<Timestamp>().ok()?.as_second().try_into().ok()
}

fn newest(mut history: CpuHistory) -> Option<u32> {
    history.pop_last().map(|(_, permille)| permille)
}

/// Reduces histories to their newest values.
pub(crate) fn to_usage((histories, price_nanos): (MachineHistories, u64)) -> MachineUsage {
    let values = histories.into_iter().filter_map(|(id, history)| Some((id, newest(history)?)));
    MachineUsage { permille: values.collect(), price_nanos }
}

/// Reads the machines one by one, and leaves out those that were deleted.
pub(crate) async fn read_each<'a, F>(
    ids: &'a [String],
    read: impl Fn(&'a str) -> F,
) -> Result<MachineHistories, DriverError>
where
    F: Future<Output = Result<CpuHistory, DriverError>>,
{
    let mut histories = MachineHistories::new();
    for id in ids {
        match read(id).await {
            Ok(history) => drop(histories.insert(id.clone(), history)),
            Err(error) if error.kind == ErrorKind::NotFound => {}
            Err(error) => return Err(error),
        }
    }
    Ok(histories)
}

/// Converts a fraction of a machine's vCPUs. Machines that burst report more than 1. None for NaN and negative values.
#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "it is 0 to 1,000")]
pub(crate) fn to_permille(fraction: f64) -> Option<u32> {
    (fraction >= 0.0).then(|| (fraction.min(1.0) * 1_000.0).round() as u32)
}

/// Reads a random sample of the machines one by one, and gives the others its mean. A machine without a value counts as
/// idle in the mean, so that the sum estimates that of a complete reading.
pub(crate) async fn read_sample<'a, F>(
    ids: &'a [String],
    nanos_per_machine: u64,
    read: impl Fn(&'a str) -> F,
) -> Result<MachineUsage, DriverError>
where
    F: Future<Output = Result<CpuHistory, DriverError>>,
{
    let mut shuffled: Vec<&String> = ids.iter().collect();
    fastrand::shuffle(&mut shuffled);
    let (sample, others) = shuffled.split_at(ids.len().min(SAMPLE_MAX));
    let (mut permille, mut count) = (BTreeMap::new(), 0);
    for &id in sample {
        count += 1;
        match read(id).await.map(newest) {
            Ok(Some(value)) => drop(permille.insert(id.clone(), value)),
            Err(error) if error.kind != ErrorKind::NotFound => return Err(error),
            Ok(None) | Err(_) => {}
        }
    }
    if !permille.is_empty() {
        let mean = permille.values().sum::<u32>() / count;
        permille.extend(others.iter().map(|&id| (id.clone(), mean)));
    }
    Ok(MachineUsage { permille, price_nanos: nanos_per_machine * u64::from(count) })
}

/// The error for a provider with a private endpoint, whose credentials must not go to the vendor's public one.
pub(crate) fn missing_endpoint(service: &str) -> DriverError {
    let message =
        format!("the provider has a private endpoint; set its option endpoint.{service} too");
    DriverError::new(ErrorKind::Permanent, message)
}
