//! Security: the watch list.

use crate::client::Client;
use crate::forms::given;
use crate::upload::Upload;
use crate::visits::visit_form::VisitRefusal;
use crate::{PageError, Ui};
use axum::Router;
use axum::extract::{DefaultBodyLimit, Form, Multipart, Path, Query};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use serde_json::json;
use spalla_api::BODY_SIZE_MAX;
use spalla_api::access::watch_list::{
    AddWatchEntry, ImportWatchList, ListWatchEntries, NewWatchEntry, RemoveWatchEntry, WatchImport, WatchImportQuery, WatchListQuery,
};
use spalla_api::content::File;

/// A new file, the checked one in hexadecimal digits, and the other fields.
const FORM_SIZE_MAX: usize = 4 * BODY_SIZE_MAX;

pub fn routes() -> Router<Ui> {
    Router::new()
        .route("/watch-list", get(show).post(add))
        .route("/watch-list/{id}/remove", post(remove))
        .route("/watch-list/import", get(show_import).post(import).layer(DefaultBodyLimit::max(FORM_SIZE_MAX)))
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct ListQuery {
    search: String,
    after: Option<String>,
}

#[derive(Default, Deserialize, Serialize)]
#[serde(default)]
struct EntryForm {
    /// Separated by semicolons.
    names: String,
    email: String,
    plate: String,
    reason: String,
}

async fn show(client: Client, Query(query): Query<ListQuery>) -> Result<Response, PageError> {
    page(&client, &query, &EntryForm::default(), None).await
}

async fn page(client: &Client, query: &ListQuery, form: &EntryForm, refused: Option<VisitRefusal>) -> Result<Response, PageError> {
    let wanted = WatchListQuery { search: given(&query.search), limit: None, after: query.after.clone() };
    let mut values = VisitRefusal::values(refused);
    values["entries"] = json!(client.call(ListWatchEntries { query: wanted }).await?);
    (values["form"], values["search"]) = (json!(form), json!(query.search));
    client.page("pages/watch_list.html", values).await
}

async fn add(client: Client, Form(form): Form<EntryForm>) -> Result<Response, PageError> {
    let names = form.names.split(';').filter_map(given).collect();
    let body = NewWatchEntry { names, email: given(&form.email), plate: given(&form.plate), reason: form.reason.clone() };
    match client.call(AddWatchEntry { body }).await {
        Ok(_) => Ok(Redirect::to("/watch-list?done=watch-added").into_response()),
        Err(refusal) => page(&client, &ListQuery::default(), &form, Some(VisitRefusal::of(refusal)?)).await,
    }
}

async fn remove(client: Client, Path(id): Path<String>) -> Result<Response, PageError> {
    client.call(RemoveWatchEntry { id }).await?;
    Ok(Redirect::to("/watch-list?done=watch-removed").into_response())
}

#[derive(Default, Serialize)]
struct ImportForm {
    reason: String,
    /// `skip` or `read`: for hidden and struck rows. Empty: not chosen.
    marked: String,
    /// The file, in hexadecimal digits.
    checked: String,
    result: Option<WatchImport>,
    problem: Option<String>,
}

async fn show_import(client: Client) -> Result<Response, PageError> {
    // Refuses whoever may not keep the list.
    client.call(ListWatchEntries { query: WatchListQuery { limit: Some(1), ..WatchListQuery::default() } }).await?;
    client.page("pages/watch_import.html", json!({ "form": ImportForm::default() })).await
}

async fn import(client: Client, upload: Multipart) -> Result<Response, PageError> {
    let upload = Upload::read(upload).await?;
    let mut form = ImportForm { reason: upload.text("reason"), ..ImportForm::default() };
    // A file that was just chosen is only checked, whichever button has sent it.
    let (file, is_confirmed) = match upload.file("file") {
        Some(file) => (file, false),
        None => {
            form.marked = upload.text("marked");
            (Bytes::from(hex::decode(upload.text("checked")).unwrap_or_default()), upload.text("action") == "import")
        }
    };
    let read_marked = given(&form.marked).map(|choice| choice == "read");
    let query = WatchImportQuery { dry_run: Some(!is_confirmed), reason: given(&form.reason), read_marked };
    match client.call(ImportWatchList { query, body: File(file.clone()) }).await {
        Ok(result) if result.data.is_stored => return Ok(Redirect::to("/watch-list?done=watch-imported").into_response()),
        Ok(result) => (form.result, form.checked) = (Some(result.data), hex::encode(&file)),
        Err(refusal) if refusal.code == spalla_api::ErrorCode::Invalid => form.problem = Some(refusal.message),
        Err(refusal) => return Err(refusal.into()),
    }
    client.page("pages/watch_import.html", json!({ "form": form })).await
}
