//! The traits and types that all resources share.

mod index;
mod key;

pub(crate) use index::{Amount, ByName, Sums, replace_name, shift};
pub use key::RowId;

use std::sync::Arc;

use imbl::OrdMap;
use serde::{Deserialize, Serialize};

use crate::{
    State,
    event::RowKey,
    name::Name,
    reconcile::RecheckQueue,
    reference::{References, Target},
    resource::Registered,
    state::RecordError,
};

/// A persistent, ordered map of one resource. A clone takes a fraction of a microsecond, so every reader gets a
/// consistent snapshot.
pub type Table<R> = OrdMap<<R as Resource>::Key, Arc<R>>;

/// A kind of object stored in [`State`]. Only [`Resource::reindex`] updates its secondary indexes, so they cannot drift
/// from the rows.
pub trait Resource: Clone + Sized + 'static {
    /// The type of a row's key.
    type Key: RowId;
    /// The resource's name in responses and events.
    const KIND: &'static str;
    /// Whether a project cannot be deleted while it has such rows.
    const BLOCKS_PROJECT_DELETION: bool = true;

    /// The row's key.
    fn key(&self) -> Self::Key;
    /// The name that events show; empty if the row has none.
    fn name(&self) -> &str;
    /// Its project; `None` if it belongs to the cluster, or to another row that names the project.
    fn project(&self) -> Option<&Name>;
    /// The bytes in its variable-length fields, used to estimate an event's memory size.
    fn text_bytes(&self) -> usize;
    /// The rows of `project`, which block its deletion. Resources with many rows override this to use an index.
    fn rows_in<'a>(state: &'a State, project: &'a Name) -> impl Iterator<Item = &'a Arc<Self>>
    where
        Self: Registered,
    {
        Self::table(state).values().filter(move |row| row.project() == Some(project))
    }
    /// The number of rows in `project`.
    fn count_in(state: &State, project: &Name) -> usize
    where
        Self: Registered,
    {
        Self::rows_in(state, project).count()
    }
    /// The message that refuses to delete `project`, which has `count` such rows. `self` is the first of them.
    fn deletion_refusal(&self, project: &Name, count: usize) -> String {
        let (s, them) = if count == 1 { ("", "it") } else { ("s", "them") };
        format!("project {project} has {count} {}{s}; delete {them} first", Self::KIND)
    }
    /// Updates the secondary indexes; `old` and `new` are the row before and after.
    fn reindex(_state: &mut State, _old: Option<&Self>, _new: Option<&Self>) {}
    /// Queues the rechecks that a changed row needs; `old` and `new` are the row before and after.
    fn rechecks(_old: Option<&Self>, _new: Option<&Self>, _queue: &mut RecheckQueue) {}
    /// The rows that it needs, each with the result of deleting it.
    fn references(&self) -> References {
        Vec::new()
    }
    /// The target whose references are rechecked when the row is deleted, or no longer returns it.
    fn target(&self) -> Option<Target> {
        None
    }
}

/// Updates all secondary indexes; `old` and `new` are the row before and after.
pub(crate) fn reindex<R: Registered>(state: &mut State, old: Option<&R>, new: Option<&R>) {
    R::reindex(state, old, new);
    let before = old.map_or(Vec::new(), R::references);
    let after = new.map_or(Vec::new(), R::references);
    if let Some(row) = new.or(old)
        && before != after
    {
        state.indexes.references.update(&R::row_key(row.key()), before, after);
    }
}

/// One changed row, as it is after the change.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(bound(
    serialize = "R: Serialize, R::Key: Serialize",
    deserialize = "R: Deserialize<'de>, R::Key: Deserialize<'de>"
))]
pub enum Row<R: Resource> {
    /// Written.
    Put(Arc<R>),
    /// Removed.
    Delete(R::Key),
}

/// A changed row of any resource.
pub(crate) trait AnyRow {
    /// See [`Resource::KIND`].
    fn kind(&self) -> &'static str;
    /// Which row it is.
    fn key(&self) -> RowKey;
    /// See [`RowId::text`].
    fn id_text(&self) -> String;
    /// The row's name; for a removed row, the name in its key.
    fn name(&self) -> Option<&str>;
    /// Whether it was removed.
    fn is_delete(&self) -> bool;
    /// See [`Resource::project`]; `None` for a removed row.
    fn project(&self) -> Option<&Name>;
    /// See [`Resource::text_bytes`].
    fn text_bytes(&self) -> usize;
    /// Adds the row to a state that is being loaded from records.
    fn load(&self, state: &mut State) -> Result<(), RecordError>;
}

impl<R: Registered> AnyRow for Row<R> {
    fn kind(&self) -> &'static str {
        R::KIND
    }

    fn key(&self) -> RowKey {
        match self {
            Row::Put(row) => R::row_key(row.key()),
            Row::Delete(key) => R::row_key(key.clone()),
        }
    }

    fn id_text(&self) -> String {
        match self {
            Row::Put(row) => row.key().text(),
            Row::Delete(key) => key.text(),
        }
    }

    fn name(&self) -> Option<&str> {
        match self {
            Row::Put(row) => Some(row.name()),
            Row::Delete(key) => key.name(),
        }
    }

    fn is_delete(&self) -> bool {
        matches!(self, Row::Delete(_))
    }

    fn project(&self) -> Option<&Name> {
        match self {
            Row::Put(row) => row.project(),
            Row::Delete(_) => None,
        }
    }

    fn text_bytes(&self) -> usize {
        match self {
            Row::Put(row) => row.text_bytes(),
            Row::Delete(_) => 0,
        }
    }

    fn load(&self, state: &mut State) -> Result<(), RecordError> {
        let Row::Put(row) = self else { return Err(RecordError::Deleted(self.key())) };
        if R::table_mut(state).insert(row.key(), row.clone()).is_some() {
            return Err(RecordError::Duplicate(self.key()));
        }
        reindex(state, None, Some(&**row));
        Ok(())
    }
}

/// Defines the kind of a [`Resource`], and the key, name and project of its rows.
macro_rules! identify {
    ($kind:literal, |$row:ident| key: $key_type:ty = $key:expr, name: $name:expr, project: $project:expr) => {
        type Key = $key_type;
        const KIND: &'static str = $kind;

        fn key(&self) -> $key_type {
            #[allow(unused_variables, reason = "a table with one row has a constant key")]
            let $row = self;
            $key
        }
        fn name(&self) -> &str {
            #[allow(unused_variables, reason = "some rows have no name")]
            let $row = self;
            $name
        }
        fn project(&self) -> Option<&$crate::name::Name> {
            #[allow(unused_variables, reason = "some rows have no project")]
            let $row = self;
            $project
        }
    };
}
pub(crate) use identify;
