//! Generates macros that serve the whole public API from one type, so that an unimplemented service does not compile.

use protox::prost_reflect::DescriptorPool;

use crate::access::services;

/// `add_services!` covers all services. `transcoder!` covers those with REST routes, in the order of the transcoder's
/// arguments.
pub fn macros(all: &DescriptorPool, rest: &DescriptorPool) -> String {
    let grpc = services(all).map(|service| {
        let (name, module) = (service.name(), snake(service.name()));
        format!(
            ".add_service($crate::v1::{module}_server::{name}Server::new($api.clone())\
             .max_decoding_message_size($bytes_max))"
        )
    });
    let rest = services(rest).map(|service| {
        let name = service.name();
        let bridge = format!("__rest_over_grpc_bridge_{name}::{name}RestBridge");
        format!("$crate::v1::{bridge}::externally_authenticated($api.clone()),")
    });
    let (grpc, rest) = (grpc.collect::<String>(), rest.collect::<String>());
    format!(
        "/// Adds every service of the public API to gRPC routes.\n\
         #[macro_export]\n\
         macro_rules! add_services {{\n\
         ($routes:expr, $api:expr, $bytes_max:expr) => {{ $routes{grpc} }};\n\
         }}\n\
         /// Everything of the public API that has an HTTP annotation.\n\
         #[macro_export]\n\
         macro_rules! transcoder {{\n\
         ($api:expr) => {{ $crate::rest::Transcoder::new({rest}) }};\n\
         }}\n"
    )
}

/// `MigrationPolicies` as `migration_policies`.
fn snake(name: &str) -> String {
    let mut snake = String::new();
    for letter in name.chars() {
        if letter.is_uppercase() && !snake.is_empty() {
            snake.push('_');
        }
        snake.push(letter.to_ascii_lowercase());
    }
    snake
}
