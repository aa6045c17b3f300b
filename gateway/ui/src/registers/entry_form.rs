//! The form for a new entry, and the controls for the values of any entry.

use super::views::register;
use crate::client::{Client, ROWS_PER_REQUEST};
use crate::forms::{self, Choice, Control, Typed, Widget, given};
use crate::words::translations::text;
use crate::{ApiRefusal, PageError, Ui, segment};
use axum::Router;
use axum::extract::{Form, Path, Query};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use serde::Deserialize;
use serde_json::{Map, Value, json};
use spalla_api::ErrorCode;
use spalla_api::flows::requests::ListRequestForms;
use spalla_api::registers::entries::{AddEntry, EntryQuery, ListEntries, NewEntry};
use spalla_api::registers::list::RegisterRow;
use spalla_shared::field::Field;
use spalla_shared::id::SiteId;

pub fn routes() -> Router<Ui> {
    Router::new().route("/registers/{name}/new", get(show).post(add))
}

/// As [`forms::controls`]. A link to an entry is a choice among the open ones of `site`. Its key is typed instead if the building is not
/// known yet, if they are too many, or if the person cannot see them.
pub async fn controls(client: &Client, fields: &[Field], typed: &Typed, site: Option<&SiteId>) -> Vec<Control> {
    let mut controls = forms::controls(fields, typed);
    for control in &mut controls {
        let linked = fields.iter().find(|field| *field.name == control.key).and_then(|field| field.register.as_deref());
        let Some((linked, site)) = linked.zip(site) else { continue };
        let query = EntryQuery { site: Some(site.to_string()), limit: Some(ROWS_PER_REQUEST), ..EntryQuery::default() };
        let Ok(mut entries) = client.call_optional(ListEntries { name: linked.into(), query }).await else { continue };
        let is_offered = control.text.is_empty() || entries.data.iter().any(|entry| entry.id == control.text);
        if entries.next.is_some() || !is_offered {
            continue;
        }
        entries.data.sort_by_cached_key(|entry| entry.label.to_lowercase());
        let choices = entries.data.into_iter().map(|entry| Choice {
            name: control.name.clone(),
            is_chosen: entry.id == control.text,
            value: entry.id,
            label: Some(entry.label),
            detail: None,
        });
        control.choices = choices.collect();
        control.control = Widget::Select;
    }
    controls
}

/// The controls for a new entry. A pool or an area is a text in the register, and a choice in the input of its flow.
async fn new_controls(client: &Client, register: &RegisterRow, typed: &Typed) -> Result<Vec<Control>, ApiRefusal> {
    let requests = client.call(ListRequestForms {}).await?.data;
    let request = requests.into_iter().find(|request| register.flow.as_deref() == Some(request.flow.as_str()));
    let input = request.and_then(|request| request.input).unwrap_or_default();
    let mut fields = asked(register);
    for field in &mut fields {
        field.required |= input["required"].as_array().is_some_and(|names| names.contains(&json!(&*field.name)));
    }
    let only_site = if let [site] = &register.adds_at[..] { Some(site) } else { None };
    let mut controls = controls(client, &fields, typed, only_site).await;
    for control in &mut controls {
        let Some(offered) = input["properties"][control.key.as_str()]["oneOf"].as_array() else { continue };
        let choice = |one: &Value| {
            let value = one["const"].as_str()?.to_owned();
            let label = one["title"].as_str().map(str::to_owned);
            Some(Choice { name: control.name.clone(), is_chosen: value == control.text, value, label, detail: None })
        };
        let choices: Vec<Choice> = offered.iter().filter_map(choice).collect();
        if !choices.is_empty() {
            control.choices = choices;
            control.control = Widget::Select;
        }
    }
    Ok(controls)
}

/// The texts for the API, by field.
pub fn typed_values(fields: &[Field], typed: &Typed) -> Map<String, Value> {
    forms::typed_values(fields, typed).as_object().cloned().unwrap_or_default()
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Start {
    site: String,
}

async fn show(client: Client, Path(name): Path<String>, Query(start): Query<Start>) -> Result<Response, PageError> {
    page(&client, &register(&client, &name).await?, &Typed::from([("site".into(), start.site)]), None).await
}

async fn add(client: Client, Path(name): Path<String>, Form(typed): Form<Typed>) -> Result<Response, PageError> {
    let register = register(&client, &name).await?;
    let sent = |name: &str| typed.get(name).and_then(|text| given(text));
    let mut values = typed_values(&asked(&register), &typed);
    values.retain(|_, value| !value.is_null());
    let body = NewEntry { site: sent("site"), values, key: sent("key"), language: Some(client.language.clone()) };
    match client.call(AddEntry { name, body }).await {
        Ok(added) => Ok(Redirect::to(&format!("/entries/{}?done=entry-added", segment(&added.data.id))).into_response()),
        Err(refusal) if refusal.status == 401 => Err(refusal.into()),
        Err(refusal) => page(&client, &register, &typed, Some(refusal)).await,
    }
}

fn asked(register: &RegisterRow) -> Vec<Field> {
    let fields = register.form.iter().filter_map(|name| register.fields.iter().find(|field| *field.name == *name));
    fields.map(|field| Field { required: field.required || *field.name == register.key, ..field.clone() }).collect()
}

async fn page(client: &Client, register: &RegisterRow, typed: &Typed, refusal: Option<ApiRefusal>) -> Result<Response, PageError> {
    let mut problem = refusal.as_ref().map(ApiRefusal::problem);
    let mut why = Typed::new();
    if register.flow.is_none() && refusal.is_some_and(|refusal| refusal.code == ErrorCode::Conflict) {
        why.insert(register.key.clone(), text(&client.language, "entry-key-taken", &[]));
        problem = None;
    }
    // The key stays after a refusal whose outcome is unknown, so that sending the form again adds no second entry.
    let values = json!({
        "register": register, "controls": new_controls(client, register, typed).await?, "why": why,
        "site": typed.get("site").and_then(|site| given(site)), "key": typed.get("key"),
        "problem": problem,
    });
    client.page("pages/entry_new.html", values).await
}
