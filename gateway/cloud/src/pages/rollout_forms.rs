//! The list of rollouts, and the forms that start one: for a role, a calendar of holidays, what one mesh has, and any documents.

use super::rollout_source::Source;
use super::{Client, render, submit, with_role};
use crate::endpoints::enrolment::ListMeshes;
use crate::endpoints::rollouts::{ListRollouts, RolloutRequest, StartRollout};
use crate::store::Role;
use axum::Router;
use axum::extract::{Form, Query};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use serde::Deserialize;
use serde_json::{Value, json};
use spalla_shared::verb::Verb;
use spalla_ui::{PageError, Ui, name_of};

pub fn routes() -> Router<Ui> {
    Router::new().route("/rollouts", get(list).post(start))
}

#[derive(Deserialize)]
struct Tab {
    #[serde(default)]
    tab: String,
    /// The mesh to copy from, as `organisation/mesh`.
    source: Option<String>,
    /// Selects its people and devices.
    search: Option<String>,
}

/// The fields of a form; some names repeat.
struct Typed(Vec<(String, String)>);

impl Typed {
    fn all(&self, name: &str) -> Vec<&str> {
        self.0.iter().filter(|(key, _)| key == name).map(|(_, value)| value.as_str()).collect()
    }

    fn one(&self, name: &str) -> &str {
        self.all(name).first().copied().unwrap_or_default()
    }

    fn holidays(&self) -> Vec<Value> {
        let rows = self.all("date").into_iter().zip(self.all("day")).filter(|(date, title)| !date.is_empty() || !title.is_empty());
        rows.map(|(date, title)| json!({ "date": date, "title": title })).collect()
    }

    /// JSON is also YAML.
    fn documents(&self) -> String {
        let title = self.one("title").trim();
        // As in the forms of a gateway, so that a rollout replaces what has this title there.
        let name = match self.one("name").trim() {
            "" => name_of(title),
            posted => posted.to_owned(),
        };
        match self.one("tab") {
            "role" => format!("{:#}", json!({ "kind": "role", "name": name, "title": title, "allows": self.all("allows") })),
            "holidays" => format!("{:#}", json!({ "kind": "holiday-calendar", "name": name, "title": title, "holidays": self.holidays() })),
            _ => self.one("documents").into(),
        }
    }
}

async fn list(client: Client, Query(Tab { tab, source, search }): Query<Tab>) -> Result<Response, PageError> {
    let tab = if ["holidays", "copy", "yaml"].contains(&&*tab) { &*tab } else { "role" };
    page(&client, json!({ "source": source, "search": search, "tab": tab })).await
}

/// `form`: its tab, and what was typed if it was refused.
async fn page(client: &Client, form: Value) -> Result<Response, PageError> {
    let rollouts = client.call(ListRollouts {}).await?.data;
    let organisations = with_role(client, Role::Administrator).await?;
    let mut values = json!({ "rollouts": rollouts, "form": form, "organisations": organisations, "verbs": Verb::ALL.map(Verb::as_str) });
    if form["tab"] == "copy" {
        let mut meshes = client.call(ListMeshes {}).await?.data;
        meshes.retain(|mesh| organisations.contains(&mesh.organisation));
        let sources: Vec<String> = meshes.iter().map(|mesh| format!("{}/{}", mesh.organisation, mesh.mesh)).collect();
        let id = form["source"].as_str().or(sources.first().map(String::as_str)).unwrap_or_default();
        let source = Source { client, id };
        let (mut offers, mut problem) = match source.offers().await {
            Ok(offers) => (offers, None),
            Err(refusal) => (Vec::new(), Some(refusal.message)),
        };
        let mut has_more = false;
        if problem.is_none() {
            match source.people_and_devices(form["search"].as_str().unwrap_or_default()).await {
                Ok((found, is_cut)) => {
                    offers.extend(found);
                    has_more = is_cut;
                }
                Err(refusal) => problem = Some(refusal.message),
            }
        }
        values["copy"] = json!({ "sources": sources, "source": id, "offers": offers, "has_more": has_more, "problem": problem });
    }
    render(client, "pages/fleet_rollouts.html", values).await
}

async fn start(client: Client, Form(fields): Form<Vec<(String, String)>>) -> Result<Response, PageError> {
    let typed = Typed(fields);
    let mut body = RolloutRequest {
        organisation: typed.one("organisation").into(),
        label: typed.one("label").into(),
        documents: typed.documents(),
        reason: typed.one("reason").into(),
        full_signature: typed.one("full_signature").into(),
        // The API refuses this, and names the limit.
        soak_minutes: typed.one("soak_minutes").parse().unwrap_or(u64::MAX),
    };
    let mut form: Value = typed.0.iter().map(|(name, value)| (name.clone(), json!(value))).collect::<serde_json::Map<_, _>>().into();
    (form["allows"], form["holidays"]) = (json!(typed.all("allows")), json!(typed.holidays()));
    form["tab"] = json!(Some(typed.one("tab")).filter(|tab| ["role", "holidays", "copy"].contains(tab)).unwrap_or("yaml"));
    if typed.one("tab") == "copy" {
        let (source, chosen) = (Source { client: &client, id: typed.one("source") }, typed.all("copied"));
        form["copied"] = json!(chosen);
        match source.documents(&chosen).await {
            Ok(documents) => body.documents = documents,
            Err(refusal) => form["problem"] = json!(refusal.message),
        }
        if chosen.is_empty() || form["problem"].is_string() {
            return page(&client, form).await;
        }
    }
    match submit(&client, form, StartRollout { body }).await? {
        Ok(started) => Ok(Redirect::to(&format!("/rollouts/{}", started.data.id)).into_response()),
        Err(form) => page(&client, form).await,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_forms_write_documents_that_a_mesh_reads() {
        let role = [("tab", "role"), ("name", "porter"), ("title", "Night: porter"), ("allows", "view"), ("allows", "open")];
        let holidays =
            [("tab", "holidays"), ("name", "england"), ("date", "2027-03-29"), ("day", "Easter Monday"), ("date", ""), ("day", "")];
        for fields in [&role[..], &holidays] {
            let typed = Typed(fields.iter().map(|(name, value)| ((*name).into(), (*value).into())).collect());
            assert_eq!(spalla_shared::resource::read(&typed.documents()).expect("valid").len(), 1);
        }
    }
}
