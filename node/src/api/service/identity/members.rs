//! Members: the roles that users and groups get when they sign in.

use domain::{
    envelope::Command,
    member::{MemberCommand, MemberKey},
    rejected::Rejected,
};
use proto::{convert, v1, v1::members_server::Members};
use tonic::{Request, Response};

use crate::api::{
    Api, Reply,
    change::found,
    errors,
    list::{LazyRow, page},
    visible::CallerView,
};

/// The member that a request names.
fn member_key(
    view: &CallerView,
    project: &str,
    issuer: &str,
    [user, group]: [&str; 2],
) -> Result<MemberKey, Rejected> {
    let identity = convert::member::read_identity(user, group)?;
    Ok((view.scope(project)?, convert::name("issuer", issuer)?, identity))
}

impl Members for Api {
    async fn add_member(&self, request: Request<v1::AddMemberRequest>) -> Reply {
        self.change(request, |message, view, _| {
            let v1::AddMemberRequest { project, issuer, user, group, role, only, labels, .. } =
                message;
            let member = member_key(view, project, issuer, [user, group])?;
            let (role, only) = convert::credential::read_rights(role, only, labels)?;
            if view.members().all(|row| row.key != member) {
                view.chosen_scope(project)?;
            }

            let load = || {
                convert::invalid(
                    "only",
                    "must be a list of actions; only a credential can post a load",
                )
            };
            let grant = only.map(|only| only.grant().cloned().ok_or_else(load)).transpose()?;
            Ok(Command::Member(MemberCommand::Set { member, role, grant }))
        })
        .await
    }

    async fn get_member(&self, request: Request<v1::GetMemberRequest>) -> Reply<v1::Member> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        let v1::GetMemberRequest { project, issuer, user, group, .. } = &message;
        let key = member_key(&view, project, issuer, [user, group]).map_err(errors::rejected)?;
        let row = view.members().find(|row| row.key == key);
        found(row.map(convert::member::member), "member", key.2.as_str())
    }

    async fn list_members(
        &self,
        request: Request<v1::ListMembersRequest>,
    ) -> Reply<v1::ListMembersResponse> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        let rows = view.members().map(|row| {
            let row = convert::member::member(row);
            (format!("{}\0{}\0{}\0{}", row.project, row.issuer, row.group, row.user), row)
        });
        let mut rows: Vec<_> = rows.collect();
        rows.sort_by(|a, b| a.0.cmp(&b.0));
        let rows = rows.into_iter().map(|(key, row)| LazyRow::new(key, || row));
        let (members, next_page_token) = page(message.page, "novacron.v1.Member", "", rows)?;
        let revision = view.revision();
        Ok(Response::new(v1::ListMembersResponse { members, next_page_token, revision }))
    }

    async fn remove_member(&self, request: Request<v1::RemoveMemberRequest>) -> Reply {
        self.change(request, |message, view, _| {
            let v1::RemoveMemberRequest { project, issuer, user, group, .. } = message;
            let member = member_key(view, project, issuer, [user, group])?;
            Ok(Command::Member(MemberCommand::Remove { member }))
        })
        .await
    }
}
