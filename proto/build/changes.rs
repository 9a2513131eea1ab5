//! Implements `ChangeRequest` for every message that has a `mutation`, and `UpdateRequest` for those with an
//! `update_mask`.

use protox::prost_reflect::DescriptorPool;

/// Released versions hashed the Rust path of the message, which began with this. It must not change.
const DIGEST_PREFIX: &str = "novacron_proto::novacron::v1::";

/// Returns the `impl` blocks.
pub fn impls(pool: &DescriptorPool) -> String {
    let requests = pool.all_messages().filter(|it| it.get_field_by_name("mutation").is_some());
    let blocks = requests.map(|request| {
        let name = request.name();
        format!(
            "impl ChangeRequest for v1::{name} {{\n\
             const DIGEST_NAME: &str = \"{DIGEST_PREFIX}{name}\";\n\
             fn take_mutation(&mut self) -> Option<v1::Mutation> {{ self.mutation.take() }}\n\
             }}\n"
        )
    });
    let updates = pool.all_messages().filter(|it| it.get_field_by_name("update_mask").is_some());
    let updates = updates.map(|request| {
        let (name, full_name) = (request.name(), request.full_name());
        format!(
            "impl UpdateRequest for v1::{name} {{\n\
             const FULL_NAME: &str = \"{full_name}\";\n\
             fn update_mask(&self) -> &str {{ &self.update_mask }}\n\
             }}\n"
        )
    });
    blocks.chain(updates).collect()
}
