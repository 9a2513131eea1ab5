//! Plans for configurations with their disks in a directory. Disks in other formats than raw need `qemu-img`.

use std::{fs, path::Path, process::Command};

use clap::Parser;
use domain::id::Digest;

use super::{configuration::Configuration, *};

const MIB: usize = 1 << 20;

#[derive(Parser)]
struct Flags {
    #[command(flatten)]
    import: Import,
}

struct Folder(tempfile::TempDir);

/// A disk that boots, has `mark` in its last MiB, and zeros between.
fn content(mib: usize, mark: u8) -> Vec<u8> {
    let mut disk = vec![0; mib * MIB];
    disk[510..512].copy_from_slice(b"\x55\xaa");
    disk[(mib - 1) * MIB + 4_096..].fill(mark);
    disk
}

impl Folder {
    fn new() -> Folder {
        Folder(tempfile::tempdir().unwrap())
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    fn write(&self, name: &str, data: impl AsRef<[u8]>) {
        fs::create_dir_all(self.path(name).parent().unwrap()).unwrap();
        fs::write(self.path(name), data).unwrap();
    }

    fn run(&self, script: &str) {
        let output =
            Command::new("sh").args(["-ec", script]).current_dir(self.0.path()).output().unwrap();
        assert!(output.status.success(), "{script}: {output:?}");
    }

    /// `@` stands for the folder.
    fn plan(&self, line: &str) -> Result<Plan> {
        let line = format!("import {line}").replace('@', &format!("{}/", self.0.path().display()));
        let import = Flags::try_parse_from(line.split(' '))?.import;
        let defaults = v1::VmDefaults { hardware_version: 2, ..Default::default() };
        let context = Context { way: import.way(), import, project: String::new(), defaults };

        let plan = Plan::of(
            Configuration::read(&context.import.configuration)??,
            &context,
            true,
            &|| Ok(()),
        )?;
        plan.ensure_possible().map(|()| plan)
    }

    /// Compares the data that would be sent with these disks, or the error with this text.
    #[track_caller]
    fn check(&self, line: &str, expected: Result<&[&[u8]], &str>) {
        match (self.plan(line), expected) {
            (Ok(plan), Ok(disks)) => {
                assert!(sent(&plan) == disks, "{line}");
                plan.disks
                    .iter()
                    .for_each(|(_, disk)| drop(disk.to_source(true, &|| Ok(())).unwrap()));
            }
            (Ok(_), Err(text)) => panic!("{line} passes, and not: {text}"),
            (Err(error), expected) => assert!(
                expected.is_err_and(|it| format!("{error:#}").contains(it)),
                "{line}: {error:#}"
            ),
        }
    }
}

fn sent(plan: &Plan) -> Vec<Vec<u8>> {
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let _entered = runtime.enter();
    let mut disks: Vec<_> =
        plan.disks.iter().map(|(_, disk)| vec![0; disk.size_bytes.try_into().unwrap()]).collect();
    let mut stretches = stretch::read(plan.disks.clone());

    while let Some(stretch) = stretches.blocking_recv() {
        for request in stretch.unwrap().requests {
            let position =
                request.part.strip_prefix("disk-").map_or(0, |it| it.parse::<usize>().unwrap() + 1);
            let mut rest = &request.data[..];
            for extent in request.extents {
                let data = rest.split_off(..extent.length as usize).unwrap();
                disks[position][extent.offset.try_into().unwrap()..][..data.len()]
                    .copy_from_slice(data);
            }
        }
    }
    disks
}

fn has_qemu() -> bool {
    ["/usr/bin/qemu-img", "/usr/bin/qemu-nbd"].iter().all(|it| Path::new(it).exists())
}

fn ovf(file: &str) -> String {
    let item =
        |kind: u32, more: &str| format!("<Item><ResourceType>{kind}</ResourceType>{more}</Item>");
    format!(
        "<Envelope><References><File id='f' href='{file}'/></References><DiskSection><Disk diskId='d' fileRef='f' \
         capacity='4194304'/></DiskSection><VirtualSystem id='web'><VirtualHardwareSection>{}{}{}{}</VirtualHardwareSection>\
         </VirtualSystem></Envelope>",
        item(3, "<VirtualQuantity>1</VirtualQuantity>"),
        item(4, "<VirtualQuantity>64</VirtualQuantity>"),
        item(17, "<HostResource>ovf:/disk/d</HostResource>"),
        item(
            10,
            "<ElementName>NIC</ElementName><Connection>Servers</Connection><Address>00:50:56:00:00:01</Address>"
        ),
    )
}

#[test]
fn each_file_fills_one_disk() {
    let folder = Folder::new();
    let boot = &content(2, 1)[..];
    let data = &content(3, 2)[..];
    folder.write(
        "twins/100.conf",
        "scsi0: ssd:vm-100-disk-0,size=2M\nscsi1: hdd:vm-100-disk-0,size=3M",
    );
    folder.write("alone/100.conf", "scsi0: ssd:vm-100-disk-0\nscsi1: hdd:vm-100-disk-0");
    folder.write("101.conf", "scsi0: local:101/vm-101-disk-0.raw");
    folder.write("102.conf", "scsi0: /etc/passwd");
    folder.write("103.conf", "scsi0: local:../../../../etc/passwd");
    folder.write("104.conf", "cores: 2");
    folder.write(
        "ceph.xml",
        "<domain><name>a</name><memory>65536</memory><os><type>hvm</type></os><devices><disk type='network'>\
         <source protocol='rbd' name='vms/a'/><target dev='vda'/></disk></devices></domain>",
    );
    folder.write("no-memory.ovf", ovf("d").replace("<ResourceType>4<", "<ResourceType>1<"));
    folder.write("moved.ovf", ovf("../disks/four.raw"));
    folder.write("four.raw", content(4, 3));
    for name in [
        "twins/ssd/vm-100-disk-0",
        "alone/vm-100-disk-0",
        "a/vm-100-disk-0",
        "boot.raw",
        "vz/images/101/vm-101-disk-0.raw",
        "btrfs/images/101/vm-101-disk-0/disk.raw",
    ] {
        folder.write(name, boot);
    }
    for name in ["twins/hdd/vm-100-disk-0", "b/vm-100-disk-0", "data.raw"] {
        folder.write(name, data);
    }

    let both: Result<&[&[u8]], _> = Ok(&[boot, data]);
    for (line, expected) in [
        ("@twins/100.conf", both),
        ("@twins/100.conf @twins/hdd/vm-100-disk-0 @twins/ssd/vm-100-disk-0", both),
        ("@twins/100.conf @a/vm-100-disk-0 scsi1=@b/vm-100-disk-0", both),
        ("@twins/100.conf @boot.raw @data.raw", both),
        ("@alone/100.conf --storage=ssd=@a --storage=hdd=@b", both),
        ("@twins/100.conf --boot-disk-only", Ok(&[boot])),
        ("@twins/100.conf --boot-disk=scsi1", Ok(&[data, boot])),
        ("@101.conf --storage=local=@vz", Ok(&[boot])),
        ("@101.conf --storage=local=@btrfs", Ok(&[boot])),
        ("@101.conf --storage=local=@a", Err("/a; check --storage")),
        ("@ceph.xml", Err("it is in Ceph")),
        ("@moved.ovf", Ok(&[&content(4, 3)])),
        ("@no-memory.ovf @four.raw", Err("choose a size with --memory")),
        ("@no-memory.ovf @four.raw --memory 1G", Ok(&[&content(4, 3)])),
        (
            "@twins/100.conf @a/vm-100-disk-0 @b/vm-100-disk-0",
            Err("could be the disk scsi0 or scsi1"),
        ),
        (
            "@twins/100.conf scsi0=@boot.raw scsi1=@boot.raw",
            Err("could be the disk scsi0 or scsi1"),
        ),
        ("@alone/100.conf", Err("could be the disk scsi0 or scsi1")),
        ("@twins/100.conf @data.raw @boot.raw", Err("has 2 MiB, but the configuration says 3 MiB")),
        ("@twins/100.conf @data.raw @boot.raw --ignore-sizes", Ok(&[data, boot])),
        (
            "@101.conf @vz/images/101/vm-101-disk-0.raw @data.raw",
            Err("data.raw is none of the disks"),
        ),
        ("@101.conf", Err("`pvesm path local:101/vm-101-disk-0.raw` shows")),
        ("@102.conf", Err("(/etc/passwd) is not beside")),
        ("@103.conf", Err("is not beside")),
        ("@104.conf", Err("has no disk with data")),
        ("@boot.raw", Err("is not a VM configuration")),
    ] {
        folder.check(line, expected);
    }
}

#[test]
fn guests_data_is_not_taken_for_a_format() {
    let folder = Folder::new();
    let mut nested = content(2, 1);
    nested[..4].copy_from_slice(b"QFI\xfb");

    folder.write("100.conf", "scsi0: lvm:vm-100-disk-0,size=2M");
    folder.write("vm-100-disk-0", &nested);
    folder.check("@100.conf", Ok(&[&nested]));

    folder.write("100.conf", "scsi0: lvm:vm-100-disk-0");
    folder.check("@100.conf", Err("is raw by the configuration, but looks like another format"));
}

#[test]
fn ordinary_exports_arrive_whole_and_damaged_ones_are_refused() {
    if !has_qemu() {
        return;
    }

    let disk = content(4, 7);
    let whole: Result<&[&[u8]], _> = Ok(&[&disk]);
    let convert = |format: &str| format!("qemu-img convert -f raw -O {format} raw d");
    let stream = convert("vmdk -o subformat=streamOptimized");
    let cut = |file: &str| format!("; truncate -s -500000 {file}");
    let sum = format!("echo 'SHA256(d)= {}' >vm.mf", Digest::sha256(&disk));

    // A script that makes the disk `d`, and the result.
    for (script, expected) in [
        (format!("cp raw d; {sum}"), whole),
        (convert("qcow2"), whole),
        (convert("vhdx"), whole),
        (convert("vdi"), whole),
        (convert("vpc -o force_size=on"), whole),
        (convert("vmdk -o subformat=monolithicFlat"), whole),
        (convert("vmdk -o subformat=twoGbMaxExtentSparse"), whole),
        (format!("{stream}; gzip d; mv d.gz d"), whole),
        (format!("{stream}; split -b 30001 -d -a 9 d d.; rm d"), whole),
        (format!("{stream}; mkdir in; mv d vm.ovf in; tar -cf vm.ovf in"), whole),
        (format!("{stream}; {sum}"), Err("does not match its checksum in vm.mf")),
        (
            format!("{stream}; {sum}; tar -cf ova vm.ovf vm.mf d; mv ova vm.ovf"),
            Err("does not match its checksum"),
        ),
        (
            format!("cp raw d; tar -cf ova vm.ovf d; mv ova vm.ovf{}", cut("vm.ovf")),
            Err("it ends in the middle of d"),
        ),
        ("head -c 2097152 raw >d".to_owned(), Err("has 2 MiB, but the configuration says 4 MiB")),
        (convert("qcow2") + &cut("d"), Err("is damaged")),
        (convert("vmdk") + &cut("d"), Err("is damaged")),
        (convert("vdi") + &cut("d"), Err("is damaged")),
        (convert("vpc") + &cut("d"), Err("is damaged")),
        (convert("vmdk -o subformat=monolithicFlat") + &cut("d-flat"), Err("is damaged")),
        (convert("vmdk -o subformat=twoGbMaxExtentSparse") + &cut("d-s001"), Err("is damaged")),
        (convert("qcow2") + "; truncate -s -1000 d", Err("is damaged")),
        (
            convert("vmdk -o subformat=twoGbMaxExtentSparse") + "; truncate -s -1000 d-s001",
            Err("is damaged"),
        ),
        ("head -c -512 raw >d".to_owned(), Err("has 4193792 bytes, but the configuration says")),
        (convert("vmdk -o subformat=monolithicFlat") + "; sed -i 1d d", whole),
        (
            convert("vmdk -o subformat=twoGbMaxExtentSparse")
                + "; sed -i s/d-s001/d-s001.vmdk/ d; mv d-s001 d-s001.vmdk; touch d-s002.vmdk",
            Err("is incomplete: it does not name"),
        ),
        (
            convert("qcow2") + "; dd if=/dev/zero of=d bs=4k count=1 conv=notrunc; truncate -s 4M d; mv d d.qcow2; sed -i \"s/href='d'/href='d.qcow2'/\" vm.ovf",
            Err("lacks the header of its format"),
        ),
        (
            "cp raw d; printf '\\203\\0\\0\\0\\1\\0\\0\\0\\0\\100' | dd of=d bs=1 seek=450 conv=notrunc".to_owned(),
            Err("but its partition table says 9 MiB"),
        ),
        (format!("cp raw d; {sum}; truncate -s -9 vm.mf"), Err("has a line that is no checksum")),
        ("cp raw d; tar --format=v7 -cf ova vm.ovf d; mv ova vm.ovf".to_owned(), whole),
        ("truncate -s 4M d; tar -Scf ova vm.ovf d; mv ova vm.ovf".to_owned(), Err("has a sparse file")),
        ("cp vm.ovf b.ovf; tar -cf ova vm.ovf b.ovf; mv ova vm.ovf".to_owned(), Err("has both vm.ovf and b.ovf")),
        (format!("{stream}; cp d d.000000000; mv d d.000000001"), Err("has snapshots")),
        (convert("qcow2 -c"), whole),
        (convert("qcow2 -o preallocation=metadata"), whole),
        (
            convert("qcow2 -c") + "; dd if=/dev/zero of=d bs=1 seek=327680 count=64 conv=notrunc",
            Err("cannot be unpacked"),
        ),
        (
            format!("{stream}; {sum}; mv vm.mf other.mf"),
            Err("does not match its checksum in other.mf"),
        ),
        (
            format!("{stream}; {sum}; sed -i 's/(d)/(%64)/' vm.mf"),
            Err("does not match its checksum"),
        ),
        ("qemu-img create -f qcow2 -b raw -F raw d".to_owned(), Err("d.qcow2` in its directory, and give the result as")),
    ] {
        let folder = Folder::new();
        folder.write("raw", &disk);
        folder.write("vm.ovf", ovf("d"));
        folder.run(&script);
        folder.check("@vm.ovf --dry-run", expected);
    }

    let folder = Folder::new();
    folder.write("elsewhere/d", content(4, 8));
    folder.write("vm.ovf", ovf("d"));
    folder.run(&sum);
    folder.check("@vm.ovf @elsewhere/d", Err("does not match its checksum"));
}

#[test]
fn archive_is_read_by_a_relative_path() {
    if !has_qemu() {
        return;
    }

    let folder = Folder::new();
    let disk = content(4, 7);
    folder.write("raw", &disk);
    folder.write("vm.ovf", ovf("d"));
    folder.run("qemu-img convert -f raw -O vmdk raw d; tar -cf vm.ova vm.ovf d");

    // This directory's last part leads back to it only from here.
    let here = std::env::current_dir().unwrap();
    let own = here.file_name().unwrap().to_string_lossy();
    folder.check(
        &format!("../{own}/{}@vm.ova", "../".repeat(here.components().count())),
        Ok(&[&disk]),
    );
}

#[test]
fn doubts_about_a_file_are_reported() {
    let folder = Folder::new();
    folder.write("100.conf", "scsi0: fast:vm-100-disk-0\nunused0: old:vm-100-disk-0");
    folder.write("base", content(2, 1));
    folder.write("old/vm-100-disk-0", content(2, 1));

    for (file, doubt) in
        [("base", "its file has another name"), ("old/vm-100-disk-0", "unused0 has a file")]
    {
        let settings = folder.plan(&format!("@100.conf @{file}")).unwrap().settings;
        assert!(settings.iter().any(|it| it.becomes.starts_with(doubt)), "{settings:#?}");
    }
}

#[test]
fn configuration_in_another_encoding_is_refused_until_it_is_saved_as_utf8() {
    let folder = Folder::new();
    let head =
        b".encoding = \"windows-1252\"\nconfig.version = \"8\"\nmemsize = \"64\"\nannotation = ";

    folder.write("a.vmx", [head, &b"\"\x80\"\n"[..]].concat());
    folder.check("@a.vmx", Err("save it as UTF-8"));

    folder.write("a.vmx", [head, "\"€\"\n".as_bytes()].concat());
    let configuration = Configuration::read(&folder.path("a.vmx")).unwrap().unwrap();
    assert_eq!(configuration.vm.spec.description, "€");
}

#[test]
fn disk_that_qemu_writes_is_refused_and_one_that_is_read_cannot_be_written() {
    if !has_qemu() {
        return;
    }

    let folder = Folder::new();
    folder.write("d", content(4, 1));
    folder.write("vm.ovf", ovf("d"));

    let plan = folder.plan("@vm.ovf").unwrap();
    folder.run("qemu-io -f raw -c quit d 2>&1 | grep -q 'Failed to get \"write\" lock'");
    drop(plan);

    // It has the disk open once it has returned, and ends with its client.
    folder.run("qemu-nbd --fork -f raw -k $PWD/socket d >/dev/null 2>&1");
    let refusal = folder.plan("@vm.ovf").map(drop);
    folder.run("qemu-img info \"nbd+unix://?socket=$PWD/socket\"");
    assert!(refusal.unwrap_err().to_string().contains("is in use"));
}

#[test]
fn options_choose_networks_and_replace_settings() {
    let folder = Folder::new();
    folder.write("d", content(4, 1));
    folder.write("vm.ovf", ovf("d"));
    folder.write("100.conf", "cores: 2\nscsi0: d\nnet0: virtio=BC:24:11:00:00:01,bridge=vmbr0\nnet1: virtio=BC:24:11:00:00:02,bridge=vmbr0,tag=5");

    // The arguments, the NICs, and one line of the dry run.
    for (line, nics, setting) in [
        ("@vm.ovf", "nat ", "NIC: the NIC is on nat instead; add --map-network 'Servers=NETWORK'"),
        (
            "@vm.ovf --map-network=servers=lan --keep-macs",
            "lan 00:50:56:00:00:01",
            "NIC: a NIC on lan",
        ),
        (
            "@vm.ovf --nic=bridge:br0 --keep-macs",
            "bridge:br0 00:50:56:00:00:01",
            "NIC: replaced by --nic",
        ),
        ("@100.conf --vcpus=8", "bridge:vmbr0 ,nat ", "cores: replaced by --vcpus"),
        (
            "@100.conf --map-network=vmbr0=none --map-network=vmbr0.5=dmz --keep-macs",
            "dmz bc:24:11:00:00:02",
            "net0: the NIC is left out",
        ),
        (
            "@100.conf --keep-vlans --map-network=vmbr0=bridge:br0",
            "bridge:br0 ,br0-vlan-5 ",
            "net1: a NIC on VLAN 5 of br0",
        ),
        ("@100.conf --disk-bus=sata", "bridge:vmbr0 ,nat ", "net0 model: it becomes e1000e"),
    ] {
        let plan = folder.plan(line).unwrap();
        let found: Vec<_> =
            plan.spec.nics.iter().map(|nic| format!("{} {}", nic.network, nic.mac)).collect();
        assert_eq!(found.join(","), nics, "{line}");
        assert!(
            plan.settings
                .iter()
                .any(|it| format!("{}: {}", it.key, it.becomes).starts_with(setting)),
            "{line}: {:#?}",
            plan.settings
        );
    }

    folder.check("@100.conf --nic=nat --keep-macs", Err("one --nic for each"));
    folder.check("@100.conf --clock-zone=UTC", Err("spec.time_zone: is only for Windows"));
    folder.check("@100.conf --root-disk=1", Err("the boot disk has 4 MiB"));
}
