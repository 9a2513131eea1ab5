//! The CPU models, features and machine types that the host has for its guests.

use std::{
    collections::BTreeSet,
    ffi::{CStr, CString},
};

use domain::{id::Digest, vm::Cpus};
use drivers::{DriverError, ErrorKind};
use roxmltree::Document;
use serde::Deserialize;
use virt::{connect::Connect, sys};

use super::{Cpu, LEVELS};
use crate::{guest::xml::MACHINE, host::CallContext, libvirt::error::from_libvirt};

/// libvirt refuses more vCPUs unless the guest has an IOMMU, which its definition lacks.
const VCPUS_MAX: u32 = 255;
/// The memory of a QEMU process beside its guest's, MiB. `packaging/tests/machine` measures it under KVM. Page tables
/// grow with the guest, and the host's reserve covers them.
const OVERHEAD_MIB: u32 = 64;

/// The CPU part of libvirt's domain capabilities.
#[derive(Deserialize)]
struct Capabilities {
    cpu: Modes,
}

#[derive(Deserialize)]
struct Modes {
    #[serde(default)]
    mode: Vec<Mode>,
}

#[derive(Deserialize)]
struct Mode {
    #[serde(rename = "@name")]
    name: String,
    /// One list for all elements, because newer versions of libvirt put `blockers` between the models.
    #[serde(rename = "$value", default)]
    elements: Vec<ModeElement>,
}

#[derive(Deserialize)]
#[serde(rename_all = "lowercase")]
enum ModeElement {
    Model(HostModel),
    Feature(HostFeature),
    #[serde(other)]
    Other,
}

#[derive(Deserialize)]
struct HostModel {
    #[serde(rename = "@usable")]
    usable: Option<String>,
    #[serde(rename = "$text")]
    name: String,
}

#[derive(Deserialize)]
struct HostFeature {
    #[serde(rename = "@policy")]
    policy: String,
    #[serde(rename = "@name")]
    name: String,
}

impl CallContext {
    /// The CPUs that the host can offer to guests.
    pub(crate) fn cpus(&self) -> Result<Cpus, DriverError> {
        let connect = self.libvirt().connect()?;
        let (arch, machine) = (Some("x86_64"), Some(MACHINE));
        let xml = connect.domain_capabilities(None, arch, machine, Some(&self.virt_type), 0);
        let xml = xml.map_err(|error| self.libvirt().failed(&error))?;
        let mut cpus = parse_cpu_models(&xml)?;
        (cpus.vcpus_max, cpus.overhead_mib) = (VCPUS_MAX, OVERHEAD_MIB);
        cpus.machine_types = parse_machine_types(
            &connect.capabilities().map_err(|error| self.libvirt().failed(&error))?,
        )?;

        // libvirt encodes version 7.2.0 as 7,002,000.
        let is_old = |version: u32| version / 1_000_000 < drivers::QEMU_WITHOUT_LOST_WRITES;
        cpus.loses_writes = self.virt_type == "qemu" && connect.hyp_version().is_ok_and(is_old);

        match own_cpu(&xml).and_then(|own| parse_features(&self.expand_cpu(&connect, &own)?)) {
            Ok(features) => cpus.features = features,
            Err(error) => {
                tracing::warn!(%error, "cannot list the CPU's features, so guests with `--cpu host` migrate only to an equal CPU");
            }
        }

        // QEMU says which models are usable, but a start also checks libvirt's own definition of the model.
        let levels = LEVELS.map(|(level, _)| level.to_owned());
        for model in std::mem::take(&mut cpus.models).into_iter().chain(levels) {
            if self.supports_cpu(&connect, &Cpu::from_model_name(&model))? {
                cpus.models.insert(model);
            }
        }
        Ok(cpus)
    }

    /// Returns a CPU's definition with all features that can migrate. Otherwise libvirt names only the differences from a
    /// model, and an update may change that model.
    #[allow(unsafe_code, reason = "the virt crate does not have this call")]
    fn expand_cpu(&self, connect: &Connect, cpu: &str) -> Result<String, DriverError> {
        let text = |text: &str| CString::new(text).map_err(|error| parse_error(&error));
        let (arch, machine, kind) = (text("x86_64")?, text(MACHINE)?, text(&self.virt_type)?);
        let cpu = text(cpu)?;
        // SAFETY: the connection and all strings outlive the call, which keeps none of them. The response is null or
        // libvirt's allocation, and is freed once.
        unsafe {
            let response = sys::virConnectBaselineHypervisorCPU(
                connect.as_ptr(),
                std::ptr::null(),
                arch.as_ptr(),
                machine.as_ptr(),
                kind.as_ptr(),
                &mut cpu.as_ptr(),
                1,
                sys::VIR_CONNECT_BASELINE_CPU_EXPAND_FEATURES
                    | sys::VIR_CONNECT_BASELINE_CPU_MIGRATABLE,
            );
            if response.is_null() {
                return Err(from_libvirt(&virt::error::Error::last_error()));
            }
            let expanded = CStr::from_ptr(response).to_string_lossy().into_owned();
            libc::free(response.cast());
            Ok(expanded)
        }
    }

    /// Whether guests here can have this CPU.
    #[allow(unsafe_code, reason = "the virt crate does not have this call")]
    fn supports_cpu(&self, connect: &Connect, cpu: &Cpu) -> Result<bool, DriverError> {
        let text = |text: &str| CString::new(text).map_err(|error| parse_error(&error));
        let (arch, machine, kind) = (text("x86_64")?, text(MACHINE)?, text(&self.virt_type)?);
        let cpu = quick_xml::se::to_string(cpu).map_err(|error| parse_error(&error))?;
        let cpu = text(&cpu)?;
        // SAFETY: the connection and all strings outlive the call, which keeps none of them.
        let compared = unsafe {
            sys::virConnectCompareHypervisorCPU(
                connect.as_ptr(),
                std::ptr::null(),
                arch.as_ptr(),
                machine.as_ptr(),
                kind.as_ptr(),
                cpu.as_ptr(),
                0,
            )
        };
        if compared == sys::VIR_CPU_COMPARE_ERROR {
            return Err(from_libvirt(&virt::error::Error::last_error()));
        }
        Ok(compared == sys::VIR_CPU_COMPARE_IDENTICAL || compared == sys::VIR_CPU_COMPARE_SUPERSET)
    }
}

fn parse_cpu_models(capabilities: &str) -> Result<Cpus, DriverError> {
    let all: Capabilities =
        quick_xml::de::from_str(capabilities).map_err(|error| parse_error(&error))?;
    let mut cpus = Cpus::default();
    for mode in all.cpu.mode {
        let (mut models, mut features) = (Vec::new(), Vec::new());
        for element in mode.elements {
            match element {
                ModeElement::Model(model) => models.push(model),
                ModeElement::Feature(it) => features.push(format!("{}={}\n", it.name, it.policy)),
                ModeElement::Other => {}
            }
        }
        match mode.name.as_str() {
            "host-model" => {
                let Some(model) = models.first() else { continue };
                features.sort();
                let digest = Digest::sha256(features.concat().as_bytes()).to_string();
                cpus.own = format!("{}-{}", model.name, &digest[..8]);
            }
            "custom" => {
                let usable = models.into_iter().filter(|it| it.usable.as_deref() == Some("yes"));
                cpus.models.extend(usable.map(|model| model.name));
            }
            _ => {}
        }
    }
    Ok(cpus)
}

/// The definition of the CPU that `host-model` means, from libvirt's domain capabilities.
fn own_cpu(capabilities: &str) -> Result<String, DriverError> {
    let document = Document::parse(capabilities).map_err(|error| parse_error(&error))?;
    let modes = document.descendants().filter(|it| it.attribute("name") == Some("host-model"));
    let parts = modes.flat_map(|mode| mode.children()).map(|it| &capabilities[it.range()]);
    Ok(format!("<cpu>{}</cpu>", parts.collect::<String>()))
}

/// The features in a CPU's definition. The vendor counts as one, because a guest must keep it too.
fn parse_features(cpu: &str) -> Result<BTreeSet<String>, DriverError> {
    let document = Document::parse(cpu).map_err(|error| parse_error(&error))?;
    let features = document.root_element().children().filter_map(|it| match it.tag_name().name() {
        "vendor" => it.text(),
        "feature" if it.attribute("policy") == Some("require") => it.attribute("name"),
        _ => None,
    });
    Ok(features.map(str::to_owned).collect())
}

/// The versions of the machine that guests have, from the host's capabilities.
fn parse_machine_types(capabilities: &str) -> Result<BTreeSet<String>, DriverError> {
    let document = Document::parse(capabilities).map_err(|error| parse_error(&error))?;
    let names =
        document.descendants().filter(|it| it.has_tag_name("machine")).filter_map(|it| it.text());
    Ok(names.filter(|name| name.starts_with("pc-q35-")).map(str::to_owned).collect())
}

fn parse_error(error: &dyn std::fmt::Display) -> DriverError {
    DriverError::new(ErrorKind::Protocol, format!("cannot read the host's CPU models: {error}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn host_models_are_read_from_the_capabilities() {
        let text = |feature: &str| {
            format!(
                "<domainCapabilities><path>/usr/bin/qemu</path><cpu>\
                 <mode name='host-passthrough' supported='no'/>\
                 <mode name='maximum' supported='yes'><enum name='maximumMigratable'><value>on</value></enum></mode>\
                 <mode name='host-model' supported='yes'><model fallback='forbid'>EPYC</model><vendor>AMD</vendor>\
                 <feature policy='require' name='{feature}'/></mode><mode name='custom' supported='yes'>\
                 <model usable='no' vendor='AMD'>phenom</model>\
                 <blockers model='phenom'><feature name='3dnow'/></blockers>\
                 <model usable='yes' vendor='Intel'>Nehalem</model>\
                 </mode></cpu></domainCapabilities>"
            )
        };
        let (one, other) =
            (parse_cpu_models(&text("acpi")).unwrap(), parse_cpu_models(&text("pku")).unwrap());
        assert!(one.own.starts_with("EPYC-") && one.own != other.own, "{one:?} {other:?}");
        assert_eq!(one.models.into_iter().collect::<Vec<_>>(), ["Nehalem"]);
        let features = parse_features(&own_cpu(&text("pku")).unwrap()).unwrap();
        assert_eq!(Vec::from_iter(features), ["AMD", "pku"]);
    }

    #[test]
    fn disabled_features_are_left_out() {
        let cpu = "<cpu mode='custom' match='exact'><model fallback='forbid'>Skylake-Server</model>\
            <vendor>Intel</vendor><feature policy='require' name='aes'/><feature policy='disable' name='hle'/></cpu>";
        assert_eq!(Vec::from_iter(parse_features(cpu).unwrap()), ["Intel", "aes"]);
    }
}
