//! Runs commands in `guestfish`.
//!
//! Its language can run programs on this machine, and arguments come from users and guests. So every byte of an
//! argument is escaped but letters, digits and slashes. The end of a command's output is a random marker, which no
//! guest knows.

use std::{
    fmt::Write as _,
    fs::{self, File, Permissions},
    io::{self, Read, Write},
    os::unix::{
        fs::{FileExt, MetadataExt, PermissionsExt, chown},
        net::UnixListener,
        process::CommandExt,
    },
    path::{Path, PathBuf},
    process::{Child, ChildStdin, Stdio},
    sync::mpsc,
    thread,
    time::Duration,
};

use backup_job::{
    Failure,
    files::{GUESTFISH, MEMORY_MIB},
};
use rustic_core::Id;
use tempfile::TempDir;

use crate::{failure::transient, process};

/// The longest silence of a command. The first start on a host builds the appliance.
const TIMEOUT: Duration = Duration::from_secs(300);
/// guestfish splits longer lines.
const LINE_BYTES_MAX: usize = 8_000;
const OUTPUT_BYTES_MAX: usize = 64 << 20;
const CHUNK_BYTES: usize = 256 << 10;
/// The user and the group `nobody`.
const NOBODY: u32 = 65_534;

pub enum Error {
    /// A command has failed. guestfish takes further ones.
    Refused(String),
    /// The reader of the output has left.
    Abandoned,
    /// guestfish has ended or hangs.
    Broken(String),
}

impl From<Error> for Failure {
    fn from(error: Error) -> Failure {
        match error {
            Error::Refused(reason) | Error::Broken(reason) => {
                transient(format!("{GUESTFISH} has failed: {reason}"))
            }
            Error::Abandoned => transient("the download was cancelled"),
        }
    }
}

fn broken(error: impl std::fmt::Display) -> Error {
    Error::Broken(error.to_string())
}

/// The directory of guestfish's sockets and overlays. It is in memory, since the disks may be encrypted.
pub struct Home {
    directory: TempDir,
    /// The user that guestfish runs as, unless it is this program's.
    user: Option<u32>,
}

impl Home {
    pub fn create() -> io::Result<Home> {
        let user = rustix::process::geteuid().is_root().then_some(NOBODY);
        let mut builder = tempfile::Builder::new();
        let directory = builder
            .prefix("novacron-files-")
            .permissions(Permissions::from_mode(0o700))
            .tempdir_in("/dev/shm")?;

        chown(directory.path(), user, None)?;
        Ok(Home { directory, user })
    }

    /// Creates the socket of a disk.
    pub fn listen(&self, number: usize) -> io::Result<(PathBuf, UnixListener)> {
        let path = self.directory.path().join(format!("disk-{number}"));
        let listener = UnixListener::bind(&path)?;

        std::os::unix::fs::lchown(&path, self.user, None)?;
        Ok((path, listener))
    }
}

/// A running guestfish. libguestfs ends the VM when that process ends.
pub struct Guestfish {
    child: Child,
    commands: ChildStdin,
    output: mpsc::Receiver<Vec<u8>>,
    /// Its standard error, and the length that has been read.
    errors: (File, u64),
    marker: String,
}

impl Guestfish {
    /// Starts the VM, with the disks at these sockets. The calling thread must outlive the result.
    pub fn start(home: Home, sockets: &[PathBuf]) -> Result<Guestfish, Error> {
        let directory = home.directory.path();
        let errors = tempfile::tempfile_in("/dev/shm").map_err(broken)?;
        let mut child = command(&home, sockets)
            .stderr(errors.try_clone().map_err(broken)?)
            .spawn()
            .map_err(broken)?;
        let (Some(commands), Some(mut pipe)) = (child.stdin.take(), child.stdout.take()) else {
            return Err(broken("it has no pipes"));
        };

        let (sender, output) = mpsc::sync_channel(4);
        thread::spawn(move || {
            let mut chunk = vec![0; CHUNK_BYTES];
            while let Ok(length @ 1..) = pipe.read(&mut chunk)
                && sender.send(chunk[..length].to_vec()).is_ok()
            {}
        });

        let marker = Id::random().to_hex().to_string();
        let mut guestfish = Guestfish { child, commands, output, errors: (errors, 0), marker };
        guestfish.text("run", &[])?;

        // QEMU has its files open. Without their names, nothing is left when it ends.
        fs::remove_dir_all(directory).map_err(broken)?;
        Ok(guestfish)
    }

    /// Runs a command, and returns its output.
    pub fn bytes(&mut self, name: &'static str, arguments: &[&[u8]]) -> Result<Vec<u8>, Error> {
        let mut output = Vec::new();
        let mut is_too_long = false;

        self.run((name, arguments, ""), &mut |data| {
            is_too_long |= output.len() + data.len() > OUTPUT_BYTES_MAX;
            output.extend(data.iter().filter(|_| !is_too_long));
            Ok(())
        })?;
        if is_too_long {
            return Err(Error::Refused(
                "the directory has too many entries to list; download it".to_owned(),
            ));
        }
        Ok(output)
    }

    pub fn text(&mut self, name: &'static str, arguments: &[&[u8]]) -> Result<String, Error> {
        self.bytes(name, arguments).map(|bytes| String::from_utf8_lossy(&bytes).into_owned())
    }

    /// Runs a command with its arguments and options, and passes its output on.
    pub fn run(
        &mut self,
        (name, arguments, options): (&'static str, &[&[u8]], &'static str),
        take: &mut dyn FnMut(&[u8]) -> Result<(), Error>,
    ) -> Result<(), Error> {
        // The dash keeps guestfish running after an error.
        let arguments: String = arguments.iter().map(|argument| quote(argument)).collect();
        let line = format!("-{name}{arguments} {options}");
        if line.len() > LINE_BYTES_MAX {
            return Err(Error::Refused(
                "the path is too long; download a directory above it".to_owned(),
            ));
        }

        let end = format!("{}\n", self.marker);
        // If guestfish has ended, its output says why.
        _ = write!(self.commands, "{line}\necho {end}");

        let mut pending = Vec::new();
        loop {
            match self.output.recv_timeout(TIMEOUT) {
                Ok(chunk) => pending.extend_from_slice(&chunk),
                Err(mpsc::RecvTimeoutError::Timeout) => {
                    return Err(broken(format!("it was silent for {TIMEOUT:?}")));
                }
                Err(mpsc::RecvTimeoutError::Disconnected) => {
                    return Err(broken(self.new_errors().trim()));
                }
            }

            // Nothing follows the marker.
            let is_complete = pending.ends_with(end.as_bytes());
            let length = pending.len().saturating_sub(end.len());
            if length > 0 {
                take(&pending[..length])?;
                pending.drain(..length);
            }
            if is_complete {
                return self.verdict();
            }
        }
    }

    fn verdict(&mut self) -> Result<(), Error> {
        let errors = self.new_errors();
        let Some((_, error)) = errors.split_once("libguestfs: error: ") else { return Ok(()) };

        let reason = reason(error);
        let has_crashed = errors.contains("appliance closed the connection")
            || errors.contains("call launch before");
        Err(if has_crashed { Error::Broken(reason) } else { Error::Refused(reason) })
    }

    /// Returns the beginning of what guestfish has written to its standard error since the last call.
    fn new_errors(&mut self) -> String {
        let (file, offset) = &mut self.errors;
        let mut bytes = vec![0; 16 << 10];
        let length = file.read_at(&mut bytes, *offset).unwrap_or(0);

        *offset = file.metadata().map_or(*offset, |metadata| metadata.len());
        String::from_utf8_lossy(&bytes[..length]).into_owned()
    }
}

impl Drop for Guestfish {
    fn drop(&mut self) {
        _ = self.child.kill();
        _ = self.child.wait();
    }
}

/// guestfish gets neither this program's rights nor its environment, apart from its own settings.
fn command(home: &Home, sockets: &[PathBuf]) -> std::process::Command {
    let directory = home.directory.path();
    let is_setting = |name: &str| {
        name == "PATH" || name.starts_with("LIBGUESTFS_") || name.starts_with("SUPERMIN_")
    };
    let settings = std::env::vars_os().filter(|(name, _)| name.to_str().is_some_and(is_setting));

    let mut command = process::child(GUESTFISH);
    command.env_clear().env("LIBGUESTFS_MEMSIZE", MEMORY_MIB.to_string()).envs(settings);
    command.env("LIBGUESTFS_BACKEND", "direct").env("LC_ALL", "C.UTF-8");
    command.env("LIBGUESTFS_TMPDIR", directory).env("XDG_RUNTIME_DIR", directory);
    command.current_dir("/").stdin(Stdio::piped()).stdout(Stdio::piped());

    if let Some(user) = home.user {
        let kvm_group = Path::new("/dev/kvm").metadata().map(|device| device.gid());
        command.uid(user).gid(kvm_group.ok().filter(|group| *group != 0).unwrap_or(NOBODY));
    }

    command.args(["--ro", "--format=raw"]);
    for socket in sockets {
        command.arg("--add").arg(format!("nbd://?socket={}", socket.display()));
    }
    command
}

/// Shortens an error of libguestfs. It may begin with the name of the call, and end with hints for developers.
fn reason(error: &str) -> String {
    let error = match error.split_once(": ") {
        Some((call, rest)) if !call.contains(' ') => rest,
        Some(_) | None => error,
    };
    let reason = error.split("\nThis usually").next().unwrap_or_default();
    reason.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// Writes an argument as one quoted word, after a space.
fn quote(argument: &[u8]) -> String {
    let mut word = " \"".to_owned();
    for byte in argument {
        if byte.is_ascii_alphanumeric() || *byte == b'/' {
            word.push(char::from(*byte));
        } else {
            _ = write!(word, "\\x{byte:02x}");
        }
    }
    word + "\""
}

#[cfg(test)]
mod tests {
    #[test]
    fn error_keeps_its_reason() {
        let no_appliance = "cannot find any suitable appliance (search path: /usr/lib/guestfs)";
        assert_eq!(super::reason(no_appliance), no_appliance);
        assert_eq!(super::reason("ls: /a: No such\nfile\nThis usually means"), "/a: No such file");
    }

    #[test]
    fn argument_has_no_character_with_a_meaning() {
        for (argument, expected) in [
            (&b"/etc/a"[..], r#" "/etc/a""#),
            (b"/a\n!b | c", r#" "/a\x0a\x21b\x20\x7c\x20c""#),
            (b"\"\\\xff", r#" "\x22\x5c\xff""#),
        ] {
            assert_eq!(super::quote(argument), expected);
        }
    }
}
