//! VMs of Proxmox VE: the files in `/etc/pve/qemu-server`, and what `qm config` prints. qm.conf(5) describes them.

mod devices;

use percent_encoding::percent_decode_str;

use crate::{
    FORMATS, Field, ForeignVm, Setting, System, Unreadable, entries::Entries, vm::BALLOON,
};

/// The keys of which a VM's configuration has at least one.
const MARKS: &str = "ide sata scsi virtio memory cores sockets smbios ostype bootdisk vmgenid scsihw efidisk bios net \
    machine numa hostpci cpu vga agent";

/// Settings with the values that NovaCron has too.
const SAME: &[(&str, &str)] = &[
    ("acpi", "1"),
    ("arch", "x86_64"),
    ("autostart", "0"),
    ("freeze", "0"),
    ("kvm", "1"),
    ("numa", "0"),
    ("onboot", "1"),
    ("reboot", "1"),
    ("serial0", "socket"),
    ("tablet", "1"),
    ("template", "0"),
    ("vga", "std|type=std"),
];

const CLOUD_INIT: &str = "use --user-data and --network-config for cloud-init";
const REMEDIES: &[(&str, &str)] = &[
    ("balloon|shares", BALLOON),
    ("ci|ipconfig|nameserver|searchdomain|sshkeys", CLOUD_INIT),
    ("hostpci", "offer the device on a host, and add --device"),
    ("usb", "it is left out; for a device of the host, offer that there, and add --device"),
    (
        "hotplug",
        "NICs, volumes and USB devices can always be added to a running guest, and vCPUs and memory to Linux",
    ),
    ("rng", "every VM has a source of random numbers, without these options"),
    (
        "lock",
        "Proxmox VE is working on the VM, so its disk may change; import it once that has finished",
    ),
    ("onboot", "a VM that is meant to run starts with its host"),
    ("startup", "use --start-after and --start-delay"),
    ("tags", "use --label KEY=VALUE"),
    (
        "template",
        "it becomes an ordinary VM; keep it stopped, and make an image of it with `image create --from-vm`",
    ),
    ("unused", "a disk that the VM did not use; its data stays where it is"),
    ("vga", "the screen is a VGA card"),
    ("vmgenid", "it gets a new generation id, as after a restore"),
];

pub(crate) fn read(text: &str, stem: &str) -> Result<ForeignVm, Unreadable> {
    let is_id = !stem.is_empty() && stem.bytes().all(|byte| byte.is_ascii_digit());
    let mut vm = ForeignVm::new(
        System::Proxmox,
        &if is_id { format!("vm-{stem}") } else { stem.to_owned() },
    );
    let config = parse(text, &mut vm);

    if config.peek("rootfs").is_some() {
        return Err(Unreadable::Invalid(
            "describes a container; only VMs can be imported".to_owned(),
        ));
    }
    let is_mark = |key: &String| MARKS.split_whitespace().any(|it| it == without_number(key));
    let is_vm = config.keys().iter().any(is_mark) || is_id && config.peek("name").is_some();
    if !is_vm {
        return Err(Unreadable::Other(format!("is not a VM configuration; {FORMATS}")));
    }

    if let Some(name) = config.take("name") {
        name.clone_into(&mut vm.name);
    }
    read_size(&mut vm, &config)?;
    read_cpu(&mut vm, &config);
    read_machine(&mut vm, &config)?;
    read_guest(&mut vm, &config)?;
    read_state(&mut vm, &config);
    devices::read(&mut vm, &config)?;

    for (key, values) in SAME {
        config.take_if(key, values).map(|value| vm.keep(key, value, "the same"));
    }
    config.take_if("vmgenid", "0");
    config.ignore(|key, _| ["digest", "meta", "parent"].contains(&key));
    vm.settings.extend(config.unread(REMEDIES));
    Ok(vm)
}

fn without_number(key: &str) -> &str {
    key.trim_end_matches(|letter: char| letter.is_ascii_digit())
}

/// Returns the current settings, and records all else that the file has.
fn parse(text: &str, vm: &mut ForeignVm) -> Entries {
    let mut config = Entries::default();
    let mut description = Vec::new();
    let mut is_current = true;

    for line in text.lines().map(str::trim).filter(|line| !line.is_empty()) {
        if line.starts_with('[') && line.ends_with(']') {
            is_current = false;
            vm.settings.extend(section(line));
        } else if !is_current || line.starts_with("#qmdump#") {
            // The line belongs to a section, or `vzdump` has added it.
        } else if let Some(comment) = line.strip_prefix('#') {
            description.push(comment);
        } else if let Some((key, value)) = line.split_once(':') {
            match key.trim().to_lowercase().as_str() {
                "description" => description.push(value.trim()),
                "cdrom" => config.push("ide2", &format!("{value},media=cdrom")),
                key => config.push(key, value),
            }
        } else {
            vm.lose(line, "", "this line is not understood");
        }
    }

    vm.set_description(
        "description",
        &percent_decode_str(&description.join("\n")).decode_utf8_lossy(),
    );
    config
}

fn section(header: &str) -> Option<Setting> {
    let reason = match header.to_lowercase() {
        name if name == "[pending]" => {
            "changes that wait for the VM's next start in Proxmox VE are not taken over"
        }
        name if name.starts_with("[special:") => return None,
        _ => "a snapshot; only the current state is taken over",
    };
    Some(Setting::lost(header, "", reason))
}

fn read_size(vm: &mut ForeignVm, config: &Entries) -> Result<(), Unreadable> {
    let sockets = config.number("sockets")?.or(config.number("smp")?).unwrap_or(1);
    let cores = config.number("cores")?.unwrap_or(1);
    let vcpus = config.number("vcpus")?.unwrap_or(sockets.saturating_mul(cores));

    vm.set_vcpus("cores", &cores.to_string(), vcpus);
    if vcpus < sockets.saturating_mul(cores) {
        vm.lose("vcpus", &vcpus.to_string(), "it gets only the vCPUs that were enabled");
    }
    vm.set_socket("cores per socket", cores);

    // 512 MiB is Proxmox VE's default.
    let value = config.take("memory").unwrap_or("512");
    let memory = Entries::parts("memory", value, "current");
    let mib = memory
        .number("current")
        .ok()
        .flatten()
        .ok_or_else(|| config.invalid("memory", "a whole number"))?;

    vm.set_memory("memory", value, mib);
    config.take_if("balloon", &mib.to_string());
    vm.settings.extend(memory.unread(&[]));
    Ok(())
}

fn read_cpu(vm: &mut ForeignVm, config: &Entries) {
    const KNOWN: &str = "host|x86-64-v2|x86-64-v2-aes|x86-64-v3|x86-64-v3-aes";

    let cpu = Entries::parts("cpu", config.take("cpu").unwrap_or_default(), "cputype");
    if let Some(model) = cpu.take_if("cputype", KNOWN) {
        vm.spec.cpu = model.to_lowercase();
        vm.keep("cpu", model, format!("cpu {}", vm.spec.cpu)).of(Field::Cpu);
    } else {
        let model = cpu.take("cputype").unwrap_or("kvm64");
        vm.lose_cpu(model);
    }

    vm.settings.extend(cpu.unread(&[("flags", "CPUs have only the flags of their model")]));
}

fn read_machine(vm: &mut ForeignVm, config: &Entries) -> Result<(), Unreadable> {
    let machine = Entries::parts("machine", config.take("machine").unwrap_or_default(), "type");
    match machine.take("type").unwrap_or("i440fx") {
        kind if kind.eq_ignore_ascii_case("q35") => _ = vm.keep("machine", kind, "the same"),
        kind if kind.to_lowercase().contains("q35") => vm.lose_machine_version(kind),
        kind => _ = vm.lose_machine(kind),
    }
    vm.settings.extend(machine.unread(&[]));

    if let Some(arch) = config.peek("arch").filter(|it| !it.eq_ignore_ascii_case("x86_64")) {
        vm.obstacles.push(format!("its architecture is {arch}; only x86_64 is supported"));
    }

    match config.take("bios").map(str::to_lowercase).as_deref() {
        Some("ovmf") => devices::read_uefi(vm, config)?,
        Some("seabios") => vm.keep("bios", "seabios", "firmware bios").of(Field::Firmware),
        Some(_) => return Err(config.invalid("bios", "seabios or ovmf")),
        None => {}
    }

    if let Some(value) = config.take("tpmstate0") {
        vm.set_new_tpm("tpmstate0", value);
    }
    if let Some(value) = config.take("smbios1") {
        let smbios = Entries::parts("smbios1", value, "uuid");
        smbios.take("uuid").inspect(|uuid| vm.set_uuid("smbios1", uuid));
        smbios.take("base64");
        vm.settings.extend(smbios.unread(&[]));
    }
    Ok(())
}

fn read_guest(vm: &mut ForeignVm, config: &Entries) -> Result<(), Unreadable> {
    const WINDOWS: &str = "wxp|w2k|w2k3|w2k8|wvista|win7|win8|win10|win11";

    let windows = config.take_if("ostype", WINDOWS).inspect(|it| vm.set_windows("ostype", it));
    if let Some(other) = config.take_if("ostype", "other|l24|l26|solaris") {
        vm.keep("ostype", other, "os linux, which stands for all but Windows").of(Field::Os);
    } else if windows.is_none() && config.peek("ostype").is_some() {
        return Err(
            config.invalid("ostype", "a system that Proxmox VE knows, such as l26 or win11")
        );
    }

    if config.switch("localtime")?.unwrap_or(windows.is_some()) {
        vm.lose_local_clock("localtime", "1");
    }
    if let Some(is_protected) = config.switch("protection")? {
        vm.spec.deletion_protection = is_protected;
        let becomes = format!("deletion protection {is_protected}");
        vm.keep("protection", config.peek("protection").unwrap_or_default(), becomes)
            .of(Field::DeletionProtection);
    }

    if let Some(value) = config.take("agent") {
        let agent = Entries::parts("agent", value, "enabled");
        vm.keep(
            "agent",
            agent.take("enabled").unwrap_or_default(),
            "every VM has the channel for the guest agent",
        );
        agent.take_if("type", "virtio");
        vm.settings.extend(agent.unread(&[]));
    }
    Ok(())
}

/// Finds the states in which the disks are not the whole VM.
fn read_state(vm: &mut ForeignVm, config: &Entries) {
    if config.take("vmstate").or(config.take_if("lock", "suspended|suspending")).is_some() {
        vm.obstacles.push(
            "it is hibernated, and its memory cannot come along; resume it, and shut it down"
                .to_owned(),
        );
    } else if let Some(lock) = config.take_if("lock", "create|rollback") {
        vm.obstacles.push(format!("it has the lock {lock}, so its disks may be incomplete; wait until Proxmox VE has finished"));
    }
}
