//! Tests of the flags of a spec.

use std::collections::BTreeMap;

use clap::Parser;

use super::*;

#[derive(Parser)]
struct Flags {
    #[command(flatten)]
    spec: SpecFlags,
}

#[test]
fn flags_can_clear_fields() {
    let labels = |key: &str| BTreeMap::from([(key.to_owned(), "x".to_owned())]);
    let old = v1::VmSpec {
        nics: vec![nic::on("nat")],
        publish: vec!["443".to_owned()],
        failover_after: vec!["db".to_owned()],
        labels: labels("app.kubernetes.io/name"),
        placement: Some(v1::PlacementRules { near: labels("app"), ..Default::default() }),
        rent: Some(v1::Rent {
            price_max_micros_per_hour: 100_000,
            region: "eu-central-1".to_owned(),
            ..Default::default()
        }),
        ..Default::default()
    };
    type Take = fn(&mut v1::VmSpec);
    let taken: [(&[&str], Take); 13] = [
        (&[], |_| ()),
        (&["--nic", "none"], |spec| spec.nics.clear()),
        (&["--publish", "none"], |spec| spec.publish.clear()),
        (&["--failover-after", ""], |spec| spec.failover_after.clear()),
        (&["--start-after", ""], |spec| spec.failover_after.clear()),
        (&["--start-after", "db"], |spec| spec.start_delay_seconds = Some(10)),
        (&["--start-delay", "2m"], |spec| spec.start_delay_seconds = Some(120)),
        (&["--label", "app.kubernetes.io/name-", "--label", "none-"], |spec| spec.labels.clear()),
        (&["--near", "app-"], |spec| spec.placement = Some(v1::PlacementRules::default())),
        (&["--rent", "none"], |spec| spec.rent = None),
        (&["--rent", "1/h", "--region", ""], |spec| {
            let price_max_micros_per_hour = 1_000_000;
            spec.rent = Some(v1::Rent { price_max_micros_per_hour, ..Default::default() });
        }),
        (&["--shared-cpus"], |spec| spec.rent.as_mut().unwrap().shared_cpus = true),
        (&["--spot"], |spec| spec.rent.as_mut().unwrap().spot = true),
    ];
    for (flags, take) in taken {
        let (mut found, mut expected) = (old.clone(), old.clone());
        take(&mut expected);
        let flags = std::iter::once(&"vm").chain(flags);
        Flags::parse_from(flags).spec.apply_to(&mut found).unwrap();
        assert_eq!(found, expected);
    }
    for bad in ["-", ""] {
        let mut spec = old.clone();
        let flags = Flags::parse_from(["vm", &format!("--label={bad}")]).spec;
        assert!(flags.apply_to(&mut spec).is_err(), "{bad:?}");
    }
    for narrowing in
        ["--provider=aws", "--region=x", "--zone=x", "--machine=x", "--shared-cpus", "--spot"]
    {
        let flags = Flags::parse_from(["vm", narrowing]).spec;
        let error = flags.apply_to(&mut v1::VmSpec::default()).unwrap_err();
        assert!(error.to_string().contains("--rent 0.10/h"), "{narrowing}: {error}");
    }
}
