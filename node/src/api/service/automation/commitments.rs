//! Commitments at providers.

use domain::{
    advice::{CommitmentCommand, CommitmentKey},
    envelope::Command,
    limit::LABEL_VALUE_BYTES_MAX,
    rejected::Rejected,
};
use proto::{convert, v1, v1::commitments_server::Commitments};
use tonic::{Request, Response};

use crate::api::{
    Api, Reply,
    change::found,
    errors,
    list::{LazyRow, page},
    service::compute::providers::find_provider,
    visible::CallerView,
};

impl Commitments for Api {
    async fn set_commitment(&self, request: Request<v1::SetCommitmentRequest>) -> Reply {
        self.change(request, |message, view, _| {
            let key = read_key(view, &message.provider, &message.region, &message.family)?;
            let until_wall_ms = convert::read_time("until", &message.until)?.unwrap_or(0);
            let vcpus = message.vcpus;
            Ok(Command::Commitment(CommitmentCommand::Set { key, vcpus, until_wall_ms }))
        })
        .await
    }

    async fn get_commitment(
        &self,
        request: Request<v1::GetCommitmentRequest>,
    ) -> Reply<v1::Commitment> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        let v1::GetCommitmentRequest { provider, region, family, .. } = &message;
        let state = view.full_state()?;
        let row = state
            .commitments
            .get(&read_key(&view, provider, region, family).map_err(errors::rejected)?);
        let name = format!("{provider}/{region}/{family}");
        found(row.map(|row| convert::advice::commitment(state, row)), "commitment", &name)
    }

    async fn list_commitments(
        &self,
        request: Request<v1::ListCommitmentsRequest>,
    ) -> Reply<v1::ListCommitmentsResponse> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        let state = view.full_state()?;
        let mut rows: Vec<_> =
            state.commitments.values().map(|row| convert::advice::commitment(state, row)).collect();
        rows.sort_unstable_by(|a, b| a.name.cmp(&b.name));
        let rows = rows.iter().map(|row| LazyRow::new(&row.name, || row.clone()));
        let (commitments, next_page_token) =
            page(message.page, "novacron.v1.Commitment", "", rows)?;
        let revision = view.revision();
        Ok(Response::new(v1::ListCommitmentsResponse { commitments, next_page_token, revision }))
    }

    async fn delete_commitment(&self, request: Request<v1::DeleteCommitmentRequest>) -> Reply {
        self.change(request, |message, view, _| {
            let key = read_key(view, &message.provider, &message.region, &message.family)?;
            Ok(Command::Commitment(CommitmentCommand::Delete { key }))
        })
        .await
    }
}

fn read_key(
    view: &CallerView,
    provider: &str,
    region: &str,
    family: &str,
) -> Result<CommitmentKey, Rejected> {
    for (field, text) in [("region", region), ("family", family)] {
        if !(1..=LABEL_VALUE_BYTES_MAX).contains(&text.len()) {
            return Err(convert::invalid(
                field,
                format!("must have 1 to {LABEL_VALUE_BYTES_MAX} bytes"),
            ));
        }
    }
    let provider = find_provider(view, provider)?.id;
    Ok(CommitmentKey { provider, region: region.to_owned(), family: family.to_owned() })
}
