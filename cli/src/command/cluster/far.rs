//! Far nodes: `cluster mark-far` and `mark-near`, and the options that `join --far` shares with them.

use anyhow::Result;
use clap::Args;
use client::v1::{self, clusters_client::ClustersClient};

use crate::{Session, call, change};

/// The work that a far node takes.
#[derive(Args, Clone, Debug, Default)]
pub struct FarOptions {
    /// The projects whose VMs may go to its hosts, when they are sent there or the site is full. Separate them with
    /// commas; `--for ''` names none.
    #[arg(id = "for", long = "for", value_name = "PROJECTS", value_delimiter = ',')]
    projects: Option<Vec<String>>,
    /// Let its hosts hold replicas of those VMs. `--replicas=false` ends that.
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    replicas: Option<bool>,
    /// Open the cluster's published ports on its hosts too. `--ports=false` closes them.
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    ports: Option<bool>,
}

impl FarOptions {
    /// Returns `old` with the options that were given.
    #[must_use]
    pub fn applied_to(self, old: v1::Far) -> v1::Far {
        let named = self.projects.map(|all| all.into_iter().filter(|it| !it.is_empty()).collect());

        v1::Far {
            projects: named.unwrap_or(old.projects),
            replicas: self.replicas.unwrap_or(old.replicas),
            ports: self.ports.unwrap_or(old.ports),
            stores: old.stores,
        }
    }
}

/// Describes the work that a far node takes: "for project shop, with replicas".
#[must_use]
pub fn describe_far(far: &v1::Far) -> String {
    let projects = match far.projects.as_slice() {
        [] => "for no project".to_owned(),
        [project] => format!("for project {project}"),
        projects => format!("for projects {}", projects.join(", ")),
    };
    let extras = match (far.replicas, far.ports) {
        (true, true) => ", with replicas and published ports",
        (true, false) => ", with replicas",
        (false, true) => ", with published ports",
        (false, false) => "",
    };
    projects + extras
}

pub(super) async fn mark_far(session: &Session, node: String, options: FarOptions) -> Result<()> {
    let cluster =
        call!(session, ClustersClient, get_cluster, v1::GetClusterRequest::default()).await?;
    let row = cluster.nodes.into_iter().find(|it| it.name == node || it.id.to_string() == node);
    let old = row.and_then(|row| row.far);
    let far = options.applied_to(old.clone().unwrap_or_default());

    let before = old
        .as_ref()
        .filter(|old| **old != far)
        .map(|old| format!("; it was {}", describe_far(old)));
    let what =
        format!("node {node} marked as far, {}{}", describe_far(&far), before.unwrap_or_default());
    let request = v1::MarkNodeFarRequest { mutation: None, node, far: Some(far) };
    let outcome = change!(session, ClustersClient, mark_node_far, request).await?;
    session.finish(&what, Some(outcome)).await?;

    if old.is_none() {
        session.hint("It has no vote any more. Its VMs fail over only after a fencing agent or `novacron host confirm-dead`.");
    }
    Ok(())
}

pub(super) async fn mark_near(session: &Session, node: String) -> Result<()> {
    let what = format!("node {node} marked as near");
    let request = v1::MarkNodeNearRequest { mutation: None, node };
    let outcome = change!(session, ClustersClient, mark_node_near, request).await?;
    session.finish(&what, Some(outcome)).await?;

    session.hint("It may get a vote and any VM. Without the quorum, its guard ends the guests that can fail over.");
    Ok(())
}
