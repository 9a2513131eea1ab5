//! Metrics common to all drivers.

use telemetry::{Counter, Histogram, Label, MetricDesc, SECONDS};

const DRIVER: Label = Label { name: "driver", values: "the driver's kind: `libvirt`, `simulator`" };
const CALL: Label = Label { name: "call", values: "the driver's method; there are about 20" };

pub(crate) static CALLS: Counter<3> = Counter::new(
    "novacron_driver_calls_total",
    "Driver calls that have ended.",
    [
        DRIVER,
        CALL,
        Label {
            name: "outcome",
            values: "`ok`; `given_up` if the caller stopped waiting; or the kind of error: `transient`, `permanent`, `not_found`, `conflict`, `quota`, `capacity`, `throttled`, `locked`, `auth`, `fenced`, `protocol`, `ambiguous`",
        },
    ],
);
pub(crate) static CALL_SECONDS: Histogram<2> = Histogram::new(
    "novacron_driver_call_duration_seconds",
    "Duration of driver calls, including failed ones. A migration's `send` is one call.",
    [DRIVER, CALL],
    SECONDS,
);

/// Descriptions of all driver metrics.
pub static INVENTORY: &[MetricDesc] = &[CALLS.desc(), CALL_SECONDS.desc()];
