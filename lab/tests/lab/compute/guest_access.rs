//! `vm ssh`, `vm exec`, `vm cp` and freezes in a real guest, with the real agent and an SSH server
//! (`lab/guest/build-access`).

mod freeze;

use std::{fs, os::unix::fs::PermissionsExt, path::PathBuf, process::Command};

use client::v1;
use eventually::{LIMIT, Wait};
use novacron_lab::{Cluster, Fencing, Guest, InjectedBug};
use tempfile::TempDir;

use crate::{
    harness::{get, guest, programs, spec},
    ticking_guest::{ATTEMPTS, TickingGuest, can_run, migrate, real_cluster},
};

/// Keeps ssh away from the configuration, keys and agent of the user who runs the test.
const SSH: &str = "#!/bin/sh\nexec /usr/bin/ssh -F none -o IdentityFile=none -o IdentityAgent=none -o User=root \
                   -o BatchMode=yes -o StrictHostKeyChecking=accept-new -o UserKnownHostsFile=known_hosts \
                   -o GlobalKnownHostsFile=/dev/null \"$@\"\n";

/// A user's machine, which has no route to any guest.
pub struct User {
    access: PathBuf,
    directory: TempDir,
}

impl User {
    pub fn new(cluster: &Cluster) -> User {
        let directory = tempfile::tempdir().unwrap();
        let ssh = directory.path().join("ssh");
        fs::write(&ssh, SSH).unwrap();
        fs::set_permissions(ssh, fs::Permissions::from_mode(0o755)).unwrap();
        User { access: cluster.access_file(), directory }
    }

    /// Runs a shell script. Returns its exit code, and its output followed by its errors.
    pub fn run(&self, script: &str) -> (i32, String) {
        let directory = self.directory.path();
        let path = format!("{}:{}:/usr/bin:/bin", directory.display(), programs().display());
        let mut shell = Command::new("sh");
        shell
            .args(["-ec", script])
            .current_dir(directory)
            .env("PATH", path)
            .env("SHELL", "/bin/sh");
        shell.env("NOVACRON_ACCESS", &self.access).env("XDG_CONFIG_HOME", directory);
        shell.env("NOVACRON_ACCEPT_LOSSES", "lost_writes");
        let output = shell.output().unwrap();
        let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
        (output.status.code().unwrap(), text)
    }

    #[track_caller]
    pub fn check(&self, script: &str, code: i32, words: &[&str]) {
        let (found, text) = self.run(script);
        assert!(
            found == code && words.iter().all(|it| text.contains(it)),
            "{script}: {found}: {text}"
        );
    }

    /// Repeats a script until its output has these words.
    #[track_caller]
    pub fn until(&self, script: &str, words: &str) {
        let wait = Wait::start();
        loop {
            let (_, text) = self.run(script);
            if text.contains(words) {
                return;
            }
            wait.block(format!("{script}: {text}"));
        }
    }
}

/// Creates the image `access`, from files that `scripts/install-dependencies` has built.
pub fn import_image(cluster: &Cluster) {
    let directory = guest().initrd.parent().unwrap();
    let access = Guest { initrd: directory.join("initrd-access.cpio"), ..guest().clone() };
    access.import(cluster, "access").unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn guest_is_reached_by_agent_and_ssh_also_after_a_migration() {
    if !can_run("access to a guest") {
        return;
    }
    let cluster = real_cluster(Fencing::None, InjectedBug::Nothing).await;
    import_image(&cluster);
    // Without KVM, QEMU sometimes corrupts a migrating guest.
    for attempt in 0..ATTEMPTS {
        if reach(&cluster, &format!("web{attempt}")).await {
            return two_guests_with_one_client_id_get_two_addresses(&cluster).await;
        }
    }
    panic!("QEMU damaged them all");
}

/// Clones send the same client identifier to the DHCP server.
async fn two_guests_with_one_client_id_get_two_addresses(cluster: &Cluster) {
    let (client, user) = (cluster.client().unwrap(), User::new(cluster));
    user.check("novacron host cordon h2; novacron host cordon h3", 0, &[]);
    let mut addresses = Vec::new();
    for vm in ["one", "two"] {
        let cmdline = "g.dhcp=1 g.client=ff01020304 g.tick=0 g.noshell=1".to_owned();
        let nics = vec![v1::Nic { network: "nat".to_owned(), ..Default::default() }];
        TickingGuest::create_from(&client, vm, v1::VmSpec { cmdline, nics, ..spec("tiny") }).await;
        user.until(&format!("novacron vm logs {vm}"), "guest-ip ");
        let (_, address) = user.run(&format!("novacron vm logs {vm} | grep -o 'guest-ip [0-9.]*'"));
        addresses.push(address);
    }
    assert_ne!(addresses[0], addresses[1]);
}

async fn reach(cluster: &Cluster, vm: &str) -> bool {
    let (client, user) = (cluster.client().unwrap(), User::new(cluster));
    let cmdline = format!("g.id={vm} g.dhcp=1 g.tick=0.5 g.noshell=1");
    let nics = vec![v1::Nic { network: "nat".to_owned(), ..Default::default() }];
    let wanted = v1::VmSpec { cmdline, nics, memory_mib: 160, ..spec("access") };
    let mut ticking = TickingGuest::create_from(&client, vm, wanted).await;
    let (ssh, exec) = (format!("novacron vm ssh {vm} --"), format!("novacron vm exec {vm}"));
    user.until(&format!("{ssh} 'pidof qemu-ga && echo started'"), "started");
    // Only a session of the SSH server has this variable.
    user.until(&format!("{exec} -- sh -c 'echo by ${{SSH_CONNECTION:-agent}}'"), "by agent");

    for route in ["", "--ssh"] {
        let streams = "sh -c 'cat; echo \"$0\" >&2; exit 3' 'a  $b'";
        user.check(&format!("echo in | {exec} {route} -i -- {streams}"), 3, &["in\n", "a  $b\n"]);
        let copy = format!(
            "head -c 600000 /dev/urandom >sent; novacron vm cp {route} sent {vm}:/tmp
             novacron vm cp {route} {vm}:/tmp/sent back; cmp sent back"
        );
        user.check(&copy, 0, &[]);
        user.check(
            &format!("novacron vm cp {route} sent {vm}:/none/x"),
            1,
            &["no directory /none"],
        );
    }
    user.check(&format!("{exec} --timeout 5 -- sleep 600"), 7, &["within 5 s"]);
    user.check(&format!("{exec} -- head -c 12000000 /dev/zero >/dev/null"), 1, &["cut after"]);
    user.check(&format!("{exec} -- hostname"), 0, &[vm]);

    user.check(&format!("{ssh} killall qemu-ga"), 0, &[]);
    user.until(&format!("novacron vm get {vm}"), "192.168.222.");
    let addresses = get(&client, vm).await.unwrap().addresses;
    ticking.consoles.open_new(cluster, &ticking.id);
    let operation = migrate(&client, vm, "", 0).await;
    let ended = client.wait(&operation, LIMIT, |_| ()).await.unwrap();
    if !ticking.arrived_intact(cluster).await {
        return false;
    }
    assert_eq!(ended.status, "done", "{}", ended.message);
    user.check(&format!("{ssh} hostname; {exec} -- echo over SSH"), 0, &[vm, "over SSH"]);
    user.until(&format!("novacron vm get {vm}"), &addresses[0]);
    user.check("cut -d' ' -f1 known_hosts | sort -u | wc -l | grep -x 1", 0, &[]);
    user.check("cat known_hosts", 0, &[&format!("{}.novacron", ticking.id)]);

    user.run(&format!("{ssh} killall dropbear"));
    user.check(&format!("{exec} -- true"), 1, &["qemu-guest-agent", "openssh-server"]);
    true
}
