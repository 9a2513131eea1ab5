//! The audit trail, through the CLI.

mod against;
mod details;
mod machine;
mod removed;
mod restore;
mod rsyslog;

use std::{
    path::Path,
    sync::{Arc, Mutex},
};

use actors::{AlertReceiver, ReceiverKind};
use axum::{Router, routing::post};
use domain::{alert::Severity, name::Name};
use eventually::until;
use tokio::{io::AsyncReadExt, net::TcpListener};
use tokio_rustls::{TlsAcceptor, rustls};

use crate::{harness::Lab, shell::Shell};

const SECRET: &str = "hunter2";

/// Makes changes, accesses and refusals, and waits until the state has the heads.
async fn use_cluster(lab: &Lab) -> Shell {
    let shell = Shell::new(lab);
    shell.write("user-data", &format!("#cloud-config\npassword: {SECRET}\n"));
    shell.check(&[
        ("image create tiny", 0, ""),
        ("project create red", 0, ""),
        ("vm create web --image tiny --memory 64 --user-data user-data", 0, ""),
        ("credential create eve --role admin -p red --access-out eve.json", 0, ""),
        ("vm logs web", 0, ""),
        ("vm get web -o json", 0, SECRET),
        ("vm reboot web", 0, ""),
        ("api /v1/projects/-/vms?counts=true", 0, SECRET),
        ("project delete default", 1, ""),
        ("vm stop none", 4, ""),
        ("--access eve.json project create mine", 6, ""),
    ]);
    shell.run(&format!("vm exec web -- login {SECRET}"));
    await_heads(lab).await;
    shell
}

async fn await_heads(lab: &Lab) {
    let stores = || lab.cluster.daemons.iter().flatten().map(|daemon| &daemon.store);
    let is_reported = |store: &raft_store::Store| {
        store.view().state.audit_mark(&domain::audit::Mark::Access(store.node()))
            == store.trail().access_head()
    };
    until("the heads", async || stores().all(is_reported)).await;
}

fn text_below(path: &Path) -> String {
    match path.read_dir() {
        Ok(entries) => entries.map(|entry| text_below(&entry.unwrap().path())).collect(),
        Err(_) => std::fs::read_to_string(path).unwrap_or_default(),
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn changes_accesses_and_refusals_are_recorded_without_secrets() {
    let lab = Lab::start(2, 2, 0).await;
    let shell = use_cluster(&lab).await;
    let list = |filter: &str| {
        format!("audit list -o csv --columns BY,ADDRESS,CALL,PROJECT,OBJECT,DETAIL,RESULT {filter}")
    };
    shell.check(&[
        (&list("--object web"), 0, "admin,127.0.0.1,Vms/CreateVm,default,web,-,OK"),
        (&list("--call reboot"), 0, "admin,127.0.0.1,Vms/RebootVm,default,web,-,OK"),
        (
            &list("--call console"),
            0,
            "admin,127.0.0.1,Vms/GetConsoleLog,default,web,console log,OK",
        ),
        (&list("--call getvm"), 0, "Vms/GetVm,default,web,user data,OK"),
        (&list("--call listvms -p default"), 0, "Vms/ListVms,default,-,user data,OK"),
        (&list("--refused"), 0, "Projects/DeleteProject,default,-,-,PROJECT_IN_USE"),
        (&list("--refused"), 0, "Vms/StopVm,default,none,-,NOT_FOUND"),
        (
            &list("--by eve --since 1h"),
            0,
            "eve,127.0.0.1,Projects/CreateProject,red,-,-,PERMISSION_DENIED",
        ),
        ("--access eve.json audit list", 0, "CreateProject"),
        ("--access eve.json audit list -p default", 4, "no project default"),
        ("--access eve.json audit export x", 6, "role in the cluster"),
    ]);
    assert!(!shell.ok("--access eve.json audit list").out.contains("web"));
    let files =
        ["n1", "n2"].map(|node| text_below(&lab.directory().join(node).join("audit"))).concat();
    assert!(files.contains("CreateVm") && !files.contains(SECRET) && !files.contains("nct."));
    // The second node has joined after the first changes.
    until("equal chains", async || {
        let [one, two] =
            ["n1", "n2"].map(|node| text_below(&lab.directory().join(node).join("audit/changes")));
        one.len() == two.len()
    })
    .await;
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn verify_finds_every_changed_removed_and_appended_record() {
    let mut lab = Lab::start(1, 1, 0).await;
    let shell = use_cluster(&lab).await;
    shell.check(&[
        ("audit export a", 0, "exported"),
        ("audit verify a", 0, "records 1 to"),
        ("audit export a", 1, "new directory"),
    ]);
    for chain in ["changes", "access-1"] {
        let file = format!("a/{chain}.jsonl");
        let text = std::fs::read_to_string(shell.path(&file)).unwrap();
        let lines: Vec<String> = text.lines().map(|line| format!("{line}\n")).collect();
        let last = lines.last().unwrap().trim_end();
        let head = domain::audit::Head::of(lines.len() as u64, last);
        let forged =
            domain::audit::Record::parse(last).unwrap().link(chain.parse().unwrap(), head).text;
        let mut copies = vec![format!("{text}{forged}\n"), format!("{text}x\n"), String::new()];
        for at in 0..lines.len() {
            let edits =
                [lines[at].replace("\"at\":\"2", "\"at\":\"3"), String::new(), lines[at].repeat(2)];
            copies.extend(
                edits.map(|line| [&lines[..at], &[line], &lines[at + 1..]].concat().concat()),
            );
        }
        for copy in copies {
            shell.write(&file, &copy);
            assert_eq!(shell.run("audit verify a").code, Some(1), "{copy}");
        }
        shell.write(&file, &text.replace('\n', "\r\n"));
        shell.ok("audit verify a");
    }
    // Root cuts the end off while the node is down. Later heads must not hide that.
    lab.cluster.stop_node(0).await;
    let file = lab.directory().join("n1/audit/access-1/000000000001.jsonl");
    let first = std::fs::read_to_string(&file).unwrap().lines().next().unwrap().to_owned();
    std::fs::write(file, first + "\n").unwrap();
    lab.cluster.start_node(0).await.unwrap();
    until("the notice", async || shell.run("audit list --refused").out.contains("DAMAGED")).await;
    await_heads(&lab).await;
    shell
        .check(&[("audit export b", 0, ""), ("audit verify b --against a", 1, "follows record 1")]);
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn access_that_cannot_be_recorded_is_refused_and_changes_go_on() {
    let lab = Lab::start(1, 1, 0).await;
    let shell = use_cluster(&lab).await;
    // A repeated access is only counted, so this one is in another project.
    shell.ok("vm create new -p red --image tiny --memory 64 --user-data user-data");
    let [audit, aside] = ["n1/audit", "aside"].map(|it| lab.directory().join(it));
    std::fs::rename(&audit, &aside).unwrap();
    std::fs::write(&audit, "").unwrap();
    shell.check(&[
        ("vm create db --image tiny --memory 64", 0, ""),
        ("vm logs db --timeout 3s", 1, "free some space"),
        ("vm list", 0, "web"),
        ("vm list -A -o json", 0, "user data is hidden"),
        ("vm list -A -o manifest", 1, "free some space"),
    ]);
    let listed = shell.ok("vm list -A -o json").out;
    assert!(listed.contains("spec.user_data") && !listed.contains(SECRET), "{listed}");
    std::fs::remove_file(&audit).unwrap();
    std::fs::rename(aside, audit).unwrap();
    shell.check(&[("vm logs db", 0, ""), ("audit list --object db", 0, "CreateVm")]);
    await_heads(&lab).await;
    shell.check(&[("audit export a", 0, ""), ("audit verify a", 0, "")]);
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn head_is_read_while_a_write_hangs() {
    let lab = Lab::start(1, 1, 0).await;
    let shell = use_cluster(&lab).await;
    shell.ok("vm create new -p red --image tiny --memory 64 --user-data user-data");
    let trail = lab.cluster.daemons[0].as_ref().unwrap().store.trail().clone();

    // Opening a pipe blocks until it has a reader. The list responds when its record has timed out.
    let pipe = lab.directory().join("pipe");
    let file = lab.directory().join("n1/audit/access-1/000000000001.jsonl");
    rustix::fs::mkfifoat(rustix::fs::CWD, &pipe, rustix::fs::Mode::RWXU).unwrap();
    std::fs::rename(pipe, &file).unwrap();
    let listed = shell.run("vm list -p red -o json");
    let head = tokio::task::spawn_blocking(move || trail.access_head());
    let head = tokio::time::timeout(eventually::LIMIT, head).await;

    let _reader = std::fs::File::options().read(true).write(true).open(file).unwrap();
    assert!(listed.err.contains("user data is hidden"), "{}", listed.err);
    assert!(head.unwrap().unwrap().number > 0);
    lab.cluster.stop().await;
}

/// Starts a webhook and a syslog server, which append to one text.
async fn start_receivers() -> (Arc<Mutex<String>>, [AlertReceiver; 2]) {
    let received = Arc::new(Mutex::new(String::new()));
    let [http, syslog] = [
        TcpListener::bind("127.0.0.1:0").await.unwrap(),
        TcpListener::bind("127.0.0.1:0").await.unwrap(),
    ];
    let own = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap();
    let receivers =
        [("hook", "http", &http), ("logs", "syslog+tls", &syslog)].map(|(name, scheme, at)| {
            AlertReceiver {
                name: Name::new(name).unwrap(),
                kind: ReceiverKind::Webhook,
                url: format!("{scheme}://{}", at.local_addr().unwrap()),
                bearer_token: None,
                client_files: None,
                ca_pem: Some(own.cert.pem()),
                min_severity: Severity::Info,
                failure: Arc::default(),
            }
        });
    let text = received.clone();
    let router = Router::new()
        .route("/", post(async move |body: String| text.lock().unwrap().push_str(&body)));
    tokio::spawn(async move { axum::serve(http, router).await });
    let config = rustls::ServerConfig::builder_with_provider(plumbing::tls::provider());
    let config = config.with_safe_default_protocol_versions().unwrap().with_no_client_auth();
    let key = own.signing_key.serialize_der().try_into().unwrap();
    let tls = TlsAcceptor::from(Arc::new(
        config.with_single_cert(vec![own.cert.der().clone()], key).unwrap(),
    ));
    let text = received.clone();
    tokio::spawn(async move {
        loop {
            let mut frames = String::new();
            let mut stream = tls.accept(syslog.accept().await.unwrap().0).await.unwrap();
            stream.read_to_string(&mut frames).await.unwrap();
            let mut rest = frames.as_str();
            while let Some((length, after)) = rest.split_once(' ') {
                let (message, next) = after.split_at(length.parse().unwrap());
                text.lock().unwrap().push_str(&format!("{message}\n"));
                rest = next;
            }
        }
    });
    (received, receivers)
}

#[tokio::test(flavor = "multi_thread")]
async fn receivers_get_every_record() {
    let (received, receivers) = start_receivers().await;
    let lab = Lab::launch(2, 2, |options| options.upkeep.audit_receivers = receivers.into()).await;
    let shell = use_cluster(&lab).await;
    shell.ok("audit export a");
    let exported = text_below(&shell.path("a"));
    until("all records", async || {
        let text = format!("\n{}", received.lock().unwrap());
        let mut records = exported.lines().filter(|line| line.starts_with("{\"chain"));
        records.all(|it| {
            text.contains(&format!("\n{it}\n"))
                && text.contains(&format!(" novacron - audit - {it}\n"))
        })
    })
    .await;
    shell.write("copy", &received.lock().unwrap());
    shell.write("forged", &received.lock().unwrap().replace("RebootVm", "StartVm"));
    shell.check(&[
        ("audit verify a --against copy", 0, ""),
        ("audit verify a --against forged", 1, "differs"),
    ]);
    lab.cluster.stop().await;
}
