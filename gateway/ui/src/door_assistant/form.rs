//! The name of a new door, and the types of its lock and reader.

use super::connection::{self, Outcome};
use crate::access::editor::{Typed, exists, numbered_names, readable_name_of};
use crate::client::Client;
use crate::devices::device_parameters::{self, Building, Parameter};
use crate::error::ApiRefusal;
use crate::forms::given;
use crate::setup::steps::{self, Guide, Step};
use crate::words::translations;
use crate::{PageError, Ui};
use axum::Router;
use axum::extract::{Form, Query};
use axum::response::Response;
use axum::routing::get;
use serde::Serialize;
use serde_json::{Value, json};
use spalla_api::devices::declared::{AddDevice, NewDevice};
use spalla_api::devices::installation::DeviceType;
use spalla_api::devices::list::{DeviceQuery, ListDevices};
use spalla_shared::card_format::CardFormat;
use spalla_shared::topic::is_level;
use std::collections::BTreeMap;

pub fn routes() -> Router<Ui> {
    Router::new().route("/doors/new", get(show).post(add))
}

#[derive(Default, Serialize)]
struct DoorForm {
    site: String,
    title: String,
    name: String,
    profile: String,
    /// Empty: the door has none of its own.
    reader: String,
    /// For a door of another access control system.
    connection: Option<String>,
    /// The type of card, for a reader that reports raw bits. Empty: as in the building.
    encoding: Option<String>,
    /// How lists write the number of such a card. Empty: as is usual for the type.
    listed: String,
    /// What the chosen types need to know. They appear when the form comes back.
    parameters: Vec<Parameter>,
    /// By field: the key of a message.
    why: BTreeMap<&'static str, &'static str>,
}

async fn show(client: Client, Query(guide): Query<Guide>) -> Result<Response, PageError> {
    page(&client, &guide, &DoorForm::default(), Value::Null).await
}

async fn page(client: &Client, guide: &Guide, form: &DoorForm, problem: Value) -> Result<Response, PageError> {
    let mut types = connection::types(client).await?;
    types.sort_by_cached_key(|one| one.title.to_lowercase());
    let values = json!({ "form": form, "types": types, "problem": problem, "guide": guide.values(client, Step::Door).await });
    client.page("pages/door_new.html", values).await
}

impl DoorForm {
    fn read(typed: &Typed, types: &[DeviceType], building: &Building) -> Self {
        let [site, title, name, profile, reader] = ["site", "title", "name", "profile", "reader"].map(|field| typed.text(field));
        let mut form = Self { site, title, name, profile, reader, ..Self::default() };
        let door = types.iter().find(|one| one.is_door && one.name == form.profile);
        if door.is_some_and(|door| door.connections.is_some()) {
            // Its readers belong to that system.
            (form.connection, form.reader) = (Some(typed.text("connection")), String::new());
        }
        let reader = types.iter().find(|one| one.is_reader && one.name == form.reader);
        for (of, chosen) in [("profile", door), ("reader", reader)] {
            form.parameters
                .extend(chosen.into_iter().flat_map(|kind| device_parameters::fields(of, kind, building, |field| typed.text(field))));
        }
        if door.zip(reader).is_some_and(|(door, reader)| door.protocol.is_some() && door.protocol == reader.protocol) {
            let is_place = |name: &str| matches!(name, "port" | "address") || device_parameters::OF_BUS.contains(&name);
            for field in form.parameters.iter_mut().filter(|field| field.of == "reader" && is_place(&field.name)) {
                (field.value, field.follows_door) = (typed.text(&format!("reader.{}", field.name)), true);
            }
        }
        form.encoding = reader.filter(|reader| reader.protocol.as_deref() == Some("osdp")).map(|_| typed.text("encoding"));
        form.listed = typed.text("listed");
        let has_format = form.encoding.as_ref().is_some_and(|name| !name.is_empty() || !form.listed.is_empty());
        let checks = [
            (has_format && form.card_format().is_none(), "encoding", "format-why-encoding"),
            (form.card_format().is_some_and(|format| format.check().is_err()), "encoding", "format-why-no-facility"),
            (form.title.is_empty(), "title", "setup-why-name"),
            (!form.name.is_empty() && (!is_level(&form.name) || form.name.contains(char::is_whitespace)), "title", "door-why-name"),
            (form.connection.as_deref() == Some(""), "connection", "door-why-system"),
            (door.is_none(), "profile", "door-why-type"),
            (reader.is_none() && !form.reader.is_empty(), "reader", "door-why-type"),
            (!device_parameters::are_complete(&form.parameters), "parameters", "door-why-parameter"),
        ];
        form.why = checks.into_iter().filter(|(fails, ..)| *fails).map(|(_, field, message)| (field, message)).collect();
        form
    }

    fn card_format(&self) -> Option<CardFormat> {
        serde_json::from_value(json!({ "encoding": self.encoding, "listed": given(&self.listed) })).ok()
    }

    fn parameters(&self, of: &str) -> Option<BTreeMap<String, String>> {
        Some(device_parameters::values(&self.parameters, of))
    }
}

async fn add(client: Client, Query(guide): Query<Guide>, Form(typed): Form<Typed>) -> Result<Response, PageError> {
    let building = Building::read(&client, &typed.text("site")).await;
    let mut form = DoorForm::read(&typed, &connection::types(&client).await?, &building);
    if !form.why.is_empty() {
        return page(&client, &guide, &form, Value::Null).await;
    }
    let name = match choose_name(&client, &form).await {
        Ok(Some(name)) => name,
        Ok(None) => {
            form.why.insert("title", "door-why-taken");
            return page(&client, &guide, &form, Value::Null).await;
        }
        Err(refusal) => return page(&client, &guide, &form, steps::problem(refusal)?).await,
    };
    let site = form.site.clone();
    let reader = given(&form.reader).map(|_| format!("{name}-reader"));
    let id = format!("{site}/{name}");
    let body = NewDevice {
        id: id.clone(),
        profile: given(&form.profile),
        title: given(&form.title),
        parameters: form.parameters("profile"),
        connection: form.connection.clone(),
        bridge: device_parameters::bridge(&form.parameters, "profile"),
        ..NewDevice::default()
    };
    let mut outcome = Outcome::default();
    match client.call(AddDevice { body }).await {
        Ok(added) => outcome.passwords.extend(added.data.username.zip(added.data.password)),
        Err(refusal) => return page(&client, &guide, &form, steps::problem(refusal)?).await,
    }
    if let Some(reader) = reader.map(|name| format!("{site}/{name}")) {
        let title = Some(translations::text(&client.language, "door-reader-title", &[("door", form.title.clone())]));
        let (profile, parameters) = (given(&form.reader), form.parameters("reader"));
        let body = NewDevice {
            id: reader,
            profile,
            title,
            opens: Some(id),
            parameters,
            bridge: device_parameters::bridge(&form.parameters, "reader"),
            card_format: form.card_format(),
            ..NewDevice::default()
        };
        match client.call(AddDevice { body }).await {
            Ok(added) => outcome.passwords.extend(added.data.username.zip(added.data.password)),
            // The door exists, and its password must be shown.
            Err(refusal) => {
                outcome.problem = Some(json!(translations::text(&client.language, "door-reader-refused", &[("reason", refusal.message)])))
            }
        }
    }
    connection::page(&client, &guide, &(site, name), outcome).await
}

/// A name that is free for the door and its reader: adding a device that exists would replace its password. `None`: the posted name is
/// taken, or none is posted and the door has a namesake.
async fn choose_name(client: &Client, form: &DoorForm) -> Result<Option<String>, ApiRefusal> {
    let names = match given(&form.name) {
        Some(posted) => vec![posted],
        None if has_namesake(client, form).await? => return Ok(None),
        None => numbered_names(&readable_name_of(&form.title)),
    };
    for name in names {
        let id = format!("{}/{name}", form.site);
        let is_taken = exists(client, "device", &id).await?;
        if !is_taken && (form.reader.is_empty() || !exists(client, "device", &format!("{id}-reader")).await?) {
            return Ok(Some(name));
        }
    }
    Ok(None)
}

/// Whether a door of the building has this title. Pages show only titles, so a guard could open the wrong one of the two.
async fn has_namesake(client: &Client, form: &DoorForm) -> Result<bool, ApiRefusal> {
    let query = DeviceQuery {
        site: Some(form.site.clone()),
        search: Some(form.title.clone()),
        limit: Some(spalla_api::PAGE_LEN_MAX),
        ..DeviceQuery::default()
    };
    let title = form.title.to_lowercase();
    let devices = client.call(ListDevices { query }).await?.data;
    Ok(devices.iter().any(|device| device.is_door && device.title.to_lowercase() == title))
}
