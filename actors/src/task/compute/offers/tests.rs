//! Tests when a reading is due, and when it is held back.

use super::*;

/// Returns numbered machine types with these prices.
fn offers(prices: &[u64]) -> Vec<Offer> {
    let offer = |(number, price): (usize, &u64)| Offer {
        price_micros_per_hour: *price,
        machine_type: format!("m{number}"),
        vcpus: 1,
        memory_mib: 1_024,
        shared_cpu: false,
        arm: false,
        spot_price_micros_per_hour: 0,
        disk_mib: 0,
    };
    prices.iter().enumerate().map(offer).collect()
}

#[test]
fn only_small_changes_are_accepted_without_confirmation() {
    let check = |old: &[u64], new: &[u64], held_back_at: Option<&str>| {
        let found = suspicious_change(&offers(old), &offers(new));
        assert_eq!(found.as_deref(), held_back_at, "{old:?} to {new:?}");
    };
    check(&[], &[5], None);
    check(&[10, 10], &[20, 5], None);
    check(&[10, 10], &[10, 10, 99], None);
    check(&[1_000_000, 10], &[2_000_001, 10], Some("m0 costs 2.000001/h instead of 1.00/h"));
    check(&[500_000], &[200_000], Some("m0 costs 0.20/h instead of 0.50/h"));
    check(&[10; 6], &[10; 5], None);
    check(&[10; 5], &[10; 4], Some("1 of 5 machine types are gone or have no price"));
    check(&[10; 5], &[10, 10, 10, 10, 0], Some("1 of 5 machine types are gone or have no price"));
    // A type without a price could not be rented before either.
    check(&[0, 10], &[10, 10], None);
    check(&[0, 0, 0], &[], None);
    check(&[10, 20], &[], Some("2 of 2 machine types are gone or have no price"));
}

#[test]
fn tariff_is_held_back_if_a_price_changes_a_lot_or_becomes_free() {
    let tariff = |address_micros_per_hour| Tariff { address_micros_per_hour, ..Tariff::default() };
    for (old, new, expected) in [
        (0, 5_000, None),
        (5_000, 5_500, None),
        (5_000, 2_500, None),
        (5_000, 5_000_000, Some("an address for an hour costs 5.00 instead of 0.005")),
        (5_000, 0, Some("an address for an hour costs 0.00 instead of 0.005")),
    ] {
        assert_eq!(suspicious_tariff(&tariff(old), &tariff(new)).as_deref(), expected);
    }
}

fn basis(updated: u64, wall_ms: u64) -> Basis {
    Basis { updated: Revision::new(1, updated), wall_ms }
}

#[test]
fn only_a_later_update_confirms_a_doubt_with_the_same_reason() {
    let doubt =
        |reason: &str, since| Doubt { reason: reason.into(), since: Revision::new(1, since) };
    // Columns: the doubt so far, the provider's last update, the doubt after a reading with the reason "tripled".
    for (old, updated, expected) in [
        (None, 9, Some(doubt("tripled", 9))),
        (Some(doubt("tripled", 9)), 9, Some(doubt("tripled", 9))),
        (Some(doubt("tripled", 12)), 9, Some(doubt("tripled", 12))),
        (Some(doubt("tripled", 12)), 13, None),
        (Some(doubt("free", 12)), 13, Some(doubt("tripled", 13))),
    ] {
        let found = Doubt::about("tripled".to_owned(), old.as_ref(), &basis(updated, 0));
        assert_eq!(found, expected, "{old:?}, updated at {updated}");
    }
}

#[test]
fn reading_is_due_after_an_update_or_a_day_on_the_clusters_clock() {
    const DAY: u64 = INTERVAL_MS;
    for (then, now, is_due) in [
        (basis(1, 0), basis(1, 0), false),
        (basis(1, 0), basis(2, 0), true),
        (basis(1, DAY), basis(1, 2 * DAY - 1), false),
        (basis(1, DAY), basis(1, 2 * DAY), true),
        (basis(1, 30 * DAY), basis(1, DAY), true),
    ] {
        assert_eq!(then.is_outdated_by(&now), is_due, "{then:?} to {now:?}");
    }
}
