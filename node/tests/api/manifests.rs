//! Manifests and user data files, through the CLI.
//!
//! A manifest is a YAML file of desired VMs: `plan` shows the changes and `apply` makes them. `Lab::start(nodes, hosts,
//! 0)` runs a cluster in this process, with simulated hosts and no driver failures. Exit codes: 2 invalid input, 4 not
//! found.

use std::{path::Path, process::Command};

use crate::harness::Lab;

/// Runs `novacron` in `directory`. Returns the exit code, and stdout followed by stderr.
fn run_cli(directory: &Path, arguments: &str) -> (i32, String) {
    let output = Command::new(env!("CARGO_BIN_EXE_novacron"))
        .args(arguments.split(' '))
        .current_dir(directory)
        .env("NOVACRON_ACCESS", "access.json")
        .env("HOME", directory)
        .env_remove("SSH_AUTH_SOCK")
        .output()
        .unwrap();
    let text = [output.stdout, output.stderr].concat();
    (output.status.code().unwrap(), String::from_utf8(text).unwrap())
}

#[tokio::test(flavor = "multi_thread")]
async fn valid_files_are_applied_and_invalid_ones_change_nothing() {
    let lab = Lab::start(1, 1, 0).await;
    lab.create_image("tiny").await;
    let directory = tempfile::tempdir().unwrap();
    let access = serde_json::to_vec(&lab.cluster.access).unwrap();
    let files: [(&str, &[u8]); 7] = [
        ("access.json", &access),
        ("web.yaml", b"kind: vm\nname: web\nspec: {image: tiny, memory: 64M, labels: {site: 01}}\n"),
        (
            "mixed.yaml",
            b"kind: vm\nname: good\nspec: {image: tiny}\n---\nkind: vm\nname: bad\nspec: {image: none}\n",
        ),
        ("new.yaml", b"kind: vm\nname: new\nspec: {vcpus: 1}\n"),
        ("empty.yaml", b""),
        ("users.yaml", b"hostname: web\n"),
        ("broken.yaml", b"#cloud-config\nusers: [zoe\n"),
    ];
    for (name, data) in files {
        std::fs::write(directory.path().join(name), data).unwrap();
    }
    // The arguments, the exit code, and a part of the output.
    let table = [
        ("apply -f web.yaml", 0, "VM web created"),
        ("apply -f web.yaml", 0, "VM web: unchanged"),
        ("apply -f mixed.yaml", 2, "nothing was changed, since 1 of 2"),
        ("vm get good", 4, "good"),
        ("apply -f new.yaml", 2, "has no image"),
        ("plan -f empty.yaml", 2, "contains no VM"),
        ("vm create db", 2, "--image"),
        (
            "vm create db --image tiny --memory 64 --user-data broken.yaml",
            2,
            "spec.user_data: line ",
        ),
        (
            "vm create db --image tiny --memory 64 --user-data users.yaml",
            0,
            "warning: db may not be set up",
        ),
        ("vm update db --label tier=gold --label app=db", 0, "updated"),
        ("vm update db --label tier-", 0, "updated"),
        ("vm get db -o manifest", 0, "labels:\n    app: db\n"),
        ("host list -o manifest", 2, "only VMs"),
    ];
    for (arguments, code, expected_text) in table {
        let (exit_code, text) = run_cli(directory.path(), arguments);
        assert!(
            exit_code == code && text.contains(expected_text),
            "{arguments}: {exit_code} {text}"
        );
    }
    // An output format, and what applying that output prints for each of the two VMs. Only a manifest can be applied.
    for (from, to) in [("manifest", "unchanged"), ("yaml", "-o manifest"), ("json", "-o manifest")]
    {
        let (_, printed) = run_cli(directory.path(), &format!("vm list -o {from}"));
        std::fs::write(directory.path().join("again.yaml"), &printed).unwrap();
        let (_, text) = run_cli(directory.path(), "apply -f again.yaml");
        assert_eq!(text.matches(to).count(), 2, "{printed}\n{text}");
    }
    lab.cluster.stop().await;
}
