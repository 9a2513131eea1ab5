//! Decides whether a changed value may destroy an object's data. None may, unless the user has said so.
//!
//! Terraform does not tell a provider where a value comes from, so an edit looks like a colleague's new SSH key, or the
//! new address of another VM.

use base64::{Engine, engine::general_purpose::STANDARD};

use super::{
    difference::Difference,
    value::has_unknown,
    vm::{self, REBUILT, USER_DATA},
};
use crate::{Attribute, Change, Invalid, Kind, Values, get, text};

/// Whether a project has VMs or volumes.
pub(super) fn is_project_with_disks(kind: &Kind, object: &Values) -> bool {
    let uses = |name: &str| get(object, "usage")[name].as_u64() > Some(0);
    kind.name == "project" && (uses("vms") || uses("disk_mib"))
}

/// Returns user data as the guest gets them, from either of their forms.
fn user_data(values: &Values) -> Vec<u8> {
    match text(values, "user_data_bytes") {
        "" => text(values, "user_data").into(),
        encoded => STANDARD.decode(encoded).unwrap_or_else(|_| encoded.into()),
    }
}

impl Difference<'_> {
    /// Whether only a new object can have the attribute's wanted value.
    pub(super) fn replaces(&self, current: &Values, attribute: &Attribute) -> bool {
        let name = &attribute.name;
        match attribute.input.change {
            Change::Never => !vm::rebuilds(self.state, attribute),
            Change::Grows => *get(current, name) == true && get(self.wanted, name).is_null(),
            Change::Undeclared | Change::Live | Change::NextStart => false,
        }
    }

    /// Whether the object has the wanted user data, perhaps in their other form.
    pub(super) fn has_already(&self, current: &Values, attribute: &Attribute) -> bool {
        let hides_secrets =
            get(current, "hidden").as_array().is_some_and(|paths| !paths.is_empty());
        USER_DATA.contains(&attribute.name.as_str())
            && !hides_secrets
            && user_data(current) == user_data(self.wanted)
    }

    /// Takes the attributes out of `pending` that would destroy data unasked, and returns them. If the user has asked for
    /// a replacement, they all stay.
    pub(super) fn take_unasked(
        &self,
        current: &Values,
        pending: &mut Vec<&'static Attribute>,
    ) -> Vec<&'static Attribute> {
        let has_data = match self.kind.name.as_str() {
            "vm" | "volume" | "vm-group" => true,
            // Under another name, the old image is only retired. An unused one of a file can be made again.
            "image" => {
                let is_needed =
                    get(current, "vms").as_u64() > Some(0) || !get(self.prior, "from_vm").is_null();
                is_needed && pending.iter().all(|attribute| attribute.name != "name")
            }
            _ => is_project_with_disks(self.kind, current),
        };
        let is_asked = text(self.state, "on_image_change") == "replace"
            && pending.iter().any(|attribute| REBUILT.contains(&attribute.name.as_str()));

        if !has_data || is_asked {
            return Vec::new();
        }
        pending.extract_if(.., |attribute| self.replaces(current, attribute)).collect()
    }

    /// Whether the attribute's new value is known only in the apply, where it may turn out equal.
    pub(super) fn is_unknown(&self, attribute: &Attribute) -> bool {
        let name = attribute.name.as_str();
        let names: &[&str] = if USER_DATA.contains(&name) { &USER_DATA } else { &[name] };
        names.iter().any(|name| has_unknown(get(self.wanted, name)))
    }

    /// Returns the error for the attributes of [`Difference::take_unasked`].
    pub(super) fn refusal(&self, unasked: &[&Attribute]) -> Invalid {
        let has_keys =
            [self.prior, self.state].iter().any(|values| !get(values, "ssh_keys").is_null());
        let names = unasked.iter().map(|attribute| match attribute.name.as_str() {
            "user_data" if has_keys => "ssh_keys",
            name => name,
        });
        let names = names.collect::<Vec<_>>().join("`, `");

        let is_image_change =
            unasked.iter().all(|attribute| REBUILT.contains(&attribute.name.as_str()));
        let remedy = match self.kind.name.as_str() {
            "vm" if is_image_change => {
                "Set `on_image_change`: \"ignore\" keeps the VM as it is, \"rebuild\" replaces its root disk, and \
                 \"replace\" the whole VM. For one replacement, use `-replace`"
            }
            "image" => "For other files, give the image a new name",
            "project" => "Keep it, and add the new project as another resource",
            _ => {
                "Undo the change, or add it to `ignore_changes`. For a new, empty object, use `-replace`"
            }
        };
        Invalid(format!(
            "{} would be replaced for its `{names}`, and lose its data. {remedy}",
            self.kind.describe(self.prior)
        ))
    }
}
