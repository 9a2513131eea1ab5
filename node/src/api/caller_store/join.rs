//! Joining. The machine has no credential, so its token is checked before anything is proposed.

use domain::{
    State,
    envelope::{Command, Outcome},
    id::HostId,
    node::{Join, NodeCommand},
    principal::Principal,
    rejected::{Reason, Rejected},
    token,
};
use proto::{convert, v1};
use raft_store::{Consistency, View};
use tonic::Status;

use super::CallerStore;
use crate::{
    api::{call, errors},
    clock,
};

impl CallerStore {
    /// Proposes to admit a machine that presents a join token.
    pub(in crate::api) async fn join(
        &self,
        join: Join,
        hosts: &[v1::JoiningHost],
    ) -> Result<Outcome, Status> {
        call::note_subject(["", join.name.as_str()]);
        self.check_token(&join).await?;
        let view = self.store.view();
        let checked = hosts.iter().try_for_each(|host| check_host_name(&view.state, host));
        checked.map_err(errors::rejected)?;
        let command = Command::Node(NodeCommand::Join(Box::new(join)));
        self.propose_as(Principal::Joiner, None, command).await.map_err(errors::propose_failed)
    }

    /// Refuses an unknown token before proposing, so that anonymous callers cannot add entries to the log.
    async fn check_token(&self, join: &Join) -> Result<(), Status> {
        let refusal = |view: &View| {
            let verification =
                token::verify(&view.state, join.secret_sha256, &join.name, clock::wall_ms());
            verification.err().filter(|refusal| refusal.reason == Reason::TokenUnknown)
        };
        if refusal(&self.store.view()).is_none() {
            return Ok(());
        }
        // The token may be newer than this node's state.
        let view = self.store.read(Consistency::Linearizable).await.map_err(errors::read_failed)?;
        refusal(&view).map_or(Ok(()), |refusal| Err(errors::rejected(refusal)))
    }
}

/// Refuses a host whose name is taken. Otherwise the node would join, but could never register that host.
fn check_host_name(state: &State, host: &v1::JoiningHost) -> Result<(), Rejected> {
    let id: HostId = convert::id("hosts.id", &host.id)?;
    let name = convert::name("hosts.name", &host.name)?;
    state.ensure_host_name_free(id, &name)
}
