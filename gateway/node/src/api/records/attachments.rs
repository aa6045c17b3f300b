//! Uploads and downloads of the files of fields.
//!
//! ```text
//! upload -> {file, name, type, size} -> a field of an input, an answer or an entry -> the state keeps it -> download
//! ```

use crate::api::flows::work_item_links;
use crate::api::sight::Sight;
use crate::api::{App, Routes};
use crate::auth::Principal;
use crate::files::{UPLOADED_MAX, media_type};
use axum::http::header;
use bytes::Bytes;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use spalla_api::content::{File, Raw};
use spalla_api::records::attachments::{
    AttachmentQuery, ShowAttachment, ShowLinkAttachment, UploadAttachment, UploadLinkAttachment, UploadedAttachment,
};
use spalla_api::{ApiError, Data, ErrorCode};
use spalla_engine::state::work_item::WorkItem;
use spalla_history::disk::disk_space;
use spalla_shared::field::{Attachment, FILE_LEN_MAX, PICTURE_TYPES};
use spalla_shared::id::Actor;
use spalla_shared::resource::FileId;
use spalla_shared::value::Value;

/// Bytes of the disk that uploads leave to the log and the history. Doors need these.
const FREE_MIN: u64 = 512 << 20;

pub fn routes() -> Routes {
    Routes::default().serve(upload).serve(show).serve(upload_by_link).serve(show_by_link)
}

async fn upload(app: App, principal: Principal, request: UploadAttachment) -> Result<Data<UploadedAttachment>, ApiError> {
    let UploadAttachment { query, body: File(content) } = request;
    store(&app, principal.actor.as_str(), &query, content).await
}

async fn upload_by_link(app: App, request: UploadLinkAttachment) -> Result<Data<UploadedAttachment>, ApiError> {
    let UploadLinkAttachment { token, query, body: File(content) } = request;
    let item = work_item_links::open_item(&app, &token)?;
    store(&app, &format!("link:{}", item.id), &query, content).await
}

async fn show(app: App, principal: Principal, ShowAttachment { file, query }: ShowAttachment) -> Result<Raw, ApiError> {
    let id = FileId::from_hex(&file).ok_or_else(not_found)?;
    let sight = Sight::of(&app, &principal);
    let is_asked = app.local_groups().iter().any(|group| {
        let state = group.state().read();
        let mut own = state.open_work_items().filter(|item| sight.is_asked(&state, item, state.building_of_work_item(item).as_ref()));
        own.any(|item| shows(item, &id))
    });
    let of_entry = crate::api::registers::sees_file(&app, &principal, &id).await?;
    let is_allowed =
        |site: Option<&_>| is_asked || of_entry.unwrap_or_else(|| sight.views(site) || sight.sees_data(site, &Actor::system()));
    if !app.files.is_kept_for(id, is_allowed).await {
        return Err(not_found());
    }
    download(&app, &id, &query).await
}

async fn show_by_link(app: App, ShowLinkAttachment { token, file, query }: ShowLinkAttachment) -> Result<Raw, ApiError> {
    let item = work_item_links::open_item(&app, &token)?;
    let id = FileId::from_hex(&file).filter(|id| shows(&item, id)).ok_or_else(not_found)?;
    if !app.files.is_kept_for(id, |_| true).await {
        return Err(not_found());
    }
    download(&app, &id, &query).await
}

async fn store(app: &App, caller: &str, query: &AttachmentQuery, content: Bytes) -> Result<Data<UploadedAttachment>, ApiError> {
    if !app.group.state().read().rules().keeps_attachments() {
        return Err(ApiError::new(ErrorCode::Conflict, "files cannot be kept while some gateways run an older release; upgrade them"));
    }
    let size = u32::try_from(content.len()).ok().filter(|size| (1..=FILE_LEN_MAX).contains(&(*size as usize)));
    let size =
        size.ok_or_else(|| ApiError::invalid(format!("the file is empty, or has more than {FILE_LEN_MAX} bytes; choose another")))?;
    if disk_space(&app.config.data).is_some_and(|disk| disk.free < FREE_MIN) {
        return Err(ApiError::new(ErrorCode::Limit, "the disk of this gateway is nearly full, so it takes no files; ask an operator"));
    }
    if !app.files.admit_upload(caller, content.len()) {
        let message = format!("you have reached the limit of {} MiB of uploads in an hour; retry later", UPLOADED_MAX >> 20);
        return Err(ApiError::new(ErrorCode::Limit, message));
    }
    let media_type = media_type(&content).to_owned();
    let id = app.files.put(content).await.map_err(|error| ApiError::internal(format!("cannot store the file: {error}")))?;
    Ok(Data { data: UploadedAttachment { file: id.hex(), name: name(query), media_type, size } })
}

/// A browser shows only pictures, and saves everything else. Nothing is cached, because an erasure must remove it.
async fn download(app: &App, id: &FileId, query: &AttachmentQuery) -> Result<Raw, ApiError> {
    let unreachable = || ApiError::not_found("no reachable gateway has this file; retry when all gateways are connected");
    let content = app.files.get(id).await.ok_or_else(unreachable)?;
    let media_type = media_type(&content);
    let way = if PICTURE_TYPES.contains(&media_type) { "inline" } else { "attachment" };
    let disposition = format!("{way}; filename*=UTF-8''{}", utf8_percent_encode(&name(query), NON_ALPHANUMERIC));
    let headers = [
        (header::CONTENT_TYPE, media_type),
        (header::CONTENT_DISPOSITION, &disposition),
        (header::CACHE_CONTROL, "no-store"),
        (header::CONTENT_SECURITY_POLICY, "default-src 'none'; sandbox"),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
    ];
    Ok(Raw::new((headers, content)))
}

/// Whether any part of the work item has the file as a value.
fn shows(item: &WorkItem, id: &FileId) -> bool {
    let parts = serde_json::to_value(item).unwrap_or_default();
    Attachment::all_in(&Value::from(&parts)).iter().any(|attachment| FileId::from_hex(&attachment.file) == Some(*id))
}

fn name(query: &AttachmentQuery) -> String {
    Attachment::plain_name(query.name.as_deref().unwrap_or_default()).to_string()
}

fn not_found() -> ApiError {
    ApiError::not_found("there is no such file: it was erased, its retention period is over, or it belongs to another building")
}
