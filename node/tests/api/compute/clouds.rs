//! Rented machines through the CLI: a provider is added and offered to a project, and a VM gets a machine there when no
//! local host fits.
//! `Lab::start(nodes, hosts, 0)` runs a cluster in this process, with simulated hosts and no driver failures.
//! `Simulated::shared` is the in-memory cloud that the cluster's driver also uses. It offers small-1 (1 vCPU, 0.012/h),
//! medium-2 (2, 0.024/h) and large-4 (4, 0.06/h). Exit codes: 1 other error, 2 invalid input, 3 no host fits, 4 not
//! found, 5 conflict.

use std::{path::PathBuf, process::Stdio};

use cloud::{Cloud, Key, Machine, Simulated, State};
use drivers::ErrorKind;
use eventually::until;
use tempfile::TempDir;
use tokio::process::Command;

use crate::harness::Lab;

/// The region of the simulated cloud, and an endpoint that no other test uses.
const REGION: &str = "sim-1";
const ENDPOINT: &str = "cloud-of-clouds-rs";

/// Runs the CLI in a temporary directory.
pub struct Shell {
    directory: TempDir,
}

impl Shell {
    pub fn of(lab: &Lab) -> Shell {
        let directory = tempfile::tempdir().unwrap();
        let write = |name: &str, bytes: &[u8]| {
            std::fs::write(directory.path().join(name), bytes).unwrap();
        };
        write("access.json", &serde_json::to_vec(&lab.cluster.access).unwrap());
        // With a BOM and CRLF, as Notepad saves it.
        write("token", b"\xef\xbb\xbfsecret\r\n");
        write("empty", b"");
        Shell { directory }
    }

    pub fn file(&self, name: &str) -> PathBuf {
        self.directory.path().join(name)
    }

    /// Runs `novacron` with the arguments in `line`. Returns the exit code, and stdout followed by stderr.
    pub async fn run(&self, line: &str) -> (i32, String) {
        let output = Command::new(env!("CARGO_BIN_EXE_novacron"))
            .args(line.split_whitespace())
            .current_dir(self.directory.path())
            .env("NOVACRON_ACCESS", self.file("access.json"))
            .env("HOME", self.directory.path())
            .env_remove("SSH_AUTH_SOCK")
            .stdin(Stdio::null())
            .output()
            .await
            .unwrap();
        let text = [output.stdout, output.stderr].concat();
        (output.status.code().unwrap(), String::from_utf8(text).unwrap())
    }

    /// Runs a command, and checks its exit code and that its output contains `expected`.
    pub async fn check(&self, line: &str, code: i32, expected: &str) {
        let (exit_code, text) = self.run(line).await;
        assert!(
            exit_code == code && text.contains(expected),
            "{line}: {exit_code}, not {code} {expected:?}\n{text}"
        );
    }
}

/// The command that creates the provider, with extra options.
fn create(name: &str, options: &str) -> String {
    format!(
        "provider create {name} --kind simulator --endpoint {ENDPOINT} --region {REGION} --vcpus-max 2 {options}"
    )
}

#[tokio::test(flavor = "multi_thread")]
async fn vm_gets_a_rented_machine_when_no_local_host_fits() {
    let mut lab = Lab::start(3, 1, 0).await;
    lab.await_voters(3).await;
    let (shell, cloud) = (Shell::of(&lab), Simulated::shared(ENDPOINT, REGION));
    let create_line = create("cloud", "--credentials token --price-max 1.00/h");

    shell.check("image create tiny", 0, "").await;
    shell.check(&create_line, 1, "novacron secret init").await;
    shell.check("secret init", 0, "").await;
    // A command with invalid input, and a part of its error.
    let refused = [
        (create("cloud", "--credentials token --price-max 0/h"), "such as 0.10/h or 72/month"),
        (create("cloud", "--credentials empty --price-max 1/h"), "is empty"),
        (create("cloud", "--price-max 1/h --profile x"), "--credentials"),
    ];
    for (line, expected) in refused {
        shell.check(&line, 2, expected).await;
    }
    cloud.set_credentials_expired(true);
    shell
        .check(
            &create_line,
            2,
            "simulator refuses them in region sim-1: the credentials have expired",
        )
        .await;
    cloud.set_credentials_expired(false);
    shell.check(&create_line, 0, "provider cloud created").await;
    let again = create("other", "--credentials token --price-max 1.00/h");
    shell.check(&again, 5, "belongs to provider cloud already").await;
    until("prices", async || shell.run("provider offers cloud").await.1.contains("small-1")).await;

    // A command, its exit code, and a part of its output. The rows run in order. `--rent` is the highest price for a
    // VM; for a project, `cloud=A,B` allows A for one VM and B for all.
    let table = [
        ("provider offers cloud --region nowhere", 4, "there is no region nowhere"),
        ("provider map-image cloud tiny --region nowhere --id i-1", 2, "has no region nowhere"),
        ("provider upload-image cloud tiny --region nowhere", 2, "has no region nowhere"),
        ("provider upload-image cloud tiny --region sim-1", 1, "run `novacron provider map-image"),
        ("provider map-image cloud tiny --region sim-1 --id i-1", 0, ""),
        ("provider get cloud", 0, "image      tiny is i-1 in sim-1"),
        ("vm create web --image tiny --region sim-1", 2, "--rent 0.10/h"),
        (
            "vm create web --image tiny --rent 0.05/h --provider cloud",
            2,
            "is not offered to project",
        ),
        ("project update default --rent cloud=0.05/h,0.10/h", 0, ""),
        ("project list -o wide", 0, "cloud=0.05/h,0.10/h"),
        // Local hosts are preferred.
        (
            "vm create web --image tiny --rent 0.05/h --dry-run",
            0,
            "run on host-0001; the runner-up is cloud-sim-1",
        ),
        ("host cordon host-0001", 0, ""),
        (
            "vm create web --image tiny --rent 0.05/h --dry-run",
            0,
            "on a rented small-1 of cloud for 0.012/h (8.76/month); the runner-up is cloud-sim-1",
        ),
        ("event list -l provider=cloud", 0, "created"),
        ("price adjust cloud --percent -50", 0, "list prices -50 %"),
        ("vm create web --image tiny --rent 0.05/h --dry-run", 0, "of cloud for 0.006/h"),
        ("price set cloud/sim-1/small-1 0.02/h", 0, "small-1 in sim-1 costs 0.02/h"),
        ("provider get cloud", 0, "price      small-1 in sim-1 costs 0.02/h"),
        ("price set cloud/sim-1 0.02/h", 2, "PROVIDER/REGION/MACHINE"),
        ("price set cloud/sim-1/none 0.02/h", 2, "has no machine type none"),
        ("price set cloud/sim-1/small-1 none", 0, "costs its list price"),
        ("price adjust cloud --percent -100", 2, "must be -99 to 900"),
        ("price adjust cloud --percent 0", 0, ""),
        (
            "vm create web --image tiny --rent 0.001/h --dry-run",
            3,
            "too expensive (small-1 costs 0.012/h)",
        ),
        ("vm create web --image tiny --dry-run", 3, "which the VM does not allow"),
    ];
    for (line, code, expected) in table {
        shell.check(line, code, expected).await;
    }
    assert_eq!(cloud.billed_machines().len(), 0, "a machine was rented too early");

    shell.check("vm create web --image tiny --rent 0.05/h", 0, "").await;
    let rented = cloud.billed_machines();
    assert_eq!(rented.len(), 1, "{rented:?}");
    // A command that succeeds, and a part of its output.
    for (line, expected) in [
        ("vm get web", "small-1"),
        ("vm why web", "here"),
        ("vm stop web", ""),
        ("vm start web", ""),
        ("provider get cloud", "machines   1, with 1 of 2 vCPUs"),
        ("provider get cloud", "0.012/h (8.76/month) of 1.00/h"),
    ] {
        shell.check(line, 0, expected).await;
    }
    shell.check("provider delete cloud", 1, "delete them first").await;

    // The node that manages the provider's zone (stored as a host) stops, and another node takes over the same machine.
    let host = format!("host get cloud-{} -o json", rented[0].zone);
    let managing_node = async || {
        let text = shell.run(&host).await.1;
        let row: serde_json::Value = serde_json::from_str(&text).unwrap();
        assert!(!text.contains(&u64::MAX.to_string()), "a zone has no size: {text}");
        (row["status"] == "ready").then(|| row["node"].as_str().unwrap().to_owned())
    };
    let first = managing_node().await.unwrap();
    let number: usize = first.trim_start_matches('n').parse().unwrap();
    // The new driver does not find the machine in listings and has to get it by id.
    cloud.hide_machines(true);
    lab.cluster.stop_node(number - 1).await;
    until("another driver", async || managing_node().await.is_some_and(|node| node != first)).await;
    shell.check("vm get web", 0, "running").await;
    shell.check("vm reboot web", 0, "").await;
    cloud.hide_machines(false);
    assert_eq!(cloud.billed_machines().len(), 1);

    // The provider refuses a resize, so the guest restarts on its old machine type.
    cloud.refuse_resize("medium-2", ErrorKind::Permanent);
    for (line, expected) in [
        ("vm update web --vcpus 2", ""),
        ("vm reboot web", ""),
        ("vm get web", "running"),
        ("vm get web", "still runs on machine type small-1"),
        ("vm get web", "0.012/h"),
    ] {
        shell.check(line, 0, expected).await;
    }

    shell.check("vm delete web --yes", 0, "").await;
    assert_eq!(cloud.billed_machines().len(), 0, "the deleted VM's machine is still billed");
    // A leftover machine blocks the deletion of the provider, because nothing would delete it afterwards.
    let key = Key { since: domain::Fence::new(1, 1), ..rented[0].key.unwrap() };
    let (id, state) = ("m-99".to_owned(), State::Running);
    cloud.add_machine(Machine { id, state, key: Some(key), ..rented[0].clone() });
    shell.check("provider delete cloud", 1, "are left at provider cloud: 1").await;
    cloud.set_state("m-99", State::Ended);
    shell.check("provider delete cloud", 0, "").await;
    lab.cluster.stop().await;
}

/// An existing cloud machine becomes a VM in place, and counts as rented.
#[tokio::test(flavor = "multi_thread")]
async fn existing_cloud_machine_is_adopted() {
    let lab = Lab::start(1, 1, 0).await;
    let (endpoint, zone) = ("cloud-of-adopted-machines", "cloud-sim-1a");
    let (shell, cloud) = (Shell::of(&lab), Simulated::shared(endpoint, REGION));
    // A running machine without a key, the tag with which a cluster marks its machines. m-1 can be adopted, m-2 has an
    // unknown type, and m-3 has the key of another cluster.
    let foreign = |id: &str, name: &str, machine: &str| Machine {
        id: id.to_owned(),
        name: name.to_owned(),
        key: None,
        zone: format!("{REGION}a"),
        machine_type: machine.to_owned(),
        state: State::Running,
        fault: None,
        addresses: Vec::new(),
        preempted: false,
        client_token: None,
        disk_mib: 0,
    };
    cloud.add_machine(foreign("m-1", "Old_Web", "medium-2"));
    cloud.add_machine(foreign("m-2", "odd", "unknown-9"));
    let other = Key {
        cluster: "0197f6a0-0000-7000-8000-000000000001".parse().unwrap(),
        vm: "0197f6a0-0000-7000-8000-000000000002".parse().unwrap(),
        since: domain::Fence::new(1, 1),
    };
    cloud.add_machine(Machine { key: Some(other), ..foreign("m-3", "taken", "small-1") });

    shell.check("secret init", 0, "").await;
    let create = format!(
        "provider create cloud --kind simulator --endpoint {endpoint} --region {REGION} --credentials token --vcpus-max 4 \
         --price-max 1.00/h"
    );
    shell.check(&create, 0, "provider cloud created").await;
    until("prices", async || shell.run("provider offers cloud").await.1.contains("small-1")).await;
    until("a driver", async || shell.run(&format!("host foreign {zone}")).await.0 == 0).await;
    // `provider get` lists these capabilities as missing until the driver has reported its own.
    let can_adopt = async || !shell.run("provider get cloud").await.1.contains("tpm, adopt");
    until("the driver's capabilities", can_adopt).await;
    // A command, its exit code, and a part of its output. The rows run in order.
    let table = [
        ("host foreign ZONE", 0, "0.024/h"),
        ("host foreign ZONE -o wide", 0, "0197f6a0-0000-7000-8000-000000000001"),
        ("vm adopt ZONE Old_Web --dry-run", 0, "medium-2"),
        ("vm adopt ZONE nothing", 4, "nothing"),
        ("vm adopt ZONE odd", 2, "knows no price for machine type unknown-9"),
        (
            "vm adopt ZONE taken",
            2,
            "is VM 0197f6a0-0000-7000-8000-000000000002 of NovaCron cluster",
        ),
        // The provider is not offered to the project yet.
        ("vm adopt ZONE Old_Web web", 1, "which project default may not use"),
        ("project update default --rent cloud=0.05/h,0.10/h", 0, ""),
        ("vm adopt ZONE Old_Web web", 0, "adopted"),
        ("vm get web", 0, "running"),
        ("vm why web", 0, "here"),
        ("provider get cloud", 0, "machines   1, with 2 of 4 vCPUs"),
        ("provider get cloud", 0, "0.024/h"),
        ("vm adopt ZONE m-1", 4, "m-1"),
        ("vm reboot web", 0, ""),
        ("vm stop web", 0, ""),
        (
            "vm update web --vcpus 4 --memory 4G --rent 0.05/h",
            1,
            "too expensive (large-4 costs 0.06/h)",
        ),
        ("vm update web --vcpus 1 --memory 1G", 0, ""),
        ("vm start web", 0, ""),
    ];
    for (line, code, expected) in table {
        shell.check(&line.replace("ZONE", zone), code, expected).await;
    }
    let machine = cloud.machine("m-1").await.unwrap();
    // The machine was resized in place and keeps its name at the cloud.
    assert_eq!((machine.name.as_str(), machine.machine_type.as_str()), ("Old_Web", "small-1"));
    assert_eq!(cloud.billed_machines().len(), 3, "a machine was created or terminated");
    shell.check("vm delete web --yes", 0, "").await;
    let billed_ids: Vec<_> =
        cloud.billed_machines().into_iter().map(|machine| machine.id).collect();
    assert_eq!(billed_ids, ["m-2", "m-3"]);
    lab.cluster.stop().await;
}
