//! Decodes commands as they are stored in the log and sent between nodes. A decoded command must survive a round trip.
#![no_main]

use domain::{codec, envelope::Envelope};

libfuzzer_sys::fuzz_target!(
    init: novacron_fuzz::write_samples(novacron_fuzz::history().0),
    |bytes: &[u8]| {
        if let Ok(envelope) = codec::decode::<Envelope>(bytes) {
            let again = codec::decode(&codec::encode(&envelope));
            assert_eq!(again.ok(), Some(envelope));
        }
    }
);
