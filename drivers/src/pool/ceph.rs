//! A pool of a Ceph cluster, reached through Ceph's own programs. Unlike a library call, a child that hangs can be
//! killed. A call that has timed out may still take effect.

mod space;

use std::{
    fmt,
    io::{Error, ErrorKind, Result},
    path::{Path, PathBuf},
    process::Output,
    str::FromStr,
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use domain::id::PoolId;
use newtype_uuid::GenericUuid;
use serde::{Deserialize, de::DeserializeOwned};

use super::{is_name, with_deadline};

/// The prefix of a Ceph pool's location, and of QEMU's name for an image.
pub const SCHEME: &str = "rbd:";
/// The time limit of a command that moves no data. Ceph needs 30 s to notice a dead client.
pub const TIMEOUT: Duration = Duration::from_secs(60);
/// The features of a disk's image. `fast-diff` lists changes without reading objects, and `deep-flatten` frees a
/// clone's snapshots from its parent.
pub const FEATURES: &str =
    "--image-feature=layering,exclusive-lock,object-map,fast-diff,deep-flatten";
/// Begins the name of an unfinished image. The time of creation follows, Unix seconds, and a random number.
pub const PARTIAL_PREFIX: &str = "novacron-partial-";
/// The time in which a monitor or an OSD must answer one request, seconds.
const REQUEST_TIMEOUT_S: u8 = 15;
const DEFAULT_USER: &str = "admin";
const DEFAULT_CONF: &str = "/etc/ceph/ceph.conf";
/// An empty image whose oldest snapshot is named by the pool's id.
const MARKER: &str = "novacron-pool";

/// A Ceph pool, and how this host signs in.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CephPool {
    /// The pool's name in Ceph.
    pub name: String,
    /// The Ceph user, without `client.`.
    pub user: String,
    /// The file that names the monitors and the keyring.
    pub conf: PathBuf,
    /// The pool for the data of new images, such as an erasure-coded one. `None`: Ceph's configuration decides.
    pub data_pool: Option<String>,
}

/// A snapshot, as `rbd snap ls` prints it.
#[derive(Debug, Deserialize)]
pub struct Snapshot {
    /// Rises with each snapshot of an image.
    pub id: u64,
    /// The snapshot's name.
    pub name: String,
}

impl FromStr for CephPool {
    type Err = String;

    /// Parses `rbd:POOL?user=NAME&conf=FILE&data-pool=POOL`. The options have defaults.
    fn from_str(text: &str) -> std::result::Result<CephPool, String> {
        let text = text.strip_prefix(SCHEME).unwrap_or_default();
        let (name, options) = text.split_once('?').unwrap_or((text, ""));
        if name.contains('/') || options.split('&').any(|option| option.starts_with("namespace=")) {
            return Err(
                "an RBD namespace or image, which cannot be a pool; create a Ceph pool for NovaCron, and use rbd:POOL".into(),
            );
        }
        if !is_name(name) {
            return Err(
                "an invalid Ceph pool; use rbd:POOL, with letters, digits, `.`, `_` and `-`".into(),
            );
        }

        let mut user = DEFAULT_USER;
        let mut conf = DEFAULT_CONF;
        let mut data_pool = None;
        for option in options.split_terminator('&') {
            match option.split_once('=') {
                Some(("user", value)) => user = value,
                Some(("conf", value)) => conf = value,
                Some(("data-pool", value)) => data_pool = Some(value),
                Some(_) | None => {
                    return Err(format!(
                        "a Ceph pool with the option `{option}`; it takes data-pool, user and conf"
                    ));
                }
            }
        }

        if !data_pool.is_none_or(is_name) {
            return Err(
                "a Ceph pool with an invalid data-pool; give the name of another Ceph pool".into(),
            );
        }
        if !is_name(user) || user.starts_with("client.") {
            return Err("a Ceph pool with an invalid user; give the name without `client.`".into());
        }
        if !Path::new(conf).is_absolute() {
            return Err("a Ceph pool with a relative conf; use an absolute path".into());
        }
        Ok(CephPool {
            name: name.to_owned(),
            user: user.to_owned(),
            conf: conf.into(),
            data_pool: data_pool.map(str::to_owned),
        })
    }
}

impl fmt::Display for CephPool {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let user = (self.user != DEFAULT_USER).then(|| format!("user={}", self.user));
        let conf =
            (self.conf != Path::new(DEFAULT_CONF)).then(|| format!("conf={}", self.conf.display()));
        let data_pool = self.data_pool.as_ref().map(|pool| format!("data-pool={pool}"));
        let options: Vec<String> = [user, conf, data_pool].into_iter().flatten().collect();

        let separator = if options.is_empty() { "" } else { "?" };
        write!(f, "{SCHEME}{}{separator}{}", self.name, options.join("&"))
    }
}

/// A new name for an unfinished image. If its creator dies, a driver removes it later.
#[must_use]
pub fn partial_name() -> String {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    format!("{PARTIAL_PREFIX}{}-{:x}", now.as_secs(), fastrand::u64(..))
}

/// Parses a program's output.
///
/// # Errors
/// If it is not the expected JSON.
pub fn parse<T: DeserializeOwned>(output: &str) -> Result<T> {
    let unexpected = |error| Error::other(format!("Ceph's output is unexpected: {error}"));
    serde_json::from_str(output).map_err(unexpected)
}

/// Treats an error of this kind as success, for a step that may have been done before.
///
/// # Errors
/// Every other error.
pub fn tolerate<T>(kind: ErrorKind, result: Result<T>) -> Result<()> {
    result.map(drop).or_else(|error| if error.kind() == kind { Ok(()) } else { Err(error) })
}

/// The program's own last message, or else the last line of the library's log. That log can continue after the message.
fn reason_in(stderr: &str) -> Option<&str> {
    let lines = || stderr.lines().rev().map(str::trim).filter(|line| !line.is_empty());
    let has_timestamp = |line: &str| line.starts_with(|char: char| char.is_ascii_digit());

    lines().find(|line| !has_timestamp(line)).or_else(|| lines().next())
}

/// Whether `rados` has reached the pool, and not found the object there.
fn is_missing_object(reason: &str) -> bool {
    let steps = ["error getting omap", "error listing watchers", "error removing"];
    steps.iter().any(|step| reason.starts_with(step)) && reason.contains(": (2) ")
}

impl CephPool {
    /// The name by which `rbd` knows an image or a snapshot of this pool.
    #[must_use]
    pub fn spec(&self, image: &str) -> String {
        format!("{}/{image}", self.name)
    }

    /// Runs `rbd`, `rados` or `ceph` as the pool's user, and returns its output.
    ///
    /// # Errors
    /// If it fails. A missing name, a taken name and a timeout have their own kinds.
    pub fn run(&self, program: &str, arguments: &[&str], timeout: Duration) -> Result<String> {
        let mut command = with_deadline(program, timeout);
        command.arg("--conf").arg(&self.conf).args(["--id", &self.user]);
        for request in ["client-mount", "rados-mon-op", "rados-osd-op"] {
            command.arg(format!("--{request}-timeout={REQUEST_TIMEOUT_S}"));
        }
        self.result(program, &super::output(command.args(arguments), timeout)?)
    }

    /// Runs an `rbd` command that moves no data.
    ///
    /// # Errors
    /// As [`CephPool::run`].
    pub fn rbd(&self, arguments: &[&str]) -> Result<String> {
        self.run("rbd", arguments, TIMEOUT)
    }

    /// Runs a `rados` command on an object of the pool. A missing object gives no output.
    ///
    /// # Errors
    /// As [`CephPool::run`].
    pub fn rados(&self, arguments: &[&str]) -> Result<String> {
        let arguments = [&["--pool", self.name.as_str()], arguments].concat();
        match self.run("rados", &arguments, TIMEOUT) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(String::new()),
            output => output,
        }
    }

    /// Creates an empty image for a disk.
    ///
    /// # Errors
    /// As [`CephPool::run`].
    pub fn create_image(&self, image: &str, bytes: u64) -> Result<()> {
        let size = format!("--size={bytes}B");
        let spec = self.spec(image);
        let mut create = vec!["create", FEATURES, &size, &spec];
        if let Some(pool) = &self.data_pool {
            create.extend(["--data-pool", pool]);
        }
        self.rbd(&create).map(drop)
    }

    fn result(&self, program: &str, output: &Output) -> Result<String> {
        let (user, conf) = (&self.user, self.conf.display());
        let stderr = String::from_utf8_lossy(&output.stderr);
        let reason = reason_in(&stderr).unwrap_or(program);
        let lacks_key = stderr.contains("keyring") && stderr.contains("connect");
        // The programs exit with the error's number. `timeout` kills itself along with its child.
        let code = match output.status.code() {
            // `rados` only prints the number.
            Some(1) if program == "rados" && stderr.contains(": (110) ") => Some(110),
            Some(1) if program == "rados" && is_missing_object(reason) => Some(2),
            code => code,
        };
        let (kind, message) = match code {
            Some(0) => return Ok(String::from_utf8_lossy(&output.stdout).into_owned()),
            Some(127) => {
                (ErrorKind::Other, format!("{program} is missing; run `apt install ceph-common`"))
            }
            None | Some(110 | 124 | 137) => (
                ErrorKind::TimedOut,
                format!(
                    "Ceph does not respond, or the pool is full; check `ceph health`, and that this host reaches the monitors in {conf}"
                ),
            ),
            _ if !self.conf.exists() => (
                ErrorKind::Other,
                format!("{conf} is missing; copy it from a host of the Ceph cluster"),
            ),
            Some(code) if code == 13 || lacks_key || stderr.contains("not permitted") => (
                ErrorKind::PermissionDenied,
                format!(
                    "Ceph refuses client.{user}; put the output of `ceph auth get client.{user}` into this host's \
                     keyring, and check that the user has `profile rbd` for pool {} and for the data pool of its images",
                    self.name
                ),
            ),
            Some(2) => (ErrorKind::NotFound, reason.to_owned()),
            Some(17) => (ErrorKind::AlreadyExists, reason.to_owned()),
            Some(_) => (ErrorKind::Other, reason.to_owned()),
        };
        Err(Error::new(kind, message))
    }

    /// Appends an entry to a log, which is an empty image with a snapshot for each entry. Ceph puts concurrent
    /// snapshots into one order, so all readers agree on it. An entry that exists keeps its place.
    ///
    /// # Errors
    /// As [`CephPool::run`].
    pub fn append(&self, log: &str, entry: &str) -> Result<()> {
        let (log, entry) = (self.spec(log), self.spec(&format!("{log}@{entry}")));
        let created = self.rbd(&["create", "--size=0", "--image-feature=layering", &log]);
        tolerate(ErrorKind::AlreadyExists, created)?;
        tolerate(ErrorKind::AlreadyExists, self.rbd(&["snap", "create", "--skip-quiesce", &entry]))
    }

    /// The entries of a log, oldest first.
    ///
    /// # Errors
    /// As [`CephPool::run`].
    pub fn entries(&self, log: &str) -> Result<Vec<String>> {
        let mut all: Vec<Snapshot> =
            parse(&self.rbd(&["snap", "ls", "--format=json", &self.spec(log)])?)?;
        all.sort_by_key(|snapshot| snapshot.id);
        Ok(all.into_iter().map(|snapshot| snapshot.name).collect())
    }

    /// Checks that the user may read a data pool. Ceph creates and opens images without that right.
    ///
    /// # Errors
    /// If the pool is missing or forbidden. The message has the remedy.
    pub fn check_data_pool(&self, pool: &str) -> Result<()> {
        let data = CephPool { name: pool.to_owned(), ..self.clone() };
        let Err(error) = data.rados(&["listwatchers", MARKER]) else { return Ok(()) };

        let user = &self.user;
        let message = if error.kind() == ErrorKind::PermissionDenied {
            format!(
                "Ceph refuses client.{user} in the data pool {pool}; add `profile rbd pool={pool}` to the user's osd \
                 rights with `ceph auth caps`"
            )
        } else if error.to_string().contains("error opening pool") {
            format!("Ceph has no data pool {pool}; `ceph osd pool ls` lists its pools")
        } else {
            return Err(error);
        };
        Err(Error::new(error.kind(), message))
    }

    pub(super) fn create_id(&self) -> Result<PoolId> {
        if let Some(pool) = &self.data_pool {
            self.check_data_pool(pool)?;
        }

        match self.read_id() {
            Err(error) if error.kind() == ErrorKind::NotFound => {}
            existing => return existing,
        }
        self.append(MARKER, &PoolId::from_untyped_uuid(uuid::Uuid::now_v7()).to_string())?;
        self.read_id()
    }

    pub(super) fn read_id(&self) -> Result<PoolId> {
        let entries = match self.entries(MARKER) {
            Err(error) if error.to_string().contains("error opening pool") => {
                let message =
                    format!("Ceph has no pool {}; `ceph osd pool ls` lists its pools", self.name);
                return Err(Error::other(message));
            }
            Err(error) if error.kind() == ErrorKind::NotFound => Vec::new(),
            entries => entries?,
        };
        entries.iter().find_map(|name| name.parse().ok()).ok_or_else(|| {
            let message = format!(
                "it is not a pool yet; run `novacron node make-pool '{self}'` on one of its hosts"
            );
            Error::new(ErrorKind::NotFound, message)
        })
    }

    /// The first of the user's keyrings that exists.
    ///
    /// # Errors
    /// As [`CephPool::run`].
    pub fn keyring(&self) -> Result<Option<PathBuf>> {
        let name = format!("client.{}", self.user);
        let mut show = with_deadline("ceph-conf", TIMEOUT);
        show.arg("--conf").arg(&self.conf).args([
            "--name",
            &name,
            "--show-config-value",
            "keyring",
        ]);
        let keyrings = self.result("ceph-conf", &super::output(&mut show, TIMEOUT)?)?;
        Ok(keyrings.split([',', ';', ' ', '\n']).map(PathBuf::from).find(|path| path.is_file()))
    }

    /// The user's key in base64. `None` without a keyring: Ceph may need no key.
    ///
    /// # Errors
    /// As [`CephPool::run`].
    pub fn key(&self) -> Result<Option<String>> {
        let Some(keyring) = self.keyring()? else { return Ok(None) };

        let mut print = with_deadline("ceph-authtool", TIMEOUT);
        print.args(["--print-key", "--name", &format!("client.{}", self.user)]).arg(keyring);
        let key = self.result("ceph-authtool", &super::output(&mut print, TIMEOUT)?)?;
        Ok(Some(key.trim().to_owned()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn late_log_line_does_not_hide_the_reason() {
        let log = "2027-01-02T18:57:18.713+0000 7f0f776446c0 -1 monclient: no authorizer?";
        let reason = "error getting omap key set vms/a: (2) No such file or directory";

        assert_eq!(reason_in(&format!("{log}\n{reason}\n{log}\n")), Some(reason));
        assert_eq!(reason_in(log), Some(log));
    }
}
