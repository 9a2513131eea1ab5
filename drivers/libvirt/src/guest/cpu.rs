//! The `<cpu>` element of a guest.
//!
//! An x86-64 level is QEMU's generic model plus the level's instructions. It is not tied to a vendor, family or
//! generation, so guests can migrate between Intel and AMD. `svm` is disabled, because libvirt's definition of that
//! model has it and KVM's does not.

mod host;

use domain::vm::{CPU_BASELINE, CPU_DEFAULT, CPU_HOST};
use drivers::{Hardware, LaunchSpec};
use serde::Serialize;

const LEVELS: [(&str, &[&[&str]]); 4] = [
    (CPU_DEFAULT, &[V2_FEATURES]),
    ("x86-64-v2-aes", &[V2_FEATURES, AES_FEATURES]),
    ("x86-64-v3", &[V2_FEATURES, V3_FEATURES]),
    ("x86-64-v3-aes", &[V2_FEATURES, V3_FEATURES, AES_FEATURES]),
];
const AES_FEATURES: &[&str] = &["aes", "pclmuldq"];
const V2_FEATURES: &[&str] = &["cx16", "lahf_lm", "pni", "popcnt", "sse4.1", "sse4.2", "ssse3"];
/// Features added to v2. Every v3 processor has `xsaveopt`, and without KVM, Linux hangs if it finds `xsave` alone.
const V3_FEATURES: &[&str] =
    &["abm", "avx", "avx2", "bmi1", "bmi2", "f16c", "fma", "movbe", "xsave", "xsaveopt"];

/// Features that libvirt's definition of a model can have, although QEMU's does not. libvirt would require them of the
/// host, and then not give them to the guest. Intel has dropped MPX, which libvirt before 10.4 lists for Skylake and later.
const PHANTOM_FEATURES: [&str; 2] = ["svm", "mpx"];

#[derive(Default, Serialize)]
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
    #[serde(skip_serializing_if = "Option::is_none")]
    topology: Option<Topology>,
    #[serde(skip_serializing_if = "Option::is_none")]
    maxphysaddr: Option<AddressWidth>,
    /// Memory can be added only to a NUMA node.
    #[serde(skip_serializing_if = "Option::is_none")]
    numa: Option<Numa>,
}

#[derive(Serialize)]
struct Numa {
    cell: Cell,
}

#[derive(Serialize)]
struct Cell {
    #[serde(rename = "@cpus")]
    cpus: String,
    #[serde(rename = "@memory")]
    memory: u32,
    #[serde(rename = "@unit")]
    unit: &'static str,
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
    name: String,
}

#[derive(Serialize)]
struct Topology {
    #[serde(rename = "@sockets")]
    sockets: u32,
    #[serde(rename = "@cores")]
    cores: u32,
    #[serde(rename = "@threads")]
    threads: u32,
}

#[derive(Serialize)]
struct AddressWidth {
    #[serde(rename = "@mode")]
    mode: &'static str,
    #[serde(rename = "@bits")]
    bits: u8,
}

impl AddressWidth {
    /// The width of the host's physical addresses. QEMU's 40 bits leave no room for the memory of large GPUs.
    fn of_host() -> Option<AddressWidth> {
        Some(AddressWidth { mode: "emulate", bits: host_address_bits()? })
    }

    /// The width that this much memory needs. `None` if QEMU's 40 bits will do. It is the same on every host, so that the
    /// guest can migrate.
    fn for_memory(memory_mib: u32) -> Option<AddressWidth> {
        const MIB_OF_40_BITS: u64 = 1 << 20;
        /// The hole below 4 GiB, and the window for PCI devices above the memory, with room to spare.
        const HOLES_MIB: u64 = 128 << 10;

        let needed_mib = u64::from(memory_mib) + HOLES_MIB;
        if needed_mib <= MIB_OF_40_BITS {
            return None;
        }

        // AMD reserves addresses just below 1 TiB, so QEMU puts the memory of such a guest above them.
        let bits = 20 + (MIB_OF_40_BITS + needed_mib).next_power_of_two().ilog2();
        Some(AddressWidth { mode: "emulate", bits: u8::try_from(bits).ok()? })
    }
}

/// The width of the host's physical addresses.
pub(crate) fn host_address_bits() -> Option<u8> {
    let info = std::fs::read_to_string("/proc/cpuinfo").ok()?;
    info.split_once(" bits physical")?.0.rsplit(' ').next()?.parse().ok()
}

impl Cpu {
    /// The CPU of a new guest.
    pub(super) fn of(launch: &LaunchSpec, has_pci_devices: bool) -> Cpu {
        let spec = &launch.spec;
        let mut cpu = Cpu::without_topology(&spec.cpu, &launch.hardware);

        let room = spec.room();
        let vcpus = room.vcpus.unwrap_or(spec.vcpus);
        cpu.topology =
            spec.has_one_socket().then_some(Topology { sockets: 1, cores: vcpus, threads: 1 });
        cpu.numa = room.memory_mib.map(|_| Numa {
            cell: Cell { cpus: format!("0-{}", vcpus - 1), memory: spec.memory_mib, unit: "MiB" },
        });
        cpu.maxphysaddr = if has_pci_devices {
            AddressWidth::of_host()
        } else {
            AddressWidth::for_memory(spec.memory_mib)
        };
        cpu
    }

    /// libvirt refuses a guest from another host if its definition has an unknown name, even that of a disabled feature.
    fn without_topology(name: &str, hardware: &Hardware) -> Cpu {
        if hardware.cpu_model.is_empty() {
            let mut cpu = Cpu::from_model_name(name);
            let hide = |name: &String| Feature { policy: "disable", name: name.clone() };
            cpu.feature.extend(hardware.hidden_features.iter().map(hide));
            return cpu;
        }

        let required = hardware.cpu_features.iter().map(String::as_str);
        Cpu::custom(&hardware.cpu_model, required, &PHANTOM_FEATURES)
    }

    /// A model with further features. Of the `unwanted` ones it has only those that are required.
    fn custom<'a>(model: &str, required: impl Iterator<Item = &'a str>, unwanted: &[&str]) -> Cpu {
        let required = required.map(|name| Feature { policy: "require", name: name.to_owned() });
        let mut features: Vec<Feature> = required.collect();
        for name in unwanted {
            if features.iter().all(|feature| feature.name != *name) {
                features.push(Feature { policy: "disable", name: (*name).to_owned() });
            }
        }

        Cpu {
            mode: "custom",
            matches: Some("exact"),
            check: "partial",
            model: Some(Model { fallback: "forbid", name: model.to_owned() }),
            feature: features,
            ..Cpu::default()
        }
    }

    /// The CPU for a model name in a spec. Empty: the default.
    pub(crate) fn from_model_name(name: &str) -> Cpu {
        let name = if name.is_empty() { CPU_DEFAULT } else { name };
        if [CPU_HOST, CPU_BASELINE].contains(&name) {
            return Cpu { mode: "host-model", check: "partial", ..Cpu::default() };
        }

        match LEVELS.iter().find(|(level, _)| *level == name) {
            Some((_, features)) => Cpu::custom("qemu64", features.concat().into_iter(), &["svm"]),
            None => Cpu::custom(name, [].into_iter(), &["mpx"]),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn baseline_among_different_hosts_names_only_what_all_have() {
        let hardware = Hardware {
            hidden_features: ["cmpccxadd", "vmx-ept"].map(str::to_owned).into(),
            cpu_model: "Nehalem".to_owned(),
            cpu_features: ["avx".to_owned()].into(),
            ..Hardware::default()
        };
        let expected = "<cpu mode=\"custom\" match=\"exact\" check=\"partial\">\
            <model fallback=\"forbid\">Nehalem</model><feature policy=\"require\" name=\"avx\"/>\
            <feature policy=\"disable\" name=\"svm\"/><feature policy=\"disable\" name=\"mpx\"/></cpu>";

        let cpu = Cpu::without_topology(CPU_BASELINE, &hardware);
        assert_eq!(quick_xml::se::to_string(&cpu).unwrap(), expected);

        // libvirt refuses a feature that is named twice.
        let hardware = Hardware { cpu_features: ["mpx".to_owned()].into(), ..hardware };
        let cpu =
            quick_xml::se::to_string(&Cpu::without_topology(CPU_BASELINE, &hardware)).unwrap();
        assert_eq!(cpu.matches("mpx").count(), 1, "{cpu}");
    }

    #[test]
    fn addresses_are_wide_enough_for_the_memory() {
        for (gib, bits) in
            [(1, None), (896, None), (897, Some(42)), (1_024, Some(42)), (4_096, Some(43))]
        {
            assert_eq!(AddressWidth::for_memory(gib << 10).map(|width| width.bits), bits, "{gib}");
        }
    }

    #[test]
    fn model_names_become_libvirt_xml() {
        let v2 = "<cpu mode=\"custom\" match=\"exact\" check=\"partial\">\
            <model fallback=\"forbid\">qemu64</model><feature policy=\"require\" name=\"cx16\"/>\
            <feature policy=\"require\" name=\"lahf_lm\"/><feature policy=\"require\" name=\"pni\"/>\
            <feature policy=\"require\" name=\"popcnt\"/><feature policy=\"require\" name=\"sse4.1\"/>\
            <feature policy=\"require\" name=\"sse4.2\"/><feature policy=\"require\" name=\"ssse3\"/>\
            <feature policy=\"disable\" name=\"svm\"/></cpu>";
        let model = "<cpu mode=\"custom\" match=\"exact\" check=\"partial\">\
            <model fallback=\"forbid\">Nehalem</model><feature policy=\"disable\" name=\"mpx\"/></cpu>";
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
}
