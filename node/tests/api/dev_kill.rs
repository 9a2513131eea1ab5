//! `novacron dev kill` and `revive`, as a newcomer types them.

use std::process::Stdio;

use eventually::eventually;
use tokio::process::Command;

use crate::shell::{CommandOutput, captured};

struct Terminal(tempfile::TempDir);

impl Terminal {
    fn command(&self, line: &str) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_novacron"));
        command.args(line.split(' ')).current_dir(self.0.path()).kill_on_drop(true).env_clear();
        command.env("HOME", self.0.path()).env("NOVACRON_ACCESS", "dev/access.json");
        command
    }

    async fn run(&self, line: &str) -> CommandOutput {
        captured(self.command(line).output().await.unwrap())
    }

    /// Repeats a command until it succeeds with the wanted output, and returns that.
    async fn until(&self, line: &str, is_wanted: impl Fn(&str) -> bool) -> String {
        eventually(async || {
            let CommandOutput { code, out, err } = self.run(line).await;
            if code == Some(0) && is_wanted(out.trim()) {
                return Ok(out.trim().to_owned());
            }
            Err(format!("{line}: {out}{err}"))
        })
        .await
    }

    async fn check(&self, line: &str, code: i32, text: &str) {
        let output = self.run(line).await;
        let printed = output.out + &output.err;
        assert!(output.code == Some(code) && printed.contains(text), "{line}: {printed}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn vm_of_a_killed_host_fails_over_and_the_host_comes_back() {
    const PLACE: &str = "vm list -o csv --no-headers --columns phase,host";
    let terminal = Terminal(tempfile::tempdir().unwrap());
    terminal.check("dev kill host-0001", 1, "no `novacron dev` runs in dev").await;
    let mut dev = terminal.command("dev --nodes 1 --hosts 2 --directory dev");
    let mut dev = dev.stdout(Stdio::null()).spawn().unwrap();
    terminal.until("image create tiny", |_| true).await;
    let create = "vm create db --image tiny --pool shared --failover restart";
    terminal.check(create, 0, "created").await;
    let before = terminal.until(PLACE, |place| place.starts_with("running,")).await;
    let host = before.trim_start_matches("running,");

    for (line, code, text) in [
        ("dev kill host-0009", 1, "there is no simulated host host-0009"),
        (&format!("dev revive {host}"), 1, "was not killed"),
        (&format!("dev kill {host}"), 0, "killed"),
        (&format!("dev kill {host}"), 1, "is dead already"),
    ] {
        terminal.check(line, code, text).await;
    }
    terminal.until(PLACE, |place| place.starts_with("running,") && place != before).await;
    terminal.check(&format!("host get {host}"), 0, "lost").await;
    terminal.check(&format!("dev revive {host}"), 0, "revived").await;
    terminal.until("host list", |hosts| hosts.matches("ready").count() == 2).await;
    dev.kill().await.unwrap();
}
