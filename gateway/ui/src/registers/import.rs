//! Entries from a spreadsheet. The page carries the file along, so the gateway keeps nothing between the steps.
//!
//! ```text
//! file -> checked: problems by row and column, or what would change -> the same file again -> stored
//! ```

use super::views::register;
use crate::client::Client;
use crate::forms::given;
use crate::upload::Upload;
use crate::words::translations::text;
use crate::{PageError, Ui, segment};
use axum::Router;
use axum::extract::{DefaultBodyLimit, Multipart, Path};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use bytes::Bytes;
use serde::Serialize;
use serde_json::json;
use spalla_api::BODY_SIZE_MAX;
use spalla_api::content::File;
use spalla_api::registers::files::{EntryImport, EntryImportQuery, ImportEntries};

/// A new file, the checked one in hexadecimal digits, and the other fields.
const FORM_SIZE_MAX: usize = 4 * BODY_SIZE_MAX;

pub fn routes() -> Router<Ui> {
    Router::new().route("/registers/{name}/import", get(show).post(submit).layer(DefaultBodyLimit::max(FORM_SIZE_MAX)))
}

#[derive(Default, Serialize)]
struct Form {
    site: String,
    /// `skip` or `read`: for hidden and struck rows. Empty: not chosen.
    marked: String,
    /// Of the numbers and days in the file. Empty until one of them has two meanings, and the person has chosen.
    language: String,
    /// The file, in hexadecimal digits.
    checked: String,
    result: Option<EntryImport>,
    problem: Option<String>,
}

async fn show(client: Client, Path(name): Path<String>) -> Result<Response, PageError> {
    page(&client, &name, Form::default()).await
}

async fn submit(client: Client, Path(name): Path<String>, upload: Multipart) -> Result<Response, PageError> {
    let upload = Upload::read(upload).await?;
    let mut form = Form { site: upload.text("site"), ..Form::default() };
    // A file that was just chosen is only checked, whichever button has sent it.
    let (file, is_confirmed) = match upload.file("file") {
        Some(file) => (file, false),
        None => {
            form.marked = upload.text("marked");
            form.language = upload.text("language");
            (Bytes::from(hex::decode(upload.text("checked")).unwrap_or_default()), upload.text("action") == "import")
        }
    };
    if file.is_empty() {
        form.problem = Some(text(&client.language, "entries-import-no-file", &[]));
        return page(&client, &name, form).await;
    }
    let query = EntryImportQuery {
        site: given(&form.site),
        dry_run: Some(!is_confirmed),
        language: given(&form.language),
        read_marked: given(&form.marked).map(|choice| choice == "read"),
        ..EntryImportQuery::default()
    };
    match client.call(ImportEntries { name: name.clone(), query, body: File(file.clone()) }).await {
        Ok(result) if result.data.is_stored => {
            return Ok(Redirect::to(&format!("/registers/{}/list?done=entries-imported", segment(&name))).into_response());
        }
        Ok(result) => (form.result, form.checked) = (Some(result.data), hex::encode(&file)),
        Err(refusal) if refusal.status == 401 => return Err(refusal.into()),
        Err(refusal) => form.problem = Some(refusal.message),
    }
    page(&client, &name, form).await
}

async fn page(client: &Client, name: &str, form: Form) -> Result<Response, PageError> {
    client.page("pages/register_import.html", json!({ "register": register(client, name).await?, "form": form })).await
}
