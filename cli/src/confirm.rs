//! Asks for confirmation before data is deleted, or an unlikely price is set. Scripts are never asked: the cluster refuses
//! what they must accept.

use std::io::{IsTerminal, Write};

use anyhow::{Result, ensure};
use clap::Args;
use tokio::sync::oneshot;

/// The option of every command that asks. It shows the global `--yes` in that command's help, and has the same value.
#[derive(Args, Clone, Copy, Debug)]
pub struct Confirm {
    /// Do not ask for confirmation, and accept every loss.
    #[arg(short, long)]
    pub(crate) yes: bool,
}

/// The question before a change, which follows the change's losses.
#[derive(Clone, Copy)]
pub(crate) enum Question<'a> {
    /// Whether to continue, but only if the change has losses.
    IfLosses,
    /// Whether to continue. The command has printed a warning of its own.
    Continue,
    /// The command's own question.
    Ask(&'a str),
}

impl Confirm {
    /// Whether `ask` prompts: on a terminal, without `--yes`.
    pub(crate) fn is_interactive(self) -> bool {
        !self.yes && has_terminal()
    }

    /// Fails if the user is asked and does not agree.
    pub(crate) async fn ask(self, question: &str) -> Result<()> {
        ensure!(!self.is_interactive() || prompt(question).await?, "nothing was deleted");
        Ok(())
    }

    /// Prints a warning about a change. Fails if the user is asked and does not agree.
    pub(crate) async fn warn(self, warning: &str) -> Result<()> {
        eprintln!("warning: {warning}");
        self.ask_to_continue().await
    }

    /// Fails if the user is asked and does not agree to what the last warnings said.
    pub(crate) async fn ask_to_continue(self) -> Result<()> {
        ensure!(!self.is_interactive() || prompt("Continue?").await?, "nothing was changed");
        Ok(())
    }
}

/// Whether a user can be asked.
pub(crate) fn has_terminal() -> bool {
    std::io::stdin().is_terminal() && std::io::stderr().is_terminal()
}

/// Asks on the terminal. Everything but a yes is a no.
pub(crate) async fn prompt(question: &str) -> Result<bool> {
    eprint!("{question} [y/N] ");
    std::io::stderr().flush()?;
    let (sender, answer) = oneshot::channel();
    // A detached thread, so that Ctrl-C works while the prompt waits.
    std::thread::spawn(move || {
        let mut answer = String::new();
        let read = std::io::stdin().read_line(&mut answer);
        let _ = sender.send(read.map(|_| answer));
    });
    let answer = answer.await??;
    Ok(is_yes(&answer))
}

fn is_yes(answer: &str) -> bool {
    matches!(answer.trim().to_ascii_lowercase().as_str(), "y" | "yes")
}

#[cfg(test)]
mod tests {
    #[test]
    fn only_y_and_yes_confirm() {
        for (answer, expected) in [
            ("y\n", true),
            ("YES\r\n", true),
            (" yes ", true),
            ("", false),
            ("\n", false),
            ("n\n", false),
            ("yesterday\n", false),
        ] {
            assert_eq!(super::is_yes(answer), expected, "{answer:?}");
        }
    }
}
