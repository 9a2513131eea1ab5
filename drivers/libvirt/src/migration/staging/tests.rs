//! A source's layers go to a target's `Staging` without libvirt. The files are made and compared by `qemu-img`.

use std::process::Command;

use super::*;
use crate::{
    disk::qcow2,
    migration::{layers::LayerTransfer, mailbox::TransferState},
};

const ROOT_DISK: &str = "bodies/1/root.qcow2";
const VOLUME: &str = "volumes/2/disk.qcow2";
const TOP: Layer = Layer::from_u64(9);

/// Two state directories. The source's root disk is `image ◄─ 0 ◄─ 9` with the side branch 4, and the guest does not
/// write its volume.
struct Hosts {
    source: tempfile::TempDir,
    target: tempfile::TempDir,
}

/// A fault at the second chunk of a transfer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Fault {
    None,
    Disconnect,
    FlippedBit,
    TargetRestart,
    /// The source believes that the chunk was stored.
    Dropped,
    SourceWritten,
}

fn run(directory: &Path, line: &str) {
    let mut command = Command::new("sh");
    command.args(["-ec", line]).current_dir(directory);
    disk::run_command(command).unwrap();
}

impl Hosts {
    fn new() -> Hosts {
        let hosts = [(); 2].map(|()| tempfile::tempdir().unwrap());
        for host in &hosts {
            run(host.path(), "mkdir -p bodies/1 volumes/2; yes | head -c 1M >image");
        }
        let [source, target] = hosts;
        run(
            source.path(),
            "create() { qemu-img create -q -f qcow2 \"$@\" 64M; }
             create -F raw -b \"$PWD/image\" bodies/1/root.qcow2
             create volumes/2/disk.qcow2
             cd bodies/1
             qemu-io -t unsafe -c 'write -P 1 4k 20M' root.qcow2
             create -F qcow2 -b root.qcow2 root.4.qcow2
             qemu-io -t unsafe -c 'write -P 2 1M 1M' -c 'write -z 0 64k' root.4.qcow2
             create -F qcow2 -b root.qcow2 root.9.qcow2
             truncate -s 40M root.qcow2",
        );
        run(target.path(), "echo stale | tee bodies/1/root.12.qcow2 volumes/2/disk.qcow2");
        Hosts { source, target }
    }

    fn staging(&self) -> Staging {
        let root = self.target.path().to_owned();
        let image = BackingFile { path: root.join("image"), format: "raw".to_owned() };
        let (all, required) = (vec![ROOT_DISK.into(), VOLUME.into()], vec![VOLUME.into()]);
        let expected = ExpectedDisks { fence: 1, all, required, image: Some(image) };
        Staging { directory: root.join("layers"), root, expected }
    }

    /// Runs a session. Returns the reused bytes.
    fn send(&self, staging: &Staging, fault: Fault) -> Result<u64, DriverError> {
        let mut transfer = LayerTransfer::default();
        transfer.add(self.source.path(), ROOT_DISK.as_ref(), Some(TOP))?;
        transfer.add(self.source.path(), VOLUME.as_ref(), None)?;
        let mut session = None;
        transfer.send(1, &TransferState::new(), |request, payload| {
            let mut payload = payload.to_vec();
            match if request.id.number == 3 { fault } else { Fault::None } {
                Fault::None => {}
                Fault::Disconnect => return Err(transient("disconnected")),
                Fault::FlippedBit => payload[7] ^= 1,
                Fault::TargetRestart => session = None,
                Fault::Dropped => return Ok(Reply::Done),
                Fault::SourceWritten => self.write_first_layer(0),
            }
            staging.execute(&mut session, request.clone(), |data| {
                data.copy_from_slice(&payload);
                Ok(())
            })
        })
    }

    /// Changes the first layer at this offset, MiB, as a merge does.
    fn write_first_layer(&self, offset_mib: u32) {
        let write = format!("qemu-io -t unsafe -c 'write -P 0 {offset_mib}M 1M' {ROOT_DISK}");
        run(self.source.path(), &write);
    }

    fn assert_equal(&self) {
        let (source, target) = (self.source.path(), self.target.path());
        for file in [ROOT_DISK, "bodies/1/root.4.qcow2", "bodies/1/root.9.qcow2", VOLUME] {
            run(source, &format!("qemu-img compare {file} {}/{file}", target.display()));
        }
        let disk = Disk::from_first_file(target.join(ROOT_DISK));
        assert!(disk.stack().unwrap().layers().map(Layer::as_u64).eq([0, 4, 9]));
        let backing = |file| qcow2::backing_file(&File::open(target.join(file)).unwrap()).unwrap();
        assert_eq!((backing(ROOT_DISK), backing(VOLUME)), (Some(target.join("image")), None));
    }
}

#[test]
fn failed_session_installs_nothing_and_the_next_one_resumes() {
    const CHUNK: u64 = CHUNK_BYTES as u64;
    let check = |fault: Fault, reason: &str, reused: std::ops::RangeInclusive<u64>| {
        let hosts = Hosts::new();
        let staging = hosts.staging();
        let error = hosts.send(&staging, fault).unwrap_err();
        assert!(error.message.contains(reason), "{fault:?}: {error}");
        let disk = Disk::from_first_file(hosts.target.path().join(ROOT_DISK));
        assert_eq!(disk.stack().unwrap().top(), None, "{fault:?}");
        let reused_bytes = hosts.send(&staging, Fault::None).unwrap();
        assert!(reused.contains(&reused_bytes), "{fault:?}: {reused_bytes}");
        hosts.assert_equal();
    };
    check(Fault::Disconnect, "disconnected", CHUNK..=CHUNK);
    check(Fault::FlippedBit, "damaged", CHUNK..=CHUNK);
    check(Fault::TargetRestart, "interrupted", CHUNK..=CHUNK);
    check(Fault::Dropped, "out of order", CHUNK..=CHUNK);
    check(Fault::SourceWritten, "changed while it was sent", CHUNK..=2 * CHUNK);
}

#[test]
fn changed_layers_are_sent_again_and_other_hard_links_keep_their_content() {
    let hosts = Hosts::new();
    let staging = hosts.staging();
    assert_eq!(hosts.send(&staging, Fault::None).unwrap(), 0);
    let first = hosts.target.path().join(ROOT_DISK);
    assert!(first.metadata().unwrap().blocks() * 512 < 24 << 20, "the hole was filled");
    hosts.write_first_layer(18);
    assert!(hosts.send(&staging, Fault::None).unwrap() > 0);
    hosts.assert_equal();

    let orphan = hosts.target.path().join("orphan");
    std::fs::hard_link(&first, &orphan).unwrap();
    let before = std::fs::read(&orphan).unwrap();
    hosts.write_first_layer(2);
    hosts.send(&staging, Fault::None).unwrap();
    hosts.assert_equal();
    assert!(std::fs::read(&orphan).unwrap() == before);
}

#[test]
fn unexpected_disks_are_refused() {
    let hosts = Hosts::new();
    let check = |change: fn(&mut ExpectedDisks), reason: &str| {
        let mut staging = hosts.staging();
        change(&mut staging.expected);
        let error = hosts.send(&staging, Fault::None).unwrap_err();
        assert!(error.message.contains(reason), "{error}");
        assert!(hosts.target.path().join("bodies/1/root.12.qcow2").exists());
    };
    check(|it| it.fence = 2, "another migration");
    check(|it| it.all.truncate(1), "has no disk");
    check(|it| it.required.push("volumes/3/disk.qcow2".into()), "lacks the volume");
    check(|it| it.image = None, "not the VM's image");
}
