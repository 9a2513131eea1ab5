//! Generates code from the .proto files: messages, gRPC, JSON, REST and the OpenAPI document. It uses protox, a
//! compiler in Rust, so protoc is not needed.

#[path = "build/access.rs"]
mod access;
#[path = "build/changes.rs"]
mod changes;
#[path = "build/fields.rs"]
mod fields;
#[path = "build/kinds.rs"]
mod kinds;
#[path = "build/openapi.rs"]
mod openapi;
#[path = "build/secrets.rs"]
mod secrets;
#[path = "build/services.rs"]
mod services;
#[path = "build/since.rs"]
mod since;

use std::{
    env,
    error::Error,
    fs,
    path::{Path, PathBuf},
};

use protox::prost_reflect::{DescriptorPool, DynamicMessage, Value, prost::Message};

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
    let all = compiler(root, &files)?;
    kinds::check(&all.descriptor_pool())?;
    let code = tonic_prost_build::configure().build_client(false).build_server(false);
    // Disks pass through this field, and are not copied for each attempt or hop.
    let code = code.bytes(format!(".{PACKAGE}.WriteBlocksRequest.data"));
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
    openapi::write(&compiler.descriptor_pool(), out)?;
    fs::write(out.join("methods.rs"), access::methods(&all.descriptor_pool())?)?;
    fs::write(out.join("routes.rs"), access::routes(&compiler.descriptor_pool())?)?;
    fs::write(out.join("changes.rs"), changes::impls(&all.descriptor_pool()))?;
    fs::write(out.join("since.rs"), since::impls(&all.descriptor_pool()))?;
    fs::write(out.join("secrets.rs"), secrets::of_vm_spec(&all.descriptor_pool())?)?;
    fs::write(out.join("traits.rs"), services::traits(&all.descriptor_pool())?)?;
    fs::write(out.join("clients.rs"), services::clients(&all.descriptor_pool())?)?;
    fs::write(out.join("grpc_routes.rs"), services::grpc_routes(&all.descriptor_pool())?)?;
    fs::write(out.join("rest_routes.rs"), services::rest_routes(&compiler.descriptor_pool())?)?;
    let set = with_comments_only(&all.descriptor_pool(), &all.encode_file_descriptor_set())?;
    fs::write(out.join("descriptors.bin"), set)?;
    Ok(())
}

/// Removes the source locations without a comment, which are most of the set.
fn with_comments_only(pool: &DescriptorPool, set: &[u8]) -> Result<Vec<u8>, Box<dyn Error>> {
    // prost's own types would drop the options.
    let message = pool.get_message_by_name("google.protobuf.FileDescriptorSet");
    let mut set = DynamicMessage::decode(message.ok_or("descriptor.proto is missing")?, set)?;
    let files = set.get_field_by_name_mut("file").and_then(Value::as_list_mut);
    for file in files.into_iter().flatten().filter_map(Value::as_message_mut) {
        let name = file.get_field_by_name("name");
        let is_own =
            name.is_some_and(|it| it.as_str().is_some_and(|it| it.starts_with("novacron/")));
        let source = file.get_field_by_name_mut("source_code_info").and_then(Value::as_message_mut);
        let locations = source.and_then(|it| it.get_field_by_name_mut("location")?.as_list_mut());
        let is_commented = |location: &Value| {
            location.as_message().is_some_and(|it| it.has_field_by_name("leading_comments"))
        };
        locations.into_iter().for_each(|all| all.retain(|it| is_own && is_commented(it)));
    }
    Ok(set.encode_to_vec())
}
