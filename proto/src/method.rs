//! The calls of the public API and their access rules, as the .proto files declare them.

use std::{collections::HashMap, sync::LazyLock};

use domain::{grant::Action, principal::Role};

/// An RPC of the public API.
#[derive(Debug, PartialEq, Eq)]
pub struct Method {
    /// `Service/Method`.
    pub name: &'static str,
    /// The access rule that callers must satisfy.
    pub needs: Needs,
    /// The action that a grant needs for it. `None`: no grant allows it.
    pub action: Option<Action>,
}

/// The access rule of a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Needs {
    /// No authentication.
    Nothing,
    /// No credential: the request carries a join token.
    JoinToken,
    /// No credential in the header: the request carries the secret or code that opens a session.
    SignIn,
    /// A credential with at least this role.
    Role(Role, Reach),
}

/// The scope in which the caller needs the role.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reach {
    /// One project is enough. The call is then limited to what that project may see.
    Project,
    /// The whole cluster.
    Cluster,
}

/// Every call.
pub const METHODS: &[Method] = include!(concat!(env!("OUT_DIR"), "/methods.rs"));

impl Method {
    /// The call of this name, `Service/Method`.
    #[must_use]
    pub fn named(name: &str) -> Option<&'static Method> {
        static BY_NAME: LazyLock<HashMap<&str, &Method>> =
            LazyLock::new(|| METHODS.iter().map(|method| (method.name, method)).collect());
        BY_NAME.get(name).copied()
    }

    /// Finds the call that a gRPC or REST request is for. It goes by the path, never by the content type, which the
    /// client could fake to get another access rule.
    #[must_use]
    pub fn of(verb: &str, path: &str) -> Option<&'static Method> {
        let name = path.strip_prefix("/novacron.v1.").or_else(|| crate::rest::called(verb, path));
        name.and_then(Method::named)
    }
}
