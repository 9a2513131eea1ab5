//! SFTP, against OpenSSH's server on loopback.

use std::{
    assert_matches, fs,
    net::{TcpListener, TcpStream},
    process::{Child, Command},
};

use backup_job::{FailureKind, Output, Task};
use eventually::blocking::until;
use rustix::process::{Pid, Signal, kill_process};

use crate::fixture::*;

const SSHD: &str = "/usr/sbin/sshd";

struct Server(Child);

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Starts a server with these options of `sftp-server`. The store has no repository yet.
fn serve(options: &str) -> Option<(Fixture, Server)> {
    // The other suites do not install the server, since Debian starts it on all addresses.
    if !std::path::Path::new(SSHD).exists() {
        println!("SKIPPED SFTP stores: openssh-server is not installed");
        return None;
    }
    if !has(&["qemu-img", "restic", "ssh"]) {
        return None;
    }
    let mut it = Fixture::without_repository();
    for key in ["host", "client"] {
        output(
            Command::new("ssh-keygen").args(["-t", "ed25519", "-N", "", "-f"]).arg(it.path(key)),
        );
    }
    let address = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
    let directory = it.path("").display().to_string();
    let config = format!(
        "ListenAddress {address}\nHostKey {directory}host\nAuthorizedKeysFile {directory}client.pub\nPidFile none\n\
         StrictModes no\nPasswordAuthentication no\nKbdInteractiveAuthentication no\nLogLevel QUIET\n\
         Subsystem sftp internal-sftp {options}\n"
    );
    fs::write(it.path("sshd_config"), config).unwrap();
    // A server that root starts needs this directory, which only Debian's service creates.
    let _ = fs::create_dir("/run/sshd");
    let server = Command::new(SSHD).args(["-D", "-e", "-f"]).arg(it.path("sshd_config")).spawn();
    let server = Server(server.unwrap());
    until("sshd listens", || TcpStream::connect(address).is_ok());
    let user = String::from_utf8(output(Command::new("id").arg("-un"))).unwrap();
    it.store.url = format!("sftp://{}@{address}/{directory}store", user.trim());
    it.store.secret.ssh_key = fs::read_to_string(it.path("client")).unwrap().trim().into();
    it.store.secret.ssh_host_keys = fs::read_to_string(it.path("host.pub")).unwrap();
    Some((it, server))
}

#[test]
fn a_server_keeps_backups() {
    let Some((mut it, _server)) = serve("") else { return };
    it.fails(Task::List, FailureKind::NoRepository, "no repository");
    assert!(!it.path("store").exists());
    it.store.secret.ssh_host_keys.insert_str(0, "# a comment\n[server]:2222 ");
    it.create();
    it.exercise();
    assert_matches!(it.run(Task::List), Ok(Output::Listed { free_bytes: Some(1..), .. }));
    files(&it.path("store/data")).keys().for_each(|pack| crate::damage::truncate(pack));
    it.fails(restore("b", &it.path("restored")), FailureKind::Damaged, "truncated");
}

#[test]
fn only_the_given_keys_are_used() {
    let Some((mut it, _server)) = serve("") else { return };
    let right = it.store.secret.clone();
    let [wrong_public, wrong_private] =
        ["client.pub", "host"].map(|name| fs::read_to_string(it.path(name)).unwrap());
    for (key, host_keys, message) in [
        (right.ssh_key.as_str(), wrong_public.as_str(), "not among the store's ssh_host_keys"),
        (&right.ssh_key, "nonsense", "must have a public key"),
        (&wrong_private, &right.ssh_host_keys, "authorized_keys"),
        ("nonsense", &right.ssh_host_keys, "must be a private key"),
    ] {
        it.store.secret.ssh_key = key.into();
        it.store.secret.ssh_host_keys = host_keys.into();
        it.fails(Task::Open { create: true }, FailureKind::Permanent, message);
    }
}

#[test]
fn a_backup_survives_a_broken_connection_to_a_server_that_refuses_deletes() {
    let Some((mut it, _server)) = serve("-P remove,rmdir,posix-rename") else { return };
    it.store.append_only = true;
    it.create();
    let disk = it.disk("disk", 6 * MIB, None, &[(0, 6 << 10)]);
    let job = it.start_slowly(Task::Save(Box::new(backup("a", &disk))));
    kill_process(Pid::from_raw(job.child("ssh")).unwrap(), Signal::KILL).unwrap();
    job.result().unwrap();
    it.assert_restores("a", &disk);
    it.store.append_only = false;
    it.fails(Task::Forget(vec!["a".into()]), FailureKind::Permanent, "denies permission");
}
