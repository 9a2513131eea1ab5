//! A new project with the name of a deleted one sees none of its history.
//!
//! `Lab::start(nodes, hosts, 0)` runs a cluster in this process, with simulated hosts and no driver failures. The
//! project, its VM and the image are all named `NAME`. The test looks for the ids of the deleted VM and of the
//! operation that created it.

use client::v1::{
    self, events_client::EventsClient, operations_client::OperationsClient,
    projects_client::ProjectsClient,
};

use crate::{
    harness::Lab,
    identity::isolation::{delete_vm, project, vm},
};

const NAME: &str = "radon";

/// The events and operations that a new member of the project can list.
async fn visible_history(lab: &Lab, credential: &str) -> String {
    let (member, _) = lab.client_in(NAME, "operator", credential).await;
    let events = member.call(v1::ListEventsRequest::default(), async |channel, request| {
        EventsClient::new(channel).list_events(request).await
    });
    let operations = member.call(v1::ListOperationsRequest::default(), async |channel, request| {
        OperationsClient::new(channel).list_operations(request).await
    });
    format!("{:?}{:?}", events.await.unwrap(), operations.await.unwrap())
}

#[tokio::test(flavor = "multi_thread")]
async fn recreated_project_inherits_no_history() {
    let lab = Lab::start(1, 1, 0).await;
    let admin = lab.client();
    lab.create_image(NAME).await;
    project(&admin, NAME).await;
    let created = vm(&admin, NAME).await;
    delete_vm(&admin, NAME).await;
    let secrets = [created.object.as_str(), created.operation.as_str()];
    let before = visible_history(&lab, "before").await;
    assert!(secrets.iter().all(|secret| before.contains(secret)), "{before}");
    let delete = v1::DeleteProjectRequest {
        mutation: admin.new_mutation().await.unwrap(),
        project: NAME.to_owned(),
    };
    let deleted = admin.call(delete, async |channel, request| {
        ProjectsClient::new(channel).delete_project(request).await
    });
    admin.record_revision(deleted.await.unwrap().revision);
    project(&admin, NAME).await;
    let after = visible_history(&lab, "after").await;
    assert!(!secrets.iter().any(|secret| after.contains(secret)), "{after}");
    lab.cluster.stop().await;
}
