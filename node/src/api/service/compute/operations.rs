//! Operations.

use std::time::Duration;

use domain::{
    envelope::Command,
    id::{HostId, OperationId},
    operation::{Class, OperationCommand},
};
use proto::{convert, v1, v1::operations_server::Operations};
use tonic::{Request, Response};

use crate::api::{
    Api, Reply,
    change::{new_id, not_found},
    errors,
    list::{LazyRow, page},
};

const MESSAGE: &str = "novacron.v1.Operation";
const WAIT_MS_DEFAULT: u32 = 30_000;
const WAIT_MS_MAX: u32 = 60_000;

/// An action on an operation, for the request digest. It includes the verb, so the same request id with another verb is
/// not a retry.
#[derive(Clone, PartialEq, prost::Message)]
struct Asked {
    #[prost(string, tag = "1")]
    operation: String,
    #[prost(string, tag = "2")]
    verb: String,
}

impl Api {
    async fn change_operation(
        &self,
        mutation: Option<v1::Mutation>,
        action: Asked,
        command: impl Fn(OperationId) -> OperationCommand + Send + Sync,
    ) -> Reply {
        self.change_with_digest(
            "novacron::api::operations::Asked",
            mutation,
            &action,
            |action, view, _| {
                Ok(Command::Operation(command(view.operation(&action.operation)?.id)))
            },
        )
        .await
    }
}

impl Operations for Api {
    async fn get_operation(
        &self,
        request: Request<v1::GetOperationRequest>,
    ) -> Reply<v1::Operation> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        Ok(Response::new(view.show_operation(view.operation(&message.operation)?)))
    }

    async fn list_operations(
        &self,
        request: Request<v1::ListOperationsRequest>,
    ) -> Reply<v1::ListOperationsResponse> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        let rows = view.operations().map(|row| LazyRow::new(row.id, || view.show_operation(row)));
        let (operations, next_page_token) = page(message.page, MESSAGE, "", rows)?;
        let revision = view.revision();
        Ok(Response::new(v1::ListOperationsResponse { operations, next_page_token, revision }))
    }

    async fn wait_operation(
        &self,
        request: Request<v1::WaitOperationRequest>,
    ) -> Reply<v1::Operation> {
        let message = request.into_inner();
        let timeout_ms = match message.timeout_ms {
            0 => WAIT_MS_DEFAULT,
            ms => ms.min(WAIT_MS_MAX),
        };
        // The operation may be so new that this node does not know it yet.
        self.view(None).await?.operation(&message.operation)?;
        let mut views = self.store.views()?;
        let ended = views.wait_for(|view| {
            view.operation(&message.operation).map_or(true, |row| row.status.is_final())
        });
        let timeout = Duration::from_millis(u64::from(timeout_ms));
        let _ = tokio::time::timeout(timeout, ended).await;
        let view = self.store.latest()?;
        Ok(Response::new(view.show_operation(view.operation(&message.operation)?)))
    }

    async fn cancel_operation(&self, request: Request<v1::CancelOperationRequest>) -> Reply {
        let v1::CancelOperationRequest { mutation, operation } = request.into_inner();
        let command = |operation| OperationCommand::Cancel { operation };
        self.change_operation(mutation, Asked { operation, verb: "cancel".to_owned() }, command)
            .await
    }

    async fn retry_operation(&self, request: Request<v1::RetryOperationRequest>) -> Reply {
        let v1::RetryOperationRequest { mutation, operation } = request.into_inner();
        let command = |operation| OperationCommand::Retry { operation };
        self.change_operation(mutation, Asked { operation, verb: "retry".to_owned() }, command)
            .await
    }

    async fn resume_operation(&self, request: Request<v1::ResumeOperationRequest>) -> Reply {
        let v1::ResumeOperationRequest { mutation, operation } = request.into_inner();
        let command = |operation| OperationCommand::Resume { operation };
        self.change_operation(mutation, Asked { operation, verb: "resume".to_owned() }, command)
            .await
    }

    async fn abandon_operation(&self, request: Request<v1::AbandonOperationRequest>) -> Reply {
        let v1::AbandonOperationRequest { mutation, operation } = request.into_inner();
        let command = |operation| OperationCommand::Abandon { operation };
        self.change_operation(mutation, Asked { operation, verb: "abandon".to_owned() }, command)
            .await
    }

    async fn probe_hosts(&self, request: Request<v1::ProbeHostsRequest>) -> Reply {
        let class = match request.get_ref().class.as_str() {
            "" => Class::MonitoringAlerts,
            text => convert::operation::class(text).map_err(errors::rejected)?,
        };
        self.change(request, |message, view, operation| {
            let state = view.full_state()?;
            let hosts: Vec<HostId> = if message.hosts.is_empty() {
                let reachable = state.hosts.values().filter(|host| host.is_reachable());
                reachable.map(|host| host.id).collect()
            } else {
                let named = message.hosts.iter().map(|name| {
                    let found = super::hosts::host(state, name);
                    found.map(|host| host.id).ok_or_else(|| not_found("host", name))
                });
                named.collect::<Result<_, _>>()?
            };
            let hosts = hosts.into_iter().map(|host| (host, new_id())).collect();
            Ok(Command::Operation(OperationCommand::Probe { operation, class, hosts }))
        })
        .await
    }

    async fn list_queues(
        &self,
        request: Request<v1::ListQueuesRequest>,
    ) -> Reply<v1::ListQueuesResponse> {
        let view = self.view(request.into_inner().freshness.as_ref()).await?;
        let state = view.full_state()?;
        let queues = Class::ALL.map(|class| convert::operation::queue(state, class));
        Ok(Response::new(v1::ListQueuesResponse { queues: queues.into() }))
    }
}
