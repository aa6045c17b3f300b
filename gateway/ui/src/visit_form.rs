//! The forms that invite a visitor, register one who is at the desk, and change a visit.

use super::client::Client;
use super::error::ApiRefusal;
use super::{PageError, Ui, segment, times};
use axum::Router;
use axum::extract::{Form, Path, Query};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

/// Longer visits must be confirmed: mostly, the month or the year is wrong.
const UNCONFIRMED_DAYS_MAX: i64 = 14;
/// People whom the field for the host suggests. Others can be typed.
const SUGGESTIONS_MAX: usize = 500;

pub fn routes() -> Router<Ui> {
    Router::new().route("/visits/new", get(show_new).post(create)).route("/visits/{id}/change", get(show_change).post(change))
}

/// What people enter. All fields are text, so that a refused form comes back as it was typed; a checkbox is empty or not.
#[derive(Clone, Default, Deserialize, Serialize)]
#[serde(default)]
pub(super) struct VisitForm {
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
    /// Makes a double click enter one visit.
    pub key: String,
}

/// A refused field.
#[derive(Debug)]
pub(super) struct VisitRefusal {
    /// Empty: the whole visit.
    pub field: String,
    /// The id of a text, `refused-…`, or a sentence of the API.
    pub reason: String,
}

impl VisitRefusal {
    /// `text`: what follows `refused-` in the id.
    pub fn new(field: &str, text: &str) -> Self {
        Self { field: field.into(), reason: format!("refused-{text}") }
    }

    /// The error is for what the person cannot correct in the form.
    pub fn of(refusal: ApiRefusal) -> Result<Self, PageError> {
        match refusal.details["field"].as_str().zip(refusal.details["reason"].as_str()) {
            Some((field, reason)) => Ok(Self::new(field, reason)),
            None if refusal.status == 401 => Err(refusal.into()),
            // The input schema of a flow: `input/visit/visitor/email: must be …`.
            None => {
                let path = refusal.message.split(':').next().and_then(|path| path.strip_prefix("input/visit/"));
                let fields = ["name", "company", "phone", "email", "room", "from", "until", "plate"];
                let field = path.and_then(|path| path.rsplit('/').next()).filter(|field| fields.contains(field));
                Ok(Self { field: field.unwrap_or_default().into(), reason: refusal.message })
            }
        }
    }

    /// For the template.
    pub fn values(refused: Option<Self>) -> Value {
        refused.map_or_else(
            || json!({ "field": null, "problem": null }),
            |refused| json!({ "field": refused.field, "problem": refused.reason }),
        )
    }
}

impl VisitForm {
    pub fn visitor(&self) -> Value {
        json!({ "name": self.name, "company": self.company, "email": self.email, "phone": self.phone })
    }

    fn car(&self) -> Option<Value> {
        let comes_by_car = [&self.by_car, &self.plate, &self.ev].iter().any(|text| !text.trim().is_empty());
        let is_unticked = !self.had_car.is_empty() && self.by_car.is_empty();
        (comes_by_car && !is_unticked).then(|| json!({ "plate": self.plate, "charging": !self.ev.is_empty() }))
    }

    fn unconfirmed_length(&self) -> Option<VisitRefusal> {
        let [Ok(from), Ok(until)] = [&self.from, &self.until].map(|text| text.parse::<jiff::civil::DateTime>()) else { return None };
        let is_long = until.duration_since(from) > jiff::SignedDuration::from_hours(UNCONFIRMED_DAYS_MAX * 24);
        (is_long && self.confirmed_until != self.until).then(|| VisitRefusal::new("until", "until-long"))
    }
}

/// The buildings for which the person can enter visits, the one with this name, else the first; and its flow with that name, else the first.
pub(super) async fn buildings(client: &Client, site: &str, flow: &str) -> Result<(Value, Value, Value), PageError> {
    let all = client.get("/visits/buildings").await?["data"].take();
    let choose = |list: &Value, is_named: &dyn Fn(&Value) -> bool| {
        list.as_array().into_iter().flatten().find(|one| is_named(one)).unwrap_or(&list[0]).clone()
    };
    let building = choose(&all, &|one| one["building"]["name"] == site);
    let flow = choose(&building["flows"], &|one| one["name"] == flow);
    Ok((all, building, flow))
}

async fn show_new(client: Client, Query(query): Query<VisitForm>) -> Result<Response, PageError> {
    let form = VisitForm { site: query.site, flow: query.flow, here: query.here, ..VisitForm::default() };
    new_page(&client, form, None).await
}

async fn new_page(client: &Client, mut form: VisitForm, refused: Option<VisitRefusal>) -> Result<Response, PageError> {
    let (all, building, flow) = buildings(client, &form.site, &form.flow).await?;
    let zone = building["building"]["time_zone"].as_str().unwrap_or_default();
    if form.key.is_empty() || !form.refresh.is_empty() && form.proposed == format!("{} {}", form.from, form.until) {
        let after =
            |hours: i64| times::form_time(&(jiff::Timestamp::now() + jiff::SignedDuration::from_hours(hours)).to_string().into(), zone);
        (form.from, form.until, form.key) = (after(0), after(2), format!("{:032x}", rand::random::<u128>()));
        form.proposed = format!("{} {}", form.from, form.until);
    }
    let mut values = VisitRefusal::values(refused);
    if building["may_receive"] == true {
        values["people"] = client.get(&format!("/people?limit={SUGGESTIONS_MAX}")).await?["data"].take();
    }
    (values["form"], values["buildings"], values["chosen"], values["flow"]) = (json!(form), all, building, flow);
    client.page("pages/visit_new.html", values).await
}

async fn create(client: Client, Form(form): Form<VisitForm>) -> Result<Response, PageError> {
    if !form.refresh.is_empty() {
        return new_page(&client, form, None).await;
    }
    match enter(&client, &form).await? {
        Ok(entered) => {
            let done = match () {
                () if entered["confirmed"] == false => "visit-unconfirmed",
                () if form.here.is_empty() => "visit-created",
                () => "visit-check-in",
            };
            Ok(Redirect::to(&format!("/visits/{}?done={done}", segment(entered["id"].as_str().unwrap_or_default()))).into_response())
        }
        Err(refused) => new_page(&client, form, Some(refused)).await,
    }
}

/// Enters a visit. The inner error is something that the person can correct.
pub(super) async fn enter(client: &Client, form: &VisitForm) -> Result<Result<Value, VisitRefusal>, PageError> {
    if let Some(refused) = form.unconfirmed_length() {
        return Ok(Err(refused));
    }
    let given = |text: &String| Some(text.trim().to_owned()).filter(|text| !text.is_empty());
    let body = json!({
        "site": given(&form.site), "flow": given(&form.flow), "visitor": form.visitor(), "host": given(&form.host), "room": form.room,
        "from": form.from, "until": form.until, "around_the_clock": !form.around_the_clock.is_empty(), "car": form.car(), "note": form.note,
        "repeat": given(&form.every).map(|every| json!({ "every": every, "last_day": form.last_day })),
        "check_in": !form.here.is_empty(), "id_checked": !form.id_checked.is_empty(), "key": form.key,
    });
    Ok(match client.post("/visits", &body).await {
        Ok(mut entered) => Ok(entered["data"].take()),
        Err(refusal) => Err(VisitRefusal::of(refusal)?),
    })
}

async fn show_change(client: Client, Path(id): Path<String>) -> Result<Response, PageError> {
    change_page(&client, &id, None, None).await
}

async fn change_page(client: &Client, id: &str, form: Option<VisitForm>, refused: Option<VisitRefusal>) -> Result<Response, PageError> {
    let visit = client.get(&format!("/visits/{}", segment(id))).await?["data"].take();
    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    let journey = &visit["journey"];
    let (_, _, flow) = buildings(client, &text(&visit["site"]), &text(&journey["flow"])).await?;
    let form = form.unwrap_or_else(|| {
        let time = |name: &str| times::form_time(&text(&visit[name]).into(), &text(&visit["time_zone"]));
        let checked = |is_checked: bool| if is_checked { "yes".to_owned() } else { String::new() };
        VisitForm {
            from: time("from"),
            until: time("until"),
            confirmed_until: time("until"),
            revision: journey["revision"].to_string(),
            around_the_clock: checked(journey["around_the_clock"] == true),
            room: text(&visit["room"]),
            by_car: checked(journey["by_car"] == true),
            had_car: checked(journey["by_car"] == true),
            plate: text(&visit["visitor"]["plate"]),
            ev: checked(journey["charging"] == true),
            ..VisitForm::default()
        }
    });
    let mut values = VisitRefusal::values(refused);
    (values["form"], values["visit"], values["flow"]) = (json!(form), visit, flow);
    client.page("pages/visit_change.html", values).await
}

async fn change(client: Client, Path(id): Path<String>, Form(form): Form<VisitForm>) -> Result<Response, PageError> {
    if let Some(refused) = form.unconfirmed_length() {
        return change_page(&client, &id, Some(form), Some(refused)).await;
    }
    let body = json!({
        "from": form.from, "until": form.until, "around_the_clock": !form.around_the_clock.is_empty(), "room": form.room,
        "by_car": form.car().is_some(), "car": form.car(), "revision": form.revision.parse::<u32>().ok(),
    });
    match client.post(&format!("/visits/{}/change", segment(&id)), &body).await {
        Ok(changed) => {
            let done = if changed["data"]["confirmed"] == false { "unconfirmed" } else { "changed" };
            Ok(Redirect::to(&format!("/visits/{}?done=visit-{done}", segment(&id))).into_response())
        }
        Err(refusal) => {
            let refused = VisitRefusal::of(refusal)?;
            change_page(&client, &id, Some(form).filter(|_| refused.field != "revision"), Some(refused)).await
        }
    }
}
