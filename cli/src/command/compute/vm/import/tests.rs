//! Tests with a configuration and its disks in a directory.

use std::fs::write;

use clap::Parser;

use super::*;

#[derive(Parser)]
struct Flags {
    #[command(flatten)]
    import: Import,
}

#[test]
fn files_of_all_disks_are_found() {
    let folder = tempfile::tempdir().unwrap();
    let path = |name: &str| folder.path().join(name).display().to_string();
    let one = "name: web\nscsi0: local:100/vm-100-disk-0.qcow2,size=1G\n";
    write(path("100.conf"), one).unwrap();
    write(path("101.conf"), one.replace("100-disk-0.qcow2", "101-disk-0.raw")).unwrap();
    write(path("102.conf"), format!("{one}virtio1: /etc/passwd\n")).unwrap();
    write(path("103.conf"), "scsi0: /etc/passwd\n").unwrap();
    write(path("104.conf"), "cores: 2\nname: 东京\n").unwrap();
    write(path("105.conf"), "cores: 2\n").unwrap();
    for disk in ["vm-100-disk-0.qcow2", "copied.raw", "vm-101-disk-0.qcow2"] {
        write(path(disk), "data").unwrap();
    }
    // The arguments, and the expected file of the last disk or the error.
    let table: [(&[&str], Result<&str, &str>); 13] = [
        (&["100.conf"], Ok("vm-100-disk-0.qcow2")),
        (&["100.conf", "copied.raw"], Ok("copied.raw")),
        (&["101.conf", "copied.raw", "vm-101-disk-0.qcow2"], Ok("vm-101-disk-0.qcow2")),
        (&["100.conf", "a.raw", "b.raw"], Err("none of the files is the disk scsi0")),
        (&["101.conf"], Err("`pvesm path local:100/vm-101-disk-0.raw` shows")),
        (&["102.conf"], Err("virtio1 (/etc/passwd) is not beside")),
        (&["102.conf", "copied.raw", "vm-100-disk-0.qcow2"], Ok("copied.raw")),
        (&["102.conf", "copied.raw"], Err("or add --boot-disk-only")),
        (&["102.conf", "--boot-disk-only"], Ok("vm-100-disk-0.qcow2")),
        (&["103.conf"], Err("(/etc/passwd) is not beside")),
        (&["104.conf"], Err("choose one with --name")),
        (&["105.conf"], Err("has no disk with data")),
        (&["none.conf"], Err("cannot read")),
    ];
    for (arguments, expected) in table {
        let arguments = arguments.iter().map(|argument| match argument.starts_with("--") {
            true => (*argument).to_owned(),
            false => path(argument),
        });
        let import =
            Flags::parse_from(std::iter::once("import".to_owned()).chain(arguments)).import;
        let found = ImportPlan::of(&import).and_then(|plan| Ok(plan.sources?.pop().unwrap()));
        match (found, expected) {
            (Ok(found), Ok(expected)) => assert_eq!(found.from, path(expected)),
            (Ok(found), Err(expected)) => panic!("{}, not {expected}", found.from),
            (Err(error), expected) => {
                let message = format!("{error:#}");
                assert!(message.contains(expected.unwrap_err()), "{message}");
            }
        }
    }
}

#[test]
fn options_replace_settings_in_the_list() {
    let file = tempfile::NamedTempFile::new().unwrap();
    write(&file, "name: web\ncores: 2\nmemory: 512\nnet0: virtio,bridge=vmbr0\n").unwrap();
    let line = ["import", file.path().to_str().unwrap(), "--vcpus=8", "--nic=bridge:br_lan"];
    let plan = ImportPlan::of(&Flags::parse_from(line).import).unwrap();
    let rows = plan.machine.settings.iter().map(|it| format!("{}: {}", it.key, it.becomes));
    let expected = [
        "cores: replaced by --vcpus",
        "net0: replaced by --nic",
        "name: name web",
        "memory: memory 512 MiB",
        "--vcpus: vcpus 8",
        "--nic: nic bridge:br_lan",
    ];
    assert_eq!(rows.collect::<Vec<_>>(), expected);
}
