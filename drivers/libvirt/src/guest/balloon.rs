//! The balloon device, through which a guest reports how much memory it could spare. It is never inflated.

use serde::{Deserialize, Serialize};
use virt::{domain::Domain, sys};

/// The interval at which QEMU asks the guest, seconds.
const PERIOD_S: i32 = 10;
/// QEMU keeps a guest's last report for ever. An older one than this is ignored, seconds.
const AGE_MAX_S: u64 = 120;

/// The element `memballoon` of a definition.
#[derive(Serialize, Deserialize)]
pub(super) struct Balloon {
    #[serde(rename = "@model")]
    model: String,
    /// Lets the guest return its free pages to the host.
    #[serde(rename = "@freePageReporting", skip_serializing_if = "Option::is_none")]
    free_page_reporting: Option<String>,
    stats: Option<Stats>,
}

#[derive(Serialize, Deserialize)]
struct Stats {
    #[serde(rename = "@period")]
    period_s: i32,
}

impl Balloon {
    pub(super) fn virtio(reports_free_pages: bool) -> Balloon {
        let free_page_reporting = reports_free_pages.then(|| "on".to_owned());
        Balloon {
            model: "virtio".to_owned(),
            free_page_reporting,
            stats: Some(Stats { period_s: PERIOD_S }),
        }
    }

    /// Enables the reports of a running guest that was adopted, or started by an older release.
    pub(super) fn enable_reports(&self, domain: &Domain) {
        if self.stats.is_none()
            && self.model.starts_with("virtio")
            && let Err(error) = domain.set_memory_stats_period(PERIOD_S, sys::VIR_DOMAIN_MEM_LIVE)
        {
            tracing::debug!(%error, "cannot enable a guest's memory statistics");
        }
    }
}

/// Returns the memory that a guest cannot spare, MiB. `stat` gives libvirt's memory statistic with a tag.
pub(super) fn needed_mib(stat: impl Fn(u32) -> Option<u64>, now_s: u64) -> Option<u64> {
    let age_s = stat(sys::VIR_DOMAIN_MEMORY_STAT_LAST_UPDATE)?.abs_diff(now_s);
    // The guest's own total would lack the memory that its kernel reserves.
    let total_kib = stat(sys::VIR_DOMAIN_MEMORY_STAT_ACTUAL_BALLOON)?;
    let needed_kib = total_kib.checked_sub(stat(sys::VIR_DOMAIN_MEMORY_STAT_USABLE)?)?;
    (age_s <= AGE_MAX_S).then_some(needed_kib.div_ceil(1_024))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn needed_memory_requires_a_recent_and_possible_report() {
        for (what, usable_kib, updated_s, expected) in [
            ("recent", Some(3_072), 990, Some(1)),
            ("the guest has no driver", None, 990, None),
            ("the guest stopped reporting", Some(3_072), 100, None),
            ("more than the guest has", Some(u64::MAX), 990, None),
        ] {
            let stat = |tag| match tag {
                sys::VIR_DOMAIN_MEMORY_STAT_USABLE => usable_kib,
                sys::VIR_DOMAIN_MEMORY_STAT_LAST_UPDATE => Some(updated_s),
                _ => Some(4_096),
            };
            assert_eq!(needed_mib(stat, 1_000), expected, "{what}");
        }
    }
}
