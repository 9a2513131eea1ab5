//! Commands ignore no option, say what they did, and read no secrets that they do not show.
//!
//! `Shell` runs the real CLI as an admin. Exit codes: 1 declined or refused, 2 invalid input, 4 not found.

use serde_json::Value;

use crate::{harness::Lab, shell::Shell};

const SECRET: &str = "hunter2";

async fn start(lines: &[&str]) -> (Lab, Shell) {
    let lab = Lab::start_with_networks(1, 2).await;
    lab.create_image("tiny").await;

    let shell = Shell::new(&lab);
    shell.write("user-data", &format!("#cloud-config\npassword: {SECRET}\n"));
    for line in lines {
        shell.ok(line);
    }
    (lab, shell)
}

#[tokio::test(flavor = "multi_thread")]
async fn options_that_would_be_ignored_are_refused_or_honoured() {
    let (lab, shell) = start(&[
        "vm create web --image tiny",
        "credential create viewer --cluster --access-out viewer.json",
        "context add viewer viewer.json",
    ])
    .await;
    let mut other: Value = serde_json::to_value(&lab.cluster.access).unwrap();
    other["server_name"] = "other".into();
    shell.write("other.json", &other.to_string());

    let narrow = "use --only instead of --role";
    shell.check(&[
        ("credential create shop --cluster --role operator -l team=shop", 2, narrow),
        ("credential create shop --cluster -l team=shop", 2, narrow),
        ("credential revoke shop", 4, "shop"),
        ("member add --issuer corp --group shop --role operator -l team=shop", 2, narrow),
        ("alert-rule set down vm-running --below 1 --within 5m", 2, "use --for"),
        ("cluster maintain --follow --step-timeout 2h", 2, "cannot be used with"),
        ("standby set default --to muc --check tcp:22 --check tcp:80", 2, "only one check"),
        ("vm describe web -o json", 0, "\"name\": \"web\""),
        // NOVACRON_ACCESS names the admin's file.
        ("--context viewer project create red", 6, ""),
        ("--context viewer --access other.json vm list", 2, "different clusters"),
        ("--context viewer --access viewer.json vm list", 0, "web"),
    ]);
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn dry_runs_change_nothing() {
    let (lab, shell) = start(&[
        "vm create web --image tiny",
        "vm create db --image tiny --deletion-protection true",
        "volume create data --size 1G --delete-with-vm",
        "vm attach web data",
        "backup-policy set hourly --snapshots --every 1h -l app=none",
    ])
    .await;
    let changes =
        || shell.ok("event list --by admin -o csv --columns revision,kind,name,event").out;
    let before = changes();

    shell.check(&[
        ("vm create new --image tiny --dry-run", 0, "would run"),
        ("vm migrate web --dry-run", 0, "can be migrated"),
        ("vm delete web --dry-run", 0, "warning: volume data is deleted with VM web"),
        ("vm delete db --dry-run", 0, "warning: VM db would not be deleted"),
        ("host drain host-0001 --dry-run", 0, ""),
        ("network convert nat --dry-run", 0, ""),
        ("backup-policy set daily --snapshots --dry-run", 0, "would be accepted"),
        ("backup-policy update hourly --every 2h --dry-run", 0, "every: 1h → 2h"),
        ("backup delete --vm web --dry-run", 0, ""),
    ]);
    assert_eq!(changes(), before);
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn every_set_and_update_prints_its_differences() {
    let (lab, shell) = start(&[
        "vm create web --image tiny",
        "vm-group create pool --image tiny --min 0 --max 1",
        "network create lab",
        "vm create db --image tiny --nic lab",
        "firewall create pg --to app=db --port 5432",
        "address pool set office --range 192.0.2.10-192.0.2.19",
        "address create ip --pool office",
        "volume create data --size 1G",
        "backup-policy set hourly --snapshots -l app=db",
        "migration-policy set databases -l app=db",
        "alert-rule set down vm-running --below 1",
        "territory set dach --add DE,AT",
        "location set office --at 50.1,8.7",
    ])
    .await;
    let shell = shell.accepting("scope,firewall");

    // A command, its object, and all its differences.
    let table: &[(&str, &str, &[&str])] = &[
        (
            "vm update web --memory 2G --label a=b",
            "VM web",
            &["memory: 1G → 2G", "labels: - → a=b"],
        ),
        (
            "vm update web --nic lab,bandwidth=100mbit",
            "VM web",
            &["nics: nat → lab,bandwidth=100mbit"],
        ),
        ("vm update web --near a=b", "VM web", &["placement.near: - → a=b"]),
        (
            "vm-group update pool --max 3 --vcpus 2",
            "VM group pool",
            &["template.vcpus: 1 → 2", "max: 1 → 3"],
        ),
        (
            "vm-group update pool --user-data user-data",
            "VM group pool",
            &["template.user data: changed"],
        ),
        ("vm schedule web mon-fri 7-20", "VM web", &["schedule.times: - → mon-fri 7-20"]),
        ("volume resize data 2G", "volume data", &["size: 1G → 2G"]),
        ("firewall update pg --from project", "firewall pg", &["from: - → all"]),
        ("address update ip --vm db", "address ip", &["vm: - → db"]),
        (
            "address pool set office --quota default=2",
            "address pool office",
            &["quotas: - → default=2"],
        ),
        (
            "backup-policy update hourly --keep-last 9",
            "backup policy hourly",
            &["keep.last: 7 → 9"],
        ),
        (
            "migration-policy set databases --bandwidth 100M",
            "migration policy databases",
            &["bandwidth: - → 100M/s"],
        ),
        ("alert-rule set down vm-running --below 1 --for 5m", "alert rule down", &["for: - → 5m"]),
        ("territory set dach --add CH", "territory dach", &["countries: AT,DE → AT,CH,DE"]),
        ("location set office --ms host-0001=4", "location office", &["ms: - → host-0001=4ms"]),
        (
            "project update default --vms 0 --memory 8G",
            "project default",
            &["quota.vms: - → 0", "quota.memory: - → 8G"],
        ),
        ("host update host-0001 --description old", "host host-0001", &["description: - → old"]),
        ("setting set stop-grace-ms 90s", "setting stop-grace-ms", &["value: 1m → 90s"]),
    ];
    for (line, object, expected) in table {
        let first = shell.ok(line).err;
        let mut printed: Vec<&str> =
            first.lines().filter_map(|line| line.strip_prefix("  ")).collect();
        let mut expected = expected.to_vec();
        printed.sort_unstable();
        expected.sort_unstable();
        assert_eq!(printed, expected, "{line}: {first}");
        assert!(!first.contains(SECRET) && !first.contains("unchanged"), "{line}: {first}");

        let again = shell.ok(line).err;
        assert!(again.contains(&format!("{object} unchanged")), "{line}: {again}");
    }

    // Formats for scripts get no differences.
    assert_eq!(shell.ok("setting set stop-grace-ms 80s -o json").err, "");
    assert_eq!(shell.ok("setting set stop-grace-ms 70s -o name").err, "");
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn losses_are_printed_once_and_asked_about_once() {
    let (lab, shell) = start(&[
        "vm create db --image tiny --nic nat --label app=db",
        "volume create data --size 1G --delete-with-vm",
        "vm attach db data",
        "firewall create pg --to app=db --port 5432",
        "migration-policy set databases -l app=db",
        "backup-policy set hourly --snapshots -l app=db",
        "alert-rule set down vm-running --below 1",
    ])
    .await;

    // A command, a loss or warning, and the number of questions.
    for (line, text, questions) in [
        ("migration-policy set databases -l app-", "and not only to", 1),
        ("backup-policy set hourly --snapshots -l tier=gold", "and no longer to", 1),
        ("backup-policy set hourly --snapshots -l tier-", "and not only to", 1),
        ("alert-rule set down vm-running --below 1 -l app=db", "applies only to", 1),
        ("vm update db --memory 512", "needs a restart", 0),
        ("firewall delete pg", "loses its last firewall", 1),
        ("vm delete db", "volume data is deleted with VM db", 1),
    ] {
        if questions > 0 {
            assert_eq!(shell.on_terminal(line, "n\n").code, Some(1), "{line}");
        }

        let agreed = shell.on_terminal(line, "y\ny\n");
        let screen = agreed.out;
        assert_eq!(agreed.code, Some(0), "{line}: {screen}");
        assert_eq!(screen.matches(text).count(), 1, "{line}: {screen}");
        assert_eq!(screen.matches("[y/N]").count(), questions, "{line}: {screen}");
    }
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn options_that_are_always_refused_are_hidden() {
    let (lab, shell) =
        start(&["image create other", "secret init", "vm create web --image tiny"]).await;
    shell.write("net.yaml", "version: 2\n");

    // A command, an option with its value, and a part of the refusal.
    for (command, option, remedy) in [
        ("vm update web", "--image other", "vm rebuild"),
        ("vm update web", "--user-data user-data", "vm rebuild"),
        ("vm update web", "--pool shared", "vm move-disks"),
        ("vm update web", "--encrypt", "vm move-disks --encrypt"),
        ("vm update web", "--network-config net.yaml", "create a new VM"),
        ("vm clone web copy", "--image other", "as in the snapshot"),
        ("vm clone web copy", "--pool shared", "where the snapshot is"),
        ("vm clone web copy", "--encrypt", "vm move-disks --encrypt"),
        ("vm-group create pool --image tiny", "--until 1h", "suits only a single VM"),
    ] {
        let refused = shell.run(&format!("{command} {option}"));
        assert!(
            refused.code != Some(0) && refused.err.contains(remedy),
            "{command} {option}: {}",
            refused.err
        );

        let name = option.split(' ').next().unwrap();
        let help = shell.ok(&format!("{command} --help")).out;
        assert!(
            !help.lines().any(|line| line.starts_with(&format!("      {name}"))),
            "{command} {name}: {help}"
        );
    }
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn update_grows_disks_adds_volumes_and_removes_a_pin() {
    let (lab, shell) = start(&[
        "secret init",
        "vm create db --image tiny --disk 5G --pool shared --encrypt",
        "vm create web --image tiny --host host-0001",
    ])
    .await;
    let volumes = |vm: &str| {
        shell
            .ok(&format!(
                "volume list -l vm={vm} -o csv --no-headers --columns name,size,pool,encrypted"
            ))
            .out
    };

    shell.check(&[
        ("vm update db --help", 0, "Grow the further disks"),
        ("vm update db --disk 6G", 0, "disks: 5G → 6G"),
        (
            "vm update db --add-disk 20G",
            0,
            "new disk: volume db-disk-1 of 20G, which is deleted with the VM",
        ),
        ("vm update db --add-disk 1G --vcpus 2 -o json", 0, "\"db-disk-2\""),
        ("vm update web --no-host", 0, "host: host-0001 → -"),
    ]);
    assert_eq!(volumes("db"), "db-disk-1,20480 MiB,shared,yes\ndb-disk-2,1024 MiB,shared,yes\n");

    // A VM takes 10 volumes, and only the attachment of the next one finds that.
    shell.ok(&format!("vm update web{}", " --add-disk 1G".repeat(10)));
    let before = shell.ok("volume list -o name").out;
    shell.check(&[
        ("vm update db --add-disk 1G --image none", 1, "cannot be changed"),
        ("vm update db --add-disk 0 --vcpus 3", 2, "--add-disk: size_mib"),
        ("vm update db --vcpus 2", 0, "VM db unchanged"),
        ("vm update web --add-disk 1G", 1, "the disk was not added"),
        ("vm delete db --dry-run", 0, "volume db-disk-1 is deleted with VM db"),
    ]);
    assert_eq!(shell.ok("volume list -o name").out, before);
    assert_eq!(shell.ok("volume list --deleted -o name").out, "");
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn only_commands_that_show_user_data_are_audited_as_reading_it() {
    let (lab, shell) = start(&[
        "network create lab",
        "vm create web --image tiny --nic lab --user-data user-data --label app=web",
        "vm-group create pool --image tiny --user-data user-data",
        "snapshot create web monday",
    ])
    .await;
    for line in [
        "vm list",
        "vm list -A -o name",
        "vm list -o wide --group pool",
        "vm list -o json --omit-secrets",
        "vm get web",
        "vm why web",
        "vm top",
        "vm delete web --dry-run",
        "vm reboot -l app=web",
        "vm-group list",
        "vm-group get pool",
        "vm-group wait pool",
        "snapshot list",
        "snapshot get web monday",
        "network get lab",
        "event list",
        "top --once 120",
    ] {
        shell.ok(line);
    }
    shell.run("doctor");

    let reads = || {
        let records = shell.ok("audit list -o csv --columns call,detail").out;
        let reads = records.lines().filter_map(|line| line.strip_suffix(",user data"));
        reads.map(str::to_owned).collect::<Vec<_>>()
    };
    assert_eq!(reads(), [""; 0]);

    let shown = [
        "vm list -o json",
        "vm get web -o manifest",
        "vm-group get pool -o yaml",
        "snapshot get web monday -o json",
    ];
    for line in shown {
        assert!(shell.ok(line).out.contains(SECRET), "{line}");
    }
    assert_eq!(reads().len(), shown.len());
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn bare_sizes_are_printed_back_with_their_unit() {
    let (lab, shell) = start(&[]).await;

    // A command, and its lines about sizes.
    let table: &[(&str, &[&str])] = &[
        ("vm create a --image tiny --memory 2G --root-disk 32M", &[]),
        ("vm create b --image tiny --memory 2048", &["--memory 2048 is read as 2048 MiB"]),
        (
            "vm create c --image tiny --root-disk 32",
            &[
                "warning: --root-disk 32 is read as 32 MiB; write 32G for 32 GiB, or 32M if you mean that",
            ],
        ),
        (
            "vm update a --memory 16",
            &[
                "warning: --memory 16 is read as 16 MiB; write 16G for 16 GiB, or 16M if you mean that",
            ],
        ),
        ("volume create data --size 2048", &["--size 2048 is read as 2048 MiB"]),
        ("volume resize data 4096", &["the size 4096 is read as 4096 MiB"]),
        ("migration-policy set slow --bandwidth 100", &["--bandwidth 100 is read as 100 MiB/s"]),
        ("migration-policy set fast", &[]),
        ("vm update b --memory 16 -o json", &[]),
    ];
    for (line, expected) in table {
        let printed = shell.ok(line).err;
        let readings: Vec<&str> =
            printed.lines().filter(|line| line.contains("is read as")).collect();
        assert_eq!(readings, *expected, "{line}");
    }
    lab.cluster.stop().await;
}
