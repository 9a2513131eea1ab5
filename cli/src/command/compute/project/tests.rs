//! Tests of the options of `project update`.

use clap::Parser;

use super::*;

#[derive(Parser)]
struct Flags {
    #[command(flatten)]
    change: UpdateFlags,
}

/// Limits that are not given stay, and `unlimited` removes one.
#[test]
fn update_changes_only_the_given_limits() {
    let quota = v1::Quota { vms: Some(5), disk_mib: Some(7), ..Default::default() };
    let offers = v1::Offers { bridges: vec!["br0".to_owned()], ..Default::default() };
    let old =
        v1::Project { quota: Some(quota), offers: Some(offers.clone()), ..Default::default() };
    let none = v1::Offers::default();
    let labelled = v1::Offers { host_labels: vec!["zone".to_owned()], ..offers.clone() };
    let aws = v1::RentOffer {
        provider: "aws".to_owned(),
        vm_price_max_micros_per_hour: 100_000,
        price_max_micros_per_hour: 1_000_000,
        regions: Some(v1::OfferedRegions::default()),
    };
    let regions = Some(v1::OfferedRegions { names: vec!["a".to_owned(), "b".to_owned()] });
    let in_regions =
        v1::Offers { providers: vec![v1::RentOffer { regions, ..aws.clone() }], ..offers.clone() };
    let rented = v1::Offers { providers: vec![aws], ..offers.clone() };
    let table: [(&[&str], v1::Quota, &v1::Offers); 9] = [
        (&["--rent", "aws/a,b=0.10/h,1.00/h"], quota, &in_regions),
        (&["--rent", "aws=0.10/h,1.00/h"], quota, &rented),
        (&["--rent", "none"], quota, &offers),
        (&["--host-label", "zone"], quota, &labelled),
        (&[], quota, &offers),
        (&["--vms", "20"], v1::Quota { vms: Some(20), ..quota }, &offers),
        (&["--vms", "unlimited"], v1::Quota { vms: None, ..quota }, &offers),
        (&["--memory", "128G"], v1::Quota { memory_mib: Some(131_072), ..quota }, &offers),
        (
            &["--disk", "unlimited", "--bridge", "none"],
            v1::Quota { disk_mib: None, ..quota },
            &none,
        ),
    ];
    for (flags, expected, offered) in table {
        let given =
            Flags::parse_from([&["update"], flags].concat()).change.into_request(old.clone());
        assert_eq!(
            (given.quota, given.offers.as_ref()),
            (Some(expected), Some(offered)),
            "{flags:?}"
        );
    }
    for wrong in [["--vms", "many"], ["--memory", "2X"], ["--rent", "aws=0.10/h"]] {
        assert!(Flags::try_parse_from([&["update"][..], &wrong].concat()).is_err(), "{wrong:?}");
    }
}
