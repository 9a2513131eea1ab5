//! Carries out the steps of stories.

use std::{collections::BTreeMap, time::Duration};

use anyhow::{Context, Result, bail};
use futures_util::future::LocalBoxFuture;
use guard::since_boot;
use serde_json::{Value, json};
use tokio::time::sleep;

use super::{
    Run,
    api::{Reply, Request, rows, text},
    hosts::{self, Overlap},
    script::Story,
    sites::{Fault, SITES, other},
};

/// How long `until`, `await` and `must` repeat a call.
const TIMEOUT: Duration = Duration::from_secs(120);
const BUSY_TIMEOUT: Duration = Duration::from_secs(12);
const OPERATION_TIMEOUT_MS: u32 = 8_000;
pub(super) const RETRY_DELAY: Duration = Duration::from_secs(1);

/// A user, or the cause of faults.
pub(super) struct Actor<'a> {
    pub(super) run: &'a Run<'a>,
    pub(super) random: fastrand::Rng,
    /// How long a call is repeated while its VM is busy or no node responds.
    pub(super) busy_timeout: Duration,
    variables: BTreeMap<String, String>,
    faults: Vec<Fault>,
    /// The time in which this story lets guests run twice, until it heals its faults.
    overlap: Option<Overlap>,
    /// The refused calls, each with the variables that it had.
    pub(super) refusals: Vec<(BTreeMap<String, String>, String)>,
}

fn first_word(line: &str) -> (&str, &str) {
    line.split_once(' ').unwrap_or((line, ""))
}

impl<'a> Actor<'a> {
    pub(super) fn new(run: &'a Run<'a>, seed: u64) -> Actor<'a> {
        let tomorrow = jiff::Timestamp::now() + jiff::SignedDuration::from_hours(24);
        let stores = run.sites.stores.path().display().to_string();
        let variables = [("stores".into(), stores), ("tomorrow".into(), tomorrow.to_string())];
        let (random, variables) = (fastrand::Rng::with_seed(seed), variables.into());
        let (busy_timeout, faults, refusals) = (BUSY_TIMEOUT, Vec::new(), Vec::new());
        Actor { run, random, busy_timeout, variables, faults, overlap: None, refusals }
    }

    /// Returns an actor with these variables and its own random choices.
    pub(super) fn fork(&mut self) -> Actor<'a> {
        let (variables, busy_timeout) = (self.variables.clone(), self.busy_timeout);
        Actor { busy_timeout, variables, ..Actor::new(self.run, self.random.u64(..)) }
    }

    pub(super) fn set(&mut self, name: &str, value: &str) {
        self.variables.insert(name.to_owned(), value.to_owned());
    }

    pub(super) fn get(&self, name: &str) -> Option<String> {
        match name {
            "other" => Some(other(self.variables.get("site")?).to_owned()),
            "access" => self.run.sites.access(&self.get("site")?, &self.get("peer")?),
            _ => self.variables.get(name).cloned(),
        }
    }

    /// Replaces each `$name`. A variable is empty if the call that sets it was refused.
    fn expand(&self, line: &str) -> String {
        let mut parts = line.split('$');
        let mut expanded = parts.next().unwrap_or_default().to_owned();
        for part in parts {
            let end = part.find(|it: char| !it.is_ascii_alphabetic() && it != '_');
            let (name, rest) = part.split_at(end.unwrap_or(part.len()));
            expanded.extend([self.get(name).unwrap_or_default().as_str(), rest]);
        }
        expanded
    }

    /// Carries out all steps of a section, and leaves its faults as they are.
    pub(super) async fn section(&mut self, name: &str) -> Result<()> {
        let run = self.run;
        for story in run.script.section(name) {
            self.steps(story).await?;
        }
        Ok(())
    }

    /// Carries out a story, and heals its faults.
    pub(super) async fn story(mut self, story: &Story) -> Result<()> {
        let number = self.run.stories.get() + 1;
        self.run.stories.set(number);
        self.set("n", &number.to_string());
        self.run.log(&format!("#{number} {}", story.title));
        self.steps(story).await?;
        self.heal()?;
        hosts::await_overlap_end(self.run, number).await
    }

    async fn steps(&mut self, story: &Story) -> Result<()> {
        for step in &story.steps {
            if !self.step(step).await.with_context(|| format!("{}: {step}", story.title))? {
                self.log(&format!("gives up at {step}"));
                break;
            }
        }
        Ok(())
    }

    fn log(&self, text: &str) {
        self.run.log(&format!("{} {text}", self.expand("#$n $site")));
    }

    /// Returns whether the story continues.
    fn step<'b>(&'b mut self, step: &'b str) -> LocalBoxFuture<'b, Result<bool>> {
        Box::pin(async move {
            let (verb, rest) = first_word(step);
            let verb = &*self.expand(verb);
            match verb {
                "for" => {
                    let (head, step) = rest.split_once(": ").context("a colon is missing")?;
                    let (name, values) = first_word(head);
                    for value in self.expand(values).split(' ') {
                        self.set(name, value);
                        if !self.step(step).await? {
                            return Ok(false);
                        }
                    }
                }
                "each" => {
                    let (list, step) = rest.split_once(" | ").context("a bar is missing")?;
                    let listed = self.call(list, false).await?.unwrap_or_default();
                    for row in rows(&listed).iter().filter_map(Value::as_object) {
                        let before = self.variables.clone();
                        row.iter().for_each(|(name, value)| self.set(name, &text(value)));
                        self.step(step).await?;
                        self.variables = before;
                    }
                }
                "until" | "await" | "must" => {
                    let is_done = self.call(rest, true).await?.is_some();
                    if !is_done && verb == "must" {
                        let step = self.expand(&format!("$site: {rest}"));
                        self.run.violation(format!("a step has failed at {step:.200}"));
                    }
                    return Ok(is_done || verb == "await");
                }
                _ if verb.starts_with(char::is_uppercase) => drop(self.call(step, false).await?),
                _ => return self.simple_step(verb, &self.expand(rest)).await,
            }
            Ok(true)
        })
    }

    async fn simple_step(&mut self, verb: &str, rest: &str) -> Result<bool> {
        let words: Vec<&str> = rest.split_whitespace().collect();
        match (verb, &words[..]) {
            ("set", [name, values @ ..]) => {
                let value = self.random.choice(values).context("it has no values")?;
                self.set(name, value);
            }
            ("sleep", [least, most]) => {
                let (least, most) = (least.parse::<u64>()?, most.parse::<u64>()?);
                sleep(Duration::from_millis(self.random.u64(least * 1_000..=most * 1_000))).await;
            }
            ("find", []) => {
                let mut sites = SITES;
                self.random.shuffle(&mut sites);
                for site in sites {
                    self.set("site", site);
                    let found = self.call("GetVm > host=/host id=/id", false).await?;
                    if found.is_some_and(|vm| vm["phase"] != "passive") {
                        let host = self.get("host").unwrap_or_default();
                        self.set("node", host.trim_start_matches('h'));
                        return Ok(true);
                    }
                }
                return Ok(false);
            }
            ("may-run-twice", names) => {
                let Some(vms) = self.call("ListVms", true).await? else { return Ok(false) };
                let is_named =
                    |vm: &&Value| names.is_empty() || names.iter().any(|it| vm["name"] == *it);
                let vms = rows(&vms).iter().filter(is_named).map(|vm| text(&vm["id"])).collect();
                let story = self.expand("$n").parse()?;
                self.overlap =
                    Some(Overlap { story, vms, begun: since_boot(), end: Duration::MAX });
            }
            ("heal", []) => self.heal()?,
            (_, []) => bail!("there is no such step"),
            (kind, targets) => {
                self.log(&format!("FAULT {kind} {rest}"));
                for target in targets {
                    let (kind, target) = (kind.to_owned(), (*target).to_owned());
                    let fault = Fault { kind, site: self.expand("$site"), target };
                    self.run.sites.set(&fault, true)?;
                    self.faults.push(fault);
                }
            }
        }
        Ok(true)
    }

    fn heal(&mut self) -> Result<()> {
        while let Some(fault) = self.faults.pop() {
            self.log(&format!("HEAL {} {} {}", fault.site, fault.kind, fault.target));
            self.run.sites.set(&fault, false)?;
        }
        if let Some(overlap) = self.overlap.take() {
            let end = since_boot() + hosts::YIELD_TIME;
            self.run.consent.borrow_mut().overlaps.push(Overlap { end, ..overlap });
        }
        Ok(())
    }

    /// Makes the call of a step, and returns its response if that has all that the step expects.
    pub(super) async fn call(&mut self, step: &str, is_awaited: bool) -> Result<Option<Value>> {
        let step = self.expand(step);
        let (step, is_async) = step.strip_suffix(" &").map_or((&*step, false), |it| (it, true));
        let (call, expected) = step.split_once(" > ").unwrap_or((step, ""));
        let (name, message) = first_word(call);
        let message = if message.is_empty() { json!({}) } else { serde_json::from_str(message)? };
        let end = since_boot() + if is_awaited { TIMEOUT } else { self.busy_timeout };
        let reply = loop {
            let reply = match self.send(name, message.clone()).await? {
                Reply::Accepted(it) if self.read(&it, expected) => break Reply::Accepted(it),
                Reply::Accepted(it) => {
                    let message = format!("{:.1000}", it.to_string());
                    Reply::Refused { reason: format!("lacks {expected}"), message }
                }
                reply @ (Reply::Refused { .. } | Reply::Unknown(_)) => reply,
            };
            let may_pass = matches!(reply, Reply::Unknown(_)) || reply.has_reason("VM_BUSY");
            if !(is_awaited || may_pass) || since_boot() > end {
                break reply;
            }
            sleep(RETRY_DELAY).await;
        };
        self.log(&format!("{call:.160} {}: {reply}", self.expand("($project/$vm)")));
        if let Reply::Refused { message, .. } = &reply {
            self.refusals.push((self.variables.clone(), message.clone()));
        }
        let Some(response) = reply.accepted() else { return Ok(None) };
        let is_change = !name.starts_with("Get");
        if let Some(id) = response["operation"].as_str().filter(|_| is_change) {
            self.set("operation", id);
            if !is_async {
                self.send("WaitOperation", json!({"timeoutMs": OPERATION_TIMEOUT_MS})).await?;
            }
        }
        Ok(Some(response))
    }

    /// Checks a response's conditions, and sets variables from it.
    fn read(&mut self, response: &Value, expected: &str) -> bool {
        let at = |pointer: &str| response.pointer(pointer).map(text);
        expected.split_whitespace().all(|it| match it.split_once('=') {
            Some((pointer, value)) if pointer.starts_with('/') => match pointer.strip_suffix('!') {
                Some(pointer) => at(pointer).unwrap_or_default() != value,
                None => at(pointer).unwrap_or_default() == value,
            },
            Some((name, pointer)) => at(pointer).inspect(|it| self.set(name, it)).is_some(),
            None => false,
        })
    }

    /// Makes a call once, and records the deletions that it asks for.
    pub(super) async fn send(&self, name: &str, mut message: Value) -> Result<Reply> {
        let api = &self.run.sites.get(&self.expand("$site"))?.api;
        let request = |name: &str, message: Value| {
            // A variable is missing if the call that sets it was refused.
            let variable = |field: &str| self.get(field).unwrap_or_else(|| "none".to_owned());
            Request::new(self.run.calls.get(name)?, message, variable)
        };
        let deleted = match name {
            "DeleteVm" => {
                let vm = match api.send(&request("GetVm", json!({}))?).await {
                    Reply::Accepted(vm) => vm,
                    reply @ (Reply::Refused { .. } | Reply::Unknown(_)) => return Ok(reply),
                };
                message["vm"] = vm["id"].clone();
                Some(text(&vm["id"]))
            }
            "DeleteOrphan" => self.get("orphan"),
            _ => None,
        };
        let is_new = deleted.filter(|it| self.run.consent.borrow_mut().deleted.insert(it.clone()));
        let reply = api.send(&request(name, message)?).await;
        match (&reply, is_new) {
            (Reply::Accepted(_), _) => drop(self.run.accepted.borrow_mut().insert(name.to_owned())),
            (Reply::Refused { .. }, Some(id)) => {
                self.run.consent.borrow_mut().deleted.remove(&id);
            }
            (Reply::Refused { .. } | Reply::Unknown(_), _) => {}
        }
        Ok(reply)
    }

    /// Makes a call that changes nothing. Returns null if it fails.
    pub(super) async fn fetch(&self, name: &str) -> Result<Value> {
        Ok(self.send(name, json!({})).await?.accepted().unwrap_or_default())
    }
}
