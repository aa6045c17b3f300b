//! People: who they are, what they may do, and how they get a login.

use super::client::Client;
use super::{PageError, Ui, segment};
use axum::Router;
use axum::extract::{Form, Path, Query};
use axum::http::header;
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use spalla_shared::suggest;
use std::collections::BTreeSet;

/// People on one page.
const PAGE_LEN: usize = 200;

pub fn routes() -> Router<Ui> {
    Router::new()
        .route("/people", get(list).post(save))
        .route("/people/{person}", get(show))
        .route("/people/{person}/data", get(personal_data))
        .route("/people/{person}/erase", post(erase))
        .route("/people/{person}/{action}", post(operate))
}

#[derive(Deserialize)]
struct ListQuery {
    #[serde(default)]
    search: String,
    after: Option<String>,
}

async fn list(client: Client, Query(query): Query<ListQuery>) -> Result<Response, PageError> {
    let after = query.after.map(|after| format!("&after={}", segment(&after))).unwrap_or_default();
    let people = client.get(&format!("/people?limit={PAGE_LEN}&search={}{after}", segment(&query.search))).await?;
    let roles = client.get("/roles").await?["data"].take();
    client.page("pages/people.html", json!({ "people": people, "roles": roles, "search": query.search })).await
}

async fn show(client: Client, Path(person): Path<String>) -> Result<Response, PageError> {
    person_page(&client, &person, Value::Null, None).await
}

/// `invitation`: a one-time login code, which is shown only once, or what became of a mail with one.
async fn person_page(client: &Client, id: &str, invitation: Value, refused: Option<(PersonForm, Refusal)>) -> Result<Response, PageError> {
    let roles = client.get("/roles").await?["data"].take();
    let mut person = match id {
        "new" => json!({ "id": "", "name": "", "roles": [], "contact": {}, "cards": [] }),
        _ => client.get(&format!("/resources/person/{}", segment(id))).await?["data"].take(),
    };
    let mut why = Refusal::default();
    if let Some((form, reason)) = refused {
        person = json!({ "id": form.id, "name": form.name, "roles": form.roles(), "contact": { "email": form.email, "phone": form.phone }, "cards": form.cards() });
        why = reason;
    }
    let values =
        json!({ "person": person, "is_new": id == "new", "roles": roles, "invitation": invitation, "why": why, "problem": why.problem });
    client.page("pages/person.html", values).await
}

#[derive(Clone, Default, Deserialize, Serialize)]
#[serde(default)]
struct PersonForm {
    id: String,
    name: String,
    email: String,
    phone: String,
    /// Names of roles, separated by commas or blanks.
    roles: String,
    cards: String,
    is_new: String,
    /// Not empty: roles that are not declared are meant as they are.
    new_roles: String,
}

/// Why a person cannot be saved.
#[derive(Default, Serialize)]
struct Refusal {
    /// `person-id` or `person-exists`: a message about the user name.
    id: Option<&'static str>,
    /// Roles that do not exist, each with a known one that is spelled alike.
    roles: Vec<(String, Option<String>)>,
    problem: Option<Value>,
}

impl PersonForm {
    fn roles(&self) -> Vec<&str> {
        words(&self.roles)
    }
    fn cards(&self) -> Vec<&str> {
        words(&self.cards)
    }
}

fn words(text: &str) -> Vec<&str> {
    text.split([',', ' ', '\n']).map(str::trim).filter(|word| !word.is_empty()).collect()
}

/// The roles in the form that are neither declared nor held by anyone, each with a known one that is spelled alike: most likely typing mistakes.
async fn unknown_roles(client: &Client, form: &PersonForm) -> Result<Vec<(String, Option<String>)>, PageError> {
    if form.roles().is_empty() || !form.new_roles.is_empty() {
        return Ok(Vec::new());
    }
    let (roles, people) = (client.get("/roles").await?["data"].take(), client.get("/people?limit=1000").await?["data"].take());
    let declared = roles.as_array().into_iter().flatten().filter_map(|role| role["name"].as_str());
    let used = people.as_array().into_iter().flatten().filter_map(|person| person["roles"].as_array()).flatten().filter_map(Value::as_str);
    let known: BTreeSet<&str> = declared.chain(used).collect();
    let unknown = form.roles().into_iter().filter(|role| !known.contains(role));
    Ok(unknown.map(|role| (role.to_owned(), suggest::nearest(role, known.iter().copied()).map(str::to_owned))).collect())
}

fn set_or_remove(fields: &mut serde_json::Map<String, Value>, name: &str, value: Option<Value>) {
    match value {
        Some(value) => drop(fields.insert(name.to_owned(), value)),
        None => drop(fields.remove(name)),
    }
}

async fn save(client: Client, Form(mut form): Form<PersonForm>) -> Result<Response, PageError> {
    let page = if form.is_new.is_empty() { form.id.clone() } else { "new".into() };
    let refuse = async |form, why| person_page(&client, &page, Value::Null, Some((form, why))).await;
    if form.id.trim().is_empty() || form.id.trim().contains(|letter: char| letter.is_whitespace() || letter == ':') {
        return refuse(form, Refusal { id: Some("person-id"), ..Refusal::default() }).await;
    }
    let mut roles = unknown_roles(&client, &form).await?;
    // Capital letters make no difference.
    roles.retain(|(typed, near)| {
        let same = near.as_ref().filter(|near| near.to_lowercase() == typed.to_lowercase());
        if let Some(same) = same {
            form.roles = form.roles().into_iter().map(|role| if role == typed { same } else { role }).collect::<Vec<_>>().join(", ");
        }
        same.is_none()
    });
    if !roles.is_empty() {
        return refuse(form, Refusal { roles, ..Refusal::default() }).await;
    }
    // What the form does not show, such as certificates, stays as it is.
    let mut person = match client.get(&format!("/resources/person/{}", segment(form.id.trim()))).await {
        Ok(_) if !form.is_new.is_empty() => return refuse(form, Refusal { id: Some("person-exists"), ..Refusal::default() }).await,
        Ok(mut found) => found["data"].take(),
        Err(refusal) if refusal.status == 404 => json!({ "kind": "person", "id": form.id.trim() }),
        Err(refusal) => return Err(refusal.into()),
    };
    person["name"] = json!(form.name.trim());
    person["roles"] = json!(form.roles());
    if let Some(fields) = person.as_object_mut() {
        set_or_remove(fields, "cards", (!form.cards().is_empty()).then(|| json!(form.cards())));
    }
    if !person["contact"].is_object() {
        person["contact"] = json!({});
    }
    if let Some(contact) = person["contact"].as_object_mut() {
        for (name, text) in [("email", form.email.trim()), ("phone", form.phone.trim())] {
            set_or_remove(contact, name, (!text.is_empty()).then(|| json!(text)));
        }
    }
    // JSON is also YAML.
    match client.apply(person.to_string(), false).await {
        // A person who waits for the approval of somebody else has no page yet.
        Ok(result) if super::settings::is_pending(&result) => Ok(Redirect::to("/people?done=settings-pending").into_response()),
        Ok(_) => Ok(Redirect::to(&format!("/people/{}?done=person-saved", segment(form.id.trim()))).into_response()),
        Err(refusal) if refusal.status == 401 => Err(refusal.into()),
        Err(refusal) => refuse(form, Refusal { problem: Some(refusal.problem()), ..Refusal::default() }).await,
    }
}

/// `login-code`, `login-mail`, `remove-login`, `end-sessions`, `leave` or `return`.
async fn operate(client: Client, Path((person, action)): Path<(String, String)>) -> Result<Response, PageError> {
    if action == "leave" || action == "return" {
        let mut declared = client.get(&format!("/resources/person/{}", segment(&person))).await?["data"].take();
        declared["active"] = json!(action == "return");
        client.apply(declared.to_string(), false).await?;
        return Ok(Redirect::to(&format!("/people/{}?done=person-{action}", segment(&person))).into_response());
    }
    let body = if action == "login-mail" { json!({ "language": client.language }) } else { json!({}) };
    let result = client.post(&format!("/people/{}/{}", segment(&person), segment(&action)), &body).await?["data"].take();
    if action == "login-code" || action == "login-mail" {
        return person_page(&client, &person, result, None).await;
    }
    Ok(Redirect::to(&format!("/people/{}?done={}", segment(&person), segment(&action))).into_response())
}

/// A file with everything that the mesh holds about a person.
async fn personal_data(client: Client, Path(person): Path<String>) -> Result<Response, PageError> {
    let data = client.get(&format!("/people/{}/data", segment(&person))).await?["data"].take();
    let text = serde_json::to_string_pretty(&data).map_err(|error| PageError::Internal(error.to_string()))?;
    let headers =
        [(header::CONTENT_TYPE, "application/json"), (header::CONTENT_DISPOSITION, "attachment; filename=\"personal-data.json\"")];
    Ok((headers, text).into_response())
}

#[derive(Deserialize)]
struct ErasureForm {
    /// Former names and addresses, separated by semicolons.
    #[serde(default)]
    also: String,
}

async fn erase(client: Client, Path(person): Path<String>, Form(form): Form<ErasureForm>) -> Result<Response, PageError> {
    client.post(&format!("/people/{}/erase", segment(&person)), &json!({ "also": form.also })).await?;
    Ok(Redirect::to("/people?done=person-erased").into_response())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::test_support::{answer, send, with_api};
    use axum::Json;

    #[tokio::test]
    async fn mistakes_are_shown_beside_their_fields() {
        let api = Router::new()
            .route("/api/v1/roles", answer(json!([{ "name": "reception", "title": "Reception", "allows": ["view"] }])))
            .route("/api/v1/people", answer(json!([{ "id": "sam", "name": "Sam", "roles": ["stores"] }])))
            .route("/api/v1/resources/person/{id}", get(async || (axum::http::StatusCode::NOT_FOUND, Json(json!({ "error": {} })))))
            .route("/api/v1/apply", post(async || Json(json!({ "data": {} }))));
        let pages = with_api(api, &["people", "view"]);
        let save = async |fields: &str| {
            let form = format!("is_new=yes&name=Nina&{fields}");
            let (status, address, _) = send(&pages, "olga", Some(("/people/new", &form)), "/people").await;
            assert_eq!(status, 303, "{address}");
            if address.contains("done=") { address } else { send(&pages, "olga", None, &address).await.2 }
        };
        let page = save("id=nina+new&roles=").await;
        assert!(page.contains("A user name has no spaces") && page.contains("value=\"nina new\""), "{page}");
        let page = save("id=nina&roles=recption,stores").await;
        assert!(page.contains("There is no role recption.") && page.contains("Did you mean reception"), "{page}");
        assert_eq!(save("id=nina&roles=Reception").await, "/people/nina?done=person-saved");
        assert_eq!(save("id=nina&roles=reception,stores").await, "/people/nina?done=person-saved");
        assert_eq!(save("id=nina&roles=archive&new_roles=yes").await, "/people/nina?done=person-saved");
    }
}
