//! Requests that name an object wherever they can.

use prost_reflect::{Kind, MessageDescriptor, OneofDescriptor};
use serde_json::{Map, Value, json};

use crate::call::Answer;

/// What requests name.
#[derive(Clone, Debug)]
pub(super) struct Target {
    pub(super) project: &'static str,
    /// The VM, image, operation and credential that are named, in this order.
    pub(super) objects: [String; 4],
}

impl Target {
    pub(super) fn named(project: &'static str, name: &str) -> Target {
        Target { project, objects: [name; 4].map(str::to_owned) }
    }

    /// What a field of a request holds; nothing where that does not matter. A field that is not known here has to be
    /// added: else nobody would notice what its call gives away.
    fn value(&self, field: &str) -> Option<Value> {
        let [vm, image, operation, credential] = &self.objects;
        let text = |text: &str| Some(text.into());
        match field {
            "project" => text(self.project),
            "vm" => text(vm),
            "image" => text(image),
            "operation" => text(operation),
            "credential" => text(credential),
            "name" | "lock" | "rule" | "volume" | "snapshot" | "alert_rule"
            | "migration_policy" | "silence" | "host" | "node" | "orphan" | "provider"
            | "token" | "setting" | "pool" | "issuer" | "user" | "domain" => text(vm),
            // Who looks for it finds nothing.
            "q" => text(vm),
            "role" => text("viewer"),
            "to" => text("console"),
            "action" => text("stop"),
            "vms" => text(vm),
            "owner" => text("somebody"),
            "ttl_ms" => text("60000"),
            "vcpus" => Some(1.into()),
            "memory_mib" => Some(64.into()),
            "timeout_ms" | "size_mib" => Some(1.into()),
            // Looks, amounts and rules for them.
            "abandon"
            | "accept_losses"
            | "api_address"
            | "apart_from"
            | "author"
            | "bandwidth_mib_per_second"
            | "bridges"
            | "bytes_max"
            | "by"
            | "called"
            | "class"
            | "client_id"
            | "client_secret"
            | "cmdline"
            | "code"
            | "connections"
            | "counts"
            | "cpu"
            | "credentials"
            | "data"
            | "deadline_ms"
            | "deadline_ms_per_gib"
            | "delete_with_vm"
            | "deletion_protection"
            | "disks"
            | "discard_secrets"
            | "disk_bus"
            | "disk_mib"
            | "dollar_micros"
            | "downtime_ms"
            | "end_guest"
            | "endpoint"
            | "etag"
            | "failover"
            | "failover_after"
            | "failover_priority"
            | "fence"
            | "files"
            | "filter"
            | "firmware"
            | "for_ms"
            | "force"
            | "freshness"
            | "from"
            | "group"
            | "groups_claim"
            | "holder"
            | "host_labels"
            | "hosts"
            | "id"
            | "isolated"
            | "kind"
            | "kinds"
            | "labels"
            | "limit"
            | "machine"
            | "must_freeze"
            | "near"
            | "network_config"
            | "never_slow_down"
            | "nics"
            | "of"
            | "offers"
            | "offset"
            | "operations"
            | "origin"
            | "scopes"
            | "state"
            | "ticket"
            | "url"
            | "page"
            | "percent"
            | "peer_address"
            | "placement"
            | "pools"
            | "price_max_micros_per_hour"
            | "price_micros_per_hour"
            | "priority"
            | "profile"
            | "proof"
            | "protocol_max"
            | "query"
            | "quota"
            | "reason"
            | "recovery_key"
            | "region"
            | "regions"
            | "remove"
            | "rent"
            | "replaces"
            | "root_disk_mib"
            | "rounds_max"
            | "run_policy"
            | "scoring"
            | "secret"
            | "set"
            | "severity"
            | "sha256"
            | "signal"
            | "signing_request"
            | "since"
            | "since_revision"
            | "since_seconds"
            | "size_bytes"
            | "stalled_downtime_ms"
            | "step_seconds"
            | "stopped"
            | "store_id"
            | "summary"
            | "test"
            | "tpm"
            | "ttl_seconds"
            | "until"
            | "upload"
            | "user_data"
            | "user_data_bytes"
            | "value"
            | "vcpus_max"
            | "wait_ms"
            | "wall_ms"
            | "when_silent"
            | "within_ms" => None,
            unknown => panic!("say what requests are to hold in the field {unknown}"),
        }
    }

    /// A message that names it wherever it can name something. Changes are only tried.
    pub(super) fn message(&self, of: &MessageDescriptor) -> Value {
        let mut fields = Map::new();
        for field in of.fields() {
            let is_choice = field.containing_oneof().is_some_and(|one| !one.is_synthetic());
            let value = match (field.name(), field.kind()) {
                _ if is_choice => None,
                // Whoever names a host or a pool is refused for that alone.
                ("host", _) if of.name() == "VmSpec" => None,
                ("pool", _) if of.name() != "GetPoolRequest" => None,
                ("mutation", _) => Some(json!({"validateOnly": true})),
                ("spec" | "policy" | "rule" | "what" | "vms", Kind::Message(of)) => {
                    Some(self.message(&of))
                }
                (name, _) => self.value(name),
            };
            let value = value.map(|value| if field.is_list() { json!([value]) } else { value });
            fields.extend(value.map(|value| (field.json_name().to_owned(), value)));
        }
        Value::Object(fields)
    }

    /// The messages of a stream: one for each choice that there is.
    pub(super) fn messages(&self, of: &MessageDescriptor) -> Vec<Value> {
        let is_choice = |one: OneofDescriptor| !one.is_synthetic();
        let choices = of.fields().filter(|field| field.containing_oneof().is_some_and(is_choice));
        let choices = choices.enumerate().filter_map(|(id, field)| {
            let Kind::Message(of) = field.kind() else { return None };
            let mut message = json!({"id": id.to_string()});
            message[field.json_name()] = self.message(&of);
            Some(message)
        });
        let choices: Vec<Value> = choices.collect();
        if choices.is_empty() { vec![self.message(of)] } else { choices }
    }

    /// An answer without what the request itself has named.
    pub(super) fn without_echo(&self, answer: &Answer) -> String {
        let mut text = match answer {
            Answer::Done(answer) => answer.to_string(),
            Answer::Refused { code, reason, message, fields } => {
                format!("{code} {reason} {message} {fields:?}")
            }
        };
        for named in self.objects.iter().map(String::as_str).chain([self.project]) {
            text = text.replace(named, "…");
        }
        text
    }
}
