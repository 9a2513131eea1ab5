//! Checks that running guests can migrate to this machine's libvirt hosts, and that only the cluster can send them.

use std::time::Duration;

use cli::Finding;

use crate::{
    clock::wall_ms,
    config::{Config, HostSection},
    files,
    managed_tls::{self, Etc, TLS_SOCKET},
    systemd,
};

const OPT_IN: &str =
    "set managed_tls = true in the host's section and restart the node; see docs/vms/migration.md";
const CLOSE_TCP: &str = "once all hosts use TLS: systemctl disable --now libvirtd-tcp.socket; systemctl restart libvirtd";
const RESTART: &str =
    "`systemctl restart novacron` sets it up again; `journalctl -u novacron` says why that fails";

pub(super) async fn check(config: &Config) -> Vec<Finding> {
    let mut findings = Vec::new();
    for host in config.host.iter().filter(|host| host.driver.get_ref() == "libvirt") {
        let check = format!("host.{}.migration", host.name.get_ref());
        findings.push(check_host(&check, config, host).await);
        if host.managed_tls && systemd::is_active("libvirtd-tcp.socket").await {
            let found = "libvirtd also listens without TLS, on port 16509";
            findings.push(Finding::warning(&format!("{check}.tcp"), found, CLOSE_TCP));
        }
    }
    findings
}

async fn check_host(check: &str, config: &Config, host: &HostSection) -> Finding {
    let Some(uri) = host.migration_uri.clone() else {
        return Finding::warning(check, "no VM can migrate to this host", OPT_IN);
    };
    if uri.starts_with("qemu+tcp:") {
        let found = format!("{uri} asks for no certificate, and is not encrypted");
        let remedy = "change to TLS as in docs/vms/migration.md, or keep guests and other machines from ports 16509 and \
                      49152 to 49215";
        return Finding::warning(check, found, remedy);
    }
    if !host.managed_tls {
        let remedy = format!(
            "the node does not manage its TLS: try `virsh -c {uri} version` on another host"
        );
        return Finding::skipped(check, uri, &remedy);
    }
    if !rustix::process::geteuid().is_root() {
        return Finding::skipped(check, "only root can read libvirt's keys", "run this as root");
    }
    if let Err(error) = managed_tls::check_machine().await {
        let remedy = format!(
            "undo that, or replace managed_tls by migration_uri = \"{uri}\" and set up TLS yourself"
        );
        return Finding::bad(check, format!("{error:#}"), remedy);
    }
    if !files::is_set_up(&config.node.data_directory) {
        return Finding::good(check, "the node can set up TLS for libvirt");
    }
    match connect(&uri).await {
        Ok(days) => {
            let found = format!("{uri} admits this host; its certificate is valid for {days} days");
            Finding::good(check, found)
        }
        Err(error) => Finding::bad(check, format!("{error:#}"), RESTART),
    }
}

/// Connects to this host as other hosts do. Returns the days until its certificate expires.
async fn connect(uri: &str) -> anyhow::Result<i64> {
    const TIMEOUT: Duration = Duration::from_secs(10);
    let left_s = Etc::system().expiry_s()? - i64::try_from(wall_ms() / 1_000)?;
    anyhow::ensure!(systemd::is_active(TLS_SOCKET).await, "{TLS_SOCKET} is not active");
    systemd::run("virsh", &["--connect", uri, "version"], TIMEOUT).await?;
    Ok(left_s / 86_400)
}

#[cfg(test)]
mod tests {
    use cli::CheckStatus;

    use super::*;

    #[tokio::test]
    async fn host_without_managed_tls_is_told_what_it_lacks() {
        for (option, verdict, found) in [
            ("", CheckStatus::Warning, "no VM can migrate"),
            ("migration_uri = \"qemu+tcp://h1/system\"", CheckStatus::Warning, "no certificate"),
            ("migration_uri = \"qemu+tls://h1/system\"", CheckStatus::Skipped, "qemu+tls://h1"),
        ] {
            let text = format!(
                "[cluster]\nname = \"c\"\n[node]\nname = \"n1\"\ndata_directory = \"/data\"\n\
                 peer_address = \"127.0.0.1:1\"\napi_address = \"127.0.0.1:2\"\n\
                 [[host]]\nname = \"h1\"\ndriver = \"libvirt\"\n{option}\n"
            );
            let findings = check(&Config::parse(&text).unwrap()).await;
            assert_eq!((findings.len(), findings[0].verdict), (1, verdict), "{findings:?}");
            assert!(findings[0].found.contains(found), "{findings:?}");
        }
    }
}
