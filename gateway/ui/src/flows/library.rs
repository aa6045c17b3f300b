//! Ready flows: the list, the form for the settings of a flow in a building, and the offer of a newer version.

use crate::client::Client;
use crate::error::ApiRefusal;
use crate::{PageError, Ui, segment};
use axum::Router;
use axum::extract::{Form, Path, Query};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use spalla_api::flows::settings::{
    ChangeFlowSettings, FlowSettingsQuery, FlowSettingsView, SettingChoice, SettingProblem, SettingSource, SettingView, SettingsChange,
    ShowFlowSettings,
};
use spalla_api::people::list::suggested_id;
use spalla_api::resources::library::{DeployLibraryItem, KeepLibraryItem, LibraryDeploy, LibraryQuery, ListLibrary, ShowLibraryItem};

pub fn routes() -> Router<Ui> {
    Router::new()
        .route("/flows/library", get(list))
        .route("/flows/library/{name}", get(differences).post(deploy))
        .route("/flows/library/{name}/keep", post(keep))
        .route("/flows/settings/{namespace}/{name}", get(settings).post(save))
        .route("/flows/settings/{namespace}/{name}/switch", post(switch))
}

async fn list(client: Client, Query(Building { site }): Query<Building>) -> Result<Response, PageError> {
    let items = client.call(ListLibrary { query: LibraryQuery::default() }).await?.data;
    let me = client.me().await?;
    let site = site.filter(|site| me.sites.iter().any(|known| known.name == *site)).unwrap_or_else(|| me.site.to_string());
    client.page("pages/library.html", json!({ "items": items, "site": site })).await
}

#[derive(Deserialize)]
struct Switch {
    /// `on` or `off`.
    enabled: String,
}

/// A flow that lacks a required setting is not switched on: its form comes first.
async fn switch(
    client: Client,
    Path((namespace, name)): Path<(String, String)>,
    Query(building): Query<Building>,
    Form(Switch { enabled }): Form<Switch>,
) -> Result<Response, PageError> {
    let (view, enabled) = (read(&client, &namespace, &name, building).await?, enabled == "on");
    let site = view.site.as_deref().map(|site| format!("?site={}", segment(site))).unwrap_or_default();
    let settings = format!("/flows/settings/{}/{}{site}", segment(&namespace), segment(&name));
    if enabled && view.settings.iter().any(|setting| setting.is_required && texts(&setting.value).is_empty()) {
        return Ok(Redirect::to(&settings).into_response());
    }
    let body = SettingsChange { site: view.site.clone(), enabled: Some(enabled), ..SettingsChange::default() };
    let next = match client.call(ChangeFlowSettings { namespace, name: name.clone(), body }).await {
        Ok(result) if !result.data.pending.is_empty() => "/flows?done=settings-pending".to_owned(),
        Ok(_) => format!("/flows/library{site}#flow-{}", segment(&name)),
        Err(refusal) if refusal.status == 400 && enabled => settings,
        Err(refusal) => return Err(refusal.into()),
    };
    Ok(Redirect::to(&next).into_response())
}

async fn differences(client: Client, Path(name): Path<String>) -> Result<Response, PageError> {
    let item = client.call(ShowLibraryItem { name }).await?.data;
    client.page("pages/library_update.html", json!({ "item": item })).await
}

async fn deploy(client: Client, Path(name): Path<String>) -> Result<Response, PageError> {
    let result = client.call(DeployLibraryItem { name: name.clone(), body: LibraryDeploy::default() }).await?.data;
    let next = match name.split_once('/') {
        _ if !result.pending.is_empty() => "/flows?done=settings-pending".to_owned(),
        // The new version of a flow may have new settings.
        Some((namespace, name)) => settings_address(namespace, name, Some(client.me().await?.site.as_str()), "library-updated"),
        None => "/flows/library?done=library-updated".to_owned(),
    };
    Ok(Redirect::to(&next).into_response())
}

async fn keep(client: Client, Path(name): Path<String>) -> Result<Response, PageError> {
    client.call(KeepLibraryItem { name }).await?;
    Ok(Redirect::to("/flows/library?done=library-kept").into_response())
}

fn settings_address(namespace: &str, name: &str, site: Option<&str>, done: &str) -> String {
    let site = site.map(|site| format!("site={}&", segment(site))).unwrap_or_default();
    format!("/flows/settings/{}/{}?{site}done={done}", segment(namespace), segment(name))
}

#[derive(Deserialize)]
struct Building {
    /// `None`: all buildings.
    site: Option<String>,
}

async fn read(client: &Client, namespace: &str, name: &str, Building { site }: Building) -> Result<FlowSettingsView, ApiRefusal> {
    Ok(client.call(ShowFlowSettings { namespace: namespace.into(), name: name.into(), query: FlowSettingsQuery { site } }).await?.data)
}

async fn settings(
    client: Client,
    Path((namespace, name)): Path<(String, String)>,
    Query(building): Query<Building>,
) -> Result<Response, PageError> {
    let view = read(&client, &namespace, &name, building).await?;
    form(&client, &view, None, None).await
}

/// A setting in the form.
#[derive(Serialize)]
struct Field<'a> {
    #[serde(flatten)]
    setting: SettingView,
    /// Its value when the form was opened.
    shown: String,
    chosen: Vec<String>,
    options: Option<Vec<FieldOption>>,
    problem: Option<&'a SettingProblem>,
}

#[derive(Serialize)]
struct FieldOption {
    /// Of its control.
    name: String,
    value: String,
    title: String,
    exists: bool,
    is_chosen: bool,
}

/// `sent`: the fields of a form that was refused.
async fn form(
    client: &Client,
    view: &FlowSettingsView,
    sent: Option<&[(String, String)]>,
    refusal: Option<ApiRefusal>,
) -> Result<Response, PageError> {
    let problems = refusal.as_ref().and_then(|refusal| Vec::<SettingProblem>::deserialize(&refusal.details).ok()).unwrap_or_default();
    let fields: Vec<Field> = view.settings.iter().map(|setting| field(setting, sent, &problems)).collect();
    // A flow that no one has set up in this building yet is on when its form is saved.
    let is_new = !view.is_deployed || view.is_new_here;
    let enabled = sent.map_or(view.enabled || is_new, |fields| !values_of(fields, "enabled").is_empty());
    let is_at_fields = problems.iter().any(|problem| problem.setting.is_some());
    let problem = refusal.filter(|_| !is_at_fields).map(|refusal| refusal.problem());
    let starters = view.starters.as_ref().map(|starters| {
        let chosen = sent.map_or_else(|| starters.own.clone(), |fields| values_of(fields, "starters"));
        json!({ "options": options("starters", &starters.choices, &chosen), "chosen": chosen, "shown": starters.own.join("\n") })
    });
    // The fields have the settings, whose choices can be thousands.
    let view = FlowSettingsView { settings: Vec::new(), ..view.clone() };
    let values = json!({
        "view": view, "fields": fields, "starters": starters, "enabled": enabled, "problem": problem, "is_at_fields": is_at_fields,
    });
    client.page("pages/flow_settings.html", values).await
}

fn field<'a>(setting: &'a SettingView, sent: Option<&[(String, String)]>, problems: &'a [SettingProblem]) -> Field<'a> {
    let mut shown = texts(&setting.value);
    // A default can name places that this company does not have. Ticked, they would make every addition to the list invalid.
    if let Some(choices) = setting.choices.as_ref().filter(|_| setting.is_list && setting.source == SettingSource::Default) {
        shown.retain(|value| choices.iter().any(|choice| choice.value == *value));
    }
    let name = format!("value.{}", setting.name);
    let chosen = sent.map_or_else(|| shown.clone(), |fields| values_of(fields, &name));
    let options = setting.choices.as_deref().map(|choices| options(&name, choices, &chosen));
    let problem = problems.iter().find(|problem| problem.setting.as_ref() == Some(&setting.name));
    Field { setting: SettingView { choices: None, ..setting.clone() }, shown: shown.join("\n"), chosen, options, problem }
}

/// The choices as texts. A value that names nothing that exists stays a choice, so that saving the form does not change it.
fn options(name: &str, choices: &[SettingChoice], chosen: &[String]) -> Vec<FieldOption> {
    let option = |value: String, title: &str, exists: bool| {
        let is_chosen = chosen.contains(&value);
        FieldOption { name: name.to_owned(), value, title: title.to_owned(), exists, is_chosen }
    };
    let known: Vec<FieldOption> = choices.iter().map(|choice| option(texts(&choice.value).concat(), &choice.title, true)).collect();
    let unknown = chosen.iter().filter(|value| known.iter().all(|known| known.value != **value));
    let mut all: Vec<FieldOption> = unknown.map(|value| option(value.clone(), "", false)).collect();
    all.extend(known);
    all
}

/// Fields: `enabled`, `starters` with `starters-shown`, and for each setting `value.NAME` and `shown.NAME`, its value when the form was opened.
async fn save(
    client: Client,
    Path((namespace, name)): Path<(String, String)>,
    Query(building): Query<Building>,
    Form(fields): Form<Vec<(String, String)>>,
) -> Result<Response, PageError> {
    let view = read(&client, &namespace, &name, building).await?;
    let saved = settings_address(&namespace, &name, view.site.as_deref(), "library-saved");
    match client.call(ChangeFlowSettings { namespace, name, body: change(&view, &fields) }).await {
        Ok(result) if !result.data.pending.is_empty() => Ok(Redirect::to("/flows?done=settings-pending").into_response()),
        Ok(_) => Ok(Redirect::to(&saved).into_response()),
        Err(refusal) if refusal.status == 401 => Err(refusal.into()),
        Err(refusal) => form(&client, &view, Some(&fields), Some(refusal)).await,
    }
}

/// Only what the person has changed: all other values go on following their defaults, and changes by other people stay.
fn change(view: &FlowSettingsView, fields: &[(String, String)]) -> SettingsChange {
    let enabled = !values_of(fields, "enabled").is_empty();
    let enabled = (view.enabled != enabled || !view.is_deployed).then_some(enabled);
    let mut change = SettingsChange { site: view.site.clone(), enabled, ..SettingsChange::default() };
    let starters = values_of(fields, "starters");
    if sorted(&starters.join("\n")) != sorted(&values_of(fields, "starters-shown").concat()) {
        change.starters = Some(starters);
    }
    for setting in &view.settings {
        let name = &setting.name;
        let value = values_of(fields, &format!("value.{name}")).join("\n");
        let is_typed_person = setting.kind == "person" && !setting.is_list && setting.choices.is_none();
        let value = if is_typed_person { suggested_id(&value).to_owned() } else { value };
        // Boxes are sent in the order of the page, which is not that of the list.
        let is_ticked = setting.is_list && setting.choices.is_some();
        let equals = |other: &str| if is_ticked { sorted(other) == sorted(&value) } else { other.trim() == value };
        if !fields.iter().any(|(field, _)| *field == format!("shown.{name}"))
            || equals(&values_of(fields, &format!("shown.{name}")).concat())
        {
            continue;
        }
        if equals(&texts(&setting.inherited).join("\n")) {
            change.reset.push(name.clone());
        } else {
            change.texts.insert(name.clone(), value);
        }
    }
    change
}

fn sorted(lines: &str) -> Vec<&str> {
    let mut lines: Vec<&str> = lines.lines().collect();
    lines.sort_unstable();
    lines
}

/// The values of a field that are not empty.
fn values_of(fields: &[(String, String)], name: &str) -> Vec<String> {
    let values = fields.iter().filter(|(field, _)| field == name).map(|(_, value)| value.trim().replace("\r\n", "\n"));
    values.filter(|value| !value.is_empty()).collect()
}

/// A value, or the items of a list, as a form has them.
fn texts(value: &Value) -> Vec<String> {
    match value {
        Value::Null => Vec::new(),
        Value::Array(items) => items.iter().flat_map(texts).collect(),
        Value::String(text) => vec![text.clone()],
        other => vec![other.to_string()],
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_form_changes_only_what_the_person_has_changed() {
        let setting = |name: &str, inherited: Value| {
            json!({
                "name": name, "inherited": inherited, "is_list": name == "doors", "choices": [], "title": "", "description": "",
                "kind": "string", "is_required": false, "value": null, "source": "building", "is_unassigned": false,
            })
        };
        let settings = [
            setting("limit", json!(8)),
            setting("role", json!("guard")),
            setting("rules", json!("a\nb")),
            setting("doors", Value::Null),
            setting("pool", json!("docks")),
            setting("added", json!(1)),
        ];
        let view = json!({
            "site": "soho", "enabled": true, "is_deployed": true, "settings": settings, "flow": "acme/dock", "version": "1.0.0", "title": "",
            "summary": "", "is_disabled": false, "is_on": true,
        });
        let view: FlowSettingsView = serde_json::from_value(view).unwrap();
        let sent = "enabled=on&shown.limit=8&value.limit=9&shown.role=stores&value.role=guard&shown.rules=a%0D%0Ab&value.rules=a%0D%0Ab\
                    &shown.doors=b%0D%0Aa&value.doors=a&value.doors=b&shown.pool=docks&value.pool=";
        let fields: Vec<(String, String)> = form_urlencoded::parse(sent.as_bytes()).into_owned().collect();
        let expected = json!({
            "site": "soho", "enabled": null, "texts": { "limit": "9", "pool": "" }, "reset": ["role"], "values": {}, "reason": "",
        });
        assert_eq!(json!(change(&view, &fields)), expected);
        assert_eq!(change(&view, &fields[1..]).enabled, Some(false));
    }
}
