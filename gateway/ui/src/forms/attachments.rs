//! Takes the files that `elements/attachment-field.js` uploads. The API accepts a session cookie only for reading.

use crate::client::Client;
use crate::{ApiRefusal, Ui};
use axum::body::Bytes;
use axum::extract::{Path, Query};
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use axum::routing::put;
use axum::{Json, Router};
use serde_json::json;
use spalla_api::Data;
use spalla_api::content::File;
use spalla_api::records::attachments::{AttachmentQuery, UploadAttachment, UploadLinkAttachment, UploadedAttachment};

pub fn routes() -> Router<Ui> {
    Router::new().route("/attachments", put(upload)).route("/a/{token}/attachments", put(upload_by_link))
}

async fn upload(client: Client, Query(query): Query<AttachmentQuery>, content: Bytes) -> Response {
    respond(client.call(UploadAttachment { query, body: File(content) }).await)
}

async fn upload_by_link(client: Client, Path(token): Path<String>, Query(query): Query<AttachmentQuery>, content: Bytes) -> Response {
    respond(client.call(UploadLinkAttachment { token, query, body: File(content) }).await)
}

fn respond(result: Result<Data<UploadedAttachment>, ApiRefusal>) -> Response {
    match result {
        Ok(uploaded) => Json(uploaded.data).into_response(),
        Err(refusal) => {
            let status = StatusCode::from_u16(refusal.status).unwrap_or(StatusCode::BAD_REQUEST);
            (status, Json(json!({ "problem": refusal.message }))).into_response()
        }
    }
}
