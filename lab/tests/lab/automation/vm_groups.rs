//! VM groups of real guests. Each runs a web server that responds with the guest's MAC address.

mod hourly_load;

use novacron_lab::Hosts;

use crate::{
    compute::guest_access::{User, import_image},
    harness::cluster_of,
    ticking_guest::can_run,
};

/// The options of a template for the test guest.
const GUEST: &str = "--image access --vcpus 1 --memory 160 --no-ssh-keys --cmdline 'g.web=1 g.dhcp=1 g.tick=0 g.noshell=1'";

/// The names of the VMs of the group `web`.
fn members(user: &User) -> Vec<String> {
    let (code, text) = user.run("novacron vm list --group web");
    assert_eq!(code, 0, "{text}");
    text.split_whitespace().filter(|word| word.starts_with("web-")).map(str::to_owned).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn each_kind_of_check_notices_a_failure_on_the_hosts_nat() {
    if !can_run("health checks of real guests") {
        return;
    }
    let cluster = cluster_of(1, Hosts::Real).await;
    import_image(&cluster);
    let user = User::new(&cluster);
    user.check(&format!("novacron vm-group create web {GUEST} --health agent"), 0, &[]);
    user.until("novacron vm-group wait web", "1 healthy");
    let vm = members(&user).remove(0);
    user.check(&format!("novacron vm-group protect {vm}"), 0, &[]);
    let get = format!("novacron vm get {vm} -o json");
    for (check, expected) in [
        ("http:80/missing", "the response has status 404"),
        ("tcp:80", "\"healthy\""),
        ("tcp:81", "the connection was refused"),
        ("http:80/", "\"healthy\""),
    ] {
        user.check(&format!("novacron vm-group update web --health {check}"), 0, &[]);
        user.until(&get, expected);
    }
    user.check("novacron vm-group update web --health agent", 0, &[]);
    user.check(&format!("novacron vm ssh {vm} -- killall qemu-ga"), 0, &[]);
    user.until(&get, "agent does not respond");
}
