//! Made-up usage for simulated guests. It depends only on the VM and the time, so a history matches the present.

use std::f32::consts::TAU;

use domain::id::VmId;
use newtype_uuid::GenericUuid;
use serde::{Deserialize, Serialize};

const HOUR_S: u64 = 3_600;
const DAY_S: u64 = 24 * HOUR_S;
const MIB: f32 = 1_048_576.0;

/// A pattern of usage over the week. Hours are those of UTC.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Workload {
    /// A VM that is much larger than it needs to be.
    Idle,
    /// Busy in office hours, from Monday to Friday.
    Office,
    /// Busy every day, and most of all in the evening.
    Shop,
    /// Busy at night.
    Batch,
}

/// The usage of a guest at one time.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Rates {
    /// The number of busy CPUs.
    pub cpus: f32,
    /// The memory that the host holds for it, bytes.
    pub memory_bytes: f32,
    /// The memory that it could not spare, bytes.
    pub memory_needed_bytes: f32,
    /// Bytes/s read from disks, written to them, received and sent.
    pub transfers: [f32; 4],
}

impl Workload {
    /// Returns the workload that a line such as `# simulated-workload: shop` names.
    #[must_use]
    pub fn in_user_data(user_data: &[u8]) -> Option<Workload> {
        let text = String::from_utf8_lossy(user_data);
        match text.lines().find_map(|line| line.strip_prefix("# simulated-workload:"))?.trim() {
            "idle" => Some(Workload::Idle),
            "office" => Some(Workload::Office),
            "shop" => Some(Workload::Shop),
            "batch" => Some(Workload::Batch),
            _ => None,
        }
    }

    /// Returns how busy it is at Unix seconds, from 0 to 1. `seed` selects the noise.
    #[must_use]
    pub fn activity(self, seed: u64, at_s: u64) -> f32 {
        let hour = (at_s % DAY_S) as f32 / HOUR_S as f32;
        // 1 at that hour, and 0 twelve hours later.
        let around = |peak: f32| 0.5 + 0.5 * ((hour - peak) / 24.0 * TAU).cos();
        // The first day of Unix time was a Thursday.
        let is_weekend = matches!(at_s / DAY_S % 7, 2 | 3);
        let usual = match self {
            Workload::Idle => 0.1 + 0.06 * around(13.0),
            Workload::Office if is_weekend => 0.1 + 0.1 * around(12.0).powi(4),
            Workload::Office => 0.1 + 0.9 * around(12.0).powi(4),
            Workload::Shop => 0.2 + 0.45 * around(11.0).powi(6) + 0.75 * around(19.0).powi(4),
            Workload::Batch => 0.15 + 0.85 * around(2.0).powi(10),
        };
        usual * (0.83 + 0.1 * drift(seed, at_s, 6 * HOUR_S) + 0.07 * drift(seed, at_s, 300))
    }

    /// Returns the usage of a VM with this many vCPUs and MiB at Unix seconds.
    #[must_use]
    pub fn rates(self, vm: VmId, (vcpus, memory_mib): (u32, u32), at_s: u64) -> Rates {
        let (_, seed) = vm.into_untyped_uuid().as_u64_pair();
        let activity = self.activity(seed, at_s);
        let (cpus, memory) = (0.9 * activity * vcpus as f32, memory_mib as f32 * MIB);
        let needed = if self == Workload::Idle { 0.26 } else { 0.55 } + 0.15 * activity;
        // MiB for each CPU second.
        let [read, written, received, sent] =
            if self == Workload::Batch { [14.0, 6.0, 4.0, 1.0] } else { [0.8, 0.5, 0.4, 2.2] };
        let bytes = cpus * MIB;
        Rates {
            cpus,
            memory_bytes: (needed + 0.12) * memory,
            memory_needed_bytes: needed * memory,
            transfers: [read * bytes, written * bytes, received * bytes, sent * bytes],
        }
    }
}

/// Returns a value from -1 to 1 that moves to a new random one in each period.
fn drift(seed: u64, at_s: u64, period_s: u64) -> f32 {
    let value = |period: u64| {
        let mixed = (seed ^ period).wrapping_mul(0x9e37_79b9_7f4a_7c15);
        let mixed = (mixed ^ (mixed >> 32)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        (mixed >> 48) as f32 / 32_768.0 - 1.0
    };
    let (period, progress) = (at_s / period_s, (at_s % period_s) as f32 / period_s as f32);
    value(period) * (1.0 - progress) + value(period + 1) * progress
}
