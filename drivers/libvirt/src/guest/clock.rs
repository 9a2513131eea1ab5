//! A guest's clock, and the interfaces of Hyper-V by which Windows knows that it is a guest.

use domain::vm::{HardwareVersion, Os, VmSpec};
use serde::Serialize;

#[derive(Serialize)]
pub(super) struct Clock {
    #[serde(rename = "@offset")]
    offset: &'static str,
    #[serde(rename = "@timezone", skip_serializing_if = "String::is_empty")]
    time_zone: String,
    timer: Vec<Timer>,
}

#[derive(Serialize)]
struct Timer {
    #[serde(rename = "@name")]
    name: &'static str,
    #[serde(rename = "@tickpolicy", skip_serializing_if = "Option::is_none")]
    policy: Option<&'static str>,
    #[serde(rename = "@present", skip_serializing_if = "Option::is_none")]
    present: Option<&'static str>,
}

impl Clock {
    pub(super) fn of(spec: &VmSpec, has_hyper_v: bool) -> Clock {
        let with_policy = |name, policy| Timer { name, policy: Some(policy), present: None };
        let with_presence = |name, present| Timer { name, policy: None, present: Some(present) };
        let mut timer = Vec::new();
        if spec.hardware_version > HardwareVersion::V1 || spec.os == Os::Windows {
            timer.extend([
                with_policy("rtc", "catchup"),
                with_policy("pit", "delay"),
                with_presence("hpet", "no"),
            ]);
        }
        timer.extend(has_hyper_v.then(|| with_presence("hypervclock", "yes")));
        let offset = if spec.time_zone.is_empty() { "utc" } else { "timezone" };
        Clock { offset, time_zone: spec.time_zone.clone(), timer }
    }
}

/// The element `hyperv`. Only KVM has these interfaces.
pub(super) struct HyperV;

#[derive(Serialize)]
struct Enlightenment {
    #[serde(rename = "@state")]
    state: &'static str,
    #[serde(rename = "@retries", skip_serializing_if = "Option::is_none")]
    retries: Option<u32>,
}

impl Serialize for HyperV {
    fn serialize<S: serde::Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        // Without `tlbflush`, which can crash Windows on old CPUs.
        const NAMES: &str =
            "relaxed vapic spinlocks vpindex runtime synic stimer reset frequencies ipi";
        let on =
            |name| Enlightenment { state: "on", retries: (name == "spinlocks").then_some(8_191) };
        to.collect_map(NAMES.split(' ').map(|name| (name, on(name))))
    }
}
