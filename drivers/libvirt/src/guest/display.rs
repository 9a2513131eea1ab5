//! A guest's screen and pointer. libvirt adds a keyboard to every guest with a screen.
//!
//! OS installers support these devices without extra drivers. The virtio devices would be just as cheap for an idle
//! guest, but Windows ships without drivers for them.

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
    #[serde(rename = "@socket")]
    socket: PathBuf,
}

impl Graphics {
    /// A VNC display on this socket.
    pub(crate) fn vnc(socket: PathBuf) -> Graphics {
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
    /// An absolute pointer. A mouse reports relative motion, and would drift away from the user's own pointer.
    pub(crate) const fn tablet() -> Input {
        Input { kind: "tablet", bus: "usb" }
    }
}
