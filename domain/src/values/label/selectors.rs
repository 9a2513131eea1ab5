//! An index of label selectors. A query reads the selectors that can match, not all of a project.

use imbl::OrdSet;
use smol_str::SmolStr;

use super::{LabelKey, Labels};
use crate::{name::Name, table::shift};

type Label = (LabelKey, SmolStr);

fn label_pairs(labels: &Labels) -> impl Iterator<Item = Label> {
    labels.iter().map(|(key, value)| (key.clone(), SmolStr::new(value)))
}

/// Selectors by project, each with its owner `K`. The labels are sorted. No entry has the owner `None`, which is the
/// lower bound of a range.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Selectors<K: Ord + Clone>(OrdSet<(Name, Vec<Label>, Option<K>)>);

impl<K: Ord + Clone> Default for Selectors<K> {
    fn default() -> Selectors<K> {
        Selectors(OrdSet::new())
    }
}

impl<K: Ord + Clone> Selectors<K> {
    /// Replaces an entry: a project, a selector and its owner.
    pub(crate) fn shift(&mut self, entries: [Option<(&Name, &Labels, K)>; 2]) {
        let [old, new] = entries.map(|entry| {
            let (project, selector, owner) = entry?;
            Some((project.clone(), label_pairs(selector).collect(), Some(owner)))
        });
        shift(&mut self.0, old, new);
    }

    /// The owners of a project's selectors that match these labels.
    pub(crate) fn matching(&self, project: &Name, labels: &Labels) -> Vec<K> {
        let labels: Vec<Label> = label_pairs(labels).collect();
        let mut found = Vec::new();
        // A matching selector is a subset of the labels. A subset grows only while some selector begins with it.
        let mut subsets = vec![(Vec::new(), labels.as_slice())];
        while let Some((subset, rest)) = subsets.pop() {
            let entries = self.0.range((project.clone(), subset.clone(), None)..);
            let mut entries = entries
                .take_while(|(owner, selector, _)| {
                    owner == project && selector.starts_with(&subset)
                })
                .peekable();
            while let Some((.., owner)) = entries.next_if(|(_, it, _)| *it == subset) {
                found.extend(owner.clone());
            }
            if entries.next().is_some() {
                subsets.extend(rest.iter().enumerate().map(|(index, label)| {
                    ([subset.as_slice(), std::slice::from_ref(label)].concat(), &rest[index + 1..])
                }));
            }
        }
        found
    }
}
