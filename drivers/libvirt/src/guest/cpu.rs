//! CPU models: which ones the host supports, and their libvirt XML.
//!
//! An x86-64 level is QEMU's generic model plus the level's instructions. It is not tied to a vendor, family or
//! generation, so guests can migrate between Intel and AMD. `svm` is disabled, because libvirt's definition of that
//! model has it and KVM's does not.

use std::{
    collections::BTreeSet,
    ffi::{CStr, CString},
};

use domain::{
    id::Digest,
    vm::{CPU_DEFAULT, CPU_HOST, Cpus},
};
use drivers::{DriverError, ErrorKind};
use roxmltree::Document;
use serde::{Deserialize, Serialize};
use virt::{connect::Connect, sys};

use crate::{guest::xml::MACHINE, host::CallContext, libvirt::error::from_libvirt};

static LEVELS: [(&str, &[&str]); 2] = [(CPU_DEFAULT, V2_FEATURES), ("x86-64-v3", V3_FEATURES)];
const V2_FEATURES: &[&str] = &["cx16", "lahf_lm", "pni", "popcnt", "sse4.1", "sse4.2", "ssse3"];
/// Features added to v2. Every v3 processor has `xsaveopt`, and without KVM, Linux hangs if it finds `xsave` alone.
const V3_FEATURES: &[&str] =
    &["abm", "avx", "avx2", "bmi1", "bmi2", "f16c", "fma", "movbe", "xsave", "xsaveopt"];

/// libvirt refuses more vCPUs unless the guest has an IOMMU, which its definition lacks.
const VCPUS_MAX: u32 = 255;
/// The memory of a QEMU process beside its guest's, MiB. `packaging/tests/machine` measures it under KVM. Page tables
/// grow with the guest, and the host's reserve covers them.
const OVERHEAD_MIB: u32 = 64;

#[derive(Serialize)]
#[serde(rename = "cpu")]
pub(crate) struct Cpu {
    #[serde(rename = "@mode")]
    mode: &'static str,
    #[serde(rename = "@match", skip_serializing_if = "Option::is_none")]
    matches: Option<&'static str>,
    /// Makes libvirt refuse to start a guest if the host lacks a feature. QEMU would silently drop the feature.
    #[serde(rename = "@check")]
    check: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    model: Option<Model>,
    feature: Vec<Feature>,
}

#[derive(Serialize)]
struct Model {
    #[serde(rename = "@fallback")]
    fallback: &'static str,
    #[serde(rename = "$text")]
    name: String,
}

#[derive(Serialize)]
struct Feature {
    #[serde(rename = "@policy")]
    policy: &'static str,
    #[serde(rename = "@name")]
    name: &'static str,
}

impl Cpu {
    /// The CPU for a model name in a spec. Empty: the default.
    pub(crate) fn from_model_name(name: &str) -> Cpu {
        let name = if name.is_empty() { CPU_DEFAULT } else { name };
        if name == CPU_HOST {
            let feature = Vec::new();
            return Cpu {
                mode: "host-model",
                matches: None,
                check: "partial",
                model: None,
                feature,
            };
        }
        let levels =
            LEVELS.iter().position(|(level, _)| *level == name).map(|last| &LEVELS[..=last]);
        let added = levels.into_iter().flatten().flat_map(|(_, features)| features.iter().copied());
        let added = added.map(|name| Feature { policy: "require", name });
        let disabled = levels.map(|_| Feature { policy: "disable", name: "svm" });
        let name = if levels.is_some() { "qemu64" } else { name };
        Cpu {
            mode: "custom",
            matches: Some("exact"),
            check: "partial",
            model: Some(Model { fallback: "forbid", name: name.to_owned() }),
            feature: added.chain(disabled).collect(),
        }
    }
}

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
        let connect = self.connect()?;
        let (arch, machine) = (Some("x86_64"), Some(MACHINE));
        let xml = connect.domain_capabilities(None, arch, machine, Some(&self.virt_type), 0);
        let xml = xml.map_err(|error| self.failed(&error))?;
        let mut cpus = parse_cpu_models(&xml)?;
        (cpus.vcpus_max, cpus.overhead_mib) = (VCPUS_MAX, OVERHEAD_MIB);
        match own_cpu(&xml).and_then(|own| parse_features(&self.expand_cpu(&connect, &own)?)) {
            Ok(features) => cpus.features = features,
            Err(error) => {
                tracing::warn!(%error, "cannot list the CPU's features, so guests with `--cpu host` migrate only to an equal CPU");
            }
        }
        for (level, _) in LEVELS {
            if self.supports_cpu(&connect, &Cpu::from_model_name(level))? {
                cpus.models.insert(level.to_owned());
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

fn parse_error(error: &dyn std::fmt::Display) -> DriverError {
    DriverError::new(ErrorKind::Protocol, format!("cannot read the host's CPU models: {error}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn model_names_become_libvirt_xml() {
        let v2 = "<cpu mode=\"custom\" match=\"exact\" check=\"partial\">\
            <model fallback=\"forbid\">qemu64</model><feature policy=\"require\" name=\"cx16\"/>\
            <feature policy=\"require\" name=\"lahf_lm\"/><feature policy=\"require\" name=\"pni\"/>\
            <feature policy=\"require\" name=\"popcnt\"/><feature policy=\"require\" name=\"sse4.1\"/>\
            <feature policy=\"require\" name=\"sse4.2\"/><feature policy=\"require\" name=\"ssse3\"/>\
            <feature policy=\"disable\" name=\"svm\"/></cpu>";
        let model = "<cpu mode=\"custom\" match=\"exact\" check=\"partial\">\
            <model fallback=\"forbid\">Nehalem</model></cpu>";
        for (name, expected) in [
            ("", v2),
            ("x86-64-v2", v2),
            ("Nehalem", model),
            ("host", "<cpu mode=\"host-model\" check=\"partial\"/>"),
        ] {
            let text = quick_xml::se::to_string(&Cpu::from_model_name(name)).unwrap();
            assert_eq!(text, expected, "{name:?}");
        }
        let v3 = quick_xml::se::to_string(&Cpu::from_model_name("x86-64-v3")).unwrap();
        assert!(v3.contains("ssse3") && v3.contains("avx2"), "{v3}");
    }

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
