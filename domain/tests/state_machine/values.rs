//! Small values: names, months, terms, traces and messages.

use novacron_domain::{
    Revision,
    codec::{decode, encode},
    cost::{BudgetUse, Month, Payer, describe_budget_use, without_amounts},
    label::LabelKey,
    name::Name,
    network::Prefix,
    remote::{Standing, Term},
    territory::{COUNTRY_CODES, country_code},
    trace::Trace,
    vm::{UserData, redact_hosts, unplaceable_message},
};

#[test]
fn months_have_their_start_and_length() {
    for (text, start_s, days) in [
        ("1970-01", 0, 31),
        ("2026-12", 1_796_083_200, 31),
        ("2027-02", 1_801_440_000, 28),
        ("2028-02", 1_832_976_000, 29),
    ] {
        let month: Month = text.parse().unwrap();
        let found = (month.to_string(), month.start_wall_ms(), month.days());
        assert_eq!(found, (text.to_owned(), start_s * 1000, days));
        assert_eq!(Month::of(month.end_wall_ms() - 1), month);
        assert_eq!(Month::of(month.end_wall_ms()), month.next());
    }
    for bad in ["", "2026", "2026-13", "2026-00", "1969-12", "26-12", "2026-12-01", "9999-01"] {
        assert!(bad.parse::<Month>().is_err(), "{bad:?}");
    }
    assert_eq!(Month::of(u64::MAX).start_wall_ms(), Month::LAST.end_wall_ms());
}

#[test]
fn refusals_that_differ_in_the_taken_amount_have_the_same_parts() {
    let payer = Payer::Project(Name::default_project());
    for more_next in [None, Some(1)] {
        let [a, b] = [1_000_000, 25_000_000].map(|taken_micros| {
            let used =
                BudgetUse { taken_micros, taken_next_micros: taken_micros, ..BudgetUse::default() };
            describe_budget_use(&payer, &used, more_next, "30.00".to_owned())
        });
        assert!(a != b && without_amounts(&a).eq(without_amounts(&b)), "{a} and {b}");
    }
}

#[test]
fn kubernetes_style_keys_are_accepted() {
    for good in [
        "tier",
        "a-1-",
        "Env",
        "team_name",
        "app.kubernetes.io/name",
        &"x".repeat(63),
        &"x".repeat(317),
    ] {
        assert_eq!(LabelKey::new(good).unwrap().as_str(), good);
    }
    for bad in ["", "a b", "a=b", "a:b", "a!", "ä", "a\0", "a,b", &"x".repeat(318)] {
        assert!(LabelKey::new(bad).is_err(), "{bad:?}");
    }
}

#[test]
fn only_lowercase_digits_and_hyphens_are_accepted() {
    for good in ["a", "web-1", "0", &"x".repeat(63)] {
        assert_eq!(Name::new(good).unwrap().as_str(), good);
    }
    for bad in ["", "Web", "a_b", "../etc", "a/b", "ä", "a b", "a\0", &"x".repeat(64)] {
        assert!(Name::new(bad).is_err(), "{bad:?}");
    }
}

#[test]
fn takeover_outranks_all_transfers() {
    let old = Term::from_u64(7);
    let (ahead, taken) = (Term::from_u64(1_000), old.after_takeover());
    for (own, copy, is_active, expected) in [
        (old, old, false, Standing::Owner),
        (old, ahead, false, Standing::Owner),
        (old, ahead, true, Standing::Replaced),
        (ahead, old, true, Standing::Disputed),
        (ahead, taken, true, Standing::Replaced),
        (ahead, taken.next(), false, Standing::Replaced),
        (taken, ahead, true, Standing::Owner),
        (taken, ahead.after_takeover(), true, Standing::Disputed),
    ] {
        assert_eq!(own.standing(copy, is_active), expected, "{own:?} {copy:?} {is_active}");
    }
}

#[test]
fn later_epoch_sorts_after_any_index() {
    let old = Revision::new(1, 1 << 47);
    let new = Revision::new(2, 1);
    assert!(old < new);
    assert_eq!((new.epoch(), new.index()), (2, 1));
    assert_eq!(Revision::from_u64(new.as_u64()), new);
}

#[test]
fn every_code_is_found_in_any_case() {
    for code in COUNTRY_CODES {
        assert_eq!(country_code(&code.to_lowercase()), Some(code));
    }
    for bad in ["", "D", "DEU", "EU", "UK", "ä"] {
        assert_eq!(country_code(bad), None, "{bad}");
    }
}

#[test]
fn traceparent_is_parsed_and_formatted() {
    let known = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
    assert_eq!(Trace::parse(known).unwrap().to_string(), known);
    let read: (u64, u64, u64, bool) = Trace::parse(known).unwrap().into();
    assert_eq!(Trace::from(read).to_string(), known);
    for (text, is_good) in [
        ("00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-00", true),
        // A later version, with an extra field.
        ("01-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01-more", true),
        ("00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01-more", false),
        ("ff-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01", false),
        ("00-00000000000000000000000000000000-b7ad6b7169203331-01", false),
        ("00-0af7651916cd43dd8448eb211c80319c-0000000000000000-01", false),
        ("00-0af7651916cd43dd8448eb211c80319-b7ad6b7169203331-01", false),
        ("00-+af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01", false),
        ("", false),
    ] {
        assert_eq!(Trace::parse(text).is_some(), is_good, "{text}");
    }
}

#[test]
fn host_details_are_redacted_for_projects() {
    const REDACTED: &str = "no host can run it at present";
    let reason = unplaceable_message(5, "3 cordoned, 2 without enough memory");
    let check = |text: &str, expected: &str| assert_eq!(redact_hosts(text), expected);
    check("", "");
    check("the guest ended with 1", "the guest ended with 1");
    check(&reason, REDACTED);
    let budget = "over the budget of project shop (9.00 of 10.00 are taken)";
    check(
        &unplaceable_message(5, &format!("1 cordoned, 2 {budget}, 2 too expensive (m1 costs 1/h)")),
        &format!("{REDACTED}: renting a machine would go {budget}"),
    );
    check(&format!("the deadline passed: {reason}"), &format!("the deadline passed: {REDACTED}"));
}

#[test]
fn utf8_is_encoded_as_a_string_and_other_data_as_bytes() {
    let text = "#cloud-config\nhostname: wéb\n".to_owned();
    let data = UserData::from(text.clone());
    assert_eq!(encode(&data), encode(&text));
    assert_eq!(decode::<UserData>(&encode(&text)).unwrap().as_text(), Some(text.as_str()));
    let compressed: &[u8] = &[0x1f, 0x8b, 8, 0, 0xff];
    let data = UserData::from(compressed);
    assert_eq!(data.as_text(), None);
    assert_eq!(decode::<UserData>(&encode(&data)).unwrap().as_bytes(), compressed);
}

#[test]
fn zero_padded_octets_of_a_prefix_are_decimal() {
    for (text, expected) in [
        ("010.001.000.000/16", Some("10.1.0.0/16")),
        ("010.001.000.001/16", None),
        ("0010.1.0.0/16", None),
        ("+10.1.0.0/16", None),
        ("010.1.0/16", None),
    ] {
        let prefix = text.parse::<Prefix>().ok().map(String::from);
        assert_eq!(prefix.as_deref(), expected, "{text}");
    }
}
