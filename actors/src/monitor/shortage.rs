//! Detects VMs that are short of CPU or memory since advice made them smaller.

use std::io;

use domain::{
    State,
    advice::{Advice, AdviceChange, AdviceCommand},
    id::VmId,
};

use super::{Monitor, SeriesSubject, peaks::DAY_S};
use crate::{
    context::{NodeContext, new_seed},
    series::{Sample, Statistic, Step},
};

/// A resource counts as exhausted at this share. Advice leaves more free than that at the VM's earlier peak.
const FULL: f32 = 0.95;
/// A VM is short after this many steps of ten minutes within a day. With the interval of the check and the delay of a
/// cloud's monitoring, that stays below an hour.
const STEPS: usize = 3;

/// Returns the VMs that advice has made smaller lately, each with that advice.
pub(crate) fn downsized_vms(state: &State) -> impl Iterator<Item = (VmId, &Advice)> {
    state.watched_advice().filter_map(|advice| match advice.proposal.change {
        AdviceChange::Vm { vm, .. } => Some((vm, &**advice)),
        AdviceChange::Host { .. } | AdviceChange::Migrate { .. } => None,
    })
}

/// Gives those of these VMs their size back that are short.
pub(crate) async fn report_shortages(context: &NodeContext, mut vms: Vec<VmId>) {
    if vms.is_empty() {
        return;
    }
    let (state, monitor) = (context.store.view().state.clone(), context.monitor.clone());
    let found = tokio::task::spawn_blocking(move || {
        vms.sort_unstable();
        let watched = downsized_vms(&state).filter(|(vm, _)| vms.binary_search(vm).is_ok());
        let found = watched.filter_map(|(vm, advice)| {
            let read = monitor.read_shortage(&state, advice).inspect_err(|error| {
                tracing::warn!(%vm, %error, "cannot read the usage of a VM that was made smaller");
            });
            Some((advice.id, format!("the VM was short of {}", read.ok()??)))
        });
        found.collect::<Vec<_>>()
    });
    for (id, reason) in found.await.unwrap_or_default() {
        context
            .propose_advice(AdviceCommand::ReportShortage { id, reason, seed: new_seed() })
            .await;
    }
}

impl Monitor {
    fn read_shortage(&self, state: &State, advice: &Advice) -> io::Result<Option<&'static str>> {
        let AdviceChange::Vm { vm, from, to } = &advice.proposal.change else { return Ok(None) };
        let now_s = state.last_wall_ms / 1_000;
        // The step in which the VM restarted has samples of the old size.
        let from_s =
            (advice.since_wall_ms / 1_000).max(now_s.saturating_sub(DAY_S)).next_multiple_of(600);
        let read =
            |it| self.read_statistic(SeriesSubject::Vm(*vm), it, Step::Minutes10, from_s, now_s);
        // A rented machine can have more vCPUs than the VM asks for.
        let rental = state.instance_of(*vm).and_then(|instance| instance.current_rental());
        let vcpus = (to.vcpus < from.vcpus).then(|| rental.map_or(to.vcpus, |it| it.vcpus));
        let memory_mib = (to.memory_mib < from.memory_mib).then_some(to.memory_mib);
        Ok(shortage((vcpus, memory_mib), &read(Statistic::Mean)?, &read(Statistic::Peak)?))
    }
}

/// Names the exhausted resource. The size has only those that were reduced.
fn shortage(
    (vcpus, memory_mib): (Option<u32>, Option<u32>),
    means: &[(u64, Sample)],
    peaks: &[(u64, Sample)],
) -> Option<&'static str> {
    let is_short = |size: u32, used: fn(&Sample) -> f32| {
        // A burst of a few seconds is not worth a restart, so the mean must be high too.
        let full = means.iter().zip(peaks).filter(|((_, mean), (_, peak))| {
            used(peak).min(2.0 * used(mean)) >= FULL * size as f32
        });
        full.count() >= STEPS
    };
    let cpu = vcpus.is_some_and(|size| is_short(size, |it| it.cpus));
    let memory =
        memory_mib.is_some_and(|size| is_short(size, |it| it.memory_needed_bytes / 1_048_576.0));
    cpu.then_some("CPU").or(memory.then_some("memory"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_lasting_exhaustion_of_a_reduced_resource_is_a_shortage() {
        const BOTH: (Option<u32>, Option<u32>) = (Some(2), Some(100));
        // Columns: the size, the number of steps, mean and peak of CPUs, the needed MiB, and the result.
        for (what, size, steps, cpus, mib, expected) in [
            ("saturated", BOTH, 3, [2.0, 2.0], 0.0, Some("CPU")),
            ("half of the time", BOTH, 3, [1.0, 2.0], 0.0, Some("CPU")),
            ("for twenty minutes", BOTH, 2, [2.0, 2.0], 99.0, None),
            ("bursts", BOTH, 99, [0.2, 2.0], 0.0, None),
            ("at the earlier peak", BOTH, 99, [1.8, 1.8], 90.0, None),
            ("memory", BOTH, 3, [0.1, 0.1], 97.0, Some("memory")),
            ("it kept its CPUs", (None, Some(100)), 9, [2.0, 2.0], 50.0, None),
        ] {
            let memory_needed_bytes = mib * 1_048_576.0;
            let [means, peaks] = cpus.map(|cpus| {
                vec![(0, Sample { cpus, memory_needed_bytes, ..Sample::default() }); steps]
            });
            assert_eq!(shortage(size, &means, &peaks), expected, "{what}");
        }
    }
}
