//! A provider gains and loses regions in place.
//!
//! Provider 1, `cloud`, has the region `north`, in which image 1 is mapped.

use novacron_domain::{
    envelope::Command,
    provider::{NewZone, ProviderCommand, RegionChange},
    rejected::Rejected,
};

use crate::{
    compute::rental::{grant_default_zone, run_rented_vm, with_provider},
    world::{World, id, name, rented_spec},
};

fn cluster() -> World {
    let mut world = with_provider();
    let map = ProviderCommand::MapImage {
        provider: id(1),
        region: "north".to_owned(),
        image: id(1),
        provider_image_id: Some("ami-1".to_owned()),
    };
    world.apply_as_admin(Command::Provider(map)).unwrap();
    world
}

fn change(world: &mut World, added: Option<&str>, removed: Option<&str>) -> Result<(), Rejected> {
    let zone = |region: &str| NewZone {
        host: id(13),
        name: name("z13"),
        region: region.to_owned(),
        zone: "a".to_owned(),
    };
    let regions = RegionChange {
        added: added.map(zone).into_iter().collect(),
        removed: removed.map(str::to_owned).into_iter().collect(),
    };
    let update = ProviderCommand::Update {
        provider: id(1),
        credentials: None,
        limit: None,
        etag: None,
        budget_micros: Default::default(),
        options: None,
        regions: Some(Box::new(regions)),
    };
    world.apply_as_admin(Command::Provider(update)).map(drop)
}

/// The number of the provider's zones, of its regions with mapped images, and of those with prices.
fn counts(world: &World) -> [usize; 3] {
    let state = &world.state;
    [state.zones_of(id(1)).count(), state.providers[&id(1)].images.len(), state.regions.len()]
}

#[test]
fn other_regions_keep_their_images_and_prices() {
    let mut world = cluster();
    change(&mut world, Some("south"), None).unwrap();
    assert_eq!(counts(&world), [3, 1, 1]);

    change(&mut world, None, Some("north")).unwrap();
    assert_eq!(counts(&world), [1, 0, 0]);
}

#[test]
fn region_that_is_needed_or_taken_is_refused() {
    for (has_vm, added, removed, part) in [
        (true, Some("south"), Some("north"), "has the machine of VM default/vm1"),
        (false, None, Some("north"), "name at least one region"),
        (false, Some("north"), None, "belongs to provider cloud already"),
    ] {
        let mut world = cluster();
        if has_vm {
            grant_default_zone(&mut world);
            run_rented_vm(&mut world, 1, rented_spec(90_000));
        }

        let refused = change(&mut world, added, removed).unwrap_err();
        assert!(refused.message.contains(part), "{refused}");
    }
}
