//! Hosts that share a LUN. Each is an emulated machine (`lab/machine`) with LVM, libvirt and a driver, and has two paths
//! to a real iSCSI target.

use std::{
    io::{BufRead, BufReader, Write},
    net::{Ipv4Addr, TcpStream},
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    sync::Arc,
    time::Duration,
};

use anyhow::{Context, Result, bail};
use eventually::{LIMIT, Wait};

use crate::{
    ceph::Ceph,
    hypervisor::LIBVIRT_DRIVER,
    network::{BRIDGE, Netns, Network},
    programs,
    root::Root,
};

const SCRIPT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/machine");
const KERNEL: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../target/emulated/stamp");
const TARGET: &str = "iqn.2026-01.test:san";
const SHELL_PORT: u16 = 7_001;
/// The ports of the driver, of libvirt and of migrations.
const PORTS: &str = "7002 16509 49152 49153 49154 49155";

/// Gives a machine its multipath device, and starts libvirt.
const SETUP: &str = r#"
dmsetup create san --uuid mpath-san \
    --table "0 $(blockdev --getsz /dev/sda) multipath 0 0 1 1 round-robin 0 2 1 /dev/sda 1 /dev/sdb 1"
echo libvirt-qemu:x:64055:64055::/var/lib/libvirt:/usr/sbin/nologin >>/etc/passwd
printf 'libvirt-qemu:x:64055:\n' >>/etc/group
chmod 666 /dev/kvm
# A guest must not take half of the one processor from the driver's programs.
echo +cpu >/sys/fs/cgroup/cgroup.subtree_control
mkdir /sys/fs/cgroup/machine && echo 20 >/sys/fs/cgroup/machine/cpu.weight
mkdir -p /etc/libvirt
printf 'listen_tls = 0\nlisten_tcp = 1\nauth_tcp = "none"\nauth_unix_rw = "none"\nkeepalive_interval = -1\n' \
    >/etc/libvirt/libvirtd.conf
printf 'keepalive_interval = -1\n' >/etc/libvirt/qemu.conf
# libvirt would ask each emulator for its capabilities.
rm -f /usr/bin/qemu-system-i386 /usr/bin/kvm
{ virtlogd & libvirtd --listen & } </dev/null >/var/log/libvirtd.log 2>&1
until virsh domcapabilities >/dev/null; do sleep 1; done
"#;

/// Checks that this machine can emulate such hosts.
///
/// # Errors
/// If it cannot, with the reason.
pub fn is_possible() -> Result<(), String> {
    let is_installed =
        Path::new(KERNEL).exists() && programs::require(&["tgtd", "socat", "sg_persist"]).is_ok();
    is_installed.then_some(()).ok_or("`lab/machine --install` has not been run".to_owned())
}

/// A process that is killed when this is dropped.
struct Running(Child);

impl Running {
    fn start(command: &mut Command, log: &Path) -> Result<Running> {
        let log = std::fs::File::create(log)?;
        command
            .env("PATH", programs::path())
            .stdin(Stdio::null())
            .stdout(log.try_clone()?)
            .stderr(log);
        Ok(Running(command.spawn().with_context(|| format!("cannot start {command:?}"))?))
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

struct San {
    _target: Running,
    ceph: Option<Ceph>,
    network: Network,
    root: Root,
}

impl San {
    fn start(hosts: usize, programs: &Path, has_ceph: bool) -> Result<San> {
        let (root, network) = (Root::create(programs)?, Network::create(hosts, 1)?);
        let (lun, control) = (root.path().join("lun"), root.path().join("tgt"));
        std::fs::File::create(&lun)?.set_len(8 << 30)?;
        let (netns, control) = (network.bridge(), format!("TGT_IPC_SOCKET={}", control.display()));
        let mut daemon = netns.command("env");
        daemon.args([
            &control,
            "tgtd",
            "--foreground",
            "--iscsi",
            &format!("portal={BRIDGE}:3260"),
        ]);
        let target = Running::start(&mut daemon, &root.path().join("tgtd.log"))?;
        let setup = format!(
            "until tgtadm --op show --mode system; do sleep 0.1; done
             tgtadm --lld iscsi --op new --mode target --tid 1 --targetname {TARGET}
             tgtadm --lld iscsi --op new --mode logicalunit --tid 1 --lun 1 --backing-store {}
             tgtadm --lld iscsi --op bind --mode target --tid 1 --initiator-address ALL",
            lun.display()
        );
        netns.run(&["env", &control, "timeout", "60", "sh", "-e"], &setup)?;
        let ceph = has_ceph.then(|| Ceph::start(root.path(), &network, programs)).transpose()?;
        Ok(San { _target: target, ceph, network, root })
    }
}

/// An emulated host with the pool [`SanHost::POOL`], and the directory pool `shared` for itself.
pub struct SanHost {
    _processes: [Running; 2],
    number: usize,
    programs: PathBuf,
    san: Arc<San>,
}

impl SanHost {
    /// The hosts' name for the volume group `san`.
    pub const POOL: &str = "san";

    /// Starts hosts, and makes their LUN a pool. With `has_ceph` they also have a pool on a real Ceph.
    ///
    /// # Errors
    /// If one is not ready in time.
    pub fn start(count: usize, programs: &Path, has_ceph: bool) -> Result<Vec<SanHost>> {
        let san = Arc::new(San::start(count, programs, has_ceph)?);
        let hosts: Vec<SanHost> = (0..count)
            .map(|number| SanHost::boot(&san, number, programs))
            .collect::<Result<_>>()?;
        let on_all = |step: fn(&SanHost) -> Result<()>| {
            std::thread::scope(|scope| {
                let threads: Vec<_> =
                    hosts.iter().map(|host| scope.spawn(move || step(host))).collect();
                threads
                    .into_iter()
                    .try_for_each(|thread| thread.join().ok().context("the setup has panicked")?)
            })
        };
        on_all(|host| host.await_shell().and_then(|()| host.run(SETUP).map(drop)))?;
        hosts[0].run("vgcreate san /dev/mapper/san; novacron node make-pool lvm:san")?;
        on_all(|host| {
            let pool = host.directory().join("pool");
            std::fs::create_dir(&pool)?;
            drivers::pool::create(&pool)?;
            host.run(&format!(
                "mkdir /var/lib/novacron/pool; cp {}/* /var/lib/novacron/pool
                 socat TCP-LISTEN:7002,fork,reuseaddr UNIX-CONNECT:/run/driver.sock </dev/null &>/dev/null &",
                pool.display()
            ))?;
            host.start_driver("")
        })?;
        Ok(hosts)
    }

    fn boot(san: &Arc<San>, number: usize, programs: &Path) -> Result<SanHost> {
        let (netns, root, name) =
            (san.network.netns(number), san.root.path(), format!("h{}", number + 1));
        let directory = root.join(&name);
        std::fs::create_dir(&directory)?;
        let mut machine = netns.command(SCRIPT);
        machine.env("PORTS", PORTS).args([&directory, root]).args([
            &name,
            "-device",
            "virtio-scsi-pci",
        ]);
        for path in ["a", "b"] {
            let lun = format!("transport=tcp,portal={BRIDGE}:3260,target={TARGET},lun=1");
            let initiator = format!("initiator-name=iqn.2026-01.test:{name}.{path}");
            machine
                .args(["-blockdev", &format!("driver=iscsi,node-name={path},{lun},{initiator}")]);
            machine.args(["-device", &format!("scsi-block,drive={path}")]);
        }
        let mut forward = netns.command("socat");
        forward
            .arg(format!("UNIX-LISTEN:{}/driver.sock,fork", directory.display()))
            .arg("TCP:127.0.0.1:7002");
        let processes = [
            Running::start(&mut machine, &directory.join("qemu.log"))?,
            Running::start(&mut forward, &directory.join("socat.log"))?,
        ];
        Ok(SanHost {
            _processes: processes,
            number,
            programs: programs.to_owned(),
            san: san.clone(),
        })
    }

    fn machine_logs(&self) -> String {
        let read = |name| std::fs::read_to_string(self.directory().join(name)).unwrap_or_default();
        ["qemu.log", "console.log"].map(read).concat()
    }

    fn await_shell(&self) -> Result<()> {
        let wait = Wait::start().every(Duration::from_secs(1));
        while self.run_within("true", Duration::from_secs(5)).is_err() {
            wait.try_block(format!("the machine does not boot:\n{}", self.machine_logs()))?;
        }
        Ok(())
    }

    /// Starts the driver with further options, after killing one that runs. Its pid is in `/run/driver.pid` on the host.
    ///
    /// # Errors
    /// If it is not ready in time.
    pub fn start_driver(&self, options: &str) -> Result<()> {
        let (address, log) = (Network::address(self.number), self.directory().join("driver.log"));
        let ceph = self
            .ceph()
            .map(|ceph| format!("--pool '{}={}'", Ceph::POOL, ceph.location()))
            .unwrap_or_default();
        self.run(&format!(
            "[ ! -f /run/driver.pid ] || kill -KILL $(cat /run/driver.pid)
             flock /var/lib/novacron/d/lock true || true; rm -f /run/driver.sock
             {LIBVIRT_DRIVER} --socket /run/driver.sock --state /var/lib/novacron/d {options} {ceph} --pool {}=lvm:san \
                 --pool shared=/var/lib/novacron/pool --migration-uri qemu+tcp://{address}/system </dev/null &>>{} &
             echo $! >/run/driver.pid
             until [ -S /run/driver.sock ]; do kill -0 $!; sleep 0.5; done",
            SanHost::POOL,
            log.display()
        ))
        .map(drop)
    }

    /// Runs a script of bash on the host, which stops at its first failure. Returns its output.
    ///
    /// # Errors
    /// If it fails or takes too long. The error has its output.
    pub fn run(&self, script: &str) -> Result<String> {
        self.run_within(script, LIMIT)
    }

    fn run_within(&self, script: &str, timeout: Duration) -> Result<String> {
        const END: &str = "the script has exited with ";
        let netns: Arc<Netns> = self.san.network.netns(self.number);
        let mut shell = netns.open(|| TcpStream::connect((Ipv4Addr::LOCALHOST, SHELL_PORT)))?;
        shell.set_read_timeout(Some(timeout))?;
        let environment = format!(
            "PATH=/usr/local/sbin:$PATH:{} LVM_SUPPRESS_FD_WARNINGS=1",
            self.programs.display()
        );
        writeln!(
            shell,
            "export {environment}; (set -e\n{script}\n) </dev/null; echo \"{END}$?\"; exit"
        )?;
        let mut output = String::new();
        for line in BufReader::new(shell).lines() {
            let line = line.with_context(|| format!("{script}: {output}"))?;
            match line.split_once(END) {
                Some((rest, "0")) => return Ok(output + rest),
                Some((rest, _)) => bail!("{script}: {output}{rest}"),
                None => output.extend([&*line, "\n"]),
            }
        }
        bail!("the shell has ended: {output}")
    }

    /// A directory that the host and this machine share.
    #[must_use]
    pub fn directory(&self) -> PathBuf {
        self.san.root.path().join(format!("h{}", self.number + 1))
    }

    /// The socket on this machine that leads to the host's driver.
    #[must_use]
    pub fn socket(&self) -> PathBuf {
        self.directory().join("driver.sock")
    }

    /// The hosts' Ceph, if they have one.
    #[must_use]
    pub fn ceph(&self) -> Option<&Ceph> {
        self.san.ceph.as_ref()
    }
}

impl Drop for SanHost {
    #[expect(clippy::print_stdout, reason = "the logs are for the reader of a failed test")]
    fn drop(&mut self) {
        if std::thread::panicking() {
            let script = format!(
                "hostname; cat {}/driver.log; dmsetup status; dmesg | tail -n 20",
                self.directory().display()
            );
            let output = self.run_within(&script, Duration::from_secs(30));
            println!("{}", output.unwrap_or_else(|_| self.machine_logs()));
        }
    }
}
