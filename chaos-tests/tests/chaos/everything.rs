//! A short run of `chaos-tests everything`. `SEED` sets the seed.

#[test]
fn two_sites_with_every_feature_survive_every_call_and_faults() {
    if let Err(reason) = lab::bridges_are_possible() {
        assert!(std::env::var_os("REQUIRE_REAL_VMS").is_none(), "{reason}");
        return println!("SKIPPED: {reason}");
    }
    crate::costs::check(&["everything", "--minutes", "1"]);
}
