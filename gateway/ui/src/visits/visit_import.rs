//! Many visits at once, from a file or from copied cells. The page carries the cells along, so the gateway keeps nothing between the steps.
//!
//! ```text
//! file or cells -> preview -> the same visits again -> registered; refused rows stay in the field
//! ```

use crate::client::Client;
use crate::forms::given;
use crate::upload::Upload;
use crate::visits::visit_form;
use crate::{ApiRefusal, PageError, Ui};
use axum::Router;
use axum::extract::{DefaultBodyLimit, Form, Multipart};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use serde_json::json;
use sha2::{Digest, Sha256};
use spalla_api::access::visits::booking::{CreateVisit, RefusedField};
use spalla_api::access::visits::import::{ListedVisit, ListedVisitProblem, PreviewVisitList, VisitListPreview, VisitListQuery};
use spalla_api::content::File;
use spalla_api::{BODY_SIZE_MAX, ErrorCode};

/// Visits that one request registers.
const VISITS_MAX: usize = 200;

pub fn routes() -> Router<Ui> {
    Router::new()
        .route("/visits/import", get(show).post(import))
        .route("/visits/import/preview", post(preview).get(show).layer(DefaultBodyLimit::max(BODY_SIZE_MAX)))
}

#[derive(Default, Deserialize, Serialize)]
#[serde(default)]
struct Cells {
    cells: String,
    /// `day` or `month`: what is first in 3/4/2026. Empty: not chosen.
    order: String,
    /// `skip` or `read`: for the hidden and struck rows of a file. Empty: not chosen.
    marked: String,
    /// Of a file. `None`: the first one with known headings.
    worksheet: Option<String>,
    /// The building of all rows, in whose time they are.
    site: String,
    /// The digest of the visits that the person has seen. A form without it is registered at once.
    previewed: Option<String>,
}

async fn show(client: Client) -> Result<Response, PageError> {
    page(&client, Cells::default(), Ok(VisitListPreview::default()), 0).await
}

async fn preview(client: Client, upload: Multipart) -> Result<Response, PageError> {
    let upload = Upload::read(upload).await?;
    // Not trimmed: the first cell can be empty.
    let (cells, worksheet) = (upload.exact_text("cells").unwrap_or_default(), upload.exact_text("worksheet"));
    let mut form =
        Cells { cells, worksheet, order: upload.text("order"), marked: upload.text("marked"), site: upload.text("site"), previewed: None };
    let mut list = read(&client, &mut form, upload.file("file")).await;
    if let Some(list) = list.as_mut().ok().filter(|list| upload.file("file").is_some() && !list.rows.is_empty()) {
        form.cells = into_field(list);
    }
    page(&client, form, list, 0).await
}

/// Registers each row by itself, and once, also if the page is sent again.
async fn import(client: Client, Form(mut form): Form<Cells>) -> Result<Response, PageError> {
    let mut list = match read(&client, &mut form, None).await {
        Ok(list) if !list.rows.is_empty() && form.previewed.as_ref().is_none_or(|seen| *seen == digest(&list)) => list,
        other => return page(&client, form, other, 0).await,
    };
    let mut done = 0;
    for row in list.rows.iter_mut().filter(|row| row.visit.is_some()).take(VISITS_MAX) {
        let Some(body) = row.visit.take() else { continue };
        match client.call(CreateVisit { body }).await {
            Ok(_) => done += 1,
            Err(refusal) if refusal.status == 401 => return Err(refusal.into()),
            Err(ApiRefusal { status, message, details, .. }) => {
                let reason = RefusedField::deserialize(&details).ok().map(|refused| refused.reason);
                let reason = reason.filter(|reason| reason != RefusedField::FLOW_INPUT);
                row.problem = Some(ListedVisitProblem { reason, message, ..ListedVisitProblem::default() });
                // The other rows would wait for the same error.
                if status >= 500 {
                    break;
                }
            }
        }
    }
    list.rows.retain(|row| row.visit.is_some() || row.problem.is_some());
    if list.rows.is_empty() {
        return Ok(Redirect::to("/visits?state=expected&done=visits-imported").into_response());
    }
    form.cells = into_field(&mut list);
    page(&client, form, Ok(list), done).await
}

async fn read(client: &Client, form: &mut Cells, file: Option<Bytes>) -> Result<VisitListPreview, ApiRefusal> {
    if form.site.is_empty() {
        form.site = visit_form::buildings(client).await?.first().map(|one| one.building.name.clone()).unwrap_or_default();
    }
    let month_first = given(&form.order).map(|order| order == "month");
    let read_marked = given(&form.marked).map(|choice| choice == "read");
    let query =
        VisitListQuery { site: given(&form.site), month_first, read_marked, sheet: form.worksheet.clone(), ..VisitListQuery::default() };
    Ok(client.call(PreviewVisitList { query, body: File(file.unwrap_or_else(|| form.cells.clone().into())) }).await?.data)
}

async fn page(client: &Client, form: Cells, list: Result<VisitListPreview, ApiRefusal>, done: usize) -> Result<Response, PageError> {
    let (list, problem) = match list {
        Ok(list) => (list, None),
        Err(refusal) if refusal.code == ErrorCode::Invalid => (VisitListPreview::default(), Some(refusal.message)),
        Err(refusal) => return Err(refusal.into()),
    };
    let buildings = visit_form::buildings(client).await?;
    let is_ambiguous = |row: &ListedVisit| row.problem.as_ref().is_some_and(|problem| problem.reason.as_deref() == Some("cell-order"));
    let values = json!({
        "asks_order": !form.order.is_empty() || list.rows.iter().any(is_ambiguous), "chosen": visit_form::chosen(&buildings, &form.site),
        "buildings": buildings, "previewed": digest(&list), "form": form, "list": list, "problem": problem, "done": done,
        "visits_max": VISITS_MAX,
    });
    client.page("pages/visit_import.html", values).await
}

fn digest(list: &VisitListPreview) -> String {
    hex::encode(Sha256::digest(json!(list.rows.iter().filter_map(|row| row.visit.as_ref()).collect::<Vec<_>>()).to_string()))
}

/// The list as copied cells. Its rows get the numbers that they have in this text.
fn into_field(list: &mut VisitListPreview) -> String {
    let cell = |text: &String| if text.starts_with('"') { format!("\"{}\"", text.replace('"', "\"\"")) } else { text.clone() };
    let line = |cells: &Vec<String>| cells.iter().map(cell).collect::<Vec<_>>().join("\t").replace('\n', " ");
    list.rows.iter_mut().zip(2..).for_each(|(row, number)| row.number = number);
    std::iter::once(&list.headings).chain(list.rows.iter().map(|row| &row.cells)).map(line).collect::<Vec<_>>().join("\n")
}
