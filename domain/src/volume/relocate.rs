//! Moving volumes to other pools, and back to hosts.

use super::{
    Copied, Home, Moving, Place, Volume, Whose,
    decide::{existing, fits, wrong_pool},
};
use crate::{
    Draft, State,
    follow::Consequence,
    id::{HostId, OperationId, VolumeId},
    name::Name,
    operation::{self, Kind, Operation, Status, Subject},
    pool, project,
    rejected::{Reason, Rejected, Violation},
    vm,
};

/// Has a host copy the files of a volume: that of the VM that has it, or any that sees both places.
pub(super) fn begin(
    draft: &mut Draft,
    id: VolumeId,
    pool: Option<Name>,
    operation: OperationId,
) -> Result<(), Rejected> {
    let old = existing(draft.state(), id, None)?;
    let state = draft.state();
    let offers = project::offers(draft, &old.project)?;
    let wrong = match &pool {
        _ if pool == old.pool => Some(is_there(&old)),
        Some(pool) => wrong_pool(state, offers, &old.project, pool),
        None => None,
    };
    refuse_pool(wrong)?;
    let Some(home) = old.home() else { return promise(draft, &old, pool) };
    let vm = old.attached.map(|attached| vm::existing(draft, attached.vm, None)).transpose()?;
    let copy = draft.revision().as_u64();
    let (host, to) = match &vm {
        Some(vm) => vm::way(state, vm, pool, copy)?,
        None => way(state, &old, &home, pool, copy)?,
    };
    if home.place == to.place {
        refuse_pool(Some(format!("{}: that pool has two names", is_there(&old))))?;
    }
    let moving = Moving { operation, host, to: to.clone(), pivots: false };
    let new = Volume { copies: old.copies.with(moving), ..Volume::clone(&old) };
    match (to.place, &to.pool) {
        (Place::Pool(id), Some(name)) => {
            pool::expect_room(state, name, Some(id), old.size_mib.into())?;
        }
        (Place::Host(_) | Place::Pool(_), _) => {
            state.hosts.get(&host).map_or(Ok(()), |host| fits(state, host, &old, &new))?;
        }
    }
    let opened = match &vm {
        Some(vm) => operation::open_move_for(draft, operation, vm)?,
        None => operation::open_move(draft, operation, &old)?,
    };
    draft.put(new);
    draft.then(Consequence::Begin(Box::new(opened)));
    draft.reply_operation(operation);
    draft.reply_object("volume", id);
    Ok(())
}

/// Why nothing else can be done with a volume for now.
pub(super) fn is_moving(state: &State, volume: &Volume, moving: &Moving) -> Rejected {
    let host = state.hosts.get(&moving.host);
    let message = match host.filter(|host| moving.pivots && !host.is_reachable()) {
        Some(host) => format!(
            "volume {} was being moved when host {host} was lost; it can be used again once the host is back, or removed \
             with `novacron host remove {host}`",
            volume.name,
            host = host.name
        ),
        None => format!(
            "volume {} is being moved by operation {}; wait for it or cancel it",
            volume.name, moving.operation
        ),
    };
    Rejected::new(Reason::VolumeInUse, message)
}

/// Ends a move for the deletion of the volume with all its copies. People cancel it first, as long as they can.
pub(super) fn give_way(draft: &mut Draft, volume: &Volume) -> Result<(), Rejected> {
    let Some(moving) = &volume.copies.moving else { return Ok(()) };
    if !moving.pivots {
        return Err(is_moving(draft.state(), volume, moving));
    }
    draft.then(Consequence::VolumeCopied(moving.operation, Copied::Whole));
    Ok(())
}

fn is_there(volume: &Volume) -> String {
    match &volume.pool {
        Some(pool) => format!("volume {} is in pool {pool} already", volume.name),
        None => format!("volume {} is not in a pool", volume.name),
    }
}

fn refuse_pool(wrong: Option<String>) -> Result<(), Rejected> {
    Rejected::unless_empty(wrong.map(|wrong| Violation::new("pool", wrong)).into_iter().collect())
}

/// One that was never made only changes its mind.
fn promise(draft: &mut Draft, old: &Volume, pool: Option<Name>) -> Result<(), Rejected> {
    if let Some(pool) = &pool {
        pool::expect_room(draft.state(), pool, None, old.size_mib.into())?;
    }
    draft.put(Volume { pool, ..old.clone() });
    draft.reply_object("volume", old.id);
    Ok(())
}

/// Who moves a volume that no VM has, and where it goes.
fn way(
    state: &State,
    old: &Volume,
    home: &Home,
    pool: Option<Name>,
    copy: u64,
) -> Result<(HostId, Home), Rejected> {
    let Some(pool) = pool else {
        let message = format!(
            "volume {} has no VM, to whose host it could be moved; attach it first",
            old.name
        );
        return Err(Rejected::new(Reason::VmState, message));
    };
    let (host, id) = state.mover(home, &pool).ok_or_else(|| {
        let message = format!(
            "no reachable host has both pool {pool} and the files of volume {}; see `novacron pool list`",
            old.name
        );
        Rejected::new(Reason::HostUnfit, message)
    })?;
    Ok((host, Home { place: Place::Pool(id), pool: Some(pool), copy }))
}

/// Notes how far a host is. What it says of a copy that nobody wants any more counts for nothing.
pub(super) fn note(draft: &mut Draft, id: VolumeId, copy: u64, copied: Copied) {
    let Some(old) = draft.state().volumes.get(&id).cloned() else { return };
    let Some(moving) = old.copies.move_to(copy).cloned() else { return };
    if copied == Copied::Whole {
        let (copies, Home { place, pool, .. }) = (old.copies.arrived(old.home()), moving.to);
        draft.put(Volume { place: Some(place), pool, copies, ..Volume::clone(&old) });
        changed(draft, &old);
    } else if old.attached.is_some() {
        let copies = old.copies.told(&copied);
        if copies != old.copies {
            draft.put(Volume { copies, ..Volume::clone(&old) });
            // Orders from before do not know that the copy may count.
            changed(draft, &old);
        }
    }
    draft.then(Consequence::VolumeCopied(moving.operation, copied));
}

/// The host of the VM that has a volume is to know where its files are from now on.
fn changed(draft: &mut Draft, volume: &Volume) {
    if let Some(attached) = volume.attached {
        draft.then(Consequence::Reconfigure(attached.vm, None));
    }
}

/// Whose files an operation may move.
fn moved_by(state: &State, operation: &Operation) -> Vec<Whose> {
    match operation.subject {
        Subject::Volume { id, .. } => vec![Whose::Volume(id)],
        Subject::Vm { id, .. } => {
            let volumes = state.volumes_of(id).map(|row| Whose::Volume(row.id));
            volumes.chain([Whose::Vm(id)]).collect()
        }
        Subject::Host { .. } | Subject::Cluster | Subject::Alerts { .. } | Subject::Vms { .. } => {
            Vec::new()
        }
    }
}

/// Whether the copy that an operation asked for counts already, or may.
pub(crate) fn is_past_recall(state: &State, operation: &Operation) -> bool {
    if operation.kind != Kind::Move || operation.changes > 0 {
        return operation.kind == Kind::Move;
    }
    moved_by(state, operation).into_iter().any(|of| {
        let copies = match of {
            Whose::Volume(id) => state.volumes.get(&id).map(|row| &row.copies),
            Whose::Vm(id) => state.vms.get(&id).map(|row| &row.copies),
        };
        let moving = copies.and_then(|copies| copies.moving.as_ref());
        moving.is_some_and(|moving| moving.operation == operation.id && moving.pivots)
    })
}

/// The operation that moved files has ended. If it did not get done, they stay where they were, unless the copy may count
/// already: then their host goes on with it.
pub(crate) fn moved(draft: &mut Draft, ended: &Operation) {
    for of in moved_by(draft.state(), ended) {
        match of {
            Whose::Volume(id) => {
                let Some(old) = draft.state().volumes.get(&id).cloned() else { continue };
                let Some(copies) = old.copies.undone(ended.id) else { continue };
                draft.put(Volume { copies, ..Volume::clone(&old) });
                changed(draft, &old);
            }
            Whose::Vm(id) => vm::give_up_move(draft, id, ended.id),
        }
    }
}

/// The cluster goes on from an earlier state: disks may have moved since, and only the files say so.
pub(crate) fn any_copy_may_count(draft: &mut Draft) {
    for of in draft.state().indexes.file_work.moves().collect::<Vec<_>>() {
        match of {
            Whose::Volume(id) => {
                let Some(old) = draft.state().volumes.get(&id).cloned() else { continue };
                let Some(copies) = old.copies.past_recall() else { continue };
                draft.put(Volume { copies, ..Volume::clone(&old) });
            }
            Whose::Vm(id) => vm::any_copy_may_count(draft, id),
        }
    }
}

/// A host is not heard of any more: what it was copying is given up.
pub(crate) fn host_lost(draft: &mut Draft, host: HostId) {
    let state = draft.state();
    let moving = state.indexes.file_work.moves().filter_map(|of| match of {
        Whose::Volume(id) => state.volumes.get(&id)?.copies.moving.as_ref(),
        Whose::Vm(id) => state.vms.get(&id)?.copies.moving.as_ref(),
    });
    let lost = moving.filter(|it| it.host == host && !it.pivots).map(|it| it.operation);
    for operation in lost.collect::<Vec<_>>() {
        let why = "the host that copied the disks was lost; move them again".to_owned();
        operation::end(draft, operation, Status::RolledBack, why);
    }
}
