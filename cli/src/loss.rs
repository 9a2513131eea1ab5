//! Prints the losses and warnings of a change, each once. The cluster finds them; on a terminal, losses are asked about
//! first.

use std::collections::BTreeSet;

use anyhow::Result;
use client::{Code, v1};
use domain::rejected::Reason;

use crate::{Session, confirm::Question, output::plain};

/// The most losses, and the most warnings, that are printed for one change.
const LINES_MAX: usize = 10;

impl Session {
    /// Prints the losses and warnings of an outcome. Structured output has them in its result instead.
    pub(crate) fn warn_of(&self, outcome: &v1::Outcome) {
        if !self.output.is_structured() {
            self.warn_of_losses(&outcome.losses, outcome.more_losses);
            self.print_warnings(&outcome.warnings);
            self.hint_at_refusal(&outcome.losses);
        }
    }

    /// Says that the real change would be refused. Only a dry run returns unaccepted losses.
    fn hint_at_refusal(&self, losses: &[v1::Loss]) {
        let open = losses.iter().filter(|loss| self.client.is_refused_for(loss));
        let words = Vec::from_iter(BTreeSet::from_iter(open.map(|loss| loss.what.as_str())));
        if !words.is_empty() {
            self.hint(&format!(
                "a script needs `--accept-loss {}` for this change",
                words.join(",")
            ));
        }
    }

    /// Prints a warning for each loss that has not had one. Returns whether there was any.
    pub(crate) fn warn_of_losses(&self, losses: &[v1::Loss], more: u32) -> bool {
        let lines = losses.iter().map(|loss| (&loss.project, &loss.message));
        self.warn_once(lines.collect(), more, "losses")
    }

    /// Prints the warnings that have not been printed yet.
    pub(crate) fn print_warnings(&self, warnings: &[v1::Warning]) {
        let lines = warnings.iter().map(|warning| (&warning.project, &warning.message));
        self.warn_once(lines.collect(), 0, "warnings");
    }

    /// Prints the new ones of `lines`, which are projects with messages. Returns whether there was any.
    fn warn_once(&self, mut lines: Vec<(&String, &String)>, more: u32, noun: &str) -> bool {
        let mut known = self.known_losses.lock();
        lines.retain(|&(project, message)| known.insert((project.clone(), message.clone())));

        let own_project = self.chosen_project.get().map_or(self.project(), String::as_str);
        for &(project, message) in lines.iter().take(LINES_MAX) {
            if project.is_empty() || project == own_project {
                eprintln!("warning: {}", plain(message));
            } else {
                eprintln!("warning: in project {}, {}", plain(project), plain(message));
            }
        }
        if lines.len() > LINES_MAX {
            eprintln!("warning: there are {} more {noun}", lines.len() - LINES_MAX + more as usize);
        }

        !lines.is_empty()
    }

    /// Returns a new mutation that holds only for the change with this fingerprint; with 0, for any.
    pub(crate) async fn confirmed_mutation(
        &self,
        is_dry_run: bool,
        fingerprint: u64,
    ) -> Result<Option<v1::Mutation>> {
        let mutation = self.mutation(is_dry_run).await?;
        Ok(mutation.map(|mutation| v1::Mutation { fingerprint, ..mutation }))
    }

    /// Like `change!`, for a call with its own timeout or retries. `send` makes the call with the given mutation.
    pub(crate) async fn change_with<F>(
        &self,
        send: impl Fn(Option<v1::Mutation>) -> F,
    ) -> Result<v1::Outcome>
    where
        F: Future<Output = Result<v1::Outcome, client::Error>>,
    {
        let mut fingerprint = 0;
        if self.confirm.is_interactive() {
            let dry_run = send(self.mutation(true).await?).await?;
            fingerprint = self.confirm_change(&dry_run, Question::IfLosses).await?;
            self.warn_of(&dry_run);
        }
        Ok(send(self.confirmed_mutation(false, fingerprint).await?).await?)
    }

    /// Shows what a dry run has found, and asks once. Fails if the user does not agree. Returns the fingerprint to send
    /// with the change; 0 if there was nothing to ask.
    pub(crate) async fn confirm_change(
        &self,
        dry_run: &v1::Outcome,
        question: Question<'_>,
    ) -> Result<u64> {
        let has_losses = self.warn_of_losses(&dry_run.losses, dry_run.more_losses);
        if !has_losses && matches!(question, Question::IfLosses) {
            return Ok(0);
        }

        // A command's own question names the disks.
        let mut warnings = dry_run.warnings.clone();
        warnings.retain(|warning| warning.what != "disks" || !matches!(question, Question::Ask(_)));
        self.print_warnings(&warnings);

        match question {
            Question::IfLosses | Question::Continue => self.confirm.ask_to_continue().await?,
            Question::Ask(text) => self.confirm.ask(text).await?,
        }
        self.accept_confirmed(&dry_run.losses);
        Ok(dry_run.fingerprint)
    }

    /// Accepts the losses that the user has confirmed on a terminal, for a command that makes several changes.
    pub(crate) fn accept_confirmed(&self, losses: &[v1::Loss]) {
        let confirmed =
            losses.iter().filter(|loss| loss.needs_acceptance && self.confirm.is_interactive());
        self.client.accept_losses(confirmed.map(|loss| loss.what.clone()));
    }

    /// Fails before the first of several changes if the cluster would refuse one of them for a loss.
    pub(crate) fn ensure_accepted(&self, losses: &[v1::Loss]) -> Result<()> {
        let open: Vec<_> = losses.iter().filter(|loss| self.client.is_refused_for(loss)).collect();
        if open.is_empty() {
            return Ok(());
        }

        let losses = open.iter().map(|loss| (loss.what.as_str(), loss.message.as_str()));
        let message = proto::convert::unaccepted_losses(losses);
        Err(client::Error::refused(
            Code::FailedPrecondition,
            Reason::LossNotAccepted.code(),
            message,
        )
        .into())
    }
}
