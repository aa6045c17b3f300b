//! Clients read text as it was entered, without the marks of [`spalla_shared::outside_text`].

use axum::body::{Body, HttpBody};
use axum::extract::Request;
use axum::http::{StatusCode, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use spalla_engine::state::instance::Instance;
use spalla_shared::outside_text::{Texts, mark, unmark};
use spalla_shared::value::Value;
use std::cell::RefCell;
use std::collections::BTreeSet;

/// Removes the marks from JSON and CSV. Streams keep them, and so does the export of the audit trail, whose hashes cover them.
pub async fn unmark_response(request: Request, next: Next) -> Response {
    let is_export = request.uri().path().ends_with("/audit/export");
    let response = next.run(request).await;
    let kind = response.headers().get(header::CONTENT_TYPE).and_then(|kind| kind.to_str().ok()).unwrap_or_default();
    if is_export || !(kind.contains("json") || kind.contains("csv")) || response.body().size_hint().exact().is_none() {
        return response;
    }
    let (mut parts, body) = response.into_parts();
    // The body is in memory already.
    let Ok(bytes) = axum::body::to_bytes(body, usize::MAX).await else { return StatusCode::INTERNAL_SERVER_ERROR.into_response() };
    let Some(text) = std::str::from_utf8(&bytes).ok().and_then(unmark) else { return Response::from_parts(parts, Body::from(bytes)) };
    parts.headers.remove(header::CONTENT_LENGTH);
    Response::from_parts(parts, Body::from(text))
}

/// Marks a context that an operator has read, corrected and sent back. Only texts that the instance has in this form stay placeholders.
pub fn mark_context(context: &mut Value, instance: &Instance) {
    let current = RefCell::new(BTreeSet::new());
    instance.context.clone().edit_texts(&|text| {
        current.borrow_mut().insert(text.to_owned());
        None
    });
    let current = current.into_inner();
    context.edit_texts(&|text| {
        let marked = mark(text)?;
        let stored = current.iter().find(|stored| unmark(stored).as_deref().unwrap_or(stored) == text);
        Some(stored.cloned().unwrap_or(marked))
    });
}
