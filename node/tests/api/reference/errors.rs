//! docs/reference/errors.md lists every stable reason, with its codes, its meaning and its remedy.

use std::{collections::BTreeMap, fmt::Write, path::Path};

use domain::rejected::{Reason, Rejected};
use http::StatusCode;
use rest_over_grpc::handling;
use tonic::{Code, Status};

use super::check_part;

/// Reasons that come from the responding node, not from the state machine.
/// Columns: reason, gRPC code, meaning, remedy.
const NODE_REASONS: [(&str, Code, &str, &str); 24] = [
    (
        "COMPACTED",
        Code::OutOfRange,
        "The watch starts at a revision whose events are no longer kept.",
        "List again, and watch from the revision of the list.",
    ),
    (
        "DEVICE_IN_USE",
        Code::FailedPrecondition,
        "A VM has the device, or it is being cleaned.",
        "Take it from the VM first, or wait.",
    ),
    (
        "GUEST_REFUSED",
        Code::FailedPrecondition,
        "The guest could not read or write the file.",
        "The message has the guest's reason. Check the path, and the free space.",
    ),
    (
        "HOLDER_UNREACHABLE",
        Code::Unavailable,
        "The node that has the image's files cannot be reached.",
        "Try again when it is back, or upload the files to another node.",
    ),
    (
        "HOST_SILENT",
        Code::DeadlineExceeded,
        "The host did not answer in time.",
        "Try again. `novacron host probe` checks the host's driver.",
    ),
    (
        "HOST_UNREACHABLE",
        Code::FailedPrecondition,
        "The host, its node or its driver cannot be reached, or the driver failed.",
        "Read the message; `novacron host list` shows whether the host is lost.",
    ),
    (
        "IMAGE_NOT_UPLOADED",
        Code::FailedPrecondition,
        "The disk of the image is not at the provider.",
        "The message says why, and what to do. Then repeat the call: what is there already is not uploaded again.",
    ),
    (
        "ISSUER_UNREACHABLE",
        Code::FailedPrecondition,
        "The identity provider did not answer this node as expected, so nobody can sign in there.",
        "The message says what happened. Check the provider, and that the node can connect to it. Other credentials work.",
    ),
    (
        "NODE_BUSY",
        Code::ResourceExhausted,
        "This node has as many uploads, streams of changes or watches open as it takes, or as one project may have.",
        "End one, try again later, or use another node. [Limits](limits.md#the-api) has the numbers.",
    ),
    (
        "NOT_FRESH",
        Code::Unavailable,
        "This node cannot tell whether its data is current, because it reaches no quorum.",
        "Try another node. `novacron cluster status` shows which ones are missing; `--stale` lists what one node knows.",
    ),
    (
        "NOT_RUNNING",
        Code::FailedPrecondition,
        "The VM has no guest on its host at the moment.",
        "Start the VM, or wait until it has started.",
    ),
    (
        "NO_BACKUP_READER",
        Code::FailedPrecondition,
        "No host can read the files of a backup now.",
        "The message has each node's reason. Install `guestfish` and `libguestfs-xfs` on a host, or wait until one has 1 GiB free.",
    ),
    (
        "BACKUP_UNREADABLE",
        Code::FailedPrecondition,
        "A file in a backup cannot be read.",
        "The message says why. Try another store with `--from`, or attach the disks with `backup restore --attach-to`.",
    ),
    (
        "NO_DECISION",
        Code::Unavailable,
        "The cluster has no leader or no quorum. Nothing was changed.",
        "Try again. If it persists, bring unreachable nodes back; `novacron cluster status` shows them.",
    ),
    (
        "NO_GUEST_ACCESS",
        Code::FailedPrecondition,
        "The VM's host reaches neither agents nor SSH servers: it is at a provider, or its driver cannot.",
        "Connect to the guest's address with SSH. The CLI does that by itself.",
    ),
    (
        "NO_GUEST_AGENT",
        Code::FailedPrecondition,
        "The guest's agent is missing, does not respond, or cannot run commands.",
        "Install and start `qemu-guest-agent` in the guest, or [use SSH](../vms/guest-access.md).",
    ),
    (
        "AUDIT_FAILED",
        Code::Unavailable,
        "The node cannot write an access to its audit trail, and so refuses it.",
        "Free some space on its data disk. Emergency access works meanwhile.",
    ),
    (
        "NO_GUEST_SSH",
        Code::FailedPrecondition,
        "The guest has not accepted a connection to port 22, or is only on private networks.",
        "Wait until it has booted, or install `openssh-server` in it. [Guest access](../vms/guest-access.md#ssh) has more.",
    ),
    (
        "ORPHAN_RUNS",
        Code::FailedPrecondition,
        "The guest of the orphaned disks is still running.",
        "End it first, or delete the disks with `end_guest`.",
    ),
    (
        "OTHER_HISTORY",
        Code::OutOfRange,
        "The revision is from before the cluster was recovered or restored.",
        "List again, and watch from the revision of the list.",
    ),
    (
        "OUTCOME_UNKNOWN",
        Code::DeadlineExceeded,
        "The change was not confirmed in time. It may or may not have been made.",
        "Repeat the request with the same request_id: it takes effect once.",
    ),
    (
        "PROVIDER_UNREACHABLE",
        Code::FailedPrecondition,
        "The provider did not answer this node as expected, so its credentials could not be tried.",
        "The message says what happened. Check the endpoint and the region, and that the node can connect to them.",
    ),
    (
        "RATE_LIMITED",
        Code::ResourceExhausted,
        "Too many requests come from this address, or with the credentials of one project.",
        "Wait for the time that the message names. `requests_per_second` in `[api]` sets the limit.",
    ),
    (
        "STORE_UNREACHABLE",
        Code::FailedPrecondition,
        "This node could not open or create the repository of a backup store.",
        "The message says what happened. Check the address and the credentials, and that the node has `novacron-backup`.",
    ),
];

/// Reasons for REST requests that fail before they reach a method.
/// Columns: reason, HTTP status, meaning, remedy.
const REST_REASONS: [(&str, StatusCode, &str, &str); 3] = [
    (
        "MALFORMED",
        StatusCode::BAD_REQUEST,
        "The body is not JSON, or not the message that the method takes.",
        "Compare it with the [message](api.md#messages). The error lists the fields that exist.",
    ),
    (
        "NO_SUCH_PATH",
        StatusCode::NOT_FOUND,
        "No method has this path and verb.",
        "Look it up in the [API](api.md).",
    ),
    (
        "TOO_SLOW",
        StatusCode::REQUEST_TIMEOUT,
        "The body of the request did not arrive within 10 s.",
        "Send it again over a better connection.",
    ),
];

#[test]
fn every_reason_is_documented() {
    let mut rows = BTreeMap::new();
    for reason in Reason::ALL {
        let code = novacron::api::refusal(Rejected::new(*reason, "")).code();
        rows.insert(reason.code(), row(code, reason.meaning(), reason.remedy()));
    }
    for (reason, code, meaning, remedy) in NODE_REASONS {
        rows.insert(reason, row(code, meaning, remedy));
    }
    for (reason, status, meaning, remedy) in REST_REASONS {
        rows.insert(reason, format!("{} | – | – | {meaning} | {remedy}", status.as_u16()));
    }
    for reason in reasons_in_source() {
        assert!(rows.contains_key(&*reason), "{reason} has no meaning and no remedy here");
    }
    let mut table =
        "| reason | REST | gRPC | exit code | meaning | what to do |\n|---|---|---|---|---|---|\n"
            .to_owned();
    for (reason, row) in rows {
        writeln!(table, "| `{reason}` | {row} |").unwrap();
    }
    check_part("reference/errors.md", &table);
}

/// A table row: the REST status, gRPC code and CLI exit code, then the texts.
fn row(code: Code, meaning: &str, remedy: &str) -> String {
    let name = handling::Code::from_i32(code as i32).unwrap();
    // REST returns 410 for this code, to distinguish it from a bad request; see node/src/api/rest.rs.
    let status = if code == Code::OutOfRange { StatusCode::GONE } else { name.to_http_status() };
    let refused = client::Error::Refused(Box::new(Status::new(code, "")));
    let exit = cli::exit_code(&refused.into());
    format!("{} | `{name}` | {exit} | {meaning} | {remedy}", status.as_u16())
}

/// The reasons that appear as string literals in the API's source.
fn reasons_in_source() -> Vec<String> {
    let sources = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/api");
    let mut found = Vec::new();
    for file in std::fs::read_dir(sources).unwrap().map(|entry| entry.unwrap().path()) {
        // `measure.rs` has the names of gRPC codes, which look like reasons.
        if file.is_dir() || file.ends_with("measure.rs") {
            continue;
        }
        let source = std::fs::read_to_string(file).unwrap();
        let texts = source.split('"').filter(|text| {
            text.len() > 4 && text.bytes().all(|byte| byte.is_ascii_uppercase() || byte == b'_')
        });
        let is_cargo_variable = |text: &&str| text.starts_with("CARGO_") || *text == "OUT_DIR";
        found.extend(texts.filter(|text| !is_cargo_variable(text)).map(str::to_owned));
    }
    assert!(found.len() > 10, "{found:?}");
    found
}
