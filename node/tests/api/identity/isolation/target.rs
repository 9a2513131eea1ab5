//! Builds requests that name a target object in every possible field.
//!
//! The isolation test sends each API method two such requests, one for another project's objects and one for missing
//! objects, and compares the responses. Other fields get valid values, so that the request reaches the lookup.

use prost_reflect::{FieldDescriptor, Kind, MessageDescriptor, OneofDescriptor};
use serde_json::{Map, Value, json};

use crate::call::Reply;

/// Text fields that name no object of a project.
const PLAIN_TEXTS: &str = "\
    accept_losses add api_address as_of at attested author bought_at by call called class client_id client_secret \
    cmdline code console_text copy_to cost_label countries cpu disk_bus endpoint extra failover failover_after filter \
    firmware group groups_claim holder hosts hours job kind kinds latency machine month \
    network_config of origin peer_address profile proof query reason recovery_key region regions \
    remove remove_labels run_policy scopes secret severity sha256 signal signing_request since \
    skip_disks state store_id summary test test_console_text ticket time_zone \
    unset until update_mask upload url user_data when_silent zone \
    description group_by method order_by parts receiver request \
    first from_prefixes ip ipv6 last port ports prefix publish routed \
    failure_domain health_check import_disks machine_type only os unattend schedule target when \
    bearer_token ca_pem min_severity only_hosts password disk filesystem invitation";

/// The project and objects that a request names.
#[derive(Clone, Debug)]
pub struct Target {
    pub(super) project: &'static str,
    /// The names or ids of the VM, image, operation and credential, in this order.
    pub(super) objects: [String; 4],
}

impl Target {
    pub fn named(project: &'static str, name: &str) -> Target {
        Target { project, objects: [name; 4].map(str::to_owned) }
    }

    /// Returns the value for a request field, or `None` to leave it out. Panics on an unknown text field: it might name
    /// an object, and the test would miss what its call reveals.
    fn value(&self, field: &FieldDescriptor) -> Option<Value> {
        let [vm, image, operation, credential] = &self.objects;
        let text = |text: &str| Some(text.into());
        match field.name() {
            "project" | "from_project" | "to_project" => text(self.project),
            "vm" => text(vm),
            "image" | "rebuilt_from" => text(image),
            // The target's image is neither a CD nor a disk. The state machine's any_guest.rs tests those of another project.
            "cdroms" | "disk_images" => None,
            "operation" => text(operation),
            "credential" => text(credential),
            "name" | "lock" | "rule" | "volume" | "snapshot" | "alert_rule"
            | "migration_policy" | "silence" | "host" | "node" | "orphan" | "provider"
            | "token" | "setting" | "pool" | "issuer" | "receiver" | "user" | "domain" => text(vm),
            "backup" | "backup_policy" | "deleted_vm" | "store" | "vm_group" | "like_host"
            | "witness" => text(vm),
            "network" | "firewall" | "address" | "from" if field.kind() == Kind::String => text(vm),
            // A search must not find it either.
            "q" | "object" => text(vm),
            "anywhere" | "before" => Some(true.into()),
            // Advice has numbers instead of names; advice/access.rs tests those of another project.
            "advice" if field.kind() == Kind::Uint64 => text("1"),
            "number" if field.parent_message().name().contains("Recovery") => text("1"),
            "region" | "family"
                if ["Commitment", "GetMappedImage"]
                    .iter()
                    .any(|it| field.parent_message().name().contains(it)) =>
            {
                text("m")
            }
            "plan" if field.kind() == Kind::String => text("{}"),
            "part" => text("root"),
            "chain" => text("changes"),
            "call" if field.parent_message().name() == "CheckCredentialRequest" => {
                text("Vms/GetVm")
            }
            "check" if field.kind() == Kind::String => text("agent"),
            "rehearsals" => text("sun 3-5"),
            "new_name" => text("renamed"),
            "order" => text("\"cancel\""),
            "command" => text("true"),
            "path" => text("/etc/hostname"),
            "step" => text("discard"),
            "territory" | "location" => text("europe"),
            "role" => text("viewer"),
            "to" if field.kind() == Kind::String => text("console"),
            "action" => text("stop"),
            "vms" if field.kind() == Kind::String => text(vm),
            "owner" => text("somebody"),
            "ttl_ms" => text("60000"),
            "vcpus" | "load" => Some(1.into()),
            "memory_mib" => Some(64.into()),
            "timeout_ms" | "size_mib" => Some(1.into()),
            _ if field.kind() != Kind::String => None,
            name if PLAIN_TEXTS.split(' ').any(|plain| plain == name) => None,
            unknown => panic!("give the field {unknown} a value here, or add it to PLAIN_TEXTS"),
        }
    }

    /// A message that names the target in every possible field. Changes are dry runs.
    pub(crate) fn message(&self, descriptor: &MessageDescriptor) -> Value {
        let mut fields = Map::new();
        for field in descriptor.fields() {
            let is_choice = field.containing_oneof().is_some_and(|one| !one.is_synthetic());
            let value = match (field.name(), field.kind()) {
                _ if is_choice => None,
                // A request that names a host or a pool would be refused for that reason alone.
                ("host", _) if descriptor.name() == "VmSpec" => None,
                ("pool", _)
                    if !["GetPoolRequest", "UpdatePoolRequest", "DeletePoolRequest"]
                        .contains(&descriptor.name()) =>
                {
                    None
                }
                ("mutation", _) => Some(json!({"validateOnly": true})),
                (
                    "spec" | "template" | "policy" | "rule" | "what" | "vms" | "other",
                    Kind::Message(descriptor),
                ) => Some(self.message(&descriptor)),
                _ => self.value(&field),
            };
            let value = value.map(|value| if field.is_list() { json!([value]) } else { value });
            fields.extend(value.map(|value| (field.json_name().to_owned(), value)));
        }
        Value::Object(fields)
    }

    /// The messages for a stream: one for each variant of the `oneof`.
    pub(super) fn messages(&self, descriptor: &MessageDescriptor) -> Vec<Value> {
        let is_choice = |one: OneofDescriptor| !one.is_synthetic();
        let choices =
            descriptor.fields().filter(|field| field.containing_oneof().is_some_and(is_choice));
        let choices = choices.enumerate().filter_map(|(id, field)| {
            let Kind::Message(descriptor) = field.kind() else { return None };
            let mut message = json!({"id": id.to_string()});
            message[field.json_name()] = self.message(&descriptor);
            Some(message)
        });
        let choices: Vec<Value> = choices.collect();
        if choices.is_empty() { vec![self.message(descriptor)] } else { choices }
    }

    /// The response as text, with the names from the request masked.
    pub(super) fn mask_names(&self, response: &Reply) -> String {
        let mut text = match response {
            Reply::Done(response) => response.to_string(),
            Reply::Refused { code, reason, message, fields } => {
                format!("{code} {reason} {message} {fields:?}")
            }
        };
        for named in self.objects.iter().map(String::as_str).chain([self.project]) {
            text = text.replace(named, "…");
        }
        text
    }
}
