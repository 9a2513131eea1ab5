//! Generates the traits, routes and clients of the public API. Each call gets only a few lines, which lead to the shared
//! code in `src/grpc.rs` and `src/transcoder.rs` (docs/adr/0059).

use std::fmt::{Error, Write};

use protox::prost_reflect::{DescriptorPool, MethodDescriptor, ServiceDescriptor};

use crate::{
    access::{name, services},
    fields::comment,
};

/// The Rust names and types of a call.
struct Call {
    /// `Service/Method`.
    name: String,
    doc: String,
    /// The method in the traits and the client of its service.
    method: String,
    /// The method in `AnyApi`, which has the calls of all services.
    handler: String,
    input: String,
    output: String,
    /// The function in `src/grpc.rs` for its kind of call.
    kind: &'static str,
    /// The type of the handler's argument.
    request: String,
    /// The type of the handler's result.
    response: String,
}

impl Call {
    fn new(method: &MethodDescriptor) -> Call {
        let service = method.parent_service();
        let [input, output] =
            [method.input(), method.output()].map(|it| format!("crate::v1::{}", it.name()));
        let (many_in, many_out) = (method.is_client_streaming(), method.is_server_streaming());
        Call {
            name: name(method),
            doc: comment(service.parent_file_descriptor_proto(), method.path()).unwrap_or_default(),
            method: snake(method.name()),
            handler: snake(&format!("{}{}", service.name(), method.name())),
            kind: match (many_in, many_out) {
                (false, false) => "unary",
                (false, true) => "server_streaming",
                (true, false) => "client_streaming",
                (true, true) => "streaming",
            },
            request: if many_in { format!("tonic::Streaming<{input}>") } else { input.clone() },
            response: if many_out { format!("crate::Messages<{output}>") } else { output.clone() },
            input,
            output,
        }
    }
}

fn calls(service: &ServiceDescriptor) -> Vec<Call> {
    service.methods().map(|method| Call::new(&method)).collect()
}

/// Generates a module for each service, with the trait that a server implements.
pub fn traits(pool: &DescriptorPool) -> Result<String, Error> {
    let mut code = String::new();
    for service in services(pool) {
        let (name, module) = (service.name(), snake(service.name()));
        writeln!(code, "pub mod {module}_server {{ pub trait {name} {{")?;
        for Call { doc, method, request, response, .. } in calls(&service) {
            writeln!(
                code,
                "#[doc = {doc:?}] fn {method}(&self, request: tonic::Request<{request}>) \
                 -> impl Future<Output = crate::Reply<{response}>> + Send;"
            )?;
        }
        writeln!(code, "}} }}")?;
    }
    Ok(code)
}

/// Generates a module for each service, with its client.
pub fn clients(pool: &DescriptorPool) -> Result<String, Error> {
    let mut code = String::new();
    for service in services(pool) {
        let (client, module) = (format!("{}Client", service.name()), snake(service.name()));
        writeln!(
            code,
            "pub mod {module}_client {{ crate::grpc::client!({client}); impl {client} {{"
        )?;
        for method in service.methods() {
            let Call { name, doc, method: function, kind, input, output, .. } = Call::new(&method);
            let request = match method.is_client_streaming() {
                true => format!(
                    "tonic::Request<impl tokio_stream::Stream<Item = {input}> + Send + 'static>"
                ),
                false => format!("tonic::Request<{input}>"),
            };
            let response = match method.is_server_streaming() {
                true => format!("tonic::Streaming<{output}>"),
                false => output,
            };
            writeln!(
                code,
                "#[doc = {doc:?}] pub fn {function}(&mut self, request: {request}) \
                 -> crate::grpc::Pending<'_, {response}> \
                 {{ self.0.{kind}(\"/novacron.v1.{name}\", request) }}"
            )?;
        }
        writeln!(code, "}} }}")?;
    }
    Ok(code)
}

/// Generates the trait `AnyApi`, and the function that routes a gRPC request to it.
pub fn grpc_routes(pool: &DescriptorPool) -> Result<String, Error> {
    let mut code = String::new();
    let (mut declarations, mut definitions, mut arms) = <(String, String, String)>::default();
    let mut bounds = "Send + Sync".to_owned();
    for service in services(pool) {
        let path = format!("crate::v1::{}_server::{}", snake(service.name()), service.name());
        write!(bounds, " + {path}")?;
        for Call { name, method, handler, kind, request, response, .. } in calls(&service) {
            let signature = format!(
                "fn {handler}(&self, request: Request<{request}>) -> Pending<'_, {response}>"
            );
            writeln!(declarations, "#[doc(hidden)] {signature};")?;
            writeln!(definitions, "{signature} {{ Box::pin({path}::{method}(self, request)) }}")?;
            writeln!(arms, "{name:?} => call.{kind}(<dyn AnyApi>::{handler}),")?;
        }
    }
    writeln!(
        code,
        "/// The whole public API. A type has it once it implements the traits of all services.\n\
         pub trait AnyApi: Send + Sync {{\n{declarations}}}\n\
         impl<T: {bounds}> AnyApi for T {{\n{definitions}}}\n\
         fn route(name: &str, call: Incoming) -> Served {{\n\
         match name {{\n{arms}_ => Incoming::unimplemented(), }}\n}}"
    )?;
    Ok(code)
}

/// Generates the transcoder's traits for `Bridge`, and the function that creates the transcoder. `pool` has only the services
/// with REST routes.
pub fn rest_routes(pool: &DescriptorPool) -> Result<String, Error> {
    let mut code = String::new();
    for service in services(pool) {
        writeln!(code, "impl crate::v1::{} for Bridge {{", service.name())?;
        for Call { method, handler, kind, input, output, .. } in calls(&service) {
            let output = if kind == "unary" { output } else { format!("ResponseStream<{output}>") };
            writeln!(
                code,
                "fn {method}(&self, message: {input}, context: &mut Context) \
                 -> impl Future<Output = Result<{output}, Status>> + Send \
                 {{ {kind}(self.0.{handler}(request(message, context)), context) }}"
            )?;
        }
        writeln!(code, "}}")?;
    }
    let count = services(pool).count();
    let (types, values) = ("Bridge,".repeat(count), "bridge.clone(),".repeat(count));
    writeln!(
        code,
        "type Routes = crate::rest::Transcoder<{types}>;\n\
         fn routes(bridge: &Bridge) -> Routes {{ Routes::new({values}) }}"
    )?;
    Ok(code)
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
