//! Replays each load against a VM group whose new VMs are ready at once.

use novacron_planner::{
    forecast::STEP_S,
    scaling::{Scaler, count},
};

use super::{DAY, Series, WEEK, known, mean, percentile};

/// The VMs that the highest peak of a load needs, and the most that a group may have.
const PEAK_VMS: f32 = 20.0;
const VMS_MAX: u32 = 60;

#[derive(Clone, Copy)]
enum Method {
    /// Keeps the mean load at this share of the capacity. It grows at once, and shrinks in the second step.
    Tracking(f32),
    /// NovaCron's, with a target of this share of what a VM can carry.
    Forecast(f32),
}

const METHODS: [(&str, Method); 4] = [
    ("tracking 70 %", Method::Tracking(0.7)),
    ("tracking 50 %", Method::Tracking(0.5)),
    ("NovaCron, target 100 %", Method::Forecast(1.0)),
    ("NovaCron, target 90 %", Method::Forecast(0.9)),
];

pub(super) fn table(all: &[&Series]) -> Option<String> {
    let loads: Vec<_> = all.iter().filter(|series| series.mean.len() > WEEK + DAY).collect();
    let rows = METHODS.iter().filter_map(|(name, method)| {
        let scores: Vec<_> = loads.iter().filter_map(|series| score(series, *method)).collect();
        let [hours, short, changes] =
            [0, 1, 2].map(|column| mean(scores.iter().map(|it| it[column])));
        Some(format!("{name} | {:.2} | {:.2} % | {:.1}", hours?, 100.0 * short?, changes?))
    });
    let header =
        format!("{} VM groups | VM hours, of the least | steps short | changes a day", loads.len());
    super::table(&header, rows.collect())
}

/// Returns the VM hours over the least possible, the share of short steps, and the changes a day. The first week does
/// not count.
fn score(series: &Series, method: Method) -> Option<[f32; 3]> {
    let per_vm = Some(percentile(known(&series.peak), 100) / PEAK_VMS).filter(|it| *it > 0.0)?;
    let counts = replay(series, method, per_vm);
    let steps = counts.iter().zip(&series.peak).skip(WEEK);
    let steps = steps.filter_map(|(vms, peak)| Some((*vms, count((*peak)?, per_vm).max(1))));
    let least = mean(steps.clone().map(|(_, needed)| needed as f32))?;
    let changes = counts[WEEK..].windows(2).map(|pair| f32::from(pair[0] != pair[1]));
    Some([
        mean(steps.clone().map(|(vms, _)| vms as f32))? / least,
        mean(steps.map(|(vms, needed)| f32::from(vms < needed)))?,
        mean(changes)? * DAY as f32,
    ])
}

/// Returns the number of VMs in each step. It is chosen at the end of the step before.
fn replay(series: &Series, method: Method, per_vm: f32) -> Vec<u32> {
    let (mut scaler, mut vms, mut was_too_large) = (Scaler::default(), 1, false);
    let mut counts = vec![vms];
    for (steps, load) in (1..).zip(&series.mean) {
        vms = match (*load, method) {
            (None, _) => vms,
            (Some(load), Method::Tracking(share)) => {
                let wanted = count(load, share * per_vm);
                let may_shrink = std::mem::replace(&mut was_too_large, wanted < vms);
                if may_shrink { wanted } else { wanted.max(vms) }
            }
            (Some(load), Method::Forecast(share)) => {
                let now_s = steps as u64 * STEP_S;
                scaler.learn(now_s, &series.peak[..steps]);
                let expected = scaler.expected_peak(now_s, 0).unwrap_or(0.0);
                scaler.damp(now_s, vms, count(load.max(expected), share * per_vm))
            }
        }
        .clamp(1, VMS_MAX);
        counts.push(vms);
    }
    counts
}
