//! Membership changes under load: an extra node joins, becomes a voter, and is removed again.

use std::time::Duration;

use anyhow::Result;
use async_trait::async_trait;
use client::{
    Client,
    v1::{self, clusters_client::ClustersClient, tokens_client::TokensClient},
};

use super::{Evidence, Fault, FaultContext};

/// The deadline for a request.
const DEADLINE: Duration = Duration::from_secs(3);
/// The deadline for repeated attempts, which delay the healing of other faults.
const RETRY_DEADLINE: Duration = Duration::from_secs(1);

#[derive(Default)]
pub(super) struct ExtraNode;

#[async_trait]
impl Fault for ExtraNode {
    async fn inject(&mut self, ctx: &mut FaultContext) -> Result<Vec<usize>> {
        let client = ctx.client(DEADLINE)?;
        // It may still be a member, if the last removal failed or a late join succeeded.
        if ctx.extra_node_remains || !remove(ctx, &client).await? {
            return Ok(Vec::new());
        }
        let (_, name) = ctx.cluster.extra_node();
        match token(&client, name).await {
            Ok(token) => ctx.cluster.start_extra_node(&token)?,
            Err(_) => return Ok(Vec::new()),
        }
        Ok((0..ctx.nodes()).collect())
    }

    async fn heal(&mut self, ctx: &mut FaultContext) -> Result<Evidence> {
        let (number, name) = ctx.cluster.extra_node();
        let views = ctx.views().await.into_iter().flatten();
        let newest = views.max_by_key(|view| (view.term, view.revision)).unwrap_or_default();
        let joined = newest.nodes.into_iter().find(|node| node.name == name);
        let exit_status = ctx.cluster.exit_status(number);
        // Exit code 1 is allowed: the node gave up on a join that had in fact succeeded.
        if let Some(status) =
            exit_status.filter(|status| joined.is_some() && status.code() != Some(1))
        {
            ctx.add_violation(number, format!("it exited by itself as a member: {status}"));
        }
        ctx.extra_node_remains = true;
        finish_removal(ctx).await?;
        Ok(match joined {
            None => Err("it did not join in time".to_owned()),
            Some(node) => Ok(format!("it joined as node {}, {}", node.id, node.role)),
        })
    }
}

/// Retries a pending removal of the extra node. While that node leads, no fault can target the leader.
pub(super) async fn finish_removal(ctx: &mut FaultContext) -> Result<()> {
    if ctx.extra_node_remains {
        let client = ctx.client(RETRY_DEADLINE)?;
        ctx.extra_node_remains = !remove(ctx, &client).await?;
    }
    Ok(())
}

/// Removes the extra node from the cluster and stops it. Returns whether that succeeded.
///
/// # Errors
/// If its process cannot be stopped.
pub(crate) async fn remove(ctx: &mut FaultContext, client: &Client) -> Result<bool> {
    let (_, node) = ctx.cluster.extra_node();
    let removed = async {
        let request = v1::RemoveNodeRequest { mutation: client.new_mutation().await?, node };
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
    ctx.cluster.stop_extra_node()?;
    Ok(true)
}

async fn token(client: &Client, node: String) -> Result<String> {
    let mutation = client.new_mutation().await?;
    let request = v1::CreateTokenRequest { mutation, node, ..Default::default() };
    let call = client.call(request, async |channel, request| {
        TokensClient::new(channel).create_token(request).await
    });
    let token = call.await?.token;
    let token = token.trim();
    Ok(token.strip_prefix("novacron join ").unwrap_or(token).to_owned())
}
