//! Reads the CPU usage of a zone's VMs.

use std::{collections::BTreeMap, ops::Range, time::Duration};

use domain::id::VmId;
use drivers::{CpuHistory, CpuReading, DriverError, ErrorKind};

use super::ZoneDriver;
use crate::{Monitoring, monitoring::demand};

const TIMEOUT: Duration = Duration::from_secs(60);

impl ZoneDriver {
    pub(super) async fn read_cpu_usage(&self, vms: &[VmId]) -> Result<CpuReading, DriverError> {
        let monitoring = self.cloud().monitoring().ok_or_else(|| {
            let message = "CPU usage cannot be read from this kind of cloud; post a load instead";
            DriverError::new(ErrorKind::Permanent, message)
        })?;
        let (vms, ids): (Vec<VmId>, Vec<String>) =
            vms.iter().filter_map(|&vm| Some((vm, self.cache.id(vm)?))).unzip();
        if ids.is_empty() {
            return Ok(CpuReading::default());
        }
        let usage = with_timeout(monitoring.cpu_usage(&ids)).await?;
        let credits =
            with_timeout(monitoring.credits(&self.with_credits(monitoring, &vms))).await?;
        let values = vms.into_iter().zip(&ids).filter_map(|(vm, id)| {
            Some((vm, demand(*usage.permille.get(id)?, credits.permille.get(id))))
        });
        Ok(CpuReading {
            permille: values.collect(),
            price_nanos: usage.price_nanos + credits.price_nanos,
        })
    }

    /// The ids of those machines whose CPU is limited by credits.
    fn with_credits(&self, monitoring: &dyn Monitoring, vms: &[VmId]) -> Vec<String> {
        let records =
            vms.iter().filter_map(|&vm| self.cache.with_entry(vm, |it| it.record.clone()));
        records.filter(|it| monitoring.has_credits(&it.machine_type)).map(|it| it.id).collect()
    }

    /// A cloud without monitoring has no histories.
    pub(super) async fn read_cpu_history(
        &self,
        vms: &[VmId],
        period_s: Range<u64>,
    ) -> Result<BTreeMap<VmId, CpuHistory>, DriverError> {
        let (vms, ids): (Vec<VmId>, Vec<String>) =
            vms.iter().filter_map(|&vm| Some((vm, self.cache.id(vm)?))).unzip();
        let Some(monitoring) = self.cloud().monitoring().filter(|_| !ids.is_empty()) else {
            return Ok(BTreeMap::new());
        };
        let mut read = with_timeout(monitoring.cpu_history(&ids, period_s.clone())).await?;
        read.values_mut().for_each(|history| history.retain(|at_s, _| period_s.contains(at_s)));
        let limited = self.with_credits(monitoring, &vms);
        for (id, credits) in with_timeout(monitoring.credit_history(&limited, period_s)).await? {
            for (at_s, permille) in read.get_mut(&id).into_iter().flatten() {
                *permille = demand(*permille, credits.get(at_s));
            }
        }
        Ok(vms.into_iter().zip(&ids).filter_map(|(vm, id)| Some((vm, read.remove(id)?))).collect())
    }
}

async fn with_timeout<T>(
    read: impl Future<Output = Result<T, DriverError>>,
) -> Result<T, DriverError> {
    let timed_out = |_| Err(DriverError::new(ErrorKind::Transient, "no response"));
    tokio::time::timeout(TIMEOUT, read).await.unwrap_or_else(timed_out).map_err(reclassify)
}

/// Removes the kinds that affect renting, such as `Auth`, which disables the provider.
fn reclassify(error: DriverError) -> DriverError {
    let kind = if error.kind.is_permanent() { ErrorKind::Permanent } else { ErrorKind::Transient };
    DriverError::new(kind, format!("cannot read the cloud's monitoring: {}", error.message))
}
