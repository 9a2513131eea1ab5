//! The client for a simulated cloud in another process. It uses the same HTTP layer as real clouds.

use std::collections::BTreeSet;

use async_trait::async_trait;
use domain::{cost::Tariff, host::Capability, region::Offer};
use drivers::{
    DriverError, ErrorKind,
    health::{CheckResult, HealthCheck, simulates_failure},
};
use http::Method;
use serde::de::DeserializeOwned;

use super::wire::{ApiCall, CreateRequest, Refusal, WireMachine, tags};
use crate::{
    Account, Cloud, Key, Kind, Machine, MachineHistories, MachineRequest, MachineUsage, Monitoring,
    http::{Http, Request},
};

/// One region of the remote cloud.
pub(super) struct Remote {
    http: Http,
    monitoring: Http,
    url: String,
    is_idempotent: bool,
}

/// Endpoint suffix that declares creation idempotent by key.
const IDEMPOTENT_SUFFIX: &str = "/keeps-keys";

impl Remote {
    /// Whether the endpoint is a URL. Any other text names a cloud in this process.
    pub(super) fn is_url(endpoint: &str) -> bool {
        endpoint.starts_with("http://") || endpoint.starts_with("https://")
    }

    pub(super) fn open(endpoint: &str, region: &str) -> Result<Remote, DriverError> {
        let endpoint = endpoint.trim_end_matches('/');
        let (url, is_idempotent) =
            (format!("{endpoint}/{region}"), endpoint.ends_with(IDEMPOTENT_SUFFIX));
        let http = Http::new(Kind::Simulator, region, &crate::Options::default())?;
        Ok(Remote { monitoring: http.for_monitoring(), http, url, is_idempotent })
    }

    async fn request<T: DeserializeOwned>(&self, request: ApiCall) -> Result<T, DriverError> {
        let (call, mutates) = request.name();
        let body = serde_json::to_vec(&request).map_err(|error| {
            DriverError::new(ErrorKind::Permanent, format!("cannot build the request: {error}"))
        })?;
        let headers = vec![("content-type", "application/json".to_owned())];
        let (method, url) = (Method::POST, self.url.clone());
        let http = if matches!(request, ApiCall::CpuUsage(_) | ApiCall::CpuHistory(..)) {
            &self.monitoring
        } else {
            &self.http
        };
        let response = http.send(Request { call, method, url, headers, body, mutates }).await?;
        if response.status < 300 {
            return serde_json::from_slice(&response.body).map_err(|error| {
                response.to_error(mutates, &[], "", &format!("invalid response ({error})"))
            });
        }
        let refusal: Refusal = serde_json::from_slice(&response.body).unwrap_or_default();
        let codes = ErrorKind::ALL.map(|kind| (kind.as_str(), kind));
        Err(response.to_error(mutates, &codes, &refusal.code, &refusal.message))
    }

    async fn request_machine(&self, request: ApiCall) -> Result<Machine, DriverError> {
        let row: WireMachine = self.request(request).await?;
        Ok(row.into())
    }
}

#[async_trait]
impl Cloud for Remote {
    async fn account(&self) -> Result<Account, DriverError> {
        let (id, zones) = self.request(ApiCall::Account).await?;
        Ok(Account { id, zones })
    }

    async fn offers(&self) -> Result<Vec<Offer>, DriverError> {
        self.request(ApiCall::Offers).await
    }

    async fn tariff(&self) -> Result<Tariff, DriverError> {
        self.request(ApiCall::Tariff).await
    }

    async fn machines(&self) -> Result<Vec<Machine>, DriverError> {
        let rows: Vec<WireMachine> = self.request(ApiCall::Machines).await?;
        Ok(rows.into_iter().map(Machine::from).collect())
    }

    async fn machine(&self, id: &str) -> Result<Machine, DriverError> {
        self.request_machine(ApiCall::Machine(id.to_owned())).await
    }

    async fn create(&self, wanted: &MachineRequest) -> Result<Machine, DriverError> {
        self.request_machine(ApiCall::Create(CreateRequest::from(wanted))).await
    }

    fn is_idempotent(&self) -> bool {
        self.is_idempotent
    }

    async fn start(&self, id: &str) -> Result<(), DriverError> {
        self.request(ApiCall::Start(id.to_owned())).await
    }

    async fn stop(&self, id: &str, force: bool) -> Result<(), DriverError> {
        self.request(ApiCall::Stop(id.to_owned(), force)).await
    }

    async fn reboot(&self, id: &str) -> Result<(), DriverError> {
        self.request(ApiCall::Reboot(id.to_owned())).await
    }

    async fn resize(&self, id: &str, machine_type: &str) -> Result<(), DriverError> {
        self.request(ApiCall::Resize(id.to_owned(), machine_type.to_owned())).await
    }

    async fn delete(&self, key: &Key, id: Option<&str>) -> Result<(), DriverError> {
        self.request(ApiCall::Delete(tags(key), id.map(str::to_owned))).await
    }

    async fn check_health(
        &self,
        machine: &Machine,
        _: &HealthCheck,
    ) -> Result<CheckResult, DriverError> {
        Ok(CheckResult::simulated(!simulates_failure(&self.console_log(&machine.id).await?)))
    }

    async fn console_log(&self, id: &str) -> Result<Vec<u8>, DriverError> {
        self.request(ApiCall::ConsoleLog(id.to_owned())).await
    }

    fn monitoring(&self) -> Option<&dyn Monitoring> {
        Some(self)
    }

    fn lacks(&self) -> BTreeSet<Capability> {
        Capability::ALL.into()
    }
}

#[async_trait]
impl Monitoring for Remote {
    async fn cpu_usage(&self, ids: &[String]) -> Result<MachineUsage, DriverError> {
        self.request(ApiCall::CpuUsage(ids.to_vec())).await
    }

    async fn cpu_history(
        &self,
        ids: &[String],
        period_s: std::ops::Range<u64>,
    ) -> Result<MachineHistories, DriverError> {
        self.request(ApiCall::CpuHistory(ids.to_vec(), period_s)).await
    }
}

#[cfg(test)]
mod tests {
    use std::{net::Ipv4Addr, sync::Arc};

    use axum::{Router, body::Bytes, http::StatusCode, routing::post};
    use domain::{
        Fence,
        id::{ClusterId, VmId},
    };
    use newtype_uuid::GenericUuid;
    use tokio::net::TcpListener;

    use super::*;
    use crate::{Credentials, Fault, Simulated, State, open};

    /// Serves a simulated cloud on a free loopback port. Returns it and a client.
    async fn serve() -> (Arc<Simulated>, Arc<dyn Cloud>) {
        let cloud = Arc::new(Simulated::new("served", "r1"));
        let served = cloud.clone();
        let response = move |request: Bytes| async move {
            let (status, body) = served.reply(&request).await;
            (StatusCode::from_u16(status).unwrap(), body)
        };
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.unwrap();
        let endpoint = format!("http://{}", listener.local_addr().unwrap());
        let router = Router::new().route("/r1", post(response));
        tokio::spawn(async move { axum::serve(listener, router).await });
        let (credentials, options) = (Credentials::default(), crate::Options::default());
        let remote = open(Kind::Simulator, &credentials, &endpoint, "r1", &options).unwrap();
        (cloud, remote)
    }

    fn wanted() -> MachineRequest {
        let cluster = ClusterId::from_untyped_uuid(uuid::Uuid::from_u128(1));
        let vm = VmId::from_untyped_uuid(uuid::Uuid::from_u128(2));
        MachineRequest {
            key: Key { cluster, vm, since: Fence::from_u64(3) },
            name: "web".to_owned(),
            zone: "r1a".to_owned(),
            machine_type: "small-1".to_owned(),
            image: "tiny".to_owned(),
            disk_mib: 0,
            user_data: Vec::new(),
            labels: Default::default(),
            spot_max_micros: None,
            nested: false,
            startup_script: String::new(),
        }
    }

    #[tokio::test]
    async fn remote_cloud_behaves_like_the_local_one() {
        let (cloud, remote) = serve().await;
        assert_eq!(remote.account().await.unwrap(), cloud.account().await.unwrap());
        assert_eq!(remote.offers().await.unwrap(), cloud.offers().await.unwrap());
        assert_eq!(remote.tariff().await.unwrap(), cloud.prices().tariff);
        let made = remote.create(&wanted()).await.unwrap();
        assert_eq!((made.key, made.state), (Some(wanted().key), State::Changing));
        let listed = remote.machines().await.unwrap();
        assert_eq!(listed.iter().map(|it| &it.id).collect::<Vec<_>>(), [&made.id]);
        cloud.set_state(&made.id, State::Running);
        let ids = [made.id.clone()];
        assert_eq!(remote.monitoring().unwrap().cpu_usage(&ids).await, cloud.cpu_usage(&ids).await);
        remote.delete(&wanted().key, Some(&made.id)).await.unwrap();
        assert_eq!(remote.machine("other").await.unwrap_err().kind, ErrorKind::NotFound);
    }

    #[tokio::test]
    async fn remote_faults_map_to_error_kinds() {
        let (cloud, remote) = serve().await;
        for (fault, expected, billed) in [
            (Fault::Refuse(ErrorKind::Capacity), ErrorKind::Capacity, 0),
            (Fault::Refuse(ErrorKind::Quota), ErrorKind::Quota, 0),
            // A 503 does not say whether the cloud received the request.
            (Fault::Refuse(ErrorKind::Transient), ErrorKind::Ambiguous, 0),
            (Fault::LoseResponse, ErrorKind::Ambiguous, 1),
        ] {
            cloud.inject(fault);
            assert_eq!(remote.create(&wanted()).await.unwrap_err().kind, expected, "{fault:?}");
            assert_eq!(cloud.billed_machines().len(), billed, "{fault:?}");
        }
    }
}
