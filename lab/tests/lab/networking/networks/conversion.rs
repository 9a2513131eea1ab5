//! Two real guests on different hosts move from their hosts' NAT to the project's `nat`, and then to a private network.

use super::{Lab, guest_options};
use crate::ticking_guest::can_run;

const VMS: [&str; 2] = ["one", "two"];

#[tokio::test(flavor = "multi_thread")]
async fn guests_move_from_the_hosts_nat_to_networks() {
    if !can_run("converted and private networks of real guests") {
        return;
    }
    let lab = Lab::start().await;
    running_guests_are_converted_at_their_reboot(&lab);
    guests_talk_over_ipv6(&lab);
    address_stays_through_a_reset_and_a_rollback(&lab);
    private_network_has_no_way_out(&lab);
}

fn running_guests_are_converted_at_their_reboot(lab: &Lab) {
    lab.step("convert");
    // A VM that may be rented is on its host's NAT, and stays there when it no longer may.
    for vm in VMS {
        let options = guest_options(vm);
        let (size, cmdline) = options.split_once("--cmdline").unwrap();
        let apart = "--label app=pair --apart-from app=pair";
        lab.run(&format!("novacron vm create {vm} {size} {apart} --rent 1/h --stopped"));
        lab.run(&format!("novacron vm update {vm} --rent none --cmdline {cmdline}"));
        lab.run(&format!("novacron vm start {vm}"));
    }
    assert_ne!(lab.host_of("one"), lab.host_of("two"));
    for vm in VMS {
        lab.user.until(&Lab::exec(vm, "ip address show eth0"), "inet 192.168.222.");
    }
    lab.user.check("novacron network convert nat --yes", 0, &["must restart", "one", "two"]);
    for vm in VMS {
        lab.run(&Lab::exec(vm, "ping -c 1 -W 30 192.168.222.1"));
        lab.run(&format!("novacron vm reboot {vm}"));
    }
    VMS.into_iter().for_each(|vm| lab.await_boot(vm));
    lab.user.until(&Lab::exec("one", "reach two"), "reached two: two");
}

/// The test guest has no DHCPv6 client, so it gets its address by hand. Its route comes from the host.
fn guests_talk_over_ipv6(lab: &Lab) {
    lab.step("IPv6");
    let addresses = VMS.map(|vm| lab.address_with(vm, ':'));
    for (vm, address) in VMS.iter().zip(&addresses) {
        // Its DHCP script has flushed the link-local address. Restarting IPv6 brings that back.
        let restart =
            "for off in 1 0; do echo $off >/proc/sys/net/ipv6/conf/eth0/disable_ipv6; done";
        lab.run(&Lab::exec(vm, restart));
        lab.run(&Lab::exec(vm, &format!("ip address add {address}/128 dev eth0")));
    }
    let response = format!("bytes from {}", addresses[1]);
    lab.user.until(&Lab::exec("one", "ping -6 -c 1 -W 5 two"), &response);
}

fn address_stays_through_a_reset_and_a_rollback(lab: &Lab) {
    let address = lab.ipv4_of("two");
    lab.run("novacron volume create data --size 16M && novacron vm attach two data");
    lab.run("novacron snapshot create two before");
    for command in ["vm reboot two --force", "vm rollback two before"] {
        lab.step(command);
        lab.run(&format!("novacron {command}"));
        lab.await_boot("two");
        lab.user.until(&Lab::exec("one", &format!("reach {address}")), ": two");
    }
}

fn private_network_has_no_way_out(lab: &Lab) {
    lab.step("private");
    let ping_outside = format!("ping -c 1 -W 5 {}", novacron_lab::COLLECTOR.ip());
    lab.user.until(&Lab::exec("one", &ping_outside), "bytes from");
    lab.run("novacron network create rehearsal --private --prefix 10.200.0.0/22");
    for vm in VMS {
        lab.run(&format!("novacron vm stop {vm} --force"));
        lab.run(&format!("novacron vm update {vm} --nic rehearsal"));
        lab.run(&format!("novacron vm start {vm}"));
    }
    VMS.into_iter().for_each(|vm| lab.await_boot(vm));
    lab.user.until(&Lab::exec("one", "reach two"), "reached two: two");
    lab.run("novacron vm migrate two");
    lab.user.until(&Lab::exec("one", "reach two"), "reached two: two");
    lab.user.check(&Lab::exec("one", &ping_outside), 1, &["100% packet loss"]);
}
