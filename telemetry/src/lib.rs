//! Metrics and traces.
//!
//! A metric is a constant in the `metrics.rs` of the crate that measures it, with its name, help text, labels and their
//! bounds. Each crate lists its metrics in `INVENTORY`. The inventories produce docs/reference/metrics.md, the `# HELP` lines and
//! the buckets of histograms.
//!
//! Events are recorded when they happen, in the process's recorder ([`Counter`], [`Histogram`], [`UpDownCounter`]).
//! Current values ([`Gauge`]) are read from the node's state at each scrape and are not kept, so no series outlives its
//! object.

/// Handles of single series, which callers may cache.
pub mod series {
    pub use metrics::{Counter, Histogram};
}

mod metric;
mod recorder;
pub mod trace;

pub use metric::{
    CountGuard, Counter, Gauge, Histogram, Kind, Label, Metric, MetricDesc, Number,
    ObservableCounter, SECONDS, SYNC_SECONDS, UpDownCounter, UpDownSeries,
};
pub use recorder::{Recorder, render};

/// The metrics of this crate.
pub static INVENTORY: &[MetricDesc] = &[trace::SPANS.desc()];
