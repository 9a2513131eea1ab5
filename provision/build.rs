//! Generates the messages of Terraform's plugin protocol.

fn main() -> Result<(), Box<dyn std::error::Error>> {
    println!("cargo:rerun-if-changed=plugin.proto");
    let code = tonic_prost_build::configure().build_client(false).build_server(false);
    Ok(code.btree_map(".").compile_fds(protox::compile(["plugin.proto"], ["."])?)?)
}
