//! The pages of real gateways, as a browser without scripts uses them. The row that matters is beyond the first page of its list.

mod access;
mod administration;
mod all_clear;
mod bridges;
mod buildings;
mod concurrent_edits;
mod control_plane;
mod desk;
mod device_codes;
mod doors;
mod emergencies;
mod existing_site;
mod fire_readiness;
mod floors;
mod forms;
mod guard;
mod help;
mod lists;
mod mail;
mod monitors;
mod own_building;
mod people;
mod pools;
mod records;
mod registers;
mod requests;
mod roles;
mod running_flows;
mod search;
mod settings;
mod setup;
mod visits;
mod work_items;
mod workbench;

use futures::StreamExt;
use reqwest::header::{CONTENT_TYPE, COOKIE, LOCATION, REFERER};
use reqwest::{Method, RequestBuilder};
use spalla_service::cookies::SESSION_COOKIE;
use spalla_tests::api::local_http_client;
use spalla_tests::{Api, STEP_TIMEOUT};

/// One session at one gateway. Follows no redirect by itself.
#[derive(Clone)]
pub struct Browser {
    /// The API in the same session.
    pub api: Api,
    /// Sent with each request, for example `; spalla_language=de`.
    pub other_cookies: String,
    http: reqwest::Client,
}

/// A response to the browser.
#[derive(Debug)]
pub struct Shown {
    pub status: u16,
    /// Where a redirect leads; else empty.
    pub location: String,
    pub text: String,
}

impl Browser {
    /// A new session of a declared person at the gateway of `api`.
    pub async fn log_in(api: &Api, person: &str) -> Self {
        Self::of(api.log_in(person).await)
    }

    /// The session of `api`. With an empty token: somebody who is not logged in.
    pub fn of(api: Api) -> Self {
        let http = local_http_client().redirect(reqwest::redirect::Policy::none()).timeout(STEP_TIMEOUT);
        Self { api, other_cookies: String::new(), http: http.pool_max_idle_per_host(0).build().expect("an HTTP client") }
    }

    pub async fn get(&self, address: &str) -> Shown {
        Shown::read(self.request(Method::GET, address)).await
    }

    /// The text of a page that must be shown.
    pub async fn page(&self, address: &str) -> String {
        let Shown { status, location, text } = self.get(address).await;
        assert_eq!(status, 200, "{address}: {location}{text}");
        text
    }

    /// Sends a form of the page `from` to `action`. Every page that answers a form has an address of its own, so this is a redirect.
    /// If the effects on access are shown first, it confirms them.
    pub async fn post(&self, from: &str, action: &str, fields: &[(&str, &str)]) -> Shown {
        let fields: Vec<String> =
            fields.iter().map(|(name, value)| format!("{}={}", spalla_api::segment(name), spalla_api::segment(value))).collect();
        let send = |form: String| self.post_body(from, action, "application/x-www-form-urlencoded", form.into_bytes());
        let shown = send(fields.join("&")).await;
        if shown.location.contains("shown=") && self.get(&shown.location).await.text.contains("name=\"effects_confirmed\"") {
            return send(format!("{}&effects_confirmed=yes", fields.join("&"))).await;
        }
        shown
    }

    /// As [`Self::post`], for a form with files.
    pub async fn post_body(&self, from: &str, action: &str, media_type: &str, body: Vec<u8>) -> Shown {
        let request = self.request(Method::POST, action).header("sec-fetch-site", "same-origin").header("sec-fetch-mode", "navigate");
        Shown::read(request.header(REFERER, format!("{}{from}", self.api.base)).header(CONTENT_TYPE, media_type).body(body)).await
    }

    /// Sends a form, and shows the page to which it leads; `location` is the address of that page.
    pub async fn submit(&self, from: &str, action: &str, fields: &[(&str, &str)]) -> Shown {
        let Shown { status, location, text } = self.post(from, action, fields).await;
        assert_eq!(status, 303, "{action}: {text}");
        let shown = self.get(&location).await;
        Shown { location, ..shown }
    }

    /// For requests that the methods above do not cover.
    pub fn request(&self, method: Method, address: &str) -> RequestBuilder {
        let cookies = format!("{SESSION_COOKIE}={}{}", self.api.token, self.other_cookies);
        self.http.request(method, format!("{}{address}", self.api.base)).header(COOKIE, cookies)
    }
}

impl Shown {
    async fn read(request: RequestBuilder) -> Self {
        let response = request.send().await.expect("a response");
        let location = response.headers().get(LOCATION).map(|address| address.to_str().expect("an address").to_owned());
        Self { status: response.status().as_u16(), location: location.unwrap_or_default(), text: response.text().await.expect("a text") }
    }
}

/// The text after the first `start`, up to `end`.
pub fn between<'a>(text: &'a str, start: &str, end: &str) -> &'a str {
    let found = text.split_once(start).and_then(|(_, rest)| rest.split_once(end));
    found.unwrap_or_else(|| panic!("no `{start}` … `{end}` in {text}")).0
}

/// Where “Show more” leads.
pub fn more(page: &str) -> String {
    let (before, _) = page.split_once("\">Show more</a>").unwrap_or_else(|| panic!("no next page in {page}"));
    unescape(before.rsplit('"').next().unwrap_or_default())
}

/// An address in an attribute, as a browser reads it.
fn unescape(text: &str) -> String {
    text.replace("&#x2f;", "/").replace("&amp;", "&")
}

/// Starts instances with the input `{key}`, a few at a time, so that none waits long on a busy machine.
pub async fn start_many(api: &Api, flow: &str, count: usize) {
    let start = |number| async move { drop(api.start_flow(flow, &serde_json::json!({ "key": format!("newer-{number}") })).await) };
    futures::stream::iter(0..count).for_each_concurrent(5, start).await;
}
