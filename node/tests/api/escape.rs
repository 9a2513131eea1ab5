//! Project isolation. For every call and role, the names and ids of another project's objects get the same response as
//! those of missing objects.

mod target;

use std::{collections::BTreeSet, time::Duration};

use client::{Client, v1};
use futures_util::{StreamExt, stream};
use http::Method;
use prost_reflect::{DescriptorPool, DynamicMessage, MethodDescriptor, SerializeOptions};
use serde_json::Value;
use tonic::Status;
use v1::{locks_client::LocksClient, projects_client::ProjectsClient, vms_client::VmsClient};

use crate::{
    call::{Answer, Call, Dynamic},
    faces::rest_as,
    harness::{Lab, done, spec},
};
use target::Target;

/// The name of the other project and of all its objects.
const THEIRS: &str = "xenon";
/// A name that no object has.
const NOBODYS: &str = "argon";
/// The callers' project.
const OURS: &str = "blue";

struct Caller {
    who: String,
    client: Client,
    bearer: String,
}

impl Caller {
    /// Makes the call over each transport that applies, and returns all responses.
    async fn answers(&self, lab: &Lab, method: &MethodDescriptor, target: &Target) -> Vec<Answer> {
        let streams = method.is_client_streaming() || method.is_server_streaming();
        match Call::read(method).filter(|_| !streams) {
            Some(call) => {
                let message = target.message(&call.input);
                let mut answers = vec![call.by_grpc(&self.client, &message).await];
                // gRPC and REST share their handlers, so REST is tested only where the path names another project.
                if target.project != OURS {
                    answers.push(call.by_rest(lab, &self.bearer, &message).await.1);
                }
                answers
            }
            None => self.by_stream(method, target).await,
        }
    }

    /// Checks that responses about an existing object reveal no more than those about a missing one. Returns their
    /// number.
    async fn finds_nothing(
        &self,
        lab: &Lab,
        method: &MethodDescriptor,
        [real, missing]: &[Target; 2],
        secrets: &[&str],
    ) -> usize {
        let what = format!("{} by {} of {real:?}", method.name(), self.who);
        let found = self.answers(lab, method, real).await;
        let expected = self.answers(lab, method, missing).await;
        assert_eq!(found.len(), expected.len(), "{what}");
        for (found, expected) in found.iter().zip(&expected) {
            let same = is_same((real, found), (missing, expected));
            assert!(same, "{what}: {found:?}, but a missing object gets {expected:?}");
            let text = real.without_echo(found);
            let told: Vec<_> = secrets.iter().filter(|secret| text.contains(**secret)).collect();
            assert!(told.is_empty(), "{what} leaks {told:?}: {text}");
        }
        found.len()
    }

    async fn by_stream(&self, method: &MethodDescriptor, target: &Target) -> Vec<Answer> {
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
        let codec = Dynamic(method.output());
        let answers = match grpc.streaming(request, path.parse().unwrap(), codec).await {
            Ok(answers) => answers.into_inner().take(count).collect().await,
            Err(status) => vec![Err(status)],
        };
        let mut answers: Vec<Answer> = answers.into_iter().map(understood).collect();
        // Responses arrive in the order in which the changes are applied.
        answers.sort_by_key(|answer| match answer {
            Answer::Done(answer) => answer["id"].as_str().unwrap_or_default().to_owned(),
            Answer::Refused { .. } => String::new(),
        });
        answers
    }
}

fn understood(answer: Result<DynamicMessage, Status>) -> Answer {
    match answer {
        Ok(answer) => {
            let options = SerializeOptions::new();
            let json = answer.serialize_with_options(serde_json::value::Serializer, &options);
            let mut json: Value = json.unwrap();
            // The details only repeat the message.
            if let Some(refusal) = json["refusal"].as_object_mut() {
                refusal.remove("details");
            }
            Answer::Done(json)
        }
        Err(status) => Answer::Refused {
            code: status.code() as i64,
            reason: String::new(),
            message: status.message().to_owned(),
            fields: Vec::new(),
        },
    }
}

/// Whether the responses to two different names are equivalent. The content of successful ones is checked separately,
/// for leaked names and ids.
fn is_same(one: (&Target, &Answer), other: (&Target, &Answer)) -> bool {
    match (one.1, other.1) {
        (Answer::Done(a), Answer::Done(b)) => a["refusal"].is_null() == b["refusal"].is_null(),
        _ => one.0.without_echo(one.1) == other.0.without_echo(other.1),
    }
}

pub async fn project(client: &Client, name: &str) {
    let request = v1::CreateProjectRequest {
        mutation: client.mutation().await.unwrap(),
        name: name.to_owned(),
    };
    let made = client.call(request, async |channel, request| {
        ProjectsClient::new(channel).create_project(request).await
    });
    client.note(made.await.unwrap().revision);
}

/// Creates a VM in a project. The VM and its image have the project's name.
pub async fn vm(client: &Client, project: &str) -> v1::Outcome {
    let request = v1::CreateVmRequest {
        mutation: client.mutation().await.unwrap(),
        project: project.to_owned(),
        name: project.to_owned(),
        spec: Some(v1::VmSpec { image: project.to_owned(), ..spec() }),
        stopped: false,
        from: None,
    };
    let made = client
        .call(request, async |channel, request| VmsClient::new(channel).create_vm(request).await);
    let made = made.await.unwrap();
    done(client, &made).await;
    made
}

pub async fn delete_vm(client: &Client, project: &str) {
    let request = v1::DeleteVmRequest {
        mutation: client.mutation().await.unwrap(),
        project: project.to_owned(),
        vm: project.to_owned(),
        etag: 0,
    };
    let gone = client
        .call(request, async |channel, request| VmsClient::new(channel).delete_vm(request).await);
    done(client, &gone.await.unwrap()).await;
}

/// Creates a project with one of each object. Returns the ids of its VM, image, operation and credential.
async fn fill(lab: &Lab, name: &str) -> [String; 4] {
    let admin = lab.client();
    project(&admin, name).await;
    let image = lab.image_in(name, name).await;
    let made = vm(&admin, name).await;
    let lock = v1::AcquireLockRequest {
        mutation: admin.mutation().await.unwrap(),
        project: name.to_owned(),
        lock: name.to_owned(),
        owner: name.to_owned(),
        ttl_ms: 3_600_000,
        wait_ms: 0,
    };
    let held = admin
        .call(lock, async |channel, request| LocksClient::new(channel).acquire_lock(request).await);
    held.await.unwrap();
    let credential = lab.credential(name, "operator", name).await.outcome.unwrap();
    [made.object, image, made.operation, credential.object]
}

fn methods() -> Vec<MethodDescriptor> {
    let pool = DescriptorPool::decode(proto::DESCRIPTORS).unwrap();
    let services = pool.services().filter(|service| service.package_name() == "novacron.v1");
    services.flat_map(|service| service.methods().collect::<Vec<_>>()).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn no_call_reveals_objects_of_another_project() {
    let lab = Lab::start(2, 2, 0).await;
    lab.await_voters(2).await;
    let theirs = fill(&lab, THEIRS).await;
    fill(&lab, OURS).await;
    let nobodys = [(); 4].map(|()| uuid::Uuid::new_v4().to_string());
    let pairs = [
        [Target::named(THEIRS, THEIRS), Target::named(NOBODYS, NOBODYS)],
        [Target::named(OURS, THEIRS), Target::named(OURS, NOBODYS)],
        [theirs.clone(), nobodys].map(|objects| Target { project: OURS, objects }),
    ];
    let secrets: Vec<&str> = theirs.iter().map(String::as_str).chain([THEIRS]).collect();
    let mut callers = Vec::new();
    for role in ["viewer", "operator", "admin"] {
        let (client, bearer) = lab.client_in(OURS, role, &format!("{OURS}-{role}")).await;
        callers.push(Caller { who: role.to_owned(), client, bearer });
    }
    // Watches never end, so they are tested separately below.
    let methods: Vec<_> = methods().into_iter().filter(|method| method.name() != "Watch").collect();
    let all = methods.iter().flat_map(|method| callers.iter().map(move |caller| (method, caller)));
    let all = all.flat_map(|(method, caller)| pairs.iter().map(move |pair| (method, caller, pair)));
    let tried = stream::iter(all)
        .map(|(method, caller, pair)| caller.finds_nothing(&lab, method, pair, &secrets));
    let count: usize = tried.buffer_unordered(16).collect::<Vec<_>>().await.into_iter().sum();
    println!("{count} responses to {} calls leak nothing", methods.len());
    requests_reach_their_objects(&lab, &methods, &pairs[0]).await;
    watch_tells_nothing(&lab, &callers[0], &secrets).await;
    for path in ["/metrics", "/v1/prometheus/sd?of=vms"] {
        let (_, text) = rest_as(&lab, &callers[2].bearer, Method::GET, path, None).await;
        let text = text.to_string();
        assert!(!secrets.iter().any(|secret| text.contains(secret)), "{path}: {text}");
    }
    lab.cluster.stop().await;
}

/// Checks that the same requests find the objects for a cluster admin. So it is the project that hides them, not a
/// mistake in the requests.
async fn requests_reach_their_objects(
    lab: &Lab,
    methods: &[MethodDescriptor],
    [real, missing]: &[Target; 2],
) {
    let bearer = lab.cluster.access.bearer.clone();
    let admin = Caller { who: "admin".to_owned(), client: lab.client(), bearer };
    let mut reached = BTreeSet::new();
    for method in methods {
        // These have no dry run.
        if ["TransferLeader", "BackUp", "AttachConsole", "AttachScreen"].contains(&method.name()) {
            continue;
        }
        let found = admin.answers(lab, method, real).await;
        let expected = admin.answers(lab, method, missing).await;
        let mut both = found.iter().zip(&expected);
        if both.any(|(found, expected)| !is_same((real, found), (missing, expected))) {
            reached.insert(method.name());
        }
    }
    for name in [
        "GetVm",
        "UpdateVm",
        "StopVm",
        "DeleteVm",
        "MigrateVm",
        "GetConsoleLog",
        "GetPicture",
        "CreateTicket",
        "GetVmMetrics",
        "GetImage",
        "GetLock",
        "GetProject",
        "CreateVm",
        "AcquireLock",
        "RevokeCredential",
        "MakeChanges",
    ] {
        assert!(reached.contains(name), "{name} does not reach its object: {reached:?}");
    }
}

/// A project's watch gets its own events and no trace of other projects.
async fn watch_tells_nothing(lab: &Lab, viewer: &Caller, secrets: &[&str]) {
    let admin = lab.client();
    let since_revision = admin.mutation().await.unwrap().unwrap().since_revision;
    delete_vm(&admin, THEIRS).await;
    let again = vm(&admin, THEIRS).await;
    delete_vm(&admin, THEIRS).await;
    delete_vm(&admin, OURS).await;
    let mut secrets = secrets.to_vec();
    secrets.extend([again.object.as_str(), again.operation.as_str()]);
    // The same holds for a cluster admin who watches one project.
    for (client, project) in [(&viewer.client, ""), (&admin, OURS)] {
        let project = project.to_owned();
        let request = v1::WatchRequest { since_revision, project, ..Default::default() };
        let mut watch = client.watch(request);
        loop {
            let event = tokio::time::timeout(Duration::from_secs(60), watch.next()).await;
            let event = event.unwrap().unwrap();
            let text = format!("{event:?}");
            assert!(!secrets.iter().any(|secret| text.contains(secret)), "{text}");
            if event.changes.iter().any(|change| change.kind == "vm" && change.deleted) {
                break;
            }
        }
    }
}
