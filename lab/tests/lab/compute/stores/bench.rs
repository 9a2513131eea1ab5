//! A driver with every kind of store, called as a node would call it. Each change stands for an entry of the log, whose
//! number is the fence and names the change's layer.

use std::{path::Path, sync::Arc};

use domain::{
    Fence,
    disk::{CopyTask, DiskFiles, DiskId, DiskOwner, Layer},
    id::{DiskKeyId, PoolId},
    name::Name,
};
use drivers::{DiskKey, Driver, Extent, LaunchSpec, Part, conformance::Fixture};
use novacron_lab::{Ceph, DriverHost};

use crate::{
    compute::driver::{LibvirtFixture, name},
    harness::programs,
};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Place {
    Host,
    Directory,
    Ceph,
}

/// A host with all kinds of stores, and the last entry of the log.
pub struct Bench {
    pub libvirt: LibvirtFixture,
    pub entry: Fence,
    /// The key of new VMs, and of the copies that moves write.
    pub key: Option<DiskKeyId>,
}

const PASSPHRASE: &str = "random";

fn files(launch: &LaunchSpec) -> DiskFiles {
    let pool = launch.spec.pool.clone().zip(launch.pool);
    DiskFiles { owner: DiskOwner::Vm(launch.vm), copy: launch.disks.copy, pool }
}

fn set_files(launch: &mut LaunchSpec, files: &DiskFiles) {
    (Arc::make_mut(&mut launch.spec).pool, launch.pool) = files.pool.clone().unzip();
    (launch.disks.copy, launch.disks.pivot_target) = (files.copy, None);
}

impl Bench {
    pub async fn start() -> Bench {
        let host = DriverHost::start_with_ceph(1, &programs()).unwrap().remove(0);
        let libvirt = LibvirtFixture::connect(host).await;
        libvirt.driver.set_key_source(Arc::new(|_| Ok(DiskKey::new(PASSPHRASE.to_owned()))));
        Bench { libvirt, entry: Fence::new(1, 1), key: None }
    }

    pub fn driver(&self) -> &dyn Driver {
        &self.libvirt.driver
    }

    pub fn ceph(&self) -> &Ceph {
        self.libvirt.host.ceph().unwrap()
    }

    pub async fn pool(&self, place: Place) -> Option<(Name, PoolId)> {
        let pool = name(match place {
            Place::Host => return None,
            Place::Directory => "shared",
            Place::Ceph => Ceph::POOL,
        });
        loop {
            if let Ok(pools) = self.driver().pools().await {
                return Some((pool.clone(), pools[&pool]));
            }
        }
    }

    /// Begins the next entry, which changes a VM. Returns its layer.
    pub fn next(&mut self, launch: &mut LaunchSpec) -> Layer {
        self.entry = Fence::from_u64(self.entry.as_u64() + 1);
        (launch.fence, launch.disks.changes) = (self.entry, launch.disks.changes + 1);
        Layer::for_revision(self.entry)
    }

    /// Describes a new VM in a place.
    pub async fn launch(&mut self, place: Place) -> LaunchSpec {
        let mut launch = self.libvirt.launch_spec(self.entry);
        let files = DiskFiles { pool: self.pool(place).await, ..files(&launch) };
        set_files(&mut launch, &files);
        launch.disks.key = self.key;
        self.next(&mut launch);
        launch
    }

    pub async fn prepare(&self, launch: &mut LaunchSpec) {
        self.driver().prepare(launch).await.unwrap();
        launch.disks_created = true;
    }

    pub async fn reconfigure(&self, launch: &LaunchSpec) {
        self.driver().reconfiguring().unwrap().reconfigure(launch).await.unwrap();
    }

    /// Repeats a call that has to wait while the driver's background work has the disk open.
    pub async fn retry<T>(&self, call: impl AsyncFn() -> Result<T, drivers::DriverError>) -> T {
        let begun = std::time::Instant::now();
        loop {
            match call().await {
                Ok(value) => return value,
                Err(error) => assert!(
                    error.message.contains("in use") && begun.elapsed() < self.libvirt.timeout(),
                    "{error}"
                ),
            }
            tokio::time::sleep(std::time::Duration::from_millis(300)).await;
        }
    }

    /// Begins to move a VM's disks.
    pub async fn move_task(&mut self, launch: &mut LaunchSpec, place: Place) -> CopyTask {
        self.next(launch);
        let from = files(launch);
        let to = DiskFiles { copy: self.entry.as_u64(), pool: self.pool(place).await, ..from };
        CopyTask {
            from,
            to,
            created: true,
            fence: self.entry,
            vm: Some(launch.vm),
            may_pivot: false,
            key: self.key,
        }
    }

    /// Copies until nothing remains, and then allows the pivot.
    pub async fn copy_fully(&self, launch: &mut LaunchSpec, task: &mut CopyTask) {
        let (driver, begun) = (self.driver().reconfiguring().unwrap(), std::time::Instant::now());
        while driver.copy_volume(task, Some(launch)).await.unwrap().unwrap().remaining_bytes > 0 {
            assert!(begun.elapsed() < self.libvirt.timeout(), "the copy does not end");
        }
        (task.may_pivot, launch.disks.pivot_target) = (true, Some(task.to.clone()));
        launch.disks.key = task.key;
    }

    pub async fn pivot(&self, launch: &LaunchSpec, task: &CopyTask) {
        let driver = self.driver().reconfiguring().unwrap();
        assert_eq!(driver.copy_volume(task, Some(launch)).await, Ok(None));
    }

    /// Does what a node does once a move is complete.
    pub async fn end_move(&mut self, launch: &mut LaunchSpec, task: &CopyTask) {
        set_files(launch, &task.to);
        self.next(launch);
        self.reconfigure(launch).await;
        self.retry(async || self.driver().reconfiguring()?.remove_volume(&task.from).await).await;
    }

    pub async fn delete(&self, launch: &LaunchSpec) {
        self.driver().release(launch.vm, launch.fence).await.unwrap();
        self.retry(async || self.driver().reconfiguring()?.remove_volume(&files(launch)).await)
            .await;
    }

    /// Reads a disk as the backup program would.
    pub fn read(&self, disk: &Path) -> Vec<u8> {
        let raw = self.libvirt.host.state().join("raw");
        let mut convert = self.libvirt.host.command("qemu-img");
        convert.args(["convert", "-U", "-O", "raw"]);
        convert.args(self.key.map(|id| format!("--object=secret,id=key-{id},data={PASSPHRASE}")));
        let output = convert.args([disk, &raw]).output().unwrap();
        assert!(output.status.success(), "{output:?}");
        std::fs::read(raw).unwrap()
    }

    /// Applies the differences between two snapshots to `content`.
    pub async fn apply_changes(
        &self,
        launch: &LaunchSpec,
        disk: DiskId,
        layers: (Layer, Layer),
        content: &mut [u8],
    ) {
        let mut next = Some(0);
        while let Some(offset) = next {
            let read = self.driver().transfers().unwrap().read_blocks(
                launch,
                Part::Disk(disk),
                layers,
                offset,
            );
            let blocks = read.await.unwrap();
            let mut data = &blocks.data[..];
            for Extent { offset, length, is_zero } in blocks.extents {
                let part = &mut content[offset.try_into().unwrap()..][..length as usize];
                match is_zero {
                    true => part.fill(0),
                    false => part.copy_from_slice(data.split_off(..part.len()).unwrap()),
                }
            }
            next = blocks.next;
        }
    }
}
