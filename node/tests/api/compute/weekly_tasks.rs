//! An administrator's tasks on simulated hosts: suspends, start orders, moves between projects, and invitations.

use eventually::blocking::eventually;
use http::{Method, StatusCode};
use serde_json::{Value, json};

use crate::{harness::Lab, shell::Shell, transports::rest_at};

async fn start() -> (Lab, Shell) {
    let lab = Lab::start(1, 2, 0).await;
    lab.create_image("tiny").await;

    let shell = Shell::new(&lab);
    shell.ok("vm create web --image tiny --memory 64");
    (lab, shell)
}

#[tokio::test(flavor = "multi_thread")]
async fn guests_are_suspended_and_rolled_back_with_their_memory() {
    let (lab, shell) = start().await;
    shell.check(&[
        ("snapshot create web live --memory", 0, "taken"),
        ("snapshot list web", 0, "MEMORY"),
        ("volume list", 0, "web/live"),
        ("vm migrate web --dry-run", 0, "the memory of snapshot live of VM web stays on the host"),
        ("vm attach web web-live-memory", 1, "memory"),
        ("vm suspend web", 0, "VM web suspended"),
        ("vm suspend web", 0, "VM web suspended"),
        ("vm stop web", 0, "it stays suspended"),
        ("vm list -l suspended=true", 0, "suspended"),
        ("vm delete web --dry-run", 0, "loses its saved memory"),
        ("vm update web --memory 128", 1, "--discard-memory"),
        ("vm resume web", 0, "VM web resumed"),
        ("vm rollback web live", 0, "rolled back"),
        ("vm suspend web", 0, ""),
        ("vm stop web --discard-memory", 0, "memory of VM web discarded"),
        ("snapshot create web cold --memory", 1, "is not running"),
        ("vm update web --vcpus 2", 0, ""),
        ("vm rollback web live", 1, "its vcpus changed since"),
        ("vm rollback web live --discard-memory", 0, "rolled back"),
        ("vm create db --image tiny --memory 64 --pool shared", 0, ""),
        ("vm suspend db", 0, ""),
        ("vm update db --failover restart", 0, "updated"),
        ("vm get db", 0, "suspended"),
    ]);
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn guest_waits_for_the_vm_before_it() {
    let (lab, shell) = start().await;
    shell.write("app.yaml", "kind: vm\nname: app\nspec: {startDelay: null}\n");
    shell.check(&[
        ("vm update web --start-delay 5", 2, "name that with --start-after"),
        (
            "vm create app --image tiny --memory 64 --stopped --start-after web --start-delay 1h",
            0,
            "",
        ),
        ("vm get app", 0, "web +3600s"),
        ("vm update web --start-after wbe", 0, "does not wait for wbe"),
        ("vm update web --start-after app", 0, "is circular"),
        ("vm update web --start-after wbe", 0, ""),
        ("vm stop web", 0, ""),
        ("vm start app web --timeout 7s", 7, "VM app is not started yet"),
        ("vm get app", 0, "it starts after VM web"),
        ("vm stop web", 0, ""),
    ]);

    eventually(|| {
        shell.ok("vm get app").out.contains("running").then_some(()).ok_or("it waits".to_owned())
    });
    shell.check(&[("apply -f app.yaml", 0, "")]);
    assert!(!shell.ok("vm get app -o json").out.contains("startDelay"));
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn stopped_vm_moves_with_its_volumes_and_snapshots() {
    if !crate::harness::link_backup_program() {
        return;
    }
    let (lab, shell) = start().await;
    shell.write("password", "secret");
    shell.check(&[
        ("project create shop --vms 1", 0, ""),
        ("project create full --vms 0", 0, ""),
        ("credential create ci --role operator -p default --access-out ci.json", 0, ""),
        ("volume create data --size 16", 0, ""),
        ("vm attach web data", 0, ""),
        ("snapshot create web one", 0, ""),
        ("secret init", 0, ""),
        (
            &format!("store create nas {} --password-file password", shell.path("nas").display()),
            0,
            "",
        ),
        ("backup create web", 0, ""),
        ("vm move web --to-project shop", 1, "is not stopped"),
        ("vm stop web", 0, ""),
        ("vm move web --to-project none", 4, "none"),
        ("vm move web --to-project full", 1, "quota"),
        ("vm move web --to-project shop --access ci.json", 6, ""),
        ("vm move web --to-project shop --name www", 1, "leaves its backups (1)"),
        (
            "vm move web --to-project shop --name www --accept-loss backups",
            0,
            "VM web moved to project shop",
        ),
        ("vm get web", 4, ""),
        ("backup status -p shop", 0, "missing"),
        ("volume get data -p shop", 0, "www"),
        ("vm rollback www one -p shop", 0, ""),
        ("vm start www -p shop", 0, "started"),
    ]);
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn volume_of_a_vm_that_takes_no_backups_is_reported() {
    let (lab, shell) = start().await;
    shell.check(&[
        ("vm create ci --image tiny --memory 64 --failover rebuild", 0, ""),
        ("backup-policy set hourly --snapshots --every 1h --keep-last 1", 0, ""),
        ("backup-policy list -o csv --no-headers --columns vms", 0, "1\n"),
        ("backup status", 0, "it keeps no data"),
        ("volume create data --size 16 --pool shared", 0, ""),
        ("vm attach ci data", 0, ""),
        ("backup status", 0, "its volume data gets no backup"),
    ]);
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn invitation_gives_its_credential_once() {
    let (lab, shell) = start().await;
    let link = shell.ok("credential create bob --cluster --role operator --invite").out;
    let (_, invitation) = link.trim().split_once("/#invitation=").unwrap();
    shell.check(&[("credential list", 0, "INVITED UNTIL")]);

    shell.ok("credential create visitor --cluster --invite --ttl 1h");
    let list = shell.ok("credential list -o json").out;
    let list: Vec<client::v1::Credential> = serde_json::from_str(&list).unwrap();
    let visitor = list.iter().find(|row| row.name == "visitor").unwrap();
    assert_eq!(visitor.invited_until, visitor.expires_at);

    // The invitation is no credential.
    let mut access: Value =
        serde_json::from_slice(&std::fs::read(shell.path("access.json")).unwrap()).unwrap();
    for bearer in [invitation.to_owned(), invitation.replacen("nci.", "nc.", 1)] {
        access["bearer"] = bearer.into();
        shell.write("early.json", &access.to_string());
        shell.check(&[("vm list --access early.json", 6, "")]);
    }

    let accept = || {
        rest_at(
            &lab,
            0,
            Method::POST,
            "/v1/session:accept",
            Some(json!({ "invitation": invitation })),
        )
    };
    let (_, accepted) = accept().await;
    assert_eq!(accept().await.0, StatusCode::UNAUTHORIZED);

    shell.write("bob.json", accepted["accessFile"].as_str().unwrap());
    shell.check(&[
        ("vm stop web --access bob.json", 0, "stopped"),
        ("credential list --access bob.json", 6, ""),
    ]);
    lab.cluster.stop().await;
}
