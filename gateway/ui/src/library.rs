//! Ready flows: the list, the form for the settings of a flow in a building, and the offer of a newer version.

use super::client::Client;
use super::error::ApiRefusal;
use super::settings::is_pending;
use super::{PageError, Ui, segment};
use axum::Router;
use axum::extract::{Form, Path, Query};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use serde::Deserialize;
use serde_json::{Map, Value, json};

pub fn routes() -> Router<Ui> {
    Router::new()
        .route("/flows/library", get(list))
        .route("/flows/library/{name}", get(differences).post(deploy))
        .route("/flows/settings/{namespace}/{name}", get(settings).post(save))
}

async fn list(client: Client) -> Result<Response, PageError> {
    let items = client.get("/library").await?["data"].take();
    client.page("pages/library.html", json!({ "items": items })).await
}

async fn differences(client: Client, Path(name): Path<String>) -> Result<Response, PageError> {
    let item = client.get(&format!("/library/{}", segment(&name))).await?["data"].take();
    client.page("pages/library_update.html", json!({ "item": item })).await
}

async fn deploy(client: Client, Path(name): Path<String>) -> Result<Response, PageError> {
    let result = client.post(&format!("/library/{}/deploy", segment(&name)), &json!({})).await?;
    let next = match name.split_once('/') {
        _ if is_pending(&result) => "/flows?done=settings-pending".to_owned(),
        // The new version of a flow may have new settings.
        Some((namespace, name)) => {
            let site = segment(client.get("/whoami").await?["data"]["site"].as_str().unwrap_or_default());
            format!("/flows/settings/{}/{}?site={site}&done=library-updated", segment(namespace), segment(name))
        }
        None => "/flows/library?done=library-updated".to_owned(),
    };
    Ok(Redirect::to(&next).into_response())
}

#[derive(Deserialize)]
struct Building {
    /// `None`: all buildings.
    site: Option<String>,
}

/// The settings of one flow in one building.
struct Address {
    /// `NAMESPACE/NAME`, encoded.
    flow: String,
    site: Option<String>,
}

impl Address {
    fn new((namespace, name): (String, String), Building { site }: Building) -> Self {
        Self { flow: format!("{}/{}", segment(&namespace), segment(&name)), site }
    }

    fn query(&self) -> String {
        self.site.as_ref().map(|site| format!("?site={}", segment(site))).unwrap_or_default()
    }

    async fn read(&self, client: &Client) -> Result<Value, ApiRefusal> {
        Ok(client.get(&format!("/flows/{}/settings{}", self.flow, self.query())).await?["data"].take())
    }
}

async fn settings(client: Client, Path(flow): Path<(String, String)>, Query(building): Query<Building>) -> Result<Response, PageError> {
    let view = Address::new(flow, building).read(&client).await?;
    form(&client, view, None, None).await
}

/// `sent`: the fields of a form that was refused.
async fn form(
    client: &Client,
    mut view: Value,
    sent: Option<&[(String, String)]>,
    refusal: Option<ApiRefusal>,
) -> Result<Response, PageError> {
    let problems = refusal.as_ref().and_then(|refusal| refusal.details.as_array().cloned()).unwrap_or_default();
    for setting in view["settings"].as_array_mut().into_iter().flatten() {
        let mut shown = texts(&setting["value"]);
        // A default can name places that this company does not have. Ticked, they would make every addition to the list invalid.
        if let Some(choices) = setting["choices"].as_array().filter(|_| setting["is_list"] == true && setting["source"] == "default") {
            shown.retain(|value| choices.iter().any(|choice| choice["value"] == *value));
        }
        let chosen = sent.map_or_else(|| shown.clone(), |fields| values_of(fields, &format!("value.{}", name_of(setting))));
        setting["problem"] = json!(problems.iter().find(|problem| problem["setting"] == setting["name"]));
        setting["options"] = options(setting, &chosen);
        (setting["shown"], setting["chosen"]) = (json!(shown.join("\n")), json!(chosen));
    }
    // A flow that nobody has set up yet is on when its form is saved.
    let enabled = sent.map_or(view["enabled"] == true || view["is_deployed"] != true, |fields| !values_of(fields, "enabled").is_empty());
    let is_at_fields = problems.iter().any(|problem| !problem["setting"].is_null());
    let problem = refusal.filter(|_| !is_at_fields).map(|refusal| refusal.problem());
    client
        .page("pages/flow_settings.html", json!({ "view": view, "enabled": enabled, "problem": problem, "is_at_fields": is_at_fields }))
        .await
}

/// The choices as texts. A value that names nothing that exists stays a choice, so that saving the form does not change it.
fn options(setting: &Value, chosen: &[String]) -> Value {
    let Some(choices) = setting["choices"].as_array() else { return Value::Null };
    let known: Vec<(String, &Value)> = choices.iter().map(|choice| (texts(&choice["value"]).concat(), &choice["title"])).collect();
    let unknown = chosen.iter().filter(|value| known.iter().all(|(known, _)| known != *value));
    let unknown = unknown.map(|value| json!({ "value": value, "title": "", "exists": false }));
    unknown.chain(known.iter().map(|(value, title)| json!({ "value": value, "title": title, "exists": true }))).collect()
}

/// Fields: `enabled`, and for each setting `value.NAME` and `shown.NAME`, its value when the form was opened.
async fn save(
    client: Client,
    Path(flow): Path<(String, String)>,
    Query(building): Query<Building>,
    Form(fields): Form<Vec<(String, String)>>,
) -> Result<Response, PageError> {
    let address = Address::new(flow, building);
    let view = address.read(&client).await?;
    match client.post(&format!("/flows/{}/settings", address.flow), &change(&view, &fields)).await {
        Ok(result) if is_pending(&result) => Ok(Redirect::to("/flows?done=settings-pending").into_response()),
        Ok(_) => {
            let separator = if address.site.is_some() { '&' } else { '?' };
            Ok(Redirect::to(&format!("/flows/settings/{}{}{separator}done=library-saved", address.flow, address.query())).into_response())
        }
        Err(refusal) if refusal.status == 401 => Err(refusal.into()),
        Err(refusal) => form(&client, view, Some(&fields), Some(refusal)).await,
    }
}

/// Only what the person has changed: all other values go on following their defaults, and changes by other people stay.
fn change(view: &Value, fields: &[(String, String)]) -> Value {
    let (mut changed, mut reset) = (Map::new(), Vec::new());
    for setting in view["settings"].as_array().into_iter().flatten() {
        let name = name_of(setting);
        let value = values_of(fields, &format!("value.{name}")).join("\n");
        // Boxes are sent in the order of the page, which is not that of the list.
        let is_ticked = setting["is_list"] == true && setting["choices"].is_array();
        let equals = |other: &str| if is_ticked { sorted(other) == sorted(&value) } else { other.trim() == value };
        if !fields.iter().any(|(field, _)| *field == format!("shown.{name}"))
            || equals(&values_of(fields, &format!("shown.{name}")).concat())
        {
            continue;
        }
        if equals(&texts(&setting["inherited"]).join("\n")) {
            reset.push(name);
        } else {
            changed.insert(name.to_owned(), json!(value));
        }
    }
    let enabled = !values_of(fields, "enabled").is_empty();
    let enabled = (view["enabled"] != enabled || view["is_deployed"] != true).then_some(enabled);
    json!({ "site": view["site"], "enabled": enabled, "texts": changed, "reset": reset })
}

fn sorted(lines: &str) -> Vec<&str> {
    let mut lines: Vec<&str> = lines.lines().collect();
    lines.sort_unstable();
    lines
}

fn name_of(setting: &Value) -> &str {
    setting["name"].as_str().unwrap_or_default()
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
        let setting =
            |name: &str, inherited: Value| json!({ "name": name, "inherited": inherited, "is_list": name == "doors", "choices": [] });
        let settings = [
            setting("limit", json!(8)),
            setting("role", json!("guard")),
            setting("rules", json!("a\nb")),
            setting("doors", Value::Null),
            setting("pool", json!("docks")),
            setting("added", json!(1)),
        ];
        let view = json!({ "site": "soho", "enabled": true, "is_deployed": true, "settings": settings });
        let sent = "enabled=on&shown.limit=8&value.limit=9&shown.role=stores&value.role=guard&shown.rules=a%0D%0Ab&value.rules=a%0D%0Ab\
                    &shown.doors=b%0D%0Aa&value.doors=a&value.doors=b&shown.pool=docks&value.pool=";
        let fields: Vec<(String, String)> = form_urlencoded::parse(sent.as_bytes()).into_owned().collect();
        let expected = json!({ "site": "soho", "enabled": null, "texts": { "limit": "9", "pool": "" }, "reset": ["role"] });
        assert_eq!(change(&view, &fields), expected);
        assert_eq!(change(&view, &fields[1..])["enabled"], false);
    }
}
