//! A client for the OpenTelemetry protocol: OTLP over HTTP, encoded as JSON.

use crate::config::{Config, Traces};
use serde_json::{Value, json};
use std::time::Duration;

const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);

/// The status code of a span that has failed.
pub const ERROR: u8 = 2;

#[derive(Clone)]
pub struct Collector {
    pub sample_percent: u8,
    url: String,
    /// The attributes that describe this gateway.
    resource: Value,
    http: reqwest::Client,
}

impl Collector {
    /// Fails if the certificate authorities of the system cannot be loaded.
    pub fn new(config: &Config, traces: &Traces) -> reqwest::Result<Self> {
        let resource = attributes([
            ("service.name", "spalla"),
            ("service.namespace", &config.mesh),
            ("service.instance.id", &config.node.to_string()),
            ("spalla.site", config.site.as_str()),
        ]);
        let http = reqwest::Client::builder().timeout(REQUEST_TIMEOUT).build()?;
        Ok(Self { sample_percent: traces.sample_percent, url: traces.url.clone(), resource, http })
    }

    /// The error does not contain the URL, which may include a password.
    pub async fn send(&self, spans: &[Value]) -> reqwest::Result<()> {
        let scope = json!({ "name": "spalla", "version": env!("CARGO_PKG_VERSION") });
        let body = json!({ "resourceSpans": [{
            "resource": { "attributes": self.resource }, "scopeSpans": [{ "scope": scope, "spans": spans }],
        }] });
        let request = self.http.post(&self.url).json(&body);
        request.send().await.and_then(reqwest::Response::error_for_status).map(drop).map_err(reqwest::Error::without_url)
    }
}

pub fn attributes<'a>(values: impl IntoIterator<Item = (&'a str, &'a str)>) -> Value {
    // JSON has 64-bit integers as strings, too.
    let kind = |key| if key == "http.response.status_code" { "intValue" } else { "stringValue" };
    values.into_iter().map(|(key, value)| json!({ "key": key, "value": { kind(key): value } })).collect()
}
