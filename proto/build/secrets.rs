//! Generates the list of a VM's secrets from the option `secret` of field.proto.

use protox::prost_reflect::{DescriptorPool, FieldDescriptor};

use crate::kinds::option;

fn is_secret(field: &FieldDescriptor) -> bool {
    let Some(input) = option(field.parent_pool(), &field.options(), "input") else { return false };
    input.get_field_by_name("secret").is_some_and(|secret| secret.as_bool() == Some(true))
}

/// Returns the code of `SECRET_FIELDS` and `take_secrets`.
pub fn of_vm_spec(pool: &DescriptorPool) -> Result<String, &'static str> {
    let spec = pool.get_message_by_name("novacron.v1.VmSpec").ok_or("VmSpec is missing")?;
    let secrets = spec.fields().filter(is_secret);
    let mut names: Vec<_> = secrets.map(|field| field.name().to_owned()).collect();
    names.sort();

    let count = names.len();
    let taken: Vec<_> =
        names.iter().map(|name| format!("std::mem::take(&mut spec.{name}).is_empty()")).collect();
    let taken = taken.join(", ");
    Ok(format!(
        "/// The fields of a spec that may hold secrets.\n\
         pub const SECRET_FIELDS: [&str; {count}] = {names:?};\n\
         /// Clears the [`SECRET_FIELDS`], and returns for each whether it was empty.\n\
         fn take_secrets(spec: &mut v1::VmSpec) -> [bool; {count}] {{ [{taken}] }}\n"
    ))
}
