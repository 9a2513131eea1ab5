//! The CPU model that a guest sees.
//!
//! The model must not change while the guest runs, even across migrations, because programs keep using the instructions
//! that they have detected. So a model is a baseline that several hosts support, and each host reports its models.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::{VmSpec, bridge::bridge_refusal, hardware::firmware_or_tpm_refusal};
use crate::host::Host;

/// The default model. Intel and AMD processors have supported it since 2011, and Linux distributions require it.
pub const CPU_DEFAULT: &str = "x86-64-v2";
/// Exposes all features of the host's CPU, which few other hosts may match.
pub const CPU_HOST: &str = "host";

/// The CPUs that a host can give its guests.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Cpus {
    /// Identifies the host's own CPU. Hosts with equal values have the same CPU.
    pub own: String,
    /// The levels and models that it can run.
    pub models: BTreeSet<String>,
}

impl Cpus {
    /// Whether the host reported nothing, as an older driver does.
    #[must_use]
    pub fn is_unknown(&self) -> bool {
        self.own.is_empty() && self.models.is_empty()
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

/// Like [`hardware_refusal`], for the CPU model, the firmware and the TPM only.
pub(super) fn model_refusal(spec: &VmSpec, from: Option<&Host>, host: &Host) -> Option<String> {
    if let Some(reason) = firmware_or_tpm_refusal(spec, host) {
        return Some(reason);
    }
    let cpus = host.cpus();
    let missing_model =
        |model: &str| (!cpus.models.contains(model)).then(|| format!("without CPU {model}"));
    match spec.cpu.as_str() {
        "" if cpus.is_unknown() => None,
        "" => missing_model(CPU_DEFAULT),
        CPU_HOST if cpus.own.is_empty() => Some("of unknown CPU type".to_owned()),
        CPU_HOST => {
            let differs = from.is_some_and(|from| from.cpus().own != cpus.own);
            differs.then(|| "with a different CPU".to_owned())
        }
        model => missing_model(model),
    }
}
