//! Parses the filters and sort orders of list requests.
#![no_main]

const SAMPLES: [&str; 3] =
    ["phase=running AND labels.tier!=gold AND name:web", "spec.vcpus=2", "name desc"];

libfuzzer_sys::fuzz_target!(
    init: novacron_fuzz::write_samples(SAMPLES.map(Into::into)),
    |text: &str| novacron::api::try_filter(text)
);
