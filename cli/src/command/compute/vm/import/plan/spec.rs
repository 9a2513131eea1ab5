//! Makes the spec of an imported VM from its configuration, the cluster's defaults and the options.

use anyhow::Result;
use client::v1;
use domain::{
    State,
    vm::{DiskBus, EMPTY_IMAGE, Firmware, Os},
};
use foreign::{Field, Setting};

use super::{super::nics, Context, Plan};
use crate::exit::Exit;

type Show = fn(&v1::VmSpec) -> String;

/// The options that replace a setting, and their values in a spec.
const OPTIONS: [(Field, &str, Show); 11] = [
    (Field::Vcpus, "vcpus", |it| it.vcpus.to_string()),
    (Field::Memory, "memory", |it| format!("{} MiB", it.memory_mib)),
    (Field::Cpu, "cpu", |it| it.cpu.clone()),
    (Field::Machine, "qemu-machine", |it| it.machine_type.clone()),
    (Field::Firmware, "firmware", |it| {
        if it.firmware.is_empty() { "bios" } else { &it.firmware }.to_owned()
    }),
    (Field::Os, "os", |it| if it.os.is_empty() { "linux" } else { &it.os }.to_owned()),
    (Field::TimeZone, "clock-zone", |it| it.time_zone.clone()),
    (Field::Tpm, "tpm", |it| it.tpm.to_string()),
    (Field::Disks, "disk", |it| {
        it.disks.iter().map(|disk| format!("{} MiB", disk.size_mib)).collect::<Vec<_>>().join(", ")
    }),
    (Field::DeletionProtection, "deletion-protection", |it| it.deletion_protection.to_string()),
    (Field::Description, "description", |it| it.description.clone()),
];

impl Plan {
    /// The spec still lacks the disks with data.
    pub(super) fn make_spec(&mut self, context: &Context) -> Result<()> {
        let import = &context.import;
        let choices: Vec<_> =
            self.foreign.nics.iter().map(|nic| nics::choose(import, nic)).collect();

        self.spec = self.spec_of_configuration(&context.defaults);
        self.spec.nics = choices.iter().filter_map(|it| it.nic.clone()).collect();
        self.fit_hardware_version();

        let original = self.spec.clone();
        import.spec.clone().apply_to(&mut self.spec)?;
        self.record_options(&original);

        if import.spec.sets_nics() {
            return self.record_replaced_nics(context);
        }

        let mut new = self.spec.nics.iter_mut();
        for (old, choice) in self.foreign.nics.iter().zip(choices) {
            self.settings.push(choice.setting);
            if let Some(nic) = choice.nic.and_then(|_| new.next()) {
                self.settings.push(nics::keep_mac(import, old, nic));
                self.vlans.push(choice.vlan);
            }
        }
        Ok(())
    }

    /// Leaves the default values empty, as `vm create` does.
    fn spec_of_configuration(&self, defaults: &v1::VmDefaults) -> v1::VmSpec {
        let spec = &self.foreign.spec;
        let unless =
            |is_default: bool, text: &str| if is_default { String::new() } else { text.to_owned() };

        v1::VmSpec {
            image: EMPTY_IMAGE.to_owned(),
            vcpus: spec.vcpus,
            memory_mib: spec.memory_mib,
            cpu: if spec.cpu.is_empty() { &defaults.cpu } else { &spec.cpu }.clone(),
            hardware_version: defaults.hardware_version,
            firmware: unless(spec.firmware == Firmware::Bios, spec.firmware.as_str()),
            disk_bus: unless(spec.disk_bus == DiskBus::Virtio, spec.disk_bus.as_str()),
            os: unless(spec.os == Os::Linux, spec.os.as_str()),
            tpm: spec.tpm,
            time_zone: spec.time_zone.clone(),
            disks: spec.disks.iter().map(|disk| v1::Disk { size_mib: disk.size_mib }).collect(),
            deletion_protection: spec.deletion_protection,
            description: spec.description.clone(),
            ..Default::default()
        }
    }

    /// Drops the settings that hosts without hardware version 2 lack.
    fn fit_hardware_version(&mut self) {
        const REASON: &str = "because a host lacks hardware version 2";
        if self.spec.hardware_version >= 2 {
            return;
        }

        if let Some(cpu) = self.spec.cpu.strip_suffix("-aes").map(str::to_owned) {
            self.replace(Field::Cpu, &format!("cpu {cpu}, {REASON}"));
            self.spec.cpu = cpu;
        }
        if !std::mem::take(&mut self.spec.os).is_empty() {
            self.replace(Field::Os, &format!("os linux, {REASON}"));
        }
        if !std::mem::take(&mut self.spec.time_zone).is_empty() {
            self.replace(Field::TimeZone, &format!("its clock shows UTC, {REASON}"));
        }
    }

    fn replace(&mut self, field: Field, reason: &str) {
        for setting in self.settings.iter_mut().filter(|it| it.field == Some(field)) {
            (setting.is_kept, setting.becomes) = (false, reason.to_owned());
        }
    }

    fn record_options(&mut self, original: &v1::VmSpec) {
        for (field, option, show) in OPTIONS {
            let value = show(&self.spec);
            if value != show(original) {
                let value = if value.is_empty() { "none" } else { &value };
                self.replace(field, &format!("replaced by --{option}"));
                self.settings.push(Setting::kept(
                    &format!("--{option}"),
                    value,
                    format!("{option} {value}"),
                ));
            }
        }
    }

    /// The NICs of `--nic` take the places of the old ones, in their order.
    fn record_replaced_nics(&mut self, context: &Context) -> Result<()> {
        let old = self.foreign.nics.len();
        let new = self.spec.nics.len();
        if context.import.keep_macs && old != new {
            let text = format!(
                "--keep-macs needs one --nic for each of the VM's {old} NICs; or use --map-network"
            );
            return Err(Exit::Usage(text).into());
        }

        for old in &self.foreign.nics {
            self.settings.push(Setting::lost(
                &old.key,
                &nics::network_name(old),
                "replaced by --nic",
            ));
        }
        for (old, new) in self.foreign.nics.iter().zip(&mut self.spec.nics) {
            self.settings.push(nics::keep_mac(&context.import, old, new));
        }

        let networks: Vec<_> = self.spec.nics.iter().map(|nic| nic.network.as_str()).collect();
        let value = if networks.is_empty() { "none".to_owned() } else { networks.join(",") };
        self.settings.push(Setting::kept("--nic", &value, format!("nic {value}")));
        Ok(())
    }

    /// Applies the rules for specs that need no cluster, and says how the guest's devices change.
    pub(super) fn check_spec(&mut self) {
        let mut state = State::default();
        state.protocol_version = domain::cluster::PROTOCOL_VERSION;

        // Only a cluster knows its own territories.
        let spec = v1::VmSpec { placement: None, ..self.spec.clone() };
        let violations = match proto::convert::vm::read_spec(&state, Some(spec)) {
            Ok(spec) => {
                self.settings.extend(self.foreign.device_changes(&spec));
                state.spec_violations(&spec)
            }
            Err(refusal) if refusal.violations.is_empty() => return self.refuse(refusal.message),
            Err(refusal) => refusal.violations,
        };

        for violation in violations {
            let remedy = match violation.field.as_str() {
                "spec.vcpus" => "; choose a number with --vcpus",
                "spec.memory_mib" => "; choose a size with --memory",
                "spec.disks" => {
                    "; import it with --boot-disk-only, or with fewer disks in its configuration"
                }
                _ => "",
            };
            self.refuse(format!("{}: {}{remedy}", violation.field, violation.message));
        }
    }
}
