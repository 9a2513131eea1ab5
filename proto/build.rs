//! Generates code from the .proto files: messages, gRPC, JSON, REST and the OpenAPI document. It uses protox, a
//! compiler in Rust, so protoc is not needed.

#[path = "build/access.rs"]
mod access;
#[path = "build/changes.rs"]
mod changes;
#[path = "build/fields.rs"]
mod fields;
#[path = "build/services.rs"]
mod services;

use std::{
    collections::HashMap,
    env,
    error::Error,
    fs,
    path::{Path, PathBuf},
};

use protox::prost_reflect::DescriptorPool;

use fields::comment;

/// The protocols that are used only within the cluster.
const INTERNAL: &[&str] = &["novacron/peer/v1/peer.proto", "novacron/driver/v1/driver.proto"];
/// The folder of the public API. Every .proto file in it is compiled.
const API: &str = "novacron/v1";
/// Part of the public API that REST cannot carry: streams from the client.
const STREAMS: &str = "stream.proto";
const PACKAGE: &str = "novacron.v1";
/// Written by hand in `src/shared.rs`.
const WATCH_RESPONSE: &str = "WatchResponse";

fn main() -> Result<(), Box<dyn Error>> {
    let root = PathBuf::from(env::var("CARGO_MANIFEST_DIR")?).join("proto");
    let out = PathBuf::from(env::var("OUT_DIR")?);
    println!("cargo:rerun-if-changed={}", root.display());
    internal(&root)?;
    api(&root, &out)
}

fn compiler(root: &Path, files: &[impl AsRef<Path>]) -> Result<protox::Compiler, Box<dyn Error>> {
    let mut compiler = protox::Compiler::new([root])?;
    compiler.include_imports(true).include_source_info(true).open_files(files)?;
    Ok(compiler)
}

fn internal(root: &Path) -> Result<(), Box<dyn Error>> {
    let compiler = compiler(root, INTERNAL)?;
    tonic_prost_build::configure().bytes(".").compile_fds(compiler.file_descriptor_set())?;
    Ok(())
}

/// The .proto files of the public API, sorted so that every build generates the same code.
fn api_files(root: &Path) -> Result<Vec<PathBuf>, Box<dyn Error>> {
    let mut files = Vec::new();
    for entry in fs::read_dir(root.join(API))? {
        files.push(Path::new(API).join(entry?.file_name()));
    }
    files.retain(|file| file.extension().is_some_and(|extension| extension == "proto"));
    files.sort();
    Ok(files)
}

fn api(root: &Path, out: &Path) -> Result<(), Box<dyn Error>> {
    use rest_over_grpc::build::{DescriptorOptions, Generator, OpenApiInfo, ServiceDefinition};
    let mut files = api_files(root)?;
    let mut all = compiler(root, &files)?;
    let code = tonic_prost_build::configure().build_client(false).build_server(false);
    let code = code.btree_map(".").extern_path(
        format!(".{PACKAGE}.{WATCH_RESPONSE}"),
        format!("crate::v1::{WATCH_RESPONSE}"),
    );
    // Filtered events copy their changes, and few changes contain more than one object.
    let change = all.descriptor_pool().get_message_by_name(&format!("{PACKAGE}.Change"));
    let change = change.ok_or("event.proto declares no message `Change`")?;
    let objects = change.fields().filter(|field| field.kind().as_message().is_some());
    objects
        .fold(code, |code, field| code.boxed(format!(".{}", field.full_name())))
        .compile_fds(all.file_descriptor_set())?;
    files.retain(|file| !file.ends_with(STREAMS));
    let compiler = compiler(root, &files)?;
    // Encoded by the compiler: prost's own types drop the HTTP annotations.
    let descriptors = compiler.encode_file_descriptor_set();
    pbjson_build::Builder::new()
        .register_descriptors(&all.encode_file_descriptor_set())?
        .btree_map(["."])
        .build(&[format!(".{PACKAGE}")])?;
    let options = DescriptorOptions::new().package(format!(".{PACKAGE}"));
    Generator::builder()
        .emit_tonic_bridge(false)
        .emit_openapi_spec(Some(OpenApiInfo::new("NovaCron", "v1").add_server("/")))
        .build()
        .add_all(ServiceDefinition::from_fds(&descriptors, &options)?)
        .write(out)?;
    openapi(&compiler.descriptor_pool(), out)?;
    fs::write(out.join("methods.rs"), access::methods(&all.descriptor_pool())?)?;
    fs::write(out.join("routes.rs"), access::routes(&compiler.descriptor_pool())?)?;
    fs::write(out.join("changes.rs"), changes::impls(&all.descriptor_pool()))?;
    fs::write(out.join("traits.rs"), services::traits(&all.descriptor_pool())?)?;
    fs::write(out.join("clients.rs"), services::clients(&all.descriptor_pool())?)?;
    fs::write(out.join("grpc_routes.rs"), services::grpc_routes(&all.descriptor_pool())?)?;
    fs::write(out.join("rest_routes.rs"), services::rest_routes(&compiler.descriptor_pool())?)?;
    let reflection = all.include_source_info(false).encode_file_descriptor_set();
    fs::write(out.join("descriptors.bin"), reflection)?;
    Ok(())
}

/// Adds what the generator leaves out: descriptions, tags, access rules, the media type of streams, enum values and
/// required fields.
fn openapi(pool: &DescriptorPool, out: &Path) -> Result<(), Box<dyn Error>> {
    use serde_json::{Value, json};
    let generated = fs::read(out.join(format!("{PACKAGE}.openapi.json")))?;
    let mut document: Value = serde_json::from_slice(&generated)?;
    document["components"]["securitySchemes"] =
        json!({"bearer": {"type": "http", "scheme": "bearer"}});
    document["security"] = json!([{"bearer": []}]);
    for message in pool.all_messages() {
        if let Some(schema) = document["components"]["schemas"].get_mut(message.full_name()) {
            fields::describe(&message, schema)?;
        }
    }
    let mut methods = HashMap::new();
    for service in access::services(pool) {
        for method in service.methods() {
            methods.insert(method.name().to_owned(), method);
        }
    }
    for (_, path) in document["paths"].as_object_mut().into_iter().flatten() {
        for (_, operation) in path.as_object_mut().into_iter().flatten() {
            let id = operation["operationId"].as_str().unwrap_or_default().to_owned();
            let Some(method) = methods.get(&id) else { continue };
            let service = method.parent_service();
            operation["tags"] = json!([service.name()]);
            if let Some(text) = comment(service.parent_file_descriptor_proto(), method.path()) {
                operation["description"] = text.into();
            }
            if method.is_server_streaming() {
                let content = &mut operation["responses"]["200"]["content"];
                let item = content["application/json"]["schema"]["items"].clone();
                content["text/event-stream"] = json!({"schema": item});
            }
            let (role, scope) = access::declared(method)?;
            operation["x-novacron-access"] = json!({
                "role": role.to_lowercase(),
                "scope": scope.to_lowercase(),
            });
            if matches!(role.as_str(), "NONE" | "JOIN_TOKEN" | "SIGN_IN") {
                operation["security"] = json!([]);
            }
        }
    }
    fs::write(out.join("openapi.json"), serde_json::to_string_pretty(&document)?)?;
    Ok(())
}
