//! An Incus cluster of three, with mutual TLS to its clients. It runs in a Debian 13 root that `lab/benchmarks/peers` creates,
//! and starts no guests.

use std::{
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    time::{Duration, Instant},
};

use anyhow::{Context, Result, ensure};
use lab::free_address;
use rcgen::{CertificateParams, DnType, KeyPair};

use crate::rest::Rest;

const MEMBERS: usize = 3;
/// Longest wait for a member to become ready.
const READY_TIMEOUT: Duration = Duration::from_secs(60);

/// A running cluster.
pub(crate) struct Incus {
    members: Vec<Member>,
    identity: String,
    _directory: tempfile::TempDir,
}

struct Member {
    process: Child,
    address: String,
}

impl Drop for Member {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

impl Incus {
    /// Returns the reason if Incus cannot run here.
    pub(crate) fn unavailable_reason() -> Option<&'static str> {
        match (debian_root().join("usr/libexec/incus/incusd").exists(), rustix::process::geteuid())
        {
            (false, _) => Some("target/peers has no Incus; `lab/benchmarks/peers` makes it"),
            (true, user) if !user.is_root() => Some("Incus needs root"),
            (true, _) => None,
        }
    }

    /// Starts a cluster with a `dir` storage pool.
    ///
    /// # Errors
    /// If a member is not ready in time.
    pub(crate) async fn start() -> Result<Incus> {
        let directory = tempfile::Builder::new().prefix("nc-incus").tempdir_in("/tmp")?;
        let mut members = Vec::new();
        for number in 1..=MEMBERS {
            let member = Member::start(directory.path(), number).await?;
            let address = &member.address;
            match members.first() {
                None => {
                    member.incus(&["admin", "init", "--preseed"], &first_preseed(address))?;
                    member.incus(&["cluster", "enable", "m1"], "")?;
                }
                Some(first_member) => {
                    let first_member: &Member = first_member;
                    let output =
                        first_member.incus(&["cluster", "add", &format!("m{number}")], "")?;
                    let token = output.lines().last().context("Incus gave no token")?;
                    let preseed = format!(
                        "cluster: {{enabled: true, server_name: m{number}, server_address: \"{address}\", cluster_token: {token}}}"
                    );
                    member.incus(&["admin", "init", "--preseed"], &preseed)?;
                }
            }
            members.push(member);
        }
        let identity = add_client_certificate(&members[0], directory.path())?;
        Ok(Incus { members, identity, _directory: directory })
    }

    /// Returns `count` clients, each with its own connection to the database leader.
    ///
    /// # Errors
    /// If there is no leader.
    pub(crate) fn clients(&self, count: usize) -> Result<Vec<Rest>> {
        let table = self.members[0].incus(&["cluster", "list", "--format", "csv"], "")?;
        let leader = table.lines().position(|line| line.contains("database-leader"));
        let leader = &self.members[leader.context("Incus has no leader")?].address;
        (0..count).map(|_| Rest::with_certificate(leader, &self.identity)).collect()
    }
}

fn debian_root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../target/peers/incus")
}

fn first_preseed(address: &str) -> String {
    format!(
        "config: {{core.https_address: \"{address}\"}}\n\
         storage_pools: [{{name: default, driver: dir}}]\n\
         profiles: [{{name: default, devices: {{root: {{type: disk, path: /, pool: default}}}}}}]"
    )
}

/// Adds a new client certificate to the trust store. Returns it with its key, PEM.
fn add_client_certificate(member: &Member, directory: &Path) -> Result<String> {
    let key = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256)?;
    let mut params = CertificateParams::default();
    params.distinguished_name.push(DnType::CommonName, "benchmarks");
    let certificate = params.self_signed(&key)?.pem();
    std::fs::write(directory.join("m1/lib/client.crt"), &certificate)?;
    member.incus(&["config", "trust", "add-certificate", "/var/lib/incus/client.crt"], "")?;
    Ok(certificate + &key.serialize_pem())
}

impl Member {
    async fn start(directory: &Path, number: usize) -> Result<Member> {
        let data = directory.join(format!("m{number}"));
        std::fs::create_dir_all(&data)?;
        let log = std::fs::File::create(data.join("out"))?;
        let process = Command::new("unshare")
            .args(["--mount", "--propagation", "private", "bash", "-c"])
            .args([include_str!("incus/member.sh"), "member"])
            .args([&debian_root().canonicalize()?, &data])
            .stdin(Stdio::null())
            .stdout(log.try_clone()?)
            .stderr(log)
            .spawn()?;
        // Members identify each other by host, so each needs its own IP address.
        let address = format!("127.0.0.{number}:{}", free_address()?.port());
        let member = Member { process, address };
        let begun = Instant::now();
        while let Err(error) = member.incus(&["query", "/1.0"], "") {
            ensure!(
                begun.elapsed() < READY_TIMEOUT,
                "Incus is not ready after {READY_TIMEOUT:?}: {error:#}"
            );
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
        Ok(member)
    }

    /// Runs `incus` in the member's mount namespace.
    fn incus(&self, arguments: &[&str], input: &str) -> Result<String> {
        use std::io::Write as _;
        let mut command = Command::new("nsenter");
        command.args(["--target", &self.process.id().to_string(), "--mount", "--root", "--wd"]);
        command.args(["/usr/bin/env", "-i", "HOME=/root", "INCUS_DIR=/var/lib/incus"]);
        command.args(["PATH=/usr/sbin:/usr/bin:/sbin:/bin", "incus"]).args(arguments);
        let pipes = command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut running = pipes.spawn()?;
        running.stdin.take().context("no input")?.write_all(input.as_bytes())?;
        let output = running.wait_with_output()?;
        let error = String::from_utf8_lossy(&output.stderr);
        ensure!(output.status.success(), "incus {}: {}", arguments.join(" "), error.trim());
        Ok(String::from_utf8_lossy(&output.stdout).into_owned())
    }
}
