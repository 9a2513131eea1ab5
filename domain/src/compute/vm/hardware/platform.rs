//! The parts of a guest's hardware that depend on the cluster's hosts: the baseline CPU and the machine type.
//!
//! Both are chosen at each start, so that the guest can migrate to every host on which it may run. A host that joins
//! later may lack them, and then gets the VM only after its next start.

use std::{collections::BTreeSet, sync::Arc};

use serde::{Deserialize, Serialize};

use super::{HardwareVersion, Os};
use crate::{
    Feature, State,
    host::{Capability, Host},
    name::Name,
    vm::{CPU_BASELINE, Cpus, Vm, VmSpec, label_refusal},
};

/// The features for nested virtualisation, apart from those that begin with `vmx`. They differ between hosts that are
/// equal otherwise, and a guest that uses them cannot migrate safely.
const NESTING_FEATURES: &str = "svm avic decodeassists flushbyasid lbrv npt nrip-save pause-filter pfthreshold \
    svm-lock svme-addr-chk tsc-scale v-vmsave-vmload vgif vmcb-clean vnmi";

/// The CPU models that the oldest supported libvirt knows, newest first. A host can use only those of its vendor.
const INTEL_MODELS: &str = "Icelake-Server-noTSX Cascadelake-Server-noTSX Skylake-Server-noTSX-IBRS \
    Skylake-Client-noTSX-IBRS Broadwell-noTSX-IBRS Broadwell-noTSX Haswell-noTSX-IBRS Haswell-noTSX IvyBridge SandyBridge \
    Westmere Nehalem";
const AMD_MODELS: &str = "EPYC-Milan EPYC-Rome EPYC-IBPB EPYC Opteron_G5 Opteron_G4";
/// The model that every host can use.
const GENERIC_MODEL: &str = "qemu64";

/// The choices for one start of a guest.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Platform {
    /// Empty: the host's newest.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub machine_type: String,
    /// The features of its host's CPU that other hosts lack. Empty if all hosts are equal, or the CPU is no baseline.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub hidden_features: BTreeSet<String>,
    /// The model to which a baseline CPU adds its features. Empty: the host's own, which the libvirt of another host may
    /// not know, just like the hidden features.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub cpu_model: String,
    /// How often memory was added since the start.
    #[serde(skip_serializing_if = "crate::state::is_zero")]
    pub dimms: u8,
}

impl Platform {
    /// Whether a guest with the baseline CPU has this feature of its host.
    #[must_use]
    pub fn shows(&self, feature: &str) -> bool {
        !self.hidden_features.contains(feature) && !is_for_nesting(feature)
    }

    /// Its form in an instance.
    pub(crate) fn into_stored(self) -> Option<Arc<Platform>> {
        (self != Platform::default()).then(|| Arc::new(self))
    }

    /// The platform of the same guest after its migration.
    pub(crate) fn migrated(&self, spec: &VmSpec, from: &Host, to: &Host) -> Platform {
        let is_shown = |it: &String| from.cpus().features.contains(it) && self.shows(it);
        let hidden_features = hidden_features(spec, to, is_shown);
        Platform { hidden_features, ..self.clone() }
    }
}

fn is_for_nesting(feature: &str) -> bool {
    feature.starts_with("vmx") || NESTING_FEATURES.split(' ').any(|it| it == feature)
}

fn hidden_features(
    spec: &VmSpec,
    host: &Host,
    is_shown: impl Fn(&String) -> bool,
) -> BTreeSet<String> {
    let features = host.cpus().features.iter().filter(|_| spec.cpu == CPU_BASELINE);
    features.filter(|it| !is_shown(it) && !is_for_nesting(it)).cloned().collect()
}

/// The numbers in a machine type such as `pc-q35-10.0`.
fn version(machine_type: &str) -> Option<(u32, u32)> {
    let (major, minor) = machine_type.rsplit('-').next()?.split_once('.')?;
    major.parse().ok().zip(minor.parse().ok())
}

impl State {
    /// The CPU features that only this host keeps out of the baseline.
    #[must_use]
    pub fn baseline_loss<'a>(&'a self, host: &'a Host) -> Vec<&'a String> {
        let own = host.cpus();
        let others = self.hosts.values().filter(|it| it.id != host.id && self.is_at_site(it));
        let others = others.map(|it| it.cpus());
        let mut others = others.filter(|it| own.vendor().is_some() && it.vendor() == own.vendor());
        let Some(first) = others.next() else { return Vec::new() };
        let others: Vec<_> = others.collect();
        let is_lost = |feature: &&String| {
            !is_for_nesting(feature) && others.iter().all(|it| it.features.contains(*feature))
        };
        first.features.difference(&own.features).filter(is_lost).collect()
    }

    /// Chooses the platform of a guest that starts on `host` now.
    #[must_use]
    pub fn platform(&self, project: &Name, spec: &VmSpec, host: &Host) -> Platform {
        if !spec.needs_new_hardware() {
            return Platform::default();
        }
        let is_eligible = |other: &&Arc<Host>| {
            spec.host.is_none()
                && other.driver == host.driver
                && other.supports(Capability::Hardware)
                && spec.pool.as_ref().is_none_or(|pool| other.pools().contains_key(pool))
                && label_refusal(&spec.placement, other).is_none()
                && self.far_of(other).is_none_or(|far| far.projects.contains(project))
        };
        let own = host.cpus();
        let mut others: Vec<_> =
            self.hosts.values().filter(is_eligible).map(|it| it.cpus()).collect();
        others.retain(|other| *other != own);
        let is_common = |name: &&String| {
            others.iter().all(|it| it.machine_types.is_empty() || it.machine_types.contains(*name))
        };
        let newest = own.machine_types.iter().filter(is_common).max_by_key(|name| version(name));
        let machine_type = match newest {
            Some(newest) if spec.machine_type.is_empty() && has_common_machine(spec) => newest,
            Some(_) | None => &spec.machine_type,
        };
        others.retain(|other| other.vendor() == own.vendor());
        let is_shown = |feature: &String| others.iter().all(|it| it.features.contains(feature));
        let needs_model = spec.cpu == CPU_BASELINE && self.has(Feature::CommonCpuModels);
        Platform {
            machine_type: machine_type.clone(),
            hidden_features: hidden_features(spec, host, is_shown),
            cpu_model: common_model(own, &others)
                .filter(|_| needs_model)
                .unwrap_or_default()
                .to_owned(),
            dimms: 0,
        }
    }
}

/// The newest CPU model that all these hosts can use. `None` if their CPUs are equal.
fn common_model(own: &Cpus, others: &[&Cpus]) -> Option<&'static str> {
    let known = if own.vendor()? == "AMD" { AMD_MODELS } else { INTEL_MODELS };
    let differs = |other: &&Cpus| (&other.features, &other.models) != (&own.features, &own.models);
    let is_common = |model: &&str| others.iter().chain([&own]).all(|it| it.models.contains(*model));

    others.iter().any(differs).then(|| known.split(' ').find(is_common).unwrap_or(GENERIC_MODEL))
}

fn has_common_machine(spec: &VmSpec) -> bool {
    spec.hardware_version > HardwareVersion::V1 || spec.os == Os::Windows
}

/// Gives a placed Windows VM a fixed machine type. With another one, Windows may take its NICs for new ones.
pub(crate) fn pin_machine_type(state: &State, vm: &Vm, spec: &mut VmSpec) {
    if spec.os == Os::Windows
        && let Some(host) = state.host_of(vm)
    {
        spec.machine_type = state.platform(&vm.project, spec, host).machine_type;
    }
}

/// Returns why the VM's running guest cannot migrate to a host, as a phrase for a placement summary such as "3 without
/// CPU feature avx2".
#[must_use]
pub fn platform_refusal(state: &State, vm: &Vm, host: &Host) -> Option<String> {
    let instance = state.instance_of(vm.id).filter(|it| it.spec.needs_new_hardware())?;
    let from = state.hosts.get(&instance.host).filter(|from| from.is_reachable())?;
    if !instance.phase.is_in_memory() || from.id == host.id || host.zone().is_some() {
        return None;
    }
    let platform = instance.platform.clone().unwrap_or_default();
    let machine_type = &platform.machine_type;
    if !machine_type.is_empty() && !host.cpus().machine_types.contains(machine_type) {
        return Some(format!("without machine type {machine_type}"));
    }
    let is_baseline = instance.spec.cpu == CPU_BASELINE;
    let model = platform.cpu_model.as_str();
    let lacks_model = !["", GENERIC_MODEL].contains(&model) && !host.cpus().models.contains(model);

    let feature = host.cpus().feature_refusal(from.cpus(), |it| platform.shows(it));
    feature
        .filter(|_| is_baseline)
        .or_else(|| lacks_model.then(|| format!("without CPU model {model}")))
}
