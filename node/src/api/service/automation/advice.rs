//! Advice and savings.

use domain::{
    advice::{AdviceCommand, AdviceId, Disruption},
    envelope::Command,
    rejected::Rejected,
};
use proto::{convert, v1, v1::advisor_server::Advisor};
use tonic::{Request, Response};

use crate::api::{Api, Reply, service::money::costs::run_blocking, visible::CallerView};

impl Advisor for Api {
    async fn list_advice(
        &self,
        request: Request<v1::ListAdviceRequest>,
    ) -> Reply<v1::ListAdviceResponse> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        run_blocking(move || view.list_advice(message)).await?.map(Response::new)
    }

    async fn get_advice(&self, request: Request<v1::GetAdviceRequest>) -> Reply<v1::Advice> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        Ok(Response::new(view.show_advice(view.advice(message.advice)?)))
    }

    async fn refresh_advice(&self, request: Request<v1::RefreshAdviceRequest>) -> Reply {
        self.change(request, |_, _, _| Ok(Command::Advice(AdviceCommand::RequestPlan))).await
    }

    async fn apply_advice(&self, request: Request<v1::ApplyAdviceRequest>) -> Reply {
        self.change(request, |message, view, seed| {
            let when = convert::advice::read_when(&message.when)?;
            check_consent(view, message.advice, message.lose_disks)?;
            Ok(Command::Advice(AdviceCommand::Apply { ids: vec![message.advice], when, seed }))
        })
        .await
    }

    async fn dismiss_advice(&self, request: Request<v1::DismissAdviceRequest>) -> Reply {
        self.change(request, |message, view, _| {
            Ok(Command::Advice(AdviceCommand::Dismiss(vec![view.advice(message.advice)?.id])))
        })
        .await
    }

    async fn undo_advice(&self, request: Request<v1::UndoAdviceRequest>) -> Reply {
        self.change(request, |message, view, seed| {
            check_consent(view, message.advice, message.lose_disks)?;
            Ok(Command::Advice(AdviceCommand::Undo { id: message.advice, seed }))
        })
        .await
    }

    async fn list_savings(
        &self,
        request: Request<v1::ListSavingsRequest>,
    ) -> Reply<v1::ListSavingsResponse> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        run_blocking(move || view.list_savings(message)).await?.map(Response::new)
    }
}

/// Refuses new disks unless the caller has agreed to them. An old view will do, because another change gets another id.
fn check_consent(view: &CallerView, id: AdviceId, lose_disks: bool) -> Result<(), Rejected> {
    if view.advice(id)?.proposal.change.disruption() != Disruption::NewDisks || lose_disks {
        return Ok(());
    }
    let problem = format!("advice {id} deletes the VM's disks; set this field to confirm that");
    Err(convert::invalid("lose_disks", problem))
}
