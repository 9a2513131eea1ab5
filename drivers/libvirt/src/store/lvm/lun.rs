//! The SCSI reservation of a LUN, which is also the lock on LVM's metadata.
//!
//! Only hosts with a registered key may write. A host *locks* by changing its key on one path, and then finding no other
//! host's key changed. The LUN orders these commands, so two hosts never both succeed. To preempt a host removes its
//! keys, and with them both its lock and its right to write.

use std::{
    cell::Cell,
    collections::BTreeSet,
    fmt,
    fs::File,
    io::{Error, ErrorKind, Result},
    path::PathBuf,
    time::{Duration, Instant},
};

use drivers::pool::lvm::run;

/// How long a host may keep the lock before others preempt it. A change takes a fraction of a second.
const LOCK_TIME_MAX: Duration = Duration::from_secs(30);
const LOCK_TIMEOUT: Duration = Duration::from_secs(120);
/// "Write exclusive, all registrants".
const RESERVATION: &str = "--prout-type=7";
/// The bits of a key that are zero unless the host locks. They differ from one lock to the next.
const LOCK_BITS: u64 = 0xffff;

/// The key that a host registers on each path.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct HostKey(u64);

impl HostKey {
    pub(super) fn random() -> HostKey {
        HostKey::of(uuid::Uuid::now_v7().as_u64_pair().1)
    }

    pub(super) fn parse(text: &str) -> Option<HostKey> {
        u64::from_str_radix(text, 16).ok().filter(|key| *key != 0).map(HostKey::of)
    }

    pub(super) const fn of(key: u64) -> HostKey {
        HostKey(key & !LOCK_BITS)
    }
}

impl fmt::Display for HostKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:x}", self.0)
    }
}

/// The paths to a LUN. A command that this host's key does not allow fails with [`ErrorKind::PermissionDenied`].
pub(super) struct Lun<'a> {
    pub(super) paths: Vec<PathBuf>,
    pub(super) key: HostKey,
    pub(super) local_lock: &'a File,
    /// While the host locks: the path and its key.
    pub(super) lock: &'a Cell<Option<(usize, u64)>>,
}

/// Parses the output of `sg_persist --read-keys`.
fn parse_keys(output: &str) -> Vec<u64> {
    let keys = output.lines().filter_map(|line| line.trim().strip_prefix("0x"));
    let mut keys: Vec<u64> = keys.filter_map(|key| u64::from_str_radix(key, 16).ok()).collect();
    keys.sort_unstable();
    keys
}

fn is_refusal(error: &Error) -> bool {
    error.kind() == ErrorKind::PermissionDenied
}

impl Lun<'_> {
    fn send(&self, path: usize, options: &str) -> Result<String> {
        let device = self.paths[path].to_string_lossy();
        let arguments: Vec<&str> = options.split(' ').chain([&*device]).collect();
        run("sg_persist", &arguments, Some(self.local_lock))
    }

    /// Returns the result of the first path that reaches the LUN.
    fn on_any_path<T>(&self, command: impl Fn(usize) -> Result<T>) -> Result<T> {
        let mut result =
            Err(Error::new(ErrorKind::TimedOut, "no path reaches the LUN; check `multipath -ll`"));
        for path in 0..self.paths.len() {
            result = command(path);
            if result.as_ref().err().is_none_or(is_refusal) {
                break;
            }
        }
        result
    }

    /// The registered keys, once for each path of their host.
    pub(super) fn keys(&self) -> Result<Vec<u64>> {
        // The default length has room for 1,023 keys.
        self.on_any_path(|path| self.send(path, "--read-keys")).map(|output| parse_keys(&output))
    }

    /// Changes a path's key. The LUN refuses unless the path has the key `from`.
    fn change_key(&self, path: usize, from: u64, to: u64) -> Result<()> {
        self.register_with(
            path,
            &format!("--out --register --param-rk={from:x} --param-sark={to:x}"),
        )
    }

    /// Asks the LUN to keep its keys when it loses power, if it can. The last registration decides that.
    fn register_with(&self, path: usize, options: &str) -> Result<()> {
        match self.send(path, &format!("{options} --param-aptpl")) {
            Err(error) if error.kind() == ErrorKind::Unsupported => self.send(path, options),
            result => result,
        }
        .map(drop)
    }

    /// Registers the host's key on all paths. From then on the host can write.
    pub(super) fn register(&self) -> Result<()> {
        let register = |path| {
            self.register_path(path, self.key.0)?;
            self.send(path, &format!("--out --reserve {RESERVATION} --param-rk={}", self.key))
                .map(drop)
        };
        let mut results: Vec<Result<()>> = (0..self.paths.len()).map(register).collect();
        if results.iter().any(Result::is_ok) { Ok(()) } else { results.pop().unwrap_or(Ok(())) }
    }

    /// This host's keys, once for each of its registrations.
    pub(super) fn own_keys(&self) -> Result<Vec<u64>> {
        Ok(self.keys()?.into_iter().filter(|key| HostKey::of(*key) == self.key).collect())
    }

    /// Whether the LUN has the host's plain key, if only for a path that is gone. A preemption leaves none.
    pub(super) fn has_plain_key(&self) -> Result<bool> {
        Ok(self.keys()?.contains(&self.key.0))
    }

    /// A key of this host that differs from its plain one. Other hosts take it for a lock.
    pub(super) fn marked_key(&self) -> u64 {
        self.key.0 | fastrand::u64(1..=LOCK_BITS)
    }

    /// Changes marked keys back to the plain one, which ends a lock that an earlier process has left. Returns the paths
    /// that reach the LUN but have no key. Paths that do not reach it are dropped, so that no later command waits for them.
    pub(super) fn reset_keys(&mut self) -> Result<Vec<usize>> {
        let keys: BTreeSet<u64> = self.own_keys()?.into_iter().collect();

        let mut reachable = Vec::new();
        let mut without_key = Vec::new();
        for (path, device) in self.paths.iter().enumerate() {
            let mut attempts = keys.iter().map(|key| self.change_key(path, *key, self.key.0));
            match attempts.find(|result| !result.as_ref().is_err_and(is_refusal)) {
                Some(Ok(())) => {}
                Some(Err(_)) => continue,
                None => without_key.push(reachable.len()),
            }
            reachable.push(device.clone());
        }
        self.paths = reachable;

        if keys.iter().any(|key| *key != self.key.0) {
            // A marked key that is still there belongs to a path that has failed.
            for key in self.own_keys()?.into_iter().filter(|key| *key != self.key.0) {
                self.remove_key(key)?;
            }
        }
        Ok(without_key)
    }

    /// Reserves the LUN for the hosts with a key. It changes nothing if the LUN is reserved.
    pub(super) fn reserve(&self) -> Result<()> {
        let reserve = format!("--out --reserve {RESERVATION} --param-rk={}", self.key);
        self.on_any_path(|path| self.send(path, &reserve)).map(drop)
    }

    /// Gives a path a key. The LUN allows this even if the host was preempted.
    pub(super) fn register_path(&self, path: usize, key: u64) -> Result<()> {
        self.register_with(path, &format!("--out --register-ignore --param-sark={key:x}"))
    }

    /// Removes the keys of paths that are gone. The paths in `new` must not have the plain key. Follow it by
    /// `reset_keys`.
    ///
    /// The LUN removes keys only by value, so the present paths first change to `marked`. They can write throughout.
    pub(super) fn remove_stale_keys(&self, new: &[usize], marked: u64) -> Result<()> {
        let old: Vec<usize> = (0..self.paths.len()).filter(|path| !new.contains(path)).collect();
        if self.keys()?.iter().filter(|key| **key == self.key.0).count() <= old.len() {
            return Ok(());
        }

        for path in &old {
            self.change_key(*path, self.key.0, marked)?;
        }
        let keys = format!("--param-rk={marked:x} --param-sark={}", self.key);
        let path = old.first().copied().unwrap_or_default();
        self.send(path, &format!("--out --preempt {RESERVATION} {keys}")).map(drop)
    }

    /// Aborts the key's commands that are under way too, if the LUN can. A key that is gone is no error.
    fn remove_key(&self, key: u64) -> Result<()> {
        let preempt = |path| {
            let own =
                self.lock.get().filter(|lock| lock.0 == path).map_or(self.key.0, |lock| lock.1);
            let options = format!("{RESERVATION} --param-rk={own:x} --param-sark={key:x}");
            match self.send(path, &format!("--out --preempt-abort {options}")) {
                Err(error) if error.kind() == ErrorKind::Unsupported => {
                    self.send(path, &format!("--out --preempt {options}"))
                }
                result => result,
            }
        };
        self.on_any_path(preempt)
            .map(drop)
            .or_else(|it| if is_refusal(&it) { Ok(()) } else { Err(it) })
    }

    /// Removes all keys of another host. It cannot write until it registers again.
    pub(super) fn preempt(&self, host: HostKey) -> Result<()> {
        const ROUNDS_MAX: usize = 5;
        for _ in 0..ROUNDS_MAX {
            // In order, so its lock goes last.
            let keys: BTreeSet<u64> =
                self.keys()?.into_iter().filter(|key| HostKey::of(*key) == host).collect();
            if keys.is_empty() {
                return Ok(());
            }
            tracing::warn!(what = %host, "preempting the host with this key");
            keys.into_iter().try_for_each(|key| self.remove_key(key))?;
        }
        Err(Error::new(ErrorKind::PermissionDenied, format!("the LUN keeps the key {host}")))
    }

    fn other_lock(&self) -> Result<Option<u64>> {
        Ok(self
            .keys()?
            .into_iter()
            .find(|key| key & LOCK_BITS != 0 && HostKey::of(*key) != self.key))
    }

    /// Takes the lock. Preempts a host that keeps it for too long.
    pub(super) fn lock(&self) -> Result<()> {
        let begun = Instant::now();
        while begun.elapsed() < LOCK_TIMEOUT {
            let key = self.marked_key();
            let path =
                self.on_any_path(|path| self.change_key(path, self.key.0, key).map(|()| path))?;
            self.lock.set(Some((path, key)));
            let other = self.other_lock().inspect_err(|_| self.unlock())?;
            let Some(other) = other else { return Ok(()) };
            self.unlock();
            let since = Instant::now();
            loop {
                std::thread::sleep(Duration::from_millis(fastrand::u64(20..500)));
                if self.other_lock()? != Some(other) {
                    break;
                }
                if since.elapsed() > LOCK_TIME_MAX {
                    self.preempt(HostKey::of(other))?;
                    break;
                }
            }
        }
        Err(Error::new(ErrorKind::ResourceBusy, "other hosts keep the lock of the LUN"))
    }

    pub(super) fn unlock(&self) {
        if let Some((path, key)) = self.lock.take()
            && let Err(error) = self.change_key(path, key, self.key.0)
        {
            tracing::warn!(%error, "cannot unlock the LUN yet");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_are_parsed_and_belong_to_their_hosts() {
        let output = "  PR generation=0x3, 3 registered reservation keys follow:\n    0xb0000\n    0xa0001\n    0xa0000\n";
        let hosts: Vec<String> =
            parse_keys(output).into_iter().map(|key| HostKey::of(key).to_string()).collect();
        assert_eq!(hosts, ["a0000", "a0000", "b0000"]);
        assert!(
            parse_keys("  PR generation=0x0, there are NO registered reservation keys\n")
                .is_empty()
        );
        let key = HostKey::random();
        assert_eq!(HostKey::parse(&key.to_string()), Some(key));
    }
}
