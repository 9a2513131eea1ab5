//! Checks a machine, before and after it becomes a node, and names a remedy for each problem. It changes nothing.

mod backups;
mod ceph;
mod cluster;
mod devices;
mod disk;
mod file_systems;
mod guest_limits;
mod hosts;
mod identity;
mod migration;
mod networks;
mod places;
mod pools;
mod ports;
mod power;
mod rented_hosts;
mod san;
mod shared_disk;
mod stored_disks;
mod system_limits;

use std::{path::Path, time::Duration};

use cli::{CheckStatus, Finding};
use client::Client;

pub(crate) use guest_limits::check as check_guest_limits;
pub(crate) use hosts::{LIBVIRT_SOCKETS, SYSTEM_LIBVIRT};
pub use ports::running_version;

use crate::{config::Config, files};
use backups::Programs;

/// Timeout for the checks of this machine's hypervisors and guards.
const HOST_CHECK_TIMEOUT: Duration = Duration::from_secs(15);

/// Timeout for the checks of the data directory, whose disk may have stalled.
const DISK_CHECK_TIMEOUT: Duration = Duration::from_secs(30);

/// Runs all checks for this configuration. `client` is the selected cluster's client, or the reason why there is none.
pub async fn check_all(file: &Path, client: Result<Client, String>) -> Vec<Finding> {
    let config = match Config::read(file) {
        Ok(config) => config.with_cluster_pools(),
        Err(error) => {
            let mut findings = vec![invalid_config(error.to_string())];
            findings.extend(check_cluster(client).await);
            return findings;
        }
    };
    let mut findings = vec![Finding::good("config", format!("{} is valid", file.display()))];
    let data = config.node.data_directory.clone();
    // Blocks: it writes and syncs for up to 5 s.
    let disk = tokio::task::spawn_blocking(move || disk::check(&data));
    match tokio::time::timeout(DISK_CHECK_TIMEOUT, disk).await {
        Ok(disk) => findings.extend(disk.unwrap_or_default()),
        Err(_) => findings.push(disk_timed_out()),
    }
    findings.extend(system_limits::check(&config));
    findings.extend(identity::check(&config));
    findings.extend(identity::check_own_certificates(&config));
    findings.extend(ports::check_ports(&config).await);
    findings.extend(migration::check(&config).await);
    findings.extend(networks::check(&config).await);
    findings.extend(power::check(&config, client.as_ref().ok()).await);
    findings.extend(ceph::check(&config).await);
    if let Ok(client) = &client {
        let mut own = cluster::list_hosts(client).await;
        own.retain(|host| config.host.iter().any(|section| *section.name.get_ref() == host.name));
        findings.extend(own.iter().filter_map(guest_limits::check));
    }
    let programs = Programs::of(&config);
    findings.extend(check_hypervisors(config).await);
    findings.extend(check_cluster_from(client, programs).await);
    findings
}

/// Runs the checks that concern one host of this machine.
pub(crate) async fn check_host(file: &Path, name: &str) -> Vec<Finding> {
    let mut config = match Config::read(file) {
        Ok(config) => config.with_cluster_pools(),
        Err(error) => return vec![invalid_config(error.to_string())],
    };
    config.host.retain(|host| host.name.get_ref() == name);

    let (migration, networks) = tokio::join!(migration::check(&config), networks::check(&config));
    [check_hypervisors(config).await, migration, networks].concat()
}

async fn check_hypervisors(config: Config) -> Vec<Finding> {
    // Blocks: it connects to the sockets of libvirt and the guards.
    let hosts = tokio::task::spawn_blocking(move || {
        let found = config.host.iter().flat_map(|host| hosts::check_host(&config, host));
        found.collect::<Vec<_>>()
    });
    match tokio::time::timeout(HOST_CHECK_TIMEOUT, hosts).await {
        Ok(hosts) => hosts.unwrap_or_default(),
        Err(_) => vec![hosts_timed_out()],
    }
}

fn invalid_config(error: String) -> Finding {
    let remedy = "fix the file, or name another with --config FILE; `novacron config check` lists all problems";
    Finding::bad("config", error, remedy)
}

/// Runs the checks of the cluster, which also work on a machine that is not a node.
pub async fn check_cluster(client: Result<Client, String>) -> Vec<Finding> {
    check_cluster_from(client, Programs::None).await
}

async fn check_cluster_from(client: Result<Client, String>, programs: Programs) -> Vec<Finding> {
    match client {
        Ok(client) => cluster::check(&client, programs).await,
        Err(reason) => {
            let remedy = "to check the cluster too, select it with --access FILE or a context";
            vec![Finding::skipped("cluster", reason, remedy)]
        }
    }
}

/// Returns the problems that prevent this machine from becoming a node with this configuration.
pub async fn setup_problems(config: &Config) -> Vec<Finding> {
    let data = &config.node.data_directory;
    // Check this first: without these rights the later checks cannot see the data directory or libvirt.
    if rustix::fs::access(data, rustix::fs::Access::WRITE_OK) == Err(rustix::io::Errno::ACCESS) {
        let found = format!("you may not write to {}", data.display());
        return vec![Finding::bad("data", found, "run this command as root")];
    }
    if files::is_set_up(data) {
        let found = format!("{} already holds a node's data", data.display());
        let remedy = "start the node with `novacron run`, or delete its data for good with `novacron node reset`";
        return vec![Finding::bad("data", found, remedy)];
    }
    let mut findings = vec![disk::check_directory(data)];
    findings.extend(ports::check_listeners(config, None));
    let owned_config = config.clone();
    let hosts = tokio::task::spawn_blocking(move || {
        let found = owned_config
            .host
            .iter()
            .flat_map(|host| hosts::check_prerequisites(&owned_config, host));
        found.collect::<Vec<_>>()
    });
    match tokio::time::timeout(HOST_CHECK_TIMEOUT, hosts).await {
        Ok(hosts) => findings.extend(hosts.unwrap_or_default()),
        Err(_) => findings.push(hosts_timed_out()),
    }
    findings.retain(|finding| finding.verdict == CheckStatus::Bad);
    findings
}

fn disk_timed_out() -> Finding {
    let found = format!("the data directory's disk did not respond within {DISK_CHECK_TIMEOUT:?}");
    Finding::bad("disk.sync", found, "the disk has stalled: look for its errors in `dmesg`")
}

fn hosts_timed_out() -> Finding {
    Finding::bad(
        "hosts",
        format!(
            "a hypervisor or guard accepted a connection, but did not respond within {HOST_CHECK_TIMEOUT:?}"
        ),
        "one of them hangs: check libvirtd and the guards with `systemctl status`, and restart it",
    )
}

/// Good, a warning above `warn`, bad above `bad`.
fn grade(value: f64, warn: f64, bad: f64) -> CheckStatus {
    if value > bad {
        CheckStatus::Bad
    } else if value > warn {
        CheckStatus::Warning
    } else {
        CheckStatus::Good
    }
}

#[cfg(test)]
mod tests {
    use std::{net::TcpListener, os::unix::fs::PermissionsExt, path::Path};

    use super::*;

    #[tokio::test]
    async fn unfit_machine_is_refused_with_a_remedy() {
        // Outgoing connections use 127.0.0.1, so a free port on this address stays free.
        let listener = || TcpListener::bind("127.83.7.1:0").unwrap();
        let taken = listener();
        let free = [listener(), listener()].map(|it| it.local_addr().unwrap().to_string());
        let check =
            async |prepare: &dyn Fn(&Path), api: &str, more: &str, expected: &[(&str, &str)]| {
                let directory = tempfile::tempdir().unwrap();
                let data = directory.path().join("data");
                prepare(&data);
                let text = format!(
                    "[cluster]\nname = \"c\"\n[node]\nname = \"n1\"\ndata_directory = {data:?}\n\
                 peer_address = \"{}\"\napi_address = \"{api}\"\n{more}",
                    free[0]
                );
                let found = setup_problems(&Config::parse(&text).unwrap()).await;
                let actual: Vec<&str> = found.iter().map(|it| it.check.as_str()).collect();
                let checks: Vec<&str> = expected.iter().map(|(check, _)| *check).collect();
                assert_eq!(actual, checks, "{found:?}");
                for (finding, (_, remedy)) in found.iter().zip(expected) {
                    assert!(finding.remedy.contains(remedy), "{remedy:?}: {finding:?}");
                }
            };
        let make = |mode: u32| {
            move |data: &Path| {
                std::fs::create_dir(data).unwrap();
                std::fs::set_permissions(data, PermissionsExt::from_mode(mode)).unwrap();
            }
        };
        let set_up = |data: &Path| {
            std::fs::create_dir_all(data.join("identity")).unwrap();
            std::fs::write(data.join("identity/node.json"), "").unwrap();
        };
        // A remote libvirt and its disks are not checked.
        let remote = |program: &str| {
            format!(
                "[[host]]\nname = \"h1\"\ndriver = \"libvirt\"\nuri = \"qemu+tls://h1.example/system\"\n\
                 program = \"{program}\"\n"
            )
        };
        let taken = taken.local_addr().unwrap().to_string();
        check(&|_| {}, &free[1], "", &[]).await;
        check(&make(0o700), &free[1], "", &[]).await;
        check(&make(0o700), &free[1], &remote("/bin/sh"), &[]).await;
        check(&|_| {}, &taken, "", &[("port.api", "ss -ltnp")]).await;
        check(&|_| {}, "192.0.2.1:7400", "", &[("port.api", "ip address")]).await;
        check(&|data| std::fs::write(data, "").unwrap(), &free[1], "", &[("data", "remove it")])
            .await;
        check(&set_up, &free[1], "", &[("data", "novacron run")]).await;
        let driver = ("host.h1.driver", "install it");
        check(&|_| {}, &free[1], &remote("/nowhere/driver"), &[driver]).await;
    }
}
