//! VMs of VMware: the .vmx file in a VM's folder on a datastore, or of Workstation and Fusion. An OVF file from VMware
//! has some of its keys too.

use domain::vm::Os;
use percent_encoding::percent_decode_str;

use crate::{
    Bus, Disk, Field, ForeignVm, Nic, System, Unreadable,
    entries::Entries,
    vm::{parse_mac, parse_switch},
};

/// The beginnings of keys that only record VMware's own state, or describe its chipset.
const BOOKKEEPING: &str = ".encoding config.version virtualhw. extendedconfigfile uuid.location uuid.action vc.uuid \
    cleanshutdown softpoweroff migrate. vmotion. monitor.phys_bits_used numa.autosize. guestcpuid. hostcpuid. usercpuid. \
    evccompatibilitymode pcibridge hpet0. vm.createdate toolsinstallmanager. tools.remindinstall sched.swap. replay. \
    checkpoint. svga.present svga.autodetect svga.guestbackedprimaryaware gui. guestos.detailed guestinfo.detailed guestinfo.vmtools guestinfo.appinfo vmware.tools. \
    vmxstats. viv.moid nvram";

/// The keys of features that a VM cannot turn off.
const ALWAYS_ON: [&str; 3] = ["hypervisor.cpuid.v0", "acpi.present", "svga.present"];

pub(crate) const REMEDIES: &[(&str, &str)] = &[
    ("hypervisor.cpuid.v0", "the guest sees that it runs in a VM"),
    (
        "tools|powertype|poweropinfo|vmci|isolation.tools",
        "it is for VMware Tools; install qemu-guest-agent instead",
    ),
    ("sched.|cpuallocation|memoryallocation", "reservations and shares are not taken over"),
    ("guestinfo.", "the guest cannot read it without VMware; use --user-data"),
    ("pcipassthru|usb.autoconnect", "offer the device on a host, and add --device"),
    ("usb", "VMware's USB controllers and their emulated devices are left out"),
    (
        "cpuhotadd|memoryhotadd|vcpu.hotadd|mem.hotadd",
        "a running Linux guest can always get more vCPUs and memory, but Windows cannot",
    ),
    ("svga.", "the screen is one VGA card"),
    ("vm.genid", "it gets a new generation id, as after a restore"),
];

pub(crate) fn is_vmx(text: &str) -> bool {
    let mut keys =
        text.lines().filter_map(|line| Some(line.split_once('=')?.0.trim().to_lowercase()));
    keys.any(|key| {
        ["virtualhw.version", "config.version", "memsize", "encryption.keysafe"]
            .contains(&key.as_str())
    })
}

/// Whether a key in lower case changes nothing for the guest. One that is off needs no equivalent, unless every VM has
/// its feature.
pub(crate) fn is_bookkeeping(key: &str, value: &str) -> bool {
    if ALWAYS_ON.contains(&key) {
        return parse_switch(value) != Some(false);
    }
    BOOKKEEPING.split_whitespace().any(|start| key.starts_with(start))
        || key.ends_with("slotnumber")
        || key.ends_with(".redo")
        || value.is_empty()
        || parse_switch(value) == Some(false) && !key.contains("disable")
}

pub(crate) fn is_windows(system: &str) -> bool {
    let system = system.to_lowercase();
    system.starts_with("win") || system.contains("windows") || system.starts_with("longhorn")
}

pub(crate) fn read(text: &str, stem: &str) -> Result<ForeignVm, Unreadable> {
    let last_line = text.lines().next_back().unwrap_or_default();
    if !last_line.starts_with('#') && last_line.matches('"').count() == 1 {
        return Err(Unreadable::Invalid("ends in the middle of a line; copy it again".to_owned()));
    }

    let mut vm = ForeignVm::new(System::Vmware, stem);
    let config = parse(text, &mut vm);

    let Some(mib) = config.number("memSize")? else {
        let reason = match config.peek("encryption.keySafe") {
            Some(_) => "is encrypted; remove the VM's encryption in VMware",
            None => "has no memSize, so it is incomplete; copy it again",
        };
        return Err(Unreadable::Invalid(reason.to_owned()));
    };
    vm.set_memory("memSize", &mib.to_string(), mib);

    let vcpus = config.number("numvcpus")?.unwrap_or(1);
    vm.set_vcpus("numvcpus", &vcpus.to_string(), vcpus);
    vm.set_socket("cpuid.coresPerSocket", config.number("cpuid.coresPerSocket")?.unwrap_or(1));

    config.take("displayName").inspect(|name| (*name).clone_into(&mut vm.name));
    config.take("uuid.bios").inspect(|uuid| vm.set_uuid("uuid.bios", uuid));
    vm.set_description("annotation", config.take("annotation").unwrap_or_default());
    if config.peek("checkpoint.vmState").is_some_and(|it| !it.is_empty()) {
        vm.obstacles.push(
            "it is suspended, and its memory cannot come along; resume it, and shut it down"
                .to_owned(),
        );
    }

    read_machine(&mut vm, &config)?;
    read_drives(&mut vm, &config)?;
    read_nics(&mut vm, &config)?;

    // A device that is not present keeps its other keys.
    let is_absent = |key: &str| {
        let device = key.split('.').next().unwrap_or_default();
        config.peek(&format!("{device}.present")).and_then(parse_switch) == Some(false)
            && !ALWAYS_ON.contains(&key)
    };
    config.ignore(|key, value| is_bookkeeping(key, value) || is_absent(key));
    vm.settings.extend(config.unread(REMEDIES));
    Ok(vm)
}

fn parse(text: &str, vm: &mut ForeignVm) -> Entries {
    let mut config = Entries::default();

    for line in
        text.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with('#'))
    {
        let Some((key, value)) = line.split_once('=') else {
            vm.lose(line, "", "this line is not understood");
            continue;
        };

        // `|22` is a quotation mark.
        let value = value.trim();
        let value =
            value.strip_prefix('"').map_or(value, |it| it.split('"').next().unwrap_or_default());
        config.push(
            key,
            &percent_decode_str(&value.replace('%', "%25").replace('|', "%")).decode_utf8_lossy(),
        );
    }
    config
}

fn read_machine(vm: &mut ForeignVm, config: &Entries) -> Result<(), Unreadable> {
    vm.lose_machine("");

    match config.take("guestOS") {
        Some(system) if system.starts_with("arm-") => {
            vm.obstacles.push("it is for ARM; only x86_64 is supported".to_owned())
        }
        Some(system) if is_windows(system) => vm.set_windows("guestOS", system),
        Some(system) => {
            vm.keep("guestOS", system, "os linux, which stands for all but Windows").of(Field::Os)
        }
        None => {}
    }
    if !config.switch("rtc.startInUTC")?.unwrap_or(vm.spec.os != Os::Windows) {
        vm.lose_local_clock("clock", "local time");
    }

    let is_secure = config.switch("uefi.secureBoot.enabled")? == Some(true);
    match config.take("firmware").map(str::to_lowercase).as_deref() {
        Some("efi") => {
            vm.set_uefi("firmware", "efi", is_secure);
            vm.lose_variables("nvram", config.take("nvram").unwrap_or_default());
        }
        Some("bios") | None => {}
        Some(_) => return Err(config.invalid("firmware", "bios or efi")),
    }

    if config.switch("vtpm.present")? == Some(true) {
        vm.set_new_tpm("vtpm.present", "TRUE");
        config.ignore(|key, _| key.starts_with("vtpm."));
    }
    for key in ["vhv.enable", "windows.vbs.enabled"] {
        if config.switch(key)? == Some(true) {
            vm.lose_nesting(key, "TRUE");
        }
    }
    Ok(())
}

/// The devices of a kind that are present, such as `scsi0:1`, by their numbers.
fn present(config: &Entries, kind: &str) -> Result<Vec<String>, Unreadable> {
    let numbers = |device: &str| {
        device
            .strip_prefix(kind)?
            .split(':')
            .map(|it| it.parse::<u32>().ok())
            .collect::<Option<Vec<_>>>()
    };
    let mut devices = Vec::new();

    for key in config.keys() {
        if let Some(device) = key.strip_suffix(".present").filter(|it| numbers(it).is_some())
            && config.switch(&key)? == Some(true)
        {
            devices.push(device.to_owned());
        }
    }
    devices.sort_by_key(|device| numbers(device));
    Ok(devices)
}

fn read_drives(vm: &mut ForeignVm, config: &Entries) -> Result<(), Unreadable> {
    for bus in [Bus::Scsi, Bus::Nvme, Bus::Sata, Bus::Ide] {
        for device in present(config, bus.as_str())? {
            match device.split_once(':') {
                Some((controller, _))
                    if config.switch(&format!("{controller}.present"))? == Some(false) =>
                {
                    vm.lose(&device, "", format!("its controller {controller} is not present"));
                }
                Some(_) => read_drive(vm, config, &device, bus),
                None => read_controller(vm, config, &device),
            }
        }
    }

    let order = config.take("bios.hddOrder").unwrap_or_default();
    let named = order
        .split(',')
        .filter_map(|key| vm.disks.iter().position(|it| it.key.eq_ignore_ascii_case(key.trim())))
        .next();
    vm.boot_from(named);

    if let Some(first) =
        vm.disks.first().map(|it| it.key.clone()).filter(|_| named.is_none() && vm.disks.len() > 1)
    {
        vm.lose("boot order", "", format!("only VMware's firmware knows it; the VM boots from {first}, unless you give --boot-disk")).of(Field::BootDisk);
    }
    Ok(())
}

fn read_controller(vm: &mut ForeignVm, config: &Entries, controller: &str) {
    let key = |name: &str| format!("{controller}.{name}");

    // The disks have their own rows for the change of their controller.
    config.take(&key("virtualDev"));
    config.take(&key("sasWWID"));
    if config.take(&key("sharedBus")).is_some_and(|it| !it.eq_ignore_ascii_case("none")) {
        vm.obstacles.push(format!("its controller {controller} is shared with other VMs, which is not supported; change that first"));
    }
}

fn read_drive(vm: &mut ForeignVm, config: &Entries, device: &str, bus: Bus) {
    let key = |name: &str| format!("{device}.{name}");
    let file = config.take(&key("fileName")).unwrap_or_default();
    let kind = config.take(&key("deviceType")).unwrap_or_default().to_lowercase();

    if kind.contains("cdrom") || file.to_lowercase().ends_with(".iso") {
        config.ignore(|other, _| other.starts_with(&key("")));
        if kind.contains("image") || file.to_lowercase().ends_with(".iso") {
            vm.lose_cd(device, file);
        } else {
            vm.lose(device, file, "a CD drive of the host or the client is left out");
        }
    } else if kind.contains("passthru") {
        vm.lose(device, file, "a device of the host is left out");
    } else if file.is_empty() {
        vm.obstacles.push(format!(
            "its disk {device} has no fileName; copy the configuration again, or remove the disk"
        ));
    } else {
        if config.take_if(&key("sharing"), "multi-writer").is_some() {
            vm.obstacles.push(format!("its disk {device} is shared with other VMs, which is not supported; change that first"));
        }

        // Each datastore is one storage.
        let mut disk = Disk { bus, ..Disk::at(device, file) };
        if let Some((datastore, path)) =
            file.strip_prefix("/vmfs/volumes/").and_then(|it| it.split_once('/'))
        {
            (disk.storage, disk.path) = (Some(datastore.to_owned()), path.to_owned());
        }
        vm.disks.push(disk);
    }
}

fn read_nics(vm: &mut ForeignVm, config: &Entries) -> Result<(), Unreadable> {
    for device in present(config, "ethernet")? {
        let take =
            |name: &str| config.take(&format!("{device}.{name}")).filter(|it| !it.is_empty());
        let [name, group, vnet, kind] =
            ["networkName", "dvs.portgroupId", "vnet", "connectionType"].map(take);
        let network = name.or(group).or(vnet).or(kind).unwrap_or("bridged");

        let [fixed, generated] = ["address", "generatedAddress"].map(take);
        let is_static = take("addressType").is_some_and(|it| it.eq_ignore_ascii_case("static"));
        let mac = if is_static { fixed.or(generated) } else { generated.or(fixed) };

        let model = take("virtualDev").unwrap_or("pcnet").to_lowercase();
        config.ignore(|key, _| {
            ["dvs.", "generatedaddressoffset"]
                .iter()
                .any(|it| key.starts_with(&format!("{device}.{it}")))
        });

        if config.switch(&format!("{device}.startConnected"))? == Some(false) {
            vm.lose_disconnected_nic(&device, network);
        } else {
            let network = if network.eq_ignore_ascii_case("nat") { "" } else { network }.to_owned();
            vm.nics.push(Nic {
                key: device,
                network,
                mac: mac.and_then(parse_mac),
                model,
                ..Nic::default()
            });
        }
    }
    Ok(())
}
