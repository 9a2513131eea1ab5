//! A linearizability checker: Wing and Gong's search, with Lowe's memoization. The search finds a sequential order of one
//! object's operations that explains every result. Each operation must take effect between invocation and completion.

use std::{collections::HashSet, hash::Hash};

/// The sequential specification of an object.
pub(crate) trait Model {
    /// The object's state.
    type State: Clone + Eq + Hash;
    /// An operation, with its result if that is known.
    type Step;

    /// Returns the next state; `None` if the result is impossible in this state. An indeterminate operation is possible
    /// in every state.
    fn apply(state: &Self::State, step: &Self::Step) -> Option<Self::State>;
}

/// An operation with the times of its invocation and completion.
#[derive(Clone, Debug)]
pub(crate) struct Entry<S> {
    pub invoked_ns: u64,
    /// `None` if it is indeterminate: it may take effect at any later time, or never.
    pub returned_ns: Option<u64>,
    pub step: S,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Linearizable {
    Yes,
    /// Not linearizable, with the index of the entry at which the longest attempt failed.
    No(usize),
    /// The search reached its limit of states.
    Undecided,
}

/// An invocation or completion in a doubly linked list, from which the search removes and restores entries.
#[derive(Clone, Copy)]
struct ListNode {
    entry: usize,
    /// For an invocation, the index of its completion.
    completion: Option<usize>,
    prev: usize,
    next: usize,
}

/// Searches for a linearization, visiting at most `states_max` states.
pub(crate) fn linearize<M: Model>(
    start: M::State,
    entries: &[Entry<M::Step>],
    states_max: usize,
) -> Linearizable {
    let mut nodes = build_list(entries);
    let mut remaining = entries.iter().filter(|entry| entry.returned_ns.is_some()).count();
    let mut linearized = vec![0_u64; entries.len().div_ceil(64)];
    let (mut visited, mut stack) = (HashSet::new(), Vec::new());
    let (mut state, mut at) = (start, nodes[0].next);
    let (mut furthest, mut stuck) = (0, 0);
    while remaining > 0 {
        let ListNode { entry, completion, next: after, .. } = nodes[at];
        let is_determinate = usize::from(entries[entry].returned_ns.is_some());
        if let Some(completion) = completion {
            let next = M::apply(&state, &entries[entry].step);
            let bit = (entry / 64, 1 << (entry % 64));
            linearized[bit.0] |= bit.1;
            if let Some(next) =
                next.filter(|next| visited.insert((linearized.clone(), next.clone())))
            {
                if visited.len() > states_max {
                    return Linearizable::Undecided;
                }
                stack.push((at, std::mem::replace(&mut state, next)));
                remaining -= is_determinate;
                unlink(&mut nodes, at);
                unlink(&mut nodes, completion);
                at = nodes[0].next;
            } else {
                linearized[bit.0] &= !bit.1;
                at = after;
            }
            continue;
        }
        // This operation completed without being linearized, so backtrack.
        if stack.len() >= furthest {
            (furthest, stuck) = (stack.len(), entry);
        }
        let Some((last, before)) = stack.pop() else { return Linearizable::No(stuck) };
        state = before;
        let ListNode { entry, completion, .. } = nodes[last];
        linearized[entry / 64] &= !(1 << (entry % 64));
        remaining += usize::from(entries[entry].returned_ns.is_some());
        // Restore in the reverse order of removal.
        relink(&mut nodes, completion.unwrap_or(last));
        relink(&mut nodes, last);
        at = nodes[last].next;
    }
    Linearizable::Yes
}

/// Builds the list of invocations and completions in time order, after a head node. Indeterminate operations complete
/// last.
fn build_list<S>(entries: &[Entry<S>]) -> Vec<ListNode> {
    let mut order = Vec::new();
    for (entry, Entry { invoked_ns, returned_ns, .. }) in entries.iter().enumerate() {
        // Invocations sort before completions at the same time, so the two count as concurrent.
        order.push((*invoked_ns, false, entry));
        order.push((returned_ns.unwrap_or(u64::MAX), true, entry));
    }
    order.sort_unstable();
    let mut nodes = vec![ListNode { entry: 0, completion: None, prev: 0, next: 1 }];
    let mut calls = vec![0; entries.len()];
    for (_, is_completion, entry) in order {
        let at = nodes.len();
        nodes.push(ListNode { entry, completion: None, prev: at - 1, next: at + 1 });
        if is_completion {
            nodes[calls[entry]].completion = Some(at);
        } else {
            calls[entry] = at;
        }
    }
    // The tail is never reached: the completion of a determinate operation comes first.
    let last = nodes.len() - 1;
    nodes.push(ListNode { entry: 0, completion: None, prev: last, next: last + 1 });
    nodes
}

fn unlink(nodes: &mut [ListNode], at: usize) {
    let ListNode { prev, next, .. } = nodes[at];
    nodes[prev].next = next;
    nodes[next].prev = prev;
}

fn relink(nodes: &mut [ListNode], at: usize) {
    let ListNode { prev, next, .. } = nodes[at];
    nodes[prev].next = at;
    nodes[next].prev = at;
}
