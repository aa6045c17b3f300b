//! The page of a person: who they are, what they may do, and how they get a login.

pub mod badges;
pub mod erasure;
pub mod people_import;
pub mod people_invitations;
pub mod people_list;
pub mod person_pairs;
pub mod person_photo;
pub mod person_roles;
pub mod person_suggestions;
pub mod spare_cards;

use crate::access::answers;
use crate::client::Client;
use crate::error::ApiRefusal;
use crate::form_responses::At;
use crate::forms::given;
use crate::words::translations;
use crate::{PageError, Ui, concurrent_edits, segment};
use axum::Router;
use axum::extract::{Form, Path, Query};
use axum::http::StatusCode;
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};
use spalla_api::ErrorCode;
use spalla_api::content::Yaml;
use spalla_api::people::card_list;
use spalla_api::people::changes::{ChangePerson, PersonChange, ShowPersonSources};
use spalla_api::people::list::{ListPeople, PersonQuery, PersonRow};
use spalla_api::people::login_links::{CreateLoginCode, LoginMail, SendLoginMail};
use spalla_api::people::sessions::{EndSessions, RemoveLogin};
use spalla_api::resources::declarations::ShowResource;
use spalla_shared::suggest;
use std::collections::{BTreeMap, BTreeSet};

pub fn routes() -> Router<Ui> {
    Router::new().route("/people", post(save)).route("/people/{person}", get(show)).route("/people/{person}/{action}", post(operate))
}

/// The part of the page of a person that is shown.
#[derive(Clone, Copy, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "lowercase")]
enum Tab {
    Activity,
    Access,
    /// With the login.
    Cards,
    Details,
    /// The details as a form.
    Edit,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct PageQuery {
    tab: Option<Tab>,
    done: String,
}

impl PageQuery {
    /// After a change, the tab that shows its result.
    fn tab(&self) -> Tab {
        self.tab.unwrap_or(match self.done.as_str() {
            "person-doors" => Tab::Access,
            "person-saved" => Tab::Details,
            "person-added" | "person-saved-invited" | "person-return" | "remove-login" | "end-sessions" => Tab::Cards,
            done if done.starts_with("badge-") => Tab::Cards,
            _ => Tab::Activity,
        })
    }
}

/// The declaration of a person.
#[derive(Default, Deserialize, Serialize)]
#[serde(default)]
struct Person {
    id: String,
    name: String,
    roles: Vec<String>,
    contact: BTreeMap<String, String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    cards: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    active: Option<bool>,
    #[serde(skip)]
    version: Option<String>,
    /// What the form does not show, such as access groups, stays as it is.
    #[serde(flatten)]
    other: Map<String, Value>,
}

impl Person {
    async fn read(client: &Client, id: &str) -> Result<Self, PageError> {
        let found = client.call(ShowResource { kind: "person".into(), name: id.into() }).await?;
        let person = Self::deserialize(found.document.data);
        let person = person.map_err(|error| PageError::Internal(format!("cannot read the person `{id}`: {error}")))?;
        Ok(Self { version: found.version, ..person })
    }

    fn form(&self) -> PersonForm {
        let contact = |name: &str| self.contact.get(name).cloned().unwrap_or_default();
        let form = PersonForm {
            id: self.id.clone(),
            name: self.name.clone(),
            email: contact("email"),
            phone: contact("phone"),
            roles: self.roles.join(", "),
            cards: self.cards.join(", "),
            department: Some(self.other.get("department").and_then(Value::as_str).unwrap_or_default().into()),
            valid_until: Some(self.other.get("valid_until").and_then(Value::as_str).unwrap_or_default().into()),
            attributes: Some(person_pairs::to_text(self.other.get("attributes"))),
            certificates: Some(person_pairs::to_text(self.other.get("certificates"))),
            ..PersonForm::default()
        };
        PersonForm { opened: concurrent_edits::opened(&form), ..form }
    }

    fn fill(&mut self, form: &PersonForm) -> Result<(), card_list::MangledCard> {
        (self.name, self.roles) = (form.name.trim().into(), form.roles().into_iter().map(str::to_owned).collect());
        // A number from a feed can contain a comma, and must not become two cards.
        if self.cards.join(", ") != form.cards.trim() {
            self.cards = card_list::split(&form.cards, &self.cards)?;
        }
        // A key that the person never had stays out, so that saving an unchanged form changes nothing.
        for (key, text) in [("department", &form.department), ("valid_until", &form.valid_until)] {
            if let Some(text) = text.as_deref().map(str::trim).filter(|text| !text.is_empty() || self.other.contains_key(key)) {
                self.other.insert(key.into(), json!(text));
            }
        }
        for (key, text) in [("attributes", &form.attributes), ("certificates", &form.certificates)] {
            if let Some(text) = text.as_deref().filter(|text| !text.is_empty() || self.other.contains_key(key)) {
                self.other.insert(key.into(), person_pairs::to_object(text));
            }
        }
        for (name, text) in [("email", &form.email), ("phone", &form.phone)] {
            self.contact.remove(name);
            self.contact.extend(given(text).map(|text| (name.to_owned(), text)));
        }
        Ok(())
    }

    fn document(&self) -> String {
        let mut document = json!(self);
        document["kind"] = json!("person");
        Yaml::of(&document).0
    }
}

async fn show(client: Client, Path(person): Path<String>, Query(query): Query<PageQuery>) -> Result<Response, PageError> {
    person_page(&client, &person, query.tab(), Value::Null, None).await
}

pub(crate) async fn page_with_problem(client: &Client, id: &str, problem: Value) -> Result<Response, PageError> {
    let refused = (Person::read(client, id).await?.form(), Refusal { problem: Some(problem), ..Refusal::default() });
    let mut page = person_page(client, id, Tab::Edit, Value::Null, Some(refused)).await?;
    page.extensions_mut().insert(At(format!("/people/{}", segment(id))));
    Ok(page)
}

/// `invitation`: a one-time login code, which is shown only once, or what became of a mail with one.
async fn person_page(
    client: &Client,
    id: &str,
    tab: Tab,
    invitation: Value,
    refused: Option<(PersonForm, Refusal)>,
) -> Result<Response, PageError> {
    let is_new = id == "new";
    let person = if is_new { Person::default() } else { Person::read(client, id).await? };
    let (form, why) = refused.unwrap_or_else(|| (person.form(), Refusal::default()));
    let sees_passages = answers::may_see_passages(client).await?;
    let tab = match tab {
        _ if is_new => Tab::Edit,
        Tab::Activity if !sees_passages => Tab::Details,
        asked => asked,
    };
    let mut values = json!({
        "person": person, "is_new": is_new, "tab": tab, "sees_passages": sees_passages, "invitation": invitation, "form": form,
        "why": why, "problem": why.problem,
    });
    // Whatever is wrong or unconfirmed is shown on every tab.
    if !is_new {
        values["summary"] = json!(summary(client, id).await);
        values["sources"] = sources(client, id).await?;
        values["badges"] = badges::of_person(client, id).await?;
        values["revocations"] = crate::doors::blocks::of_person(client, id).await?;
        values["systems"] = crate::access::systems::of_person(client, id).await?;
    }
    match tab {
        Tab::Activity => values["passages"] = answers::passages_of_person(client, id).await?,
        Tab::Access => {
            values["access"] = answers::of_person(client, id).await?;
            // Whoever may read the sources manages the people of all buildings.
            let sets_doors = !values["sources"].is_null() && person.active != Some(false);
            values["door_form"] = if sets_doors { crate::access::person_doors::inline(client, id).await } else { Value::Null };
        }
        Tab::Edit => {
            let sites = client.me().await?.sites;
            let sites: Vec<&str> = sites.iter().map(|site| site.name.as_str()).collect();
            values["roles"] = json!(person_roles::boxes(person_roles::known(client).await?, &form.roles(), &sites));
            values["attributes"] = json!(person_pairs::rows(form.attributes.as_deref()));
            values["certificates"] = json!(person_pairs::rows(form.certificates.as_deref()));
        }
        Tab::Cards | Tab::Details => {}
    }
    client.page("pages/person.html", values).await
}

/// The row of the person in the list, which has their login and where they are.
async fn summary(client: &Client, person: &str) -> Option<PersonRow> {
    let query = PersonQuery { ids: Some(person.into()), ..PersonQuery::default() };
    client.call_optional(ListPeople { query }).await.ok()?.data.into_iter().find(|row| row.id == person)
}

/// Null for whoever manages the people of single buildings.
async fn sources(client: &Client, person: &str) -> Result<Value, PageError> {
    match client.call(ShowPersonSources { person: person.into() }).await {
        Ok(sources) => Ok(json!(sources.data)),
        Err(refusal) if refusal.status == 403 => Ok(Value::Null),
        Err(refusal) => Err(refusal.into()),
    }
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
    department: Option<String>,
    valid_until: Option<String>,
    /// See [`person_pairs`].
    attributes: Option<String>,
    certificates: Option<String>,
    is_new: String,
    /// Not empty: roles that are not declared are meant as they are.
    new_roles: String,
    /// Not empty: a new person gets a login link by mail, if they have a role and an address.
    invite: String,
    opened: String,
}

/// Why a person cannot be saved.
#[derive(Default, Serialize)]
struct Refusal {
    /// `person-id` or `person-exists`: a message about the user name.
    id: Option<&'static str>,
    /// Roles that do not exist, each with a known one that is spelled alike.
    roles: Vec<(String, Option<String>)>,
    /// What a spreadsheet has left of a card number.
    card: Option<String>,
    problem: Option<Value>,
}

impl PersonForm {
    fn roles(&self) -> Vec<&str> {
        words(&self.roles)
    }

    /// The boxes and the text of other roles become one list. What the person had keeps its order, so that it does not count as changed.
    fn read(fields: Vec<(String, String)>) -> Result<Self, PageError> {
        let ticked = person_roles::ticked(&fields);
        let [attributes, certificates] = ["attributes", "certificates"].map(|key| person_pairs::read(&fields, key));
        let texts: Map<String, Value> = fields.into_iter().map(|(name, text)| (name, json!(text))).collect();
        let form = Self::deserialize(Value::Object(texts)).map_err(|error| PageError::Internal(format!("cannot read a form: {error}")))?;
        let opened: Value = serde_json::from_str(&form.opened).unwrap_or_default();
        let before = words(opened["roles"].as_str().unwrap_or_default());
        let others = form.roles().into_iter().filter(|role| !ticked.iter().any(|own| own == role));
        let mut roles: Vec<&str> = ticked.iter().map(String::as_str).chain(others).collect();
        roles.sort_by_key(|role| before.iter().position(|own| own == role).unwrap_or(usize::MAX));
        Ok(Self { roles: roles.join(", "), attributes, certificates, ..form })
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
    let (declared, held) = (person_roles::declared(client).await?, person_roles::held(client).await?);
    let plain = declared.iter().map(|role| &role.name).chain(&held);
    let sites = if form.roles.contains('@') { client.me().await?.sites } else { Vec::new() };
    let limited: Vec<String> = plain.clone().flat_map(|role| sites.iter().map(move |site| format!("{role}@{}", site.name))).collect();
    let known: BTreeSet<&str> = plain.chain(&limited).map(String::as_str).collect();
    let unknown = form.roles().into_iter().filter(|role| !known.contains(role));
    Ok(unknown.map(|role| (role.to_owned(), suggest::nearest(role, known.iter().copied()).map(str::to_owned))).collect())
}

async fn save(client: Client, Form(fields): Form<Vec<(String, String)>>) -> Result<Response, PageError> {
    let mut form = PersonForm::read(fields)?;
    if form.id.trim().is_empty() {
        form.id = form.email.trim().to_lowercase();
    }
    let page = if form.is_new.is_empty() { form.id.clone() } else { "new".into() };
    let refuse = async |form, why| person_page(&client, &page, Tab::Edit, Value::Null, Some((form, why))).await;
    if form.id.trim().is_empty() || form.id.trim().contains(|letter: char| letter.is_whitespace() || letter == ':') {
        return refuse(form, Refusal { id: Some("person-id"), ..Refusal::default() }).await;
    }
    let is_new = !form.is_new.is_empty();
    let mut person = match Person::read(&client, form.id.trim()).await {
        Ok(_) if is_new => return refuse(form, Refusal { id: Some("person-exists"), ..Refusal::default() }).await,
        // An older form must not bring back somebody who was deleted meanwhile.
        Err(PageError::Api(refusal)) if is_new && refusal.status == 404 => Person { id: form.id.trim().into(), ..Person::default() },
        found => found?,
    };
    if let Some(conflict) = concurrent_edits::merge(&client, &mut form, &person.form())? {
        return refuse(form, Refusal { problem: Some(conflict), ..Refusal::default() }).await;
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
    let channels: Vec<String> = person.contact.keys().cloned().collect();
    if let Err(card) = person.fill(&form) {
        return refuse(form, Refusal { card: Some(card.text), ..Refusal::default() }).await;
    }
    // Saving the form neither deactivates nor reactivates.
    person.active = None;
    let result = client.apply_version(person.document(), person.version.as_deref()).await;
    // A declaration keeps an address that another system has set.
    let cleared: BTreeMap<_, _> =
        channels.into_iter().filter(|one| !person.contact.contains_key(one)).map(|one| (one, String::new())).collect();
    if result.is_ok() && !cleared.is_empty() {
        let body = PersonChange { contact: cleared, ..PersonChange::default() };
        client.call(ChangePerson { person: person.id.clone(), body }).await?;
    }
    let has_address = person.contact.get("email").unwrap_or(&person.id).contains('@');
    let is_invited = is_new && !form.invite.is_empty() && !person.roles.is_empty() && has_address;
    match result {
        // A person who waits for the approval of somebody else has no page yet.
        Ok(result) if crate::settings::is_pending(&result) => Ok(Redirect::to("/people?done=settings-pending").into_response()),
        Ok(_) if is_invited => invite(&client, &person.id).await,
        Ok(_) => {
            let done = if is_new { "person-added" } else { "person-saved" };
            Ok(Redirect::to(&format!("/people/{}?done={done}", segment(form.id.trim()))).into_response())
        }
        Err(refusal) if refusal.status == 401 => Err(refusal.into()),
        Err(refusal) => refuse(form, Refusal { problem: Some(refusal.problem()), ..Refusal::default() }).await,
    }
}

/// Sends a login link to a person who has just been saved. Their page shows why it was not sent.
async fn invite(client: &Client, id: &str) -> Result<Response, PageError> {
    let address = format!("/people/{}", segment(id));
    let request = SendLoginMail { person: id.into(), body: LoginMail { language: Some(client.language.clone()) } };
    let mut page = match client.call(request).await {
        Ok(sent) if sent.data.accepted => return Ok(Redirect::to(&format!("{address}?done=person-saved-invited")).into_response()),
        Ok(sent) => person_page(client, id, Tab::Cards, json!(sent.data), None).await?,
        Err(refusal) if refusal.status == 401 => return Err(refusal.into()),
        Err(refusal) => {
            let problem = Some(json!(translations::text(&client.language, "person-not-invited", &[("reason", refusal.message)])));
            let refused = (Person::read(client, id).await?.form(), Refusal { problem, ..Refusal::default() });
            person_page(client, id, Tab::Cards, Value::Null, Some(refused)).await?
        }
    };
    page.extensions_mut().insert(At(address));
    Ok(page)
}

#[derive(Deserialize)]
struct Shown {
    /// Of the person on the page that has the button.
    version: Option<u64>,
}

/// Returns whether the change waits for an approval.
async fn set_active(client: &Client, person: &str, is_active: bool, version: Option<u64>) -> Result<bool, PageError> {
    let body = PersonChange { version, active: Some(is_active), ..PersonChange::default() };
    let changed = client.call(ChangePerson { person: person.into(), body }).await?;
    Ok(!changed.data.pending.is_empty())
}

/// `login-code`, `login-mail`, `remove-login`, `end-sessions`, `leave` or `return`.
async fn operate(
    client: Client,
    Path((person, action)): Path<(String, String)>,
    Query(shown): Query<Shown>,
) -> Result<Response, PageError> {
    let (id, page) = (person.clone(), format!("/people/{}", segment(&person)));
    let done = match &*action {
        "leave" | "return" => match set_active(&client, &id, action == "return", shown.version).await {
            Ok(true) => "settings-pending".into(),
            Ok(false) => format!("person-{action}"),
            // The page has the form for a block, which needs no other building.
            Err(PageError::Api(ApiRefusal { code: ErrorCode::NoQuorum | ErrorCode::UnknownOutcome, .. })) if action == "leave" => {
                let problem = Some(json!(translations::text(&client.language, "person-leave-unreachable", &[])));
                let refused = (Person::read(&client, &id).await?.form(), Refusal { problem, ..Refusal::default() });
                return person_page(&client, &id, Tab::Details, Value::Null, Some(refused)).await;
            }
            Err(error) => return Err(error),
        },
        "login-code" => {
            let link = client.call(CreateLoginCode { person }).await?.data;
            return person_page(&client, &id, Tab::Cards, json!(link), None).await;
        }
        "login-mail" => {
            let delivery = client.call(SendLoginMail { person, body: LoginMail { language: Some(client.language.clone()) } }).await?.data;
            return person_page(&client, &id, Tab::Cards, json!(delivery), None).await;
        }
        "remove-login" => client.call(RemoveLogin { person }).await.map(|_| action.clone())?,
        "end-sessions" => client.call(EndSessions { person }).await.map(|_| action.clone())?,
        _ => return Ok(StatusCode::NOT_FOUND.into_response()),
    };
    Ok(Redirect::to(&format!("{page}?done={done}")).into_response())
}
