//! Records metrics and renders the response to a scrape.

use std::{sync::OnceLock, time::Duration};

use metrics_exporter_prometheus::{Matcher, PrometheusBuilder, PrometheusHandle};

use crate::{Kind, MetricDesc};

/// The recorder of this process. Nodes in one process share it, so their counts add up.
#[derive(Clone)]
pub struct Recorder {
    inventory: &'static [&'static [MetricDesc]],
    global: PrometheusHandle,
}

impl Recorder {
    /// Installs the global recorder for these inventories. Later calls return the same one. `None` if another recorder
    /// is installed.
    #[must_use]
    pub fn start(inventory: &'static [&'static [MetricDesc]]) -> Option<Recorder> {
        static STARTED: OnceLock<Option<PrometheusHandle>> = OnceLock::new();
        let started = STARTED.get_or_init(|| {
            let recorder = builder(inventory).build_recorder();
            let handle = recorder.handle();
            metrics::set_global_recorder(recorder).ok()?;
            describe(inventory);
            spawn_upkeep(handle.clone());
            Some(handle)
        });
        started.clone().map(|global| Recorder { inventory, global })
    }

    /// Renders a scrape: the recorded metrics, and the gauges that `sample` sets now.
    #[must_use]
    pub fn read(&self, sample: impl FnOnce()) -> String {
        let sampled = PrometheusBuilder::new().build_recorder();
        metrics::with_local_recorder(&sampled, || {
            describe(self.inventory);
            sample();
        });
        sampled.handle().render() + &self.global.render()
    }
}

/// Drains histogram samples into their buckets every 5 s. Otherwise they would pile up in a process that is never
/// scraped.
fn spawn_upkeep(handle: PrometheusHandle) {
    const INTERVAL: Duration = Duration::from_secs(5);
    let kept = std::thread::Builder::new().name("metrics".to_owned()).spawn(move || {
        loop {
            std::thread::sleep(INTERVAL);
            handle.run_upkeep();
        }
    });
    // If the thread cannot start, scrapes still drain them.
    drop(kept);
}

fn builder(inventory: &[&[MetricDesc]]) -> PrometheusBuilder {
    inventory.iter().copied().flatten().fold(PrometheusBuilder::new(), |builder, metric| {
        let Kind::Histogram(buckets) = metric.kind else { return builder };
        let named = Matcher::Full(metric.name.to_owned());
        builder.set_buckets_for_metric(named, buckets).expect("it has buckets")
    })
}

fn describe(inventory: &[&[MetricDesc]]) {
    for metric in inventory.iter().copied().flatten() {
        metrics::with_recorder(|recorder| match metric.kind {
            Kind::Counter => {
                recorder.describe_counter(metric.name.into(), None, metric.help.into())
            }
            Kind::Gauge => recorder.describe_gauge(metric.name.into(), None, metric.help.into()),
            Kind::Histogram(_) => {
                recorder.describe_histogram(metric.name.into(), None, metric.help.into());
            }
        });
    }
}

/// Renders inventories as a Markdown table, sorted by name.
#[must_use]
pub fn render(inventory: &[&[MetricDesc]]) -> String {
    let mut metrics: Vec<&MetricDesc> = inventory.iter().copied().flatten().collect();
    metrics.sort_by_key(|metric| metric.name);
    let rows = metrics.iter().map(|metric| {
        let kind = match metric.kind {
            Kind::Counter => "counter",
            Kind::Gauge => "gauge",
            Kind::Histogram(_) => "histogram",
        };
        let labels = metric.labels.iter();
        let labels = labels.map(|label| format!("`{}`: {}", label.name, label.values));
        let labels = labels.collect::<Vec<_>>().join("; ");
        format!("| `{}` | {kind} | {} | {labels} |\n", metric.name, metric.help)
    });
    format!("| name | kind | what | labels |\n|---|---|---|---|\n{}", rows.collect::<String>())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Counter, Gauge, Histogram, Label, UpDownCounter};

    const OF: Label = Label { name: "of", values: "`a`, `b`" };
    static COUNTED: Counter<1> = Counter::new("counted_total", "What happens.", [OF]);
    static TOOK: Histogram<0> = Histogram::new("took_seconds", "How long.", [], &[1.0, 2.0]);
    static THERE: UpDownCounter<0> = UpDownCounter::new("there", "How many.", []);
    static READ: Gauge<1> = Gauge::new("read", "What is.", [OF]);
    static INVENTORY: &[&[MetricDesc]] =
        &[&[COUNTED.desc(), TOOK.desc(), THERE.desc(), READ.desc()]];

    #[test]
    fn counters_persist_and_gauges_last_one_scrape() {
        let recorder = Recorder::start(INVENTORY).unwrap();
        COUNTED.of(["a"]).increment(2);
        TOOK.of::<&str>([]).record(1.5);
        let present = THERE.enter::<&str>([]);
        let first = recorder.read(|| READ.set(["a"], 7_u64));
        for line in [
            "# HELP counted_total What happens.",
            "counted_total{of=\"a\"} 2",
            "took_seconds_bucket{le=\"1\"} 0",
            "took_seconds_bucket{le=\"2\"} 1",
            "there 1",
            "read{of=\"a\"} 7",
        ] {
            assert!(first.lines().any(|rendered| rendered == line), "{line} is not in:\n{first}");
        }
        drop(present);
        let second = recorder.read(|| READ.set(["b"], 8_u64));
        for (line, is_there) in [
            ("counted_total{of=\"a\"} 2", true),
            ("there 0", true),
            ("read{of=\"b\"} 8", true),
            ("read{of=\"a\"} 7", false),
        ] {
            assert_eq!(
                second.lines().any(|rendered| rendered == line),
                is_there,
                "{line}:\n{second}"
            );
        }
    }
}
