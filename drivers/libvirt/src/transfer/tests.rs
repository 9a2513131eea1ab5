//! Transfers between two directories, with real qcow2 files. `qemu-img compare` checks the result.

use std::{process::Command, sync::Arc};

use domain::{
    Fence,
    disk::Layer,
    id::Digest,
    image::{File, Image},
    vm::{Firmware, VmSpec},
};

use super::{message::Cursor, *};
use crate::{disk, disk::layer::LayeredDisk};

/// A root disk of 16 MiB in `from`, on an image of 4 MiB, and its replica in `to`.
struct Fixture {
    directory: tempfile::TempDir,
    launch: LaunchSpec,
}

fn update(since: u64, until: u64) -> Transfer {
    let [since, until] = [since, until].map(Layer::from_u64);
    Transfer { since, until, goal: until, replica: Some(1), volume: None, reuse: false }
}

impl Fixture {
    fn new() -> Option<Fixture> {
        Command::new("qemu-nbd").arg("--version").output().ok()?;
        let directory = tempfile::tempdir().unwrap();
        let (image, sha256) = (directory.path().join("image"), Digest::sha256(b"image"));
        std::fs::write(&image, vec![0xee; 4 << 20]).unwrap();
        std::fs::create_dir(directory.path().join("from")).unwrap();
        let mut launch = drivers::conformance::launch_spec(1, Fence::new(1, 1));
        let files = vec![File { kind: FileKind::Raw, sha256, size_bytes: 4 << 20 }];
        launch.image = Arc::new(Image { files, ..Image::clone(&launch.image) });
        let spec = VmSpec::clone(&launch.spec);
        launch.spec = Arc::new(VmSpec { disks: Vec::new(), firmware: Firmware::Uefi, ..spec });
        launch.image_paths = [(sha256, image.clone())].into();
        let fixture = Fixture { directory, launch };
        fixture.qemu_img(&format!(
            "create -f qcow2 -F raw -b {} from/root.qcow2 16M",
            image.display()
        ));
        Some(fixture)
    }

    fn path(&self, name: &str) -> PathBuf {
        self.directory.path().join(name)
    }

    fn disk(&self, side: &str) -> LayeredDisk {
        LayeredDisk::from_first_file(self.path(side).join("root.qcow2"))
    }

    #[track_caller]
    fn qemu_img(&self, arguments: &str) {
        let mut command = Command::new("qemu-img");
        command.args(arguments.split(' ')).current_dir(self.directory.path());
        assert_eq!(disk::run_command(command), Ok(()), "{arguments}");
    }

    /// Runs commands of `qemu-io` on the source's top layer.
    fn write(&self, commands: &str) {
        let mut command = Command::new("qemu-io");
        command.args(commands.split("; ").flat_map(|it| ["-c", it]));
        command.arg(self.disk("from").top_file().unwrap());
        disk::run_command(command).unwrap();
    }

    fn add_layer(&self, side: &str, layer: u64, backing: u64) {
        let [layer, backing] = [layer, backing].map(|it| self.disk(side).name(Layer::from_u64(it)));
        self.qemu_img(&format!("create -f qcow2 -F qcow2 -b {backing} {side}/{layer}"));
    }

    fn receiver(&self, transfer: Transfer) -> Receiver<'_> {
        let (directory, sockets) = (self.path("to"), self.path("nbd"));
        let orphans = self.path("orphans");
        Receiver { launch: &self.launch, transfer, directory, sockets, orphans, writer: None }
    }

    fn promote(&self, layer: u64) {
        receive::reset_to(&[self.disk("to")], &self.path("to"), Layer::from_u64(layer)).unwrap();
    }

    /// Sends at most `chunks` chunks, each twice, and then kills both sides. Returns their size.
    fn send(&self, transfer: Transfer, chunks: usize) -> Result<usize, DriverError> {
        let (mut receiver, mut bytes) = (self.receiver(transfer), 0);
        let mut next = receiver.receive(&[])?;
        let disk = disk::own_disks(&self.launch, &self.path("from")).remove(0);
        let states = States::for_replica(transfer, domain::disk::DiskId::Root);
        let mut differences = states.open(
            &self.launch,
            (&store::layers::Layers::default(), &disk.to_disk()),
            &self.path("nbd"),
        )?;
        let firmware = std::fs::read(self.path("from/uefi.nvram")).ok();
        for _ in 0..chunks {
            let chunk = match &next {
                None => break,
                Some(cursor @ Cursor { disk: 0, offset, .. }) => {
                    send::chunk(differences.read(*offset, send::CHUNK_BYTES)?, transfer, cursor)?
                }
                Some(cursor) => send::firmware_chunk(firmware.clone(), transfer, cursor)?,
            };
            bytes += chunk.len();
            next = receiver.receive(&chunk)?;
            assert_eq!(receiver.receive(&chunk)?, next);
        }
        Ok(bytes)
    }

    /// Checks that both sides have the same content below a layer.
    #[track_caller]
    fn check_equal(&self, layer: u64) {
        let [from, to] = ["from", "to"].map(|side| {
            let disk = self.disk(side);
            disk.file(receive::base_layer(&disk, Layer::from_u64(layer)).unwrap())
        });
        self.qemu_img(&format!("compare {} {}", from.display(), to.display()));
    }

    /// Completes an update, which must send this much data and at most 1 KiB more.
    #[track_caller]
    fn check_update(&self, since: u64, until: u64, kib: usize) {
        assert_eq!(self.send(update(since, until), 99).unwrap() >> 10, kib);
        self.check_equal(until);
    }
}

#[test]
fn only_changed_blocks_are_sent_and_the_chain_stays_short() {
    let Some(fixture) = Fixture::new() else { return };
    let rounds = [
        ("write -P 1 3M 5M", 5 << 10),
        ("flush", 0),
        ("write -P 2 4k 4k; write -P 2 1M 4k; write -P 2 16380k 4k", 12),
        ("write -P 1 4M 1M", 0),
        ("write -z -u 0 2M; write -z 5M 4k; write -z -u 9M 7M", 0),
        ("truncate 1G; write -P 3 1023M 1M; write -P 3 32764k 8k", 1_032),
        ("write -c -P 4 600M 64k", 64),
    ];
    for (layer, (commands, kib)) in (0..).zip(rounds) {
        fixture.write(commands);
        fixture.add_layer("from", layer + 1, layer);
        fixture.check_update(layer, layer + 1, kib);
        assert!(fixture.disk("to").stack().unwrap().layers().count() <= 3);
    }
}

#[test]
fn rollback_sends_the_differences_and_snapshots_are_kept() {
    let Some(mut fixture) = Fixture::new() else { return };
    fixture.launch.disks.kept_layers = vec![Layer::from_u64(2)];
    fixture.write("write -P 1 0 1M");
    fixture.add_layer("from", 2, 0);
    fixture.check_update(0, 2, 1_024);
    fixture.write("write -P 2 0 8k; write -P 2 8M 1M");
    fixture.add_layer("from", 4, 2);
    fixture.check_update(2, 4, 1_032);
    fixture.add_layer("from", 5, 0);
    fixture.add_layer("from", 6, 5);
    fixture.check_update(4, 6, 8);
    fixture.add_layer("from", 8, 6);
    fixture.check_update(6, 8, 0);
    fixture.check_equal(2);
}

#[test]
fn disk_that_shrinks_and_grows_again_shows_no_old_data() {
    // The second case keeps a snapshot of the large disk.
    for kept in [vec![], vec![4]] {
        let Some(mut fixture) = Fixture::new() else { return };
        fixture.launch.disks.kept_layers = kept.into_iter().map(Layer::from_u64).collect();
        fixture.add_layer("from", 2, 0);
        fixture.write("truncate 32M; write -P 1 20M 1M");
        fixture.add_layer("from", 4, 2);
        fixture.check_update(0, 4, 1_024);
        fixture.add_layer("from", 5, 0);
        let mut since = 4;
        let rounds =
            [(6, "flush"), (8, "flush"), (10, "truncate 32M"), (12, "flush"), (14, "flush")];
        for (layer, commands) in rounds {
            fixture.write(commands);
            fixture.add_layer("from", layer, since.max(5));
            fixture.check_update(since, layer, 0);
            since = layer;
        }
    }
}

#[test]
fn first_copy_takes_only_equal_blocks_from_orphaned_disks_and_never_changes_them() {
    // A command of `qemu-io` for the orphan, whether it may be used, and the KiB that are sent.
    for (commands, reuse, kib) in [
        ("flush", true, 64..96),
        ("write -P 9 5M 4k; write -z 7M 1M; write -P 9 12M 1M", true, 1_152..1_184),
        ("write -P 9 0 16M", true, 6_144..6_176),
        ("flush", false, 6_144..6_145),
    ] {
        let Some(fixture) = Fixture::new() else { return };
        fixture.write("write -P 1 4M 6M");
        let orphan = format!("orphans/{}.7", fixture.launch.vm);
        std::fs::create_dir_all(fixture.path(&orphan)).unwrap();
        let file = fixture.disk(&orphan).first;
        std::fs::copy(fixture.disk("from").first, &file).unwrap();
        let mut change = Command::new("qemu-io");
        change.args(commands.split("; ").flat_map(|it| ["-c", it])).arg(&file);
        disk::run_command(change).unwrap();
        fixture.write("write -P 2 9M 4k");
        fixture.add_layer("from", 2, 0);

        let (before, transfer) =
            (std::fs::read(&file).unwrap(), Transfer { reuse, ..update(0, 2) });
        let sent = fixture.send(transfer, 99).unwrap() >> 10;
        assert!(kib.contains(&sent), "{commands}: {sent} KiB");
        assert!(std::fs::read(&file).unwrap() == before);
        std::fs::remove_dir_all(fixture.path("orphans")).unwrap();
        fixture.check_equal(2);
    }
}

#[test]
fn disks_without_a_backing_image_are_sent_in_any_layout() {
    for options in ["compat=0.10", "cluster_size=512", "cluster_size=2M", "extended_l2=on"] {
        let Some(fixture) = Fixture::new() else { return };
        fixture.qemu_img(&format!("create -f qcow2 -o {options} from/root.qcow2 40M"));
        fixture.write("write -P 1 1M 3M; write -P 2 39M 4k");
        fixture.add_layer("from", 2, 0);
        fixture.check_update(0, 2, 3_076);
    }
}

#[test]
fn interrupted_update_keeps_the_previous_checkpoint_and_resumes() {
    // The chunks before the interruption, and the MiB that are still missing. Every second chunk is synced.
    for (chunks, missing_mib) in [(0, 7), (1, 7), (2, 3), (3, 3), (4, 0), (5, 0)] {
        let Some(fixture) = Fixture::new() else { return };
        fixture.write("write -P 1 0 1M");
        fixture.add_layer("from", 2, 0);
        fixture.check_update(0, 2, 1_024);
        fixture.write("write -P 2 0 7M");
        fixture.add_layer("from", 4, 2);
        fixture.send(update(2, 4), chunks).unwrap();
        fixture.check_equal(2);
        fixture.check_update(2, 4, missing_mib << 10);

        // The log has not recorded that update, so the next one has the same base.
        fixture.write("write -P 1 0 1M");
        fixture.add_layer("from", 6, 4);
        fixture.send(update(2, 6), chunks).unwrap();
        assert_eq!(fixture.send(update(0, 2), 99).unwrap_err().kind, ErrorKind::Fenced);
        fixture.promote(2);
        // A guest may use the disks now, so a delayed update changes nothing.
        for late in [update(0, 2), update(2, 6)] {
            assert_eq!(fixture.send(late, 99).unwrap_err().kind, ErrorKind::NotFound);
        }
        fixture.qemu_img("compare from/root.qcow2 to/root.2.qcow2");
        assert_eq!(fixture.disk("to").stack().unwrap().layers().count(), 2);
    }
}

#[test]
fn rescue_fills_the_side_branch_and_leaves_both_guests_disks_alone() {
    let Some(fixture) = Fixture::new() else { return };
    fixture.add_layer("from", 2, 0);
    fixture.check_update(0, 2, 0);
    fixture.write("write -P 2 0 1M");
    fixture.promote(2);
    fixture.add_layer("to", 8, 2);
    fixture.add_layer("to", 9, 0);
    assert_eq!(fixture.send(Transfer { replica: None, ..update(2, 8) }, 99).unwrap() >> 10, 1_024);
    fixture.qemu_img("compare from/root.2.qcow2 to/root.8.qcow2");
    fixture.qemu_img("compare from/root.qcow2 to/root.9.qcow2");
}

#[test]
fn uefi_variables_are_sent_when_they_have_changed() {
    let Some(fixture) = Fixture::new() else { return };
    for (layer, (byte, kib)) in (0..).zip([(1, 8), (1, 0), (2, 8)]) {
        std::fs::write(fixture.path("from/uefi.nvram"), [byte; 8 << 10]).unwrap();
        fixture.add_layer("from", layer + 1, layer);
        fixture.check_update(layer, layer + 1, kib);
        assert_eq!(std::fs::read(fixture.path("to/uefi.nvram")).unwrap(), [byte; 8 << 10]);
    }
}

#[test]
fn missing_layers_and_invalid_chunks_are_refused() {
    let Some(fixture) = Fixture::new() else { return };
    let kind = |transfer| fixture.send(transfer, 99).unwrap_err().kind;
    assert_eq!([kind(update(2, 4)), kind(update(0, 2))], [ErrorKind::NotFound; 2]);
    let extents = vec![message::Extent(0, 512, false)];
    let chunk = message::Chunk {
        transfer: update(0, 2),
        disk: 0,
        offset: 0,
        end: 512,
        size: 1 << 20,
        extents,
        digests: BTreeMap::new(),
    };
    let outside =
        message::Chunk { extents: vec![message::Extent(512, 512, true)], ..chunk.clone() };
    let too_long = message::Chunk { extents: Vec::new(), end: 2 << 20, ..chunk.clone() };
    let chunks = [chunk, outside, too_long].map(|it| message::encode(&it, &[1]).unwrap());
    for invalid in [b"{}\n".to_vec(), b"x".to_vec()].into_iter().chain(chunks) {
        let refused = fixture.receiver(update(0, 2)).receive(&invalid).unwrap_err();
        assert_eq!(refused.kind, ErrorKind::Protocol);
    }
}
