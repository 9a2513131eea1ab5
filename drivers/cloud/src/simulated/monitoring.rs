//! The monitoring service of the simulated cloud.

use std::{ops::Range, sync::Arc, time::UNIX_EPOCH};

use async_trait::async_trait;
use drivers::{DriverError, ErrorKind};

use super::Simulated;
use crate::{Machine, MachineHistories, MachineUsage, Monitoring, State, monitoring::to_usage};

/// The usage of a running machine, unless [`Simulated::set_cpu_usage`] was called.
const DEFAULT_PERMILLE: u32 = 100;
const NANOS_PER_MACHINE: u64 = 10_000;
/// A history has one value for five minutes, once they have passed.
const STEP_S: u64 = 300;
const STEPS_MAX: usize = 500;

type UsageSource = dyn Fn(&Machine, u64) -> Option<u32> + Send + Sync;

#[derive(Default)]
pub(super) struct Monitor {
    source: Option<Arc<UsageSource>>,
    /// Thousandths of a CPU credit that each machine has left. `None`: machines need no credits.
    credits: Option<u32>,
    is_denied: bool,
    read_count: u64,
}

impl Simulated {
    /// Sets the function that gives a running machine's CPU usage, thousandths of its vCPUs.
    pub fn set_cpu_usage(&self, usage: impl Fn(&Machine) -> Option<u32> + Send + Sync + 'static) {
        self.set_cpu_history(move |machine, _| usage(machine));
    }

    /// Like [`Simulated::set_cpu_usage`], for a usage that depends on the time, Unix seconds.
    pub fn set_cpu_history(
        &self,
        usage: impl Fn(&Machine, u64) -> Option<u32> + Send + Sync + 'static,
    ) {
        self.world.lock().monitor.source = Some(Arc::new(usage));
    }

    /// Makes all machines depend on CPU credits, and sets the thousandths of one that each has left.
    pub fn set_cpu_credits(&self, left: u32) {
        self.world.lock().monitor.credits = Some(left);
    }

    /// Sets whether the credentials lack the permission to read CPU usage.
    pub fn set_monitoring_denied(&self, is_denied: bool) {
        self.world.lock().monitor.is_denied = is_denied;
    }

    /// How many requests for CPU usage there were.
    #[must_use]
    pub fn cpu_read_count(&self) -> u64 {
        self.world.lock().monitor.read_count
    }

    /// Returns the running machines' values at these times, Unix seconds.
    fn read_cpu(&self, ids: &[String], times_s: &[u64]) -> Result<MachineHistories, DriverError> {
        let source = {
            let mut world = self.authorize()?;
            world.monitor.read_count += 1;
            if world.monitor.is_denied {
                let message = "the permission to read metrics is missing";
                return Err(DriverError::new(ErrorKind::Auth, message));
            }
            world.monitor.source.clone()
        };
        let machines = self.billed_machines().into_iter();
        let running = machines.filter(|it| it.state == State::Running && ids.contains(&it.id));
        let source = source.unwrap_or_else(|| Arc::new(|_, _| Some(DEFAULT_PERMILLE)));
        let history = |machine: Machine| {
            let value = |at_s: &u64| Some((*at_s, source(&machine, *at_s)?.min(1_000)));
            (machine.id.clone(), times_s.iter().filter_map(value).collect())
        };
        Ok(running.map(history).collect())
    }
}

#[async_trait]
impl Monitoring for Simulated {
    async fn cpu_usage(&self, ids: &[String]) -> Result<MachineUsage, DriverError> {
        let now_s = UNIX_EPOCH.elapsed().unwrap_or_default().as_secs();
        Ok(to_usage((self.read_cpu(ids, &[now_s])?, NANOS_PER_MACHINE * ids.len() as u64)))
    }

    async fn cpu_history(
        &self,
        ids: &[String],
        period_s: Range<u64>,
    ) -> Result<MachineHistories, DriverError> {
        let ended = period_s.start.div_ceil(STEP_S)..period_s.end / STEP_S;
        self.read_cpu(ids, &ended.take(STEPS_MAX).map(|step| step * STEP_S).collect::<Vec<_>>())
    }

    fn has_credits(&self, _: &str) -> bool {
        self.world.lock().monitor.credits.is_some()
    }

    async fn credits(&self, ids: &[String]) -> Result<MachineUsage, DriverError> {
        let left = self.world.lock().monitor.credits.unwrap_or(0);
        let permille = ids.iter().map(|id| (id.clone(), left)).collect();
        Ok(MachineUsage { permille, price_nanos: NANOS_PER_MACHINE * ids.len() as u64 })
    }

    async fn credit_history(
        &self,
        ids: &[String],
        period_s: Range<u64>,
    ) -> Result<MachineHistories, DriverError> {
        let left = self.world.lock().monitor.credits.unwrap_or(0);
        let steps = (period_s.start.div_ceil(STEP_S)..period_s.end / STEP_S).take(STEPS_MAX);
        Ok(ids
            .iter()
            .map(|id| (id.clone(), steps.clone().map(|it| (it * STEP_S, left)).collect()))
            .collect())
    }
}
