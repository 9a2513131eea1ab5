//! Row 17: disks of real guests. Measures the write stall during a snapshot, the write speed with many layers, and the
//! time to clone. The baseline is the same guest under `virsh`, on a plain qcow2 file.

use std::{
    path::{Path, PathBuf},
    process::Command,
    time::Instant,
};

use anyhow::{Context, Result, ensure};
use lab::{Cluster, ClusterOptions, Guest, Hosts};

use crate::{
    baseline_guest::{BaselineGuest, DOMAIN_NAME, await_up},
    guest_shell::GuestShell,
    results::{Results, Target},
    test_bed::RunConfig,
};

/// Size of the guest's disk. Little of it is written.
pub(super) const DISK_MIB: u32 = 10 * 1024;
/// The numbers of layers to measure.
const LAYERS: [usize; 3] = [1, 8, 31];

/// Measures the row, if this machine can run guests.
pub(crate) async fn measure(
    config: &RunConfig,
    programs: &Path,
    results: &mut Results,
) -> Result<()> {
    if let Err(reason) = lab::is_possible() {
        println!("17  is not measured: {reason}");
        return Ok(());
    }
    let guest = Guest::build(programs)?;
    let cluster = Cluster::start(ClusterOptions::new(1, Hosts::Real, programs.to_owned()), |_| ());
    let cluster = cluster.await?;
    guest.import(&cluster, "tiny")?;
    let disk = format!("{DISK_MIB}M");
    let vm = ["vm", "create", "db", "--image", "tiny", "--memory", "96M", "--disk", &disk];
    cluster.novacron(0, &[&vm[..], &["--cmdline", "g.tick=0", "--nic", "none"]].concat())?;
    let shown = cluster.novacron(0, &["vm", "get", "db", "-o", "json"])?;
    let shown: serde_json::Value = serde_json::from_str(&shown)?;
    let id = shown["id"].as_str().context("the VM has no id")?;
    let directory = cluster.instance_directory(0, id);
    await_up(&directory.join("console.log"), Instant::now()).await?;
    let baseline = BaselineGuest::from_model(&cluster, 0, id)?;
    create_plain_disk(&baseline.file("disk-0.qcow2"))?;
    baseline.boot(&cluster, 0).await?;
    let ours = GuestShell::of(&cluster, id, |name| directory.join(name))?;
    let theirs = GuestShell::of(&cluster, &baseline.id, |name| PathBuf::from(baseline.file(name)))?;

    let (mut stalls, mut baseline_values) = (Vec::new(), Vec::new());
    for round in 0..config.guest_rounds {
        let name = format!("s{round}");
        let snapshot = || cluster.novacron(0, &["snapshot", "create", "db", &name]);
        stalls.push(ours.longest_write_stall(snapshot)?);
        cluster.novacron(0, &["snapshot", "delete", "db", &name])?;
        let arguments = ["snapshot-create-as", DOMAIN_NAME, &name, "--disk-only", "--no-metadata"];
        baseline_values.push(theirs.longest_write_stall(|| cluster.virsh(0, &arguments))?);
    }
    let case = "a snapshot while the guest writes";
    let (values, target) = ((stalls, baseline_values), Target::TimesAtMost(1.0));
    results.add_with_baseline(17, case, "ms without a write", values, "virsh", target);

    let (mut layers, mut range) = (1, 0);
    for wanted in LAYERS {
        while layers < wanted {
            ours.write(0)?;
            cluster.novacron(0, &["snapshot", "create", "db", &format!("l{layers}")])?;
            layers += 1;
        }
        let (mut rates, mut baseline_values) = (Vec::new(), Vec::new());
        for _ in 0..config.rounds {
            // Always write to a range that is unallocated in the file or the top layer.
            range += 1;
            rates.push(ours.write(range)?);
            baseline_values.push(theirs.write(range)?);
        }
        let case = format!("writes with {wanted} layers");
        let (values, target) = ((rates, baseline_values), Target::TimesAtLeast(0.9));
        results.add_with_baseline(17, &case, "MiB/s", values, "plain qcow2", target);
    }

    let mut took = Vec::new();
    for round in 0..config.guest_rounds {
        let name = format!("clone-{round}");
        let begun = Instant::now();
        cluster.novacron(0, &["vm", "create", &name, "--from", "db/l1"])?;
        took.push(begun.elapsed().as_secs_f64());
        cluster.novacron(0, &["vm", "delete", &name])?;
    }
    results.add(17, "a clone of 10 GiB, until its guest starts", "s", took, Target::AtMost(1.0));
    baseline.delete(&cluster, 0)
}

/// Creates an empty qcow2 disk without a backing file.
pub(super) fn create_plain_disk(file: &str) -> Result<()> {
    let mut image = Command::new("qemu-img");
    let command = image.args(["create", "-q", "-f", "qcow2", file, &format!("{DISK_MIB}M")]);
    ensure!(command.status()?.success(), "qemu-img cannot create a disk");
    Ok(())
}
