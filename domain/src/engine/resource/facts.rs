//! A command's metadata: the access that it needs, and whether it adds data. It is checked before the command is decided.

use crate::principal::{Access, Role};

/// The facts of one command, such as `Facts::ADMIN.grows()`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Facts {
    /// The right that the author needs.
    pub(crate) access: Access,
    /// Whether the command adds data, and so is refused while a node's data disk is full. Deletions, reports and ticks
    /// always pass.
    pub(crate) grows: bool,
}

impl Facts {
    pub(crate) const VIEWER: Facts = Facts::new(Access::Role(Role::Viewer));
    pub(crate) const OPERATOR: Facts = Facts::new(Access::Role(Role::Operator));
    pub(crate) const ADMIN: Facts = Facts::new(Access::Role(Role::Admin));
    pub(crate) const NODE: Facts = Facts::new(Access::Node);
    pub(crate) const TOKEN: Facts = Facts::new(Access::Token);
    pub(crate) const INIT: Facts = Facts::new(Access::Init);

    const fn new(access: Access) -> Facts {
        Facts { access, grows: false }
    }

    /// Marks a command that adds data to the state.
    pub(crate) fn grows(self) -> Facts {
        Facts { grows: true, ..self }
    }
}
