//! Reads the audit trail. A project's admin gets only the records of the project.

use domain::audit::{Chain, Record};
use futures_util::{StreamExt, stream};
use raft_store::audit::Filter;
use tonic::Status;

use super::CallerStore;
use crate::api::visible::CallerView;

/// The most nodes that search at a time.
const NODES_AT_ONCE: usize = 16;

impl CallerStore {
    /// Returns the newest records of all chains that match, oldest first, and the nodes that did not respond.
    pub(in crate::api) async fn search_audit(
        &self,
        view: &CallerView,
        filter: Filter,
    ) -> Result<(Vec<Record>, Vec<String>), Status> {
        let filter = view.restrict_audit(filter)?;
        let nodes = view.nodes().map(|node| (Chain::Access(node.id), node.name.to_string()));
        let chains: Vec<_> = nodes.chain([(Chain::Changes, String::new())]).collect();
        let searches = stream::iter(chains).map(|(chain, node)| {
            let (store, filter) = (self.store.clone(), filter.clone());
            async move { (chain, node, store.search_audit(chain, filter).await) }
        });
        let (mut records, mut silent) = (Vec::new(), Vec::new());
        for (chain, node, found) in searches.buffered(NODES_AT_ONCE).collect::<Vec<_>>().await {
            match found {
                Ok(lines) => records.extend(lines.iter().filter_map(|line| Record::parse(line))),
                Err(error) if chain == Chain::Changes => return Err(Status::unavailable(error)),
                Err(_) => silent.push(node),
            }
        }
        records.sort_by(|a, b| (&a.at, &a.chain, a.number).cmp(&(&b.at, &b.chain, b.number)));
        Ok((records.split_off(records.len().saturating_sub(filter.limit)), silent))
    }

    /// See [`raft_store::Store::read_audit`]. Needs a cluster role.
    pub(in crate::api) async fn read_audit(
        &self,
        view: &CallerView,
        chain: Chain,
        after: u64,
    ) -> Result<Vec<String>, Status> {
        view.full_state()?;
        self.store.read_audit(chain, after).await.map_err(Status::failed_precondition)
    }
}
