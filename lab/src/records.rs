//! The hosts' records of when they ran which guests.

pub(crate) mod execution_history;
pub(crate) mod ledger;

use std::path::PathBuf;

use anyhow::Result;
use drivers::simulator::{self, Execution, StoredDisks};

use crate::node::Node;
use execution_history::ExecutionHistory;

/// The names and record directories of all hosts.
#[derive(Clone, Debug)]
pub struct HostRecords {
    /// Simulated hosts in separate processes.
    simulated: Vec<(String, PathBuf)>,
    /// Real hypervisors.
    real: Vec<(String, PathBuf)>,
}

/// One host's records of one VM's guest.
#[derive(Clone, Debug)]
pub struct ExecutionRecord {
    /// The host's name.
    pub host: String,
    /// The VM's id.
    pub vm: String,
    /// The intervals in which it ran the guest, in order. All hosts that can run the guest use the same clock.
    pub executions: Vec<Execution>,
    /// The fences of the driver's calls. `None` for real guests, whose fences are not recorded.
    pub fences: Option<Vec<u64>>,
}

impl HostRecords {
    pub(crate) fn of(nodes: &[Node]) -> HostRecords {
        let (mut simulated, mut real) = (Vec::new(), Vec::new());
        for (node, number) in nodes.iter().zip(1..) {
            if let Some(host_process) = &node.host_process {
                simulated.push((format!("h{number}"), host_process.state.clone()));
            }
            if let Some(hypervisor) = &node.hypervisor {
                let letter = if node.host_process.is_some() { 'r' } else { 'h' };
                real.push((format!("{letter}{number}"), hypervisor.directory().to_owned()));
            }
        }
        HostRecords { simulated, real }
    }

    /// Reads which disks the simulated hosts have.
    ///
    /// # Errors
    /// If their records cannot be read.
    pub fn stored_disks(&self) -> Result<Vec<StoredDisks>> {
        let mut all = Vec::new();
        for (_, state) in &self.simulated {
            all.extend(simulator::stored_disks(state)?);
        }
        Ok(all)
    }

    /// Reads the records so far.
    ///
    /// # Errors
    /// If they cannot be read.
    pub fn read(&self) -> Result<Vec<ExecutionRecord>> {
        let mut all = Vec::new();
        for (host, state) in &self.simulated {
            all.extend(simulator::records(state)?.into_iter().map(|(vm, record)| {
                ExecutionRecord {
                    host: host.clone(),
                    vm: vm.to_string(),
                    executions: record.executions,
                    fences: Some(record.fences),
                }
            }));
        }
        let directories: Vec<_> = self.real.iter().map(|(_, directory)| &**directory).collect();
        for (vm, history) in ExecutionHistory::read_all(&directories)? {
            for (number, (host, _)) in self.real.iter().enumerate() {
                let on_host = history.intervals.iter().filter(|interval| interval.host == number);
                let executions = on_host.map(|interval| Execution {
                    begun_ns: interval.begun_us * 1_000,
                    ended_ns: interval.ended_us.map(|ended_us| ended_us * 1_000),
                    fence: None,
                });
                let (host, vm, executions) = (host.clone(), vm.clone(), executions.collect());
                all.push(ExecutionRecord { host, vm, executions, fences: None });
            }
        }
        Ok(all)
    }
}
