//! Metrics of backups, stores and deleted VMs.

use std::collections::BTreeMap;

use domain::{
    State,
    backup::{CopyState, Coverage},
};
use telemetry::{Gauge, Label, MetricDesc};

const STORE: Label = Label { name: "store", values: "the store's name" };

static VMS: Gauge<1> = Gauge::new(
    "novacron_backup_vms",
    "VMs by how well they are backed up.",
    [Label { name: "state", values: "`missing`, `failed_test`, `pending`, `recent`, `exempt`" }],
);
static BACKUPS: Gauge<2> = Gauge::new(
    "novacron_store_backups",
    "Backups of VMs in a store.",
    [
        STORE,
        Label {
            name: "state",
            values: "`uploading`, `copying`, `complete`, `damaged`, `deleting`",
        },
    ],
);
static STORE_BYTES: Gauge<2> = Gauge::new(
    "novacron_store_bytes",
    "Size of a store and free space of its file system, at the last scan. The free space of S3 is unknown.",
    [STORE, Label { name: "what", values: "`used`, `free`" }],
);
static STORE_PROBLEM: Gauge<1> = Gauge::new(
    "novacron_store_problem",
    "1 if `novacron store list` shows a problem of the store, otherwise 0.",
    [STORE],
);
static DELETED_VMS: Gauge<0> =
    Gauge::new("novacron_deleted_vms", "Deleted VMs that can be brought back.", []);

pub(super) static INVENTORY: &[MetricDesc] =
    &[VMS.desc(), BACKUPS.desc(), STORE_BYTES.desc(), STORE_PROBLEM.desc(), DELETED_VMS.desc()];

pub(super) fn sample(state: &State) {
    let mut counts = BTreeMap::from(Coverage::ALL.map(|coverage| (coverage, 0_usize)));
    for vm in state.vms.values().filter(|vm| !vm.deleting) {
        *counts.entry(state.backup_status(vm).state).or_default() += 1;
    }
    for (coverage, count) in counts {
        VMS.set([coverage.as_str()], count);
    }
    for store in state.backup_stores.values().filter(|store| !store.deleting) {
        let labels = |second: &str| [store.name.to_string(), second.to_owned()];
        for copy in CopyState::ALL {
            BACKUPS.set(labels(copy.as_str()), state.backups_at(&store.name, copy).count());
        }
        if let Some(usage) = store.usage {
            STORE_BYTES.set(labels("used"), usage.used_bytes);
            if let Some(free_bytes) = usage.free_bytes {
                STORE_BYTES.set(labels("free"), free_bytes);
            }
        }
        STORE_PROBLEM.set([store.name.to_string()], state.store_problem(store).is_some());
    }
    let deleted = state.deleted_vms.values().filter(|row| row.can_be_undeleted());
    DELETED_VMS.set::<&str>([], deleted.count());
}
