//! A store with disks beside it, and the node's side of the protocol.

use std::{
    collections::BTreeMap,
    fs,
    io::{BufRead, BufReader, Lines, Write},
    path::{Path, PathBuf},
    process::{Child, ChildStdout, Command, Stdio},
    thread,
};

use backup_job::{
    Entry, Failure, FailureKind, HEARTBEAT_INTERVAL, Job, Kind, Message, Observation, Output, Save,
    SourceDisk, StoreAccess, StoreSecret, Task,
};
use tempfile::TempDir;

pub const PROGRAM: &str = env!("CARGO_BIN_EXE_novacron-backup");
pub const MIB: u64 = 1 << 20;
const PASSWORD: &str = "correct horse";

/// Whether all these programs are installed.
pub fn has(programs: &[&str]) -> bool {
    let missing = programs.iter().find(|it| Command::new(it).arg("--version").output().is_err());
    if let Some(program) = missing {
        assert!(std::env::var_os("REQUIRE_REAL_VMS").is_none(), "{program} is not installed");
        println!("SKIPPED backup stores: {program} is not installed");
    }
    missing.is_none()
}

pub fn output(command: &mut Command) -> Vec<u8> {
    let output = command.output().unwrap();
    let [text, errors] = [&output.stdout, &output.stderr].map(|it| String::from_utf8_lossy(it));
    assert!(output.status.success(), "{command:?}: {text}{errors}");
    output.stdout
}

pub fn random(seed: u64, bytes: u64) -> Vec<u8> {
    let mut data = vec![0; bytes.try_into().unwrap()];
    fastrand::Rng::with_seed(seed).fill(&mut data);
    data
}

/// Returns the sizes of all files below a directory.
pub fn files(directory: &Path) -> BTreeMap<PathBuf, u64> {
    let mut found = BTreeMap::new();
    for entry in fs::read_dir(directory).unwrap().map(Result::unwrap) {
        match entry.metadata() {
            Ok(metadata) if metadata.is_dir() => found.extend(files(&entry.path())),
            Ok(metadata) => found.extend([(entry.path(), metadata.len())]),
            Err(_) => {}
        }
    }
    found
}

/// Describes a backup with the disk `root`.
pub fn backup(id: &str, disk: &Path) -> Save {
    Save {
        backup: id.into(),
        kind: Kind::Vm,
        name: "default/web".into(),
        taken_wall_ms: 1_800_000_000_123,
        manifest: format!(r#"{{"id":"{id}"}}"#),
        parent: None,
        disks: [(
            "root".into(),
            SourceDisk { file: disk.into(), changed_from: None, changed: None },
        )]
        .into(),
        files: BTreeMap::new(),
    }
}

pub fn incremental(id: &str, disk: &Path, parent: &str, changed_from: &Path) -> Save {
    let mut save = Save { parent: Some(parent.into()), ..backup(id, disk) };
    save.disks.get_mut("root").unwrap().changed_from = Some(changed_from.into());
    save
}

pub fn restore(backup: &str, disk: &Path) -> Task {
    let disks = [("root".into(), disk.into())].into();
    Task::Restore { backup: backup.into(), disks, files: BTreeMap::new() }
}

/// A job that runs, and gets heartbeats.
pub struct Running {
    pub process: Child,
    lines: Lines<BufReader<ChildStdout>>,
}

impl Running {
    pub fn start(command: &mut Command, job: &Job) -> Running {
        let mut process = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
        let mut input = process.stdin.take().unwrap();
        writeln!(input, "{}", serde_json::to_string(job).unwrap()).unwrap();
        thread::spawn(move || {
            while writeln!(input).is_ok() {
                thread::sleep(HEARTBEAT_INTERVAL);
            }
        });
        Running { lines: BufReader::new(process.stdout.take().unwrap()).lines(), process }
    }

    pub fn next_message(&mut self) -> Message {
        serde_json::from_str(&self.lines.next().unwrap().unwrap()).unwrap()
    }

    /// Returns the pid of the job's child with this name.
    pub fn child(&self, name: &str) -> i32 {
        let processes = fs::read_dir("/proc").unwrap().flatten();
        let mut states = processes.filter_map(|it| fs::read_to_string(it.path().join("stat")).ok());
        let child = states.find_map(|state| {
            let fields: Vec<&str> = state.split(' ').collect();
            let is_child =
                fields[1] == format!("({name})") && fields[3] == self.process.id().to_string();
            is_child.then(|| fields[0].parse().unwrap())
        });
        child.unwrap()
    }

    pub fn result(self) -> Result<Output, Failure> {
        self.observed_result().0
    }

    pub fn observed_result(mut self) -> (Result<Output, Failure>, Option<Observation>) {
        let mut observed = None;
        let result = loop {
            match self.next_message() {
                Message::Progress { .. } => {}
                Message::Observed(observation) => observed = Some(observation),
                Message::Succeeded(output) => break Ok(output),
                Message::Failed(failure) => break Err(failure),
            }
        };
        assert!(self.lines.next().is_none());
        assert_eq!(self.process.wait().unwrap().success(), result.is_ok());
        (result, observed)
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

pub struct Fixture {
    /// Whether jobs lower their priority, as they do for users. They then starve on a busy machine.
    pub has_low_priority: bool,
    directory: TempDir,
    pub store: StoreAccess,
    pub bandwidth_mib_s: u32,
}

impl Fixture {
    /// The store's directory does not exist yet.
    pub fn without_repository() -> Fixture {
        let directory = TempDir::new().unwrap();
        let store = StoreAccess {
            url: directory.path().join("store").display().to_string(),
            secret: StoreSecret { password: PASSWORD.into(), ..StoreSecret::default() },
            repository: None,
            append_only: false,
            damaged_files: [].into(),
            as_of_wall_ms: None,
        };
        let fixture = Fixture { has_low_priority: false, directory, store, bandwidth_mib_s: 0 };
        fs::create_dir(fixture.work_directory()).unwrap();
        fixture
    }

    /// `None` if a tool is missing.
    pub fn new() -> Option<Fixture> {
        has(&["qemu-img", "restic"]).then(|| {
            let mut fixture = Fixture::without_repository();
            fixture.create();
            fixture
        })
    }

    pub fn create(&mut self) {
        let opened = self.run(Task::Open { create: true });
        let Ok(Output::Opened { repository, is_empty: true }) = opened else {
            panic!("{opened:?}")
        };
        self.store.repository = Some(repository);
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.directory.path().join(name)
    }

    /// Its path is too long for a socket, and has characters that ssh's options interpret.
    pub fn work_directory(&self) -> PathBuf {
        self.path(&"work %d ".repeat(15))
    }

    pub fn job(&self, task: Task) -> Job {
        let (store, work_directory) = (self.store.clone(), self.work_directory());
        Job {
            store,
            task,
            work_directory,
            bandwidth_mib_s: self.bandwidth_mib_s,
            cache_directory: self.path("cache"),
            observe: true,
            disk_keys: Default::default(),
        }
    }

    /// The environment has no proxy and no credentials.
    pub fn start(&self, task: Task) -> Running {
        let mut command = Command::new(PROGRAM);
        command.env_clear().env("PATH", std::env::var_os("PATH").unwrap());
        if !self.has_low_priority {
            command.env("NOVACRON_TEST_NORMAL_PRIORITY", "1");
        }
        Running::start(&mut command, &self.job(task))
    }

    /// Starts a job that the bandwidth limit keeps busy, and returns when it has begun to move data.
    pub fn start_slowly(&mut self, task: Task) -> Running {
        self.bandwidth_mib_s = 1;
        let mut job = self.start(task);
        self.bandwidth_mib_s = 0;
        while let Message::Progress { done_bytes: 0, .. } = job.next_message() {}
        job
    }

    pub fn run(&self, task: Task) -> Result<Output, Failure> {
        let result = self.start(task).result();
        assert_eq!(fs::read_dir(self.work_directory()).unwrap().count(), 0);
        result
    }

    #[track_caller]
    pub fn fails(&self, task: Task, kind: FailureKind, text: &str) {
        let failure = self.run(task).unwrap_err();
        assert!(failure.kind == kind && failure.message.contains(text), "{failure:?}");
        assert!(!failure.message.contains(PASSWORD));
    }

    /// Returns the bytes that were read, and those that were added.
    #[track_caller]
    pub fn save(&self, save: Save) -> (u64, u64) {
        let saved = self.run(Task::Save(Box::new(save)));
        let Ok(Output::Saved { read_bytes, added_bytes }) = saved else { panic!("{saved:?}") };
        (read_bytes, added_bytes)
    }

    pub fn list(&self) -> Vec<Entry> {
        let listed = self.run(Task::List);
        let Ok(Output::Listed { backups, .. }) = listed else { panic!("{listed:?}") };
        backups
    }

    pub fn ids(&self) -> Vec<String> {
        self.list().into_iter().map(|entry| entry.backup).collect()
    }

    /// Returns the damaged backups and the problems.
    pub fn check(&self, read_percent: u8) -> (Vec<String>, Vec<String>) {
        let checked = self.run(Task::Check { read_percent });
        let Ok(Output::Checked { damaged, problems }) = checked else { panic!("{checked:?}") };
        (damaged, problems)
    }

    /// Checks the store, and keeps its damaged files for later jobs, as a node does. Returns the damaged backups.
    pub fn record_damage(&mut self, read_percent: u8) -> Vec<String> {
        let checked = self.start(Task::Check { read_percent }).observed_result();
        let (Ok(Output::Checked { damaged, .. }), Some(Observation::DamagedFiles(files))) = checked
        else {
            panic!("{checked:?}")
        };
        self.store.damaged_files = files;
        damaged
    }

    /// Creates a disk, or a layer on `below`, with random data in each range: offset and length in KiB.
    pub fn disk(
        &self,
        name: &str,
        bytes: u64,
        below: Option<&Path>,
        ranges: &[(u64, u64)],
    ) -> PathBuf {
        let (disk, data) = (self.path(name), self.path("data"));
        let mut create = Command::new("qemu-img");
        create.args(["create", "-f", "qcow2"]);
        if let Some(below) = below {
            create.args(["-F", "qcow2", "-b"]).arg(below.file_name().unwrap());
        }
        output(create.arg(&disk).arg(bytes.to_string()));
        for (offset, length) in ranges {
            let seed =
                name.bytes().fold(*offset, |seed, it| seed.wrapping_mul(131) ^ u64::from(it));
            fs::write(&data, random(seed, length << 10)).unwrap();
            qemu_io(&disk, &format!("write -s {} {offset}k {length}k", data.display()));
        }
        disk
    }

    /// Restores a backup into a new disk, and compares that with `original`.
    #[track_caller]
    pub fn assert_restores(&self, backup: &str, original: &Path) {
        let info = output(Command::new("qemu-img").args(["info", "--output=json"]).arg(original));
        let size =
            serde_json::from_slice::<serde_json::Value>(&info).unwrap()["virtual-size"].as_u64();
        let disk = self.disk("restored", size.unwrap(), None, &[]);
        assert_eq!(self.run(restore(backup, &disk)), Ok(Output::Done));
        assert_same(&disk, original);
    }

    /// Runs restic on the store if that is in S3, and else on its directory.
    pub fn restic(&self, arguments: &[&str]) -> Vec<u8> {
        let is_s3 = self.store.url.starts_with("s3:");
        let mut restic = Command::new("restic");
        restic.env_clear().env("RESTIC_PASSWORD", &self.store.secret.password);
        restic.env(
            "RESTIC_REPOSITORY",
            if is_s3 { (&self.store.url).into() } else { self.path("store") },
        );
        restic.env("AWS_ACCESS_KEY_ID", &self.store.secret.access_key_id);
        restic.env("AWS_SECRET_ACCESS_KEY", &self.store.secret.secret_access_key);
        output(restic.current_dir(self.path("")).arg("--no-cache").args(arguments))
    }

    /// Takes a store through the life of two backups. It is the same for every kind of store.
    pub fn exercise(&self) {
        let first = self.disk("first", 40 * MIB, None, &[(0, 18 << 10)]);
        let second = self.disk("second", 40 * MIB, Some(&first), &[(5 << 10, 100)]);
        assert_eq!(self.save(backup("a", &first)).0, 18 * MIB);
        assert_eq!(self.save(incremental("b", &second, "a", &second)).0, MIB);
        assert_eq!(self.ids(), ["a", "b"]);
        assert_eq!(self.run(Task::Forget(vec!["a".into(), "unknown".into()])), Ok(Output::Done));
        assert_eq!(self.run(Task::Prune), Ok(Output::Done));
        assert_eq!(self.ids(), ["b"]);
        self.assert_restores("b", &second);
        assert_eq!(self.check(100), (vec![], vec![]));
        self.restic(&["check", "--read-data"]);
    }
}

pub fn qemu_io(disk: &Path, command: &str) {
    output(Command::new("qemu-io").args(["-f", "qcow2", "-c", command]).arg(disk));
}

/// Where one disk is larger, it must be zero.
pub fn assert_same(left: &Path, right: &Path) {
    output(Command::new("qemu-img").arg("compare").args([left, right]));
}
