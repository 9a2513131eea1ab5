//! Two weeks of three real loads. `loads.csv` names their source.

use std::path::Path;

use actors::{GroupSample, Monitor};
use anyhow::{Result, ensure};
use domain::id::VmGroupId;

use super::{START_S, STEP_S, WEEK};

/// The number of VMs that a load's highest peak needs.
const VMS_AT_HIGHEST: f32 = 20.0;
/// The load that one VM can carry. The series are scaled to it.
pub(super) const PER_VM: f32 = 100.0;

/// Mean and peak of each step.
#[derive(Default)]
pub(super) struct Loads(Vec<(f32, f32)>);

impl Loads {
    pub(super) fn read() -> Result<[Loads; 3]> {
        let mut all = <[Loads; 3]>::default();
        for line in include_str!("loads.csv").lines().filter(|line| !line.starts_with('#')) {
            let values = line.split(',').map(str::parse).collect::<Result<Vec<f32>, _>>()?;
            for (loads, pair) in all.iter_mut().zip(values.as_chunks::<2>().0) {
                loads.0.push((pair[0], pair[1]));
            }
        }
        for Loads(steps) in &mut all {
            ensure!(steps.len() == 2 * WEEK, "loads.csv has {} steps", steps.len());
            let highest = steps.iter().map(|(_, peak)| *peak).fold(0.0, f32::max);
            let scaled = |load: f32| load / highest * VMS_AT_HIGHEST * PER_VM;
            steps.iter_mut().for_each(|step| *step = (scaled(step.0), scaled(step.1)));
        }
        Ok(all)
    }

    pub(super) fn mean(&self, step: usize) -> f32 {
        self.0[step].0
    }

    pub(super) fn peak(&self, step: usize) -> f32 {
        self.0[step].1
    }

    /// Gives a node the first week as a group's history. The file is moved into place, because the node is running.
    pub(super) fn write_history(&self, group: VmGroupId, data: &Path) -> Result<()> {
        let staging = tempfile::tempdir_in(data)?;
        let monitor = Monitor::open(staging.path())?;
        let known = self.0[..WEEK].iter().map(|(mean, peak)| (Some(*mean), Some(*peak)));
        // A last sample without a load completes the step before it.
        for (step, (load, peak)) in
            (START_S / STEP_S - WEEK as u64..).zip(known.chain([(None, None)]))
        {
            monitor.record_group(group, step * STEP_S, GroupSample { load, peak, vms: 0.0 });
            monitor.flush();
        }
        let file = format!("series/group-{group}");
        Ok(std::fs::rename(staging.path().join(&file), data.join(&file))?)
    }
}
