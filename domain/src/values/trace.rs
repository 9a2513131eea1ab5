//! W3C Trace Context. It is only propagated, and no decision depends on it.

use std::fmt;

use serde::{Deserialize, Serialize};

/// A span context: a trace and a span in it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "(u64, u64, u64, bool)", into = "(u64, u64, u64, bool)")]
pub struct Trace {
    /// The trace; never 0.
    pub id: TraceId,
    /// The parent of new spans; never 0.
    pub span: u64,
    /// Whether its spans are exported.
    pub sampled: bool,
}

/// The identity of a trace.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TraceId(pub u128);

impl fmt::Display for TraceId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:032x}", self.0)
    }
}

impl From<(u64, u64, u64, bool)> for Trace {
    fn from((high, low, span, sampled): (u64, u64, u64, bool)) -> Trace {
        Trace { id: TraceId(u128::from(high) << 64 | u128::from(low)), span, sampled }
    }
}

#[expect(clippy::cast_possible_truncation, reason = "splits the number into two halves")]
impl From<Trace> for (u64, u64, u64, bool) {
    fn from(trace: Trace) -> (u64, u64, u64, bool) {
        ((trace.id.0 >> 64) as u64, trace.id.0 as u64, trace.span, trace.sampled)
    }
}

impl Trace {
    /// Reads a `traceparent`: `00-TRACE-SPAN-FLAGS` in hexadecimal.
    #[must_use]
    pub fn parse(text: &str) -> Option<Trace> {
        let hex = |text: &str, digits: usize| {
            let is_valid = text.len() == digits && text.bytes().all(|b| b.is_ascii_hexdigit());
            is_valid.then(|| u128::from_str_radix(text, 16).ok()).flatten()
        };
        let mut parts = text.split('-');
        let version = hex(parts.next()?, 2)?;
        let id = hex(parts.next()?, 32).filter(|id| *id != 0)?;
        let span = u64::try_from(hex(parts.next()?, 16)?).ok().filter(|span| *span != 0)?;
        let flags = hex(parts.next()?, 2)?;
        // Later versions may append fields; version 0 may not.
        let is_known = version != 0xff && (version != 0 || parts.next().is_none());
        is_known.then_some(Trace { id: TraceId(id), span, sampled: flags & 1 == 1 })
    }

    /// The context of an operation's step with this number, given the operation's own context.
    #[must_use]
    pub fn step_context(self, number: usize) -> Trace {
        Trace { span: self.span.wrapping_add(number as u64 + 1).max(1), ..self }
    }
}

impl fmt::Display for Trace {
    /// Formats it as a `traceparent`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "00-{}-{:016x}-{:02x}", self.id, self.span, u8::from(self.sampled))
    }
}
