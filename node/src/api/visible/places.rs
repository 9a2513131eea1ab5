//! Territories and locations. Every caller may see them, because the specs of VMs name them.

use proto::{convert::place, v1};

use super::CallerView;

impl CallerView {
    /// All territories, ordered by name.
    pub(in crate::api) fn show_territories(&self) -> Vec<v1::Territory> {
        self.state().territories.values().map(|row| place::territory(row)).collect()
    }

    /// All locations, ordered by name. Their addresses and round trips need a cluster role.
    pub(in crate::api) fn show_locations(&self) -> Vec<v1::Location> {
        let full_state = self.full_state().ok();
        let rows = self.state().locations.values().map(|row| match full_state {
            Some(state) => {
                let round_trips = place::round_trips(state, row);
                let set = round_trips.iter().filter(|it| it.source == "set");
                let ms = set.map(|it| (it.from.clone(), it.ms)).collect();
                v1::Location { round_trips, ms, ..place::location(row) }
            }
            None => v1::Location { address: String::new(), ..place::location(row) },
        });
        rows.collect()
    }
}
