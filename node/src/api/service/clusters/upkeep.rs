//! Operations on the whole cluster: maintenance, the rotation of its CA, and its shutdown.

use domain::{
    authority::RotationCommand,
    credential::Credential,
    envelope::Command,
    maintenance::MaintenanceCommand,
    rejected::{Reason, Rejected},
    shutdown::ShutdownCommand,
};
use proto::{convert, v1, v1::upkeep_server::Upkeep};
use tonic::{Request, Response};

use super::{
    maintenance::{self, Plan},
    theft,
};
use crate::api::{Api, Reply, errors};

const SHUTDOWN_SECONDS_DEFAULT: u32 = 300;

fn full_name(row: &Credential) -> String {
    row.scope.project().map_or(row.name.to_string(), |project| format!("{project}/{}", row.name))
}

impl Upkeep for Api {
    async fn plan_maintenance(
        &self,
        request: Request<v1::PlanMaintenanceRequest>,
    ) -> Reply<v1::Maintenance> {
        let (view, group) = (self.view(None).await?, self.store.raft_status());
        let plan = Plan::read(view.full_state()?, &group, request.get_ref().options.as_ref());
        Ok(Response::new(plan.map_err(errors::rejected)?.show()))
    }

    async fn start_maintenance(&self, request: Request<v1::StartMaintenanceRequest>) -> Reply {
        self.change(request, |message, view, operation| {
            let state = view.full_state()?;
            let plan = Plan::read(state, &self.store.raft_status(), message.options.as_ref())?;
            if let Some(turn) = plan.show().turns.iter().find(|turn| !turn.message.is_empty()) {
                return Err(Rejected::new(
                    Reason::MaintenanceBlocked,
                    format!("node {}: {}", turn.node, turn.message),
                ));
            }
            let (nodes, options) =
                (plan.nodes.iter().map(|node| node.id).collect(), plan.options.into());
            Ok(Command::Maintenance(MaintenanceCommand::Begin { operation, options, nodes }))
        })
        .await
    }

    async fn get_maintenance(
        &self,
        request: Request<v1::GetMaintenanceRequest>,
    ) -> Reply<v1::Maintenance> {
        let view = self.view(request.get_ref().freshness.as_ref()).await?;
        let state = view.full_state()?;
        Ok(Response::new(
            state.last_maintenance().map(|row| maintenance::show(state, row)).unwrap_or_default(),
        ))
    }

    async fn get_authority(
        &self,
        request: Request<v1::GetAuthorityRequest>,
    ) -> Reply<v1::Authority> {
        let view = self.view(request.get_ref().freshness.as_ref()).await?;
        let state = view.full_state()?;
        let mut shown = v1::Authority {
            certificate: self.files.authority.keys().current.certificate_pem().to_owned(),
            secrets: state.secrets().map(|(owner, _)| owner.to_string()).collect(),
            exposed: theft::exposed(state),
            caller_is_initial: self.store.identity()?.0.is_initial(),
            ..Default::default()
        };
        if let Some(row) = state.rotation() {
            shown.next_certificate.clone_from(&row.certificate);
            (shown.operation, shown.step) =
                (row.operation.to_string(), row.step.as_str().to_owned());
            shown.awaited_nodes = row.awaited(state).map(|node| node.name.to_string()).collect();
            shown.uninformed_credentials = row.uninformed(state).map(full_name).collect();
            shown.finish_at = convert::format_time(row.finish_wall_ms.unwrap_or(0));

            let revoked = row.theft.iter().flat_map(|theft| &theft.revoked);
            let revoked = revoked.filter_map(|id| state.credentials.get(id));
            shown.revoked_credentials = revoked.map(|row| full_name(row)).collect();
            shown.compromised = row.theft.is_some();
            shown.awaits_data_key = row.awaits_data_key(state);
        }
        Ok(Response::new(shown))
    }

    async fn rotate_authority(&self, request: Request<v1::RotateAuthorityRequest>) -> Reply {
        self.change(request, |message, _, operation| {
            if message.compromised && message.after_seconds.is_some() {
                return Err(convert::invalid("after_seconds", "conflicts with compromised"));
            }
            if message.replaces_initial && !message.compromised {
                return Err(convert::invalid("replaces_initial", "needs compromised"));
            }

            let after_ms = message.after_seconds.map(|seconds| u64::from(seconds) * 1_000);
            Ok(Command::Rotation(RotationCommand::Begin {
                operation,
                after_ms,
                compromised: message.compromised,
                replaces_initial: message.replaces_initial,
            }))
        })
        .await
    }

    async fn confirm_authority(&self, request: Request<v1::ConfirmAuthorityRequest>) -> Reply {
        let (credential, _) = self.store.identity()?;
        self.change(request, |message, _, _| {
            Ok(Command::Rotation(match message.shown_data_key {
                0 => RotationCommand::Confirm(credential.id),
                version => RotationCommand::KeyShown(version),
            }))
        })
        .await
    }

    async fn shut_down_cluster(&self, request: Request<v1::ShutDownClusterRequest>) -> Reply {
        self.change(request, |message, _, operation| {
            let seconds = Some(message.within_seconds)
                .filter(|it| *it > 0)
                .unwrap_or(SHUTDOWN_SECONDS_DEFAULT);
            Ok(Command::Shutdown(ShutdownCommand::Begin {
                operation,
                within_ms: u64::from(seconds) * 1_000,
            }))
        })
        .await
    }

    async fn start_cluster(&self, request: Request<v1::StartClusterRequest>) -> Reply {
        self.change(request, |_, _, _| Ok(Command::Shutdown(ShutdownCommand::Start))).await
    }
}
