//! Follows the links of the web interface as an operator, and measures how long each kind of page takes.

use crate::api::Api;
use crate::stats::rounded;
use reqwest::header::{CONTENT_DISPOSITION, CONTENT_TYPE, COOKIE, LOCATION};
use scraper::{Html, Selector};
use serde::Serialize;
use spalla_service::cookies::SESSION_COOKIE;
use std::collections::{BTreeSet, VecDeque};
use std::time::{Duration, Instant};

const OPERATOR: &str = "operator@example.com";
const REQUESTS: usize = 5;
const POLL_INTERVAL: Duration = Duration::from_millis(400);
/// What a page may take.
const GOAL_MS: f64 = 150.0;
/// Ends the walk if pages make up new kinds of addresses.
const KINDS_MAX: usize = 1_000;

#[derive(Serialize)]
pub struct PageReport {
    kinds: usize,
    median_ms: f64,
    above_goal: usize,
    /// Addresses that answered with an error.
    pub failed: Vec<String>,
    /// Slowest first.
    pages: Vec<PageTime>,
    /// Files that a browser saves while it shows a page.
    downloads: Vec<PageTime>,
}

#[derive(Serialize)]
struct PageTime {
    address: String,
    median_ms: f64,
    kib: usize,
}

/// `texts`: only addresses with one of them are timed; empty: all.
pub async fn measure(api: &Api, texts: &[String]) -> PageReport {
    api.declare(&format!("{{ kind: person, id: {OPERATOR}, name: Operator, roles: [ operator ] }}")).await;
    let cookie = format!("{SESSION_COOKIE}={}", api.log_in(OPERATOR).await.token);
    let http = reqwest::Client::builder().redirect(reqwest::redirect::Policy::none()).no_proxy().build().expect("an HTTP client");
    let (mut waiting, mut seen) = (VecDeque::from(["/".to_owned()]), BTreeSet::new());
    let (mut pages, mut downloads, mut failed) = (Vec::new(), Vec::new(), Vec::new());
    while let Some(address) = waiting.pop_front().filter(|_| seen.len() < KINDS_MAX) {
        if !seen.insert(kind_of(&address)) {
            continue;
        }
        let get = async || http.get(format!("{}{address}", api.base)).header(COOKIE, &cookie).send().await.expect("a response");
        let first = get().await;
        let header = |name| first.headers().get(name).and_then(|value| value.to_str().ok()).unwrap_or_default().to_owned();
        let (location, is_page) = (header(LOCATION), header(CONTENT_TYPE).starts_with("text/html"));
        let list: &mut Vec<PageTime> = if header(CONTENT_DISPOSITION).is_empty() { &mut pages } else { &mut downloads };
        if first.status().is_redirection() {
            // At once, so that a page is timed while the work that its link has begun goes on.
            if location.starts_with('/') {
                waiting.push_front(location);
            }
        } else if !first.status().is_success() {
            failed.push(address);
        } else if is_page {
            let mut html = first.text().await.expect("a page");
            let is_timed = texts.is_empty() || texts.iter().any(|text| address.contains(text.as_str()));
            let mut times: Vec<Duration> = Vec::new();
            while is_timed && times.len() < REQUESTS {
                let began = Instant::now();
                get().await.bytes().await.expect("a page");
                times.push(began.elapsed());
            }
            times.sort();
            // The link to an export appears when the records are verified.
            while html.contains("data-again") {
                tokio::time::sleep(POLL_INTERVAL).await;
                html = get().await.text().await.expect("a page");
            }
            waiting.extend(links(&html, &address));
            if let Some(median) = times.get(REQUESTS / 2) {
                list.push(PageTime { address, median_ms: rounded(median.as_secs_f64() * 1000.0), kib: html.len() / 1024 });
            }
        }
    }
    pages.sort_by(|one, other| other.median_ms.total_cmp(&one.median_ms));
    let above_goal = pages.iter().filter(|page| page.median_ms > GOAL_MS).count();
    let median_ms = pages.get(pages.len() / 2).map_or(0.0, |page| page.median_ms);
    PageReport { kinds: pages.len(), median_ms, above_goal, failed, pages, downloads }
}

/// The links of the page at `address` to other pages of the gateway.
fn links(html: &str, address: &str) -> Vec<String> {
    let base = reqwest::Url::parse("http://gateway").and_then(|root| root.join(address)).expect("an address");
    let (page, selector) = (Html::parse_document(html), Selector::parse("a[href]").expect("a selector"));
    let targets = page.select(&selector).filter_map(|link| base.join(link.attr("href")?).ok()).filter(|url| url.host() == base.host());
    let own = targets.map(|url| url.query().map_or_else(|| url.path().to_owned(), |query| format!("{}?{query}", url.path())));
    own.filter(|address| !["/api/", "/help/", "/ui/"].iter().any(|start| address.starts_with(start))).collect()
}

/// An address without its numbers and the values of its parameters. Buildings differ in size, so they count, as does the purpose of a
/// verification.
fn kind_of(address: &str) -> String {
    let (path, query) = address.split_once('?').unwrap_or((address, ""));
    let parts = path.split('/').map(|part| if part.contains(|letter: char| letter.is_ascii_digit()) { "*" } else { part });
    let names = query
        .split('&')
        .map(|pair| if pair.starts_with("site=") || pair.starts_with("verify=") { pair } else { pair.split('=').next().unwrap_or(pair) });
    format!("{}?{}", parts.collect::<Vec<_>>().join("/"), names.collect::<Vec<_>>().join("&"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_kind_of_page_is_measured_once_for_each_building() {
        let html = r#"<a href="?site=plant&amp;after=7">More</a><a href="/help/doors">Help</a><a href="https://example.com/">Other</a>"#;
        assert_eq!(links(html, "/doors?site=hq"), ["/doors?site=plant&after=7"]);
        assert_eq!(kind_of("/doors/hq/door-1?after=a"), kind_of("/doors/hq/door-22?after=b"));
        assert_ne!(kind_of("/doors?site=hq"), kind_of("/doors?site=plant"));
    }
}
