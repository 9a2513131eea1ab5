//! Limits open uploads, watches and change streams on a node. One project gets a quarter of them at most.

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

use domain::{limit, name::Name};
use tonic::{Code, Status};

use super::{auth::Caller, errors};

/// A pool of permits.
pub(crate) struct Places {
    /// Plural noun for error messages, such as "uploads".
    what: &'static str,
    max: u32,
    /// Permits in use, by project. `None` counts callers with a cluster role.
    taken: Mutex<BTreeMap<Option<Name>, u32>>,
}

/// A permit; released when dropped.
pub(super) struct Place {
    places: Arc<Places>,
    project: Option<Name>,
}

impl Places {
    pub(crate) fn new(what: &'static str, max: u32) -> Arc<Places> {
        Arc::new(Places { what, max, taken: Mutex::default() })
    }

    /// Takes a permit for the caller. Callers with a cluster role have their own `max` permits, separate from those of
    /// all projects.
    pub(super) fn take(self: &Arc<Places>, caller: &Caller) -> Result<Place, Status> {
        let project = caller.rights.scope.project().cloned();
        let mut taken = self.taken();
        let beside = taken.iter().filter(|(other, _)| other.is_some() == project.is_some());
        let all: u32 = beside.map(|(_, count)| count).sum();
        let own = taken.get(&project).copied().unwrap_or_default();
        let what = self.what;
        let full = match &project {
            Some(project) if own >= share(self.max) => Some(format!(
                "project {project} has {own} {what} open on this node, the limit for one project"
            )),
            _ if all >= self.max => {
                Some(format!("this node has {all} {what} open, which is its limit"))
            }
            _ => None,
        };
        if let Some(full) = full {
            let message = format!("{full}; close one, try again later, or use another node");
            return Err(errors::status(Code::ResourceExhausted, &message, "NODE_BUSY"));
        }
        taken.insert(project.clone(), own + 1);
        Ok(Place { places: self.clone(), project })
    }

    fn taken(&self) -> MutexGuard<'_, BTreeMap<Option<Name>, u32>> {
        self.taken.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for Place {
    fn drop(&mut self) {
        let mut taken = self.places.taken();
        let left = taken.remove(&self.project).unwrap_or_default().saturating_sub(1);
        if left > 0 {
            taken.insert(self.project.take(), left);
        }
    }
}

/// Returns one project's share of a node's limit, rounded up.
pub(super) const fn share(of: u32) -> u32 {
    of.div_ceil(limit::NODE_SHARES)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::api::auth::tests::caller;

    /// Each row has the project that takes a permit (`-` releases one) and the expected error.
    #[test]
    fn project_is_limited_to_its_share() {
        let places = Places::new("uploads", 8);
        let mut held: Vec<(&str, Place)> = Vec::new();
        for (who, refusal) in [
            ("red", ""),
            ("red", ""),
            ("red", "project red has 2 uploads open on this node, the limit for one project"),
            ("blue", ""),
            ("-red", ""),
            ("red", ""),
            ("blue", ""),
            ("green", ""),
            ("green", ""),
            ("pink", ""),
            ("pink", ""),
            ("grey", "this node has 8 uploads open, which is its limit"),
            ("", ""),
            ("-pink", ""),
            ("grey", ""),
        ] {
            if let Some(who) = who.strip_prefix('-') {
                let at = held.iter().position(|(holder, _)| *holder == who).unwrap();
                held.remove(at);
                continue;
            }
            let taken = places.take(&caller(who)).map(|place| held.push((who, place)));
            let said = taken.err().map(|status| status.message().to_owned()).unwrap_or_default();
            assert_eq!(said.split(';').next().unwrap(), refusal, "{who}");
        }
        held.clear();
        assert!(places.taken().is_empty());
    }

    #[test]
    fn cluster_roles_have_their_own_permits() {
        let places = Places::new("watches", 3);
        let _red = places.take(&caller("red")).unwrap();
        let taken: Vec<_> = (0..4).map(|_| places.take(&caller(""))).collect();
        let refused: Vec<_> = taken.iter().map(Result::is_err).collect();
        assert_eq!(refused, [false, false, false, true]);
    }
}
