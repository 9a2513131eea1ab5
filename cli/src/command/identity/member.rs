//! Members: the roles that users and groups get when they sign in.

use anyhow::Result;
use clap::{Args, Subcommand};
use client::v1::{self, members_client::MembersClient};

use super::credential::Limit;
use crate::{
    Session, all_pages, change,
    command::compute::project::Owner,
    output::{Column, at, column, labels, wide},
};

/// Subcommands for members.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    /// Give a person or a group a role, in the whole cluster or in one project.
    ///
    /// If they have another role there, it is replaced, and users who have it must sign in again.
    #[command(
        after_help = "Examples:\n  novacron member add --issuer corp --group web-team --role operator --project red\n  novacron member add --issuer corp --user 248289761001 --role admin --cluster"
    )]
    Add {
        #[command(flatten)]
        who: Principal,
        /// The role: viewer, operator or admin.
        #[arg(long, default_value = "viewer")]
        role: String,
        #[command(flatten)]
        limit: Limit,
    },
    /// List people and groups with a role.
    List,
    /// Remove the role of a user or a group, and sign out the users who have it.
    Remove {
        #[command(flatten)]
        who: Principal,
    },
}

/// A person or a group, and where they have the role.
#[derive(Args, Clone, Debug)]
#[command(mut_arg(
    "project",
    Owner::help(
        "The only project in which they have the role. With a project's credential, the default is that project"
    )
))]
pub struct Principal {
    /// The issuer that knows them.
    #[arg(long, value_name = "NAME")]
    issuer: String,
    /// A person's subject (`sub`) at the issuer. Without a role, signing in fails and shows it.
    #[arg(long, value_name = "SUBJECT", required_unless_present = "group")]
    user: Option<String>,
    /// Everybody in a group.
    #[arg(long, value_name = "NAME", conflicts_with = "user")]
    group: Option<String>,
    #[command(flatten)]
    owner: Owner,
    /// In the whole cluster, instead of a project.
    #[arg(long)]
    cluster: bool,
}

impl Principal {
    fn name(&self) -> &str {
        self.user.as_deref().or(self.group.as_deref()).unwrap_or_default()
    }
}

const COLUMNS: &[Column] = &[
    column("ISSUER", |row| at(row, "issuer")),
    column("USER", |row| at(row, "user")),
    column("GROUP", |row| at(row, "group")),
    column("ROLE", |row| at(row, if row["only"].is_string() { "only" } else { "role" })),
    column("PROJECT", |row| at(row, "project")),
    wide("LABELS", labels),
];

pub(crate) async fn run(session: &Session, verb: Verb) -> Result<()> {
    match verb {
        Verb::Add { who, role, limit } => {
            let rights = limit
                .only
                .as_ref()
                .map_or(format!("the role {role}"), |only| format!("the actions {only}"));
            let what = format!("{} has {rights}", who.name());
            let (role, only, labels) = limit.read(role)?;
            let Principal { issuer, user, group, owner, cluster } = who;
            let project = owner.or_cluster(cluster)?;
            let (user, group) = (user.unwrap_or_default(), group.unwrap_or_default());
            session
                .track(
                    "member",
                    &[
                        ("project", &project),
                        ("issuer", &issuer),
                        ("user", &user),
                        ("group", &group),
                    ],
                )
                .await;
            let request = v1::AddMemberRequest {
                mutation: None,
                issuer,
                user,
                group,
                role,
                project,
                only,
                labels,
            };
            let outcome = change!(session, MembersClient, add_member, request).await?;
            session.finish(&what, Some(outcome)).await
        }
        Verb::List => {
            let request = v1::ListMembersRequest::default();
            let (rows, _) = all_pages!(session, MembersClient, list_members, request, members);
            session.output.rows(&rows, COLUMNS)
        }
        Verb::Remove { who } => {
            let what = format!("{} removed", who.name());
            let Principal { issuer, user, group, owner, cluster } = who;
            let project = owner.or_cluster(cluster)?;
            let (user, group) = (user.unwrap_or_default(), group.unwrap_or_default());
            let request = v1::RemoveMemberRequest { mutation: None, issuer, user, group, project };
            let outcome = change!(session, MembersClient, remove_member, request).await?;
            session.finish(&what, Some(outcome)).await
        }
    }
}
