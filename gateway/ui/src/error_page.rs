//! Errors as pages: what failed, and what to do next.

use crate::client::Client;
use crate::error::{ApiRefusal, PageError};
use crate::segment;
use axum::extract::Request;
use axum::http::StatusCode;
use axum::middleware::Next;
use axum::response::{IntoResponse, Redirect, Response};
use serde_json::json;
use spalla_api::ErrorCode;

/// Turns a [`PageError`] into a page. Without a session, leads to the login and back. If a form was refused, the response also has the
/// [`ApiRefusal`] as an extension, for `form_responses`.
pub async fn show(client: Client, request: Request, next: Next) -> Response {
    let is_form = !request.method().is_safe();
    let response = next.run(request).await;
    let (code, message) = match response.extensions().get::<PageError>() {
        None if response.status() == StatusCode::NOT_FOUND && response.headers().is_empty() => (ErrorCode::NotFound, String::new()),
        None => return response,
        Some(PageError::Api(refusal)) if refusal.status == 401 => {
            return Redirect::to(&format!("/login?next={}", segment(&client.address))).into_response();
        }
        Some(PageError::Api(refusal)) => {
            if refusal.status == 500 {
                tracing::error!(error = refusal.message, "cannot show a page");
            }
            (refusal.code, refusal.message.clone())
        }
        Some(PageError::Internal(message)) => {
            tracing::error!(address = client.address, error = message, "cannot show a page");
            (ErrorCode::Internal, String::new())
        }
    };
    let status = response.status();
    let mut values = json!({ "status": status.as_u16(), "code": code.name(), "message": message, "address": client.address });
    if let Some(PageError::Api(refusal)) = response.extensions().get()
        && let Some(sites) = refusal.sites_elsewhere()
    {
        values["sites_elsewhere"] = sites.clone();
    }
    match client.public_page("pages/error.html", values).await {
        Ok(page) => {
            let mut response = (status, page).into_response();
            if is_form {
                response.extensions_mut().insert(ApiRefusal { status: status.as_u16(), ..ApiRefusal::new(code, message) });
            }
            response
        }
        Err(error) => {
            tracing::error!(?error, "cannot show an error page");
            (StatusCode::INTERNAL_SERVER_ERROR, "The page cannot be shown. Details are in the log of the gateway.").into_response()
        }
    }
}
