//! Calls the public API inside this process, with the session of the person who opened the page. Pages have no other access to the gateway,
//! so they can show and do only what the API allows this person.

use super::error::{ApiRefusal, PageError};
use super::form_responses::FormPage;
use super::{templates, translations};
use axum::body::Bytes;
use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use axum::http::{HeaderValue, Method, header};
use axum::response::{Html, IntoResponse, Response};
use jiff::tz::TimeZone;
use minijinja::value::Serde;
use serde_json::{Value, json};
use spalla_api::content::Reply;
use spalla_api::{ApiError, Outgoing};
use spalla_service::cookies::{LANGUAGE_COOKIE, SESSION_COOKIE, ZONE_COOKIE, cookie};
use std::convert::Infallible;
use std::net::SocketAddr;

/// One request of a browser.
#[derive(Clone)]
pub struct Client {
    api: spalla_api::Client,
    host: Option<HeaderValue>,
    pub language: String,
    /// Path and query of the page, or of the page that has sent the form, to return to it after the login.
    pub address: String,
    /// For pages about buildings in several time zones. `None`: not known yet.
    pub browser_zone: Option<String>,
    /// The browser uses HTTPS, possibly through a proxy.
    pub is_secure: bool,
    /// Why the form was refused that this page has sent.
    refusal: Option<ApiRefusal>,
}

impl Client {
    pub async fn get(&self, path: &str) -> Result<Value, ApiRefusal> {
        self.call(Method::GET, path, None).await
    }

    pub async fn post(&self, path: &str, body: &Value) -> Result<Value, ApiRefusal> {
        self.call(Method::POST, path, Some(("application/json", body.to_string().into()))).await
    }

    pub async fn put(&self, path: &str, body: &Value) -> Result<Value, ApiRefusal> {
        self.call(Method::PUT, path, Some(("application/json", body.to_string().into()))).await
    }

    pub async fn put_file(&self, path: &str, file: Bytes) -> Result<Value, ApiRefusal> {
        self.call(Method::PUT, path, Some(("application/octet-stream", file))).await
    }

    pub async fn delete(&self, path: &str) -> Result<Value, ApiRefusal> {
        self.call(Method::DELETE, path, None).await
    }

    /// Declares resources from YAML documents.
    pub async fn apply(&self, yaml: String, dry_run: bool) -> Result<Value, ApiRefusal> {
        self.call(Method::POST, &format!("/apply?dry_run={dry_run}"), Some(("application/yaml", yaml.into()))).await
    }

    /// As [`Self::apply`]. `reason`: what people read who have to approve the change.
    pub async fn declare(&self, yaml: String, reason: &str) -> Result<Value, ApiRefusal> {
        self.call(Method::POST, &format!("/apply?reason={}", super::segment(reason)), Some(("application/yaml", yaml.into()))).await
    }

    /// Checks a flow and draws it: `{ok, flow, document, diagnostics, svg}`.
    pub async fn draw(&self, yaml: String) -> Result<Value, ApiRefusal> {
        self.call(Method::POST, "/flows/check?diagram=true&document=true", Some(("application/yaml", yaml.into()))).await
    }

    /// Whether the browser uses the host and port of `url`.
    pub fn is_at(&self, url: &str) -> bool {
        // Browsers omit the usual port.
        let own = reqwest::Url::parse(url).ok().and_then(|url| {
            let host = url.host_str()?.to_owned();
            Some(url.port().map_or_else(|| host.clone(), |port| format!("{host}:{port}")))
        });
        own.is_some() && own.as_deref() == self.host.as_ref().and_then(|host| host.to_str().ok())
    }

    async fn call(&self, method: Method, path: &str, body: Option<(&'static str, Bytes)>) -> Result<Value, ApiRefusal> {
        let request = Outgoing { method, target: format!("/api/v1{path}"), body };
        let response = async { Value::read(self.api.send(request).await?).await };
        response.await.map_err(|ApiError { status, code, message, details }| {
            let message = translations::refusal(&self.language, code.name(), message);
            ApiRefusal { status: status.as_u16(), code: code.name().into(), message, details }
        })
    }

    /// Renders a page for this person. `values` are the variables of the template; all pages also have `me` (see `/api/v1/whoami`)
    /// and `brand` (`{title, logo}`).
    pub async fn page(&self, template: &str, values: Value) -> Result<Response, PageError> {
        let me = self.get("/whoami").await?["data"].take();
        self.render(template, me, values)
    }

    /// Renders a page that needs no login.
    pub async fn public_page(&self, template: &str, mut values: Value) -> Result<Response, PageError> {
        // A control plane has no brand.
        if let Ok(mut brand) = self.get("/organisation/brand").await {
            values["brand"] = brand["data"].take();
        }
        self.render(template, Value::Null, values)
    }

    /// Renders a page with an answer of `/whoami` that the caller already has.
    pub fn render(&self, template: &str, me: Value, mut values: Value) -> Result<Response, PageError> {
        let path = self.address.split('?').next().unwrap_or_default();
        // Pages that a control plane shows cannot load the logo from the gateway.
        let brand = json!({ "title": me["brand"]["title"], "logo": me["control_plane"].is_null().then_some(&me["brand"]["logo"]) });
        let defaults = json!({
            "brand": brand,
            "me": me, "language": self.language, "languages": translations::LANGUAGES, "path": path, "address": self.address,
            "zone": zone_of(&me, values["site"].as_str()), "notice": self.notice(), "problem": null,
            "refusal": self.refusal.as_ref().map(ApiRefusal::problem),
        });
        if let (Value::Object(defaults), Some(values)) = (defaults, values.as_object_mut()) {
            for (name, value) in defaults {
                values.entry(name).or_insert(value);
            }
        }
        let html = templates::render(template, minijinja::Value::from(Serde(values)))
            .map_err(|error| PageError::Internal(format!("{template}: {error:#}")))?;
        Ok(Html(html).into_response())
    }

    /// The message of an action that led to this page, as in `?done=visit-created`.
    fn notice(&self) -> Option<String> {
        let query = self.address.split_once('?')?.1;
        let done = form_urlencoded::parse(query.as_bytes()).find(|(name, _)| name == "done")?.1.into_owned();
        done.chars().all(|letter| letter.is_ascii_lowercase() || letter == '-').then_some(done)
    }

    /// The time zone of a site, or of this gateway's site.
    pub async fn zone(&self, site: Option<&str>) -> Result<String, ApiRefusal> {
        Ok(zone_of(&self.get("/whoami").await?["data"], site))
    }
}

fn zone_of(me: &Value, site: Option<&str>) -> String {
    let site = site.or(me["site"].as_str()).unwrap_or_default();
    let sites = me["sites"].as_array().into_iter().flatten();
    let zone = sites.filter(|known| known["name"] == site).find_map(|known| known["time_zone"].as_str());
    zone.unwrap_or("UTC").to_owned()
}

impl FromRequestParts<super::Ui> for Client {
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, ui: &super::Ui) -> Result<Self, Infallible> {
        let text = |name: header::HeaderName| parts.headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default();
        let chosen =
            cookie(&parts.headers, LANGUAGE_COOKIE).filter(|chosen| translations::LANGUAGES.iter().any(|(code, _)| code == chosen));
        // A form has an address of its own, which often cannot be opened.
        let form_page = if parts.method.is_safe() { None } else { FormPage::of(&parts.headers) };
        let address = form_page.map(|page| page.address()).or_else(|| parts.uri.path_and_query().map(ToString::to_string));
        // HTTP/2 has the host in the address.
        let host = parts.headers.get(header::HOST).cloned().or_else(|| parts.uri.authority()?.as_str().parse().ok());
        let api = spalla_api::Client::local(ui.api.clone(), host.clone(), parts.extensions.get::<SocketAddr>().copied());
        Ok(Self {
            api: api.with_token(cookie(&parts.headers, SESSION_COOKIE)),
            host,
            language: chosen.unwrap_or_else(|| translations::preferred(text(header::ACCEPT_LANGUAGE)).to_owned()),
            address: address.unwrap_or_else(|| "/".into()),
            browser_zone: cookie(&parts.headers, ZONE_COOKIE).filter(|zone| TimeZone::get(zone).is_ok()),
            refusal: parts.extensions.get().cloned(),
            is_secure: ui.has_tls || parts.headers.get("x-forwarded-proto").is_some_and(|scheme| scheme == "https"),
        })
    }
}
