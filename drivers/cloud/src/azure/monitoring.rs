//! CPU usage from Azure Monitor.

use std::ops::Range;

use async_trait::async_trait;
use drivers::{CpuHistory, DriverError};
use serde_json::Value;

use super::Azure;
use crate::{
    MachineHistories, MachineUsage, Monitoring,
    monitoring::{Period, parse_time, period, read_each, read_sample, to_period, to_permille},
};

/// USD 0.01 for 1,000 requests.
const NANOS_PER_REQUEST: u64 = 10_000;

/// The name of a metric, and the value that counts as a whole.
type MetricKind = (&'static str, f64);
const CPU: MetricKind = ("Percentage%20CPU", 100.0);
const CREDITS: MetricKind = ("CPU%20Credits%20Remaining", 1.0);

impl Azure {
    async fn read_metric(
        &self,
        (name, whole): MetricKind,
        id: &str,
        (start, end): Period,
    ) -> Result<CpuHistory, DriverError> {
        let query =
            format!("api-version=2018-01-01&metricnames={name}&aggregation=Average&interval=PT1M");
        let path =
            format!("{id}/providers/Microsoft.Insights/metrics?{query}&timespan={start}/{end}");
        let body: Value = self.session.read_monitoring(path).await?;
        // Minutes without a measurement lack the average.
        let minutes = body["value"][0]["timeseries"][0]["data"].as_array().into_iter().flatten();
        let value = |minute: &Value| {
            let at_s = parse_time(minute["timeStamp"].as_str()?)?;
            Some((at_s, to_permille(minute["average"].as_f64()? / whole)?))
        };
        Ok(minutes.filter_map(value).collect())
    }
}

#[async_trait]
impl Monitoring for Azure {
    async fn cpu_usage(&self, ids: &[String]) -> Result<MachineUsage, DriverError> {
        read_sample(ids, NANOS_PER_REQUEST, |id| {
            self.read_metric(CPU, id, period(&self.session.http))
        })
        .await
    }

    async fn cpu_history(
        &self,
        ids: &[String],
        period_s: Range<u64>,
    ) -> Result<MachineHistories, DriverError> {
        read_each(ids, |id| self.read_metric(CPU, id, to_period(&period_s))).await
    }

    fn has_credits(&self, machine_type: &str) -> bool {
        machine_type.to_ascii_lowercase().starts_with("standard_b")
    }

    async fn credits(&self, ids: &[String]) -> Result<MachineUsage, DriverError> {
        let read = |id| self.read_metric(CREDITS, id, period(&self.session.http));
        read_sample(ids, NANOS_PER_REQUEST, read).await
    }

    async fn credit_history(
        &self,
        ids: &[String],
        period_s: Range<u64>,
    ) -> Result<MachineHistories, DriverError> {
        read_each(ids, |id| self.read_metric(CREDITS, id, to_period(&period_s))).await
    }
}
