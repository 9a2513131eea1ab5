//! Limits open uploads, watches and change streams on a node. One project gets a quarter of them at most.

use std::{collections::BTreeMap, sync::Arc};

use domain::{limit, name::Name};
use parking_lot::{Mutex, MutexGuard};
use tonic::{Code, Status};

use super::{auth::Caller, errors};

pub(crate) struct PermitPool {
    /// Plural noun for error messages, such as "uploads".
    noun: &'static str,
    max: u32,
    /// Permits in use, by project. `None` counts callers with a cluster role.
    in_use: Mutex<BTreeMap<Option<Name>, u32>>,
}

/// A permit; released when dropped.
pub(super) struct Permit {
    pool: Arc<PermitPool>,
    project: Option<Name>,
}

impl PermitPool {
    pub(crate) fn new(noun: &'static str, max: u32) -> Arc<PermitPool> {
        Arc::new(PermitPool { noun, max, in_use: Mutex::default() })
    }

    /// Takes a permit for the caller. Callers with a cluster role have their own `max` permits, separate from those of
    /// all projects.
    pub(super) fn acquire(self: &Arc<PermitPool>, caller: &Caller) -> Result<Permit, Status> {
        let project = caller.rights.scope.project().cloned();
        let mut in_use = self.in_use();
        let same_group = in_use.iter().filter(|(other, _)| other.is_some() == project.is_some());
        let total_in_use: u32 = same_group.map(|(_, count)| count).sum();
        let own_in_use = in_use.get(&project).copied().unwrap_or_default();
        let noun = self.noun;
        let limit_reached = match &project {
            Some(project) if own_in_use >= project_share(self.max) => Some(format!(
                "project {project} has {own_in_use} {noun} open on this node, the limit for one project"
            )),
            _ if total_in_use >= self.max => {
                Some(format!("this node has {total_in_use} {noun} open, which is its limit"))
            }
            _ => None,
        };
        if let Some(limit_reached) = limit_reached {
            let message =
                format!("{limit_reached}; close one, try again later, or use another node");
            return Err(errors::status(Code::ResourceExhausted, &message, "NODE_BUSY"));
        }
        in_use.insert(project.clone(), own_in_use + 1);
        Ok(Permit { pool: self.clone(), project })
    }

    fn in_use(&self) -> MutexGuard<'_, BTreeMap<Option<Name>, u32>> {
        self.in_use.lock()
    }
}

impl Drop for Permit {
    fn drop(&mut self) {
        let mut in_use = self.pool.in_use();
        let left = in_use.remove(&self.project).unwrap_or_default().saturating_sub(1);
        if left > 0 {
            in_use.insert(self.project.take(), left);
        }
    }
}

/// Returns one project's share of a node's limit, rounded up.
pub(super) const fn project_share(node_limit: u32) -> u32 {
    node_limit.div_ceil(limit::NODE_SHARES)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::api::auth::tests::caller;

    /// Each row has the project that takes a permit (`-` releases one) and the expected error.
    #[test]
    fn project_is_limited_to_its_share() {
        let pool = PermitPool::new("uploads", 8);
        let mut held: Vec<(&str, Permit)> = Vec::new();
        for (project, refusal) in [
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
            if let Some(project) = project.strip_prefix('-') {
                let at = held.iter().position(|(holder, _)| *holder == project).unwrap();
                held.remove(at);
                continue;
            }
            let result = pool.acquire(&caller(project)).map(|permit| held.push((project, permit)));
            let message =
                result.err().map(|status| status.message().to_owned()).unwrap_or_default();
            assert_eq!(message.split(';').next().unwrap(), refusal, "{project}");
        }
        held.clear();
        assert!(pool.in_use().is_empty());
    }

    #[test]
    fn cluster_roles_have_their_own_permits() {
        let pool = PermitPool::new("watches", 3);
        let _red = pool.acquire(&caller("red")).unwrap();
        let in_use: Vec<_> = (0..4).map(|_| pool.acquire(&caller(""))).collect();
        let refused: Vec<_> = in_use.iter().map(Result::is_err).collect();
        assert_eq!(refused, [false, false, false, true]);
    }
}
