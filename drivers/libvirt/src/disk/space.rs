//! Detects whether a guest's disk error was caused by a full file system.
#![allow(unsafe_code, reason = "the virt crate lacks this libvirt call")]

use std::ffi::c_void;

use domain::id::VmId;
use drivers::DriverError;
use virt::{domain::Domain, error::Error, sys};

use crate::context::Libvirt;

unsafe extern "C" {
    /// The C library's `free`, for memory that libvirt allocates.
    fn free(memory: *mut c_void);
}

impl Libvirt<'_> {
    /// Whether a disk of the guest has failed for lack of space. Queries QEMU, so it may block.
    pub(crate) fn lacks_space(&self, id: VmId) -> Result<bool, DriverError> {
        lacks_space(&self.require_domain(id)?).map_err(|error| self.failed(&error))
    }
}

fn lacks_space(domain: &Domain) -> Result<bool, Error> {
    // More than any guest has.
    const DISKS_MAX: usize = 64;
    let none = sys::virDomainDiskError { disk: std::ptr::null_mut(), error: 0 };
    let mut errors = [none; DISKS_MAX];
    let capacity = u32::try_from(DISKS_MAX).unwrap_or(0);
    // SAFETY: the reference keeps the domain alive, and the array has `capacity` elements.
    let count =
        unsafe { sys::virDomainGetDiskErrors(domain.as_ptr(), errors.as_mut_ptr(), capacity, 0) };
    if count < 0 {
        return Err(Error::last_error());
    }
    for error in &errors {
        // SAFETY: each name is owned by the caller, or is null if libvirt did not set it.
        unsafe { free(error.disk.cast()) };
    }
    let full = |error: &sys::virDomainDiskError| {
        u32::try_from(error.error) == Ok(sys::VIR_DOMAIN_DISK_ERROR_NO_SPACE)
    };
    Ok(errors.iter().any(full))
}
