//! The context of a call, and its parts.
//!
//! `CallContext` has the steps of whole calls, such as a start. Each part borrows only what it needs, including parts
//! that are declared above it. So this file shows which code can reach a lock, a pool or a job.

use std::{
    cell::RefCell,
    collections::HashMap,
    ops::Deref,
    path::{Path, PathBuf},
    sync::{Arc, OnceLock},
};

use domain::id::VmId;
use parking_lot::Mutex;
use virt::connect::Connect;

use crate::{
    background::BackgroundTasks,
    disk::{
        commit::OfflineMerge,
        copy::{CopyJob, CopyKey},
        user::QemuUser,
    },
    host::Host,
    libvirt::connections::Connections,
    network::taps::NetProcess,
    record::Records,
    store::{lvm, pools::Pools, rbd},
    transfer::OpenTransfers,
};

/// Context of a blocking call: the host and the call's own connection.
pub(crate) struct CallContext {
    host: Arc<Host>,
    connection: RefCell<Option<Connect>>,
    rbd_answers: rbd::Answers,
    lvm_call: lvm::Call,
}

impl Deref for CallContext {
    type Target = Host;

    fn deref(&self) -> &Host {
        &self.host
    }
}

impl Drop for CallContext {
    fn drop(&mut self) {
        if let Some(connect) = self.connection.take() {
            self.connections.put_back(connect);
        }
    }
}

/// The host's own directories, and the small files in them.
pub(crate) struct HostFiles<'a> {
    pub(crate) instances_dir: &'a Path,
    pub(crate) tpm_state_dir: &'a Path,
}

/// The process that kills guests when the host's lease expires.
pub(crate) struct Guard<'a> {
    pub(crate) guard_socket: &'a Option<PathBuf>,
}

/// The call's connection to libvirt, and the domains behind it.
pub(crate) struct Libvirt<'a> {
    pub(crate) connection: &'a RefCell<Option<Connect>>,
    pub(crate) connections: &'a Connections,
    pub(crate) qemu_user_cache: &'a OnceLock<Option<QemuUser>>,
    pub(crate) records: &'a Records,
}

/// Finds a VM's disks, and the store that has each.
pub(crate) struct Stores<'a> {
    pub(crate) files: HostFiles<'a>,
    pub(crate) guard: Guard<'a>,
    pub(crate) libvirt: Libvirt<'a>,
    pub(crate) lvm_call: &'a lvm::Call,
    pub(crate) pools: &'a Pools,
    pub(crate) rbd_answers: &'a rbd::Answers,
}

/// UEFI variables and the state of TPMs.
pub(crate) struct Firmware<'a> {
    pub(crate) files: HostFiles<'a>,
    pub(crate) libvirt: Libvirt<'a>,
    pub(crate) stores: Stores<'a>,
    pub(crate) pools: &'a Pools,
    pub(crate) records: &'a Records,
    pub(crate) tpm_state_dir: &'a Path,
}

/// Guests' NICs, their taps, and the networks of projects.
pub(crate) struct Nics<'a> {
    pub(crate) libvirt: Libvirt<'a>,
    pub(crate) net: &'a Option<NetProcess>,
    pub(crate) network_lock: &'a Mutex<()>,
    pub(crate) records: &'a Records,
}

/// Merges the layers of stopped guests, and cancels any merge.
pub(crate) struct Merges<'a> {
    pub(crate) files: HostFiles<'a>,
    pub(crate) libvirt: Libvirt<'a>,
    pub(crate) background: &'a BackgroundTasks,
    pub(crate) offline_merges: &'a Mutex<HashMap<VmId, Arc<OfflineMerge>>>,
}

/// Copies disks from one store to another.
pub(crate) struct Copies<'a> {
    pub(crate) files: HostFiles<'a>,
    pub(crate) stores: Stores<'a>,
    pub(crate) copy_jobs: &'a Mutex<HashMap<CopyKey, Arc<CopyJob>>>,
}

/// Creates, changes and removes disks that no guest has open.
pub(crate) struct Disks<'a> {
    pub(crate) files: HostFiles<'a>,
    pub(crate) libvirt: Libvirt<'a>,
    pub(crate) stores: Stores<'a>,
    pub(crate) firmware: Firmware<'a>,
    pub(crate) merges: Merges<'a>,
    pub(crate) copies: Copies<'a>,
    pub(crate) background: &'a BackgroundTasks,
}

/// Changes the disks of a guest through its QEMU.
pub(crate) struct LiveDisks<'a> {
    pub(crate) files: HostFiles<'a>,
    pub(crate) libvirt: Libvirt<'a>,
    pub(crate) stores: Stores<'a>,
    pub(crate) copies: Copies<'a>,
    pub(crate) disks: Disks<'a>,
    pub(crate) background: &'a BackgroundTasks,
    pub(crate) records: &'a Records,
    pub(crate) transfers: &'a OpenTransfers,
}

impl Host {
    pub(crate) fn files(&self) -> HostFiles<'_> {
        HostFiles { instances_dir: &self.instances_dir, tpm_state_dir: &self.tpm_state_dir }
    }

    pub(crate) fn guard(&self) -> Guard<'_> {
        Guard { guard_socket: &self.guard_socket }
    }
}

impl CallContext {
    pub(crate) fn new(host: Arc<Host>) -> CallContext {
        CallContext {
            host,
            connection: RefCell::default(),
            rbd_answers: rbd::Answers::default(),
            lvm_call: lvm::Call::default(),
        }
    }

    pub(crate) fn libvirt(&self) -> Libvirt<'_> {
        Libvirt {
            connection: &self.connection,
            connections: &self.connections,
            qemu_user_cache: &self.qemu_user_cache,
            records: &self.records,
        }
    }

    pub(crate) fn stores(&self) -> Stores<'_> {
        Stores {
            files: self.files(),
            guard: self.guard(),
            libvirt: self.libvirt(),
            lvm_call: &self.lvm_call,
            pools: &self.pools,
            rbd_answers: &self.rbd_answers,
        }
    }

    pub(crate) fn firmware(&self) -> Firmware<'_> {
        Firmware {
            files: self.files(),
            libvirt: self.libvirt(),
            stores: self.stores(),
            pools: &self.pools,
            records: &self.records,
            tpm_state_dir: &self.tpm_state_dir,
        }
    }

    pub(crate) fn nics(&self) -> Nics<'_> {
        Nics {
            libvirt: self.libvirt(),
            net: &self.net,
            network_lock: &self.network_lock,
            records: &self.records,
        }
    }

    pub(crate) fn merges(&self) -> Merges<'_> {
        Merges {
            files: self.files(),
            libvirt: self.libvirt(),
            background: &self.background,
            offline_merges: &self.offline_merges,
        }
    }

    pub(crate) fn copies(&self) -> Copies<'_> {
        Copies { files: self.files(), stores: self.stores(), copy_jobs: &self.copy_jobs }
    }

    pub(crate) fn disks(&self) -> Disks<'_> {
        Disks {
            files: self.files(),
            libvirt: self.libvirt(),
            stores: self.stores(),
            firmware: self.firmware(),
            merges: self.merges(),
            copies: self.copies(),
            background: &self.background,
        }
    }

    pub(crate) fn live_disks(&self) -> LiveDisks<'_> {
        LiveDisks {
            files: self.files(),
            libvirt: self.libvirt(),
            stores: self.stores(),
            copies: self.copies(),
            disks: self.disks(),
            background: &self.background,
            records: &self.records,
            transfers: &self.transfers,
        }
    }
}
