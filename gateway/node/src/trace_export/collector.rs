//! A client for the OpenTelemetry protocol: OTLP over HTTP, encoded as JSON.

use crate::config::{Config, Traces};
use anyhow::{Context, Result, ensure};
use reqwest::header::{HeaderMap, HeaderName, HeaderValue};
use serde_json::{Value, json};
use spalla_shared::text_file::decode_unicode;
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
    /// Fails if the headers or the certificate authorities cannot be loaded.
    pub fn new(config: &Config, traces: &Traces) -> Result<Self> {
        let resource = attributes([
            ("service.name", "spalla"),
            ("service.namespace", &config.mesh),
            ("service.instance.id", &config.node.to_string()),
            ("spalla.site", config.site.as_str()),
        ]);
        Ok(Self { sample_percent: traces.sample_percent, url: traces.url.clone(), resource, http: client(traces)? })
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

fn client(traces: &Traces) -> Result<reqwest::Client> {
    let read =
        |file: &std::path::Path| std::fs::read(file).and_then(decode_unicode).with_context(|| format!("cannot read {}", file.display()));
    let mut builder = reqwest::Client::builder().timeout(REQUEST_TIMEOUT);
    if let Some(file) = &traces.headers_file {
        let headers = parse_headers(&read(file)?).with_context(|| file.display().to_string())?;
        // A redirect would take the API key to another host.
        builder = builder.default_headers(headers).redirect(reqwest::redirect::Policy::none());
    }
    if let Some(file) = &traces.ca {
        let authorities = reqwest::Certificate::from_pem_bundle(read(file)?.as_bytes())?;
        ensure!(!authorities.is_empty(), "{} contains no certificate in PEM format", file.display());
        builder = builder.tls_certs_only(authorities);
    }
    Ok(builder.build()?)
}

/// An error does not quote its line, which may be a secret.
fn parse_headers(text: &str) -> Result<HeaderMap> {
    let parse = |line: &str| {
        let (name, value) = line.split_once(':')?;
        Some((name.trim().parse::<HeaderName>().ok()?, value.trim().parse::<HeaderValue>().ok()?))
    };
    let lines = (1..).zip(text.lines()).filter(|(_, line)| !line.trim().is_empty());
    lines.map(|(number, line)| parse(line).with_context(|| format!("line {number} is no header; write `Name: value`"))).collect()
}

pub fn attributes<'a>(values: impl IntoIterator<Item = (&'a str, &'a str)>) -> Value {
    // JSON has 64-bit integers as strings, too.
    let kind = |key| if key == "http.response.status_code" { "intValue" } else { "stringValue" };
    values.into_iter().map(|(key, value)| json!({ "key": key, "value": { kind(key): value } })).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn headers_are_read_as_editors_save_them() {
        let headers = parse_headers("Authorization: Basic a:b==\r\n\r\nX-Team:7 \r\n").unwrap();
        assert_eq!(headers["authorization"], "Basic a:b==");
        assert_eq!(headers["x-team"], "7");
        assert_eq!(parse_headers("a: b\nkey=s3cret").unwrap_err().to_string(), "line 2 is no header; write `Name: value`");
    }
}
