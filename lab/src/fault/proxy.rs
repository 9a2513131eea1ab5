//! A proxy between two hosts' libvirt daemons that injects a fault into one message of a migration.

use std::{
    path::{Path, PathBuf},
    process::{Child, Stdio},
    sync::Arc,
};

use anyhow::{Context, Result, ensure};
use eventually::Wait;

use crate::{
    network::{Netns, Network},
    rpc::FaultInjection,
};

/// libvirtd's TLS port.
const LIBVIRT_PORT: u16 = 16_514;
const PROXY_PORT: u16 = 16_515;

/// A proxy in front of one host's libvirtd. Dropping it breaks its connections, and later ones go directly to the
/// daemon.
#[derive(Debug)]
pub struct Proxy {
    process: Child,
    netns: Arc<Netns>,
    /// The file in which it records the injected fault.
    evidence: PathBuf,
}

impl Proxy {
    /// Starts a proxy in the host's namespace. `directory` is that of its hypervisor.
    pub(crate) fn start(
        program: &Path,
        netns: Arc<Netns>,
        host: usize,
        directory: &Path,
        injection: FaultInjection,
    ) -> Result<Proxy> {
        let (fault_file, evidence) = (directory.join("strike"), directory.join("struck"));
        let _ = std::fs::remove_file(&evidence);
        std::fs::write(&fault_file, injection.to_string())?;
        let address = Network::address(host);
        let log = std::fs::File::create(directory.join("log/proxy.log"))?;
        let process = netns
            .command(program)
            .arg(format!("{address}:{PROXY_PORT}"))
            .arg(format!("{address}:{LIBVIRT_PORT}"))
            .arg(directory.join("etc/pki"))
            .args([&fault_file, &evidence])
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(log)
            .spawn()
            .context("cannot start a proxy")?;
        let mut proxy = Proxy { process, netns, evidence };
        let wait = Wait::start();
        // The proxy creates that file once it listens.
        while !proxy.evidence.exists() {
            let ended = proxy.process.try_wait()?;
            ensure!(ended.is_none(), "the proxy has ended; see {}/log", directory.display());
            wait.try_block("the proxy was not ready")?;
        }
        // The host's own packets skip prerouting, so the proxy can still reach the daemon.
        let rules = format!(
            "table ip proxy {{\nchain before {{\ntype nat hook prerouting priority -100; policy accept;\n\
             tcp dport {LIBVIRT_PORT} redirect to :{PROXY_PORT}\n}}\n}}\n"
        );
        proxy.netns.run(&["nft", "-f", "-"], &rules)?;
        Ok(proxy)
    }

    /// Returns the time of the injection, microseconds since 1970, and the fault; `None` before it.
    ///
    /// # Errors
    /// If the record is corrupt.
    pub fn injected(&self) -> Result<Option<(u64, FaultInjection)>> {
        let text = std::fs::read_to_string(&self.evidence)?;
        let Some((at, injection)) = text.trim().split_once(' ') else { return Ok(None) };
        Ok(Some((at.parse()?, injection.parse()?)))
    }
}

impl Drop for Proxy {
    fn drop(&mut self) {
        let _ = self.netns.run(&["nft", "delete", "table", "ip", "proxy"], "");
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}
