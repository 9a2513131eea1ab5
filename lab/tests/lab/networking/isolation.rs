//! On `nat`, guests reach those of their own project, and those of others only if neither project is isolated.
//!
//! Five guests run on one host, started through the driver without a cluster. An isolated project has its own network,
//! `novacron-nat-PROJECT`; the others share `novacron-nat`. The guest's command `reach ADDRESS` prints the id of the VM
//! that responds, or `nobody`.

use std::{io::Write, net::IpAddr, os::unix::net::UnixStream, sync::Arc};

use domain::{Fence, vm::VmSpec};
use drivers::{Driver, LaunchSpec, conformance::Fixture};
use eventually::eventually;
use novacron_lab::DriverHost;

use crate::{
    compute::driver::{LibvirtFixture, name},
    harness::programs,
    ticking_guest::can_run,
};

/// A guest and its address.
struct NatGuest {
    launch: LaunchSpec,
    address: IpAddr,
}

impl LibvirtFixture {
    async fn start_in_project(&self, project: &str, isolated: bool) -> LaunchSpec {
        let launch = self.launch_spec(Fence::new(1, 1));
        let cmdline = "g.tick=0 g.dhcp=1".to_owned();
        let spec = Arc::new(VmSpec { cmdline, ..VmSpec::clone(&launch.spec) });
        let launch = LaunchSpec { project: name(project), isolated, spec, ..launch };
        self.driver.prepare(&launch).await.unwrap();
        self.driver.start(&launch).await.unwrap();
        launch
    }

    /// Returns a guest's console output from an offset, and the next offset.
    async fn output(&self, launch: &LaunchSpec, from: u64) -> (String, u64) {
        let (output, next) = self.driver.console_log(launch.vm, from, 1 << 20).await.unwrap();
        (String::from_utf8_lossy(&output).into_owned(), next)
    }

    /// Waits until host and guest agree on the guest's address.
    async fn await_address(&self, launch: LaunchSpec) -> NatGuest {
        eventually(async || {
            let addresses = self.driver.addresses(launch.vm).await.unwrap();
            let (output, _) = self.output(&launch, 0).await;
            if let [address] = addresses[..]
                && output.contains(&format!("guest-ip {address}\r"))
            {
                return Ok(NatGuest { launch: launch.clone(), address });
            }
            Err(format!("{addresses:?}: {output}"))
        })
        .await
    }

    /// Whether one guest reaches another, according to its own console.
    async fn reaches(&self, from: &NatGuest, to: &NatGuest) -> bool {
        let (_, before) = self.output(&from.launch, 0).await;
        let console = self.driver.console().unwrap().console_socket(from.launch.vm).await.unwrap();
        // Keep the socket open: input is lost if it closes before the guest has read it.
        let mut console = UnixStream::connect(console).unwrap();
        writeln!(console, "reach {}", to.address).unwrap();
        let prefix = format!("reached {}: ", to.address);
        eventually(async || {
            let (output, _) = self.output(&from.launch, before).await;
            let responder = output.split_once(&prefix).and_then(|(_, rest)| rest.split_once('\r'));
            if let Some((responder, _)) = responder {
                assert!(
                    [&*to.launch.vm.to_string(), "nobody"].contains(&responder),
                    "{responder} answers"
                );
                return Ok(responder != "nobody");
            }
            Err(format!("no answer: {output}"))
        })
        .await
    }

    fn has_network(&self, name: &str) -> bool {
        let all = self.host.virsh(&["net-list", "--all", "--name"]).unwrap();
        all.lines().any(|line| line.trim() == name)
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn isolated_project_is_reachable_only_from_its_own_guests() {
    if !can_run("networks of isolated projects") {
        return;
    }
    let libvirt = LibvirtFixture::connect(DriverHost::start(&programs()).unwrap()).await;
    let driver = &libvirt.driver;
    // Columns: a guest's project, whether that is isolated.
    let projects =
        [("red", true), ("red", true), ("blue", true), ("grey", false), ("default", false)];
    let mut started = Vec::new();
    for (project, isolated) in projects {
        started.push(libvirt.start_in_project(project, isolated).await);
    }
    let mut guests = Vec::new();
    for launch in started {
        guests.push(libvirt.await_address(launch).await);
    }
    let network = |guest: &NatGuest| guest.launch.isolated.then(|| guest.launch.project.clone());
    for from in &guests {
        for to in &guests {
            let (here, there) = (&from.launch.project, &to.launch.project);
            let expected = network(from) == network(to);
            assert_eq!(libvirt.reaches(from, to).await, expected, "{here} reaches {there}");
        }
    }

    // Isolating a running VM's project takes effect at the VM's next start.
    let [red, other_red, _, grey, default] = &guests[..] else { panic!("there are five") };
    let isolated = LaunchSpec { isolated: true, ..grey.launch.clone() };
    driver.start(&isolated).await.unwrap();
    assert!(libvirt.reaches(default, grey).await, "it was moved while it ran");
    driver.kill(isolated.vm, isolated.fence).await.unwrap();
    driver.start(&isolated).await.unwrap();
    let grey = libvirt.await_address(isolated).await;
    assert!(!libvirt.reaches(&grey, default).await && !libvirt.reaches(default, &grey).await);

    // The network exists as long as one of its VMs does.
    for (guest, stays) in [(red, true), (other_red, false)] {
        driver.release(guest.launch.vm, guest.launch.fence).await.unwrap();
        assert_eq!(libvirt.has_network("novacron-nat-red"), stays);
    }
    assert!(libvirt.has_network("novacron-nat-blue") && libvirt.has_network("novacron-nat"));
}
