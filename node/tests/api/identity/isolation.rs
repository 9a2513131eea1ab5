//! Project isolation. For every call and role, the names and ids of another project's objects get the same response as
//! those of missing objects.
//!
//! Callers belong to the project `blue`. The project `xenon` has a VM, VM group, volume, image, lock, credential, network,
//! firewall and external address, all named `xenon`; nothing is named `argon`. A `Target` fills any request with such
//! names. The cluster runs in this process, with simulated hosts.

mod grants;
mod target;

use std::collections::BTreeSet;

use client::{Client, v1};
use eventually::LIMIT;
use futures_util::{StreamExt, stream};
use http::Method;
use prost_reflect::{DescriptorPool, DynamicMessage, MethodDescriptor, SerializeOptions};
use serde_json::{Value, json};
use tonic::Status;
use v1::{locks_client::LocksClient, projects_client::ProjectsClient, vms_client::VmsClient};

use crate::{
    call::{Call, DynamicCodec, Reply, ok},
    harness::{Lab, spec, wait_done},
    transports::rest_as,
};
pub use target::Target;

/// The name of the other project and of all its objects.
const OTHER_PROJECT: &str = "xenon";
/// A name that no object has.
const UNUSED_NAME: &str = "argon";
/// The callers' project.
const OWN_PROJECT: &str = "blue";

pub struct Caller {
    pub role: String,
    pub client: Client,
    pub bearer: String,
}

impl Caller {
    /// Makes the call over each transport that applies, and returns all responses.
    pub async fn responses(
        &self,
        lab: &Lab,
        method: &MethodDescriptor,
        target: &Target,
    ) -> Vec<Reply> {
        let streams = method.is_client_streaming() || method.is_server_streaming();
        match Call::from_method(method).filter(|_| !streams) {
            Some(call) => {
                let message = target.message(&call.input);
                let mut responses = vec![call.over_grpc(&self.client, &message).await];
                // gRPC and REST share their handlers, so REST is tested only where the path names another project.
                if target.project != OWN_PROJECT {
                    responses.push(call.over_rest(lab, &self.bearer, &message).await.1);
                }
                responses
            }
            None => self.over_stream(method, target).await,
        }
    }

    /// Checks that responses about an existing object reveal no more than those about a missing one. Returns their
    /// number.
    async fn assert_hidden(
        &self,
        lab: &Lab,
        method: &MethodDescriptor,
        [existing, missing]: &[Target; 2],
        secrets: &[&str],
    ) -> usize {
        let what = format!("{} by {} of {existing:?}", method.name(), self.role);
        let found = self.responses(lab, method, existing).await;
        let expected = self.responses(lab, method, missing).await;
        assert_eq!(found.len(), expected.len(), "{what}");
        for (found, expected) in found.iter().zip(&expected) {
            let same = is_same((existing, found), (missing, expected));
            assert!(same, "{what}: {found:?}, but a missing object gets {expected:?}");
            let text = existing.mask_names(found);
            let leaked: Vec<_> = secrets.iter().filter(|secret| text.contains(**secret)).collect();
            assert!(leaked.is_empty(), "{what} leaks {leaked:?}: {text}");
        }
        found.len()
    }

    async fn over_stream(&self, method: &MethodDescriptor, target: &Target) -> Vec<Reply> {
        let messages = target
            .messages(&method.input())
            .into_iter()
            .map(|message| DynamicMessage::deserialize(method.input(), message).unwrap());
        let messages: Vec<_> = messages.collect();
        let count = messages.len();
        let (channel, request) = self.client.stream(stream::iter(messages));
        let mut grpc = tonic::client::Grpc::new(channel);
        grpc.ready().await.unwrap();
        let path = format!("/{}/{}", method.parent_service().full_name(), method.name());
        let codec = DynamicCodec(method.output());
        let responses = match grpc.streaming(request, path.parse().unwrap(), codec).await {
            Ok(responses) => responses.into_inner().take(count).collect().await,
            Err(status) => vec![Err(status)],
        };
        let mut responses: Vec<Reply> = responses.into_iter().map(to_reply).collect();
        // Responses arrive in the order in which the changes are applied.
        responses.sort_by_key(|response| match response {
            Reply::Done(response) => response["id"].as_str().unwrap_or_default().to_owned(),
            Reply::Refused { .. } => String::new(),
        });
        responses
    }
}

fn to_reply(response: Result<DynamicMessage, Status>) -> Reply {
    match response {
        Ok(response) => {
            let options = SerializeOptions::new();
            let json = response.serialize_with_options(serde_json::value::Serializer, &options);
            let mut json: Value = json.unwrap();
            // The details only repeat the message.
            if let Some(refusal) = json["refusal"].as_object_mut() {
                refusal.remove("details");
            }
            Reply::Done(json)
        }
        Err(status) => Reply::Refused {
            code: status.code() as i64,
            reason: String::new(),
            message: status.message().to_owned(),
            fields: Vec::new(),
        },
    }
}

/// Whether the responses to two different names are equivalent. The content of successful ones is checked separately,
/// for leaked names and ids.
fn is_same(one: (&Target, &Reply), other: (&Target, &Reply)) -> bool {
    match (one.1, other.1) {
        (Reply::Done(a), Reply::Done(b)) => a["refusal"].is_null() == b["refusal"].is_null(),
        _ => one.0.mask_names(one.1) == other.0.mask_names(other.1),
    }
}

pub async fn project(client: &Client, name: &str) {
    let request = v1::CreateProjectRequest {
        mutation: client.new_mutation().await.unwrap(),
        name: name.to_owned(),
    };
    let created = client.call(request, async |channel, request| {
        ProjectsClient::new(channel).create_project(request).await
    });
    client.record_revision(created.await.unwrap().revision);
}

/// Creates a VM in a project. The VM and its image have the project's name.
pub async fn vm(client: &Client, project: &str) -> v1::Outcome {
    let request = v1::CreateVmRequest {
        mutation: client.new_mutation().await.unwrap(),
        project: project.to_owned(),
        name: project.to_owned(),
        spec: Some(v1::VmSpec { image: project.to_owned(), ..spec() }),
        stopped: false,
        from: None,
        import_disks: Vec::new(),
        disk_images: Vec::new(),
        awaits_blocks: false,
    };
    let created = client
        .call(request, async |channel, request| VmsClient::new(channel).create_vm(request).await);
    let created = created.await.unwrap();
    wait_done(client, &created).await;
    created
}

pub async fn delete_vm(client: &Client, project: &str) {
    let request = v1::DeleteVmRequest {
        mutation: client.new_mutation().await.unwrap(),
        project: project.to_owned(),
        vm: project.to_owned(),
        etag: 0,
        now: false,
    };
    let deleted = client
        .call(request, async |channel, request| VmsClient::new(channel).delete_vm(request).await);
    wait_done(client, &deleted.await.unwrap()).await;
}

/// Creates a project with one of each object. Returns the ids of its VM, image, operation and credential.
async fn populate_project(lab: &Lab, name: &str) -> [String; 4] {
    let admin = lab.client();
    project(&admin, name).await;
    let image = lab.create_image_in(name, name).await;
    vm(&admin, name).await;
    ok(&admin, "CreateVolume", json!({"project": name, "name": name, "sizeMib": 1})).await;
    let attached =
        ok(&admin, "AttachVolume", json!({"project": name, "volume": name, "vm": name})).await;
    wait_done(&admin, &serde_json::from_value(attached).unwrap()).await;

    // The project gets a deleted VM and a deleted volume with the same names.
    delete_vm(&admin, name).await;
    ok(&admin, "DeleteVolume", json!({"project": name, "volume": name})).await;
    ok(&admin, "CreateVolume", json!({"project": name, "name": name, "sizeMib": 1})).await;
    let created = vm(&admin, name).await;
    let lock = v1::AcquireLockRequest {
        mutation: admin.new_mutation().await.unwrap(),
        project: name.to_owned(),
        lock: name.to_owned(),
        owner: name.to_owned(),
        ttl_ms: 3_600_000,
        wait_ms: 0,
    };
    let held = admin
        .call(lock, async |channel, request| LocksClient::new(channel).acquire_lock(request).await);
    held.await.unwrap();
    let row = json!({"project": name, "name": name});
    ok(&admin, "CreateNetwork", row).await;
    ok(&admin, "CreateFirewall", json!({"project": name, "name": name, "spec": {"ports": ["22"]}}))
        .await;
    let spec =
        json!({"template": v1::VmSpec { image: name.to_owned(), ..spec() }, "target": "load=1"});
    ok(&admin, "CreateVmGroup", json!({"project": name, "name": name, "spec": spec})).await;
    let credential = lab.credential(name, "operator", name).await.outcome.unwrap();
    [created.object, image, created.operation, credential.object]
}

pub fn methods() -> Vec<MethodDescriptor> {
    let pool = DescriptorPool::decode(proto::DESCRIPTORS).unwrap();
    let services = pool.services().filter(|service| service.package_name() == "novacron.v1");
    services.flat_map(|service| service.methods().collect::<Vec<_>>()).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn no_call_reveals_objects_of_another_project() {
    let lab = Lab::start_with_networks(2, 2).await;
    lab.await_voters(2).await;
    let other_ids = populate_project(&lab, OTHER_PROJECT).await;
    populate_project(&lab, OWN_PROJECT).await;
    let (admin, quotas) = (lab.client(), json!({OTHER_PROJECT: 2, OWN_PROJECT: 2}));
    let pool = json!({"name": "office", "first": "198.51.100.1", "last": "198.51.100.9", "quotas": quotas});
    ok(&admin, "SetAddressPool", pool).await;
    for name in [OTHER_PROJECT, OWN_PROJECT] {
        ok(&admin, "CreateAddress", json!({"project": name, "name": name, "pool": "office"})).await;
    }
    let unused_ids = [(); 4].map(|()| uuid::Uuid::new_v4().to_string());
    // Pairs of an existing and a missing target: the other project by name, its objects' names in the own project, and
    // its objects' ids in the own project.
    let pairs = [
        [Target::named(OTHER_PROJECT, OTHER_PROJECT), Target::named(UNUSED_NAME, UNUSED_NAME)],
        [Target::named(OWN_PROJECT, OTHER_PROJECT), Target::named(OWN_PROJECT, UNUSED_NAME)],
        [other_ids.clone(), unused_ids].map(|objects| Target { project: OWN_PROJECT, objects }),
    ];
    let secrets: Vec<&str> = other_ids.iter().map(String::as_str).chain([OTHER_PROJECT]).collect();
    let mut callers = Vec::new();
    for role in ["viewer", "operator", "admin"] {
        let (client, bearer) =
            lab.client_in(OWN_PROJECT, role, &format!("{OWN_PROJECT}-{role}")).await;
        callers.push(Caller { role: role.to_owned(), client, bearer });
    }
    // Watches never end, so they are tested separately below.
    let methods: Vec<_> = methods().into_iter().filter(|method| method.name() != "Watch").collect();
    let all = methods.iter().flat_map(|method| callers.iter().map(move |caller| (method, caller)));
    let all = all.flat_map(|(method, caller)| pairs.iter().map(move |pair| (method, caller, pair)));
    let checks = stream::iter(all)
        .map(|(method, caller, pair)| caller.assert_hidden(&lab, method, pair, &secrets));
    let count: usize = checks.buffer_unordered(16).collect::<Vec<_>>().await.into_iter().sum();
    println!("{count} responses to {} calls leak nothing", methods.len());
    requests_reach_their_objects(&lab, &methods, &pairs[0]).await;
    watch_leaks_nothing(&lab, &callers[0], &secrets).await;
    for path in ["/metrics", "/v1/prometheus/sd?of=vms"] {
        let (_, text) = rest_as(&lab, &callers[2].bearer, Method::GET, path, None).await;
        // `/metrics` needs no credential from loopback, and a cluster role from elsewhere. Like those of costs, the
        // metrics of groups name their projects.
        let text = text.as_str().map_or_else(|| text.to_string(), str::to_owned);
        let text: String = text.lines().filter(|it| !it.starts_with("novacron_vm_group")).collect();
        assert!(!secrets.iter().any(|secret| text.contains(secret)), "{path}: {text}");
    }
    lab.cluster.stop().await;
}

/// Checks that the same requests find the objects for a cluster admin. So it is the project that hides them, not a
/// mistake in the requests.
async fn requests_reach_their_objects(
    lab: &Lab,
    methods: &[MethodDescriptor],
    [existing, missing]: &[Target; 2],
) {
    let bearer = lab.cluster.access.bearer.clone();
    let admin = Caller { role: "admin".to_owned(), client: lab.client(), bearer };
    let mut reached = BTreeSet::new();
    for method in methods {
        // These have no dry run.
        let name = method.name();
        if [
            "TransferLeader",
            "BackUp",
            "AttachConsole",
            "AttachScreen",
            "AttachSsh",
            "AttachMigration",
        ]
        .contains(&name)
        {
            continue;
        }
        let found = admin.responses(lab, method, existing).await;
        let expected = admin.responses(lab, method, missing).await;
        let mut both = found.iter().zip(&expected);
        if both.any(|(found, expected)| !is_same((existing, found), (missing, expected))) {
            reached.insert(method.name());
        }
    }
    for name in [
        "GetVm",
        "UpdateVm",
        "RenameVm",
        "RebuildVm",
        "GetVmDefaults",
        "CheckGuestAccess",
        "RunGuestCommand",
        "ReadGuestFile",
        "WriteGuestFile",
        "StopVm",
        "DeleteVm",
        "UndeleteVm",
        "PurgeVm",
        "RenameVolume",
        "UndeleteVolume",
        "PurgeVolume",
        "CreateBackup",
        "MigrateVm",
        "GetConsoleLog",
        "GetPicture",
        "CreateTicket",
        "GetVmMetrics",
        "GetVmForecast",
        "GetImage",
        "GetLock",
        "GetProject",
        "ListCosts",
        "ListAdvice",
        "ListSavings",
        "CreateVm",
        "AcquireLock",
        "RevokeCredential",
        "MakeChanges",
        "GetNetwork",
        "UpdateNetwork",
        "DeleteNetwork",
        "JoinNetworks",
        "LeaveNetwork",
        "PreviewNatConversion",
        "ConvertNat",
        "ExplainConnection",
        "GetFirewall",
        "UpdateFirewall",
        "DeleteFirewall",
        "ScheduleVm",
        "ProtectVm",
        "CreateVmGroup",
        "GetVmGroup",
        "UpdateVmGroup",
        "ScaleVmGroup",
        "PauseVmGroup",
        "ResumeVmGroup",
        "PostVmGroupLoad",
        "ExplainVmGroup",
        "GetVmGroupHistory",
        "DeleteVmGroup",
        "GetAddress",
        "UpdateAddress",
        "DeleteAddress",
    ] {
        assert!(reached.contains(name), "{name} does not reach its object: {reached:?}");
    }
}

/// A project's watch gets its own events and no trace of other projects.
async fn watch_leaks_nothing(lab: &Lab, viewer: &Caller, secrets: &[&str]) {
    let admin = lab.client();
    let since_revision = admin.new_mutation().await.unwrap().unwrap().since_revision;
    delete_vm(&admin, OTHER_PROJECT).await;
    let again = vm(&admin, OTHER_PROJECT).await;
    delete_vm(&admin, OTHER_PROJECT).await;
    delete_vm(&admin, OWN_PROJECT).await;
    let mut secrets = secrets.to_vec();
    secrets.extend([again.object.as_str(), again.operation.as_str()]);
    // The same holds for a cluster admin who watches one project.
    for (client, project) in [(&viewer.client, ""), (&admin, OWN_PROJECT)] {
        let project = project.to_owned();
        let request = v1::WatchRequest { since_revision, project, ..Default::default() };
        let mut watch = client.watch(request);
        loop {
            let event = tokio::time::timeout(LIMIT, watch.next()).await;
            let event = event.unwrap().unwrap();
            let text = format!("{event:?}");
            assert!(!secrets.iter().any(|secret| text.contains(secret)), "{text}");
            if event.changes.iter().any(|change| change.kind == "vm" && change.deleted) {
                break;
            }
        }
    }
}
