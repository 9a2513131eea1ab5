//! Implements `ApiRequest` for the request of every call, from the `since` options of its fields.

use std::collections::BTreeSet;

use protox::prost_reflect::{DescriptorPool, FieldDescriptor, MessageDescriptor};

use crate::access::services;

/// Returns the `impl` blocks.
pub fn impls(pool: &DescriptorPool) -> String {
    let mut blocks = BTreeSet::new();
    for service in services(pool) {
        for method in service.methods() {
            let request = method.input();
            let name = request.name();
            let is_change = request.get_field_by_name("mutation").is_some();
            let fields = new_fields(&request, &[]).join(", ");
            blocks.insert(format!(
                "impl ApiRequest for v1::{name} {{\n\
                 const IS_CHANGE: bool = {is_change};\n\
                 const NEW_FIELDS: &[NewField] = &[{fields}];\n\
                 }}\n"
            ));
        }
    }
    blocks.into_iter().collect()
}

/// Returns a `NewField` expression for each such field in a message and in those that it contains. `outer` has the
/// fields that lead to the message.
fn new_fields(message: &MessageDescriptor, outer: &[FieldDescriptor]) -> Vec<String> {
    // A message may contain itself.
    if outer.iter().any(|field| field.parent_message() == message) {
        return Vec::new();
    }

    let mut found = Vec::new();
    for field in message.fields() {
        let path = [outer, std::slice::from_ref(&field)].concat();
        if let Some(protocol) = since(&field) {
            let numbers: Vec<_> = path.iter().map(FieldDescriptor::number).collect();
            let name = field.name();
            found.push(format!(
                "NewField {{ name: {name:?}, numbers: &{numbers:?}, protocol: {protocol} }}"
            ));
        }
        if let Some(inner) = field.kind().as_message() {
            found.extend(new_fields(inner, &path));
        }
    }
    found
}

fn since(field: &FieldDescriptor) -> Option<u32> {
    let option = field.parent_pool().get_extension_by_name("novacron.since")?;
    field.options().get_extension(&option).as_u32().filter(|protocol| *protocol > 0)
}
