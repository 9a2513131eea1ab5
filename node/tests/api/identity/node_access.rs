//! The commands `join` and `node reset`, and the access that they give a machine.

use std::{path::Path, process::Stdio};

use eventually::{LIMIT, until};

use crate::{
    harness::Lab,
    monitoring::doctor::free_address,
    shell::{CommandOutput, Shell, captured},
};

fn command(directory: &Path, line: &str) -> tokio::process::Command {
    let mut command = tokio::process::Command::new(env!("CARGO_BIN_EXE_novacron"));
    command.args(line.split(' ')).current_dir(directory).kill_on_drop(true);
    command.env_clear().env("XDG_CONFIG_HOME", directory).stdin(Stdio::null());
    command
}

#[tokio::test(flavor = "multi_thread")]
async fn joined_machine_manages_the_cluster_until_its_node_is_removed() {
    let lab = Lab::start(1, 1, 0).await;
    let (admin, machine) = (Shell::new(&lab), tempfile::tempdir().unwrap());
    let path = |name: &str| machine.path().join(name);
    let config = format!(
        "[cluster]\nname = \"dev\"\ntiming = \"relaxed\"\n[node]\nname = \"m2\"\ndata_directory = {:?}\n\
         peer_address = \"{}\"\napi_address = \"{}\"\n",
        path("data"),
        free_address(),
        free_address()
    );
    std::fs::write(path("m2.toml"), config).unwrap();
    let run = async |line: &str| captured(command(machine.path(), line).output().await.unwrap());
    let check = |output: CommandOutput, expected: &str| {
        let text = output.out + &output.err;
        assert!(text.contains(expected), "{expected:?} is missing in {text}");
    };
    let join = async || {
        let token = admin.ok("token create").out;
        let token = token.split_whitespace().find(|word| word.starts_with("ncj.")).unwrap();
        let joined = run(&format!("join {token} -c m2.toml --access-out own.json")).await;
        check(joined, "novacron run --config m2.toml");
        std::fs::read_to_string(path("own.json")).unwrap()
    };
    let overcommit = admin.ok("setting list").out;
    let overcommit = overcommit.lines().find(|line| line.starts_with("cpu-overcommit-percent"));
    assert!(overcommit.unwrap().contains(" 400 "), "{overcommit:?}");

    let first = join().await;
    let mut node = command(machine.path(), "run -c m2.toml").stderr(Stdio::null()).spawn().unwrap();
    let is_pending = || novacron::node_setup::is_credential_pending(&path("data"));
    until("the credential is registered", async || !is_pending()).await;
    check(run("--access own.json credential list").await, "node-m2");

    admin.ok("cluster remove m2");
    tokio::time::timeout(LIMIT, node.wait()).await.unwrap().unwrap();
    check(run("--access own.json credential list").await, "revoked");

    let mut other: serde_json::Value = serde_json::from_str(&first).unwrap();
    other["server_name"] = "other".into();
    std::fs::write(path("other.json"), other.to_string()).unwrap();
    check(run("--access other.json node reset --yes -c m2.toml").await, "selects another cluster");
    check(run("--access own.json node reset --yes -c m2.toml").await, "novacron init");

    assert_ne!(join().await, first);
    assert_eq!(std::fs::read_to_string(path("own.json.old1")).unwrap(), first);
    lab.cluster.stop().await;
}
