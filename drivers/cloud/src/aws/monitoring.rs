//! CPU usage from CloudWatch.

use std::ops::Range;

use async_trait::async_trait;
use drivers::{CpuHistory, DriverError, ErrorKind};
use serde::Deserialize;

use super::{Aws, query};
use crate::{
    MachineHistories, MachineUsage, Monitoring,
    monitoring::{Period, parse_time, period, to_period, to_permille, to_usage},
};

/// CloudWatch's limit on metrics in a request. Their few values fit on one page.
const METRICS_MAX: usize = 500;
/// USD 0.01 for 1,000 requested metrics.
const NANOS_PER_METRIC: u64 = 10_000;

/// The name of a metric, and the value that counts as a whole.
type MetricKind = (&'static str, f64);
const CPU: MetricKind = ("CPUUtilization", 100.0);
const CREDITS: MetricKind = ("CPUCreditBalance", 1.0);

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Response {
    get_metric_data_result: Results,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Results {
    metric_data_results: Members<Metric>,
}

#[derive(Default, Deserialize)]
struct Members<T> {
    #[serde(default = "Vec::new")]
    member: Vec<T>,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
struct Metric {
    /// `m` and the machine's position in the request.
    id: String,
    status_code: String,
    timestamps: Members<String>,
    /// One for each timestamp.
    values: Members<f64>,
}

impl Metric {
    fn check_status(&self) -> Result<(), DriverError> {
        let kind = match self.status_code.as_str() {
            "Forbidden" => ErrorKind::Permanent,
            "InternalError" => ErrorKind::Transient,
            _ => return Ok(()),
        };
        Err(DriverError::new(kind, format!("CloudWatch returned {}", self.status_code)))
    }

    fn history(&self, ids: &[String], whole: f64) -> Option<(String, CpuHistory)> {
        let position: usize = self.id.strip_prefix('m')?.parse().ok()?;
        let pairs = self.timestamps.member.iter().zip(&self.values.member);
        let values =
            pairs.filter_map(|(time, value)| parse_time(time).zip(to_permille(value / whole)));
        Some((ids.get(position)?.clone(), values.collect()))
    }
}

impl Aws {
    /// Returns the values, and their price in billionths of a US dollar.
    async fn read_metric(
        &self,
        (name, whole): MetricKind,
        ids: &[String],
        period: Period,
    ) -> Result<(MachineHistories, u64), DriverError> {
        let mut histories = MachineHistories::new();
        for ids in ids.chunks(METRICS_MAX) {
            let response: Response = self.call(&query::metric(name, ids, period)).await?;
            for metric in response.get_metric_data_result.metric_data_results.member {
                metric.check_status()?;
                histories.extend(metric.history(ids, whole));
            }
        }
        Ok((histories, NANOS_PER_METRIC * ids.len() as u64))
    }
}

#[async_trait]
impl Monitoring for Aws {
    async fn cpu_usage(&self, ids: &[String]) -> Result<MachineUsage, DriverError> {
        self.read_metric(CPU, ids, period(&self.session.http)).await.map(to_usage)
    }

    async fn cpu_history(
        &self,
        ids: &[String],
        period_s: Range<u64>,
    ) -> Result<MachineHistories, DriverError> {
        Ok(self.read_metric(CPU, ids, to_period(&period_s)).await?.0)
    }

    fn has_credits(&self, machine_type: &str) -> bool {
        query::is_burstable(machine_type)
    }

    async fn credits(&self, ids: &[String]) -> Result<MachineUsage, DriverError> {
        self.read_metric(CREDITS, ids, period(&self.session.http)).await.map(to_usage)
    }

    async fn credit_history(
        &self,
        ids: &[String],
        period_s: Range<u64>,
    ) -> Result<MachineHistories, DriverError> {
        Ok(self.read_metric(CREDITS, ids, to_period(&period_s)).await?.0)
    }
}
