//! Answers to forms that are pages, such as a refused form or a new login link. A browser cannot return to a page that it got for a `POST`.
//! So each one gets an address of its own, and stays available there for a while: after “Back”, after a reload, and without scripts.
//!
//! ```text
//! POST /visits/new -> refused -> 303 /visits/new?shown=ID -> GET -> the page that was kept
//! POST /delete     -> error   -> 303 /settings?shown=ID   -> GET -> the page that sent the form, with the reason on top
//! ```

use crate::error::ApiRefusal;
use crate::{Ui, segment};
use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::{HeaderMap, StatusCode, Uri, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Redirect, Response};
use bytes::Bytes;
use parking_lot::Mutex;
use sha2::{Digest, Sha256};
use spalla_service::cookies::{SESSION_COOKIE, cookie};
use std::collections::VecDeque;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// How long an answer is kept. It may contain a login code, which the page shows again until then.
const TIME_MAX: Duration = Duration::from_secs(3600);
/// A larger page is sent at once, and kept by the browser only. Bytes.
const PAGE_LEN_MAX: usize = 1024 * 1024;
/// All pages together, bytes.
const LEN_MAX: usize = 16 * 1024 * 1024;
/// Answers for one session. All people without a session share as many, so they cannot displace those of others.
const PER_SESSION_MAX: usize = 20;
/// The parameter with the id of an answer.
const PARAMETER: &str = "shown";

#[derive(Clone, Debug)]
enum Answer {
    Page(StatusCode, Bytes),
    /// Why something was not done. The page that sent the form shows it.
    Refusal(ApiRefusal),
    /// The form was sent again, with success.
    Outdated,
}

struct Entry {
    id: String,
    session: [u8; 32],
    at: Instant,
    answer: Answer,
    /// The answer from which the form was sent again.
    previous: Option<String>,
}

impl Entry {
    fn len(&self) -> usize {
        if let Answer::Page(_, page) = &self.answer { page.len() } else { 0 }
    }
}

/// Oldest first.
#[derive(Clone, Default)]
pub struct Answers(Arc<Mutex<VecDeque<Entry>>>);

impl Answers {
    /// Returns the id.
    fn keep(&self, session: [u8; 32], answer: Answer, previous: Option<String>) -> String {
        let id = format!("{:032x}", rand::random::<u128>());
        let mut entries = self.0.lock();
        entries.retain(|entry| entry.at.elapsed() < TIME_MAX);
        let own = entries.iter().filter(|entry| entry.session == session).count();
        if own >= PER_SESSION_MAX
            && let Some(oldest) = entries.iter().position(|entry| entry.session == session)
        {
            entries.remove(oldest);
        }
        entries.push_back(Entry { id: id.clone(), session, at: Instant::now(), answer, previous });
        while entries.iter().map(Entry::len).sum::<usize>() > LEN_MAX {
            entries.pop_front();
        }
        id
    }

    fn find(&self, session: [u8; 32], id: &str) -> Option<Answer> {
        let entries = self.0.lock();
        let found = entries.iter().find(|entry| entry.id == id && entry.session == session && entry.at.elapsed() < TIME_MAX);
        found.map(|entry| entry.answer.clone())
    }

    /// The pages of a form that has succeeded since must not show what was typed before, for example to the next visitor at a tablet.
    fn outdate(&self, session: [u8; 32], id: String) {
        let mut entries = self.0.lock();
        let mut next = Some(id);
        while let Some(id) = next {
            let entry = entries.iter_mut().find(|entry| entry.id == id && entry.session == session);
            next = entry.and_then(|entry| {
                entry.answer = Answer::Outdated;
                entry.previous.take()
            });
        }
    }
}

/// An extension of a response: the answer is kept at this address and not at that of the form, because it is about something else.
#[derive(Clone)]
pub struct At(pub String);

/// The address of the page that sent a form. A form has an address of its own, which often cannot be opened.
pub struct FormPage {
    path: String,
    /// Without the parameters that only concern one visit of the page.
    query: String,
    shown: Option<String>,
}

impl FormPage {
    pub fn of(headers: &HeaderMap) -> Option<Self> {
        Self::parse(&headers.get(header::REFERER)?.to_str().ok()?.parse().ok()?)
    }

    fn parse(address: &Uri) -> Option<Self> {
        let path = address.path().to_owned();
        let mut shown = None;
        let mut query = form_urlencoded::Serializer::new(String::new());
        for (name, value) in form_urlencoded::parse(address.query().unwrap_or_default().as_bytes()) {
            match &*name {
                PARAMETER => shown = Some(value.into_owned()),
                "done" => {}
                _ => drop(query.append_pair(&name, &value)),
            }
        }
        // `//host/path` and `/\host/path` would be addresses of another host.
        (!path.starts_with("//") && !path.contains('\\')).then(|| Self { path, query: query.finish(), shown })
    }

    pub fn address(&self) -> String {
        if self.query.is_empty() { self.path.clone() } else { format!("{}?{}", self.path, self.query) }
    }

    fn with(&self, parameter: &str) -> String {
        let separator = if self.query.is_empty() { '?' } else { '&' };
        format!("{}{separator}{parameter}", self.address())
    }
}

/// Keeps pages that answer a form, and shows them at their address.
pub async fn keep(State(ui): State<Ui>, mut request: Request, next: Next) -> Response {
    let session = Sha256::digest(cookie(request.headers(), SESSION_COOKIE).unwrap_or_default()).into();
    if request.method().is_safe() {
        let Some((page, id)) = FormPage::parse(request.uri()).and_then(|page| page.shown.clone().map(|id| (page, id))) else {
            return next.run(request).await;
        };
        return match ui.answers.find(session, &id) {
            Some(Answer::Page(status, html)) => {
                // The session may have ended, or the permission.
                let current = next.run(request).await;
                if current.status() != StatusCode::OK {
                    return current;
                }
                (status, [(header::CONTENT_TYPE, "text/html; charset=utf-8")], html).into_response()
            }
            Some(Answer::Refusal(refusal)) => {
                request.extensions_mut().insert(refusal);
                next.run(request).await
            }
            Some(Answer::Outdated) => Redirect::to(&page.address()).into_response(),
            None => Redirect::to(&page.with("done=answer-expired")).into_response(),
        };
    }
    // Scripts read their answers themselves.
    let is_page = request.headers().get("sec-fetch-mode").is_none_or(|mode| mode == "navigate");
    let Some(page) = FormPage::of(request.headers()).filter(|_| is_page) else { return next.run(request).await };
    let response = next.run(request).await;
    if response.status().is_redirection() {
        if let Some(id) = page.shown {
            ui.answers.outdate(session, id);
        }
        return response;
    }
    let is_html = |headers: &HeaderMap| {
        headers.get(header::CONTENT_TYPE).and_then(|kind| kind.to_str().ok()).is_some_and(|kind| kind.starts_with("text/html"))
    };
    if !is_html(response.headers()) {
        return response;
    }
    let (parts, body) = response.into_parts();
    let previous = page.shown.clone();
    let other = parts.extensions.get::<At>().and_then(|At(address)| FormPage::parse(&address.parse().ok()?));
    let page = other.unwrap_or(page);
    let answer = match parts.extensions.get::<ApiRefusal>() {
        Some(refusal) => Answer::Refusal(refusal.clone()),
        None => match axum::body::to_bytes(body, usize::MAX).await {
            Ok(html) if html.len() <= PAGE_LEN_MAX => Answer::Page(parts.status, html),
            // Only memory is read here, so an error cannot happen.
            Ok(html) => return Response::from_parts(parts, Body::from(html)),
            Err(_) => return StatusCode::INTERNAL_SERVER_ERROR.into_response(),
        },
    };
    let id = ui.answers.keep(session, answer, previous);
    let mut redirect = Redirect::to(&page.with(&format!("{PARAMETER}={}", segment(&id)))).into_response();
    for cookie in parts.headers.get_all(header::SET_COOKIE) {
        redirect.headers_mut().append(header::SET_COOKIE, cookie.clone());
    }
    redirect
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sessions_cannot_displace_the_answers_of_others() {
        let answers = Answers::default();
        let answer = || Answer::Page(StatusCode::OK, Bytes::from_static(b"page"));
        let first = answers.keep([1; 32], answer(), None);
        let last = (0..100).fold(String::new(), |_, _| answers.keep([2; 32], answer(), None));
        assert!(answers.find([1; 32], &first).is_some() && answers.find([2; 32], &last).is_some());
        assert!(answers.find([2; 32], &first).is_none());
        assert_eq!(answers.0.lock().len(), 1 + PER_SESSION_MAX);
        for _ in 0..PER_SESSION_MAX {
            answers.keep([3; 32], Answer::Page(StatusCode::OK, vec![0; PAGE_LEN_MAX].into()), None);
        }
        assert!(answers.0.lock().iter().map(Entry::len).sum::<usize>() <= LEN_MAX);
    }
}
