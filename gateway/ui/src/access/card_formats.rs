//! How a reader, or all readers of a building, report cards; which door a reader opens, and whether it asks for a PIN.

use super::card_format_row::{Fault, Row, suffix};
use super::editor::Editor;
use crate::client::{Client, ROWS_PER_REQUEST};
use crate::forms::given;
use crate::{PageError, Ui, concurrent_edits, segment, settings};
use axum::Router;
use axum::extract::{Form, Path};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use serde::Deserialize;
use serde_json::{Map, Value, json};
use spalla_api::PageQuery;
use spalla_api::access::badges::{ListCardReaders, PresentedCardQuery, ShowPresentedCard};
use spalla_api::content::Yaml;
use spalla_api::devices::list::{DeviceQuery, ListDevices};
use spalla_shared::card_format::{CardFormat, CardFormats, FORMATS_MAX, formats_of_frame};
use spalla_shared::verb::Verb;
use std::collections::BTreeMap;

/// The fields of the form: those of the rows, `requires_pin`, `opens` (empty: the door of the reader stays) and `opened`.
type Fields = BTreeMap<String, String>;

pub fn routes() -> Router<Ui> {
    Router::new()
        .route("/access/card-formats/{site}", get(show).post(submit))
        .route("/access/card-formats/{site}/{name}", get(show).post(submit))
}

#[derive(Deserialize)]
struct Place {
    site: String,
    /// Of a reader. `None`: the whole building.
    name: Option<String>,
}

impl Place {
    async fn open(&self, client: &Client) -> Result<(Editor, Map<String, Value>), PageError> {
        let (kind, id) = self.name.as_ref().map_or_else(|| ("site", self.site.clone()), |name| ("device", format!("{}/{name}", self.site)));
        let (editor, mut document): (_, Map<String, Value>) = Editor::open(client, kind, &id).await?;
        document.insert("kind".into(), json!(kind));
        Ok((editor, document))
    }

    /// The page of the reader or of the building.
    fn address(&self) -> String {
        match &self.name {
            Some(name) => format!("/devices/{}/{}", segment(&self.site), segment(name)),
            None => format!("/settings/buildings/{}", segment(&self.site)),
        }
    }
}

struct FormatForm {
    rows: Vec<Row>,
    requires_pin: String,
    opens: String,
    opened: String,
}

/// What the page shows besides the fields.
#[derive(Default)]
struct Answer {
    /// With the position of its row.
    fault: Option<(usize, Fault)>,
    problem: Value,
    /// The reader that was asked for its last card, and the formats that fit it.
    learning: Value,
    has_empty_row: bool,
    is_unsaved: bool,
}

impl FormatForm {
    fn of(document: &Map<String, Value>) -> Self {
        let formats = document.get("card_format").and_then(|formats| CardFormats::deserialize(formats).ok());
        let form = Self {
            rows: formats.iter().flat_map(|formats| &formats.0).map(Row::of).collect(),
            requires_pin: if document.get("requires_pin") == Some(&json!(true)) { "yes".into() } else { String::new() },
            opens: document.get("opens").and_then(Value::as_str).unwrap_or_default().into(),
            opened: String::new(),
        };
        Self { opened: concurrent_edits::opened(&form.fields()), ..form }
    }

    fn read(fields: &Fields) -> Self {
        let text = |name: &str| fields.get(name).map(|text| text.trim().to_owned()).unwrap_or_default();
        let kept = (0..FORMATS_MAX).map(suffix).filter(|suffix| text(&format!("remove{suffix}")).is_empty());
        let rows = kept.map(|suffix| Row::read(|name| text(&format!("{name}{suffix}")))).filter(|row| *row != Row::default());
        Self { rows: rows.collect(), requires_pin: text("requires_pin"), opens: text("opens"), opened: text("opened") }
    }

    /// Also those of the rows that are empty.
    fn fields(&self) -> Fields {
        let own = [("requires_pin", &self.requires_pin), ("opens", &self.opens), ("opened", &self.opened)];
        let mut fields: Fields = own.into_iter().map(|(name, text)| (name.to_owned(), text.clone())).collect();
        for at in 0..FORMATS_MAX {
            let row = self.rows.get(at).cloned().unwrap_or_default();
            fields.extend(row.fields().map(|(name, text)| (format!("{name}{}", suffix(at)), text.clone())));
        }
        fields
    }

    fn formats(&self) -> Result<Option<CardFormats>, (usize, Fault)> {
        let formats = self.rows.iter().enumerate().map(|(at, row)| row.format().map_err(|fault| (at, fault)));
        let formats = CardFormats(formats.collect::<Result<_, _>>()?);
        formats.check().map_err(|(at, error)| (at, Fault::of(error)))?;
        Ok((!formats.0.is_empty()).then_some(formats))
    }
}

async fn show(client: Client, Path(place): Path<Place>) -> Result<Response, PageError> {
    page(&client, &place, None, Answer::default()).await
}

/// `typed`: what was sent, and not saved.
async fn page(client: &Client, place: &Place, typed: Option<FormatForm>, answer: Answer) -> Result<Response, PageError> {
    let (_, document) = place.open(client).await?;
    let title = document.get("title").and_then(Value::as_str).and_then(given);
    let mut doors = Vec::new();
    if place.name.is_some() {
        let (site, kind) = (Some(place.site.clone()), Some("door".to_owned()));
        let query = DeviceQuery { site, kind, limit: Some(ROWS_PER_REQUEST), ..DeviceQuery::default() };
        doors = client.all(|after| ListDevices { query: DeviceQuery { after, ..query.clone() } }).await?.data;
    }
    // Whoever may not enrol cards does not see them here either.
    let mut readers = client.call_optional(ListCardReaders { query: PageQuery::default() }).await.map(|all| all.data).unwrap_or_default();
    readers.retain(|reader| reader.site.as_str() == place.site && place.name.as_ref().is_none_or(|name| reader.id.name() == name));
    let mut form = typed.unwrap_or_else(|| FormatForm::of(&document));
    form.rows.resize_with((form.rows.len() + usize::from(answer.has_empty_row)).clamp(1, FORMATS_MAX), Row::default);
    let (fault_row, fault) = answer.fault.unzip();
    let (kind, name) = match &place.name {
        Some(reader) => ("device", format!("{}/{reader}", place.site)),
        None => ("site", place.site.clone()),
    };
    let may_save = settings::may_change(client, kind, Some(name.as_str()), &[Verb::Devices]).await?;
    let values = json!({
        "doors": doors, "readers": readers, "learning": answer.learning, "is_unsaved": answer.is_unsaved,
        "site": place.site, "reader": place.name, "back": place.address(), "problem": answer.problem,
        "title": title.as_ref().or(place.name.as_ref()).unwrap_or(&place.site),
        "form": { "rows": form.rows, "requires_pin": form.requires_pin, "opens": form.opens, "opened": form.opened },
        "has_room": form.rows.len() < FORMATS_MAX, "fault": fault, "fault_row": fault_row, "may_save": may_save,
    });
    client.page("pages/card_format.html", values).await
}

async fn submit(client: Client, Path(place): Path<Place>, Form(fields): Form<Fields>) -> Result<Response, PageError> {
    let mut form = FormatForm::read(&fields);
    let text = |name: &str| fields.get(name).map_or("", String::as_str);
    let answer = match text("action") {
        "more" => Answer { has_empty_row: true, ..Answer::default() },
        "learn" => Answer { learning: last_card(&client, text("teacher")).await?, ..Answer::default() },
        _ => match serde_json::from_str::<CardFormat>(text("learnt")) {
            Ok(learnt) => {
                Row::learn(&mut form.rows, &learnt);
                Answer { is_unsaved: true, ..Answer::default() }
            }
            Err(_) => return save(&client, &place, form).await,
        },
    };
    page(&client, &place, Some(form), answer).await
}

async fn last_card(client: &Client, reader: &str) -> Result<Value, PageError> {
    let (site, name) = reader.split_once('/').unwrap_or_default();
    let card =
        client.call(ShowPresentedCard { site: site.into(), name: name.into(), query: PresentedCardQuery::default() }).await?.data.card;
    let frame = card.as_ref().and_then(|card| card.bits.as_deref().zip(card.length));
    let formats = frame.map(|(bits, length)| formats_of_frame(bits, length)).unwrap_or_default();
    let choice = |(format, number): &(CardFormat, String)| json!({ "encoding": format.encoding, "number": number, "format": json!(format).to_string() });
    Ok(json!({ "reader": reader, "card": card, "formats": formats.iter().map(choice).collect::<Vec<_>>() }))
}

async fn save(client: &Client, place: &Place, typed: FormatForm) -> Result<Response, PageError> {
    let (editor, mut document) = place.open(client).await?;
    let mut fields = typed.fields();
    let conflict = concurrent_edits::merge(client, &mut fields, &FormatForm::of(&document).fields())?;
    let form = FormatForm::read(&fields);
    if let Some(problem) = conflict {
        return page(client, place, Some(form), Answer { problem, ..Answer::default() }).await;
    }
    let formats = match form.formats() {
        Ok(formats) => formats,
        Err(fault) => return page(client, place, Some(form), Answer { fault: Some(fault), ..Answer::default() }).await,
    };
    document.extend(given(&form.opens).filter(|_| place.name.is_some()).map(|door| ("opens".to_owned(), json!(door))));
    let requires_pin = (place.name.is_some() && !form.requires_pin.is_empty()).then_some(true);
    document.extend([("card_format".into(), json!(formats)), ("requires_pin".into(), json!(requires_pin))]);
    // A site keeps its floor plans, which can be large.
    document.retain(|key, value| !value.is_null() && key != "floors");
    match client.apply_version(Yaml::of(&Value::Object(document)).0, Some(&editor.version)).await {
        Ok(result) => {
            let done = if settings::is_pending(&result) { "settings-pending" } else { "settings-applied" };
            Ok(Redirect::to(&format!("{}?done={done}", place.address())).into_response())
        }
        Err(refusal) if refusal.status == 401 => Err(refusal.into()),
        Err(refusal) => page(client, place, Some(form), Answer { problem: refusal.problem(), ..Answer::default() }).await,
    }
}
