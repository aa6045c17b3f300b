//! Sends traces to an OpenTelemetry collector.
//!
//! ```text
//! spans of requests and device events (milliseconds) -> requests --.
//! history of ended flows (up to days)                -> flows -----+-> collector: POST /v1/traces (OTLP, JSON)
//! ```

mod collector;
mod flows;
mod requests;

pub use collector::Collector;
pub use flows::FlowTraceExport;
pub use requests::export_request_spans;
