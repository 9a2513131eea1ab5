//! Faults that need the CPUs or the load of real servers, with the libvirt and QEMU of Debian 12 (`h1`) and 13 (`h2`).

use std::process::Command;

use eventually::blocking::eventually;
use novacron_lab::{Cluster, ClusterOptions, Hosts};

use super::real::type_at_console;
use crate::{
    harness::{guest, programs, start},
    ticking_guest::can_run,
};

/// The features of every Xeon since Skylake, by QEMU's names.
const XEON: &str = "3dnowprefetch abm adx aes apic arat avx avx2 avx512bw avx512cd avx512dq avx512f avx512vl bmi1 bmi2 \
    clflush clflushopt clwb cmov cx16 cx8 de erms f16c fma fpu fsgsbase fxsr hypervisor invpcid lahf-lm lm mca mce mmx \
    movbe msr mtrr nx pae pat pcid pclmulqdq pdpe1gb pge pku pni popcnt pse pse36 rdrand rdseed rdtscp sep smap smep \
    spec-ctrl sse sse2 sse4.1 sse4.2 ssse3 syscall tsc tsc-deadline vme x2apic xgetbv1 xsave xsavec xsaveopt";
const SINCE_CASCADE_LAKE: &str =
    "arch-capabilities avx512vnni ibrs-all mds-no rdctl-no skip-l1dfl-vmentry ssbd stibp";
const SINCE_ICE_LAKE: &str =
    "avx512-vpopcntdq avx512bitalg avx512vbmi avx512vbmi2 gfni la57 umip vaes vpclmulqdq wbnoinvd";

const UP_TO_CASCADE_LAKE: &str = "qemu64 Nehalem Westmere SandyBridge IvyBridge Haswell-noTSX Haswell-noTSX-IBRS \
    Broadwell-noTSX Broadwell-noTSX-IBRS Skylake-Client-noTSX-IBRS Skylake-Server-noTSX-IBRS Cascadelake-Server-noTSX";

/// A CPU as QEMU reports it under KVM.
#[derive(Clone, Copy)]
struct ServerCpu {
    features: &'static [&'static str],
    usable_models: &'static [&'static str],
}

/// The last generation with MPX.
const XEON_4214R: ServerCpu = ServerCpu {
    features: &[XEON, SINCE_CASCADE_LAKE, "mpx"],
    usable_models: &[UP_TO_CASCADE_LAKE],
};
const XEON_6530: ServerCpu = ServerCpu {
    features: &[XEON, SINCE_CASCADE_LAKE, SINCE_ICE_LAKE, "md-clear"],
    usable_models: &[UP_TO_CASCADE_LAKE, "Icelake-Server-noTSX"],
};
const XEON_6530_WITH_OTHER_MICROCODE: ServerCpu =
    ServerCpu { features: &[XEON, SINCE_CASCADE_LAKE, SINCE_ICE_LAKE], ..XEON_6530 };

impl ServerCpu {
    /// Rewrites libvirt's cache of QEMU's capabilities, which has one element on each line.
    fn put_into(&self, cache: &str) -> String {
        let has = |lists: &[&str], name: &str| {
            lists.iter().flat_map(|list| list.split(' ')).any(|word| word == name)
        };

        let lines = cache.lines().map(str::trim).filter(|line| !line.starts_with("<blocker"));
        let edit = |line: &str| {
            let name = line
                .split_once(" name='")
                .and_then(|(_, rest)| rest.split('\'').next())
                .unwrap_or_default();
            if line.starts_with("<property name='vendor'") {
                "<property name='vendor' type='string' value='GenuineIntel'/>".to_owned()
            } else if line.starts_with("<property") && line.contains("type='boolean'") {
                format!(
                    "<property name='{name}' type='boolean' value='{}' migratable='yes'/>",
                    has(self.features, name)
                )
            } else if line.starts_with("<cpu ") && has(self.usable_models, name) {
                line.replace("usable='no'", "usable='yes'")
            } else if line.starts_with("<cpu ") {
                line.replace("usable='yes'", "usable='no'")
            } else {
                line.to_owned()
            }
        };
        lines.map(edit).collect::<Vec<_>>().join("\n")
    }
}

async fn both_releases() -> Cluster {
    start(ClusterOptions {
        debian_13_host: Some(1),
        ..ClusterOptions::new(2, Hosts::Real, programs())
    })
    .await
}

#[track_caller]
fn run(cluster: &Cluster, line: &str) -> String {
    println!("novacron {line}");
    cluster.novacron(0, &line.split(' ').collect::<Vec<_>>()).unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn guest_starts_on_recent_xeons_that_differ() {
    if !can_run("the CPUs of servers") {
        return;
    }

    for (cpus, model) in [
        ([XEON_6530, XEON_4214R], "Cascadelake-Server-noTSX"),
        ([XEON_4214R, XEON_6530], "Cascadelake-Server-noTSX"),
        ([XEON_6530, XEON_6530_WITH_OTHER_MICROCODE], "Icelake-Server-noTSX"),
    ] {
        let mut cluster = both_releases().await;
        run(&cluster, "image create tiny --from canary");

        for (node, cpu) in cpus.iter().enumerate() {
            cluster.edit_qemu_capabilities(node, |cache| cpu.put_into(cache)).unwrap();

            // A node reads its host's CPUs when it starts.
            cluster.kill(node).unwrap();
            cluster.kill_real_driver(node).unwrap();
            cluster.start_node(node).unwrap();
            cluster.await_ready(node).await.unwrap();
        }
        for host in ["h1", "h2"] {
            eventually(|| {
                let host = run(&cluster, &format!("host get {host} -o json"));
                if host.contains(model) { Ok(()) } else { Err(host) }
            });
        }

        // The second VM goes to the other host.
        for (vm, cpu) in [
            ("a", "baseline"),
            ("b", "baseline"),
            ("c", "Skylake-Server-noTSX-IBRS"),
            ("d", "Skylake-Server-noTSX-IBRS"),
        ] {
            run(
                &cluster,
                &format!(
                    "vm create {vm} --image tiny --memory 32 --nic none --cpu {cpu} --timeout 2m"
                ),
            );
        }
        for node in 0..2 {
            let domains = cluster.virsh(node, &["list", "--name"]).unwrap();
            let definitions: String = domains
                .split_whitespace()
                .map(|name| cluster.virsh(node, &["dumpxml", name]).unwrap())
                .collect();
            assert!(definitions.contains(&format!(">{model}<")), "{definitions}");
            assert!(definitions.contains(">Skylake-Server-noTSX-IBRS<"), "{definitions}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn guest_survives_renewals_of_the_migration_key() {
    if !can_run("a migration that renews its key") {
        return;
    }
    let cluster = both_releases().await;
    guest().import(&cluster, "tiny").unwrap();

    let library = tempfile::NamedTempFile::new().unwrap();
    let source =
        concat!(env!("CARGO_MANIFEST_DIR"), "/tests/lab/compute/servers/early_key_renewal.c");
    assert!(
        Command::new("cc")
            .args(["-shared", "-fPIC", source, "-o"])
            .arg(library.path())
            .status()
            .unwrap()
            .success()
    );
    std::fs::set_permissions(&library, std::os::unix::fs::PermissionsExt::from_mode(0o644))
        .unwrap();
    for node in 0..2 {
        cluster.preload_into_qemu(node, library.path()).unwrap();
    }

    run(&cluster, "vm create db --image tiny --memory 128 --nic none --run-policy manual");
    eventually(|| {
        if run(&cluster, "vm logs db").contains("GUEST-UP") {
            Ok(())
        } else {
            Err("it has not booted")
        }
    });

    // GnuTLS ends a session that renews its key more than 8 times in a second.
    for _ in 0..4 {
        run(&cluster, "vm migrate db --bandwidth 16");
    }

    assert!(run(&cluster, "vm get db").contains(" running "));
    for node in 0..2 {
        let renewals = cluster.qemu_logs(node).matches("the key is renewed").count();
        assert!(renewals >= 8, "h{} has renewed {renewals} keys", node + 1);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn guest_is_offered_no_sleep_and_is_woken_if_it_sleeps_anyway() {
    if !can_run("a guest that sleeps") {
        return;
    }
    let cluster = start(ClusterOptions::new(1, Hosts::Real, programs())).await;
    run(&cluster, "image create tiny --from canary");
    run(&cluster, "vm create desk --image tiny --memory 32 --nic none");

    let await_boots = |count| {
        eventually(|| {
            let log = run(&cluster, "vm logs desk");
            if log.matches("canary is up").count() == count { Ok(()) } else { Err(log) }
        });
    };
    await_boots(1);

    let domain = cluster.virsh(0, &["list", "--name"]).unwrap();
    let definition = cluster.virsh(0, &["dumpxml", domain.trim()]).unwrap();
    for state in ["mem", "disk"] {
        assert!(
            definition.contains(&format!("<suspend-to-{state} enabled='no'/>")),
            "{definition}"
        );
    }

    // It has left the firmware no address to continue at, so it boots when it is woken.
    type_at_console(&cluster, "desk", "sleep\n");
    await_boots(2);
    assert_eq!(cluster.virsh(0, &["domstate", domain.trim()]).unwrap().trim(), "running");
}
