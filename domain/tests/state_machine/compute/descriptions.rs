//! Descriptions of VMs, hosts and projects.

use novacron_domain::{
    State,
    envelope::Command,
    host::HostCommand,
    limit::DESCRIPTION_BYTES_MAX,
    patch::Patch,
    project::ProjectCommand,
    vm::{SpecPatch, VmCommand, VmSpec},
};

use crate::{
    compute::disks::with_running_vms,
    world::{grant, id, name, spec},
};

pub fn update(spec: VmSpec, keep_omitted: bool) -> Command {
    let patch = SpecPatch { full_spec: Some(Box::new(spec)), keep_omitted, ..SpecPatch::default() };
    Command::Vm(VmCommand::Update { vm: id(1), patch: Box::new(patch), etag: None })
}

/// The commands that describe VM 1, host 1 and the default project.
fn describe(text: &str) -> [Command; 3] {
    let project = ProjectCommand::Update {
        name: name("default"),
        quota: None,
        offers: None,
        isolated: None,
        etag: None,
        budget_micros: Patch::Keep,
        cost_label: Patch::Keep,
        description: Some(text.to_owned()),
        advice: None,
        requires_encryption: None,
        device_quota: Default::default(),
        disk_limits: None,
    };
    [
        update(VmSpec { description: text.to_owned(), ..spec() }, false),
        Command::Host(HostCommand::Describe { host: id(1), description: text.to_owned() }),
        Command::Project(project),
    ]
}

fn descriptions(state: &State) -> [&str; 3] {
    [
        &state.vms[&id(1)].spec.description,
        &state.hosts[&id(1)].description,
        &state.projects[&name("default")].description,
    ]
}

#[test]
fn descriptions_change_while_the_vm_runs() {
    let mut world = with_running_vms(&[(1, 1)]);
    let instance = world.state.instance_of(id(1)).cloned();
    let longest = "ä".repeat(DESCRIPTION_BYTES_MAX / 2);
    let too_long = format!("{longest}x");
    // The text, and whether it is accepted.
    let cases = [
        ("a\n\tb", true),
        ("\u{1b}[2J", false),
        (too_long.as_str(), false),
        (longest.as_str(), true),
        ("", true),
    ];
    let mut expected = "";
    for (text, is_accepted) in cases {
        for command in describe(text) {
            assert_eq!(world.apply_as_admin(command).is_ok(), is_accepted, "{text:?}");
        }
        expected = if is_accepted { text } else { expected };
        assert_eq!(descriptions(&world.state), [expected; 3]);
        assert_eq!(world.state.instance_of(id(1)), instance.as_ref());
        assert_eq!(world.state.vms[&id(1)].generation, 1);
    }
}

#[test]
fn older_clients_and_new_leases_keep_the_new_fields() {
    let mut world = with_running_vms(&[(1, 1)]);
    for command in describe("notes") {
        world.apply_as_admin(command).unwrap();
    }
    let mut full = VmSpec::clone(&world.state.vms[&id(1)].spec);
    full.placement.prefer_apart_from = [(name("app").into(), "web".to_owned())].into();
    world.apply_as_admin(update(full.clone(), false)).unwrap();
    world.apply_as_admin(update(spec(), true)).unwrap();
    world.apply_as_node(grant(1)).unwrap();
    assert_eq!(descriptions(&world.state), ["notes"; 3]);
    assert_eq!(*world.state.vms[&id(1)].spec, full);
}
