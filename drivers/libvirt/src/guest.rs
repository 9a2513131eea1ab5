//! A guest's definition, devices and process.

mod access;
mod agent;
mod balloon;
mod boot;
mod console;
mod controller;
mod cpu;
pub(crate) mod display;
pub(crate) mod firmware;
pub(crate) mod firmware_state;
mod halt;
pub(crate) mod process;
mod screen;
pub(crate) mod seed;
mod usage;
pub(crate) mod xml;
