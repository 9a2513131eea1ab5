//! Domains of libvirt, as `virsh dumpxml` prints them. libvirt's "Domain XML format" describes them.

mod devices;

use domain::vm::{CPU_HOST, Os};

use crate::{
    Disk, Field, ForeignVm, System, Unreadable,
    vm::{BALLOON, to_mib},
    xml::{Element, Tree},
};

/// The use of a description.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose {
    /// A new VM gets copies of its disks and of its UEFI variables.
    Import,
    /// The domain becomes the VM, and keeps its UUID and its TPM. It has hardware version 1.
    Adoption,
}

const REMEDIES: &[(&str, &str)] = &[
    ("hostdev", "offer the device on a host, and add --device"),
    ("memorybacking", "huge pages and the like are not taken over"),
    ("commandline", "arguments for QEMU are not taken over"),
    ("numa", "it has only one NUMA node"),
    ("genid", "it gets a new generation id, as after a restore"),
    ("serial|wwn", "the device gets another identity"),
    ("filterref", "its rules are not taken over; see `novacron firewall create`"),
    ("iotune", "limit all disks together with --disk-iops and --disk-bandwidth"),
];

pub(crate) fn read<'a>(tree: &'a Tree<'a>, purpose: Purpose) -> Result<ForeignVm, Unreadable> {
    let domain = tree.root().ignore("@id resource");
    let mut vm = ForeignVm::new(System::Libvirt, domain.text("name"));

    let kind = domain.attribute("type").unwrap_or_default();
    if purpose == Purpose::Adoption && !matches!(kind, "kvm" | "qemu") {
        vm.obstacles
            .push(format!("it is a {kind} domain; only kvm and qemu domains can be adopted"));
    }

    let uuid = domain.text("uuid");
    let description = [domain.text("title"), domain.text("description")].join("\n");
    if purpose == Purpose::Import {
        Some(uuid).filter(|it| !it.is_empty()).inspect(|it| vm.set_uuid("uuid", it));
        vm.set_description("description", &description);
    } else if !description.trim().is_empty() {
        vm.lose(
            "description",
            description.trim(),
            "set it again with `novacron vm update --description`",
        );
    }

    read_size(&mut vm, domain, purpose)?;
    read_cpu(&mut vm, domain, purpose);
    read_guest(&mut vm, domain);
    domain.child("os").inspect(|os| read_machine(&mut vm, *os, purpose));
    domain.child("devices").inspect(|all| devices::read(&mut vm, *all, purpose));
    if purpose == Purpose::Import {
        lose_features_that_are_off(&mut vm, domain);
    }

    domain.ignore_if("on_poweroff", |it| it.own_text() == "destroy");
    domain.ignore_if("on_reboot", |it| it.own_text() == "restart");
    domain.ignore_if("on_crash", |it| matches!(it.own_text(), "destroy" | "restart"));
    domain.ignore_if("pm", |pm| pm.elements().all(|it| it.peek("enabled") == Some("no")));
    domain.ignore_if("seclabel", |it| it.peek("type") != Some("static"));
    vm.settings.extend(domain.unread("", REMEDIES));
    Ok(vm)
}

/// Lists what the domain turns off, and every VM has.
fn lose_features_that_are_off(vm: &mut ForeignVm, domain: Element<'_>) {
    let find = |parent: &str, name: &str| domain.find(parent)?.find(name);
    let has = |parent, name, attribute, value| {
        find(parent, name).and_then(|it| it.peek(attribute)) == Some(value)
    };

    if find("features", "acpi").is_none() {
        vm.lose("acpi", "off", "every VM has ACPI");
    }
    if has("features", "vmport", "state", "off") {
        vm.lose("vmport", "off", "every VM has VMware's I/O port");
    }
    if has("devices", "memballoon", "model", "none") {
        vm.lose("memballoon", "none", BALLOON);
    }
    let mut controllers = domain.search("controller");
    if controllers.any(|it| (it.peek("type"), it.peek("model")) == (Some("usb"), Some("none"))) {
        vm.lose("controller usb", "none", "every VM has USB and a tablet");
    }
    if domain.text("on_crash") == "destroy" {
        vm.lose("on_crash", "destroy", "a crashed guest is started again; see --run-policy");
    }
    for mode in ["suspend-to-mem", "suspend-to-disk"] {
        if has("pm", mode, "enabled", "no") {
            vm.lose(mode, "no", "the guest may offer it; turn it off there");
        }
    }
}

fn read_size(vm: &mut ForeignVm, domain: Element<'_>, purpose: Purpose) -> Result<(), Unreadable> {
    let invalid = |what: &str| {
        Unreadable::Invalid(format!("has no valid <{what}>; save the domain with `virsh dumpxml`"))
    };

    let memory = domain.child("memory").ok_or_else(|| invalid("memory"))?;
    let bytes = to_bytes(memory).ok_or_else(|| invalid("memory"))?;
    vm.set_memory(
        "memory",
        &format!("{} {}", memory.own_text(), memory.peek("unit").unwrap_or("KiB")),
        to_mib(bytes),
    );
    domain.ignore_if("currentMemory", |it| to_bytes(it) == Some(bytes));

    // The current number of vCPUs, not the maximum.
    let vcpu = domain.child("vcpu").map(|it| it.ignore("@placement"));
    let count = vcpu.map_or("1", |it| it.attribute("current").unwrap_or(it.own_text()));
    vm.set_vcpus("vcpu", count, count.parse().map_err(|_| invalid("vcpu"))?);
    if let Some(max) =
        vcpu.map(Element::own_text).filter(|max| *max != count && purpose == Purpose::Import)
    {
        vm.lose("vcpu maximum", max, "it gets the vCPUs that were enabled");
    }
    Ok(())
}

/// `KB` is 1,000 bytes, and `k` and `KiB` are 1,024.
fn to_bytes(amount: Element<'_>) -> Option<u64> {
    let unit = amount.attribute("unit").unwrap_or("KiB").to_lowercase();
    let exponent = "bkmgtpe".find(unit.get(..1)?)?;
    let base: u64 = if unit.get(1..) == Some("b") { 1_000 } else { 1_024 };

    amount.own_text().parse::<u64>().ok()?.checked_mul(base.checked_pow(exponent.try_into().ok()?)?)
}

fn read_cpu(vm: &mut ForeignVm, domain: Element<'_>, purpose: Purpose) {
    let cpu = domain.child("cpu").map(|it| it.ignore("@match @check @migratable vendor"));
    let mode = cpu.and_then(|it| it.attribute("mode")).unwrap_or_default();
    let model =
        cpu.and_then(|it| it.child("model")).map_or("", |it| it.ignore("@fallback").own_text());

    // A topology is listed among the settings that nothing has read. Without one, each vCPU is a socket.
    if cpu.and_then(|it| it.find("topology")).is_none() {
        vm.set_socket("cores per socket", 1);
    }

    let is_hosts = mode.starts_with("host") || mode == "maximum";
    if is_hosts || !matches!(model, "" | "qemu64" | "kvm64") {
        // The host's CPU keeps every feature that the guest had on this host.
        CPU_HOST.clone_into(&mut vm.spec.cpu);
        let value = format!("{mode} {model}");
        let row = match is_hosts || purpose == Purpose::Adoption {
            true => vm.keep("cpu", value.trim(), "cpu host"),
            false => {
                vm.lose("cpu", value.trim(), "it gets the CPU of its host; use --cpu for a model")
            }
        };
        row.of(Field::Cpu);
    } else if purpose == Purpose::Import {
        let model = if model.is_empty() { "qemu64" } else { model };
        vm.lose_cpu(model);
    }

    // A running domain lists the features that libvirt has chosen. An import cannot tell them from a user's.
    if let Some(cpu) = cpu.filter(|it| it.peek("check") == Some("full")) {
        cpu.ignore_if("feature", |it| {
            purpose == Purpose::Adoption || it.peek("policy") != Some("disable")
        });
    }
}

fn read_guest(vm: &mut ForeignVm, domain: Element<'_>) {
    let system =
        domain.child("metadata").and_then(|it| it.find("libosinfo")).inspect(|it| it.consume());
    let named = system.and_then(|it| it.find("os")?.peek("id"));
    let system = named.filter(|it| it.contains("microsoft.com/win"));
    let features = domain.child("features").map(|it| it.ignore("acpi apic pae vmport smm"));
    let hyperv = features.and_then(|it| it.find("hyperv")).inspect(|it| it.consume());

    if let Some(vendor) = hyperv.and_then(|it| it.find("vendor_id")?.peek("value")) {
        vm.lose("hyperv vendor_id", vendor, "the guest sees the usual vendor");
    }
    // Linux guests have a vendor id too, to hide the hypervisor from a GPU's driver.
    let is_enlightened =
        hyperv.is_some_and(|it| it.elements().map(|it| it.is("vendor_id")).ne([true]));
    if let Some(other) = named.filter(|_| system.is_none() && is_enlightened) {
        vm.lose(
            "hyperv",
            "",
            format!("only Windows gets these features, and the guest is {other}; see --os"),
        )
        .of(Field::Os);
    } else if system.is_some() || is_enlightened {
        vm.set_windows(
            if system.is_some() { "libosinfo" } else { "hyperv" },
            system.unwrap_or_default(),
        );
    }

    let Some(clock) = domain.child("clock").map(|it| it.ignore("timer")) else { return };
    match (clock.attribute("offset"), clock.attribute("timezone")) {
        (Some("utc") | None, _) => {}
        (Some("timezone"), Some(zone)) if vm.spec.os == Os::Windows => {
            zone.clone_into(&mut vm.spec.time_zone);
            vm.keep("clock", zone, format!("clock zone {zone}")).of(Field::TimeZone);
        }
        (Some(offset), _) => vm.lose_local_clock("clock", offset),
    }
}

fn read_machine(vm: &mut ForeignVm, os: Element<'_>, purpose: Purpose) {
    let arch = os.at("type", "arch");
    let kind = os.child("type").map_or("hvm", Element::own_text);
    if !matches!(arch, "" | "x86_64" | "i686") {
        vm.obstacles.push(format!("its architecture is {arch}; only x86_64 is supported"));
    } else if !matches!(kind, "hvm" | "") {
        vm.obstacles.push(format!("it is of the type {kind}, a container or a paravirtualized guest; only hvm is supported"));
    } else if !os.text("kernel").is_empty() {
        vm.obstacles.push(
            "it uses direct kernel boot; install a boot loader in the guest, and remove <kernel>"
                .to_owned(),
        );
    }

    let machine = os.at("type", "machine");
    if !machine.contains("q35") {
        vm.lose_machine(machine);
    } else if machine != "q35" && purpose == Purpose::Import {
        vm.lose_machine_version(machine);
    }

    // Later entries apply only if the disk does not boot.
    if os.find("boot").is_some_and(|it| it.peek("dev") == Some("hd")) {
        os.ignore("boot");
    } else {
        os.children("boot").take(1).for_each(|it| {
            _ = vm.lose("boot", it.peek("dev").unwrap_or_default(), "it boots from its disk first")
        });
        os.ignore("boot");
    }
    read_firmware(vm, os, purpose);
}

fn read_firmware(vm: &mut ForeignVm, os: Element<'_>, purpose: Purpose) {
    let loader = os.find("loader");
    let is_named =
        |mark: &str| loader.is_some_and(|it| it.own_text().to_lowercase().contains(mark));
    let is_automatic = os.attribute("firmware") == Some("efi");
    if !is_automatic && loader.and_then(|it| it.peek("type")) != Some("pflash") && !is_named("ovmf")
    {
        return;
    }

    let feature = |name: &str| {
        os.find("firmware")?.elements().find(|it| it.peek("name") == Some(name))?.peek("enabled")
    };
    let is_capable =
        loader.and_then(|it| it.peek("secure")).or(feature("secure-boot")) == Some("yes");
    let nvram = os.find("nvram");

    // Distributions mark the templates that have keys.
    let template = nvram.and_then(|it| it.peek("template")).map(str::to_lowercase);
    let has_keys = template.is_none_or(|it| {
        [".ms.", "-ms-", "secboot", "snakeoil"].iter().any(|mark| it.contains(mark))
    });
    let is_secure = feature("enrolled-keys").map_or(is_capable && has_keys, |it| it == "yes");
    vm.set_uefi("firmware", "efi", is_secure);

    let is_open = loader.is_none() && feature("secure-boot").or(feature("enrolled-keys")).is_none();
    if is_open && purpose == Purpose::Import {
        vm.lose(
            "Secure Boot",
            "",
            "libvirt has chosen that; if it was on, add --firmware uefi-secure",
        )
        .of(Field::Firmware);
    }
    if os.at("type", "arch") == "i686" {
        vm.lose("firmware", "32 bits", "it gets UEFI with 64 bits, which starts no loader with 32");
    }

    let file = nvram.map_or("", |it| {
        it.find("source").and_then(|source| source.peek("file")).unwrap_or(it.own_text())
    });
    if purpose == Purpose::Import && !file.is_empty() {
        let format = nvram.and_then(|it| it.peek("format")).unwrap_or("raw").to_owned();
        vm.variables = Some(Disk { format: Some(format), ..Disk::at("nvram", file) });
    } else {
        vm.lose_variables("nvram", file);
    }
    os.ignore("loader nvram firmware");
}
