//! The log of accesses to the inside of guests.

use domain::{id::VmId, principal::Principal};

use super::CallerView;

impl CallerView {
    /// Logs that the caller accesses a guest. `file` is the program that is run, or the file that is copied.
    pub(in crate::api) fn log_guest_access(&self, vm: VmId, access: &str, file: Option<&str>) {
        let row = match &self.caller.principal {
            Principal::Credential(id) => self.state().credentials.get(id),
            Principal::Node(_) | Principal::Joiner | Principal::Founder => None,
        };
        let credential = row.map(|row| tracing::field::display(row.id));
        let name = row.map(|row| row.login.as_ref().map_or(row.name.as_str(), |it| &it.subject));
        let file = file.map(tracing::field::debug);
        tracing::info!(vm_id = %vm, credential, name, file, "guest access: {access}");
    }
}
