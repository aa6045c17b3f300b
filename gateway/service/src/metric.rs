//! One number of `/metrics`, with its description.

use std::fmt;

pub struct Metric {
    /// Without the prefix `spalla_`. The name of a counter ends with `_total`; all others are gauges.
    pub name: &'static str,
    pub value: u64,
    /// One line.
    pub help: &'static str,
}

impl Metric {
    pub fn new(name: &'static str, value: u64, help: &'static str) -> Self {
        Self { name, value, help }
    }
}

/// The Prometheus text format.
impl fmt::Display for Metric {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { name, value, help } = self;
        let kind = if name.ends_with("_total") { "counter" } else { "gauge" };
        writeln!(f, "# HELP spalla_{name} {help}\n# TYPE spalla_{name} {kind}\nspalla_{name} {value}")
    }
}
