//! Statistics of a domain's job. The virt crate's wrapper treats a null pointer as an array when there is no job.
#![allow(unsafe_code, reason = "the virt crate lacks sound wrappers for these calls")]

use std::{collections::BTreeMap, ffi::CStr};

use domain::operation::Progress;
use virt::{domain::Domain, error::Error, sys};

/// The progress of the domain's job; `None` if it has none.
pub(crate) fn progress(domain: &Domain) -> Result<Option<Progress>, Error> {
    let (mut kind, mut count) = (0, 0);
    let mut parameters: sys::virTypedParameterPtr = std::ptr::null_mut();
    // SAFETY: the domain lives as long as the reference, and all pointers are to locals.
    let result = unsafe {
        sys::virDomainGetJobStats(domain.as_ptr(), &mut kind, &mut parameters, &mut count, 0)
    };
    if result < 0 {
        return Err(Error::last_error());
    }
    let numeric_params = numeric_params(parameters, count);
    // SAFETY: frees libvirt's allocation from above, once. Null is allowed.
    unsafe { sys::virTypedParamsFree(parameters, count) };
    if u32::try_from(kind) == Ok(sys::VIR_DOMAIN_JOB_NONE) {
        return Ok(None);
    }
    let count = |name: &str| numeric_params.get(name).copied().unwrap_or(0);
    let count_u32 = |name: &str| u32::try_from(count(name)).unwrap_or(u32::MAX);
    Ok(Some(Progress {
        total_bytes: count("data_total"),
        remaining_bytes: count("data_remaining"),
        dirty_bytes_s: count("memory_dirty_rate").saturating_mul(count("memory_page_size")),
        rounds: count_u32("memory_iteration"),
        downtime_ms: count_u32("downtime"),
        downtime_max_ms: 0,
    }))
}

/// The numeric parameters, by name.
fn numeric_params(parameters: sys::virTypedParameterPtr, count: i32) -> BTreeMap<String, u64> {
    let count = usize::try_from(count).unwrap_or(0);
    if parameters.is_null() {
        return BTreeMap::new();
    }
    // SAFETY: libvirt has written `count` parameters there.
    let parameters = unsafe { std::slice::from_raw_parts(parameters, count) };
    let numbers = parameters.iter().filter_map(|parameter| {
        // SAFETY: the name ends with a zero, and the type says which part of the union is valid.
        let (name, number) = unsafe {
            let name = CStr::from_ptr(parameter.field.as_ptr());
            let number = match u32::try_from(parameter.type_).ok()? {
                sys::VIR_TYPED_PARAM_ULLONG => parameter.value.ul,
                sys::VIR_TYPED_PARAM_UINT => u64::from(parameter.value.ui),
                _ => return None,
            };
            (name, number)
        };
        Some((name.to_string_lossy().into_owned(), number))
    });
    numbers.collect()
}

/// Aborts the domain's job. Ignores errors: the job may have ended already, and the caller checks the state afterwards.
pub(crate) fn abort(domain: &Domain) {
    // SAFETY: the domain lives as long as the reference.
    unsafe { sys::virDomainAbortJob(domain.as_ptr()) };
}
