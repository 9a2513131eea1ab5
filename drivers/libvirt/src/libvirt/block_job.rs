//! QEMU's block jobs: merging a layer into its backing layer, and mirroring. The virt crate lacks these calls.
#![allow(unsafe_code, reason = "the virt crate lacks these libvirt calls")]

use std::{
    ffi::{CString, NulError},
    path::Path,
};

use drivers::{DriverError, ErrorKind};
use virt::{domain::Domain, error::Error, sys};

use crate::libvirt::{block_graph, error::from_libvirt, live};

/// Bandwidth limit of a merge, MiB/s. Guests use the same disks.
pub(crate) const MERGE_MIB_PER_S: u8 = 64;

/// A running merge.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct MergeJob {
    /// Whether it merges the top layer (an active commit). Such a job runs until it is pivoted.
    pub(crate) is_active_commit: bool,
    /// Whether both layers are in sync.
    pub(crate) is_in_sync: bool,
}

/// libvirt's information about a disk's job. `disk` is the target name.
fn job_info(
    domain: &Domain,
    disk: &str,
) -> Result<Option<sys::virDomainBlockJobInfo>, DriverError> {
    let disk = CString::new(disk).map_err(|error| invalid_path(&error))?;
    let mut job = sys::virDomainBlockJobInfo { type_: 0, bandwidth: 0, cur: 0, end: 0 };
    // SAFETY: the domain and the name live as long as the call, and the pointer is to a local.
    let found =
        unsafe { sys::virDomainGetBlockJobInfo(domain.as_ptr(), disk.as_ptr(), &mut job, 0) };
    if found < 0 {
        return Err(from_libvirt(&Error::last_error()));
    }
    Ok((found > 0).then_some(job))
}

/// The disk's running merge. Jobs of other kinds are ignored.
pub(crate) fn merge_job(domain: &Domain, disk: &str) -> Result<Option<MergeJob>, DriverError> {
    let Some(job) = job_info(domain, disk)? else { return Ok(None) };
    let kind = u32::try_from(job.type_).unwrap_or(sys::VIR_DOMAIN_BLOCK_JOB_TYPE_UNKNOWN);
    let is_active_commit = kind == sys::VIR_DOMAIN_BLOCK_JOB_TYPE_ACTIVE_COMMIT;
    let is_merge = is_active_commit || kind == sys::VIR_DOMAIN_BLOCK_JOB_TYPE_COMMIT;
    // libvirt makes `cur` equal to `end` only when QEMU reports the job as ready.
    let is_in_sync = job.cur == job.end && job.end > 0;
    Ok(is_merge.then_some(MergeJob { is_active_commit, is_in_sync }))
}

/// Starts merging `top` into its backing layer `base`. Always names both, because by default libvirt merges into the
/// image.
pub(crate) fn start_merge(
    domain: &Domain,
    disk: &str,
    (top, base): (&Path, &Path),
    is_active_commit: bool,
) -> Result<(), DriverError> {
    let text = |path: &Path| CString::new(path.as_os_str().as_encoded_bytes());
    let disk = CString::new(disk).map_err(|error| invalid_path(&error))?;
    let top = text(top).map_err(|error| invalid_path(&error))?;
    let base = text(base).map_err(|error| invalid_path(&error))?;
    let active = if is_active_commit { sys::VIR_DOMAIN_BLOCK_COMMIT_ACTIVE } else { 0 };
    // SAFETY: the domain and the names live as long as the call.
    let result = unsafe {
        sys::virDomainBlockCommit(
            domain.as_ptr(),
            disk.as_ptr(),
            base.as_ptr(),
            top.as_ptr(),
            MERGE_MIB_PER_S.into(),
            sys::VIR_DOMAIN_BLOCK_COMMIT_RELATIVE | active,
        )
    };
    check(result)
}

/// Starts mirroring a guest's top layer to an existing file, which `to` describes as a `<disk>` element. Once both are
/// in sync, each write goes to both. `is_shallow`: the copy has its own backing file.
pub(crate) fn start_copy(
    domain: &Domain,
    disk: &str,
    to: &str,
    is_shallow: bool,
) -> Result<(), DriverError> {
    let disk = CString::new(disk).map_err(|error| invalid_path(&error))?;
    let to = CString::new(to).map_err(|error| invalid_path(&error))?;
    let flags = sys::VIR_DOMAIN_BLOCK_COPY_REUSE_EXT
        | sys::VIR_DOMAIN_BLOCK_COPY_TRANSIENT_JOB
        | sys::VIR_DOMAIN_BLOCK_COPY_SYNCHRONOUS_WRITES
        | if is_shallow { sys::VIR_DOMAIN_BLOCK_COPY_SHALLOW } else { 0 };
    // SAFETY: the domain and the strings outlive the call, and there are no parameters.
    check(unsafe {
        sys::virDomainBlockCopy(
            domain.as_ptr(),
            disk.as_ptr(),
            to.as_ptr(),
            std::ptr::null_mut(),
            0,
            flags,
        )
    })
}

/// Bytes done and total bytes of a disk's job.
pub(crate) fn progress(domain: &Domain, disk: &str) -> Result<(u64, u64), DriverError> {
    Ok(job_info(domain, disk)?.map_or((0, 0), |job| (job.cur, job.end)))
}

/// Cancels a disk's job of any kind.
pub(crate) fn cancel_any(domain: &Domain, disk: &str) -> Result<(), DriverError> {
    match job_info(domain, disk)? {
        Some(_) => pivot_or_cancel(domain, disk, false),
        None => Ok(()),
    }
}

/// Ends a job. With `pivot`, the guest switches to the lower layer or the copy; otherwise the job is cancelled.
pub(crate) fn pivot_or_cancel(domain: &Domain, disk: &str, pivot: bool) -> Result<(), DriverError> {
    let disk = CString::new(disk).map_err(|error| invalid_path(&error))?;
    let flags = if pivot { sys::VIR_DOMAIN_BLOCK_JOB_ABORT_PIVOT } else { 0 };
    // SAFETY: the domain and the name live as long as the call.
    check(unsafe { sys::virDomainBlockJobAbort(domain.as_ptr(), disk.as_ptr(), flags) })
}

/// Cancels a disk's merge, as required before the disk is changed. The merge starts over later.
pub(crate) fn cancel_merge(domain: &Domain, disk: &str) -> Result<(), DriverError> {
    let Some(job) = merge_job(domain, disk)? else { return Ok(()) };
    pivot_or_cancel(domain, disk, false)?;
    let attached = live::disks(domain)?.into_iter().find(|attached| attached.target == disk);
    if let Some(attached) = attached.filter(|_| job.is_active_commit)
        && let Err(error) = block_graph::reopen_read_only(domain, &attached)
    {
        // Another QEMU that needs the layer will get a lock error.
        tracing::warn!(disk, %error, "cannot reopen a backing layer read-only");
    }
    Ok(())
}

fn check(result: i32) -> Result<(), DriverError> {
    if result < 0 { Err(from_libvirt(&Error::last_error())) } else { Ok(()) }
}

fn invalid_path(error: &NulError) -> DriverError {
    DriverError::new(ErrorKind::Permanent, format!("the path of a disk: {error}"))
}
