//! `--everywhere`, with the contexts `ber` and `muc`.

use serde_json::{Value, json};

use crate::{harness::Lab, shell::Shell};

/// A busy machine must not make a cluster seem unreachable.
const ALL: &str = "--everywhere --timeout 60";

/// Saves a cluster's access as a context, with these fields replaced.
fn add_context(shell: &Shell, name: &str, lab: &Lab, fields: &Value) {
    let mut access = serde_json::to_value(&lab.cluster.access).unwrap();
    access.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
    shell.write(&format!("{name}.json"), &access.to_string());
    shell.ok(&format!("context add {name} {name}.json"));
}

/// The list commands below a command, such as `vm list`.
fn lists(command: &clap::Command) -> Vec<String> {
    let below = command.get_subcommands().flat_map(|it| match it.get_name() {
        "context" => Vec::new(),
        "list" => vec!["list".to_owned()],
        noun => lists(it).iter().map(|rest| format!("{noun} {rest}")).collect(),
    });
    below.collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn lists_cover_all_contexts_and_name_the_missing_ones() {
    let (ber, muc) = (Lab::start(1, 1, 0).await, Lab::start(1, 1, 0).await);
    let shell = Shell::new(&ber);
    shell.check(&[("vm list --everywhere", 1, "novacron context add")]);
    for (name, lab) in [("ber", &ber), ("muc", &muc)] {
        lab.create_image("tiny").await;
        add_context(&shell, name, lab, &json!({}));
        shell.ok(&format!("vm create web --image tiny --access {name}.json"));
    }
    shell.ok("project create shop --access muc.json");
    shell.ok("vm create db --image tiny -p shop --access muc.json");
    let check = |line: &str, code, part| shell.check(&[(&format!("{line} {ALL}"), code, part)]);
    for (line, code, part) in [
        ("vm list", 0, "CLUSTER  NAME"),
        ("vm ls -o name", 0, "ber/web\nmuc/web\n"),
        ("vm list -A -l name=db -o csv --columns name,cluster", 0, "NAME,CLUSTER\ndb,muc\n"),
        ("vm list -o json", 0, "\"cluster\": \"muc\""),
        ("vm list -p shop -o name", 0, "muc/db\n"),
        ("vm list -p none", 4, "cluster muc is missing from the list: "),
        ("cost list", 0, "cluster muc: "),
        ("vm list -o manifest", 2, "use --context"),
        ("vm list --watch", 2, "cannot be used with"),
        ("event list -f", 2, "cannot be used with"),
        ("vm delete web", 2, "unexpected argument '--everywhere'"),
        ("context list", 2, "unexpected argument '--everywhere'"),
    ] {
        check(line, code, part);
    }
    let program =
        <cli::Command as clap::Subcommand>::augment_subcommands(clap::Command::new("novacron"));
    for list in lists(&program) {
        let out = shell.ok(&format!("{list} -o json {ALL}")).out;
        let rows: Vec<Value> = serde_json::from_str(&out).expect(&list);
        assert!(
            rows.iter().all(|row| row["cluster"] == "ber" || row["cluster"] == "muc"),
            "{list}"
        );
    }

    add_context(&shell, "old", &muc, &json!({"bearer": "revoked"}));
    check("vm list -o name", 6, "ber/web\nmuc/web\ncluster old is missing from the list: ");
    // It accepts connections, and never responds.
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let fields =
        json!({"endpoints": [listener.local_addr().unwrap()], "server_name": "ams.novacron"});
    add_context(&shell, "ams", &muc, &fields);
    shell.check(&[
        ("vm list --everywhere", 7, "cluster ams is missing from the list: no response within 3 s"),
        ("vm list --everywhere -o json", 7, "\"cluster\":\"ams\""),
    ]);
    ber.cluster.stop().await;
    muc.cluster.stop().await;
}
