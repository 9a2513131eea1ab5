//! The provider for Terraform and OpenTofu. Every [`Kind`](crate::Kind) is a data source, and each that users create
//! is also a resource.

mod apply;
mod check;
mod config;
mod difference;
mod docs;
mod dynamic;
mod identity;
mod journal;
mod plan;
mod private;
mod refresh;
mod replacement;
mod run;
mod safeguard;
mod schema;
mod scope;
mod server;
mod service;
mod snapshots;
mod surprises;
mod undelete;
mod value;
mod vm;

pub use docs::render_docs;
pub use server::serve;
pub use service::{Connect, Selection};

/// The provider's address in `required_providers`. No registry can have the host `localhost`.
pub const SOURCE: &str = "localhost/novacron/novacron";

/// A warning's summary and detail.
type Warning = (String, String);

#[allow(missing_docs, clippy::all, reason = "generated; plugin.proto has the documentation")]
mod plugin {
    include!(concat!(env!("OUT_DIR"), "/plugin.rs"));
}
