//! Work on VMs that nobody waits for: merging layers, and letting guests go that a process of ours held when it died.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Mutex,
    time::{Duration, Instant},
};

use domain::id::VmId;

use crate::{
    calls::Kind,
    host::{Host, Inner, LibvirtHost, lock},
};

/// When a VM is to be looked at again.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Next {
    /// Something is under way, or can be done.
    Soon,
    /// Something will have to be done that cannot be now.
    Later,
    /// When its disks are changed again.
    Never,
}

/// Between two looks.
const LOOK: Duration = Duration::from_secs(1);
const LATER: Duration = Duration::from_secs(15);
/// VMs that are worked on at one time: merging takes the disks' time from guests.
const PLACES: usize = 4;

/// The VMs that there may be something to do for, and from when on.
#[derive(Debug, Default)]
pub(crate) struct Chores {
    due: Mutex<BTreeMap<VmId, Instant>>,
    /// Those whose guests stand still, and are looked at all the time.
    held: Mutex<BTreeSet<VmId>>,
}

impl Chores {
    pub(crate) fn add(&self, vm: VmId) {
        lock(&self.due).insert(vm, Instant::now());
    }

    /// Those whose time has come, the longest due first.
    fn due(&self, now: Instant) -> Vec<VmId> {
        let chores = lock(&self.due);
        let mut due: Vec<(Instant, VmId)> =
            chores.iter().filter(|(_, at)| **at <= now).map(|(vm, at)| (*at, *vm)).collect();
        due.sort_unstable();
        due.into_iter().map(|(_, vm)| vm).take(PLACES).collect()
    }

    /// Notes when one is looked at again, unless it was added meanwhile.
    fn put(&self, vm: VmId, looked: Instant, next: Next) {
        let mut chores = lock(&self.due);
        if chores.get(&vm).is_some_and(|at| *at > looked) {
            return;
        }
        match next {
            // It keeps its place: what is under way is brought to its end before more is begun.
            Next::Soon => {}
            Next::Later => drop(chores.insert(vm, looked + LATER)),
            Next::Never => drop(chores.remove(&vm)),
        }
    }
}

impl LibvirtHost {
    /// Does such work for as long as this process lives.
    pub(crate) async fn do_chores(self) {
        for vm in self.host.records.ids() {
            self.host.chores.add(vm);
            self.free(vm);
        }
        loop {
            let due = self.host.chores.due(Instant::now());
            futures_util::future::join_all(due.iter().map(|vm| self.tidy(*vm))).await;
            due.into_iter().for_each(|vm| self.free(vm));
            tokio::time::sleep(LOOK).await;
        }
    }

    /// Lets a guest go on that a process of ours holds. It waits for no merges of other guests.
    fn free(&self, vm: VmId) {
        let is_held = move |host: &Host| {
            host.records.read(vm).is_ok_and(|record| record.is_some_and(|it| it.held.is_some()))
        };
        if !is_held(&self.host) || !lock(&self.host.chores.held).insert(vm) {
            return;
        }
        let this = self.clone();
        tokio::spawn(async move {
            while is_held(&this.host) {
                this.tidy(vm).await;
                tokio::time::sleep(LOOK).await;
            }
            lock(&this.host.chores.held).remove(&vm);
        });
    }

    async fn tidy(&self, vm: VmId) {
        /// A QEMU that hangs keeps its call, but not the others'.
        const PATIENCE: Duration = Duration::from_secs(30);
        let looked = Instant::now();
        // Whoever has the turn now comes first.
        let Some(turn) = self.host.turns.try_take(vm) else {
            return self.host.chores.put(vm, looked, Next::Later);
        };
        let call = self.call(Kind::Act, Some(turn), move |inner: &Inner| inner.tidy(vm));
        let next = match tokio::time::timeout(PATIENCE, call).await {
            Ok(Ok(next)) => next,
            Ok(Err(error)) => {
                tracing::info!(%vm, %error, "the layers of its disks wait to be merged");
                Next::Later
            }
            Err(_) => Next::Later,
        };
        self.host.chores.put(vm, looked, next);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_under_way_comes_first() {
        let (chores, now) = (Chores::default(), Instant::now());
        let vms: Vec<VmId> = (0..6).map(VmId::from_u128).collect();
        vms.iter().for_each(|vm| chores.add(*vm));
        let later = now + LOOK;
        assert_eq!(chores.due(later), vms[..PLACES]);
        chores.put(vms[0], later, Next::Soon);
        chores.put(vms[1], later, Next::Later);
        chores.put(vms[2], later, Next::Never);
        assert_eq!(chores.due(later), [vms[0], vms[3], vms[4], vms[5]]);
        assert!(chores.due(later + LATER).contains(&vms[3]));
        assert_eq!(lock(&chores.due).len(), 5);
        // One that was changed while it was looked at is looked at again.
        chores.add(vms[3]);
        chores.put(vms[3], now, Next::Never);
        assert_eq!(lock(&chores.due).len(), 5);
    }
}
