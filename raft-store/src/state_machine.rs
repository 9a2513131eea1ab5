//! The Raft state machine: applies entries, publishes views, builds and installs snapshots.

use std::{io, path::PathBuf, sync::Arc, time::Duration};

use bytes::Bytes;
use domain::{
    Applier, State,
    cluster::{ClusterCommand, PROTOCOL_VERSION},
    codec,
    envelope::{Command, Envelope},
};
use futures_util::{Stream, TryStreamExt};
use openraft::{
    OptionalSend, RaftSnapshotBuilder,
    storage::{EntryResponder, RaftStateMachine},
};
use parking_lot::Mutex;
use tokio::sync::watch;

use crate::{
    InjectedBug,
    audit::Trail,
    environment::BlockingWork,
    metrics,
    snapshot::{self, Header, SnapshotFile},
    types::{
        ApplyResult, LogEntry, LogId, Members, Payload, Position, SnapshotMeta, StoredMembership,
        TypeConfig,
    },
    view::View,
};

/// The snapshot data type for openraft.
#[derive(Clone, Debug)]
pub struct SnapshotContent {
    pub(crate) file: SnapshotFile,
    /// The file's state, if it has been read already.
    pub(crate) state: Option<Arc<State>>,
}

type Snapshot = openraft::alias::SnapshotOf<TypeConfig, SnapshotContent>;

/// The newest snapshot. Shared with builders, which run concurrently with the state machine.
type NewestSnapshot = Arc<Mutex<Option<SnapshotFile>>>;

/// The state machine of one node.
pub struct StateMachine {
    views: watch::Sender<Arc<View>>,
    directory: PathBuf,
    current: NewestSnapshot,
    trail: Arc<Trail>,
    blocking: BlockingWork,
}

impl StateMachine {
    /// Starts from `view`. Snapshots are stored in `directory`.
    pub(crate) fn new(
        view: View,
        current: Option<SnapshotFile>,
        trail: Arc<Trail>,
        directory: PathBuf,
        blocking: BlockingWork,
    ) -> (StateMachine, watch::Receiver<Arc<View>>) {
        let (views, receiver) = watch::channel(Arc::new(view));
        let current = Arc::new(Mutex::new(current));
        (StateMachine { views, directory, current, trail, blocking }, receiver)
    }
}

/// Builds the next view from log entries.
pub(crate) struct ViewBuilder {
    applier: Applier,
    at: Option<Position>,
    members: Members,
    members_at: Option<Position>,
}

impl ViewBuilder {
    pub(crate) fn of(view: View) -> ViewBuilder {
        let View { state, last_applied, members, members_at } = view;
        ViewBuilder { applier: Applier::new(state), at: last_applied, members, members_at }
    }

    /// Applies the next entry.
    pub(crate) fn apply(&mut self, entry: LogEntry) -> io::Result<ApplyResult> {
        let index = entry.at.index;
        let response = match entry.payload {
            Payload::Blank => {
                self.applier.skip(index);
                ApplyResult(None)
            }
            Payload::Members(members) => {
                self.applier.skip(index);
                self.members = members;
                self.members_at = Some(entry.at);
                ApplyResult(None)
            }
            Payload::Proposal(bytes) => {
                let envelope = decode(self.applier.state(), index, &bytes)?;
                ApplyResult(Some(self.applier.apply(index, envelope)))
            }
        };
        self.at = Some(entry.at);
        Ok(response)
    }

    /// Takes the audit records of the applied entries.
    pub(crate) fn take_audit_lines(&mut self) -> Vec<domain::audit::Line> {
        self.applier.take_audit_lines()
    }

    /// Returns the view after the last applied entry.
    pub(crate) fn view(self) -> View {
        let ViewBuilder { applier, at: last_applied, members, members_at } = self;
        View { state: applier.finish(), last_applied, members, members_at }
    }
}

/// Decodes a proposal. Fails, which stops the node, if the entry needs a newer release or shows that this node's state
/// has diverged.
fn decode(state: &State, index: u64, bytes: &Bytes) -> io::Result<Envelope> {
    let envelope: Envelope = codec::decode(bytes).map_err(|error| {
        let message = format!(
            "entry {index}: {error}; this program is older than the one that wrote it, or the \
             entry is damaged: the node stops instead of applying it"
        );
        io::Error::new(io::ErrorKind::InvalidData, message)
    })?;
    if let Some(to) = new_protocol(state, &envelope.command)
        && to > PROTOCOL_VERSION
    {
        let message = format!(
            "entry {index}: from here on the cluster speaks protocol {to} and this program understands \
             {PROTOCOL_VERSION}; install the newer program"
        );
        return Err(io::Error::new(io::ErrorKind::InvalidData, message));
    }
    if let Command::Cluster(ClusterCommand::Tick(mark)) = &envelope.command
        && mark.index == state.last_tick_hash.index
        && mark.chain != state.last_tick_hash.chain
    {
        let message = format!(
            "this node's state differs from the leader's at entry {}: it has diverged and must \
             not serve; run `novacron node reset` and join again, and report a bug",
            mark.index
        );
        return Err(io::Error::new(io::ErrorKind::InvalidData, message));
    }
    Ok(envelope)
}

/// Returns the protocol version that `command` puts in force, if any.
fn new_protocol(state: &State, command: &Command) -> Option<u32> {
    let Command::Cluster(command) = command else { return None };
    match command {
        ClusterCommand::Create(founding) => Some(founding.protocol_version),
        // The state machine refuses a version that not all nodes support.
        ClusterCommand::Raise { to } => {
            Some(*to).filter(|to| *to <= state.newest_common_protocol())
        }
        ClusterCommand::Tick(_) => None,
    }
}

impl RaftStateMachine<TypeConfig> for StateMachine {
    type SnapshotData = SnapshotContent;
    type SnapshotBuilder = SnapshotWriter;

    async fn applied_state(&mut self) -> io::Result<(Option<LogId>, StoredMembership)> {
        let view = self.views.borrow().clone();
        Ok((view.last_applied.map(Into::into), membership(&view)?))
    }

    async fn apply<S>(&mut self, mut entries: S) -> io::Result<()>
    where
        S: Stream<Item = io::Result<EntryResponder<TypeConfig>>> + Unpin + OptionalSend,
    {
        let mut next_view = ViewBuilder::of(View::clone(&self.views.borrow()));
        let mut responses = Vec::new();
        while let Some((mut entry, responder)) = entries.try_next().await? {
            let mut next = None;
            // Inject the bug only after the cluster has formed.
            if entry.log_id.index > 300 && InjectedBug::AppliesOutOfOrder.is_active() {
                next = entries.try_next().await?;
                if let Some((next, _)) = &mut next {
                    std::mem::swap(&mut entry.payload, &mut next.payload);
                }
            }
            for (entry, responder) in [(entry, responder)].into_iter().chain(next) {
                let response = next_view.apply(LogEntry::of(entry))?;
                responses.extend(responder.map(|responder| (responder, response)));
            }
        }
        self.trail.add_changes(next_view.take_audit_lines());
        let view = next_view.view();
        debug_check(&view.state);
        // Publish the view before responding, so that clients read their own writes.
        let mut view = Arc::new(view);
        self.views.send_if_modified(|published| {
            std::mem::swap(published, &mut view);
            false
        });
        for (responder, response) in responses {
            responder.send(response);
        }
        // Wake the watchers (there may be a thousand) and free the old view only after responding.
        self.views.send_modify(|_| ());
        drop(view);
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> SnapshotWriter {
        SnapshotWriter {
            view: self.views.borrow().clone(),
            directory: self.directory.clone(),
            current: self.current.clone(),
            trail: self.trail.clone(),
            blocking: self.blocking,
        }
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMeta,
        snapshot: SnapshotContent,
    ) -> io::Result<()> {
        let begun = std::time::Instant::now();
        let directory = self.directory.clone();
        let installed = self.blocking.run(move || {
            let (file, state) = match snapshot.state {
                Some(state) => (snapshot.file, state),
                None => {
                    let (file, state) = snapshot::read(&snapshot.file.path)?;
                    (file, Arc::new(state))
                }
            };
            let file = snapshot::finalize(&directory, &file.path, file.header)?;
            Ok::<_, crate::DataDirError>((file, state))
        });
        let (file, state) = installed.await?.map_err(io::Error::other)?;
        metrics::SNAPSHOT.of(["installed"]).record(begun.elapsed().as_secs_f64());
        let header = file.header.clone();
        if header.at.map(LogId::from) != meta.last_log_id {
            return Err(io::Error::other("the snapshot is not the one that was announced"));
        }
        *self.current.lock() = Some(file);
        self.views.send_replace(Arc::new(View {
            state: Arc::unwrap_or_clone(state),
            last_applied: header.at,
            members: header.members,
            members_at: header.members_at,
        }));
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<Snapshot>> {
        let current = self.current.lock().clone();
        current.map(to_raft_snapshot).transpose()
    }
}

/// A snapshot may pause this long for each entry since the last one, and at most `PAUSES_MAX`. So it hardly pauses if a few
/// large entries have filled the log.
const PAUSE_PER_ENTRY_US: u64 = 200;
const PAUSES_MAX: Duration = Duration::from_secs(10);

/// Builds a snapshot of one view.
pub struct SnapshotWriter {
    view: Arc<View>,
    directory: PathBuf,
    current: NewestSnapshot,
    trail: Arc<Trail>,
    blocking: BlockingWork,
}

impl RaftSnapshotBuilder<TypeConfig> for SnapshotWriter {
    type SnapshotData = SnapshotContent;

    async fn build_snapshot(&mut self) -> io::Result<Snapshot> {
        let begun = std::time::Instant::now();
        let (view, directory, trail) =
            (self.view.clone(), self.directory.clone(), self.trail.clone());
        let last = self.current.lock().clone();
        let last_index = last.and_then(|file| file.header.at).map_or(0, |at| at.index);
        let entries = view.state.index.saturating_sub(last_index);
        let pauses = Duration::from_micros(entries * PAUSE_PER_ENTRY_US).min(PAUSES_MAX);
        let written = self.blocking.run_low_priority(move || {
            trail.sync();
            let header = Header {
                at: view.last_applied,
                members: view.members.clone(),
                members_at: view.members_at,
            };
            snapshot::write_paced(&directory, header, &view.state, pauses)
        });
        let file = written.await?.map_err(io::Error::other)?;
        metrics::SNAPSHOT.of(["built"]).record(begun.elapsed().as_secs_f64());
        let mut current = self.current.lock();
        // A newer one may have been installed meanwhile.
        if current.as_ref().is_none_or(|current| current.header.at <= file.header.at) {
            *current = Some(file.clone());
        }
        to_raft_snapshot(file)
    }
}

fn to_raft_snapshot(file: SnapshotFile) -> io::Result<Snapshot> {
    let header = file.header.clone();
    let membership = openraft::Membership::try_from(header.members)?;
    let meta = SnapshotMeta {
        last_log_id: header.at.map(Into::into),
        last_membership: StoredMembership::new(header.members_at.map(Into::into), membership),
    };
    Ok(Snapshot { meta, snapshot: SnapshotContent { file, state: None } })
}

fn membership(view: &View) -> io::Result<StoredMembership> {
    let membership = openraft::Membership::try_from(view.members.clone())?;
    Ok(StoredMembership::new(view.members_at.map(Into::into), membership))
}

/// Checks all invariants in debug builds, at every 16th entry while the state is small. The tests in `domain/` check
/// after every entry.
fn debug_check(state: &State) {
    const ROWS_MAX: usize = 500;
    const EVERY: u64 = 16;
    let rows = state.vms.len() + state.events.len();
    if cfg!(debug_assertions) && rows < ROWS_MAX && state.index.is_multiple_of(EVERY) {
        let broken = domain::invariant::check(state).err();
        debug_assert!(broken.is_none(), "{broken:?}");
    }
}
