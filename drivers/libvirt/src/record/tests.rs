//! Tests of the instance records.

use super::*;

#[test]
fn fence_only_rises_and_survives_a_restart() {
    let directory = tempfile::tempdir().unwrap();
    let id = VmId::from_u128(7);
    let fence = |index| Fence::new(1, index);
    let records = Records::open(directory.path()).unwrap();
    records.claim(id, fence(5)).unwrap();
    records.claim(id, fence(5)).unwrap();
    records.claim(id, fence(6)).unwrap();
    let records = Records::open(directory.path()).unwrap();
    let refused = records.claim(id, fence(5)).unwrap_err();
    assert_eq!(refused.kind, ErrorKind::Fenced);
    assert!(records.has(id) && !records.has(VmId::from_u128(8)));
    let network = Some("web".to_owned());
    records.write(id, &Record { fence: fence(6), network, ..Record::default() }).unwrap();
    assert!(records.networks().unwrap().iter().eq(["web"]));
    let released = Record { fence: fence(6), released: true, ..Record::default() };
    records.write(id, &released).unwrap();
    assert!(records.networks().unwrap().is_empty());
    records.claim(id, fence(6)).unwrap();
    assert_eq!(records.claim_to_create(id, fence(6)).unwrap_err().kind, ErrorKind::Fenced);
    // A newer fence recreates the instance, and the call can be repeated.
    records.claim_to_create(id, fence(7)).unwrap();
    assert!(records.claim_to_create(id, fence(7)).unwrap().blank);
    // A record from before `blank` existed, or files without a record, may mean written disks.
    std::fs::write(records.path(id), r#"{"fence":7,"starts":0}"#).unwrap();
    assert!(!records.claim_to_create(id, fence(8)).unwrap().blank);
    let other = VmId::from_u128(8);
    std::fs::create_dir_all(directory.path().join("bodies").join(other.to_string())).unwrap();
    assert!(!records.claim_to_create(other, fence(1)).unwrap().blank);
    std::fs::write(records.path(id), "{").unwrap();
    assert_eq!(records.claim(id, fence(9)).unwrap_err().kind, ErrorKind::Permanent);
}

#[test]
fn a_record_of_a_newer_driver_is_refused_and_older_ones_are_read() {
    let directory = tempfile::tempdir().unwrap();
    let (id, records) = (VmId::from_u128(7), Records::open(directory.path()).unwrap());
    let newer = "has version 9, and this driver supports versions up to 8; install the novacron-driver-libvirt";
    for (text, refused) in [
        (r#"{"starts":1}"#, ""),
        (r#"{"version":1,"starts":1}"#, ""),
        (r#"{"version":2,"starts":1,"blank":false}"#, ""),
        (r#"{"version":9,"starts":1,"colour":"red"}"#, newer),
        (r#"{"version":2,"starts":1,"colour":"red"}"#, "is damaged: unknown field `colour`"),
    ] {
        std::fs::write(records.path(id), text).unwrap();
        match records.read(id) {
            Ok(record) => assert!(refused.is_empty() && record.unwrap().starts == 1, "{text}"),
            Err(error) => {
                let found = error.message.contains(refused) && !refused.is_empty();
                assert!(found && error.kind == ErrorKind::Permanent, "{text}: {error}");
            }
        }
    }
}

#[test]
fn idle_record_is_deleted_after_the_retention_period() {
    // An instance's actor makes five attempts, each a call and an observation, based on state read under a lease.
    const ATTEMPTS: u64 = 5;
    const LEASE_MS_MAX: u64 = 120_000;
    let latest_ms = LEASE_MS_MAX + ATTEMPTS * 2 * domain::limit::DRIVER_CALL_MS_MAX;
    assert!(RETENTION > 2 * Duration::from_millis(latest_ms));

    let directory = tempfile::tempdir().unwrap();
    let records = Records::open(directory.path()).unwrap();
    let [existing, removed, called] = [1, 2, 3].map(VmId::from_u128);
    let write = |id| records.write(id, &Record::default()).unwrap();
    [existing, removed, called].into_iter().for_each(write);
    let (mut idle, instances) = (IdleRecords::default(), BTreeSet::from([existing]));
    assert_eq!(idle.sweep(&records, &instances), []);
    assert_eq!(idle.sweep(&records, &instances), [], "the last sweep was too recent");
    let pass =
        |idle: &mut IdleRecords| idle.last_sweep = idle.last_sweep.unwrap().checked_sub(RETENTION);
    pass(&mut idle);
    std::thread::sleep(Duration::from_millis(20));
    write(called);
    assert_eq!(idle.sweep(&records, &instances), [removed]);
    records.delete(removed);
    pass(&mut idle);
    assert_eq!(idle.sweep(&records, &instances), [called]);
    assert!(records.has(existing));
}
