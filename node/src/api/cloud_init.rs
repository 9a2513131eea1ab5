//! Refuses what cloud-init would drop, for every client. Only new data is checked, so that an existing VM can still be
//! changed, cloned and restored.

use domain::{
    rejected::Rejected,
    vm::{Os, UserData, VmSpec},
};
use drivers::{
    cloud_init::{self, Verdict},
    config_drive,
};
use proto::convert::invalid;

/// Checks the parts of a spec that differ from those of the `old` one, which it replaces or copies.
pub(super) fn check(spec: &VmSpec, old: Option<&VmSpec>) -> Result<(), Rejected> {
    if old.is_none_or(|old| old.user_data != spec.user_data) {
        check_user_data("spec.user_data", &spec.user_data)?;
    }

    let config = &spec.network_config;
    let is_new = old.is_none_or(|old| old.network_config != *config);
    let refusal = |problem: String| invalid("spec.network_config", problem);
    if is_new {
        cloud_init::check_network_config(config).map_err(|error| refusal(error.to_string()))?;
    }

    // The host translates it for Windows.
    let is_newly_windows = old.is_none_or(|old| old.os != spec.os);
    if spec.os == Os::Windows && !config.is_empty() && (is_new || is_newly_windows) {
        config_drive::network_data(config, &vec![String::new(); spec.nics.len()])
            .map_err(refusal)?;
    }
    Ok(())
}

pub(super) fn check_user_data(field: &str, data: &UserData) -> Result<(), Rejected> {
    cloud_init::check_user_data(data.as_bytes()).map(drop).map_err(|error| invalid(field, error))
}

/// Returns why the new data of a spec may not work. Windows reads formats of its own.
pub(super) fn doubt(spec: &VmSpec, old: Option<&VmSpec>) -> Option<&'static str> {
    let is_known =
        |old: &VmSpec| old.user_data == spec.user_data && old.network_config == spec.network_config;
    if spec.os == Os::Windows || old.is_some_and(is_known) {
        return None;
    }

    let verdicts = [
        cloud_init::check_user_data(spec.user_data.as_bytes()),
        cloud_init::check_network_config(&spec.network_config),
    ];
    verdicts.into_iter().flatten().find_map(|verdict| match verdict {
        Verdict::Doubtful(reason) => Some(reason),
        Verdict::Read => None,
    })
}
