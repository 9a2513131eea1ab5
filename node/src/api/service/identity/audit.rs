//! The audit trail.

use domain::{
    audit::{Chain, Record},
    rejected::Rejected,
};
use proto::{convert, v1, v1::audit_server::Audit};
use raft_store::audit::Filter;
use tonic::{Request, Response, Status};

use crate::api::{Api, Reply, errors};

const LIMIT_DEFAULT: u32 = 100;
const LIMIT_MAX: u32 = 1_000;

fn read_filter(message: v1::ListAuditRecordsRequest) -> Result<Filter, Rejected> {
    let time = |field, text| {
        Ok::<_, Rejected>(convert::read_time(field, text)?.map(Record::time).unwrap_or_default())
    };
    let limit = if message.limit == 0 { LIMIT_DEFAULT } else { message.limit.min(LIMIT_MAX) };
    Ok(Filter {
        since: time("since", &message.since)?,
        until: time("until", &message.until)?,
        project: if message.project == "-" { String::new() } else { message.project },
        by: message.by,
        object: message.object,
        call: message.call.to_lowercase(),
        revision: 0,
        is_refused: message.refused,
        limit: limit as usize,
    })
}

fn show_record(record: Record) -> v1::AuditRecord {
    v1::AuditRecord {
        chain: record.chain,
        number: record.number,
        at: record.at,
        revision: record.revision,
        credential: record.credential,
        credential_id: record.credential_id,
        person: record.person,
        address: record.address,
        call: record.call,
        project: record.project,
        object: record.object,
        object_id: record.object_id,
        detail: record.detail,
        result: record.result,
        repeats: record.repeats,
    }
}

impl Audit for Api {
    async fn list_audit_records(
        &self,
        request: Request<v1::ListAuditRecordsRequest>,
    ) -> Reply<v1::ListAuditRecordsResponse> {
        let filter = read_filter(request.into_inner()).map_err(errors::rejected)?;
        let _permit = self
            .usage_permits
            .acquire()
            .await
            .map_err(|_| Status::unavailable("the node is stopping"))?;
        let (records, silent_nodes) =
            self.store.search_audit(&self.view(None).await?, filter).await?;
        let records = records.into_iter().map(show_record).collect();
        Ok(Response::new(v1::ListAuditRecordsResponse { records, silent_nodes }))
    }

    async fn list_audit_heads(
        &self,
        _: Request<v1::ListAuditHeadsRequest>,
    ) -> Reply<v1::ListAuditHeadsResponse> {
        let view = self.view(None).await?;
        let heads = view.full_state()?.audit_heads().map(|(chain, head)| {
            let node = if let Chain::Access(node) = chain { view.node(node) } else { None };
            let node = node.map(|node| node.name.to_string()).unwrap_or_default();
            v1::AuditHead {
                chain: chain.to_string(),
                number: head.number,
                hash: head.hash.to_string(),
                node,
            }
        });
        Ok(Response::new(v1::ListAuditHeadsResponse { heads: heads.collect() }))
    }

    async fn read_audit_chain(
        &self,
        request: Request<v1::ReadAuditChainRequest>,
    ) -> Reply<v1::ReadAuditChainResponse> {
        let message = request.into_inner();
        let chain = message
            .chain
            .parse()
            .map_err(|problem| errors::rejected(convert::invalid("chain", problem)))?;
        let lines = self.store.read_audit(&self.view(None).await?, chain, message.after).await?;
        Ok(Response::new(v1::ReadAuditChainResponse { lines }))
    }
}
