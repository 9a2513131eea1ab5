//! Proves once that the largest types are `Send` and `Sync`.
//!
//! The compiler derives both traits from the thousands of types inside, and does so again in nearly every async function
//! that holds one. These proofs can take most of the time to check a crate (docs/adr/0059). An explicit `impl` ends
//! the search. It is sound because the compiler still checks every part, here.

use crate::State;

/// Implements `Send` and `Sync` for a type. The pattern or patterns must bind all of its parts, without `..` or `_`.
macro_rules! thread_safe {
    ($type:ty, $($pattern:pat => $parts:expr),+ $(,)?) => {
        #[allow(unsafe_code, reason = "the function checks the bounds that the compiler would")]
        #[deny(unused_variables)]
        const _: fn($type) = {
            // SAFETY: the function below compiles only if every part is `Send` and `Sync`.
            unsafe impl Send for $type {}
            // SAFETY: likewise.
            unsafe impl Sync for $type {}

            fn check(_: impl Send + Sync) {}
            |value| match value { $($pattern => check($parts),)+ }
        };
    };
}
pub(crate) use thread_safe;

thread_safe! {
    State,
    State {
        epoch, index, now_ms, last_wall_ms, chain, last_tick_hash, protocol_version, protocol_since,
        cluster, leases, scaled_workers, conditions, canaries, readings, voters, next_alert_evaluation_ms,
        trends, pending_vm_events, hosts_billed_wall_ms, audit_head, audit_marks, audit_branches, requests,
        events, tables, indexes,
    } => (
        epoch, index, now_ms, last_wall_ms, chain, last_tick_hash, protocol_version, protocol_since,
        cluster, leases, scaled_workers, conditions, canaries, readings, voters, next_alert_evaluation_ms,
        trends, pending_vm_events, hosts_billed_wall_ms, audit_head, audit_marks, audit_branches, requests,
        events, tables, indexes,
    ),
}
