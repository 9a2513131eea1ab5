//! Implements `ApiRequest` for the request of every call, from the `since` options of its fields.

use std::collections::BTreeSet;

use protox::prost_reflect::{DescriptorPool, FieldDescriptor, MessageDescriptor};

use crate::access::services;

/// Returns the `impl` blocks, and the table `NEW_FIELDS` of the requests that have such fields.
pub fn impls(pool: &DescriptorPool) -> String {
    let mut blocks = BTreeSet::new();
    let mut rows = BTreeSet::new();
    for service in services(pool) {
        for method in service.methods() {
            let request = method.input();
            let name = request.name();
            let is_change = request.get_field_by_name("mutation").is_some();
            blocks.insert(format!(
                "impl ApiRequest for v1::{name} {{\n\
                 fn is_change(&self) -> bool {{ {is_change} }}\n\
                 fn newest_field(&self) -> Option<&'static NewField> {{\n\
                 NewField::newest_in(new_fields({name:?})?, &self.encode_to_vec())\n\
                 }}\n\
                 }}\n"
            ));

            let fields = new_fields(&request, &[]).join(", ");
            if !fields.is_empty() {
                rows.insert(format!("({name:?}, &[{fields}]),\n"));
            }
        }
    }

    let rows = String::from_iter(rows);
    let table = format!("const NEW_FIELDS: &[(&str, &[NewField])] = &[\n{rows}];\n");
    table + &String::from_iter(blocks)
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
