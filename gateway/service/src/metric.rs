//! `/metrics`, in the Prometheus text format.

pub use prometheus_client::encoding::prometheus_text::CONTENT_TYPE;
pub use prometheus_client::metrics::counter::Counter;
pub use prometheus_client::metrics::family::Family;
pub use prometheus_client::metrics::gauge::{ConstGauge, Gauge};
pub use prometheus_client::metrics::histogram::Histogram;
pub use prometheus_client::registry::Registry;

use prometheus_client::encoding::prometheus_text;
use prometheus_client::metrics::counter::ConstCounter;

/// The current value of a metric without labels. The status of a gateway shows such numbers too.
pub struct Metric {
    /// Without the prefix `spalla_`. The name of a counter ends with `_total`; all others are gauges.
    pub name: &'static str,
    pub value: u64,
    /// One line, with a full stop.
    pub help: &'static str,
}

impl Metric {
    pub fn new(name: &'static str, value: u64, help: &'static str) -> Self {
        Self { name, value, help }
    }
}

/// The registry for one request. Register histograms and metrics with labels in it.
pub fn registry(metrics: impl IntoIterator<Item = Metric>) -> Registry {
    let mut registry = Registry::with_prefix("spalla");
    for Metric { name, value, help } in metrics {
        // The registry adds the full stop and the suffix.
        let help = help.trim_end_matches('.');
        match name.strip_suffix("_total") {
            Some(name) => registry.register(name, help, ConstCounter::new(value)),
            None => registry.register(name, help, ConstGauge::new(value)),
        }
    }
    registry
}

/// Its media type is [`CONTENT_TYPE`].
pub fn encode(registry: &Registry) -> String {
    let mut text = String::new();
    prometheus_text::encode(&mut text, registry).expect("writing to a string succeeds");
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_and_descriptions_are_written_as_given() {
        let text = encode(&registry([Metric::new("sent_total", 7, "Messages sent."), Metric::new("open", 2, "Open ones. Or none.")]));
        let expected = [
            "# HELP spalla_sent_total Messages sent.",
            "# TYPE spalla_sent_total counter",
            "spalla_sent_total 7",
            "# HELP spalla_open Open ones. Or none.",
            "# TYPE spalla_open gauge",
            "spalla_open 2",
        ];
        assert_eq!(text.lines().collect::<Vec<_>>(), expected);
    }
}
