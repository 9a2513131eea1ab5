//! An emulated machine (`lab/machine`) with KVM, an IOMMU, devices for guests, and a driver.

use std::{
    io::{BufRead, BufReader, Write},
    net::{Ipv4Addr, TcpStream},
    path::{Path, PathBuf},
    process::{Child, Stdio},
    time::Duration,
};

use anyhow::{Context, Result, bail};
use eventually::Wait;

use crate::{hypervisor::LIBVIRT_DRIVER, network::Network, programs, root::Root};

const SCRIPT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/machine");

/// A NIC that shares its IOMMU group with a sound device, a disk controller with two virtual functions, and a USB stick.
const DEVICES: &str = "-machine kernel-irqchip=split -device intel-iommu,intremap=on,caching-mode=on,aw-bits=48 \
    -device pcie-root-port,id=p1,chassis=1 -device e1000e,bus=p1,addr=0.0,multifunction=on,romfile= \
    -device ich9-intel-hda,bus=p1,addr=0.1 -device pcie-root-port,id=p2,chassis=2 -device nvme-subsys,id=s \
    -device nvme,bus=p2,serial=n1,subsys=s,sriov_max_vfs=2,sriov_vq_flexible=4,sriov_vi_flexible=2 \
    -device qemu-xhci -blockdev null-co,node-name=u -device usb-storage,drive=u,serial=STICK1";

const SETUP: &str = r#"
modprobe -a vfio_pci vfio_iommu_type1 e1000e nvme xhci_pci
until [ -c /dev/nvme0 ]; do sleep 1; done
echo 0 >/sys/class/nvme/nvme0/device/sriov_drivers_autoprobe
until echo 2 >/sys/class/nvme/nvme0/device/sriov_numvfs; do sleep 1; done
useradd --system --user-group libvirt-qemu
chmod 666 /dev/kvm
mkdir -p /etc/libvirt
printf 'auth_unix_rw = "none"\nkeepalive_interval = -1\n' >/etc/libvirt/libvirtd.conf
# libvirt would ask each emulator for its capabilities.
rm -f /usr/bin/qemu-system-i386 /usr/bin/kvm
{ virtlogd & libvirtd & socat TCP-LISTEN:7002,fork,reuseaddr UNIX-CONNECT:/run/driver.sock & } &>/var/log/daemons.log
until virsh domcapabilities >/dev/null; do sleep 1; done
"#;

/// The machine. It is switched off when this is dropped.
pub struct DeviceHost {
    processes: Vec<Child>,
    programs: PathBuf,
    network: Network,
    root: Root,
}

impl DeviceHost {
    /// Starts the machine and its libvirt.
    ///
    /// # Errors
    /// If it is not ready in time.
    pub fn start(programs: &Path) -> Result<DeviceHost> {
        let (root, network) = (Root::create(programs)?, Network::create(1, 1)?);
        let (netns, directory) = (network.netns(0), root.path().to_owned());
        let mut host =
            DeviceHost { processes: Vec::new(), programs: programs.to_owned(), network, root };
        let (mut machine, mut forward) = (netns.command(SCRIPT), netns.command("socat"));
        machine
            .env("PORTS", "7002")
            .args([&directory, &directory])
            .arg("h1")
            .args(DEVICES.split_whitespace());
        forward
            .arg(format!("UNIX-LISTEN:{},fork", host.socket().display()))
            .arg("TCP:127.0.0.1:7002");
        for mut command in [machine, forward] {
            command.env("PATH", programs::path()).stdin(Stdio::null()).stderr(Stdio::null());
            host.processes
                .push(command.spawn().with_context(|| format!("cannot start {command:?}"))?);
        }
        let wait = Wait::start().every(Duration::from_secs(1));
        while host.run_within("true", 5).is_err() {
            wait.try_block("the machine does not boot")?;
        }
        host.run(SETUP).map(|_| host)
    }

    /// Starts the driver with these options, after killing one that runs.
    ///
    /// # Errors
    /// If it is not ready in time.
    pub fn start_driver(&self, options: &str) -> Result<()> {
        let program = self.programs.join(LIBVIRT_DRIVER);
        self.run(&format!(
            "[ ! -f /run/driver.pid ] || kill -KILL $(cat /run/driver.pid)
             flock /var/lib/novacron/d/lock true || true; rm -f /run/driver.sock
             {} --socket /run/driver.sock --state /var/lib/novacron/d {options} &>>/var/log/driver.log &
             echo $! >/run/driver.pid
             until [ -S /run/driver.sock ]; do kill -0 $! || {{ cat /var/log/driver.log; false; }}; sleep 0.5; done",
            program.display()
        ))
        .map(drop)
    }

    /// Runs a script of bash on the machine, which stops at its first failure. Returns its output.
    ///
    /// # Errors
    /// If it fails or takes too long. The error has its output.
    pub fn run(&self, script: &str) -> Result<String> {
        self.run_within(script, 300)
    }

    fn run_within(&self, script: &str, timeout_s: u64) -> Result<String> {
        const END: &str = "the script has exited with ";
        let netns = self.network.netns(0);
        let mut shell = netns.open(|| TcpStream::connect((Ipv4Addr::LOCALHOST, 7_001)))?;
        shell.set_read_timeout(Some(Duration::from_secs(timeout_s)))?;
        writeln!(shell, "(set -e\n{script}\n) </dev/null; echo; echo {END}$?; exit")?;
        let mut output = String::new();
        for line in BufReader::new(shell).lines().map_while(Result::ok) {
            match line.strip_prefix(END) {
                Some("0") => return Ok(output),
                Some(_) => break,
                None => output.extend([&*line, "\n"]),
            }
        }
        bail!("{script}: {output}")
    }

    /// The socket on this machine that leads to the driver.
    #[must_use]
    pub fn socket(&self) -> PathBuf {
        self.root.path().join("driver.sock")
    }
}

impl Drop for DeviceHost {
    fn drop(&mut self) {
        for process in &mut self.processes {
            let _ = process.kill();
            let _ = process.wait();
        }
    }
}
