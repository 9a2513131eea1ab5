//! A command's metadata: the access that it needs, whether it adds data, and its oldest protocol. It is checked before
//! the command is proposed or decided.

use crate::{
    Feature,
    principal::{Access, Role},
    protocol::PROTOCOL_OLDEST,
};

/// The facts of one command, such as `Facts::ADMIN.grows().needs(Feature::Tenants)`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Facts {
    /// The right that the author needs.
    pub(crate) access: Access,
    /// Whether the command adds data, and so is refused while a node's data disk is full. Deletions, reports and ticks
    /// always pass.
    pub(crate) grows: bool,
    /// The oldest protocol that knows the command and each of its fields.
    pub(crate) protocol: u32,
}

impl Facts {
    pub(crate) const VIEWER: Facts = Facts::new(Access::Role(Role::Viewer));
    pub(crate) const OPERATOR: Facts = Facts::new(Access::Role(Role::Operator));
    pub(crate) const ADMIN: Facts = Facts::new(Access::Role(Role::Admin));
    pub(crate) const NODE: Facts = Facts::new(Access::Node);
    pub(crate) const TOKEN: Facts = Facts::new(Access::Token);
    pub(crate) const INIT: Facts = Facts::new(Access::Init);

    const fn new(access: Access) -> Facts {
        Facts { access, grows: false, protocol: PROTOCOL_OLDEST }
    }

    /// Marks a command that adds data to the state.
    pub(crate) fn grows(self) -> Facts {
        Facts { grows: true, ..self }
    }

    /// Raises the protocol to that of the feature, if there is one.
    pub(crate) fn needs(self, feature: impl Into<Option<Feature>>) -> Facts {
        feature.into().map_or(self, |feature| self.since(feature.protocol()))
    }

    /// Raises the protocol to that of the feature, if the command uses it.
    pub(crate) fn needs_if(self, is_used: bool, feature: Feature) -> Facts {
        self.needs(is_used.then_some(feature))
    }

    pub(super) fn since(self, protocol: u32) -> Facts {
        Facts { protocol: self.protocol.max(protocol), ..self }
    }
}
