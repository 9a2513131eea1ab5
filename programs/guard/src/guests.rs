//! Finds a host's QEMU processes by their arguments and open files, and kills them with SIGKILL.

use std::{
    collections::BTreeSet,
    ffi::OsStr,
    os::{fd::OwnedFd, unix::ffi::OsStrExt},
    path::{Path, PathBuf},
};

use guard::{MANUFACTURER, SPARED_FAMILY};
use rustix::{
    event::{PollFd, PollFlags, Timespec, poll},
    process::{Pid, PidfdFlags, Signal, pidfd_open, pidfd_send_signal},
};

/// The directory that has one directory for each instance of the host.
pub(crate) struct Guests(PathBuf);

impl Guests {
    pub(crate) fn of(instances: PathBuf) -> Guests {
        Guests(instances)
    }

    /// Sends SIGKILL to the host's guests and returns the killed processes. Spared guests, whose VMs never fail over,
    /// are killed only on request.
    pub(crate) fn kill(&self, include_spared: bool) -> Vec<KilledProcess> {
        pids()
            .filter_map(|pid| self.kill_if(pid, |guest| include_spared || !guest.spared))
            .collect()
    }

    /// Sends SIGKILL to one VM's guest.
    pub(crate) fn kill_one(&self, id: &str) -> Vec<KilledProcess> {
        pids().filter_map(|pid| self.kill_if(pid, |guest| guest.id == id)).collect()
    }

    /// Sends SIGKILL to the guests of these VMs.
    pub(crate) fn kill_each(&self, ids: &BTreeSet<String>) -> Vec<KilledProcess> {
        pids().filter_map(|pid| self.kill_if(pid, |guest| ids.contains(&guest.id))).collect()
    }

    /// Whether [`Guests::kill`] would kill any guest.
    pub(crate) fn has_any(&self, include_spared: bool) -> bool {
        pids().any(|pid| {
            Guest::of(pid)
                .is_some_and(|guest| (include_spared || !guest.spared) && self.owns(pid, &guest))
        })
    }

    /// Whether the guard can find this VM's guest on the host.
    pub(crate) fn has_one(&self, id: &str) -> bool {
        pids()
            .any(|pid| Guest::of(pid).is_some_and(|guest| guest.id == id && self.owns(pid, &guest)))
    }

    /// Kills a process if it is a guest of this host and matches the predicate. It checks again after opening a pidfd,
    /// in case the PID was reused.
    fn kill_if(&self, pid: Pid, predicate: impl Fn(&Guest) -> bool) -> Option<KilledProcess> {
        let is_target =
            || Guest::of(pid).is_some_and(|guest| predicate(&guest) && self.owns(pid, &guest));
        if !is_target() {
            return None;
        }
        let process = pidfd_open(pid, PidfdFlags::empty()).ok()?;
        let killed = is_target() && pidfd_send_signal(&process, Signal::KILL).is_ok();
        killed.then_some(KilledProcess(process))
    }

    /// Whether a guest belongs to this host: it has a file or socket open in its instance directory, at least its
    /// console. The arguments cannot identify the host, because a migrated guest must see the same machine as before.
    fn owns(&self, pid: Pid, guest: &Guest) -> bool {
        let instance = self.0.join(&guest.id);
        let process = Path::new("/proc").join(pid.to_string());
        let sockets = std::fs::read(process.join("net/unix")).unwrap_or_default();
        let ours = sockets_bound_in(&sockets, &instance);
        let files = std::fs::read_dir(process.join("fd")).into_iter().flatten().flatten();
        files.filter_map(|file| std::fs::read_link(file.path()).ok()).any(|open| {
            open.starts_with(&instance) || ours.iter().any(|socket| open.as_os_str() == &**socket)
        })
    }
}

/// The pidfd of a process that was sent SIGKILL. A process blocked on a disk may exit late or never.
pub(crate) struct KilledProcess(OwnedFd);

impl KilledProcess {
    /// Whether the process has exited, with all its threads.
    pub(crate) fn has_exited(&self) -> bool {
        let mut process = [PollFd::new(&self.0, PollFlags::IN)];
        poll(&mut process, Some(&Timespec::default())).is_ok_and(|ready| ready == 1)
    }
}

fn pids() -> impl Iterator<Item = Pid> {
    let processes = std::fs::read_dir("/proc").into_iter().flatten().flatten();
    processes.filter_map(|entry| entry.file_name().to_str()?.parse().ok()).filter_map(Pid::from_raw)
}

/// Returns the Unix sockets bound in a directory, as `/proc/PID/fd` names them. `table` is the content of
/// `/proc/PID/net/unix`.
fn sockets_bound_in(table: &[u8], directory: &Path) -> Vec<String> {
    const INODE: usize = 6;
    let rows = table.split(|byte| *byte == b'\n').filter_map(|row| {
        let mut fields = row.split(|byte| *byte == b' ').filter(|field| !field.is_empty());
        let inode = std::str::from_utf8(fields.nth(INODE)?).ok()?.to_owned();
        Some((inode, Path::new(OsStr::from_bytes(fields.next()?))))
    });
    rows.filter(|(_, path)| path.starts_with(directory))
        .map(|(inode, _)| format!("socket:[{inode}]"))
        .collect()
}

/// A NovaCron guest of any host on this machine.
#[derive(Debug, PartialEq, Eq)]
struct Guest {
    /// Its VM's id.
    id: String,
    /// Whether it keeps running when the lease expires, because its VM never fails over.
    spared: bool,
}

impl Guest {
    fn of(pid: Pid) -> Option<Guest> {
        let arguments = std::fs::read(Path::new("/proc").join(pid.to_string()).join("cmdline"));
        Guest::from_cmdline(&arguments.ok()?)
    }

    fn from_cmdline(arguments: &[u8]) -> Option<Guest> {
        let after = |option: &[u8]| {
            let mut arguments = arguments.split(|byte| *byte == 0);
            arguments.by_ref().find(|argument| *argument == option)?;
            arguments.next()
        };
        let smbios = after(b"-smbios")?;
        let has_field = |name: &str, value: &str| {
            let wanted = format!("{name}={value}");
            smbios.split(|byte| *byte == b',').any(|part| part == wanted.as_bytes())
        };
        if !has_field("manufacturer", MANUFACTURER) {
            return None;
        }
        let id = std::str::from_utf8(after(b"-uuid")?).ok()?.to_owned();
        Some(Guest { id, spared: has_field("family", SPARED_FAMILY) })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn guest_is_recognised_by_its_arguments() {
        let rows = [
            ("qemu -uuid 7 -smbios type=1,manufacturer=NovaCron", Some(false)),
            ("qemu -uuid 7 -smbios type=1,manufacturer=NovaCron,family=failover-stay", Some(true)),
            // The VM's owner controls the kernel arguments.
            (
                "qemu -uuid 7 -smbios type=1,manufacturer=NovaCron -append family=failover-stay",
                Some(false),
            ),
            ("qemu -uuid 7 -smbios type=1,manufacturer=NovaCronX", None),
            ("qemu -uuid 7 -append manufacturer=NovaCron", None),
            ("qemu -smbios type=1,manufacturer=NovaCron", None),
            ("qemu -smbios", None),
            ("", None),
        ];
        for (text, spared) in rows {
            let guest = Guest::from_cmdline(&text.replace(' ', "\0").into_bytes());
            assert_eq!(guest.map(|guest| guest.spared), spared, "{text}");
        }
    }

    #[test]
    fn socket_is_matched_by_its_directory() {
        let table = b"Num       RefCount Protocol Flags    Type St Inode Path\n\
            ffff: 00000002 00000000 00010000 0001 01  21 /state/bodies/7/console.sock\n\
            ffff: 00000002 00000000 00010000 0001 01  22 /state/bodies/77/console.sock\n\
            ffff: 00000002 00000000 00010000 0001 01  23\n\
            ffff: 00000002 00000000 00010000 0001 01  24 @abstract\n";
        assert_eq!(sockets_bound_in(table, Path::new("/state/bodies/7")), ["socket:[21]"]);
    }
}
