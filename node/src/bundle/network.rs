//! The state of `novacron-net`, and the machine's devices, routes and firewalls.

use std::{fmt::Write, path::Path, time::Duration};

use net_protocol::Client;

use crate::systemd::output;

const TIMEOUT: Duration = Duration::from_secs(10);

const ON_THE_HOST: [&str; 4] =
    ["ip address", "ip route", "nft --terse list ruleset", "iptables-save"];
/// Never `wg show dump` or `wg showconf`: they print the private key.
const AMONG_THE_GUESTS: [&str; 3] =
    ["ip -statistics link", "wg show all endpoints", "wg show all latest-handshakes"];

pub(super) async fn describe(socket: &Path) -> String {
    let client = Client { socket: socket.to_owned(), timeout: TIMEOUT };
    let state = tokio::task::spawn_blocking(move || {
        let peers = client.plan().map(|plan| plan.map(|plan| plan.peers));
        format!("## status\n{:?}\n\n## peers\n{peers:?}\n", client.status())
    });
    let mut text = state.await.unwrap_or_else(|error| error.to_string());
    let namespace = format!("--net={}/1", socket.with_extension("d").display());
    let enter = ["nsenter", namespace.as_str()];
    for (start, commands) in [(&[][..], &ON_THE_HOST[..]), (&enter, &AMONG_THE_GUESTS)] {
        for command in commands {
            let words: Vec<&str> = start.iter().copied().chain(command.split(' ')).collect();
            let printed = output(words[0], &words[1..], TIMEOUT).await;
            let printed = printed.unwrap_or_else(|error| format!("{error:#}\n"));
            let _ = write!(text, "\n## {}\n{printed}", words.join(" "));
        }
    }
    text
}
