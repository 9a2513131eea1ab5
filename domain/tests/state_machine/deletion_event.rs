//! The event of a deletion keeps the row's project, so that other projects do not receive it.
//!
//! Each resource has its own ids, so id 100 names a VM, an image and an operation.

use novacron_domain::{
    envelope::Command, image::ImageCommand, project::ProjectCommand, vm::VmCommand,
};

use crate::world::{World, id, name, spec};

/// Creates and deletes a VM and an image. Returns the project of each deleted row in the events, in order.
fn deleted(protocol: u32) -> Vec<String> {
    let mut world = World::at_protocol(protocol);
    let (vm, image, project) = (id(100), id(100), name("red"));
    let create = VmCommand::Create {
        vm,
        project: project.clone(),
        name: name("web"),
        spec: spec().into(),
        start: false,
        operation: id(100),
    };
    let create_image = ImageCommand::Create {
        image,
        name: name("own"),
        // Images can belong to a project only since protocol 5.
        project: (protocol > 4).then(|| project.clone()),
        files: Vec::new(),
        disk_mib: 0,
        origin: String::new(),
        holder: None,
        os: Default::default(),
    };
    for command in [
        Command::Project(ProjectCommand::Create { name: project }),
        Command::Vm(create),
        Command::Image(create_image),
        Command::Vm(VmCommand::Delete { vm, etag: None, operation: id(101), now: false }),
        Command::Image(ImageCommand::Delete { image }),
    ] {
        world.apply_as_admin(command).unwrap();
    }
    let events = world.state.events.iter();
    let projects = events.flat_map(|event| {
        let deleted = event.changes.iter().filter(|change| change.is_delete());
        deleted.map(|change| event.project_of(change).map(ToString::to_string).unwrap_or_default())
    });
    projects.collect()
}

#[test]
fn deletion_event_has_the_project_of_the_row() {
    assert_eq!(deleted(5), ["red", "red"]);
    // Protocol 4 has no field for the project.
    assert_eq!(deleted(4), ["", ""]);
}
