//! libvirt's lifecycle events. The virt crate has no safe API for them.
#![allow(unsafe_code, reason = "libvirt's callbacks are C functions")]

use std::{
    collections::{HashMap, HashSet},
    ffi::{c_int, c_void},
    sync::Arc,
    time::{Duration, Instant},
};

use anyhow::{Result, bail};
use domain::id::VmId;
use drivers::Retry;
use parking_lot::Mutex;
use tokio::sync::broadcast;
use virt::{connect::Connect, event, sys};

use crate::{libvirt::connections::is_alive, problems::Step};

/// Handles libvirt's events.
pub(crate) struct EventHandler {
    /// Broadcasts the id of every domain that changes.
    pub(crate) changes: broadcast::Sender<VmId>,
    /// Guests that shut down, and whether the host caused it. libvirt reports the cause only in the event.
    stopped_by_host: Mutex<HashMap<VmId, bool>>,
    /// Guests that were asked to shut down since they were started.
    shutdown_requests: Mutex<HashSet<VmId>>,
}

impl EventHandler {
    pub(crate) fn new() -> EventHandler {
        let (changes, _) = broadcast::channel(1_024);
        EventHandler {
            changes,
            stopped_by_host: Mutex::default(),
            shutdown_requests: Mutex::default(),
        }
    }

    pub(crate) fn record_shutdown_request(&self, vm: VmId) {
        self.shutdown_requests.lock().insert(vm);
    }

    pub(crate) fn was_shutdown_requested(&self, vm: VmId) -> bool {
        self.shutdown_requests.lock().contains(&vm)
    }

    /// Whether a guest shut down because its QEMU received a signal. If no event is known, as after a driver restart,
    /// the guest is assumed to have shut down by itself.
    pub(crate) fn was_ended_by_host(&self, vm: VmId) -> bool {
        // The event may arrive shortly after the state has changed.
        const TIMEOUT: Duration = Duration::from_millis(200);
        const POLL_INTERVAL: Duration = Duration::from_millis(5);
        let started = Instant::now();
        loop {
            let known = self.stopped_by_host.lock().get(&vm).copied();
            if known.is_some() || started.elapsed() > TIMEOUT {
                return known.unwrap_or(false);
            }
            std::thread::sleep(POLL_INTERVAL);
        }
    }

    fn handle(&self, vm: VmId, event: u32, detail: u32) {
        // Bound the map: it includes foreign guests, and some guests never get another event.
        const ENTRIES_MAX: usize = 10_000;
        let mut stopped_by_host = self.stopped_by_host.lock();
        match event {
            sys::VIR_DOMAIN_EVENT_SHUTDOWN => {
                if stopped_by_host.len() >= ENTRIES_MAX {
                    stopped_by_host.clear();
                }
                stopped_by_host.insert(vm, detail == sys::VIR_DOMAIN_EVENT_SHUTDOWN_HOST);
            }
            sys::VIR_DOMAIN_EVENT_STARTED | sys::VIR_DOMAIN_EVENT_UNDEFINED => {
                stopped_by_host.remove(&vm);
                self.shutdown_requests.lock().remove(&vm);
            }
            _ => {}
        }
        drop(stopped_by_host);
        let _ = self.changes.send(vm);
    }
}

/// Forwards a connection's events until it is dropped.
pub(crate) struct Listener {
    connect: Connect,
    callback: c_int,
}

impl Listener {
    pub(crate) fn is_connected(&self) -> bool {
        is_alive(&self.connect)
    }
}

impl Drop for Listener {
    fn drop(&mut self) {
        // A callback that stays registered keeps its connection in memory, broken or not.
        // SAFETY: the connection lives as long as the reference.
        unsafe { sys::virConnectDomainEventDeregisterAny(self.connect.as_ptr(), self.callback) };
    }
}

/// Starts the event loop. Must be called before the first connection is opened.
pub(crate) fn start_event_loop() -> Result<()> {
    event::event_register_default_impl()?;
    std::thread::Builder::new().name("libvirt-events".to_owned()).spawn(|| {
        loop {
            if let Err(error) = event::event_run_default_impl() {
                Step::of_host("receive libvirt's events").failed(&error, Retry::Soon);
                std::thread::sleep(std::time::Duration::from_secs(1));
            }
        }
    })?;
    // libvirt prints every error unless a handler is set.
    //
    // SAFETY: the function has the signature that libvirt expects and keeps nothing.
    unsafe { sys::virSetErrorFunc(std::ptr::null_mut(), Some(ignore_error)) };
    Ok(())
}

unsafe extern "C" fn ignore_error(_: *mut c_void, _: sys::virErrorPtr) {}

/// Sends the lifecycle events of all domains to `handler`.
pub(crate) fn listen(connect: Connect, handler: &Arc<EventHandler>) -> Result<Listener> {
    let opaque = Box::into_raw(Box::new(handler.clone())).cast::<c_void>();
    // SAFETY: a lifecycle callback is passed as the generic type, as libvirt's documentation asks;
    // libvirt owns `opaque` from here on and gives it back to `free_handler` once.
    let callback = unsafe {
        let callback: sys::virConnectDomainEventGenericCallback =
            Some(std::mem::transmute::<
                unsafe extern "C" fn(
                    sys::virConnectPtr,
                    sys::virDomainPtr,
                    c_int,
                    c_int,
                    *mut c_void,
                ) -> c_int,
                unsafe extern "C" fn(sys::virConnectPtr, sys::virDomainPtr, *mut c_void),
            >(on_lifecycle_event));
        sys::virConnectDomainEventRegisterAny(
            connect.as_ptr(),
            std::ptr::null_mut(),
            sys::VIR_DOMAIN_EVENT_ID_LIFECYCLE as c_int,
            callback,
            opaque,
            Some(free_handler),
        )
    };
    if callback < 0 {
        bail!("cannot listen for libvirt's events: {}", virt::error::Error::last_error());
    }
    Ok(Listener { connect, callback })
}

unsafe extern "C" fn on_lifecycle_event(
    _: sys::virConnectPtr,
    domain: sys::virDomainPtr,
    event: c_int,
    detail: c_int,
    opaque: *mut c_void,
) -> c_int {
    const LENGTH: usize = sys::VIR_UUID_BUFLEN as usize;
    let mut uuid = [0_u8; LENGTH];
    // SAFETY: libvirt passes a live domain, the buffer has the documented length, and `opaque` is
    // what was registered.
    let handler = unsafe {
        if sys::virDomainGetUUID(domain, uuid.as_mut_ptr()) < 0 {
            return 0;
        }
        &*opaque.cast::<Arc<EventHandler>>()
    };
    let number = |number| u32::try_from(number).unwrap_or(u32::MAX);
    handler.handle(VmId::from_bytes(uuid), number(event), number(detail));
    0
}

unsafe extern "C" fn free_handler(opaque: *mut c_void) {
    // SAFETY: made by `Box::into_raw` in `listen`, and released once.
    drop(unsafe { Box::from_raw(opaque.cast::<Arc<EventHandler>>()) });
}

/// The kernel's boot id.
pub(crate) fn boot_id() -> std::io::Result<String> {
    Ok(std::fs::read_to_string("/proc/sys/kernel/random/boot_id")?.trim().to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shutdown_cause_is_kept_until_the_next_start() {
        let (handler, vm) = (EventHandler::new(), VmId::from_u128(7));
        let shut_down = |detail| handler.handle(vm, sys::VIR_DOMAIN_EVENT_SHUTDOWN, detail);
        assert!(!handler.was_ended_by_host(vm), "there was no event");
        shut_down(sys::VIR_DOMAIN_EVENT_SHUTDOWN_HOST);
        handler.handle(vm, sys::VIR_DOMAIN_EVENT_STOPPED, sys::VIR_DOMAIN_EVENT_STOPPED_SHUTDOWN);
        assert!(handler.was_ended_by_host(vm));
        handler.handle(vm, sys::VIR_DOMAIN_EVENT_STARTED, 0);
        assert!(!handler.was_ended_by_host(vm));
        shut_down(sys::VIR_DOMAIN_EVENT_SHUTDOWN_GUEST);
        assert!(!handler.was_ended_by_host(vm));
    }
}
