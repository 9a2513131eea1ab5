//! Checks that the virtual hardware options of a spec are compatible.

use crate::{
    Feature, State, limit,
    rejected::Violation,
    released,
    vm::{Failover, Os, VmSpec},
};

pub(super) fn check(
    state: &State,
    spec: &VmSpec,
    old: Option<&VmSpec>,
    violations: &mut Vec<Violation>,
) {
    violations.extend(released::protocol7::sata_violation(state, spec));

    let mut report = |field: &str, message: &str| violations.push(Violation::new(field, message));
    if spec.has_local_tpm() && spec.failover == Failover::Restart {
        let message = "its state stays on the VM's host, so a restart elsewhere would lose its keys; use hardware \
                       version 2 or failover stay, or leave out the TPM";
        report("spec.tpm", message);
    }
    if spec.has_local_tpm() && old.is_some_and(|old| old.tpm && !old.has_local_tpm()) {
        report("spec.hardware_version", "cannot be lowered while the VM has a TPM");
    }
    let is_plain = |text: &str, marks: &str| {
        text.len() <= limit::CPU_MODEL_BYTES_MAX
            && text.chars().all(|it| it.is_ascii_alphanumeric() || marks.contains(it))
    };
    if !is_plain(&spec.machine_type, "-.") {
        report("spec.machine_type", "is not a machine type such as pc-q35-7.2");
    }
    if !is_plain(&spec.time_zone, "/_-+") || spec.time_zone.starts_with('/') {
        report("spec.time_zone", "is not a time zone such as Europe/Berlin");
    }
    for (field, text) in [("spec.time_zone", &spec.time_zone), ("spec.unattend", &spec.unattend)] {
        if spec.os != Os::Windows && !text.is_empty() {
            report(field, "is only for Windows; set spec.os to windows, or remove it");
        }
    }
    let is_new_answer_file =
        !spec.unattend.is_empty() && old.is_none_or(|old| old.unattend != spec.unattend);
    if is_new_answer_file
        && state.has(Feature::CheckedAnswerFiles)
        && !is_answer_file(&spec.unattend)
    {
        report(
            "spec.unattend",
            "is not the content of an answer file, whose root element is <unattend>",
        );
    }
    violations.extend(released::protocol7::network_config_violation(state, spec));

    let units = spec.devices.values().fold(0, |sum: u32, count| sum.saturating_add(*count));
    if units > limit::DEVICES_MAX || spec.devices.values().any(|count| *count == 0) {
        let max = limit::DEVICES_MAX;
        let message = format!("must have at least 1 of each kind, and at most {max} in all");
        violations.push(Violation::new("spec.devices", message));
    }
}

/// Whether the first element of an XML text is `unattend`.
fn is_answer_file(text: &str) -> bool {
    let mut rest = text.trim_start_matches('\u{feff}').trim_start();

    while let Some((_, end)) = [("<?", "?>"), ("<!--", "-->"), ("<!", ">")]
        .into_iter()
        .find(|(start, _)| rest.starts_with(start))
    {
        rest = rest.split_once(end).unwrap_or_default().1.trim_start();
    }

    let name =
        rest.strip_prefix('<').and_then(|it| it.split([' ', '\t', '\r', '\n', '/', '>']).next());
    name.and_then(|it| it.rsplit(':').next()).is_some_and(|it| it.eq_ignore_ascii_case("unattend"))
}
