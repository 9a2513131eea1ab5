//! The CPU model that a guest sees.
//!
//! The model must not change while the guest runs, even across migrations, because programs keep using the instructions
//! that they have detected. So a model is a baseline that several hosts support, and each host reports its models.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::{
    VmSpec,
    bridge::bridge_refusal,
    hardware::{capability_refusal, is_default},
};
use crate::host::Host;

/// The default model. Intel and AMD processors have supported it since 2011, and Linux distributions require it.
pub const CPU_DEFAULT: &str = "x86-64-v2";
/// Exposes all features of the host's CPU, which few other hosts may match.
pub const CPU_HOST: &str = "host";
/// Has the features that all hosts of one vendor share on which the VM may run.
pub const CPU_BASELINE: &str = "baseline";

/// The CPUs that a host can give its guests, and the limits of its hypervisor.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Cpus {
    /// Identifies the host's own CPU. Hosts with equal values have the same CPU.
    pub own: String,
    /// The levels and models that it can run.
    pub models: BTreeSet<String>,
    /// The vendor and all features of the host's own CPU. Empty: unknown.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub features: BTreeSet<String>,
    /// Most vCPUs of one guest. 0: no limit is known.
    #[serde(skip_serializing_if = "is_default")]
    pub vcpus_max: u32,
    /// The memory that the hypervisor needs for each guest in addition to the guest's own, MiB.
    #[serde(skip_serializing_if = "is_default")]
    pub overhead_mib: u32,
    /// The machine types that its hypervisor has.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub machine_types: BTreeSet<String>,
    /// Whether its hypervisor can miss writes to a guest's memory while it sends the guest.
    #[serde(skip_serializing_if = "is_default")]
    pub loses_writes: bool,
}

impl Cpus {
    /// The report of a driver that knows nothing.
    pub const UNKNOWN: Cpus = Cpus {
        own: String::new(),
        models: BTreeSet::new(),
        features: BTreeSet::new(),
        vcpus_max: 0,
        overhead_mib: 0,
        machine_types: BTreeSet::new(),
        loses_writes: false,
    };

    /// Whether the host reported nothing, since its driver does not know its CPUs.
    #[must_use]
    pub fn is_unknown(&self) -> bool {
        self.own.is_empty() && self.models.is_empty()
    }

    /// The vendor, which is the only feature that begins with a capital letter.
    #[must_use]
    pub fn vendor(&self) -> Option<&String> {
        self.features.iter().find(|feature| feature.starts_with(char::is_uppercase))
    }

    /// Returns why a guest from `source` cannot continue here. `is_used` says which features of `source` it has.
    /// Further features do no harm: updates of microcode and kernels add them.
    pub(super) fn feature_refusal(
        &self,
        source: &Cpus,
        is_used: impl Fn(&str) -> bool,
    ) -> Option<String> {
        if self.own == source.own {
            return None;
        }
        if self.features.is_empty() || source.features.is_empty() {
            return Some("with a different CPU".to_owned());
        }
        let missing = source.features.difference(&self.features).find(|it| is_used(it))?;
        Some(format!("without CPU feature {missing}"))
    }
}

/// Returns the CPU, bridge or other hardware that a host lacks for this spec, as a phrase for a placement summary such as "3
/// without CPU x86-64-v3". `from` is the source host if the guest is migrated with its memory.
#[must_use]
pub fn hardware_refusal(spec: &VmSpec, from: Option<&Host>, host: &Host) -> Option<String> {
    model_refusal(spec, from, host)
        .or_else(|| host.vcpu_refusal(spec.vcpus))
        .or_else(|| bridge_refusal(&spec.nics, host))
}

/// Like [`hardware_refusal`], without the number of vCPUs and the bridges.
pub(super) fn model_refusal(spec: &VmSpec, from: Option<&Host>, host: &Host) -> Option<String> {
    if let Some(reason) = capability_refusal(spec, host) {
        return Some(reason);
    }
    let cpus = host.cpus();
    if !spec.machine_type.is_empty() && !cpus.machine_types.contains(&spec.machine_type) {
        return Some(format!("without machine type {}", spec.machine_type));
    }
    let missing_model =
        |model: &str| (!cpus.models.contains(model)).then(|| format!("without CPU {model}"));
    match spec.cpu.as_str() {
        "" if cpus.is_unknown() => None,
        "" => missing_model(CPU_DEFAULT),
        CPU_HOST if cpus.own.is_empty() => Some("of unknown CPU type".to_owned()),
        CPU_HOST => cpus.feature_refusal(from?.cpus(), |_| true),
        CPU_BASELINE => None,
        model => missing_model(model),
    }
}
