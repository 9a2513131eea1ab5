//! Checks that guests can write to a host's Ceph pools. Reading as root proves little: it also works in a full pool,
//! without rights to the data pool, and with a `ceph.conf` that QEMU cannot open.

use std::{
    fs::File,
    io::{Error, ErrorKind, Result, Write},
    os::unix::fs::PermissionsExt,
    process::Command,
    time::Duration,
};

use cli::Finding;
use domain::host::FileSystemUsage;
use drivers::pool::{
    Location,
    ceph::{self, CephPool},
};
use rustix::fs::{MemfdFlags, memfd_create};
use serde_json::json;

use crate::config::Config;

const QEMU_CONF: &str = "/etc/libvirt/qemu.conf";
/// QEMU's user on Debian and on Red Hat, and a stand-in without rights of its own.
const QEMU_USERS: [&str; 3] = ["libvirt-qemu", "qemu", "nobody"];
const TIMEOUT: Duration = Duration::from_secs(30);

pub(super) async fn check(config: &Config) -> Vec<Finding> {
    let mut checks = Vec::new();
    for host in config.host.iter().filter(|host| host.driver.get_ref() == "libvirt") {
        for (name, location) in &host.pools {
            let Ok(Location::Rbd(pool)) = location.parse() else { continue };
            let check = format!("host.{}.pool.{name}", host.name.get_ref());
            // Each program that it runs has a deadline.
            checks.push(tokio::task::spawn_blocking(move || check_pool(&check, &pool)));
        }
    }

    let mut findings = Vec::new();
    for check in checks {
        findings.extend(check.await.unwrap_or_default());
    }
    findings
}

fn check_pool(check: &str, pool: &CephPool) -> Vec<Finding> {
    let keyring = check_keyring(&format!("{check}.keyring"), pool);
    keyring.into_iter().chain(check_writes(&format!("{check}.write"), pool)).collect()
}

fn check_keyring(check: &str, pool: &CephPool) -> Option<Finding> {
    let keyring = pool.keyring().ok()??;
    if keyring.metadata().ok()?.permissions().mode() & 0o004 == 0 {
        return None;
    }

    let found = format!("every local user can read {}, and with it all disks", keyring.display());
    Some(Finding::warning(check, found, format!("chmod 600 {}", keyring.display())))
}

fn check_writes(check: &str, pool: &CephPool) -> Option<Finding> {
    if !rustix::process::geteuid().is_root() {
        return Some(Finding::skipped(
            check,
            "only root can write as QEMU's user",
            "run this as root",
        ));
    }

    let written = match Location::Rbd(pool.clone()).read_id() {
        Ok(_) => write_to_new_image(pool),
        Err(error) if error.kind() == ErrorKind::TimedOut => Err(error),
        // The check of the pool's id reports it.
        Err(_) => return None,
    };
    Some(match written {
        Ok(user) => Finding::good(check, format!("QEMU can write to it as user {user}")),
        Err(error) => {
            let message = error.to_string();
            let (found, remedy) =
                message.rsplit_once("; ").unwrap_or((&message, "check `ceph health detail`"));
            Finding::bad(check, found, remedy)
        }
    })
}

/// Returns the name of the user that has written.
fn write_to_new_image(pool: &CephPool) -> Result<String> {
    let user = QemuUser::find()?;
    let mut read = user.command("test");
    if !plumbing::run(read.arg("-r").arg(&pool.conf), TIMEOUT)?.status.success() {
        return Err(Error::other(format!(
            "QEMU's user {} cannot read {1}; chmod 644 {1}, and let that user enter its directory",
            user.name,
            pool.conf.display()
        )));
    }

    pool.check_data_pool(&pool.pool_for_data()?)?;
    if pool.usage().is_ok_and(FileSystemUsage::is_full) {
        return Err(Error::other(
            "the pool is full, so its guests wait; free space, or raise the quota that `ceph df detail` shows",
        ));
    }

    let image = ceph::partial_name();
    pool.create_image(&image, 1 << 20)?;
    let written = write(pool, &image, &user);
    let removed = pool.rbd(&["rm", "--no-progress", &pool.spec(&image)]);
    written.and(removed).map(|_| user.name)
}

fn write(pool: &CephPool, image: &str, user: &QemuUser) -> Result<()> {
    let mut command = user.command("qemu-io");
    let mut options = json!({ "driver": "rbd", "pool": pool.name, "image": image, "user": pool.user, "conf": pool.conf });

    // QEMU gets the key from libvirt, and cannot read the keyring. Every user could see it among the arguments.
    if let Some(key) = pool.key()? {
        let mut file = File::from(memfd_create("key", MemfdFlags::CLOEXEC)?);
        file.write_all(key.as_bytes())?;
        command.stdin(file).args(["--object", "secret,id=key,format=base64,file=/dev/stdin"]);
        options["key-secret"] = "key".into();
    }

    command.args(["-c", "write -q -P 1 0 4k", "-c", "flush", "-c", "read -q -P 1 0 4k"]);
    command.arg(format!("json:{}", json!({ "driver": "raw", "file": options })));
    let output = plumbing::run(&mut command, TIMEOUT)?;
    if output.status.success() {
        return Ok(());
    }

    let printed = String::from_utf8_lossy(&[output.stderr, output.stdout].concat()).into_owned();
    Err(Error::other(format!(
        "QEMU cannot write to a new image: {}; check `ceph health detail`, the rights of client.{}, and that \
         qemu-block-extra is installed",
        printed.lines().last().unwrap_or("it has ended without a message"),
        pool.user
    )))
}

struct QemuUser {
    name: String,
    group: String,
}

impl QemuUser {
    fn find() -> Result<QemuUser> {
        let conf = std::fs::read_to_string(QEMU_CONF).unwrap_or_default();
        for name in setting(&conf, "user").into_iter().chain(QEMU_USERS) {
            let output = plumbing::run(Command::new("id").args(["-g", name]), TIMEOUT)?;
            if output.status.success() {
                let own_group = String::from_utf8_lossy(&output.stdout);
                let group = setting(&conf, "group").unwrap_or_else(|| own_group.trim());
                return Ok(QemuUser { name: name.to_owned(), group: group.to_owned() });
            }
        }
        Err(Error::other(format!("QEMU's user is unknown; set `user` in {QEMU_CONF}")))
    }

    fn command(&self, program: &str) -> Command {
        let mut command = Command::new("setpriv");
        command.args(["--reuid", &self.name, "--regid", &self.group, "--init-groups", program]);
        command
    }
}

/// Reads a name from `qemu.conf`, in which `+` marks a numeric id.
fn setting<'a>(conf: &'a str, key: &str) -> Option<&'a str> {
    let (_, value) = conf
        .lines()
        .filter_map(|line| line.split_once('='))
        .rfind(|(name, _)| name.trim() == key)?;
    Some(value.split(['"', '\'']).nth(1)?.trim_start_matches('+'))
}
