//! `novacron-lab-watchdog DIRECTORY`: provides a watchdog device at DIRECTORY/watchdog until it is killed. It prints a
//! line whenever it would reset the machine.
#![allow(clippy::print_stdout, reason = "it reports resets on stdout")]

use std::{path::PathBuf, process::ExitCode, time::Duration};

use novacron_lab::Watchdog;

fn main() -> ExitCode {
    let Some(directory) = std::env::args_os().nth(1).map(PathBuf::from) else {
        return ExitCode::FAILURE;
    };
    let Ok(watchdog) = Watchdog::create(&directory) else {
        return ExitCode::FAILURE;
    };
    let mut seen = 0;
    loop {
        std::thread::sleep(Duration::from_millis(100));
        while seen < watchdog.resets() {
            seen += 1;
            println!("reset");
        }
    }
}
