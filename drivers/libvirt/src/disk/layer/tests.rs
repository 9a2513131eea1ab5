//! A model of disk layers without QEMU. Checks that the latest writes and the content of snapshots survive any
//! interruption.

use std::collections::{BTreeMap, BTreeSet};

use super::*;

/// Values by position on the disk.
type Content = BTreeMap<u8, u64>;

#[derive(Clone)]
struct File {
    below: Option<Layer>,
    /// Index of the content, which a clone may share.
    inode: usize,
}

/// A disk, its guest, and the expected content.
struct Model {
    random: fastrand::Rng,
    inodes: Vec<Content>,
    files: BTreeMap<Layer, File>,
    /// The layer that the guest writes, if it runs.
    guest_layer: Option<Layer>,
    expected: Content,
    /// Snapshots, and their content once their layer exists.
    snapshots: BTreeMap<Layer, Option<Content>>,
    /// Each clone's backing inodes, from the top down, and its content.
    clones: Vec<(Vec<usize>, Content)>,
    number: u64,
}

impl Model {
    fn new(seed: u64) -> Model {
        Model {
            random: fastrand::Rng::with_seed(seed),
            inodes: vec![Content::new()],
            files: [(Layer::FIRST, File { below: None, inode: 0 })].into(),
            guest_layer: Some(Layer::FIRST),
            expected: Content::new(),
            snapshots: BTreeMap::new(),
            clones: Vec::new(),
            number: 0,
        }
    }

    fn stack(&self) -> LayerStack {
        LayerStack(self.files.iter().map(|(layer, file)| (*layer, file.below)).collect())
    }

    fn inodes(&self, layer: Layer) -> Vec<usize> {
        self.stack().chain(layer).map(|layer| self.files[&layer].inode).collect()
    }

    fn read(&self, inodes: &[usize]) -> Content {
        inodes.iter().rev().flat_map(|inode| self.inodes[*inode].clone()).collect()
    }

    fn next_layer(&mut self) -> Layer {
        self.number += 1;
        Layer::from_u64(self.number)
    }

    fn create_layer(&mut self, layer: Layer, backing: Layer) {
        self.inodes.push(Content::new());
        self.files.insert(layer, File { below: Some(backing), inode: self.inodes.len() - 1 });
    }

    fn is_interrupted(&mut self) -> bool {
        self.random.u8(..) < 40
    }

    fn write(&mut self) {
        let Some(layer) = self.guest_layer else { return };
        let (offset, number) = (self.random.u8(..8), self.random.u64(..));
        let inode = self.files[&layer].inode;
        self.inodes[inode].insert(offset, number);
        self.expected.insert(offset, number);
    }

    /// Stops the guest, or starts it from the highest layer.
    fn toggle_guest(&mut self) {
        self.guest_layer = if self.guest_layer.is_some() { None } else { self.stack().top() };
        self.record_snapshots(self.stack().top());
    }

    fn record_snapshots(&mut self, top: Option<Layer>) {
        for (layer, content) in &mut self.snapshots {
            if Some(*layer) <= top && content.is_none() {
                *content = Some(self.expected.clone());
            }
        }
    }

    /// Creates the missing snapshot layers.
    fn take_snapshots(&mut self) {
        let layers: Vec<Layer> = self.snapshots.keys().copied().collect();
        for layer in layers {
            let stack = self.stack();
            let top = self.guest_layer.or(stack.top()).unwrap();
            if layer <= top {
                continue;
            }
            // Recreate layers that the running guest was never switched to.
            self.files.retain(|other, _| *other <= top);
            self.create_layer(layer, top);
            if self.is_interrupted() {
                return;
            }
            self.guest_layer = self.guest_layer.map(|_| layer);
            self.record_snapshots(Some(layer));
        }
    }

    fn roll_back(&mut self) {
        let snapshots: Vec<Layer> = self.snapshots.keys().copied().collect();
        let Some(to) = self.random.choice(snapshots) else { return };
        self.guest_layer = None;
        self.record_snapshots(self.stack().top());
        let (pre_rollback, layer) = (self.next_layer(), self.next_layer());
        self.snapshots.insert(pre_rollback, None);
        while !self.files.contains_key(&pre_rollback) {
            self.take_snapshots();
        }
        self.record_snapshots(Some(pre_rollback));
        let Some(Some(content)) = self.snapshots.get(&to).cloned() else { return };
        let backing = self.stack().below(to).unwrap();
        self.create_layer(layer, backing);
        self.expected = content;
    }

    fn clone_disk(&mut self) {
        let taken_snapshots =
            self.snapshots.iter().filter_map(|(layer, content)| Some((*layer, content.clone()?)));
        let Some((layer, content)) = self.random.choice(taken_snapshots.collect::<Vec<_>>()) else {
            return;
        };
        self.clones.push((self.inodes(self.stack().below(layer).unwrap()), content));
    }

    fn clean_up(&mut self) {
        let snapshots: Vec<Layer> = self.snapshots.keys().copied().collect();
        if let Some(guest_layer) = self.guest_layer {
            self.files.retain(|layer, _| *layer <= guest_layer || snapshots.contains(layer));
            if self.stack().top() != Some(guest_layer) {
                return;
            }
        }
        let stack = self.stack();
        let shared: BTreeSet<usize> =
            self.clones.iter().flat_map(|(inodes, _)| inodes.iter().copied()).collect();
        let is_shared = |layer| shared.contains(&self.files[&layer].inode);
        match self.random.choice(stack.cleanup_steps(&snapshots, is_shared)) {
            None => {}
            Some(LayerCleanup::Remove(layer)) => drop(self.files.remove(&layer)),
            Some(LayerCleanup::Merge { top, base, above }) => self.merge(top, base, above),
        }
    }

    fn merge(&mut self, top: Layer, base: Layer, above: Option<Layer>) {
        let (from, to) = (self.files[&top].inode, self.files[&base].inode);
        for (offset, number) in self.inodes[from].clone() {
            if self.is_interrupted() {
                // A clone may be created from both layers meanwhile.
                self.clone_disk();
                return;
            }
            self.inodes[to].insert(offset, number);
        }
        if self.is_interrupted() {
            return;
        }
        if let Some(above) = above {
            self.files.get_mut(&above).unwrap().below = Some(base);
            if self.is_interrupted() {
                return;
            }
        } else if self.guest_layer.is_some() {
            // The guest is paused until the merged file is removed. It may end before that.
            if self.is_interrupted() {
                self.guest_layer = None;
                return;
            }
            self.guest_layer = Some(base);
        }
        self.files.remove(&top);
    }

    fn check(&self, what: &str) {
        let top = self.stack().top().unwrap();
        assert_eq!(
            self.read(&self.inodes(top)),
            self.expected,
            "{what}: a guest that starts now has lost writes"
        );
        assert!(self.stack().is_complete(), "{what}");
        for (layer, content) in &self.snapshots {
            if let Some(content) = content {
                let snapshots = self.inodes(self.stack().below(*layer).unwrap());
                assert_eq!(
                    self.read(&snapshots),
                    *content,
                    "{what}: snapshot {layer:?} has changed"
                );
            }
        }
        for (inodes, content) in &self.clones {
            assert_eq!(self.read(inodes), *content, "{what}: a clone has changed");
        }
    }
}

#[test]
fn interrupted_operations_lose_no_writes_or_snapshots() {
    for seed in 0..300 {
        let mut model = Model::new(seed);
        for step in 0..200 {
            let what = match model.random.u8(..20) {
                0 => {
                    model.toggle_guest();
                    "the guest ends or starts"
                }
                1 | 2 => {
                    let layer = model.next_layer();
                    model.snapshots.insert(layer, None);
                    model.take_snapshots();
                    "a snapshot"
                }
                3 => {
                    model.take_snapshots();
                    "an interrupted snapshot is retried"
                }
                4 => {
                    model.roll_back();
                    "a rollback"
                }
                5 | 6 => {
                    let snapshots: Vec<Layer> = model.snapshots.keys().copied().collect();
                    let deleted = model.random.choice(snapshots);
                    deleted.map(|deleted| model.snapshots.remove(&deleted));
                    "a snapshot is deleted"
                }
                7 if model.random.bool() => {
                    model.clone_disk();
                    "a clone"
                }
                8..=12 => {
                    model.clean_up();
                    "layers are merged"
                }
                _ => {
                    model.write();
                    "a write"
                }
            };
            model.check(&format!("seed {seed}, step {step}, {what}"));
        }
        // Without snapshots and clones, one layer remains.
        model.snapshots.clear();
        model.clones.clear();
        model.guest_layer = None;
        for _ in 0..1_000 {
            model.clean_up();
        }
        assert_eq!(model.files.len(), 1, "seed {seed}: {:?}", model.stack());
        model.check("at the end");
    }
}

#[test]
fn file_name_gives_disk_and_layer() {
    for (file, first, layer) in [
        ("/vm/root.qcow2", "/vm/root.qcow2", 0),
        ("/vm/root.4.qcow2", "/vm/root.qcow2", 4),
        ("/vm/disk-1.12.qcow2", "/vm/disk-1.qcow2", 12),
        ("/vm/root.04.qcow2", "/vm/root.04.qcow2", 0),
        ("/vm/root.0.qcow2", "/vm/root.0.qcow2", 0),
        ("/vm/root.4.9.partial", "/vm/root.4.9.partial", 0),
        ("/vm/seed.iso", "/vm/seed.iso", 0),
    ] {
        let (known, number) = split_path(Path::new(file));
        assert_eq!((known.as_path(), number.as_u64()), (Path::new(first), layer), "{file}");
        if layer > 0 {
            assert_eq!(Disk::from_first_file(known).file(number), Path::new(file));
        }
    }
}

#[test]
fn layer_stack_is_read_from_qcow2_headers() {
    let directory = tempfile::tempdir().unwrap();
    let disk = Disk::from_first_file(directory.path().join("root.qcow2"));
    assert_eq!(disk.top_file().unwrap_err().kind, ErrorKind::Permanent);
    let write = |name: &str, below: &str| {
        let mut file = vec![0; 104];
        if !below.is_empty() {
            file[8..16].copy_from_slice(&104_u64.to_be_bytes());
            file[16..20].copy_from_slice(&u32::try_from(below.len()).unwrap().to_be_bytes());
            file.extend_from_slice(below.as_bytes());
        }
        std::fs::write(directory.path().join(name), file).unwrap();
    };
    write("root.9.qcow2", "root.4.qcow2");
    write("root.qcow2", "/images/abc");
    write("root.4.7.partial", "");
    write("disk-0.qcow2", "");
    assert!(disk.top_file().is_err(), "layer 4 is missing");
    write("root.4.qcow2", "root.qcow2");
    assert_eq!(disk.top_file().unwrap(), directory.path().join("root.9.qcow2"));
    let layers = |numbers: &[u64]| numbers.iter().copied().map(Layer::from_u64).collect::<Vec<_>>();
    let stack = disk.stack().unwrap();
    assert_eq!(stack.chain(layers(&[9])[0]).collect::<Vec<_>>(), layers(&[9, 4, 0]));
    write("root.9.qcow2", "somebody's.qcow2");
    assert!(disk.stack().is_err());
}
