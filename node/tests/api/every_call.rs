//! Every call with an HTTP annotation gets identical responses over gRPC and REST.
//!
//! The test also checks that no annotated method is left out, and that each refuses a caller with too low a role.
//! The cluster runs in this process, with simulated hosts that have networks and no driver failures. The table
//! creates the project `both` with the VM `web`, and names missing objects `none`. The simulator provides the pool
//! `shared` and the foreign VM `legacy`.

use std::collections::BTreeSet;

use client::{Client, v1};
use eventually::{LIMIT, Wait};
use http::StatusCode;
use novacron::dev::Access;
use prost_reflect::{DescriptorPool, MethodDescriptor};
use serde_json::{Value, json};
use tonic::Code;

use crate::{
    call::{Call, Reply},
    harness::{Lab, client},
    openapi,
    transports::watch,
};

/// The first revision of the first epoch, which every cluster has.
const FIRST_REVISION: &str = "281474976710657";

/// Each call's name, message and expected REST status, ordered so that each finds its objects. `$operation`,
/// `$credential`, `$bearer`, `$token` and `$fence` stand for the latest values that earlier calls returned.
fn calls() -> Vec<(&'static str, Value, u16)> {
    let vm = || json!({"project": "both", "vm": "web"});
    let volume = || json!({"project": "both", "volume": "data"});
    let snapshot = || json!({"project": "both", "vm": "web", "snapshot": "one"});
    let policy = |policy: Value| json!({"migrationPolicy": "careful", "policy": policy});
    let backup = || json!({"project": "both", "backup": "web"});
    let deleted = || json!({"project": "both", "deletedVm": "web"});
    let schedule = |policy: Value| json!({"backupPolicy": "daily", "policy": policy});
    let rule = |rule: Value| json!({"alertRule": "mine", "rule": rule});
    let silence = |what: Value| json!({"silence": "quiet", "what": what});
    let provider = |name: &str, kind: &str| {
        json!({"name": name, "kind": kind, "regions": ["every-call"], "credentials": "c2VjcmV0",
            "vcpusMax": 4, "priceMaxMicrosPerHour": "1000000"})
    };
    let spec = |memory_mib: u32| json!({"vcpus": 1, "memoryMib": memory_mib, "image": "tiny"});
    let network = || json!({"project": "both", "network": "lab"});
    let pair = |other: &str| json!({"project": "both", "network": "lab", "other": {"name": other}});
    let firewall = || json!({"project": "both", "firewall": "db"});
    let group = || json!({"project": "both", "vmGroup": "jobs"});
    let group_spec = |max: u32| json!({"template": spec(64), "max": max, "target": "load=5"});
    let address = || json!({"project": "both", "address": "www"});
    let range = |last: &str| json!({"name": "office", "first": "198.51.100.1", "last": last});
    vec![
        ("GetVersion", json!({}), 200),
        // Before any VM runs.
        ("ListHostUse", json!({}), 200),
        ("CreateProject", json!({"name": "both"}), 200),
        ("CreateProject", json!({"name": "both"}), 409),
        ("CreateProject", json!({"name": "../both"}), 400),
        ("ListProjects", json!({}), 200),
        ("GetProject", json!({"project": "both"}), 200),
        ("GetProject", json!({"project": "none"}), 404),
        ("UpdateProject", json!({"project": "both", "quota": {"vms": "5"}}), 200),
        ("UpdateProject", json!({"project": "both", "quota": {}, "etag": "1"}), 409),
        ("UpdateProject", json!({"project": "both", "offers": {"pools": ["a/b"]}}), 400),
        ("UpdateProject", json!({"project": "none"}), 404),
        ("CreateImage", json!({"name": "tiny"}), 200),
        // "YWJj" is "abc" in base64, so the first piece completes the upload.
        ("UploadImagePiece", json!({"upload": "a", "sizeBytes": "3", "data": "YWJj"}), 200),
        ("UploadImagePiece", json!({"upload": "a", "offset": "3", "data": "YWJj"}), 404),
        ("UploadImagePiece", json!({"upload": "a", "data": "YWJj"}), 400),
        ("GetImage", json!({"image": "tiny"}), 200),
        ("GetImage", json!({"image": "none"}), 404),
        ("ListImages", json!({"page": {"pageSize": 1}}), 200),
        ("ListImages", json!({"page": {"pageToken": "bad"}}), 400),
        ("CreateVm", json!({"project": "both", "name": "web", "spec": spec(64)}), 200),
        ("CreateVm", json!({"project": "both", "name": "bad", "spec": spec(0)}), 400),
        ("CreateVm", json!({"project": "none", "name": "web", "spec": spec(64)}), 404),
        ("GetOperation", json!({"operation": "$operation"}), 200),
        ("GetOperation", json!({"operation": "none"}), 400),
        ("WaitOperation", json!({"operation": "$operation", "timeoutMs": 1}), 200),
        // The operation is done already, so these four are refused.
        ("CancelOperation", json!({"operation": "$operation"}), 400),
        ("RetryOperation", json!({"operation": "$operation"}), 400),
        ("ResumeOperation", json!({"operation": "$operation"}), 400),
        ("AbandonOperation", json!({"operation": "$operation"}), 400),
        ("ProbeHosts", json!({"hosts": ["host-0001"]}), 200),
        ("ProbeHosts", json!({"hosts": ["none"]}), 404),
        ("ProbeHosts", json!({"class": "migrations"}), 400),
        ("ListQueues", json!({}), 200),
        ("ListOperations", json!({"page": {"filter": "project=both"}}), 200),
        ("GetVm", vm(), 200),
        ("ExplainVm", vm(), 200),
        ("ListVms", json!({"project": "both"}), 200),
        ("ListVms", json!({"project": "-", "query": "WEB", "counts": true}), 200),
        ("Search", json!({"q": "We"}), 200),
        ("Search", json!({"q": "EB", "anywhere": true}), 200),
        ("Search", json!({}), 400),
        ("GetVmDefaults", json!({"project": "both"}), 200),
        ("GetVmDefaults", json!({"project": "none"}), 404),
        ("RenameVm", json!({"project": "both", "name": "web", "newName": "www"}), 200),
        ("RenameVm", json!({"project": "both", "name": "www", "newName": "W W"}), 400),
        ("RenameVm", json!({"project": "both", "name": "www", "newName": "web"}), 200),
        ("ListVms", json!({"project": "none", "page": {"strict": true}}), 404),
        ("PlanVms", json!({"vms": [{"project": "both", "name": "db", "spec": spec(64)}]}), 200),
        (
            "PlanChanges",
            json!({"calls": [{"method": "GetVm", "request": "{\"vm\": \"none\"}"}]}),
            200,
        ),
        ("PlanChanges", json!({"calls": [{"method": "ListVms"}]}), 400),
        ("ListVms", json!({"project": "both", "page": {"orderBy": "colour"}}), 400),
        ("GetVmUsage", vm(), 200),
        ("GetConsoleLog", vm(), 200),
        ("CheckGuestAccess", vm(), 200),
        ("RunGuestCommand", json!({"project": "both", "vm": "web", "command": ["true"]}), 200),
        ("RunGuestCommand", json!({"project": "both", "vm": "none", "command": ["true"]}), 404),
        ("ReadGuestFile", json!({"project": "both", "vm": "web", "path": "/etc/hostname"}), 200),
        (
            "WriteGuestFile",
            json!({"project": "both", "vm": "web", "path": "/x", "name": "x", "step": "commit"}),
            200,
        ),
        // Simulated guests have no screen.
        ("GetPicture", vm(), 400),
        ("CreateTicket", json!({"project": "both", "vm": "web", "to": "moon"}), 400),
        ("ActOnVms", json!({"project": "both", "action": "pause", "vms": ["web"]}), 200),
        ("ActOnVms", json!({"project": "both", "action": "resume", "filter": "name=web"}), 200),
        ("ActOnVms", json!({"project": "both", "action": "stop", "filter": "name=none"}), 400),
        ("ActOnVms", json!({"project": "both", "action": "dance", "vms": ["web"]}), 400),
        ("PauseVm", vm(), 200),
        ("ResumeVm", vm(), 200),
        ("SuspendVm", json!({"project": "both", "vm": "none"}), 404),
        ("DiscardVmMemory", vm(), 200),
        ("MoveVm", json!({"project": "both", "vm": "web", "toProject": "default"}), 400),
        ("RebootVm", vm(), 200),
        ("MigrateVm", vm(), 200),
        ("MigrateVm", json!({"project": "both", "vm": "web", "host": "none"}), 404),
        ("EstimateMigration", json!({"project": "both", "vm": "web", "host": "cloud:none"}), 404),
        ("GetMigrationScript", vm(), 400),
        ("MoveVmDisks", json!({"project": "both", "vm": "web", "pool": "shared"}), 200),
        ("MoveVmDisks", json!({"project": "both", "vm": "web", "pool": "none"}), 400),
        ("MoveVmDisks", vm(), 200),
        ("StopVm", json!({"project": "both", "vm": "web", "force": true}), 200),
        ("UpdateVm", json!({"project": "both", "vm": "web", "spec": spec(96)}), 200),
        ("UpdateVm", json!({"project": "both", "vm": "web", "spec": spec(96), "etag": "1"}), 409),
        // It has no CD.
        ("RescueVm", vm(), 400),
        ("StartVm", vm(), 200),
        ("CreateNetwork", json!({"project": "both", "name": "lab"}), 200),
        ("CreateNetwork", json!({"project": "both", "name": "lab"}), 409),
        ("CreateNetwork", json!({"project": "both", "name": "dmz", "prefix": "10.77.0.0/24"}), 200),
        (
            "UpdateNetwork",
            json!({"project": "both", "network": "lab", "routed": ["10.78.0.0/24"]}),
            200,
        ),
        ("JoinNetworks", pair("dmz"), 200),
        ("JoinNetworks", pair("none"), 404),
        ("GetNetwork", network(), 200),
        ("ListNetworks", json!({"project": "-", "page": {"filter": "kind=routed"}}), 200),
        ("LeaveNetwork", pair("dmz"), 200),
        ("DeleteNetwork", network(), 200),
        ("DeleteNetwork", network(), 404),
        ("DeleteNetwork", json!({"project": "both", "network": "dmz"}), 200),
        ("PreviewNatConversion", json!({"project": "both"}), 200),
        ("ConvertNat", json!({"project": "both"}), 200),
        (
            "ExplainConnection",
            json!({"project": "both", "vm": "web", "from": "192.0.2.7", "port": "53/udp"}),
            200,
        ),
        ("ExplainConnection", json!({"project": "both", "vm": "web", "from": "none"}), 404),
        (
            "CreateFirewall",
            json!({"project": "both", "name": "db", "spec": {"ports": ["5432"]}}),
            200,
        ),
        ("UpdateFirewall", json!({"project": "both", "firewall": "db", "spec": {"from": {}}}), 200),
        ("GetFirewall", firewall(), 200),
        ("ListFirewalls", json!({"project": "both"}), 200),
        ("DeleteFirewall", firewall(), 200),
        ("PlanVmGroup", json!({"project": "both", "name": "jobs", "spec": group_spec(2)}), 200),
        ("CreateVmGroup", json!({"project": "both", "name": "jobs", "spec": group_spec(2)}), 200),
        ("CreateVmGroup", json!({"project": "both", "name": "jobs", "spec": group_spec(2)}), 409),
        (
            "UpdateVmGroup",
            json!({"project": "both", "vmGroup": "jobs", "spec": group_spec(3)}),
            200,
        ),
        ("ScaleVmGroup", json!({"project": "both", "vmGroup": "jobs", "count": 0}), 200),
        ("PauseVmGroup", group(), 200),
        ("ResumeVmGroup", group(), 200),
        ("PostVmGroupLoad", json!({"project": "both", "vmGroup": "jobs", "load": 2.5}), 200),
        ("PostVmGroupLoad", group(), 400),
        ("GetVmGroup", group(), 200),
        ("ListVmGroups", json!({"project": "-"}), 200),
        ("ExplainVmGroup", group(), 200),
        ("GetVmGroupHistory", group(), 200),
        ("DeleteVmGroup", group(), 200),
        ("GetVmGroup", group(), 404),
        ("ProtectVm", vm(), 400),
        ("ScheduleVm", vm(), 200),
        ("SetAddressPool", range("198.51.100.9"), 200),
        ("SetAddressPool", range("9"), 400),
        ("GetAddressPool", json!({"name": "office"}), 200),
        ("GetAddressPool", json!({"name": "none"}), 404),
        ("CreateAddress", json!({"project": "both", "name": "www", "pool": "office"}), 200),
        ("UpdateAddress", address(), 200),
        ("GetAddress", address(), 200),
        ("ListAddresses", json!({"project": "both"}), 200),
        ("ListAddressPools", json!({}), 200),
        ("DeleteAddressPool", json!({"name": "office"}), 400),
        ("DeleteAddress", address(), 200),
        ("DeleteAddressPool", json!({"name": "office"}), 200),
        ("CreateVolume", json!({"project": "both", "name": "data", "sizeMib": 9}), 200),
        ("CreateVolume", json!({"project": "both", "name": "data", "sizeMib": 9}), 409),
        ("CreateVolume", json!({"project": "both", "name": "none", "sizeMib": 0}), 400),
        ("GetVolume", volume(), 200),
        ("GetVolume", json!({"project": "both", "volume": "none"}), 404),
        ("ListVolumes", json!({"project": "both", "page": {"filter": "state=available"}}), 200),
        ("AttachVolume", json!({"project": "both", "volume": "data", "vm": "web"}), 200),
        // An attached volume cannot be deleted, and no volume can shrink.
        ("DeleteVolume", volume(), 400),
        ("UpdateVolume", json!({"project": "both", "volume": "data", "sizeMib": 8}), 400),
        ("UpdateVolume", json!({"project": "both", "volume": "data", "sizeMib": 12}), 200),
        ("RenameVolume", json!({"project": "both", "volume": "data", "newName": "logs"}), 200),
        ("RenameVolume", json!({"project": "both", "volume": "logs", "newName": "L L"}), 400),
        ("RenameVolume", json!({"project": "both", "volume": "logs", "newName": "data"}), 200),
        ("CreateSnapshot", json!({"project": "both", "vm": "web", "name": "one"}), 200),
        ("CreateSnapshot", json!({"project": "both", "vm": "web", "name": "one"}), 409),
        ("GetSnapshot", snapshot(), 200),
        ("ReadSnapshot", json!({"project": "both", "vm": "web", "snapshot": "none"}), 404),
        ("ListSnapshots", json!({"project": "both", "vm": "-"}), 200),
        ("ListSnapshots", json!({"project": "-", "vm": "-"}), 200),
        ("RollBackVm", snapshot(), 200),
        ("DeleteSnapshot", snapshot(), 200),
        ("GetSnapshot", snapshot(), 404),
        ("RebuildVm", json!({"project": "both", "name": "web", "image": "none"}), 404),
        ("RebuildVm", json!({"project": "both", "name": "web", "userData": ""}), 200),
        ("DetachVolume", volume(), 200),
        ("DetachVolume", volume(), 200),
        ("MoveVolume", json!({"project": "both", "volume": "data", "pool": "shared"}), 200),
        ("MoveVolume", json!({"project": "both", "volume": "data", "pool": "none"}), 400),
        // This cluster has no `novacron-backup`, and so no store. `backups.rs` tests with one.
        ("CreateBackup", vm(), 400),
        ("ListBackups", json!({"project": "-", "vm": "web"}), 200),
        ("ListBackupStatuses", json!({"project": "both"}), 200),
        ("GetBackup", backup(), 404),
        ("RestoreBackup", json!({"project": "both", "backup": "web", "inPlace": true}), 404),
        ("TestBackup", backup(), 404),
        ("ProtectBackup", backup(), 404),
        ("DeleteBackup", backup(), 404),
        ("SetBackupPolicy", schedule(json!({"labels": {"a": "b"}, "hours": "22:00-06:00"})), 200),
        ("SetBackupPolicy", schedule(json!({"hours": "at night"})), 400),
        ("SetBackupPolicy", schedule(json!({"timeZone": "Moon/Tycho"})), 400),
        ("SetBackupPolicy", schedule(json!({"keep": {"days": 70_000}})), 400),
        ("SetBackupPolicy", schedule(json!({"store": "none"})), 400),
        ("SetBackupPolicy", json!({"backupPolicy": "daily"}), 400),
        ("SetBackupPolicy", schedule(json!({"replica": true, "keep": {"last": 1}})), 400),
        ("ListReplicas", json!({"project": "both"}), 200),
        ("GetReplica", vm(), 404),
        ("UpdateReplica", vm(), 400),
        ("AcceptReplica", vm(), 400),
        ("ActivateVm", vm(), 400),
        ("SetStandby", json!({"project": "both", "spec": {"to": "muc"}}), 404),
        ("GetStandby", json!({"project": "both"}), 404),
        ("ListStandbys", json!({}), 200),
        ("DeleteStandby", json!({"project": "both"}), 404),
        ("RehearseStandby", json!({"project": "both"}), 404),
        ("FailOverStandby", json!({"project": "both", "sourceIsOff": true}), 404),
        ("SwitchOverStandby", json!({"project": "both"}), 404),
        ("CancelStandby", json!({"project": "both"}), 404),
        ("ConfirmStandby", json!({"project": "both"}), 404),
        ("SendPlan", json!({"project": "both", "plan": "{}"}), 400),
        ("GetIncomingVm", vm(), 200),
        ("CheckTerms", json!({"project": "both"}), 200),
        ("SendOrder", json!({"project": "both", "vm": "web", "order": "\"cancel\""}), 400),
        ("WriteBlocks", json!({"project": "both", "vm": "web", "part": "nothing"}), 400),
        ("GetBackupPolicy", json!({"backupPolicy": "daily"}), 200),
        ("ListBackupPolicies", json!({}), 200),
        ("DeleteBackupPolicy", json!({"backupPolicy": "daily"}), 200),
        ("GetBackupPolicy", json!({"backupPolicy": "daily"}), 404),
        ("CreateStore", json!({"name": "nas", "url": "nas", "secret": {"password": "p"}}), 400),
        ("ListStores", json!({}), 200),
        ("GetStore", json!({"store": "none"}), 404),
        ("UpdateStore", json!({"store": "none", "appendOnly": true}), 404),
        ("ConfirmStore", json!({"store": "none"}), 404),
        ("AcceptStoreLoss", json!({"store": "none"}), 404),
        ("AssignStoreBackups", json!({"store": "none", "toProject": "both"}), 404),
        ("RunStoreJob", json!({"store": "none", "job": "scan"}), 404),
        ("RunStoreJob", json!({"store": "none", "job": "sweep"}), 400),
        ("DeleteStore", json!({"store": "none"}), 404),
        // The VM still uses the image.
        ("DeleteImage", json!({"image": "tiny"}), 400),
        ("DeleteVm", vm(), 200),
        ("DeleteVm", vm(), 404),
        ("ListDeletedVms", json!({"project": "both"}), 200),
        ("UndeleteVm", deleted(), 200),
        ("UndeleteVm", deleted(), 404),
        ("DeleteVm", vm(), 200),
        ("PurgeVm", deleted(), 200),
        ("PurgeVm", deleted(), 404),
        ("DeleteImage", json!({"image": "tiny"}), 200),
        ("DeleteVolume", volume(), 200),
        ("ListDeletedVolumes", json!({"project": "both"}), 200),
        ("UndeleteVolume", volume(), 200),
        ("UndeleteVolume", volume(), 404),
        ("DeleteVolume", volume(), 200),
        ("PurgeVolume", volume(), 200),
        ("PurgeVolume", volume(), 404),
        ("DeleteProject", json!({"project": "both"}), 200),
        (
            "AcquireLock",
            json!({"project": "default", "lock": "l", "owner": "me", "ttlMs": "60000"}),
            200,
        ),
        (
            "AcquireLock",
            json!({"project": "default", "lock": "l", "owner": "me", "ttlMs": "60000"}),
            400,
        ),
        ("GetLock", json!({"project": "default", "lock": "l"}), 200),
        ("ListLocks", json!({"project": "default"}), 200),
        ("RenewLock", json!({"project": "default", "lock": "l", "fence": "$fence"}), 200),
        ("ReleaseLock", json!({"project": "default", "lock": "l", "fence": "$fence"}), 200),
        ("RenewLock", json!({"project": "default", "lock": "l", "fence": "$fence"}), 409),
        ("SetMigrationPolicy", policy(json!({"labels": {"tier": "gold"}, "connections": 4})), 200),
        ("SetMigrationPolicy", policy(json!({"connections": 400})), 400),
        ("SetMigrationPolicy", json!({"migrationPolicy": "careful"}), 400),
        ("SetMigrationPolicy", policy(json!({"whenSilent": "panic"})), 400),
        ("SetMigrationPolicy", policy(json!({"project": "none"})), 404),
        ("GetMigrationPolicy", json!({"migrationPolicy": "careful"}), 200),
        ("GetMigrationPolicy", json!({"migrationPolicy": "none"}), 404),
        ("ListMigrationPolicies", json!({}), 200),
        ("DeleteMigrationPolicy", json!({"migrationPolicy": "careful"}), 200),
        ("DeleteMigrationPolicy", json!({"migrationPolicy": "careful"}), 404),
        ("SetAlertRule", rule(json!({"signal": "host-up", "test": "below", "value": "1"})), 200),
        ("SetAlertRule", rule(json!({"signal": "moon", "test": "absent"})), 400),
        ("SetAlertRule", rule(json!({"signal": "host-up", "test": "odd"})), 400),
        ("SetAlertRule", rule(json!({"signal": "host-up", "test": "rises", "value": "1"})), 400),
        ("SetAlertRule", json!({"alertRule": "mine"}), 400),
        ("GetAlertRule", json!({"alertRule": "mine"}), 200),
        ("GetAlertRule", json!({"alertRule": "none"}), 404),
        ("ListAlertRules", json!({}), 200),
        ("ListAlerts", json!({"page": {"filter": "state=firing"}}), 200),
        ("AcknowledgeAlert", json!({"rule": "mine", "name": "host-0001"}), 404),
        ("SetSilence", silence(json!({"rule": "mine", "until": "2099-01-01T00:00:00Z"})), 400),
        ("SetSilence", silence(json!({"until": "soon", "reason": "new disks"})), 400),
        ("ListSilences", json!({}), 200),
        ("GetSilence", json!({"silence": "none"}), 404),
        // This cluster has no receivers. `receivers.rs` tests with some.
        ("TestReceivers", json!({}), 404),
        (
            "CreateReceiver",
            json!({"name": "hook", "kind": "webhook", "url": "http://127.0.0.1:1"}),
            200,
        ),
        ("CreateReceiver", json!({"name": "other", "kind": "pigeon"}), 400),
        ("UpdateReceiver", json!({"receiver": "hook", "minSeverity": "critical"}), 200),
        ("GetReceiver", json!({"receiver": "hook"}), 200),
        ("ListReceivers", json!({}), 200),
        ("DeleteReceiver", json!({"receiver": "hook"}), 200),
        ("DeleteReceiver", json!({"receiver": "hook"}), 404),
        ("DeleteSilence", json!({"silence": "none"}), 404),
        ("DeleteAlertRule", json!({"alertRule": "mine"}), 200),
        ("DeleteAlertRule", json!({"alertRule": "mine"}), 404),
        ("ListSettings", json!({}), 200),
        ("SetSetting", json!({"setting": "voters-max", "value": "3"}), 200),
        ("SetSetting", json!({"setting": "voters-max", "value": "1000"}), 400),
        ("GetSetting", json!({"setting": "voters-max"}), 200),
        ("CreateCredential", json!({"name": "ci", "role": "viewer"}), 400),
        ("CreateCredential", json!({"name": "ci", "role": "viewer", "project": "-"}), 200),
        ("CreateCredential", json!({"name": "ci2", "role": "king"}), 400),
        ("ListCredentials", json!({}), 200),
        ("GetCredential", json!({"credential": "$credential"}), 200),
        ("CheckCredential", json!({"credential": "$credential", "call": "Vms/StopVm"}), 200),
        ("CheckCredential", json!({"credential": "$credential", "call": "Stop"}), 400),
        ("ListAuditRecords", json!({"call": "CreateProject", "limit": 1}), 200),
        ("ListAuditHeads", json!({}), 200),
        ("ReadAuditChain", json!({"chain": "changes", "after": "1000000"}), 200),
        ("PlanMaintenance", json!({"options": {"manual": true}}), 200),
        ("StartMaintenance", json!({"options": {"hosts": ["none"]}}), 404),
        ("GetMaintenance", json!({}), 200),
        ("GetAuthority", json!({}), 200),
        ("ConfirmAuthority", json!({}), 409),
        ("StartCluster", json!({}), 404),
        ("CreateSession", json!({"secret": "$bearer"}), 200),
        ("CreateSession", json!({"secret": "no"}), 401),
        ("AcceptInvitation", json!({"invitation": "no"}), 401),
        ("GetSession", json!({}), 200),
        ("CreateSessionCode", json!({}), 200),
        // The request has a bearer credential, not a session.
        ("DeleteSession", json!({}), 404),
        ("RevokeCredential", json!({"credential": "$credential"}), 200),
        ("CreateEmergencyCredential", json!({"proof": "x"}), 401),
        // A closed port.
        ("CreateIssuer", json!({"name": "corp", "url": "http://127.0.0.1:1"}), 400),
        ("CreateIssuer", json!({"name": "corp", "url": "http://id.example"}), 400),
        ("GetIssuer", json!({"issuer": "none"}), 404),
        ("ListIssuers", json!({}), 200),
        ("UpdateIssuer", json!({"issuer": "none"}), 404),
        ("DeleteIssuer", json!({"issuer": "none"}), 404),
        (
            "AddMember",
            json!({"issuer": "none", "user": "7", "role": "viewer", "project": "-"}),
            404,
        ),
        ("AddMember", json!({"issuer": "none", "role": "viewer"}), 400),
        ("ListMembers", json!({}), 200),
        ("GetMember", json!({"issuer": "none", "group": "team"}), 404),
        ("RemoveMember", json!({"issuer": "none", "group": "team"}), 404),
        ("ListSignIns", json!({}), 200),
        ("BeginSignIn", json!({"issuer": "none", "origin": "https://n1:7400"}), 404),
        ("BeginSignIn", json!({"issuer": "none", "origin": "http://n1:7400"}), 400),
        ("FinishSignIn", json!({"code": "x", "state": "y"}), 401),
        ("BeginDeviceSignIn", json!({"issuer": "none"}), 404),
        ("FinishDeviceSignIn", json!({"ticket": "x"}), 401),
        ("CreateToken", json!({"node": "n9"}), 200),
        ("ListTokens", json!({}), 200),
        ("RevokeToken", json!({"token": "$token"}), 200),
        ("GetDataKey", json!({}), 200),
        ("UnlockSecrets", json!({"recoveryKey": "no"}), 400),
        ("CreateDataKey", json!({}), 200),
        ("CreateDataKey", json!({}), 409),
        ("UnlockSecrets", json!({"recoveryKey": "no"}), 400),
        ("CreateDataKey", json!({"replaces": 1}), 200),
        ("GetDataKey", json!({}), 200),
        ("CreateProvider", provider("sim", "simulator"), 200),
        ("CreateProvider", provider("same", "simulator"), 409),
        ("CreateProvider", provider("other", "moon"), 400),
        ("GetProvider", json!({"provider": "sim"}), 200),
        ("ListProviders", json!({}), 200),
        ("ListOffers", json!({"provider": "sim", "region": "none"}), 404),
        ("UploadImage", json!({"provider": "sim", "region": "every-call", "image": "none"}), 404),
        ("UpdateProvider", json!({"provider": "sim", "vcpusMax": 8}), 200),
        ("MapImage", json!({"provider": "sim", "region": "every-call", "image": "none"}), 404),
        ("GetMappedImage", json!({"provider": "sim", "region": "none", "image": "tiny"}), 404),
        ("AdjustPrices", json!({"provider": "sim", "percent": -12}), 200),
        ("AdjustPrices", json!({"provider": "sim", "percent": -100}), 400),
        ("SetPrice", json!({"provider": "sim", "region": "none", "machine": "m"}), 200),
        (
            "SetPrice",
            json!({"provider": "sim", "region": "none", "machine": "m", "priceMicrosPerHour": "5"}),
            400,
        ),
        ("SetExtraPrice", json!({"provider": "sim", "extra": "egress", "micros": "0"}), 200),
        ("SetExtraPrice", json!({"provider": "sim", "extra": "coffee"}), 400),
        ("UpdateProvider", json!({"provider": "sim", "budget": {"budgetMicros": "9000000"}}), 200),
        // No host has a price yet, so the amounts do not grow between two reads.
        ("ListCosts", json!({"by": "provider", "days": true}), 200),
        ("ListCosts", json!({"month": "2026-13"}), 400),
        ("ListCosts", json!({"project": "none"}), 404),
        // The tests in advice/ make these calls with advice that exists.
        ("RefreshAdvice", json!({}), 200),
        ("ListAdvice", json!({"all": true}), 200),
        ("ListAdvice", json!({"project": "none"}), 404),
        ("GetAdvice", json!({"advice": "99"}), 404),
        ("ApplyAdvice", json!({"advice": "99"}), 404),
        ("ApplyAdvice", json!({"advice": "99", "when": "soon"}), 400),
        ("DismissAdvice", json!({"advice": "99"}), 404),
        ("UndoAdvice", json!({"advice": "99"}), 404),
        ("ListSavings", json!({}), 200),
        ("SetCommitment", json!({"provider": "sim", "region": "none", "family": "m"}), 400),
        ("ListCommitments", json!({}), 200),
        ("GetCommitment", json!({"provider": "sim", "region": "none", "family": "m"}), 404),
        ("DeleteCommitment", json!({"provider": "sim", "region": "none", "family": "m"}), 404),
        ("SetPowerPrice", json!({"microsPerKwh": "300000"}), 200),
        ("SetPowerPrice", json!({"microsPerKwh": "300000000"}), 400),
        ("SetHostPrices", json!({"hosts": ["host-0001"], "watts": 350}), 200),
        ("SetHostPrices", json!({"hosts": ["none"], "watts": 350}), 404),
        ("ListHostPrices", json!({}), 200),
        ("ComparePrices", json!({"vcpus": 1, "memoryMib": 1024}), 200),
        ("ComparePrices", json!({}), 400),
        ("SetTerritory", json!({"territory": "dach", "add": ["de", "AT", "ch"]}), 200),
        ("SetTerritory", json!({"territory": "dach", "add": ["uk"]}), 400),
        ("ListTerritories", json!({}), 200),
        ("GetTerritory", json!({"territory": "dach"}), 200),
        ("DeleteTerritory", json!({"territory": "dach"}), 200),
        ("DeleteTerritory", json!({"territory": "dach"}), 404),
        ("SetLocation", json!({"location": "office", "ms": {"host-0001": 2}}), 200),
        ("SetLocation", json!({"location": "office", "at": "north"}), 400),
        ("ListLocations", json!({}), 200),
        ("GetLocation", json!({"location": "office"}), 200),
        ("DeleteLocation", json!({"location": "office"}), 200),
        ("DeleteLocation", json!({"location": "office"}), 404),
        ("GetCurrency", json!({}), 200),
        ("SetCurrency", json!({"code": "eur", "dollarMicros": "920000"}), 400),
        ("SetCurrency", json!({"code": "euro", "dollarMicros": "920000"}), 400),
        ("SetCurrency", json!({"code": "usd", "dollarMicros": "1000000"}), 200),
        ("ConfirmProvider", json!({"provider": "sim"}), 200),
        ("TrustProvider", json!({"provider": "sim", "hosts": true}), 200),
        ("RentHost", json!({"provider": "sim", "image": "tiny", "vcpus": 1, "memoryMib": 64}), 400),
        ("ListRentedHosts", json!({}), 200),
        ("GetRentedHost", json!({"host": "none"}), 404),
        ("KeepHost", json!({"host": "none"}), 404),
        ("ReturnHost", json!({"host": "host-0001"}), 404),
        ("ListRecoveries", json!({}), 200),
        ("GetRecovery", json!({"number": 1}), 404),
        ("PlanRecovery", json!({"options": {"store": "none"}}), 404),
        ("StartRecovery", json!({"options": {"store": "none"}}), 404),
        ("CancelRecovery", json!({"number": 1}), 404),
        ("DeleteProvider", json!({"provider": "sim"}), 200),
        ("GetProvider", json!({"provider": "sim"}), 404),
        ("GetHost", json!({"host": "host-0001"}), 200),
        ("GetHostMetrics", json!({"host": "host-0001", "stepSeconds": 600}), 200),
        ("GetHostMetrics", json!({"host": "host-0001", "stepSeconds": 7}), 400),
        ("GetHostMetrics", json!({"host": "none"}), 404),
        ("ExplainHost", json!({"host": "host-0001"}), 200),
        ("ExplainHost", json!({"host": "none"}), 404),
        ("GetVmForecast", json!({"project": "default", "vm": "none"}), 404),
        ("GetHostForecast", json!({"host": "host-0001"}), 200),
        ("GetHostForecast", json!({"host": "none"}), 404),
        ("GetCapacityForecast", json!({"addHosts": 1}), 200),
        ("GetCapacityForecast", json!({"likeHost": "none"}), 404),
        ("GetVmMetrics", json!({"project": "default", "vm": "none"}), 404),
        ("ListVmUse", json!({"project": "../both"}), 400),
        ("ListVmUse", json!({"orderBy": "colour"}), 400),
        ("GetUsageHistory", json!({"from": "1000", "until": "2000"}), 200),
        ("GetUsageHistory", json!({"from": "2000", "until": "1000"}), 400),
        ("GetUsageHistory", json!({"groupBy": "colour"}), 400),
        ("UpdateHost", json!({"host": "host-0001", "description": "under the stairs"}), 200),
        ("UpdateHost", json!({"host": "none", "description": ""}), 404),
        ("ListHosts", json!({"page": {"filter": "status=ready"}}), 200),
        ("ListForeignVms", json!({"host": "host-0001"}), 200),
        ("GetAdoptableVm", json!({"host": "host-0001", "domain": "legacy"}), 200),
        ("GetAdoptableVm", json!({"host": "host-0001", "domain": "none"}), 404),
        ("AdoptVm", json!({"host": "host-0001", "domain": "legacy"}), 400),
        ("AdoptVm", json!({"host": "host-0001", "domain": "legacy", "acceptLosses": true}), 200),
        // The adopted VM cannot migrate, and would block the drain below.
        ("DeleteVm", json!({"project": "default", "vm": "legacy"}), 200),
        ("ExamineHost", json!({"host": "host-0001"}), 200),
        ("ListHostDevices", json!({"host": "host-0001"}), 200),
        ("MarkDeviceCleaned", json!({"host": "host-0001", "address": "none"}), 404),
        ("ListOrphans", json!({"host": "host-0001"}), 200),
        ("ListOrphans", json!({"host": "none"}), 404),
        ("DeleteOrphan", json!({"host": "host-0001", "orphan": "none"}), 404),
        ("ListOrphanedDisks", json!({}), 200),
        ("AdoptOrphanedDisk", json!({"host": "host-0001", "orphan": "none", "name": "x"}), 404),
        ("DeleteOrphanedDisk", json!({"host": "host-0001", "orphan": "none"}), 404),
        ("ListPools", json!({"page": {"filter": "name=shared"}}), 200),
        ("GetPool", json!({"pool": "shared"}), 200),
        ("GetPool", json!({"pool": "none"}), 404),
        ("CreatePool", json!({"name": "fast", "location": "/mnt/fast"}), 200),
        ("CreatePool", json!({"name": "other", "location": "mnt"}), 400),
        ("UpdatePool", json!({"pool": "fast", "onlyHosts": ["host-0001"]}), 200),
        ("DeletePool", json!({"pool": "fast"}), 200),
        ("DeletePool", json!({"pool": "shared"}), 404),
        ("LabelHost", json!({"host": "host-0001", "set": {"rack": "a"}, "remove": ["disk"]}), 200),
        ("LabelHost", json!({"host": "host-0001", "set": {"rack": "a"}, "remove": ["rack"]}), 400),
        ("CordonHost", json!({"host": "host-0001"}), 200),
        ("PreviewDrain", json!({"host": "host-0001"}), 200),
        ("DrainHost", json!({"host": "host-0001"}), 200),
        ("UncordonHost", json!({"host": "host-0001"}), 200),
        ("RestoreHost", json!({"host": "host-0001"}), 200),
        ("RestoreHost", json!({"host": "none"}), 404),
        ("SleepHost", json!({"host": "host-0001"}), 400),
        ("WakeHost", json!({"host": "host-0001"}), 200),
        // The host is alive, so both are refused.
        ("ConfirmHostDead", json!({"host": "host-0001"}), 400),
        ("RemoveHost", json!({"host": "host-0001"}), 400),
        ("Join", json!({"secret": "no", "name": "n9", "storeId": "x"}), 400),
        ("ListEvents", json!({"sinceRevision": FIRST_REVISION, "limit": 5}), 200),
        // A revision of another epoch.
        ("ListEvents", json!({"sinceRevision": "1"}), 410),
        ("GetCluster", json!({}), 200),
        ("RotateAuthority", json!({"mutation": {"validateOnly": true}}), 200),
        ("ShutDownCluster", json!({"mutation": {"validateOnly": true}}), 200),
        ("TransferLeader", json!({"node": "n3"}), 200),
        ("MarkNodeFar", json!({"node": "n2", "far": {"projects": ["none"]}}), 400),
        ("MarkNodeFar", json!({"node": "none"}), 404),
        ("MarkNodeNear", json!({"node": "n2"}), 200),
        ("RemoveNode", json!({"node": "none"}), 404),
        ("RemoveNode", json!({"node": "n1"}), 200),
    ]
}

/// Calls that need no credential, because they reveal nothing or carry their own token.
const ANONYMOUS_CALLS: &[&str] = &[
    "GetVersion",
    "Join",
    "CreateSession",
    "AcceptInvitation",
    "CreateEmergencyCredential",
    "ListSignIns",
    "BeginSignIn",
    "FinishSignIn",
    "BeginDeviceSignIn",
    "FinishDeviceSignIn",
];
/// Calls that need the operator role.
const OPERATOR_CALLS: &[&str] = &[
    "CreateImage",
    "UploadImagePiece",
    "DeleteImage",
    "CreateVm",
    "AdoptVm",
    "UpdateVm",
    "RenameVm",
    "RebuildVm",
    "CheckGuestAccess",
    "RunGuestCommand",
    "ReadGuestFile",
    "WriteGuestFile",
    "TestReceivers",
    "DeleteVm",
    "PlanVms",
    "ActOnVms",
    "StartVm",
    "RescueVm",
    "StopVm",
    "RebootVm",
    "PauseVm",
    "SuspendVm",
    "DiscardVmMemory",
    "MoveVm",
    "CaptureImage",
    "BrowseBackup",
    "ReadBackupFile",
    "ResumeVm",
    "MigrateVm",
    "MoveVmDisks",
    "GetConsoleLog",
    "CreateVolume",
    "UpdateVolume",
    "RenameVolume",
    "DeleteVolume",
    "UndeleteVolume",
    "PurgeVolume",
    "AttachVolume",
    "DetachVolume",
    "MoveVolume",
    "CreateNetwork",
    "UpdateNetwork",
    "DeleteNetwork",
    "CreateFirewall",
    "UpdateFirewall",
    "DeleteFirewall",
    "ScheduleVm",
    "ProtectVm",
    "PlanVmGroup",
    "CreateVmGroup",
    "UpdateVmGroup",
    "ScaleVmGroup",
    "PauseVmGroup",
    "ResumeVmGroup",
    "PostVmGroupLoad",
    "DeleteVmGroup",
    "CreateAddress",
    "UpdateAddress",
    "DeleteAddress",
    "CreateSnapshot",
    "ReadSnapshot",
    "DeleteSnapshot",
    "RollBackVm",
    "CreateBackup",
    "RestoreBackup",
    "TestBackup",
    "ProtectBackup",
    "DeleteBackup",
    "UndeleteVm",
    "PurgeVm",
    "UpdateReplica",
    "AcceptReplica",
    "ActivateVm",
    "EstimateMigration",
    "GetMigrationScript",
    "SendOrder",
    "SetStandby",
    "DeleteStandby",
    "RehearseStandby",
    "FailOverStandby",
    "SwitchOverStandby",
    "CancelStandby",
    "ConfirmStandby",
    "SendPlan",
    "WriteBlocks",
    "GetPicture",
    "CreateTicket",
    "CancelOperation",
    "RetryOperation",
    "ResumeOperation",
    "AbandonOperation",
    "ProbeHosts",
    "RefreshAdvice",
    "ApplyAdvice",
    "DismissAdvice",
    "UndoAdvice",
    "AcquireLock",
    "RenewLock",
    "ReleaseLock",
    "AcknowledgeAlert",
    "SetSilence",
    "DeleteSilence",
];
/// Calls that need the admin role.
const ADMIN_CALLS: &[&str] = &[
    "CheckCredential",
    "ListAuditRecords",
    "ListAuditHeads",
    "ReadAuditChain",
    "StartMaintenance",
    "GetAuthority",
    "RotateAuthority",
    "ShutDownCluster",
    "StartCluster",
    "CreateProject",
    "UpdateProject",
    "DeleteProject",
    "JoinNetworks",
    "LeaveNetwork",
    "ConvertNat",
    "SetAddressPool",
    "DeleteAddressPool",
    "SetSetting",
    "CreateCredential",
    "ListCredentials",
    "GetCredential",
    "RevokeCredential",
    "CreateIssuer",
    "UpdateIssuer",
    "DeleteIssuer",
    "AddMember",
    "ListMembers",
    "GetMember",
    "RemoveMember",
    "GetDataKey",
    "CreateDataKey",
    "UnlockSecrets",
    "UploadImage",
    "CreateProvider",
    "UpdateProvider",
    "MapImage",
    "AdjustPrices",
    "SetPrice",
    "SetExtraPrice",
    "SetHostPrices",
    "SetPowerPrice",
    "SetCommitment",
    "DeleteCommitment",
    "SetTerritory",
    "DeleteTerritory",
    "SetLocation",
    "DeleteLocation",
    "SetCurrency",
    "ConfirmProvider",
    "TrustProvider",
    "RentHost",
    "KeepHost",
    "ReturnHost",
    "PlanRecovery",
    "StartRecovery",
    "CancelRecovery",
    "DeleteProvider",
    "CreateToken",
    "ListTokens",
    "RevokeToken",
    "SetAlertRule",
    "CreateReceiver",
    "UpdateReceiver",
    "DeleteReceiver",
    "CreatePool",
    "UpdatePool",
    "DeletePool",
    "DeleteAlertRule",
    "SetMigrationPolicy",
    "DeleteMigrationPolicy",
    "SetBackupPolicy",
    "DeleteBackupPolicy",
    "CreateStore",
    "UpdateStore",
    "ConfirmStore",
    "AcceptStoreLoss",
    "AssignStoreBackups",
    "RunStoreJob",
    "DeleteStore",
    "LabelHost",
    "UpdateHost",
    "CordonHost",
    "DrainHost",
    "UncordonHost",
    "RestoreHost",
    "SleepHost",
    "WakeHost",
    "ConfirmHostDead",
    "MarkDeviceCleaned",
    "DeleteOrphan",
    "AdoptOrphanedDisk",
    "DeleteOrphanedDisk",
    "RemoveHost",
    "TransferLeader",
    "MarkNodeFar",
    "MarkNodeNear",
    "RemoveNode",
];

/// Clients with less than the admin role.
struct Unprivileged {
    anonymous: Client,
    viewer: Client,
    operator: Client,
}

impl Unprivileged {
    async fn of(lab: &Lab) -> Unprivileged {
        let anonymous = Access { bearer: String::new(), ..lab.cluster.access.clone() };
        Unprivileged {
            anonymous: client(&anonymous),
            viewer: lab.client_as("viewer", "looker").await.0,
            operator: lab.client_as("operator", "doer").await.0,
        }
    }

    /// Whether the role just below the required one gets the expected error. Panics if the call succeeds.
    async fn are_refused(&self, name: &str, call: &Call, message: &Value) -> bool {
        let (caller, expected) = if ANONYMOUS_CALLS.contains(&name) {
            return true;
        } else if ADMIN_CALLS.contains(&name) {
            (&self.operator, Code::PermissionDenied)
        } else if OPERATOR_CALLS.contains(&name) {
            (&self.viewer, Code::PermissionDenied)
        } else {
            (&self.anonymous, Code::Unauthenticated)
        };
        match call.over_grpc(caller, message).await {
            Reply::Refused { code, .. } => code == i64::from(i32::from(expected)),
            Reply::Done(response) => panic!("{name} accepted an unauthorized caller: {response}"),
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn every_call_has_the_same_response_over_grpc_and_rest() {
    let pool = DescriptorPool::decode(proto::DESCRIPTORS).unwrap();
    let methods = pool.services().flat_map(|service| service.methods().collect::<Vec<_>>());
    let methods: Vec<_> = methods.filter(|method| !method.is_server_streaming()).collect();
    let lab = Lab::start_with_networks(3, 3).await;
    lab.await_voters(3).await;
    // gRPC uses the same node as REST, because some responses name the node.
    let mut access = lab.cluster.access.clone();
    access.endpoints = vec![access.endpoints[1].clone()];
    let unprivileged = Unprivileged::of(&lab).await;
    let client = client(&access);
    client.accept_losses(["all".to_owned()]);
    let mut refused = BTreeSet::new();
    let mut variables = json!({});
    let mut called = BTreeSet::new();
    for (name, message, expected) in calls() {
        let method = methods.iter().find(|method| method.name() == name).unwrap();
        let call = Call::from_method(method).unwrap();
        called.insert(name);
        let mut message: Value = substitute(message, &variables);
        let mutates = call.input.get_field_by_name("mutation").is_some();
        let validate_only = message["mutation"]["validateOnly"] == true;
        if mutates {
            // The same request id goes over both transports, so it takes effect once and both get its outcome.
            let mutation =
                v1::Mutation { validate_only, ..client.new_mutation().await.unwrap().unwrap() };
            message["mutation"] = serde_json::to_value(mutation).unwrap();
        }
        if unprivileged.are_refused(name, &call, &message).await {
            refused.insert(name);
        }
        let wait = Wait::start();
        let response = loop {
            let (status, by_rest) = call.over_rest(&lab, &access.bearer, &message).await;
            // A new leader counts a voter as reachable only after it has responded.
            let is_leader_new =
                matches!(&by_rest, Reply::Refused { reason, .. } if reason == "LAST_VOTER");
            if is_leader_new && status.as_u16() != expected {
                wait.pause(format!("{name} {message}: {by_rest:?}")).await;
                continue;
            }
            assert_eq!(status.as_u16(), expected, "{name} {message}: {by_rest:?}");
            // Check the schema afterwards: it is slow, and the data must not change between the two requests.
            let by_grpc = call.over_grpc(&client, &message).await;
            if let Reply::Done(response) = &by_rest {
                openapi::check(call.output.name(), response);
            }
            let original = by_rest.clone();
            // Both have one request id, so the second is a retry.
            let by_rest = if mutates && !validate_only { by_rest.as_retried() } else { by_rest };
            let (by_rest, by_grpc) = (by_rest.comparable(), by_grpc.comparable());
            if by_rest == by_grpc {
                break original;
            }
            // A read, a dry run or a refusal is repeated if the data changed between the two requests.
            let has_changed_nothing = !mutates || validate_only || !status.is_success();
            let difference = format!("{name} {message}\nREST: {by_rest:?}\ngRPC: {by_grpc:?}");
            assert!(has_changed_nothing, "{difference}");
            wait.pause(difference).await;
        };
        if let Reply::Done(response) = response {
            store_variables(&client, name, &response, &mut variables).await;
        }
    }
    let missing: Vec<&str> = methods
        .iter()
        .filter(|method| Call::from_method(method).is_some() && !called.contains(method.name()))
        .map(MethodDescriptor::name)
        .collect();
    assert!(missing.is_empty(), "not compared: {missing:?}");
    let unprotected: Vec<_> = called.difference(&refused).collect();
    assert!(unprotected.is_empty(), "unauthorized callers were not refused: {unprotected:?}");
    compare_watches(&lab, &client).await;
    println!("{} calls of {} methods had equal responses", calls().len(), called.len());
    lab.cluster.stop().await;
}

/// Compares the first messages of `Watch`, the only stream with a REST route, over both transports.
async fn compare_watches(lab: &Lab, client: &Client) {
    let path = format!("/v1/events:watch?sinceRevision={FIRST_REVISION}&kinds=project");
    let (status, body) = watch(lab, &path, 2).await;
    assert_eq!(status, StatusCode::OK);
    // The body is an unterminated JSON array.
    let by_rest: Vec<Value> =
        serde_json::from_str(&format!("{}]", body.as_str().unwrap())).unwrap();
    assert!(by_rest.len() >= 2, "a project was created and deleted: {body}");
    let since_revision = FIRST_REVISION.parse().unwrap();
    let kinds = vec!["project".to_owned()];
    let request = v1::WatchRequest { since_revision, kinds, ..Default::default() };
    let mut watch = client.watch(request);
    for message in by_rest.iter().filter(|message| message["event"].is_object()) {
        let event = watch.next().await.unwrap();
        assert_eq!(message["event"], serde_json::to_value(event).unwrap());
    }
}

fn substitute(message: Value, variables: &Value) -> Value {
    let mut text = message.to_string();
    for (key, value) in variables.as_object().unwrap() {
        text = text.replace(&format!("${key}"), value.as_str().unwrap());
    }
    serde_json::from_str(&text).unwrap()
}

/// Stores the values that later calls refer to, and waits for the call's operation.
async fn store_variables(client: &Client, name: &str, response: &Value, variables: &mut Value) {
    let outcome = if response["outcome"].is_object() { &response["outcome"] } else { response };
    let resource = match name {
        "CreateCredential" => "credential",
        "CreateToken" => "token",
        _ => "",
    };
    if !resource.is_empty() {
        variables[resource] = outcome["object"].clone();
    }
    if name == "CreateCredential" {
        variables["bearer"] = response["bearer"].clone();
    }
    if name == "AcquireLock" {
        variables["fence"] = response["fence"].clone();
    }
    let Some(operation) = outcome["operation"].as_str().filter(|id| !id.is_empty()) else { return };
    if outcome["revision"].is_string() {
        let ended = client.wait(operation, LIMIT, |_| ()).await;
        let ended: v1::Operation = ended.unwrap_or_else(|error| panic!("{name}: {error}"));
        assert_eq!(ended.status, "done", "{name}: {}", ended.message);
        variables["operation"] = ended.id.into();
    }
}
