//! All commands choose their project in the same way.
//!
//! The order is: the manifest's `project`, then `-p`, then `NOVACRON_PROJECT`, then `default`. `Lab::start(nodes,
//! hosts, 0)` runs a cluster in this process, with simulated hosts and no driver failures. `Shell` runs the real CLI as
//! an admin; `ok` asserts exit code 0.

use crate::{
    harness::Lab,
    shell::{Shell, captured},
};

#[tokio::test(flavor = "multi_thread")]
async fn manifest_then_option_then_variable_choose_the_project() {
    let lab = Lab::start(1, 1, 0).await;
    lab.create_image("tiny").await;
    let shell = Shell::new(&lab);
    for project in ["red", "green", "blue"] {
        shell.ok(&format!("project create {project}"));
    }
    shell.ok("vm create web --image tiny --memory 64");
    shell.ok("credential create ci --cluster");
    shell.write("web.yaml", "kind: vm\nname: web\nspec: {image: tiny, memory: 128}\n");
    shell.write("blue.yaml", "kind: vm\nname: web\nproject: blue\nspec: {image: tiny}\n");
    let in_red =
        |line: &str| captured(shell.command(line).env("NOVACRON_PROJECT", "red").output().unwrap());

    let plan = in_red("plan -f web.yaml -o csv --no-headers --columns project,action");
    assert_eq!(plan.out, "red,create\n", "{}", plan.err);
    for line in ["apply -f web.yaml", "apply -f web.yaml -p green", "apply -f blue.yaml -p green"] {
        let applied = in_red(line);
        assert_eq!(applied.code, Some(0), "{line}: {}", applied.err);
    }
    let vms = shell.ok("vm list -A -o csv --no-headers --columns project,memory").out;
    let mut vms: Vec<&str> = vms.lines().collect();
    vms.sort_unstable();
    // Each `apply` has created its own `web`, and left the one in `default` unchanged. 256 MiB is the default size.
    assert_eq!(vms, ["blue,256 MiB", "default,64 MiB", "green,128 MiB", "red,128 MiB"]);

    // The cluster-wide credential with the same name is not revoked.
    for line in ["credential create ci", "credential revoke ci"] {
        assert_eq!(in_red(line).code, Some(0), "{line}");
    }
    shell.ok("credential revoke ci");
    lab.cluster.stop().await;
}

/// `reference::the_commands_are_documented` keeps the page equal to `--help`.
#[test]
fn every_project_option_reads_the_variable() {
    // In these commands the option restricts a cluster-wide object or list, which a variable must not do silently.
    const EXCEPTIONS: [&str; 10] = [
        "image list",
        "backup-policy set",
        "backup-policy update",
        "migration-policy set",
        "event list",
        "operation list",
        "audit list",
        "alert-rule set",
        "silence set",
        "login",
    ];
    let page =
        std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/reference/cli.md"))
            .unwrap();
    let (mut without, mut with) = (Vec::new(), Vec::new());
    for section in page.split("# novacron ").skip(1) {
        let command = section.lines().next().unwrap();
        let Some((_, rest)) = section.split_once("-p, --project <") else { continue };
        let mut option = rest.lines().take_while(|line| !line.trim_start().starts_with('-'));
        let reads = option.any(|line| line.contains("NOVACRON_PROJECT=]"));
        if reads { with.push(command) } else { without.push(command) }
    }
    assert_eq!(without, EXCEPTIONS);
    assert!(with.contains(&"apply") && with.contains(&"plan"), "{with:?}");
}
