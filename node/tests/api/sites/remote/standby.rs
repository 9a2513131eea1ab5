//! A standby of the project `shop`. `web` starts after `db`, which has a volume.

use std::{path::Path, time::Duration};

use actors::ProgramCall;
use eventually::until;
use serde_json::Value;

use super::{PHASE, Site};
use crate::harness::Lab;

/// Starts a site whose program for DNS writes its input to `dns`.
async fn site(dns: &Path) -> Site {
    let arguments = ["-c", "cat >\"$0\"", dns.to_str().unwrap()].map(str::to_owned).into();
    let call = ProgramCall { program: "/bin/sh".into(), arguments };
    let lab = Lab::launch(1, 1, |options| {
        (options.has_networks, options.standby_program) =
            (true, Some((call, Duration::from_secs(30))));
    });
    Site::of(lab.await)
}

async fn sites(dns: &Path) -> (Site, Site) {
    let (ber, muc) = tokio::join!(site(dns), site(dns));
    ber.add_peer("muc", &muc);
    muc.add_peer("ber", &ber);
    ber.lab.create_image("tiny").await;
    muc.shell.ok("network create lan-muc -p shop --prefix 10.200.2.0/24");
    ber.shell.check(&[
        ("network create lan -p shop --prefix 10.200.1.0/24", 0, ""),
        ("vm create db -p shop --image tiny --disk 8 --nic lan", 0, ""),
        ("volume create data --size 8 -p shop", 0, ""),
        ("vm attach db data -p shop", 0, ""),
        ("vm create web -p shop --image tiny --nic lan --failover-after db", 0, ""),
    ]);
    (ber, muc)
}

const SET: &str = "standby set shop --to muc --map-network lan=lan-muc --check tcp:22";
const STATE: &str = "standby list -o csv --no-headers --columns project,state,vms";

fn states(report: &Value) -> Vec<String> {
    let vms = report["vms"].as_array().unwrap().iter();
    vms.map(|vm| format!("{} {}", vm["vm"], vm["state"]).replace('"', "")).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn project_survives_its_site_as_rehearsed_and_returns() {
    let dns = tempfile::NamedTempFile::new().unwrap();
    let (mut ber, muc) = sites(dns.path()).await;
    ber.shell.check(&[
        ("vm create old -p shop --image tiny --nic lan --stopped", 0, ""),
        ("standby set shop --to ham", 4, "there is no cluster ham"),
        ("standby set shop --to muc --rpo 1s", 2, "rpo_seconds"),
        ("standby set shop --to muc --check ping", 2, "tcp:PORT"),
        ("standby set shop --to muc --rehearse sometimes", 2, "rehearsals"),
        ("standby set shop --to muc --rpo 10s --check wbe=agent", 0, "names VM wbe"),
    ]);
    ber.await_output("standby get shop", "there is no network lan").await;
    ber.shell.ok(&format!("{SET} --rpo 1m --accept-loss standby"));
    muc.await_output(STATE, "shop,ok,3").await;
    ber.shell.check(&[("standby rehearse shop", 1, "run this in cluster muc")]);
    let report = |line: &str| serde_json::from_str::<Value>(&muc.shell.ok(line).out).unwrap();
    let rehearsal = report("standby rehearse shop -o json");
    assert_eq!(states(&rehearsal), ["db up", "old stopped", "web up"]);
    assert_eq!(rehearsal["vms"][0]["upMs"], rehearsal["vms"][2]["startedMs"]);
    muc.shell.check(&[
        ("vm start db -p shop", 1, "is a passive copy"),
        ("standby failover shop", 2, "--source-is-off"),
        ("standby failover shop --source-is-off", 1, "which loses nothing"),
    ]);

    ber.lab.cluster.stop_node(0).await;
    muc.shell.ok("standby set shop --to ber --map-network lan-muc=lan --rpo 1m");
    let failover = report("standby failover shop --source-is-off --force -o json");
    assert_eq!(states(&failover), states(&rehearsal));
    let told = |kind: &str, prefix: &str| {
        let input: Value = serde_json::from_reader(dns.reopen().unwrap()).unwrap_or_default();
        input["kind"] == kind
            && input["vms"][0]["addresses"][0].as_str().unwrap().starts_with(prefix)
    };
    assert!(told("failover", "10.200.2."));

    ber.lab.cluster.start_node(0).await.unwrap();
    ber.await_output("vm get db -p shop", "has writes that only this cluster has").await;
    muc.await_output(STATE, "shop,ok,3").await;
    muc.await_output("standby switchover shop", "handed over to cluster ber").await;
    ber.await_output(
        "standby report shop -o csv --columns kind,result,program",
        "switchover,passed,done",
    )
    .await;
    assert!(told("switchover", "10.200.1."));
    ber.shell.check(&[
        (PHASE, 0, "db,running\nold,stopped\nweb,running"),
        ("snapshot list db -p shop", 0, "diverged-"),
    ]);
    muc.shell.check(&[(PHASE, 0, "db,passive\nold,passive\nweb,passive")]);
    tokio::join!(ber.lab.cluster.stop(), muc.lab.cluster.stop());
}

#[tokio::test(flavor = "multi_thread")]
async fn source_turns_passive_with_its_next_plan_and_new_vms_replace_old_copies() {
    let (ber, muc) = super::sites(1).await;
    ber.lab.create_image("newer").await;
    ber.shell.check(&[
        ("vm create db -p shop --image tiny", 0, ""),
        ("volume create data --size 8 -p shop", 0, ""),
        ("vm attach db data -p shop", 0, ""),
        ("standby set shop --to muc --rpo 1d", 0, ""),
    ]);
    muc.await_output(STATE, "shop,ok,1").await;
    muc.shell.check(&[("vm activate db -p shop", 1, "cluster ber has VM db")]);
    ber.shell.check(&[
        ("provider delete muc", 1, "is the standby site of project shop"),
        ("standby delete shop --accept-loss standby", 0, ""),
        ("vm delete db -p shop", 0, ""),
        ("vm create db -p shop --image tiny", 0, ""),
        ("vm rebuild db -p shop --image newer", 0, ""),
        ("vm attach db data -p shop", 0, ""),
        ("standby set shop --to muc --rpo 1d", 0, ""),
    ]);
    ber.await_output(STATE, "shop,ok,1").await;
    muc.await_output(STATE, "shop,ok,1").await;
    muc.shell.check(&[
        (PHASE, 0, "db,passive\ndb-old,passive"),
        ("vm get db -p shop -o json", 0, "newer"),
        ("standby failover shop --source-is-off --force", 0, ""),
        ("vm delete db -p shop", 0, ""),
    ]);
    // The next round is half a day away.
    ber.await_output(PHASE, "db,passive").await;
    tokio::join!(ber.lab.cluster.stop(), muc.lab.cluster.stop());
}

#[tokio::test(flavor = "multi_thread")]
async fn scheduled_rehearsal_names_a_broken_guest_and_an_old_copy() {
    let dns = tempfile::NamedTempFile::new().unwrap();
    let (ber, muc) = sites(dns.path()).await;
    ber.shell.write("broken.txt", drivers::health::SIMULATED_FAILURE);
    ber.shell.ok("vm create wiki -p shop --image tiny --nic lan --user-data broken.txt");
    ber.shell.ok(&format!("{SET} --rpo 20s"));
    muc.await_output(STATE, "shop,ok,3").await;
    // The standby site lacks this network, so the copy of `web` ages.
    ber.shell.ok("network create new -p shop");
    ber.shell.ok("vm update web -p shop --nic new");
    muc.await_output("standby list", "VM web: its copy is").await;
    let next_minute = jiff::Timestamp::now() + Duration::from_secs(65);
    let [from, until] =
        [next_minute, next_minute + Duration::from_secs(600)].map(|it| it.strftime("%H:%M"));
    ber.shell.ok(&format!("{SET} --rpo 20s --check-timeout 5s --rehearse {from}-{until}"));
    muc.await_output("alert list -o wide", "rehearsal-failed").await;
    muc.shell.check(&[
        (
            "standby report shop",
            0,
            "VM wiki: it was not up within 5 s: the simulated guest does not respond",
        ),
        ("standby report shop", 0, "VM web: its copy is"),
    ]);
    assert_eq!(dns.as_file().metadata().unwrap().len(), 0);
    tokio::join!(ber.lab.cluster.stop(), muc.lab.cluster.stop());
}

#[tokio::test(flavor = "multi_thread")]
async fn manifest_replaces_the_whole_standby() {
    let (ber, muc) = super::sites(1).await;
    let write = |file, spec| {
        ber.shell.write(file, &format!("{{kind: standby, name: shop, spec: {{{spec}}}}}"))
    };
    write("full.yaml", "to: muc, rpo: 5m, check: 'tcp:22', rehearse: Sun 3-5, remote: {keep: 1d}");
    write("plain.yaml", "to: muc");
    write("nowhere.yaml", "rpo: 5m");
    write("hasty.yaml", "to: muc, rpo: 1s");
    ber.shell.check(&[
        ("apply -f nowhere.yaml", 2, "has no `to`"),
        ("apply -f hasty.yaml", 2, "rpo_seconds"),
        ("apply -f full.yaml", 0, "standby of project shop set"),
        ("apply -f full.yaml", 0, "unchanged"),
    ]);
    ber.shell.write("exported.yaml", &ber.shell.ok("standby list -o manifest").out);
    ber.shell.check(&[
        ("apply -f exported.yaml", 0, "unchanged"),
        ("apply -f plain.yaml --accept-loss standby", 0, "check \"tcp:22\" → -"),
        ("apply -f plain.yaml", 0, "unchanged"),
    ]);
    tokio::join!(ber.lab.cluster.stop(), muc.lab.cluster.stop());
}

#[tokio::test(flavor = "multi_thread")]
async fn released_standbys_keep_their_plans() {
    let (ber, muc) = super::sites(1).await;
    let transcript = include_str!("../../automation/released/standbys.txt");
    crate::automation::released_manifests::replay(&ber.shell, transcript);
    tokio::join!(ber.lab.cluster.stop(), muc.lab.cluster.stop());
}

#[tokio::test(flavor = "multi_thread")]
async fn standby_with_a_witness_fails_over_by_itself() {
    let dns = tempfile::NamedTempFile::new().unwrap();
    let ((mut ber, muc), ham) = tokio::join!(sites(dns.path()), Site::start(1));
    ber.add_peer("ham", &ham);
    ber.shell.check(&[
        (&format!("{SET} --witness muc"), 2, "must be a third cluster"),
        (&format!("{SET} --witness ham --lease 5s"), 2, "lease_seconds"),
        (&format!("{SET} --witness ham"), 1, "no provider for project shop of the witness"),
    ]);
    muc.add_peer("ham", &ham);
    ber.shell.ok(&format!("{SET} --witness ham --lease 20s"));
    muc.await_output(STATE, "shop,ok,2").await;
    ber.shell.check(&[("standby delete shop", 1, "witness")]);
    ber.lab.cluster.stop_node(0).await;
    muc.await_output(PHASE, "db,running\nweb,running").await;
    ber.lab.cluster.start_node(0).await.unwrap();
    ber.await_output(PHASE, "db,passive\nweb,passive").await;
    tokio::join!(ber.lab.cluster.stop(), muc.lab.cluster.stop(), ham.lab.cluster.stop());
}

#[tokio::test(flavor = "multi_thread")]
async fn project_switches_over_after_both_sites_are_maintained() {
    let (ber, muc) = super::sites(3).await;
    ber.shell.check(&[
        ("vm create db -p shop --image tiny --disk 8", 0, ""),
        ("standby set shop --to muc --rpo 10s", 0, ""),
    ]);
    muc.await_output(STATE, "shop,ok,1").await;
    for site in [&ber, &muc] {
        site.lab.await_voters(3).await;
        let id = site.shell.ok("cluster maintain --manual --async").out;
        for done in 0..3 {
            until("the reboot", async || {
                let text = site.shell.ok(&format!("operation get {}", id.trim())).out;
                text.contains(&format!("{done} of 3 done")) && text.contains("reboot the machine")
            })
            .await;
            site.shell.ok(&format!("operation resume {} --async", id.trim()));
        }
        site.shell.check(&[("cluster maintain --follow", 0, "maintained")]);
    }
    ber.await_output("standby switchover shop", "handed over to cluster muc").await;
    muc.await_output(PHASE, "db,running").await;
    tokio::join!(ber.lab.cluster.stop(), muc.lab.cluster.stop());
}

#[tokio::test(flavor = "multi_thread")]
async fn copies_keep_their_firewall_and_their_interval() {
    let start = async || super::Site::of(crate::harness::Lab::start_with_networks(1, 1).await);
    let (ber, muc) = tokio::join!(start(), start());
    ber.add_peer("muc", &muc);
    muc.add_peer("ber", &ber);
    ber.lab.create_image("tiny").await;

    for site in [&ber, &muc] {
        site.shell.ok("network create lan -p shop --prefix 10.200.0.0/24");
        site.shell.ok("firewall create pg -p shop --to app=db --from app=web --port 5432");
    }
    ber.shell.ok("vm create db -p shop --image tiny --nic lan --label app=db");
    ber.shell.ok("standby set shop --to muc --rpo 1h");
    muc.await_output(STATE, "shop,ok,1").await;

    muc.shell.check(&[("firewall delete pg -p shop", 1, "VM db loses its last firewall")]);
    ber.shell.check(&[("standby set shop --to muc --rpo 1d", 1, "`--accept-loss standby`")]);
    tokio::join!(ber.lab.cluster.stop(), muc.lab.cluster.stop());
}
