//! Rules by which a proxy gives chosen requests a response that its mock cannot produce.

use std::{
    sync::{Arc, Mutex, Weak},
    time::Duration,
};

/// The proxy's action on a request that matches a rule.
pub enum Action {
    /// Responds with this status and body. The request is not carried out.
    Respond(u16, String),
    /// Responds with this body at once, and carries the request out after the delay.
    Defer(Duration, String),
    /// Carries it out and changes the response. The rule counts only responses that it has changed.
    Edit(Box<dyn Fn(&str) -> String + Send + Sync>),
    /// Only counts it.
    Count,
}

/// A rule. It applies until the test drops it.
pub struct Rule {
    /// A request matches if its method, path and body contain all of these.
    parts: Vec<String>,
    pub action: Action,
    /// How often it applies at most.
    max_applications: usize,
    applied: Mutex<usize>,
}

impl Rule {
    /// How often it has applied.
    pub fn count(&self) -> usize {
        *self.applied.lock().unwrap()
    }

    /// Counts one application, unless the rule is used up.
    pub fn try_apply(&self) -> bool {
        let mut applied = self.applied.lock().unwrap();
        let applies = *applied < self.max_applications;
        *applied += usize::from(applies);
        applies
    }
}

/// The rules of one proxy.
#[derive(Default)]
pub struct Script(Mutex<Vec<Weak<Rule>>>);

impl Script {
    /// Adds a rule for the next matching request.
    pub fn once(&self, parts: &[&str], action: Action) -> Arc<Rule> {
        self.add(parts, action, 1)
    }

    /// Adds a rule for all matching requests.
    pub fn always(&self, parts: &[&str], action: Action) -> Arc<Rule> {
        self.add(parts, action, usize::MAX)
    }

    fn add(&self, parts: &[&str], action: Action, max_applications: usize) -> Arc<Rule> {
        let parts = parts.iter().map(|part| (*part).to_owned()).collect();
        let rule = Arc::new(Rule { parts, action, max_applications, applied: Mutex::default() });
        self.0.lock().unwrap().push(Arc::downgrade(&rule));
        rule
    }

    /// The rules that match a request, the oldest first.
    pub fn matching(&self, line: &str) -> Vec<Arc<Rule>> {
        let rules = self.0.lock().unwrap();
        let held = rules.iter().filter_map(Weak::upgrade);
        held.filter(|rule| rule.parts.iter().all(|part| line.contains(part))).collect()
    }
}
