//! A wrapper for QEMU. Each QEMU process itself records, in a file on its host, when its guest starts and stops
//! running. So no process that a test may kill is involved.

use std::{
    fs::Permissions,
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
};

use anyhow::{Context, Result};

use crate::programs;

/// The name that libvirtd looks for in its PATH.
const PROGRAM: &str = "qemu-system-x86_64";

/// The wrapper's directory, in each daemon's own `/etc/libvirt`. It is the same on every host, since the emulator's
/// path migrates with a guest.
pub(crate) const DIRECTORY: &str = "/etc/libvirt/bin";

/// The directory of the records, as QEMU sees it.
const RECORDS: &str = "/var/log/libvirt/witness";

/// The wrapper execs the real QEMU, so its pid is the one that libvirt knows. A record's name is unique in the lab: VM,
/// pid and start time, since pids are reused.
///
/// A guest with `g.witness=1` on its kernel command line gets an extra disk, which is the same unlocked file on every
/// host. Its PCI address is fixed, far above those that libvirt assigns.
///
/// A guest with `g.unaligned=1` or a CD drive gets 8 KiB more memory. Without KVM, QEMU 7.2 misses some writes during a
/// migration if the size is a multiple of 256 KiB: it then clears dirty bits by words, and does not reset the CPU's TLB.
///
/// If a test has put `preload.so` there, each guest's QEMU loads that library.
const SCRIPT: &str = r#"#!/bin/sh
before= vm= ledger= unaligned= bytes=
for word; do
    case $before in
        -uuid) vm=$word ;;
        -append)
            case " $word " in *" g.witness=1 "*) ledger=yes ;; esac
            case " $word " in *" g.unaligned=1 "*) unaligned=yes ;; esac ;;
        -device) case $word in *ua-cdrom-0*) unaligned=yes ;; esac ;;
        -object) case $word in *'"pc.ram","size":'*) bytes=${word##*:} bytes=$((${bytes%\}} + 8192)) ;; esac ;;
    esac
    before=$word
done
# libvirt probes QEMU's capabilities.
[ -n "$vm" ] || exec "@REAL@" "$@"
[ -z "$unaligned" ] || for word; do
    shift
    case $before$word in
        -m[0-9]* | -msize=*) word=${bytes}B ;;
        -object*'"pc.ram","size":'*) word="${word%:*}:$bytes}" ;;
    esac
    set -- "$@" "$word"
    before=$word
done
if [ -n "$ledger" ]; then
    [ -e "@LEDGERS@/$vm" ] || truncate -s @SIZE@ "@LEDGERS@/$vm"
    set -- "$@" \
        -blockdev "driver=file,node-name=ledger,filename=@LEDGERS@/$vm,locking=off" \
        -device virtio-blk-pci,drive=ledger,serial=ledger,bus=pcie.0,addr=0x10,share-rw=on
fi
[ ! -e /etc/libvirt/preload.so ] || export LD_PRELOAD=/etc/libvirt/preload.so
exec "@REAL@" -trace vm_state_notify -D "@RECORDS@/$vm.$$.$(date +%s%N)" "$@"
"#;

/// The size of a guest's ledger, the extra disk to which it writes a running counter. Enough for any test.
const LEDGER_BYTES: u64 = 32 << 20;

/// Installs the wrapper for the libvirtd in `directory`. Guests' ledgers are stored in `ledgers`.
pub(crate) fn install(directory: &Path, ledgers: &Path) -> Result<()> {
    let real = programs::find(PROGRAM).with_context(|| format!("there is no {PROGRAM}"))?;
    for shared_directory in [&*records_directory(directory), ledgers] {
        std::fs::create_dir_all(shared_directory)?;
        // QEMU writes there as its own user.
        std::fs::set_permissions(shared_directory, Permissions::from_mode(0o1777))?;
    }
    let script = SCRIPT
        .replace("@REAL@", &real.display().to_string())
        .replace("@RECORDS@", RECORDS)
        .replace("@LEDGERS@", &ledgers.display().to_string())
        .replace("@SIZE@", &LEDGER_BYTES.to_string());
    let bin = directory.join("etc/bin");
    std::fs::create_dir_all(&bin)?;
    let program = bin.join(PROGRAM);
    std::fs::write(&program, script)?;
    Ok(std::fs::set_permissions(&program, Permissions::from_mode(0o755))?)
}

/// Returns the directory with the records of a host's guests.
pub(crate) fn records_directory(directory: &Path) -> PathBuf {
    directory.join("log/witness")
}

/// Returns the file in which the reaper records when a host's processes had exited.
pub(crate) fn exits_file(directory: &Path) -> PathBuf {
    directory.join("log/ends")
}
