//! What cloud-init would drop is refused at every entrance.

use serde_json::json;

use crate::{harness::Lab, shell::Shell};

#[tokio::test(flavor = "multi_thread")]
async fn every_entrance_has_the_same_checks() {
    let lab = Lab::start(1, 1, 0).await;
    lab.create_image("tiny").await;
    let shell = Shell::new(&lab);
    shell.ok("vm create web --image tiny --memory 64M");

    for (data, problem) in [
        ("#cloud-config\npassword: !Winter27\n", "line 2: a value begins with `!`"),
        ("#cloud-config\nssh_authorized_keys: [~/.ssh/id.pub]\n", "is not an SSH public key"),
    ] {
        let spec = json!({"image": "tiny", "vcpus": 1, "memoryMib": 64, "userData": data});
        let request = json!({"name": "new", "spec": spec}).to_string().replace(' ', "\\u0020");
        shell.write("data", data);
        shell.write("vm.json", &json!({"kind": "vm", "name": "new", "spec": spec}).to_string());

        for command in [
            "vm create new --image tiny --user-data data",
            "vm create new --image tiny --user-data data --dry-run",
            "vm clone web new --user-data data",
            "vm rebuild web --user-data data",
            "vm-group create new --image tiny --max 1 --user-data data",
            "apply -f vm.json",
            &format!("api /v1/projects/default/vms --json {request}"),
        ] {
            shell.check(&[(command, 2, problem)]);
        }
    }
    assert_eq!(shell.ok("vm list -o name").out, "web\n");

    // Other systems than cloud-init have formats of their own.
    shell.write("ignition", r#"{"ignition": {"version": "3.4.0"}}"#);
    shell.check(&[
        ("vm create a --image tiny --user-data ignition --dry-run", 0, "cloud-init ignores"),
        ("vm create a --image tiny --user-data ignition", 0, "cloud-init ignores"),
        ("vm create b --image tiny --start-after typo", 0, "does not wait for typo"),
    ]);
    assert!(!shell.ok("vm update a --label x=y").err.contains("cloud-init"));
    lab.cluster.stop().await;
}
