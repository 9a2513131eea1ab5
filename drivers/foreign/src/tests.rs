//! Small configurations in the forms that the other systems write.

use super::*;

/// Describes a VM in lines: `size`, `spec`, `disk`, `variables`, `nic`, `lost` and `obstacle`.
fn describe(text: &str) -> Vec<String> {
    let vm = match read(text, "100") {
        Ok(vm) => vm,
        Err(error) => return vec![format!("error {error}")],
    };
    let mut spec = vm.spec.clone();
    spec.nics = vm.nics.iter().map(|_| domain::vm::Nic::on(domain::vm::Network::Nat)).collect();

    let disk = |it: &Disk| {
        format!(
            "{} {}:{} {:?}",
            it.key,
            it.storage.as_deref().unwrap_or_default(),
            it.path,
            it.size_bytes
        )
    };
    let first = [
        format!("size {} {} {}", vm.name, spec.vcpus, spec.memory_mib),
        format!(
            "spec {} {} {} tpm={} cpu={}",
            spec.os.as_str(),
            spec.firmware.as_str(),
            spec.disk_bus.as_str(),
            spec.tpm,
            spec.cpu
        ),
        format!("description {}", spec.description),
    ];
    let lost = vm.settings.iter().cloned().chain(vm.device_changes(&spec)).filter(|it| !it.is_kept);

    first
        .into_iter()
        .chain((1..).zip(&vm.disks).map(|(number, it)| format!("disk {number} {}", disk(it))))
        .chain(spec.disks.iter().map(|it| format!("empty {}", it.size_mib)))
        .chain(vm.variables.iter().map(|it| format!("variables {}", disk(it))))
        .chain(vm.nics.iter().map(|it| {
            format!(
                "nic {} {} {:?} {}",
                it.key,
                it.network,
                it.vlan,
                it.mac.map(|it| it.to_string()).unwrap_or_default()
            )
        }))
        .chain(lost.map(|it| format!("lost {}={}: {}", it.key, it.value, it.becomes)))
        .chain(vm.obstacles.iter().map(|it| format!("obstacle {it}")))
        .collect()
}

/// Each expected text begins a line of the description. With `!` before it, it begins none.
#[track_caller]
fn check(text: &str, expected: &[&str]) {
    let lines = describe(text);
    for text in expected {
        let start = text.trim_start_matches('!');
        assert_eq!(
            lines.iter().any(|line| line.starts_with(start)),
            start == *text,
            "{text} in {lines:#?}"
        );
    }
}

#[test]
fn proxmox_configurations_are_read() {
    let table: &[(&str, &[&str])] = &[
        (
            "#Shop%3A *live*\nName: web\r\ncores: 2\nsockets: 2\nmemory: current=4096\ncpu: x86-64-v2-AES\nmachine: q35\nnuma: 0\n\
             boot: order=scsi10;net0\nscsi10: hdd:vm-100-disk-0,size=0.5G\nscsi2: local:100/a.qcow2,discard=on\nide2: none,media=cdrom\n\
             net10: e1000=BC:24:11:00:00:02,bridge=vmbr1,tag=5\nnet2: model=virtio,macaddr=BC:24:11:00:00:01,bridge=vmbr0\n[old]\ncores: 1",
            &[
                "size web 4 4096",
                "description Shop: *live*",
                "spec linux bios virtio tpm=false cpu=x86-64-v2-aes",
                "disk 1 scsi10 hdd:vm-100-disk-0 Some(536870912)",
                "disk 2 scsi2 local:100/a.qcow2 None",
                "nic net2 vmbr0 None bc:24:11:00:00:01",
                "nic net10 vmbr1 Some(5)",
                "lost cores per socket=2: each vCPU is a socket",
                "lost [old]",
                "lost net10 model=e1000: it becomes virtio",
                "!lost net2",
                "!lost machine",
                "!lost numa",
                "!lost ide2",
            ],
        ),
        (
            "ostype: win11\nbios: ovmf\nefidisk0: ssd:vm-100-disk-1,efitype=4m,ms-cert=2023k,pre-enrolled-keys=1,size=1M\n\
             machine: pc-i440fx-9.0\nnet0: virtio=BC:24:11:00:00:01\nscsi0: ssd:vm-100-disk-0\nscsi1: ssd:b\ntpmstate0: ssd:c",
            &[
                "size vm-100 1 512",
                "spec windows uefi-secure sata tpm=true",
                "variables efidisk0 ssd:vm-100-disk-1",
                "lost machine=pc-i440fx-9.0: it becomes q35",
                "lost net0 model=virtio: it becomes e1000e; Windows",
                "lost scsi1 bus=scsi: it becomes sata; Windows Server may leave it offline",
                "lost localtime",
                "lost tpmstate0",
            ],
        ),
        ("cores: 1", &["lost machine=i440fx", "lost cpu=kvm64"]),
        ("bios: ovmf\nefidisk0: ssd:a", &["lost efidisk0", "!variables"]),
        ("cores: 1\nfuture: 7\nvirtio0: a:b,later=on", &["lost future=7", "lost virtio0 later=on"]),
        (
            "cores: 1\ncores: 3\ncipassword: x",
            &["size vm-100 3", "lost cores=1: a later", "lost cipassword=…"],
        ),
        ("net0: virtio,bridge=b,link_down=1", &["lost net0", "!nic"]),
        (
            "ide0: nas:9/base-9-disk-0.qcow2/100/vm-100-disk-0.qcow2",
            &["disk 1 ide0 nas:100/vm-100-disk-0.qcow2"],
        ),
        ("ide0: a:vm-100-cloudinit\ncdrom: a:iso/b.iso", &["!disk", "lost ide0", "lost ide2"]),
        ("cores: 1\nlock: suspended", &["obstacle it is hibernated"]),
        ("cores: 1\narch: aarch64", &["obstacle its architecture is aarch64"]),
        ("name: empty", &["size empty 1 512"]),
        ("bios: ovmf.", &["error has bios: ovmf., which is not seabios or ovmf"]),
        ("ostype: wn11", &["error has ostype: wn11"]),
        ("cores: two", &["error has cores: two, which is not a whole number"]),
        ("rootfs: a:b\nmemory: 512", &["error describes a container"]),
        ("kind: vm", &["error is not a VM configuration"]),
    ];
    table.iter().for_each(|(text, expected)| check(text, expected));
}

fn item(kind: u32, id: u32, name: &str, fields: &[(&str, &str)]) -> String {
    let fields: String =
        fields.iter().map(|(name, value)| format!("<r:{name}>{value}</r:{name}>")).collect();
    format!(
        "<Item><r:ElementName>{name}</r:ElementName><r:InstanceID>{id}</r:InstanceID><r:ResourceType>{kind}</r:ResourceType>{fields}</Item>"
    )
}

/// An OVF file with two disks, and with these further devices and sections.
fn ovf(hardware: &str, sections: &str) -> String {
    let disk = |id, name, resource, port| {
        item(
            17,
            id,
            name,
            &[("HostResource", resource), ("Parent", "3"), ("AddressOnParent", port)],
        )
    };
    let items = [
        item(3, 1, "CPU", &[("VirtualQuantity", "2")]),
        item(4, 2, "Memory", &[("VirtualQuantity", "1"), ("AllocationUnits", "byte * 2^30")]),
        item(6, 3, "SCSI", &[("Address", "0")]),
        disk(11, "Disk", "ovf:/disk/d1", "0"),
        disk(12, "Disk", "ovf:/disk/d2", "1"),
    ];
    format!(
        "<Envelope xmlns:o='o' xmlns:r='r' xmlns:v='v'><References><File o:id='f1' o:href='sub/a%20b.vmdk'/>\
         <File o:id='f2' o:href='c.vmdk'/></References><DiskSection><Disk o:diskId='d1' o:fileRef='f1' o:capacity='4' \
         o:capacityAllocationUnits='byte * 2^20'/><Disk o:diskId='d2' o:fileRef='f2' o:capacity='${{size}}'/>\
         <Disk o:diskId='d3' o:capacity='2097152'/></DiskSection><VirtualSystem o:id='shop'>\
         <VirtualHardwareSection>{}{hardware}</VirtualHardwareSection>{sections}</VirtualSystem></Envelope>",
        items.concat()
    )
}

#[test]
fn ovf_files_are_read() {
    let nic = |is_on| {
        item(
            10,
            20,
            "NIC",
            &[
                ("Connection", "Servers"),
                ("Address", "00:50:56:00:00:01"),
                ("AutomaticAllocation", is_on),
            ],
        )
    };
    let config = |key: &str, value: &str| format!("<v:Config v:key='{key}' v:value='{value}'/>");
    let bound =
        item(4, 2, "Memory", &[("Reservation", "9")]).replace("<Item>", "<Item o:bound='min'>");
    let old = ovf("", "")
        .replace("<VirtualSystem ", "<Content r:type='o:VirtualSystem_Type' ")
        .replace("</VirtualSystem>", "</Content>");

    let table: &[(String, &[&str])] = &[
        (
            ovf("", ""),
            &[
                "size shop 2 1024",
                "disk 1 Disk :sub/a b.vmdk Some(4194304)",
                "disk 2 Disk (2) :c.vmdk None",
                "lost Disk bus=scsi",
            ],
        ),
        (old, &["size shop 2 1024"]),
        (ovf(&bound, ""), &["size shop 2 1024", "lost Memory min", "!lost Memory="]),
        (ovf("", "<v:BootOrderSection v:instanceId='12' v:type='disk'/>"), &["disk 1 Disk (2)"]),
        (ovf(&config("bios.hddOrder", "scsi0:1"), ""), &["disk 1 Disk (2)"]),
        (ovf(&nic("true"), ""), &["nic NIC Servers None 00:50:56:00:00:01"]),
        (ovf(&nic("false"), ""), &["!nic", "lost NIC=Servers: the NIC was disconnected"]),
        (
            ovf(&item(17, 13, "New", &[("HostResource", "ovf:/disk/d3")]), ""),
            &["empty 2", "!disk 3"],
        ),
        (ovf(&config("nestedHVEnabled", "true"), ""), &["lost nestedHVEnabled=true: nested"]),
        (ovf(&config("nestedHVEnabled", "false"), ""), &["!lost nested"]),
        (
            ovf(
                &(config("firmware", "efi") + &config("bootOptions.efiSecureBootEnabled", "true")),
                "",
            ),
            &["spec linux uefi-secure", "lost nvram"],
        ),
        (ovf(&config("firmware", "coreboot"), ""), &["error has firmware: coreboot"]),
        (ovf(&config("future", "7"), "<FutureSection/>"), &["lost future=7", "lost FutureSection"]),
        (
            ovf(&item(3, 1, "CPU", &[("VirtualQuantity", "2"), ("Limit", "500")]), ""),
            &["lost CPU Limit=500"],
        ),
        (
            ovf("", "<AnnotationSection><Annotation>Payroll</Annotation></AnnotationSection>"),
            &["description Payroll"],
        ),
        (
            ovf("", "<ProductSection><Property o:key='ip0' o:value='x'/></ProductSection>"),
            &["lost ProductSection=ip0: an appliance"],
        ),
        (
            ovf("", "<OperatingSystemSection v:osType='windows2019srv_64Guest'/>"),
            &["spec windows bios sata", "lost clock"],
        ),
        (
            ovf("", "<OperatingSystemSection v:osType='darwin64Guest'/>"),
            &["spec linux bios virtio"],
        ),
        (
            ovf(
                &nic("true"),
                "<v:Machine><Hardware><Firmware type='EFI'/><Network><Adapter enabled='true' MACAddress='080027000001'/></Network><AudioAdapter/></Hardware></v:Machine>",
            ),
            &[
                "spec linux uefi ",
                "nic NIC Servers None 08:00:27:00:00:01",
                "lost Machine Hardware AudioAdapter",
            ],
        ),
        (
            ovf(&item(17, 13, "Lost", &[("HostResource", "ovf:/disk/d9")]), ""),
            &["error has Lost without a disk"],
        ),
        (
            ovf(&item(20, 13, "NVDIMM", &[("HostResource", "ovf:/disk/d2")]), "").replacen(
                "ovf:/disk/d2",
                "ovf:/disk/d3",
                1,
            ),
            &["lost NVDIMM=ovf:/disk/d2", "lost Disk d2=c.vmdk: its data stays", "!lost Disk d1"],
        ),
        (
            ovf(
                &item(6, 4, "Bus", &[])
                    .replace("</Item>", &(config("sharedBus", "physicalSharing") + "</Item>")),
                "",
            ),
            &["obstacle its controller Bus is shared"],
        ),
        (
            ovf(
                "",
                "<v:Machine><Hardware><Network><Adapter enabled='true'><NAT><Forwarding hostport='2222' guestport='22'/></NAT></Adapter></Network></Hardware></v:Machine>",
            ),
            &["lost Forwarding=2222:22"],
        ),
        (
            ovf(
                &item(10, 14, "NIC", &[("Connection", "Internal")]),
                "<v:Machine><Description>Payroll</Description><Hardware><Network><Adapter enabled='true' bandwidthGroup='slow'><InternalNetwork name='dmz'/></Adapter></Network></Hardware></v:Machine>",
            ),
            &["nic NIC Internal/dmz", "lost NIC bandwidthGroup=slow", "description Payroll"],
        ),
        (
            ovf(
                &item(17, 13, "New", &[("VirtualQuantity", "8"), ("AllocationUnits", "byte*2^20")]),
                "",
            ),
            &["!error", "!lost New="],
        ),
        (format!("junk{}", ovf("", "")), &["error is damaged: it has text before its XML"]),
        (ovf("", "<VirtualSystem/>"), &["error describes 2 VMs"]),
        ("<Envelope/>".to_owned(), &["error describes no VM"]),
        ("<Envelope>".to_owned(), &["error is not well-formed XML"]),
        ("<domain type='kvm'/>\n".repeat(2), &["error describes 2 domains"]),
        ("<VirtualBox/>".to_owned(), &["error is a configuration of VirtualBox"]),
    ];
    table.iter().for_each(|(text, expected)| check(text, expected));
}

#[test]
fn vmx_files_are_read() {
    let base = "config.version = \"8\"\nmemSize = \"2048\"\nscsi0.present = \"TRUE\"\nscsi0:0.present = \"TRUE\"\nscsi0:0.fileName = \"a.vmdk\"\n";
    let second =
        "scsi0:1.present = \"true\"\nscsi0:1.fileName = \"/vmfs/volumes/slow/db/a.vmdk\"\n";
    let nic = "ethernet0.present = \"TRUE\"\nethernet0.networkName = \"DMZ\"\nethernet0.generatedAddress = \"00:50:56:00:00:01\"\n";

    let table: &[(String, &[&str])] = &[
        ("displayName = \"db\"\nnumvcpus = \"4\"\nannotation = \"50% |22a|22|0Ab\"".into(), &["size db 4 2048", "description 50% \"a\"\nb", "disk 1 scsi0:0 :a.vmdk"]),
        (second.into(), &["disk 2 scsi0:1 slow:db/a.vmdk", "lost boot order"]),
        (format!("{second}bios.hddOrder = \"scsi0:1\""), &["disk 1 scsi0:1", "!lost boot order"]),
        (second.replace("true", "FALSE"), &["!disk 2", "!lost scsi0:1"]),
        (format!("{second}scsi0:1.mode = \"independent-nonpersistent\""), &["lost scsi0:1.mode"]),
        (format!("{second}scsi0:1.sharing = \"multi-writer\""), &["obstacle its disk scsi0:1 is shared"]),
        (nic.into(), &["nic ethernet0 DMZ None 00:50:56:00:00:01"]),
        (format!("{nic}ethernet0.startConnected = \"FALSE\""), &["!nic", "lost ethernet0=DMZ"]),
        ("guestOS = \"windows9-64\"\nfirmware = \"efi\"\nuefi.secureBoot.enabled = \"TRUE\"\nvtpm.present = \"TRUE\"".into(), &["spec windows uefi-secure sata tpm=true"]),
        ("sata0:0.present = \"TRUE\"\nsata0:0.deviceType = \"cdrom-image\"\nsata0:0.fileName = \"x.iso\"".into(), &["!disk 2", "lost sata0:0=x.iso"]),
        ("scsi0:1.present = \"TRUE\"\nscsi0:1.fileName = \"".into(), &["error ends in the middle of a line"]),
        ("scsi0:1.present = \"TRUE\"".into(), &["obstacle its disk scsi0:1 has no fileName"]),
        ("svga.numDisplays = \"2\"".into(), &["lost svga.numDisplays=2"]),
        ("checkpoint.vmState = \"a.vmss\"".into(), &["obstacle it is suspended"]),
        ("future.key = \"7\"\nRemoteDisplay.vnc.password = \"x\"".into(), &["lost future.key=7", "lost RemoteDisplay.vnc.password=…"]),
    ];
    table.iter().for_each(|(text, expected)| check(&format!("{base}{text}"), expected));
}

#[test]
fn libvirt_domains_are_read() {
    let disk = |name: &str, more: &str| {
        format!(
            "<disk type='file' device='disk'><driver type='qcow2'/><source file='/images/{name}'/><target dev='{name}' bus='virtio'/>{more}</disk>"
        )
    };
    let q35 = "<os><type machine='pc-q35-7.2'>hvm</type></os>";
    let uefi = "<os><type machine='q35'>hvm</type><loader type='pflash' secure='yes'>/c.fd</loader><nvram>/nvram/v.fd</nvram></os>";
    let nic = |more: &str| {
        format!(
            "<interface type='bridge'><source bridge='br0'/><model type='virtio'/>{more}</interface>"
        )
    };

    let table: &[(String, String, &[&str])] = &[
        (
            q35.into(),
            disk("vdb", "") + &disk("vda", "") + &nic(""),
            &[
                "lost vcpu maximum=4",
                "!lost vd",
                "!lost interface",
                "lost machine=pc-q35-7.2: it gets the hosts' version",
                "disk 1 vda /images:vda",
                "nic interface 1 br0",
            ],
        ),
        (
            q35.into(),
            disk("vda", "") + &disk("vdb", "<boot order='1'/>"),
            &["size web 2 1908", "disk 1 vdb"],
        ),
        (
            q35.into(),
            disk("vda", "<boot order='1'/>") + &disk("vdb", "") + &disk("vdc", "<boot order='2'/>"),
            &["disk 2 vdb", "!lost disk order"],
        ),
        (uefi.into(), disk("vda", ""), &["spec linux uefi-secure", "variables nvram /nvram:v.fd"]),
        (
            format!("{q35}<features><hyperv/></features><clock offset='localtime'/>"),
            disk("vda", ""),
            &["spec windows bios virtio", "lost clock=localtime", "!lost features"],
        ),
        (
            format!("{q35}<future/>"),
            disk("vda", "<serial>7</serial>") + "<sound model='ich9'/>",
            &["lost future", "lost vda serial=7", "lost sound=ich9"],
        ),
        (
            q35.into(),
            nic("<vlan><tag id='5'/></vlan><mtu size='9000'/>"),
            &["nic interface 1 br0 Some(5)", "lost interface 1 mtu"],
        ),
        (q35.into(), nic("<link state='down'/>"), &["!nic"]),
        (
            q35.into(),
            nic("").replace("bridge='br0'", "bridge='br0' portgroup='dmz'"),
            &["nic interface 1 br0/dmz"],
        ),
        (q35.into(), "<graphics type='vnc' passwd='x'/>".to_owned(), &["lost graphics passwd=…:"]),
        (q35.into(), disk("vda", "<boot order='1'/>"), &["lost cpu=qemu64", "!lost vda boot"]),
        (uefi.replace("<nvram>", "<nvram template='/OVMF_VARS_4M.fd'>"), String::new(), &["spec linux uefi virtio"]),
        (uefi.replace("<nvram>", "<nvram template='/OVMF_VARS_4M.ms.fd'>"), String::new(), &["spec linux uefi-secure"]),
        (
            "<os firmware='efi'><firmware><feature enabled='yes' name='enrolled-keys'/></firmware></os>".into(),
            String::new(),
            &["spec linux uefi-secure"],
        ),
        (
            q35.into(),
            disk("vda", "").replace("'disk'", "'lun'") + &nic("<driver queues='4'/>") + "<graphics type='vnc' keymap='de'/>",
            &["lost disk device=lun", "lost interface queues=4", "lost graphics keymap"],
        ),
        (q35.into(), disk("vda", "") + &disk("vdb", "<boot order='1'/>") + &nic(""), &["lost disk order", "lost PCI addresses"]),
        ("<os firmware='efi'><type arch='i686'>hvm</type></os>".into(), String::new(), &["lost Secure Boot", "lost firmware=32 bits"]),
        (q35.into(), disk("vda", "<slices/>"), &["obstacle its disk vda is only a part"]),
        (q35.into(), disk("vda", "<shareable/>"), &["obstacle its disk vda is shared"]),
        ("<os><type>exe</type></os>".into(), String::new(), &["obstacle it is of the type exe"]),
    ];
    for (parts, devices, expected) in table {
        let size = "<name>web</name><memory unit='GB'>2</memory><vcpu current='2'>4</vcpu>";
        check(
            &format!("<domain type='kvm'>{size}{parts}<devices>{devices}</devices></domain>"),
            expected,
        );
    }
}

#[test]
fn devices_keep_the_order_in_which_the_guest_finds_them() {
    let nic = |id, name, port| item(10, id, name, &[("AddressOnParent", port)]);
    let disk = |id, name, parent, port| {
        item(
            17,
            id,
            name,
            &[("HostResource", "ovf:/disk/d2"), ("Parent", parent), ("AddressOnParent", port)],
        )
    };
    let devices = [
        nic(20, "second", "10"),
        nic(21, "first", "9"),
        item(6, 4, "SCSI", &[("Address", "1")]),
        disk(22, "1:0", "4", "0"),
        disk(23, "0:12", "3", "12"),
        disk(24, "0:8", "3", "8"),
    ];

    let vm = read(&ovf(&devices.concat(), ""), "").unwrap();
    assert_eq!(Vec::from_iter(vm.nics.iter().map(|it| &it.key)), ["first", "second"]);
    assert_eq!(
        Vec::from_iter(vm.disks.iter().map(|it| &it.key)),
        ["Disk", "Disk (2)", "0:8", "0:12", "1:0"]
    );
}

#[test]
fn changes_that_need_a_driver_or_alter_the_topology_are_listed() {
    let domain = |features: &str, device: &str| {
        format!(
            "<domain><name>a</name><memory>65536</memory><os><type>hvm</type></os>{features}<devices>{device}</devices></domain>"
        )
    };
    let floppy =
        "<disk device='floppy'><source file='/a.img'/><target dev='fda' bus='fdc'/></disk>";
    let hyperv = |more: &str| {
        format!("<features><hyperv><vendor_id state='on' value='x'/>{more}</hyperv></features>")
    };
    let property = "<ProductSection><Property o:key='size' o:value='1048576'/></ProductSection>";

    let table: &[(String, &[&str])] = &[
        (
            "ostype: wxp\nide0: local:a\nnet0: rtl8139=52:54:00:00:00:01,bridge=vmbr0".into(),
            &["lost ide0 bus=ide: it becomes sata; Windows has that driver since Vista"],
        ),
        (
            "ostype: l24\nscsi0: local:a".into(),
            &[
                "lost scsi0 bus=scsi: it becomes virtio; the guest may name it differently, and needs a virtio driver",
            ],
        ),
        (
            "machine: pc-q35-6.1\nnet0: virtio=52:54:00:00:00:01,bridge=vmbr0\nusb1: spice".into(),
            &["lost PCI addresses", "lost usb1=spice: it is left out"],
        ),
        ("scsi0: local:a\nvirtio0: local:b\nboot: order=scsi0".into(), &["lost virtio0 name"]),
        ("scsi0: local:a\nvirtio0: local:b\nboot: order=virtio0".into(), &["!lost virtio0 name"]),
        (ovf("", ""), &["!lost CPU CoresPerSocket"]),
        (ovf("", "<Machine/>"), &["lost CPU CoresPerSocket"]),
        ("ostype: l26\nsockets: 4".into(), &["!lost cores per socket"]),
        ("ostype: l26\ncores: 4\nvcpus: 1".into(), &["!lost cores per socket"]),
        ("ostype: win11\ncores: 4".into(), &["!lost cores per socket"]),
        ("ostype: win11\nsockets: 4".into(), &["lost cores per socket=1: all vCPUs are cores"]),
        (domain("<vcpu>2</vcpu>", ""), &["!lost cores per socket"]),
        (domain("<cpu><topology sockets='1' cores='2'/></cpu>", ""), &["lost cpu topology"]),
        (ovf("", property), &["disk 2 Disk (2) :c.vmdk Some(1048576)"]),
        (domain("", floppy), &["lost fda=/a.img: the floppy drive is left out"]),
        (domain("", "<console type='pty'><target type='virtio'/></console>"), &["lost console"]),
        (domain("", "<console type='pty'><target type='serial'/></console>"), &["!lost console"]),
        (domain("", "<video><model type='cirrus'/></video>"), &["lost video model=cirrus"]),
        (
            domain(
                "",
                "<disk><source protocol='nbd'><host name='a'/></source><target dev='sda' bus='usb'/></disk>",
            ),
            &["disk 1 sda nbd:sda", "!obstacle", "lost sda bus=usb"],
        ),
        (
            ovf(&item(17, 13, "New", &[("HostResource", "ovf:/disk/d3")]), ""),
            &["lost New bus=scsi"],
        ),
        (domain(&hyperv(""), ""), &["spec linux", "lost hyperv vendor_id"]),
        (domain(&hyperv("<relaxed state='on'/>"), ""), &["spec windows"]),
    ];
    table.iter().for_each(|(text, expected)| check(text, expected));
}

#[test]
fn each_format_names_the_changes_that_the_others_name() {
    let domain = |machine: &str, more: &str| {
        format!(
            "<domain type='kvm'><memory>1024</memory><os><type machine='{machine}'>hvm</type></os>{more}</domain>"
        )
    };
    let devices = |all: &str| domain("q35", &format!("<devices>{all}</devices>"));
    let bounded = "<Envelope><VirtualSystem><VirtualHardwareSection><Item bound='min'><ElementName>RAM</ElementName>\
                   <ResourceType>4</ResourceType></Item></VirtualHardwareSection></VirtualSystem></Envelope>";

    check("memSize = \"64\"", &["lost cpu=: the VM gets the default CPU", "!lost hypervisor"]);
    check(
        "memSize = \"64\"\nhypervisor.cpuid.v0 = \"FALSE\"\nacpi.present = \"FALSE\"",
        &["lost hypervisor.cpuid.v0", "lost acpi"],
    );
    check("cores: 1\ncores: 1\nvmgenid: 0", &["!lost cores", "!lost vmgenid"]);
    check(
        bounded,
        &["lost cpu=", "lost RAM min", "lost CPUs=: the file has no number", "lost memory"],
    );
    check(&domain("q35", "<cpu mode='host-model'/>"), &["!lost machine", "!lost cpu"]);
    check(
        &domain("pc-q35-3.1", "<cpu><model>Nehalem</model></cpu>"),
        &["lost machine=pc-q35-3.1", "lost cpu=Nehalem"],
    );
    check(
        &devices("<tpm><backend type='emulator' version='1.2'/></tpm>"),
        &["lost tpm=emulator 1.2: a new TPM 2.0"],
    );
    check(&devices("<serial type='pty'><target port='1'/></serial>"), &["lost serial port=1"]);
    check("memSize = \"64\"\nrtc.startInUTC = \"FALSE\"", &["lost clock=local time"]);
    check(&devices("<controller type='usb' model='none'/>"), &["lost controller usb=none"]);
    check(&domain("q35", "<on_crash>destroy</on_crash>"), &["lost on_crash=destroy"]);
    check("cores: 1\nballoon: 0", &["lost balloon=0: every VM has a balloon"]);
    check(&devices("<memballoon model='none'/>"), &["lost memballoon=none", "lost acpi=off"]);
    check(
        &domain(
            "q35",
            "<features><acpi/><vmport state='off'/></features><pm><suspend-to-mem enabled='no'/></pm>",
        ),
        &["!lost acpi", "lost vmport=off", "lost suspend-to-mem=no", "!lost suspend-to-disk"],
    );
    check(
        "<Envelope><VirtualSystem><VirtualHardwareSection><Item><ElementName>NIC</ElementName><ResourceType>10</ResourceType>\
         <Connection ipAddress='192.0.2.5'>lan</Connection></Item></VirtualHardwareSection></VirtualSystem></Envelope>",
        &["lost NIC Connection ipAddress=192.0.2.5: the NIC gets an address"],
    );
    check(&devices("<serial type='dev'/>"), &["lost serial=dev: the VM has one serial port"]);
    check(&devices("<video><model type='vga' vram='16384' heads='1'/></video>"), &["!lost video"]);
    check(
        &devices("<video><model type='qxl' vram='65536' heads='2'/></video>"),
        &["lost video model=qxl", "lost video vram=65536", "lost video heads=2", "!lost video="],
    );
}

#[test]
fn xml_entities_are_refused() {
    let domain = "<domain type='kvm'><name>&a;</name></domain>";
    check(
        &format!("<!DOCTYPE domain [<!ENTITY a 'web'>]>{domain}"),
        &["error defines XML entities"],
    );
}
