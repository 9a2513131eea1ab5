//! Membership changes under load: an extra node joins, becomes a voter, and is removed again.

use std::time::Duration;

use anyhow::Result;
use async_trait::async_trait;
use client::{
    Client,
    v1::{self, clusters_client::ClustersClient, tokens_client::TokensClient},
};

use super::{Fault, Proof, Site};

/// The deadline for a request.
const DEADLINE: Duration = Duration::from_secs(3);
/// The deadline for repeated attempts, which delay the healing of other faults.
const SHORTLY: Duration = Duration::from_secs(1);

#[derive(Default)]
pub(super) struct ExtraNode;

#[async_trait]
impl Fault for ExtraNode {
    async fn strike(&mut self, site: &mut Site) -> Result<Vec<usize>> {
        let client = site.client(DEADLINE)?;
        // It may still be a member, if the last removal failed or a late join succeeded.
        if site.lingers || !leave(site, &client).await? {
            return Ok(Vec::new());
        }
        let (_, name) = site.cluster.extra_node();
        match token(&client, name).await {
            Ok(token) => site.cluster.extra_node_joins(&token)?,
            Err(_) => return Ok(Vec::new()),
        }
        Ok((0..site.nodes()).collect())
    }

    async fn mend(&mut self, site: &mut Site) -> Result<Proof> {
        let (number, name) = site.cluster.extra_node();
        let views = site.views().await.into_iter().flatten();
        let newest = views.max_by_key(|view| (view.term, view.revision)).unwrap_or_default();
        let joined = newest.nodes.into_iter().find(|node| node.name == name);
        let ended = site.cluster.ended(number);
        // Exit code 1 is allowed: the node gave up on a join that had in fact succeeded.
        if let Some(how) = ended.filter(|how| joined.is_some() && how.code() != Some(1)) {
            site.complain(number, format!("it exited by itself as a member: {how}"));
        }
        site.lingers = true;
        see_out(site).await?;
        Ok(match joined {
            None => Err("it did not join in time".to_owned()),
            Some(node) => Ok(format!("it joined as node {}, {}", node.id, node.role)),
        })
    }
}

/// Retries a pending removal of the extra node. While that node leads, no fault can target the leader.
pub(super) async fn see_out(site: &mut Site) -> Result<()> {
    if site.lingers {
        let client = site.client(SHORTLY)?;
        site.lingers = !leave(site, &client).await?;
    }
    Ok(())
}

/// Removes the extra node from the cluster and stops it. Returns whether that succeeded.
///
/// # Errors
/// If its process cannot be stopped.
pub(crate) async fn leave(site: &mut Site, client: &Client) -> Result<bool> {
    let (_, node) = site.cluster.extra_node();
    let removed = async {
        let request = v1::RemoveNodeRequest { mutation: client.mutation().await?, node };
        let call = client.call(request, async |channel, request| {
            ClustersClient::new(channel).remove_node(request).await
        });
        call.await
    };
    match removed.await {
        Ok(_) => {}
        // It never joined, or an indeterminate attempt removed it.
        Err(error) if error.reason() == "NOT_FOUND" => {}
        Err(_) => return Ok(false),
    }
    site.cluster.extra_node_leaves()?;
    Ok(true)
}

async fn token(client: &Client, node: String) -> Result<String> {
    let mutation = client.mutation().await?;
    let request = v1::CreateTokenRequest { mutation, node, ..Default::default() };
    let call = client.call(request, async |channel, request| {
        TokensClient::new(channel).create_token(request).await
    });
    let token = call.await?.token;
    let token = token.trim();
    Ok(token.strip_prefix("novacron join ").unwrap_or(token).to_owned())
}
