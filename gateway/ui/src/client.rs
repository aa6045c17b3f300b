//! Calls the public API inside this process, with the session of the person who opened the page. Pages have no other access to the gateway,
//! so they can show and do only what the API allows this person.

use crate::building_switch::{BuildingSwitch, SITE_COOKIE};
use crate::emergencies::emergency_list;
use crate::error::{ApiRefusal, PageError};
use crate::form_responses::FormPage;
use crate::navigation::Navigation;
use crate::templates;
use crate::visits::visitor_languages;
use crate::words::translations;
use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use axum::http::{HeaderValue, header};
use axum::response::{Html, IntoResponse, Response};
use jiff::tz::TimeZone;
use minijinja::value::Serde;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use spalla_api::access::answers::{AccessEffect, AccessEffectKind};
use spalla_api::content::{Reply, Yaml};
use spalla_api::people::sessions::{Caller, WhoAmI};
use spalla_api::resources::apply::{AppliedResources, ApplyQuery, ApplyResources};
use spalla_api::resources::organisation::ShowBrand;
use spalla_api::{ApiError, Data, Endpoint, ErrorCode, Page};
use spalla_service::cookies::{LANGUAGE_COOKIE, SESSION_COOKIE, ZONE_COOKIE, cookie};
use std::convert::Infallible;
use std::net::SocketAddr;
use std::sync::{Arc, OnceLock};

/// Rows in one request for a list that a page needs whole. So many fit into the 512 KiB that a control plane forwards.
pub const ROWS_PER_REQUEST: usize = 500;
/// Nearly all that these permissions allow belongs to no building. If a role limits them, pages find them only in `limited_permissions`.
const OF_WHOLE_MESH: [&str; 3] = ["mesh", "people", "connections"];

/// One request of a browser.
#[derive(Clone, spalla_shared::SendSync)]
pub struct Client {
    api: spalla_api::Client,
    host: Option<HeaderValue>,
    me: OnceLock<Value>,
    pub language: String,
    /// The header `Accept-Language`.
    accepted: String,
    /// Path and query of the page, or of the page that has sent the form, to return to it after the login.
    pub address: String,
    /// For pages about buildings in several time zones. `None`: not known yet.
    pub browser_zone: Option<String>,
    /// The building that was last chosen with the switch. It need not exist.
    pub chosen_site: Option<String>,
    /// The browser uses HTTPS, possibly through a proxy.
    pub is_secure: bool,
    /// Why the form was refused that this page has sent.
    refusal: Option<ApiRefusal>,
    /// `None`: the request is no form, or its effects on access were confirmed.
    confirmation: Option<Confirmation>,
}

/// The effects on access that have stopped a form, for `access::confirmation`.
pub type Confirmation = Arc<OnceLock<Vec<AccessEffect>>>;

impl Client {
    /// The message of a refusal is in the language of the page.
    pub async fn call<E: Endpoint>(&self, request: E) -> Result<E::Response, ApiRefusal> {
        self.api.call(request).await.map_err(|error| self.translate(error))
    }

    /// For a part that the page leaves out if the person may not see it. A refusal is not recorded as their attempt.
    pub async fn call_optional<E: Endpoint>(&self, request: E) -> Result<E::Response, ApiRefusal> {
        self.api.clone().for_optional_parts().call(request).await.map_err(|error| self.translate(error))
    }

    /// Calls another API that this server forwards to below the path `prefix`, as a control plane does for each mesh.
    pub async fn call_below<E: Endpoint>(&self, prefix: &str, request: E) -> Result<E::Response, ApiRefusal> {
        let mut outgoing = request.into_outgoing();
        outgoing.target.insert_str(0, prefix);
        let response = self.api.send(outgoing).await.map_err(|error| self.translate(error))?;
        E::Response::read(response).await.map_err(|error| self.translate(error))
    }

    /// For a page that also has something to show if the thing does not exist, or has ended. `None`: the API has answered 404.
    pub async fn call_if_found<E: Endpoint>(&self, request: E) -> Result<Option<E::Response>, ApiRefusal> {
        match self.call(request).await {
            Err(refusal) if refusal.status == 404 => Ok(None),
            answer => answer.map(Some),
        }
    }

    /// All pages of a list, as one. `page` makes the request from its `after`.
    pub async fn all<T, E: Endpoint<Response = Page<T>>>(&self, page: impl Fn(Option<String>) -> E) -> Result<Page<T>, ApiRefusal> {
        self.api.all(page).await.map_err(|error| self.translate(error))
    }

    /// The person at a gateway, with their permissions and the buildings. The API is asked once for each request.
    pub async fn me(&self) -> Result<Caller, ApiRefusal> {
        self.caller().await
    }

    /// As [`Self::me`], for a server with another answer to `/whoami`.
    pub async fn caller<T: DeserializeOwned>(&self) -> Result<T, ApiRefusal> {
        T::deserialize(self.whoami().await?)
            .map_err(|error| ApiRefusal::new(ErrorCode::Failed, format!("cannot read the response of /api/v1/whoami: {error}")))
    }

    /// Untyped, because gateways and the control plane answer with different fields, and both show the manual in the same frame.
    async fn whoami(&self) -> Result<&Value, ApiRefusal> {
        if let Some(me) = self.me.get() {
            return Ok(me);
        }
        let response = async { Data::<Value>::read(self.api.send(WhoAmI {}.into_outgoing()).await?).await };
        let mut me = response.await.map_err(|error| self.translate(error))?.data;
        // Pages offer buildings, and a witness is none.
        if let Some(sites) = me.get_mut("sites").and_then(Value::as_array_mut) {
            sites.retain(|site| site["is_witness"] != true);
        }
        let limited = me["limited_permissions"].as_array().cloned().unwrap_or_default();
        if let Some(permissions) = me.get_mut("permissions").and_then(Value::as_array_mut) {
            permissions.retain(|verb| !limited.contains(verb) || OF_WHOLE_MESH.iter().all(|name| verb != name));
        }
        // Pages start in the building of the gateway, unless the person works only in others.
        let (closed, own): (Vec<_>, Vec<_>) = me["sites"].as_array().into_iter().flatten().partition(|site| site["is_off_limits"] == true);
        let is_closed = closed.iter().any(|site| site["name"] == me["site"]);
        if let Some(first) = own.first().filter(|_| is_closed).map(|site| site["name"].clone()) {
            me["site"] = first;
        }
        emergency_list::complete(&mut me);
        Ok(self.me.get_or_init(|| me))
    }

    /// The rows of the bar of an emergency.
    pub(crate) async fn emergencies(&self) -> Result<Vec<Value>, ApiRefusal> {
        Ok(emergency_list::list(self.whoami().await?, "shown_emergencies").to_vec())
    }

    /// Declares resources from YAML documents, or only checks them.
    pub async fn apply(&self, yaml: String, dry_run: bool) -> Result<AppliedResources, ApiRefusal> {
        self.declare(&self.api, yaml, dry_run).await
    }

    /// Declares one resource if it still has this version; with `None`, if it does not exist yet.
    pub async fn apply_version(&self, yaml: String, version: Option<&str>) -> Result<AppliedResources, ApiRefusal> {
        let (condition, value) = version.map_or((header::IF_NONE_MATCH, "*"), |version| (header::IF_MATCH, version));
        self.declare(&self.api.clone().with_header(condition, value), yaml, false).await
    }

    async fn declare(&self, api: &spalla_api::Client, yaml: String, dry_run: bool) -> Result<AppliedResources, ApiRefusal> {
        let request = |dry_run| ApplyResources { query: ApplyQuery { dry_run, ..ApplyQuery::default() }, body: Yaml(yaml.clone()) };
        if !dry_run && self.confirmation.is_some() {
            self.confirm(api.call(request(true)).await.map_err(|error| self.translate(error))?.data.access)?;
        }
        api.call(request(dry_run)).await.map(|applied| applied.data).map_err(|error| self.translate(error))
    }

    /// Refuses a form whose effects have not been confirmed. Doors for one person are what a form was filled in for, and need no question.
    pub fn confirm(&self, effects: Vec<AccessEffect>) -> Result<(), ApiRefusal> {
        let person = effects.iter().flat_map(|effect| &effect.people).map(|person| person.id.clone()).next();
        let is_expected = |effect: &AccessEffect| {
            effect.kind == AccessEffectKind::Gained
                && effect.people_total == 1
                && effect.people.first().map(|one| &one.id) == person.as_ref()
        };
        match &self.confirmation {
            Some(confirmation) if !effects.iter().all(is_expected) => {
                confirmation.get_or_init(|| effects);
                Err(ApiRefusal::new(ErrorCode::Conflict, translations::text(&self.language, "access-not-saved", &[])))
            }
            _ => Ok(()),
        }
    }

    /// For a form that has shown its effects itself.
    #[must_use]
    pub fn confirmed(&self) -> Self {
        Self { confirmation: None, ..self.clone() }
    }

    fn translate(&self, error: ApiError) -> ApiRefusal {
        let message = translations::refusal(&self.language, &error);
        ApiRefusal { status: error.status.as_u16(), code: error.code, message, details: error.details }
    }

    /// The language with the reader's region, if the browser names one: `en-US`. It decides about dates and hours.
    pub fn locale(&self) -> String {
        match translations::region(&self.accepted, &self.language) {
            Some(region) => format!("{}-{region}", self.language),
            None => self.language.clone(),
        }
    }

    /// Scheme, host and port, as the browser has them.
    pub fn origin(&self) -> Option<String> {
        Some(format!("{}://{}", if self.is_secure { "https" } else { "http" }, self.host.as_ref()?.to_str().ok()?))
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

    /// Renders a page for this person. `values` are the variables of the template; all pages also have `me` (see `/api/v1/whoami`)
    /// and `brand` (`{title, logo, colour, picture}`).
    pub async fn page(&self, template: &str, values: Value) -> Result<Response, PageError> {
        self.render(template, self.whoami().await?, values)
    }

    /// Renders a page that needs no login.
    pub async fn public_page(&self, template: &str, mut values: Value) -> Result<Response, PageError> {
        // A control plane has no brand.
        if let Ok(brand) = self.call(ShowBrand {}).await {
            values["brand"] = json!(brand.data);
        }
        self.render(template, &Value::Null, values)
    }

    /// Renders a page with another `me` than that of the API.
    pub fn render(&self, template: &str, me: &Value, mut values: Value) -> Result<Response, PageError> {
        let path = self.address.split('?').next().unwrap_or_default();
        // Pages that a control plane shows cannot load pictures from the gateway.
        let own = &me["brand"];
        let [logo, picture] = ["logo", "picture"].map(|name| me["control_plane"].is_null().then_some(&own[name]));
        let brand = json!({ "title": own["title"], "colour": own["colour"], "logo": logo, "picture": picture });
        let defaults = json!({
            "brand": brand, "locale": self.locale(),
            "me": me, "language": self.language, "languages": visitor_languages::offered_at(path), "path": path, "address": self.address,
            "navigation": Navigation::new(me, &self.address), "building_switch": BuildingSwitch::new(me, &self.address, &values),
            "zone": zone_of(me, values["site"].as_str()), "notice": self.notice(), "problem": null,
            "unstarted_flows": self.unstarted_flows(),
            "refusal": self.refusal.as_ref().map(ApiRefusal::problem),
        });
        if let (Value::Object(defaults), Some(values)) = (defaults, values.as_object_mut()) {
            for (name, value) in defaults {
                values.entry(name).or_insert(value);
            }
        }
        let html = templates::render(template, minijinja::Value::from(Serde(values)))
            .map_err(|error| PageError::Internal(format!("{template}: {error:#}")))?;
        // By this header, a test knows that it has read every page.
        let name = cfg!(debug_assertions).then(|| [("spalla-template", template.to_owned())]);
        Ok((name, Html(html)).into_response())
    }

    /// The message of an action that led to this page, as in `?done=visit-created`.
    fn notice(&self) -> Option<String> {
        let query = self.address.split_once('?')?.1;
        let done = form_urlencoded::parse(query.as_bytes()).find(|(name, _)| name == "done")?.1.into_owned();
        done.chars().all(|letter| letter.is_ascii_lowercase() || letter == '-').then_some(done)
    }

    /// The flows that the button which led to this page has not started, as in `?not-started=acme/call-police`.
    fn unstarted_flows(&self) -> Vec<String> {
        let query = self.address.split_once('?').map_or("", |(_, query)| query);
        let named = form_urlencoded::parse(query.as_bytes()).filter(|(name, _)| name == "not-started").map(|(_, flow)| flow.into_owned());
        // Anybody can write a link, so it must not put a sentence on the page.
        named.filter(|flow| flow.chars().all(|letter| letter.is_ascii_alphanumeric() || matches!(letter, '-' | '/'))).collect()
    }

    /// The time zone of a site, or of this gateway's site.
    pub async fn zone(&self, site: Option<&str>) -> Result<String, ApiRefusal> {
        Ok(zone_of(self.whoami().await?, site))
    }
}

fn zone_of(me: &Value, site: Option<&str>) -> String {
    let site = site.or(me["site"].as_str()).unwrap_or_default();
    let sites = me["sites"].as_array().into_iter().flatten();
    let zone = sites.filter(|known| known["name"] == site).find_map(|known| known["time_zone"].as_str());
    zone.unwrap_or("UTC").to_owned()
}

impl FromRequestParts<crate::Ui> for Client {
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, ui: &crate::Ui) -> Result<Self, Infallible> {
        let text = |name: header::HeaderName| parts.headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default();
        let offered = visitor_languages::offered_at(parts.uri.path());
        let chosen = cookie(&parts.headers, LANGUAGE_COOKIE).filter(|chosen| offered.iter().any(|(code, _)| code == chosen));
        // A form has an address of its own, which often cannot be opened.
        let form_page = if parts.method.is_safe() { None } else { FormPage::of(&parts.headers) };
        let address = form_page.map(|page| page.address()).or_else(|| parts.uri.path_and_query().map(ToString::to_string));
        // HTTP/2 has the host in the address.
        let host = parts.headers.get(header::HOST).cloned().or_else(|| parts.uri.authority()?.as_str().parse().ok());
        let api = spalla_api::Client::local(ui.api.clone(), host.clone(), parts.extensions.get::<SocketAddr>().copied());
        Ok(Self {
            api: api.with_token(cookie(&parts.headers, SESSION_COOKIE)),
            host,
            me: OnceLock::new(),
            language: chosen.unwrap_or_else(|| translations::preferred(text(header::ACCEPT_LANGUAGE), &offered).to_owned()),
            accepted: text(header::ACCEPT_LANGUAGE).to_owned(),
            address: address.unwrap_or_else(|| "/".into()),
            browser_zone: cookie(&parts.headers, ZONE_COOKIE).filter(|zone| TimeZone::get(zone).is_ok()),
            chosen_site: cookie(&parts.headers, SITE_COOKIE),
            refusal: parts.extensions.get().cloned(),
            confirmation: parts.extensions.get().cloned(),
            is_secure: ui.has_tls || parts.headers.get("x-forwarded-proto").is_some_and(|scheme| scheme == "https"),
        })
    }
}
