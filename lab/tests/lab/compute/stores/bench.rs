//! A driver with every kind of store, called as a node would call it. Each change stands for an entry of the log, whose
//! number is the fence and names the change's layer.

use std::{
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};

use domain::{
    Fence,
    disk::{CopyTask, DiskFiles, DiskId, DiskOwner, Layer},
    id::{DiskKeyId, PoolId},
    name::Name,
};
use drivers::{DiskKey, Driver, DriverError, Extent, LaunchSpec, Part};
use eventually::{LIMIT, Wait};
use novacron_lab::{Ceph, DriverHost, SanHost};

use crate::{
    compute::driver::{LibvirtFixture, name},
    harness::programs,
};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Place {
    Host,
    Directory,
    Ceph,
    San,
}

/// A host with a driver.
pub trait Host {
    const TIMEOUT: Duration;

    /// A directory that the test and the host share.
    fn directory(&self) -> PathBuf;

    fn socket(&self) -> PathBuf;

    fn qemu_img(&self, arguments: &[String]);
}

impl Host for DriverHost {
    const TIMEOUT: Duration = LIMIT;

    fn directory(&self) -> PathBuf {
        self.state()
    }

    fn socket(&self) -> PathBuf {
        self.socket()
    }

    fn qemu_img(&self, arguments: &[String]) {
        let output = self.command("qemu-img").args(arguments).output().unwrap();
        assert!(output.status.success(), "{output:?}");
    }
}

/// A host with all kinds of stores, and the last entry of the log.
pub struct Bench<H = DriverHost> {
    pub libvirt: LibvirtFixture<H>,
    pub entry: Fence,
    /// The key of new VMs, and of the copies that moves write.
    pub key: Option<DiskKeyId>,
}

const PASSPHRASE: &str = "random";
const SLOW: &str = "it does not respond";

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
        Bench::on(DriverHost::start_with_ceph(1, &programs()).unwrap().remove(0)).await
    }

    pub fn ceph(&self) -> &Ceph {
        self.libvirt.host.ceph().unwrap()
    }
}

impl<H: Host> Bench<H> {
    pub async fn on(host: H) -> Bench<H> {
        let libvirt = LibvirtFixture::connect_at(&host.socket(), host).await;
        libvirt.driver.set_key_source(Arc::new(|_| Ok(DiskKey::new(PASSPHRASE.to_owned()))));
        Bench { libvirt, entry: Fence::new(1, 1), key: None }
    }

    pub fn driver(&self) -> &dyn Driver {
        &self.libvirt.driver
    }

    pub async fn eventually(&self, condition: impl AsyncFn() -> bool) {
        let wait = Wait::start().within(H::TIMEOUT).every(H::TIMEOUT / 200);
        while !condition().await {
            wait.pause("it does not happen").await;
        }
    }

    pub async fn pool(&self, place: Place) -> Option<(Name, PoolId)> {
        let pool = name(match place {
            Place::Host => return None,
            Place::Directory => "shared",
            Place::Ceph => Ceph::POOL,
            Place::San => SanHost::POOL,
        });
        self.eventually(async || {
            self.driver().pools().await.is_ok_and(|it| it.contains_key(&pool))
        })
        .await;
        let id = self.driver().pools().await.unwrap()[&pool];
        Some((pool, id))
    }

    /// Begins the next entry, which changes a VM. Returns its layer.
    pub fn next(&mut self, launch: &mut LaunchSpec) -> Layer {
        self.entry = Fence::from_u64(self.entry.as_u64() + 1);
        (launch.fence, launch.disks.changes) = (self.entry, launch.disks.changes + 1);
        Layer::for_revision(self.entry)
    }

    /// Describes a new VM in a place.
    pub async fn launch(&mut self, place: Place) -> LaunchSpec {
        let mut launch = self.libvirt.new_vm(self.entry);
        let files = DiskFiles { pool: self.pool(place).await, ..files(&launch) };
        set_files(&mut launch, &files);
        launch.disks.key = self.key;
        self.next(&mut launch);
        launch
    }

    pub async fn prepare(&self, launch: &mut LaunchSpec) {
        self.patiently(async || self.driver().prepare(launch).await).await;
        launch.disks_created = true;
    }

    pub async fn reconfigure(&self, launch: &LaunchSpec) {
        self.patiently(async || self.driver().reconfiguring()?.reconfigure(launch).await).await;
    }

    /// Repeats a call that has to wait while the driver's background work has the disk open.
    pub async fn retry<T>(&self, call: impl AsyncFn() -> Result<T, DriverError>) -> T {
        self.repeat_while(&["in use", SLOW], call).await
    }

    /// Repeats a call for which an emulated host was too slow to check its pool.
    async fn patiently<T>(&self, call: impl AsyncFn() -> Result<T, DriverError>) -> T {
        self.repeat_while(&[SLOW], call).await
    }

    async fn repeat_while<T>(
        &self,
        reasons: &[&str],
        call: impl AsyncFn() -> Result<T, DriverError>,
    ) -> T {
        let wait = Wait::start().within(H::TIMEOUT);
        loop {
            let error = match call().await {
                Ok(value) => return value,
                Err(error) => error,
            };
            assert!(reasons.iter().any(|reason| error.message.contains(reason)), "{error}");
            wait.pause(error).await;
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
        let driver = self.driver().reconfiguring().unwrap();
        let copy = async || driver.copy_volume(task, Some(launch)).await;
        let wait = Wait::start().within(H::TIMEOUT);
        while self.patiently(copy).await.unwrap().remaining_bytes > 0 {
            wait.pause("the copy does not end").await;
        }
        (task.may_pivot, launch.disks.pivot_target) = (true, Some(task.to.clone()));
        launch.disks.key = task.key;
    }

    pub async fn pivot(&self, launch: &LaunchSpec, task: &CopyTask) {
        let driver = self.driver().reconfiguring().unwrap();
        assert_eq!(
            self.patiently(async || driver.copy_volume(task, Some(launch)).await).await,
            None
        );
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
        let raw = self.libvirt.host.directory().join("raw");
        let key = self.key.map(|id| format!("--object=secret,id=key-{id},data={PASSPHRASE}"));
        let options = ["convert", "-U", "-O", "raw"].map(str::to_owned).into_iter().chain(key);
        let files = [disk, &raw].map(|path| path.display().to_string());
        self.libvirt.host.qemu_img(&options.chain(files).collect::<Vec<_>>());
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
