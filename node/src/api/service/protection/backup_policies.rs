//! Backup policies.

use domain::{backup_policy::BackupPolicyCommand, envelope::Command, event::RowKey};
use proto::{
    convert::{
        self,
        backup_policy::{backup_policy, vm_counts},
    },
    v1,
    v1::backup_policies_server::BackupPolicies,
};
use tonic::{Request, Response};

use crate::api::{
    Api, Reply,
    change::{conditional, not_found},
    errors,
    list::{LazyRow, page},
};

impl BackupPolicies for Api {
    async fn set_backup_policy(&self, request: Request<v1::SetBackupPolicyRequest>) -> Reply {
        self.change(request, |message, _, _| {
            let policy = message.policy.clone();
            let policy = policy.ok_or_else(|| convert::invalid("policy", "is required"))?;
            let command = convert::backup_policy::read(&message.backup_policy, policy)?;
            let row = RowKey::BackupPolicy(convert::name("backup_policy", &message.backup_policy)?);
            conditional(Command::BackupPolicy(command), row, (message.etag, message.create_only))
        })
        .await
    }

    async fn get_backup_policy(
        &self,
        request: Request<v1::GetBackupPolicyRequest>,
    ) -> Reply<v1::BackupPolicy> {
        let message = request.into_inner();
        let text = &message.backup_policy;
        let name = convert::name("backup_policy", text).map_err(errors::rejected)?;
        let view = self.view(message.freshness.as_ref()).await?;
        let state = view.full_state()?;
        let row = state.backup_policies.get(&name);
        let row = row.ok_or_else(|| errors::rejected(not_found("backup policy", text)))?;
        Ok(Response::new(backup_policy(row, &vm_counts(state))))
    }

    async fn list_backup_policies(
        &self,
        request: Request<v1::ListBackupPoliciesRequest>,
    ) -> Reply<v1::ListBackupPoliciesResponse> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        let state = view.full_state()?;
        let counts = vm_counts(state);
        let rows = state.backup_policies.values();
        let rows = rows.map(|row| LazyRow::new(&row.name, || backup_policy(row, &counts)));
        let (backup_policies, next_page_token) =
            page(message.page, "novacron.v1.BackupPolicy", "", rows)?;
        let revision = view.revision();
        let response =
            v1::ListBackupPoliciesResponse { backup_policies, next_page_token, revision };
        Ok(Response::new(response))
    }

    async fn delete_backup_policy(&self, request: Request<v1::DeleteBackupPolicyRequest>) -> Reply {
        self.change(request, |message, _, _| {
            let name = convert::name("backup_policy", &message.backup_policy)?;
            Ok(Command::BackupPolicy(BackupPolicyCommand::Delete { name }))
        })
        .await
    }
}
