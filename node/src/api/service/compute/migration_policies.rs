//! Migration policies.

use domain::{envelope::Command, event::RowKey, migration_policy::MigrationPolicyCommand};
use proto::{convert, v1, v1::migration_policies_server::MigrationPolicies};
use tonic::{Request, Response};

use crate::api::{
    Api, Reply,
    change::{conditional, not_found},
    errors,
    list::{LazyRow, page},
};

impl MigrationPolicies for Api {
    async fn set_migration_policy(&self, request: Request<v1::SetMigrationPolicyRequest>) -> Reply {
        self.change(request, |message, _, _| {
            let policy =
                message.policy.clone().ok_or_else(|| convert::invalid("policy", "is required"))?;
            let command = Command::MigrationPolicy(convert::migration_policy::read(
                &message.migration_policy,
                policy,
            )?);
            let row = RowKey::MigrationPolicy(convert::name(
                "migration_policy",
                &message.migration_policy,
            )?);
            conditional(command, row, (message.etag, message.create_only))
        })
        .await
    }

    async fn get_migration_policy(
        &self,
        request: Request<v1::GetMigrationPolicyRequest>,
    ) -> Reply<v1::MigrationPolicy> {
        let message = request.into_inner();
        let name_text = &message.migration_policy;
        let name = convert::name("migration_policy", name_text).map_err(errors::rejected)?;
        let view = self.view(message.freshness.as_ref()).await?;
        let policy = view.full_state()?.migration_policies.get(&name);
        let policy =
            policy.ok_or_else(|| errors::rejected(not_found("migration policy", name_text)))?;
        Ok(Response::new(convert::migration_policy::migration_policy(policy)))
    }

    async fn list_migration_policies(
        &self,
        request: Request<v1::ListMigrationPoliciesRequest>,
    ) -> Reply<v1::ListMigrationPoliciesResponse> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        let rows = view.full_state()?.migration_policies.values();
        let rows = rows.map(|row| {
            LazyRow::new(&row.name, || convert::migration_policy::migration_policy(row))
        });
        let (migration_policies, next_page_token) =
            page(message.page, "novacron.v1.MigrationPolicy", "", rows)?;
        let revision = view.revision();
        let response =
            v1::ListMigrationPoliciesResponse { migration_policies, next_page_token, revision };
        Ok(Response::new(response))
    }

    async fn delete_migration_policy(
        &self,
        request: Request<v1::DeleteMigrationPolicyRequest>,
    ) -> Reply {
        let name_text = &request.get_ref().migration_policy;
        let name = convert::name("migration_policy", name_text).map_err(errors::rejected)?;
        self.change(request, |_, _, _| {
            Ok(Command::MigrationPolicy(MigrationPolicyCommand::Delete { name: name.clone() }))
        })
        .await
    }
}
