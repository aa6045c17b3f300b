//! Counters of accepted and rejected requests since this gateway started.

use spalla_service::metric::Metric;
use std::sync::atomic::{AtomicU64, Ordering};

macro_rules! counters {
    ($(#[doc = $help:literal] $name:ident),* $(,)?) => {
        #[derive(Default)]
        pub struct IngressCounters {
            $(#[doc = $help] pub(super) $name: AtomicU64,)*
        }

        /// A snapshot of the counters.
        #[derive(Clone, Copy, Debug, Default, PartialEq, Eq, serde::Serialize)]
        pub struct IngressCounts {
            $(#[doc = $help] pub $name: u64,)*
        }

        impl IngressCounts {
            pub fn metrics(&self) -> Vec<Metric> {
                vec![$(Metric::new(concat!(stringify!($name), "_total"), self.$name, $help.trim()),)*]
            }
        }

        impl IngressCounters {
            pub fn read(&self) -> IngressCounts {
                IngressCounts { $($name: self.$name.load(Ordering::Relaxed),)* }
            }
        }
    };
}

counters!(
    /// Logins with an unknown name or a wrong password.
    bad_credentials,
    /// Logins rejected for now: too many password checks were pending, or the gateway was new and catching up.
    logins_deferred,
    /// Events committed to a log.
    events_committed,
    /// Events that nothing depends on; kept as telemetry only.
    events_local,
    /// Events published with the retain flag; always ignored.
    events_retained,
    /// Events committed to the site group while the mesh group was unreachable.
    events_taken_by_site,
    /// Events that could not be committed (no quorum); the device resends them.
    events_deferred,
    /// Events rejected by the engine, or not allowed for their device.
    events_rejected,
    /// Readings recorded.
    readings,
    /// Payloads that are neither JSON nor CBOR, or violate the contract.
    undecodable,
    /// Payloads that are too large.
    oversize,
    /// Topics outside the native contract.
    unknown_topic,
    /// Messages on which no entry of the profile's convention matched.
    messages_unmatched,
    /// Device proposals of bridges that were invalid or exceeded the limit.
    proposals_rejected,
    /// Sessions ended because their login was changed or revoked.
    sessions_revoked,
    /// Messages of devices that are not declared.
    unknown_device,
    /// Device commands sent by service clients.
    client_commands,
    /// Events rejected because their device exceeded its rate.
    events_rate_limited,
    /// Events that were slowed down because their device had used up its daily budget.
    events_over_day_budget,
    /// Readings rejected because telemetry was full.
    telemetry_full,
    /// Acknowledgements passed to a waiting executor.
    acks_matched,
    /// Acknowledgements that no executor waited for: late, repeated or invented.
    acks_unmatched,
    /// Presented tokens with a valid signature within their validity period.
    tokens_verified,
    /// Presented tokens that are forged, damaged, or outside their validity period.
    tokens_rejected,
);

pub(super) fn count(counter: &AtomicU64) {
    counter.fetch_add(1, Ordering::Relaxed);
}
