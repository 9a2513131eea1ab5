//! The progress of calls that copy disks, from the kernel's count of the bytes that their programs have read.

use std::{
    cell::RefCell,
    fs, io,
    process::{Command, Output, Stdio},
    sync::{
        Arc, Weak,
        atomic::{AtomicBool, AtomicU64, Ordering::Relaxed},
    },
    time::{Duration, Instant},
};

use domain::{id::VmId, instance::Awaited};
use parking_lot::Mutex;
use plumbing::Running;

use crate::calls::CallKind;

const SAMPLE_INTERVAL: Duration = Duration::from_secs(1);

thread_local! {
    /// The call that runs on this thread.
    static CURRENT: RefCell<Weak<CallProgress>> = const { RefCell::new(Weak::new()) };
}

/// The progress of one call. It is listed until it is dropped.
pub(crate) struct CallProgress {
    vm: VmId,
    kind: CallKind,
    /// Whether it waits for a permit or a lock that other calls of its kind hold.
    is_queued: AtomicBool,
    /// In whole MiB, so that the heartbeats of a stalled Ceph client are no progress.
    done_mib: AtomicU64,
    /// Whether it copies a guest's memory instead of disks.
    copies_memory: AtomicBool,
}

impl CallProgress {
    /// Counts the programs that this thread runs from now on.
    pub(crate) fn begin(self: &Arc<Self>) {
        self.is_queued.store(false, Relaxed);
        CURRENT.set(Arc::downgrade(self));
    }
}

/// Sets the progress of this thread's call, which saves or loads a guest's memory.
pub(crate) fn report_memory(done_bytes: u64) {
    if let Some(call) = CURRENT.with_borrow(Weak::upgrade) {
        call.copies_memory.store(true, Relaxed);
        call.done_mib.fetch_max(done_bytes >> 20, Relaxed);
    }
}

/// Waits for another call of the same kind, whose progress counts for this thread's call meanwhile.
pub(crate) fn behind_others<T>(wait: impl FnOnce() -> T) -> T {
    let Some(call) = CURRENT.with_borrow(Weak::upgrade) else { return wait() };

    call.is_queued.store(true, Relaxed);
    let result = wait();
    call.is_queued.store(false, Relaxed);
    result
}

/// The unfinished calls that hold a lock of a VM.
#[derive(Default)]
pub(crate) struct OpenCalls(Mutex<Vec<Weak<CallProgress>>>);

impl OpenCalls {
    pub(crate) fn add(&self, vm: VmId, kind: CallKind) -> Arc<CallProgress> {
        let call = Arc::new(CallProgress {
            vm,
            kind,
            is_queued: true.into(),
            done_mib: 0.into(),
            copies_memory: false.into(),
        });

        let mut calls = self.0.lock();
        calls.retain(|call| call.strong_count() > 0);
        calls.push(Arc::downgrade(&call));
        call
    }

    /// Returns the progress of the calls that those of the VM wait for, or else its own.
    pub(crate) fn awaited(&self, vm: VmId) -> Option<Awaited> {
        let calls: Vec<_> = self.0.lock().iter().filter_map(Weak::upgrade).collect();
        let (own, mut others): (Vec<_>, Vec<_>) = calls.into_iter().partition(|call| call.vm == vm);
        let queued = || own.iter().filter(|call| call.is_queued.load(Relaxed));
        others.retain(|other| queued().any(|call| call.kind == other.kind));

        let copies_memory = own.iter().any(|call| call.copies_memory.load(Relaxed));
        let own_work = if copies_memory {
            "its memory is being copied"
        } else {
            "its disks are being written"
        };
        total(&others, "other disks on its storage are being written")
            .or_else(|| total(&own, own_work))
    }
}

fn total(calls: &[Arc<CallProgress>], reason: &str) -> Option<Awaited> {
    let done_mib: u64 = calls.iter().map(|call| call.done_mib.load(Relaxed)).sum();
    (done_mib > 0).then(|| Awaited {
        reason: reason.to_owned(),
        done_bytes: done_mib << 20,
        total_bytes: 0,
    })
}

/// Runs a program that may copy a whole disk, and adds its progress to this thread's call.
pub(crate) fn run(command: &mut Command, timeout: Duration) -> io::Result<Output> {
    command.stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut program = Running::start(command, timeout)?;
    let ended = follow(&mut program);

    // The call keeps the instance's lock while a program that has timed out can still write.
    program.kill_and_wait();
    ended
}

fn follow(program: &mut Running) -> io::Result<Output> {
    let Some((call, pid)) = CURRENT.with_borrow(Weak::upgrade).zip(program.id()) else {
        return program.wait();
    };

    let earlier_mib = call.done_mib.load(Relaxed);
    let mut sampled_at = Instant::now();
    loop {
        if let Some(output) = program.poll()? {
            return Ok(output);
        }
        if sampled_at.elapsed() >= SAMPLE_INTERVAL {
            call.done_mib.fetch_max(earlier_mib + (read_bytes(pid.into()) >> 20), Relaxed);
            sampled_at = Instant::now();
        }
    }
}

/// The bytes that a process and its children have read. A program with a deadline is the child of `timeout`.
fn read_bytes(pid: u64) -> u64 {
    let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
    let processes = entries.filter_map(|entry| entry.file_name().to_str()?.parse::<u64>().ok());
    let children = processes.filter(|process| field(*process, "status", "PPid:") == Some(pid));

    children.chain([pid]).filter_map(|process| field(process, "io", "rchar:")).sum()
}

fn field(pid: u64, file: &str, name: &str) -> Option<u64> {
    let text = fs::read_to_string(format!("/proc/{pid}/{file}")).ok()?;
    text.lines().find_map(|line| line.strip_prefix(name))?.trim().parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn progress_of_a_program_counts_for_its_vm_and_for_queued_calls() {
        let calls = OpenCalls::default();
        let [writer, neighbour, stranger] = [1, 2, 3].map(VmId::from_u128);
        let call = calls.add(writer, CallKind::ChangeInPool(0));
        let same_pool = calls.add(neighbour, CallKind::ChangeInPool(0));
        let _other_pool = calls.add(stranger, CallKind::ChangeInPool(1));
        let shown = |vm| calls.awaited(vm).map(|awaited| awaited.to_string());

        // The program reads 3 MiB, and stalls until its input is closed.
        let (input, mut feed) = io::pipe().unwrap();
        let thread = std::thread::spawn(move || {
            call.begin();
            run(plumbing::with_deadline("cksum", eventually::LIMIT).stdin(input), eventually::LIMIT)
                .unwrap()
        });
        io::Write::write_all(&mut feed, &vec![0; 3 << 20]).unwrap();

        let expected = "its disks are being written, 3 MiB so far";
        eventually::blocking::until(expected, || shown(writer).as_deref() == Some(expected));
        assert!(shown(neighbour).unwrap().starts_with("other disks"));
        assert_eq!(shown(stranger), None);

        // A call that hangs by itself must time out.
        same_pool.begin();
        assert_eq!(shown(neighbour), None);
        assert!(behind_others(|| shown(neighbour)).is_some());

        drop(feed);
        assert!(thread.join().unwrap().status.success());
        assert_eq!([writer, neighbour].map(shown), [None, None]);
    }
}
