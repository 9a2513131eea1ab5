//! Hosts that share a LUN. Each is an emulated machine (`lab/machine`) with LVM, libvirt and a driver, and has two paths
//! to a real iSCSI target: either as fixed SCSI disks, or through open-iscsi and multipathd (`lab/multipath`).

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
const MULTIPATH: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/multipath");
const ARCHIVE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../target/emulated/multipath.tar");
const PORTALS: [u16; 2] = [3_260, 3_261];
const TARGET: &str = "iqn.2026-01.test:san";
const SHELL_PORT: u16 = 7_001;
/// The ports of the driver, of libvirt and of migrations.
const PORTS: &str = "7002 16509 49152 49153 49154 49155";

/// Gives a machine its multipath device without multipathd.
const FIXED_PATHS: &str = r#"
dmsetup create san --uuid mpath-san \
    --table "0 $(blockdev --getsz /dev/sda) multipath 0 0 1 1 round-robin 0 2 1 /dev/sda 1 /dev/sdb 1"
"#;

/// Makes the second LUN a pool. tgt keeps a pointer to the registration that has reserved a LUN, even after a preemption
/// has freed it. So the first host reserves both, and tests disturb only the other hosts.
const SECOND_POOL: &str = "
vgcreate other /dev/mapper/other; novacron node make-pool lvm:other
for path in /dev/sd?; do
    sg_persist --out --register --param-sark=10000 $path
    sg_persist --out --reserve --prout-type=7 --param-rk=10000 $path
done
";

/// Starts libvirt.
const SETUP: &str = r#"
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

#[derive(Clone, Copy, PartialEq, Eq)]
enum Paths {
    Fixed,
    Multipathd,
}

struct San {
    paths: Paths,
    _target: Running,
    ceph: Option<Ceph>,
    network: Network,
    root: Root,
}

impl San {
    fn start(hosts: usize, programs: &Path, has_ceph: bool, paths: Paths) -> Result<San> {
        let root = Root::create(programs)?;
        let network = Network::create(hosts, 1)?;

        let portals = PORTALS.map(|port| format!("portal={BRIDGE}:{port}")).join(",");
        let mut daemon = network.bridge().command("tgtd");
        daemon.env("TGT_IPC_SOCKET", root.path().join("tgt"));
        daemon.args(["--foreground", "--iscsi", &portals]);
        let target = Running::start(&mut daemon, &root.path().join("tgtd.log"))?;

        let ceph = has_ceph.then(|| Ceph::start(root.path(), &network, programs)).transpose()?;
        let san = San { paths, _target: target, ceph, network, root };
        san.configure(&format!(
            "until tgtadm --op show --mode system; do sleep 0.1; done
             tgtadm --lld iscsi --op new --mode target --tid 1 --targetname {TARGET}
             for lun in 1 2; do
                 truncate -s 8G lun$lun
                 tgtadm --lld iscsi --op new --mode logicalunit --tid 1 --lun $lun --backing-store $PWD/lun$lun
             done
             tgtadm --lld iscsi --op bind --mode target --tid 1 --initiator-address ALL"
        ))?;
        Ok(san)
    }

    /// Runs a script with `tgtadm`, in the directory of the LUNs.
    fn configure(&self, script: &str) -> Result<()> {
        let root = self.root.path().display();
        let script = format!("cd {root}; export TGT_IPC_SOCKET={root}/tgt\n{script}");
        self.network.bridge().run(&["timeout", "60", "sh", "-e"], &script).map(drop)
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
        SanHost::start_on(San::start(count, programs, has_ceph, Paths::Fixed)?, count, programs)
    }

    /// Starts hosts with open-iscsi and multipathd, which queues requests without a limit. A second LUN is the pool `other`.
    ///
    /// # Errors
    /// If one is not ready in time.
    pub fn start_with_multipathd(count: usize, programs: &Path) -> Result<Vec<SanHost>> {
        SanHost::start_on(San::start(count, programs, false, Paths::Multipathd)?, count, programs)
    }

    fn start_on(san: San, count: usize, programs: &Path) -> Result<Vec<SanHost>> {
        let san = Arc::new(san);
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

        on_all(|host| {
            host.await_shell()?;
            host.connect_luns()?;
            host.run(SETUP).map(drop)
        })?;

        hosts[0].run("vgcreate san /dev/mapper/san; novacron node make-pool lvm:san")?;
        if san.paths == Paths::Multipathd {
            hosts[0].run(SECOND_POOL)?;
        }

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
        let disks: &[&str] = if san.paths == Paths::Fixed { &["a", "b"] } else { &[] };
        for path in disks {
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

    fn connect_luns(&self) -> Result<()> {
        let portals = PORTALS.map(|port| format!("{BRIDGE}:{port}")).join(" ");
        match self.san.paths {
            Paths::Fixed => self.run(FIXED_PATHS),
            Paths::Multipathd => self.run(&format!("{MULTIPATH} {ARCHIVE} {TARGET} {portals}")),
        }
        .map(drop)
    }

    /// Runs `iscsiadm` with `--login` or `--logout` for path 0 or 1 of a host with multipathd.
    ///
    /// # Errors
    /// If it fails.
    pub fn change_path(&self, path: usize, option: &str) -> Result<()> {
        let port = PORTALS[path];
        self.run(&format!("iscsiadm -m node -T {TARGET} -p {BRIDGE}:{port} {option}")).map(drop)
    }

    /// Enlarges the LUN of [`SanHost::POOL`] on the target. The hosts do not notice it.
    ///
    /// # Errors
    /// If the target refuses.
    pub fn enlarge_lun(&self, size_gib: u32) -> Result<()> {
        // tgt reads a file's size only when it opens it.
        self.san.configure(&format!(
            "truncate -s {size_gib}G lun1
             tgtadm --lld iscsi --op update --mode logicalunit --tid 1 --lun 1 --params online=0,path=$PWD/lun1"
        ))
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
        let other = if self.san.paths == Paths::Multipathd { "--pool other=lvm:other" } else { "" };

        self.run(&format!(
            "[ ! -f /run/driver.pid ] || kill -KILL $(cat /run/driver.pid)
             flock /var/lib/novacron/d/lock true || true; rm -f /run/driver.sock
             {LIBVIRT_DRIVER} --socket /run/driver.sock --state /var/lib/novacron/d {options} {ceph} {other} --pool {}=lvm:san \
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
