//! What a person finds at a guest: a screen and a mouse. The keyboard is libvirt's, which gives one to each guest with a screen.
//!
//! Installers know these devices without drivers. virtio's own would cost an idle guest as little, but Windows starts without
//! drivers for them.

use std::path::PathBuf;

use serde::Serialize;

use crate::guest::controller::Address;

#[derive(Serialize)]
#[serde(rename = "graphics")]
pub(crate) struct Graphics {
    #[serde(rename = "@type")]
    kind: &'static str,
    /// Whether one viewer may disconnect the others.
    #[serde(rename = "@sharePolicy")]
    share: &'static str,
    listen: Listen,
}

#[derive(Serialize)]
struct Listen {
    #[serde(rename = "@type")]
    kind: &'static str,
    #[serde(rename = "@socket", skip_serializing_if = "Option::is_none")]
    socket: Option<PathBuf>,
}

impl Graphics {
    /// One that is shown at this socket, or where libvirt finds a place.
    pub(crate) fn at(socket: Option<PathBuf>) -> Graphics {
        Graphics { kind: "vnc", share: "ignore", listen: Listen { kind: "socket", socket } }
    }
}

#[derive(Serialize)]
pub(crate) struct Video {
    model: Model,
    address: Address,
}

#[derive(Serialize)]
struct Model {
    #[serde(rename = "@type")]
    kind: &'static str,
}

impl Video {
    pub(crate) const fn vga() -> Video {
        Video { model: Model { kind: "vga" }, address: Address::at("0x1e") }
    }
}

#[derive(Serialize)]
pub(crate) struct Input {
    #[serde(rename = "@type")]
    kind: &'static str,
    #[serde(rename = "@bus")]
    bus: &'static str,
}

impl Input {
    /// It says where it points to. A mouse says how far it went, and would be elsewhere than the person's own.
    pub(crate) const fn tablet() -> Input {
        Input { kind: "tablet", bus: "usb" }
    }
}
