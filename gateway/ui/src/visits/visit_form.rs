//! The forms that invite a visitor, register one who is at the desk, and change or correct a visit.

use crate::client::Client;
use crate::error::ApiRefusal;
use crate::forms::{self, Control, Typed, given};
use crate::people::person_suggestions::Suggestions;
use crate::words::times;
use crate::{PageError, Ui, segment};
use axum::Router;
use axum::extract::{Form, Path, Query};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use spalla_api::access::visits::booking::{
    ChangeVisit, CorrectVisit, CreateVisit, NewCar, NewVisit, NewVisitor, RefusedField, VisitChange, VisitCorrection, VisitInterval,
    VisitRepeat,
};
use spalla_api::access::visits::buildings::{ListVisitBuildings, OfferedKind, VisitBuilding};
use spalla_api::access::visits::import::UNCONFIRMED_DAYS_MAX;
use spalla_api::access::visits::list::ShowVisit;
use spalla_api::access::visits::rows::{VisitChanged, VisitRow};
use spalla_api::people::list::PersonQuery;
use spalla_api::{PageQuery, Time};

pub fn routes() -> Router<Ui> {
    Router::new()
        .route("/visits/new", get(show_new).post(create))
        .route("/visits/{id}/change", get(show_change).post(change))
        .route("/visits/{id}/edit", get(show_edit).post(edit))
}

/// What people enter. All fields are text, so that a refused form comes back as it was typed; a checkbox is empty or not.
#[derive(Clone, Default, Deserialize, Serialize)]
#[serde(default)]
pub struct VisitForm {
    pub site: String,
    /// `namespace/name`, if the building has several flows.
    pub flow: String,
    pub name: String,
    pub company: String,
    pub phone: String,
    pub email: String,
    pub host: String,
    pub room: String,
    /// Local time of the building, as `<input type="datetime-local">` has it.
    pub from: String,
    pub until: String,
    pub around_the_clock: String,
    /// The end of a long visit, after the question whether it is right.
    pub confirmed_until: String,
    pub by_car: String,
    /// Set if the form was shown with a car.
    pub had_car: String,
    pub plate: String,
    pub ev: String,
    pub note: String,
    pub every: String,
    pub last_day: String,
    /// The visitor is at the desk.
    pub here: String,
    pub id_checked: String,
    /// Another building or flow was chosen: the form is shown again with its rooms.
    pub refresh: String,
    /// The times that the form has proposed, which follow the building until somebody changes them.
    pub proposed: String,
    /// Of the visit that the form changes.
    pub revision: String,
    /// The id of an earlier visit, whose visitor comes again.
    pub again: String,
    /// Makes a double click enter one visit.
    pub key: String,
    /// The name of a declared kind of visit.
    pub visit_kind: String,
    /// The fields of that kind.
    #[serde(flatten, skip_serializing)]
    pub typed: Typed,
}

/// A refused field.
#[derive(Debug)]
pub struct VisitRefusal {
    /// Empty: the whole visit.
    pub field: String,
    /// The id of a text, `refused-…`, or a sentence of the API.
    pub reason: String,
    /// Of the kind of visit, if one of them is the reason.
    conditions: Value,
}

impl VisitRefusal {
    /// `text`: what follows `refused-` in the id.
    pub fn new(field: &str, text: &str) -> Self {
        Self { field: field.into(), reason: format!("refused-{text}"), conditions: Value::Null }
    }

    /// The error is for what the person cannot correct in the form.
    pub fn of(refusal: ApiRefusal) -> Result<Self, PageError> {
        let (field, reason) = match RefusedField::deserialize(&refusal.details) {
            // That of a field of the kind.
            Ok(RefusedField { field, reason }) if refusal.details["fields"].is_array() => {
                (format!("field.{field}"), format!("field-{reason}"))
            }
            Ok(RefusedField { field, reason }) if reason == RefusedField::FLOW_INPUT => (field, refusal.message),
            Ok(RefusedField { field, reason }) => (field, format!("refused-{reason}")),
            Err(_) if refusal.status == 401 => return Err(refusal.into()),
            Err(_) => (String::new(), refusal.message),
        };
        Ok(Self { field, reason, conditions: refusal.details["conditions"].clone() })
    }

    /// For the template.
    pub fn values(refused: Option<Self>) -> Value {
        refused.map_or_else(
            || json!({ "field": null, "problem": null, "conditions": null }),
            |refused| json!({ "field": refused.field, "problem": refused.reason, "conditions": refused.conditions }),
        )
    }
}

impl VisitForm {
    pub fn visitor(&self) -> NewVisitor {
        NewVisitor { name: self.name.clone(), company: given(&self.company), email: given(&self.email), phone: given(&self.phone) }
    }

    pub fn kind<'k>(&self, kinds: &'k [OfferedKind]) -> Option<&'k OfferedKind> {
        kinds.iter().find(|kind| kind.name == self.visit_kind)
    }

    pub fn controls(&self, kind: Option<&OfferedKind>) -> Vec<Control> {
        kind.map(|kind| forms::controls(&kind.fields, &self.typed)).unwrap_or_default()
    }

    /// The texts for the API.
    pub fn values(&self, kind: Option<&OfferedKind>) -> Option<Value> {
        kind.map(|kind| forms::typed_values(&kind.fields, &self.typed))
    }

    /// With the kind of a visit, and its values.
    fn with_kind_of(self, visit: &VisitRow, buildings: &[VisitBuilding]) -> Self {
        let Some(own) = visit.journey.as_ref().and_then(|journey| journey.visit_kind.as_ref()) else { return self };
        let form = Self { visit_kind: own.name.clone(), ..self };
        let values: Value = own.values.iter().map(|value| (value.name.clone(), value.value.clone())).collect();
        let typed = form.kind_in(buildings).map(|kind| forms::stored(&kind.fields, &values, &visit.time_zone)).unwrap_or_default();
        Self { typed, ..form }
    }

    /// A kind is the same in each building that has it.
    fn kind_in<'b>(&self, buildings: &'b [VisitBuilding]) -> Option<&'b OfferedKind> {
        buildings.iter().flat_map(|building| &building.flows).find_map(|flow| self.kind(&flow.kinds))
    }

    fn car(&self) -> Option<NewCar> {
        let comes_by_car = [&self.by_car, &self.plate, &self.ev].iter().any(|text| !text.trim().is_empty());
        let is_unticked = !self.had_car.is_empty() && self.by_car.is_empty();
        (comes_by_car && !is_unticked).then(|| NewCar { plate: given(&self.plate), charging: !self.ev.is_empty() })
    }

    fn repeat(&self) -> Result<Option<VisitRepeat>, VisitRefusal> {
        let Some(every) = given(&self.every) else { return Ok(None) };
        let every = VisitInterval::deserialize(json!(every)).map_err(|_| VisitRefusal::new("every", "repeat-impossible"))?;
        Ok(Some(VisitRepeat { every, last_day: self.last_day.clone() }))
    }

    /// The form that changes a visit, before anything is typed.
    fn of(visit: &VisitRow) -> Self {
        let time = |at: Option<Time>| at.map(|at| times::form_time(&at.to_string().into(), &visit.time_zone)).unwrap_or_default();
        let checked = |is_checked: bool| if is_checked { "yes".to_owned() } else { String::new() };
        let journey = visit.journey.as_ref();
        let by_car = checked(journey.is_some_and(|journey| journey.by_car));
        Self {
            from: time(visit.from),
            until: time(visit.until),
            confirmed_until: time(visit.until),
            revision: journey.map(|journey| journey.revision.to_string()).unwrap_or_default(),
            around_the_clock: checked(journey.is_some_and(|journey| journey.around_the_clock)),
            room: visit.room.clone().unwrap_or_default(),
            had_car: by_car.clone(),
            by_car,
            plate: visit.visitor.plate.clone().unwrap_or_default(),
            ev: checked(journey.is_some_and(|journey| journey.charging)),
            ..Self::default()
        }
    }

    /// The visitor and the host of a visit.
    fn of_visitor(visit: &VisitRow) -> Self {
        let text = |text: &Option<String>| text.clone().unwrap_or_default();
        let person = visit.host.as_ref().filter(|host| !host.id.starts_with(spalla_shared::recipient::DUTY));
        let host = person.map(|host| host.name.as_ref().map_or_else(|| host.id.clone(), |name| spalla_api::names::with_id(name, &host.id)));
        Self {
            site: text(&visit.site),
            name: visit.visitor.name.clone(),
            company: text(&visit.visitor.company),
            email: text(&visit.visitor.email),
            phone: text(&visit.visitor.phone),
            host: text(&host),
            revision: visit.journey.as_ref().map(|journey| journey.revision.to_string()).unwrap_or_default(),
            ..Self::default()
        }
    }

    fn unconfirmed_length(&self) -> Option<VisitRefusal> {
        let [Ok(from), Ok(until)] = [&self.from, &self.until].map(|text| text.parse::<jiff::civil::DateTime>()) else { return None };
        let is_long = until.duration_since(from) > jiff::SignedDuration::from_hours(UNCONFIRMED_DAYS_MAX * 24);
        (is_long && self.confirmed_until != self.until).then(|| VisitRefusal::new("until", "until-long"))
    }
}

/// The buildings for which the person can enter visits.
pub async fn buildings(client: &Client) -> Result<Vec<VisitBuilding>, ApiRefusal> {
    Ok(client.all(|after| ListVisitBuildings { query: PageQuery { limit: None, after } }).await?.data)
}

/// The building with this name, else the first.
pub fn chosen<'b>(buildings: &'b [VisitBuilding], site: &str) -> Option<&'b VisitBuilding> {
    buildings.iter().find(|one| one.building.name == site).or(buildings.first())
}

async fn show_new(client: Client, Query(query): Query<VisitForm>) -> Result<Response, PageError> {
    let form = match given(&query.again) {
        Some(id) => {
            let visit = client.call(ShowVisit { id }).await?.data;
            VisitForm::of_visitor(&visit).with_kind_of(&visit, &buildings(&client).await?)
        }
        None => VisitForm { site: query.site, name: query.name, visit_kind: query.visit_kind, ..VisitForm::default() },
    };
    new_page(&client, VisitForm { flow: query.flow, here: query.here, ..form }, None).await
}

async fn new_page(client: &Client, mut form: VisitForm, refused: Option<VisitRefusal>) -> Result<Response, PageError> {
    let all = buildings(client).await?;
    let building = chosen(&all, &form.site);
    let flow = building.and_then(|building| building.flows.iter().find(|one| one.name == form.flow).or(building.flows.first()));
    let zone = building.map_or("", |one| &one.building.time_zone);
    if form.key.is_empty() || !form.refresh.is_empty() && form.proposed == format!("{} {}", form.from, form.until) {
        let after =
            |hours: i64| times::form_time(&(jiff::Timestamp::now() + jiff::SignedDuration::from_hours(hours)).to_string().into(), zone);
        (form.from, form.until, form.key) = (after(0), after(2), format!("{:032x}", rand::random::<u128>()));
        form.proposed = format!("{} {}", form.from, form.until);
    }
    let hosts = host_query(&form, refused.as_ref());
    let mut values = VisitRefusal::values(refused);
    if building.is_some_and(|building| building.may_receive) {
        values["hosts"] = json!(Suggestions::read(client, hosts).await?);
    }
    (values["form"], values["buildings"], values["chosen"], values["flow"]) = (json!(form), json!(all), json!(building), json!(flow));
    let kind = flow.and_then(|flow| form.kind(&flow.kinds));
    (values["kind"], values["controls"]) = (json!(kind), json!(form.controls(kind)));
    client.page("pages/visit_new.html", values).await
}

/// Of several people with the typed name, the field suggests just these.
fn host_query(form: &VisitForm, refused: Option<&VisitRefusal>) -> PersonQuery {
    let called = refused.filter(|refused| refused.reason == "refused-host-ambiguous").map(|_| form.host.clone());
    PersonQuery { called, active: Some(true), ..PersonQuery::default() }
}

async fn create(client: Client, Form(form): Form<VisitForm>) -> Result<Response, PageError> {
    if !form.refresh.is_empty() {
        return new_page(&client, form, None).await;
    }
    match enter(&client, &form).await? {
        Ok(entered) => {
            let done = match () {
                () if !entered.confirmed => "visit-unconfirmed",
                () if form.here.is_empty() => "visit-created",
                () => "visit-check-in",
            };
            Ok(Redirect::to(&format!("/visits/{}?done={done}", segment(&entered.id))).into_response())
        }
        Err(refused) => new_page(&client, form, Some(refused)).await,
    }
}

/// Enters a visit. The inner error is something that the person can correct.
pub async fn enter(client: &Client, form: &VisitForm) -> Result<Result<VisitChanged, VisitRefusal>, PageError> {
    if let Some(refused) = form.unconfirmed_length() {
        return Ok(Err(refused));
    }
    let repeat = match form.repeat() {
        Ok(repeat) => repeat,
        Err(refused) => return Ok(Err(refused)),
    };
    let offered = if form.visit_kind.is_empty() { Vec::new() } else { buildings(client).await? };
    let body = NewVisit {
        visit_kind: given(&form.visit_kind),
        values: form.values(form.kind_in(&offered)),
        language: given(&form.visit_kind).map(|_| client.language.clone()),
        site: given(&form.site),
        flow: given(&form.flow),
        visitor: form.visitor(),
        host: given(&form.host),
        from: Some(form.from.clone()),
        until: Some(form.until.clone()),
        around_the_clock: !form.around_the_clock.is_empty(),
        room: given(&form.room),
        car: form.car(),
        note: given(&form.note),
        repeat,
        check_in: !form.here.is_empty(),
        id_checked: !form.id_checked.is_empty(),
        key: Some(form.key.clone()),
    };
    Ok(match client.call(CreateVisit { body }).await {
        Ok(entered) => Ok(entered.data),
        Err(refusal) => Err(VisitRefusal::of(refusal)?),
    })
}

async fn show_change(client: Client, Path(id): Path<String>) -> Result<Response, PageError> {
    change_page(&client, &id, None, None).await
}

async fn change_page(client: &Client, id: &str, form: Option<VisitForm>, refused: Option<VisitRefusal>) -> Result<Response, PageError> {
    let visit = client.call(ShowVisit { id: id.into() }).await?.data;
    let all = buildings(client).await?;
    // Without its own flow, the visit keeps its room: those of another flow or building are not for it.
    let building = all.iter().find(|one| Some(&one.building.name) == visit.site.as_ref());
    let flow = building.zip(visit.journey.as_ref()).and_then(|(one, journey)| one.flows.iter().find(|flow| flow.name == journey.flow));
    let form = form.unwrap_or_else(|| VisitForm::of(&visit).with_kind_of(&visit, &all));
    let mut values = VisitRefusal::values(refused);
    values["controls"] = json!(form.controls(form.kind_in(&all)));
    (values["form"], values["visit"], values["flow"]) = (json!(form), json!(visit), json!(flow));
    client.page("pages/visit_change.html", values).await
}

async fn change(client: Client, Path(id): Path<String>, Form(form): Form<VisitForm>) -> Result<Response, PageError> {
    if let Some(refused) = form.unconfirmed_length() {
        return change_page(&client, &id, Some(form), Some(refused)).await;
    }
    let offered = if form.visit_kind.is_empty() { Vec::new() } else { buildings(&client).await? };
    let body = VisitChange {
        values: form.values(form.kind_in(&offered)),
        language: given(&form.visit_kind).map(|_| client.language.clone()),
        revision: form.revision.parse().ok(),
        from: Some(form.from.clone()),
        until: Some(form.until.clone()),
        around_the_clock: Some(!form.around_the_clock.is_empty()),
        room: Some(form.room.clone()),
        by_car: Some(form.car().is_some()),
        car: form.car(),
    };
    match client.call(ChangeVisit { id: id.clone(), body }).await {
        Ok(changed) => {
            let done = if changed.data.confirmed { "changed" } else { "unconfirmed" };
            Ok(Redirect::to(&format!("/visits/{}?done=visit-{done}", segment(&id))).into_response())
        }
        Err(refusal) => {
            let refused = VisitRefusal::of(refusal)?;
            change_page(&client, &id, (refused.field != "revision").then_some(form), Some(refused)).await
        }
    }
}

async fn show_edit(client: Client, Path(id): Path<String>) -> Result<Response, PageError> {
    edit_page(&client, &id, None, None).await
}

async fn edit_page(client: &Client, id: &str, form: Option<VisitForm>, refused: Option<VisitRefusal>) -> Result<Response, PageError> {
    let found = client.call(ShowVisit { id: id.into() }).await?;
    if !found.may_receive {
        return Ok(Redirect::to(&format!("/visits/{}", segment(id))).into_response());
    }
    let form = form.unwrap_or_else(|| VisitForm::of_visitor(&found.data));
    let hosts = Suggestions::read(client, host_query(&form, refused.as_ref())).await?;
    let mut values = VisitRefusal::values(refused);
    (values["form"], values["visit"], values["hosts"]) = (json!(form), json!(found.data), json!(hosts));
    client.page("pages/visit_edit.html", values).await
}

async fn edit(client: Client, Path(id): Path<String>, Form(form): Form<VisitForm>) -> Result<Response, PageError> {
    let body = VisitCorrection { revision: form.revision.parse().ok(), visitor: Some(form.visitor()), host: given(&form.host) };
    match client.call(CorrectVisit { id: id.clone(), body }).await {
        Ok(changed) => {
            let done = if changed.data.confirmed { "changed" } else { "unconfirmed" };
            Ok(Redirect::to(&format!("/visits/{}?done=visit-{done}", segment(&id))).into_response())
        }
        Err(refusal) => {
            let refused = VisitRefusal::of(refusal)?;
            edit_page(&client, &id, (refused.field != "revision").then_some(form), Some(refused)).await
        }
    }
}
