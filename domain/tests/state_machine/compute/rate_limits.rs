//! Rate limits wait for their protocol, and for a driver that has them.

use novacron_domain::{
    host::Capability,
    rejected::Reason,
    vm::{DiskLimits, Network, Nic, VmSpec},
};

use super::{descriptions::update, disks::add_running_vms, undelete::set_opt_ins};
use crate::world::{World, id, name, spec};

#[test]
fn limits_need_a_capable_driver_and_leave_the_instance_alone() {
    let nic = Nic::on(Network::Bridge(name("br0").into()));
    let plain = VmSpec { nics: vec![nic.clone()], ..spec() };
    let of_disks =
        VmSpec { disk_limits: DiskLimits { iops: 9, bandwidth_mib_s: 0 }, ..plain.clone() };
    let of_nic = VmSpec { nics: vec![Nic { bandwidth_mbit: Some(5), ..nic }], ..spec() };

    // Under protocol 7, a bandwidth on a bridge is refused.
    let mut old = add_running_vms(World::at_protocol(7), &[(1, 1)], &plain);
    let refusal = old.apply_as_admin(update(of_nic.clone(), false)).unwrap_err();
    assert_eq!(refusal.reason, Reason::Invalid);

    for limited in [of_disks, of_nic] {
        let mut world = add_running_vms(World::new(), &[(1, 1)], &plain);
        let command = update(limited, false);
        assert_eq!(world.apply_as_admin(command.clone()).unwrap_err().reason, Reason::HostUnfit);

        set_opt_ins(&mut world, 1, &[Capability::RateLimits]);
        let fence = world.state.instance_of(id(1)).unwrap().fence;
        world.apply_as_admin(command).unwrap();

        let state = &world.state;
        assert!(!state.rate_limits(&state.vms[&id(1)], &state.hosts[&id(1)]).is_unlimited());
        assert_eq!(state.instance_of(id(1)).unwrap().fence, fence);
    }
}
