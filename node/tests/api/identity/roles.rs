//! Viewers cannot read user data or console logs, which often contain secrets.
//!
//! `Lab::start(nodes, hosts, 0)` runs a cluster in this process, with simulated hosts and no driver failures. The VM
//! `web` has `SECRET` in its user data. `client_as(role, name)` creates a cluster-wide credential.

use client::{Client, v1};
use eventually::LIMIT;
use tonic::Code;
use v1::{events_client::EventsClient, vms_client::VmsClient};

use crate::harness::{Lab, create_vm, get_vm, spec, wait_done};

const SECRET: &str = "hunter2";

async fn list_vms(client: &Client, filter: String) -> Vec<v1::Vm> {
    let page = v1::Page { filter, ..Default::default() };
    let request = v1::ListVmsRequest {
        project: "default".to_owned(),
        page: Some(page),
        ..Default::default()
    };
    let call = client
        .call(request, async |channel, request| VmsClient::new(channel).list_vms(request).await);
    call.await.unwrap().vms
}

#[tokio::test(flavor = "multi_thread")]
async fn viewers_read_no_secrets() {
    let lab = Lab::start(1, 1, 0).await;
    lab.create_image("tiny").await;
    let admin = lab.client();
    let operator = lab.client_as("operator", "doer").await.0;
    let viewer = lab.client_as("viewer", "looker").await.0;
    let spec = v1::VmSpec { user_data: format!("password: {SECRET}"), ..spec() };
    let outcome = create_vm(&admin, "web", spec).await.unwrap();
    wait_done(&admin, &outcome).await;

    // The caller, whether it may read the secret, and whether it is an admin.
    for (caller, may_read, is_admin) in
        [(&admin, true, true), (&operator, true, false), (&viewer, false, false)]
    {
        let one = get_vm(caller, "web").await.unwrap();
        assert_eq!((one.name.as_str(), format!("{one:?}").contains(SECRET)), ("web", may_read));
        let all = list_vms(caller, String::new()).await;
        assert_eq!((all.len(), format!("{all:?}").contains(SECRET)), (1, may_read));
        // A filter must not reveal the secret either.
        let filtered = list_vms(caller, format!("spec.userData:{SECRET}")).await;
        assert_eq!(!filtered.is_empty(), may_read);
        let call = caller.call(v1::ListEventsRequest::default(), async |channel, request| {
            EventsClient::new(channel).list_events(request).await
        });
        let events = call.await.unwrap().events;
        assert!(events.iter().flat_map(|event| &event.changes).any(|change| change.vm.is_some()));
        assert_eq!(format!("{events:?}").contains(SECRET), may_read);
        // Only admins see events about credentials.
        let request =
            v1::ListEventsRequest { kinds: vec!["credential".to_owned()], ..Default::default() };
        let access = caller.call(request, async |channel, request| {
            EventsClient::new(channel).list_events(request).await
        });
        assert_eq!(!access.await.unwrap().events.is_empty(), is_admin);
        // Unfiltered and filtered watches use different code paths.
        for kinds in [vec!["vm".to_owned()], Vec::new()] {
            let since_revision = outcome.revision - 1;
            let request = v1::WatchRequest { since_revision, kinds, ..Default::default() };
            let mut watch = caller.watch(request);
            let event = tokio::time::timeout(LIMIT, watch.next());
            let event = event.await.unwrap().unwrap();
            assert_eq!(format!("{event:?}").contains(SECRET), may_read);
        }
        let request = v1::GetConsoleLogRequest {
            project: "default".to_owned(),
            vm: "web".to_owned(),
            ..Default::default()
        };
        let log = caller.call(request, async |channel, request| {
            VmsClient::new(channel).get_console_log(request).await
        });
        let code = log.await.err().and_then(|error| error.code());
        assert_eq!(code != Some(Code::PermissionDenied), may_read);
    }
    lab.cluster.stop().await;
}
