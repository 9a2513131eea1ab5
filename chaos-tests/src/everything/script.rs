//! Reads the stories. The top of `stories.txt` describes their format.

use std::collections::BTreeMap;

use anyhow::{Context, Result, ensure};

use super::api::Calls;

/// The section that lists the calls which no story makes.
const EXEMPT: &str = "exempt";

/// The stories, by section.
pub(super) struct Script(BTreeMap<String, Vec<Story>>);

pub(super) struct Story {
    pub(super) title: String,
    pub(super) steps: Vec<String>,
}

impl Story {
    pub(super) fn has_call(&self, call: &str) -> bool {
        self.steps.iter().any(|step| step.split([' ', ':']).any(|word| word == call))
    }
}

impl Script {
    pub(super) fn parse(text: &str, calls: &Calls) -> Result<Script> {
        let (mut sections, mut section) = (BTreeMap::<String, Vec<Story>>::new(), "");
        for line in text.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
            if let Some(name) = line.strip_prefix('[').and_then(|it| it.strip_suffix(']')) {
                section = name;
                continue;
            }
            let stories = sections.entry(section.to_owned()).or_default();
            let Some(step) = line.strip_prefix("    ") else {
                stories.push(Story { title: line.to_owned(), steps: Vec::new() });
                continue;
            };
            for name in step.split([' ', ':']).filter(|word| word.starts_with(char::is_uppercase)) {
                ensure!(calls.get(name).is_ok(), "{step}: there is no call {name}");
            }
            let story = stories.last_mut().with_context(|| format!("{step}: it has no title"))?;
            story.steps.push(step.to_owned());
        }
        Ok(Script(sections))
    }

    pub(super) fn section(&self, name: &str) -> &[Story] {
        self.0.get(name).map_or(&[], Vec::as_slice)
    }

    pub(super) fn lanes(&self) -> impl Iterator<Item = &[Story]> {
        self.0.iter().filter(|(name, _)| name.starts_with("lane ")).map(|(_, it)| it.as_slice())
    }

    pub(super) fn is_exempt(&self, call: &str) -> bool {
        self.section(EXEMPT).iter().any(|reason| reason.has_call(call))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_change_is_in_a_story() {
        let calls = Calls::from_descriptors().unwrap();
        let script = Script::parse(include_str!("stories.txt"), &calls).unwrap();
        let is_told = |call: &&str| script.0.values().flatten().any(|story| story.has_call(call));
        assert_eq!(calls.changes().filter(|call| !is_told(call)).collect::<Vec<_>>(), [""; 0]);
    }
}
