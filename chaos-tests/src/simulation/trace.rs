//! The trace: all events of a simulation in order, and their hash.

use std::{
    cell::{Cell, RefCell},
    fs::File,
    io::{self, BufWriter, Write},
    path::Path,
};

use domain::id::Digest;

use super::extend_chain;

pub(super) struct Trace {
    count: Cell<u64>,
    digest: Cell<Digest>,
    file: RefCell<Option<BufWriter<File>>>,
}

impl Trace {
    pub(super) fn begin(file: Option<&Path>) -> io::Result<Trace> {
        let file = file.map(File::create).transpose()?.map(BufWriter::new);
        let (count, digest) = (Cell::new(0), Cell::new(Digest::ZERO));
        Ok(Trace { count, digest, file: RefCell::new(file) })
    }

    pub(super) fn record(&self, line: &str) {
        self.count.set(self.count.get() + 1);
        self.digest.set(extend_chain(self.digest.get(), line));
        if let Some(file) = &mut *self.file.borrow_mut() {
            // The file is only for debugging. Runs are compared by the hash.
            let _ = writeln!(file, "{line}");
        }
    }

    /// Returns the number of events and their hash.
    pub(super) fn end(&self) -> (u64, Digest) {
        if let Some(file) = &mut *self.file.borrow_mut() {
            let _ = file.flush();
        }
        (self.count.get(), self.digest.get())
    }
}
