//! Lists that continue at their page token.

use serde_json::Value;

use super::vm_changes::get;
use crate::{harness::Lab, shell::Shell};

/// Reads a list in pages of this size, and returns the project, VM and name of each row, with its page's counts.
async fn read(lab: &Lab, path: &str, size: usize, order: &str) -> Vec<[Value; 4]> {
    let (field, mut rows, mut token) =
        (path.rsplit(['/', '-']).next().unwrap(), Vec::new(), String::new());
    loop {
        let query = format!("page.pageSize={size}&page.orderBy={order}&page.pageToken={token}");
        let page = get(lab, &format!("/v1/projects/{path}?{query}")).await;
        let identify = |row: &Value| {
            [&row["project"], &row["vm"], &row["name"], &page["counts"]].map(Value::clone)
        };
        rows.extend(page[field].as_array().unwrap().iter().map(identify));
        token = page["nextPageToken"].as_str().unwrap_or_default().to_owned();
        if token.is_empty() {
            return rows;
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn pages_of_one_row_add_up_to_the_list() {
    let lab = Lab::start(2, 2, 0).await;
    lab.create_image("tiny").await;
    let shell = Shell::new(&lab);
    shell.ok("project create red");
    for (project, name) in [("default", "m"), ("default", "m-1"), ("red", "a"), ("red", "z")] {
        shell.ok(&format!("vm create {name} --image tiny -p {project}"));
        shell.ok(&format!("volume create {name} --size 8M -p {project}"));
        for snapshot in ["first", "second"] {
            shell.ok(&format!("snapshot create {name} {snapshot} -p {project}"));
        }
    }
    shell.ok("vm update m --label no-backup=yes");
    let check = async |path, count| {
        let all = read(&lab, path, 100, "").await;
        assert_eq!(all.len(), count, "{path}");
        assert_eq!(read(&lab, path, 1, "").await, all, "{path}");
    };
    for (path, count) in [
        ("-/vms", 4),
        ("-/backup-statuses", 4),
        ("-/volumes", 4),
        ("red/volumes", 2),
        ("-/vms/-/snapshots", 8),
        ("red/vms/-/snapshots", 4),
        ("red/vms/z/snapshots", 2),
    ] {
        check(path, count).await;
    }
    shell.ok("backup-policy set mirror --replica --max-age 10m");
    // The label `no-backup` exempts one VM.
    check("-/replicas", 3).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn sorted_pages_of_any_size_add_up_to_the_list() {
    let lab = Lab::start(2, 2, 0).await;
    let shell = Shell::new(&lab);
    for (name, size) in [("a", 16), ("b", 8), ("c", 128), ("d", 8), ("e", 32)] {
        shell.ok(&format!("volume create {name} --size {size}M"));
    }
    for (order, expected) in [("size_mib", "bdaec"), ("size_mib%20desc", "ceadb")] {
        for size in 1..=6 {
            let rows = read(&lab, "default/volumes", size, order).await;
            let names: String = rows.iter().map(|[_, _, name, _]| name.as_str().unwrap()).collect();
            assert_eq!(names, expected, "{order}, pages of {size}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn cli_sorts_vms_like_the_api() {
    let lab = Lab::start(2, 2, 0).await;
    lab.create_image("tiny").await;
    let shell = Shell::new(&lab);
    shell.ok("project create red");
    for options in [
        "a --memory 128M -p red",
        "b --memory 1G --label Tier=gold",
        "c --memory 128M",
        "d --memory 64M --label Tier=bronze",
    ] {
        shell.ok(&format!("vm create {options} --image tiny"));
    }
    for (order, expected) in [
        ("", "bcda"),
        ("name", "abcd"),
        ("spec.memory_mib", "dcab"),
        ("spec.memoryMib desc", "bacd"),
        ("labels.Tier", "cadb"),
    ] {
        let rows = read(&lab, "-/vms", 3, &order.replace(' ', "%20")).await;
        let by_api: String = rows.iter().map(|[_, _, name, _]| name.as_str().unwrap()).collect();
        let output = shell.command("vm list -A -o json --sort").arg(order).output().unwrap();
        let vms: Vec<Value> = serde_json::from_slice(&output.stdout).unwrap();
        let by_cli: String = vms.iter().map(|vm| vm["name"].as_str().unwrap()).collect();
        assert_eq!([by_api, by_cli], [expected; 2], "{order}");
    }
    shell.check(&[
        ("vm list --sort phse", 2, "did you mean \"phase\"?"),
        ("vm list --sort addresses", 2, "is a list"),
    ]);
}
