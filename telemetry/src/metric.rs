//! Metric types, each with a name, help text and labels.

use std::{marker::PhantomData, time::Duration};

use metrics::{Key, Metadata, SharedString};

/// Buckets for latencies that users notice: 1 ms to 5 min, in seconds.
pub const SECONDS: &[f64] = &[
    0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.5, 5.0, 10.0, 30.0, 60.0, 300.0,
];
/// Buckets for disk latencies: 0.1 ms to 10 s, in seconds.
pub const SYNC_SECONDS: &[f64] = &[
    0.000_1, 0.000_25, 0.000_5, 0.001, 0.002, 0.004, 0.008, 0.016, 0.032, 0.064, 0.128, 0.256,
    0.512, 1.0, 10.0,
];

const METADATA: Metadata<'static> = Metadata::new("novacron", metrics::Level::INFO, None);

/// A label, and the bound on its values. Unbounded cardinality would overload Prometheus.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Label {
    /// The label's name in Prometheus.
    pub name: &'static str,
    /// The possible values and their number, for docs/reference/metrics.md.
    pub values: &'static str,
}

/// The Prometheus type of a metric.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Kind {
    /// It only grows, until the process ends.
    Counter,
    /// It goes up and down.
    Gauge,
    /// A histogram with these upper bounds of buckets.
    Histogram(&'static [f64]),
}

/// A metric's description, for scrapes and documentation.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct MetricDesc {
    /// Its name, with its unit.
    pub name: &'static str,
    /// The metric's Prometheus type.
    pub kind: Kind,
    /// The text of the `# HELP` line.
    pub help: &'static str,
    /// Its labels, in the order in which their values are passed.
    pub labels: &'static [Label],
}

/// A metric with `LABELS` labels. The marker type `Use` selects its methods.
#[derive(Clone, Copy, Debug)]
pub struct Metric<const LABELS: usize, Use> {
    name: &'static str,
    help: &'static str,
    labels: [Label; LABELS],
    kind: Kind,
    usage: PhantomData<Use>,
}

/// A counter that is incremented when an event happens.
pub type Counter<const LABELS: usize> = Metric<LABELS, CounterUse>;
/// A distribution of durations or sizes, recorded when they occur.
pub type Histogram<const LABELS: usize> = Metric<LABELS, HistogramUse>;
/// A gauge that counts things in progress, updated as they begin and end.
pub type UpDownCounter<const LABELS: usize> = Metric<LABELS, UpDownUse>;
/// A gauge that is set at each scrape.
pub type Gauge<const LABELS: usize> = Metric<LABELS, GaugeUse>;

/// A counter whose total since the process started is set at each scrape.
pub type ObservableCounter<const LABELS: usize> = Metric<LABELS, ObservableUse>;

/// See [`Counter`].
#[derive(Clone, Copy, Debug)]
pub struct CounterUse;
/// See [`Histogram`].
#[derive(Clone, Copy, Debug)]
pub struct HistogramUse;
/// See [`UpDownCounter`].
#[derive(Clone, Copy, Debug)]
pub struct UpDownUse;
/// See [`Gauge`].
#[derive(Clone, Copy, Debug)]
pub struct GaugeUse;
/// See [`ObservableCounter`].
#[derive(Clone, Copy, Debug)]
pub struct ObservableUse;

impl<const LABELS: usize, Use> Metric<LABELS, Use> {
    const fn make(
        name: &'static str,
        help: &'static str,
        labels: [Label; LABELS],
        kind: Kind,
    ) -> Self {
        Metric { name, help, labels, kind, usage: PhantomData }
    }

    /// Returns its description for an inventory.
    #[must_use]
    pub const fn desc(&'static self) -> MetricDesc {
        MetricDesc { name: self.name, kind: self.kind, help: self.help, labels: &self.labels }
    }

    fn key<S: Into<SharedString>>(&self, values: [S; LABELS]) -> Key {
        let labels = self.labels.iter().zip(values);
        let labels = labels.map(|(label, value)| metrics::Label::new(label.name, value));
        Key::from_parts(self.name, labels.collect::<Vec<_>>())
    }
}

impl<const LABELS: usize> Counter<LABELS> {
    /// Defines a counter. Its name ends in `_total`.
    #[must_use]
    pub const fn new(
        name: &'static str,
        help: &'static str,
        labels: [Label; LABELS],
    ) -> Counter<LABELS> {
        Metric::make(name, help, labels, Kind::Counter)
    }

    /// Returns the series for these label values. Cache it on hot paths: the lookup costs more than counting.
    pub fn of<S: Into<SharedString>>(&self, values: [S; LABELS]) -> metrics::Counter {
        metrics::with_recorder(|recorder| recorder.register_counter(&self.key(values), &METADATA))
    }
}

impl<const LABELS: usize> Histogram<LABELS> {
    /// Defines a histogram. Its name ends in its unit.
    #[must_use]
    pub const fn new(
        name: &'static str,
        help: &'static str,
        labels: [Label; LABELS],
        buckets: &'static [f64],
    ) -> Histogram<LABELS> {
        Metric::make(name, help, labels, Kind::Histogram(buckets))
    }

    /// Returns the series for these label values, which may be cached.
    pub fn of<S: Into<SharedString>>(&self, values: [S; LABELS]) -> metrics::Histogram {
        metrics::with_recorder(|recorder| recorder.register_histogram(&self.key(values), &METADATA))
    }
}

impl<const LABELS: usize> UpDownCounter<LABELS> {
    /// Defines the gauge. Its name ends in its unit, if it has one.
    #[must_use]
    pub const fn new(
        name: &'static str,
        help: &'static str,
        labels: [Label; LABELS],
    ) -> UpDownCounter<LABELS> {
        Metric::make(name, help, labels, Kind::Gauge)
    }

    /// Increments the gauge until the result is dropped.
    #[must_use]
    pub fn enter<S: Into<SharedString>>(&self, values: [S; LABELS]) -> CountGuard {
        self.of(values).enter()
    }

    /// Returns the series for these label values, which may be cached.
    pub fn of<S: Into<SharedString>>(&self, values: [S; LABELS]) -> UpDownSeries {
        let key = self.key(values);
        UpDownSeries(metrics::with_recorder(|recorder| recorder.register_gauge(&key, &METADATA)))
    }
}

/// One series of an [`UpDownCounter`].
#[derive(Clone)]
pub struct UpDownSeries(metrics::Gauge);

impl UpDownSeries {
    /// Increments the gauge until the result is dropped.
    #[must_use]
    pub fn enter(&self) -> CountGuard {
        self.0.increment(1.0);
        CountGuard(self.0.clone())
    }
}

/// Decrements its [`UpDownCounter`] when dropped.
pub struct CountGuard(metrics::Gauge);

impl Drop for CountGuard {
    fn drop(&mut self) {
        self.0.decrement(1.0);
    }
}

impl<const LABELS: usize> Gauge<LABELS> {
    /// Defines a gauge. Its name ends in its unit, if it has one.
    #[must_use]
    pub const fn new(
        name: &'static str,
        help: &'static str,
        labels: [Label; LABELS],
    ) -> Gauge<LABELS> {
        Metric::make(name, help, labels, Kind::Gauge)
    }

    /// Sets the value. Call it within [`Recorder::read`](crate::Recorder::read).
    pub fn set<S: Into<SharedString>>(&self, values: [S; LABELS], value: impl Number) {
        let key = self.key(values);
        let gauge = metrics::with_recorder(|recorder| recorder.register_gauge(&key, &METADATA));
        gauge.set(value.to_f64());
    }
}

impl<const LABELS: usize> ObservableCounter<LABELS> {
    /// Defines the counter. Its name ends in `_total`.
    #[must_use]
    pub const fn new(
        name: &'static str,
        help: &'static str,
        labels: [Label; LABELS],
    ) -> ObservableCounter<LABELS> {
        Metric::make(name, help, labels, Kind::Counter)
    }

    /// Sets the total. Call it within [`Recorder::read`](crate::Recorder::read).
    pub fn set<S: Into<SharedString>>(&self, values: [S; LABELS], value: u64) {
        let key = self.key(values);
        let sum = metrics::with_recorder(|recorder| recorder.register_counter(&key, &METADATA));
        sum.absolute(value);
    }
}

/// A value that a gauge can hold.
pub trait Number {
    /// Converts it for Prometheus: durations to seconds, booleans to 0 or 1.
    fn to_f64(self) -> f64;
}

impl Number for f64 {
    fn to_f64(self) -> f64 {
        self
    }
}

impl Number for bool {
    fn to_f64(self) -> f64 {
        f64::from(u8::from(self))
    }
}

impl Number for u64 {
    #[expect(clippy::cast_precision_loss, reason = "precision beyond 2^53 is not needed")]
    fn to_f64(self) -> f64 {
        self as f64
    }
}

impl Number for usize {
    #[expect(clippy::cast_precision_loss, reason = "precision beyond 2^53 is not needed")]
    fn to_f64(self) -> f64 {
        self as f64
    }
}

impl Number for u32 {
    fn to_f64(self) -> f64 {
        f64::from(self)
    }
}

impl Number for Duration {
    fn to_f64(self) -> f64 {
        self.as_secs_f64()
    }
}
