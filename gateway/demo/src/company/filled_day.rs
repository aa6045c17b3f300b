//! The company of the demo, and its day so far: staff who have passed the doors, and visitors who are expected, waiting, inside or gone.
//! All of it happens through the API and MQTT. The card readers report the earlier passages as controllers do after an outage.

use super::opened::Opened;
use super::visitors::{VisitPlan, Visitors};
use crate::assets;
use crate::devices::device::{Device, Setup};
use crate::mesh::environment::{DEVICE_PASSWORD, Environment, SITES};
use anyhow::{Context, Result, anyhow};
use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};
use spalla_api::access::visits::list::{ListVisits, VisitQuery};
use spalla_api::content::File;
use spalla_api::devices::declared::{AddDevice, NewDevice};
use spalla_api::resources::organisation::{SetLogo, ShowBrand};
use spalla_shared::id::DeviceId;
use spalla_shared::resource::{self, Resource};
use std::sync::Arc;
use std::time::Duration;
use tokio::task::JoinSet;
use tokio::time::Instant;

const COMPANY: &str = "company/company.yaml";
/// That of all buildings in `config/sites.yaml`.
const TIME_ZONE: &str = "Europe/Berlin";
const SETUP_TIME_MAX: Duration = Duration::from_secs(90);
/// The start page waits this long for the first visitors. On a slow machine, the others follow.
const FILL_TIME_MAX: Duration = Duration::from_secs(3);
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// Between two passages of staff while the demo runs.
const PASSAGE_INTERVAL: Duration = Duration::from_secs(20);

/// Name, department, and index in [`READERS`].
const STAFF: [(&str, &str, usize); 24] = [
    ("Amira Haddad", "Research", 0),
    ("Bjorn Eklund", "Research", 0),
    ("Clara Fuchs", "Sales", 0),
    ("Diego Ortega", "Sales", 0),
    ("Esther Okafor", "Finance", 0),
    ("Felix Brandt", "Research", 0),
    ("Greta Holm", "Legal", 0),
    ("Hiro Tanaka", "Research", 0),
    ("Ines Duarte", "Purchasing", 0),
    ("Jakob Meier", "Finance", 0),
    ("Katja Sommer", "Sales", 0),
    ("Leon Vogt", "Research", 0),
    ("Mira Kovac", "Purchasing", 0),
    ("Noah Becker", "Sales", 0),
    ("Oskar Lind", "Production", 1),
    ("Petra Novak", "Production", 1),
    ("Quentin Roux", "Production", 1),
    ("Selin Aydin", "Quality", 1),
    ("Theo Kraus", "Production", 1),
    ("Ulla Berger", "Quality", 1),
    ("Viktor Hahn", "Production", 1),
    ("Xenia Roth", "Logistics", 2),
    ("Yusuf Demir", "Logistics", 2),
    ("Zofia Wrona", "Logistics", 2),
];
/// Declared in `company.yaml`.
const READERS: [&str; 3] = ["hq/card-reader", "plant/card-reader", "depot/card-reader"];
const UNKNOWN_CARD: &str = "7700999";
const HOSTS: [&str; 2] = ["ravi@example.com", "clara.fuchs@example.com"];

/// Declares the company, and returns its card readers.
pub async fn declare(environment: &Environment) -> Result<Vec<Device>> {
    let until = Instant::now() + SETUP_TIME_MAX;
    environment.api.apply(&format!("{}{}", assets::text(COMPANY)?, staff_documents()), until).await?;
    let logo = assets::text("page/logo.svg")?;
    environment.api.first(|| SetLogo { body: File(logo.clone().into()) }, until).await?;
    // Until then, a gateway would refuse the new hosts.
    for gateway in 0..SITES.len() {
        while Instant::now() < until && !environment.api.at(gateway).call(ShowBrand {}).await.is_ok_and(|brand| brand.data.title.is_some())
        {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }
    let mut readers = Vec::new();
    for index in 0..READERS.len() {
        readers.push(connect_reader(environment, index, until).await?);
    }
    Ok(readers)
}

/// Runs until the returned tasks are dropped.
pub async fn start(environment: &Environment, readers: &[Device], visitors: &Arc<Visitors>, opened: &Arc<Opened>) -> Result<JoinSet<()>> {
    let until = Instant::now() + SETUP_TIME_MAX;
    environment.stairs.add_person("17", "Caretaker", "5500017");
    let stairs = assets::text("company/existing_system.yaml")?.replace("ADDRESS", &environment.stairs.url());
    environment.api.apply(&stairs, until).await?;
    let mut tasks = JoinSet::new();
    receive_visitors(&mut tasks, visitors, opened);
    for (index, reader) in readers.iter().enumerate() {
        tasks.spawn(report_passages(reader.clone(), index));
    }
    let (query, filled) = (VisitQuery { state: Some("inside".into()), ..VisitQuery::default() }, Instant::now() + FILL_TIME_MAX);
    while Instant::now() < filled && environment.api.anywhere(|| ListVisits { query: query.clone() }, until).await?.data.is_empty() {
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    Ok(tasks)
}

fn card(person: usize) -> String {
    format!("77001{person:02}")
}

fn staff_documents() -> String {
    let document = |(index, (name, department, _)): (usize, &(&str, &str, usize))| {
        let id = format!("{}@example.com", name.to_lowercase().replace(' ', "."));
        let contact = json!({ "email": id, "phone": format!("+49 30 00001{index:02}") });
        let person = json!({
            "kind": "person", "id": id, "name": name, "department": department, "roles": ["host"], "cards": [card(index)], "contact": contact,
        });
        format!("---\n{person}\n")
    };
    STAFF.iter().enumerate().map(document).collect()
}

fn receive_visitors(tasks: &mut JoinSet<()>, visitors: &Arc<Visitors>, opened: &Arc<Opened>) {
    let plan = |number: usize, booked: (i64, i64), stay_minutes: u64| VisitPlan {
        host: HOSTS[number % HOSTS.len()],
        booked,
        is_admitted_at_once: true,
        ..VisitPlan::patient(Duration::from_secs(60 * stay_minutes))
    };
    // Those who stay for no time are gone when the demo begins.
    let come = [((-60, 120), 50), ((-30, 150), 80), ((-45, 90), 35), ((-15, 180), 110), ((-150, 30), 0), ((-120, 30), 0)];
    for (number, (booked, stay_minutes)) in come.into_iter().enumerate() {
        tasks.spawn(visitors.clone().play(plan(number, booked, stay_minutes)));
    }
    // On full and half hours.
    let past_half_hour = Timestamp::now().as_second() / 60 % 30;
    for (number, minutes) in [30, 60, 90, 150].into_iter().enumerate() {
        let (visitors, from) = (visitors.clone(), minutes - past_half_hour);
        let plan = plan(number, (from, from + 90), 0);
        // Anna is the host whom a person can try.
        let plan = if number == 0 { VisitPlan { host: VisitPlan::patient(Duration::ZERO).host, ..plan } } else { plan };
        tasks.spawn(async move { drop(visitors.invite(plan).await) });
    }
    // These wait for the person who tries the demo.
    for number in 0..2 {
        let (visitors, opened, plan) = (visitors.clone(), opened.clone(), plan(number, (-10, 110), 0));
        tasks.spawn(async move {
            let Some(id) = visitors.invite(plan).await else { return };
            opened.visit(&id);
            if visitors.instance(&id, Instant::now() + plan.time_max).await.is_some() {
                visitors.scan(&id).await;
            }
        });
    }
}

async fn connect_reader(environment: &Environment, index: usize, until: Instant) -> Result<Device> {
    let declared = resource::read(&assets::text(COMPANY)?).map_err(|_| anyhow!("company.yaml is invalid"))?;
    let profile = declared.into_iter().find_map(|resource| if let Resource::Profile(profile) = resource { Some(profile) } else { None });
    let body = NewDevice { id: READERS[index].into(), password: Some(DEVICE_PASSWORD.into()), ..NewDevice::default() };
    // The gateway that has declared the reader.
    environment.api.first(|| AddDevice { body: body.clone() }, until).await?;
    let setup = Setup {
        id: DeviceId::new(READERS[index]),
        password: DEVICE_PASSWORD.into(),
        profile: profile.context("company.yaml has no profile")?.into(),
        gateway: environment.gateways.lock().await[index].devices,
    };
    // A reader gets no commands.
    Device::start(setup, environment.observations.clone(), tokio::sync::mpsc::channel(1).0)
}

async fn report_passages(reader: Device, index: usize) {
    let now = Timestamp::now();
    let midnight = now.in_tz(TIME_ZONE).and_then(|local| local.start_of_day()).map_or(now, |midnight| midnight.timestamp());
    for (number, (at, name, mut data)) in earlier_passages(index, midnight, now).into_iter().enumerate() {
        (data["id"], data["time"], data["historical"]) = (json!(format!("earlier-{number}")), json!(at.to_string()), json!(true));
        reader.event(name, data).await;
    }
    // One after the other goes out, and comes back.
    let own = (0..STAFF.len()).filter(|person| STAFF[*person].2 == index);
    for (number, (person, direction)) in own.flat_map(|person| [(person, "out"), (person, "in")]).cycle().enumerate() {
        tokio::time::sleep(PASSAGE_INTERVAL * (1 + 2 * index as u32)).await;
        reader.event("admitted", json!({ "id": format!("later-{number}"), "card": card(person), "direction": direction })).await;
    }
}

/// The events of one reader, oldest first: arrivals, a break, and a few unknown cards. At night, the day is shortened to fit.
fn earlier_passages(reader: usize, midnight: Timestamp, now: Timestamp) -> Vec<(Timestamp, &'static str, Value)> {
    let morning = midnight + SignedDuration::from_mins(6 * 60 + 30);
    let start = if now.duration_since(morning) > SignedDuration::from_hours(2) { morning } else { midnight };
    let at = |percent: usize| start + now.duration_since(start).mul_f64(percent as f64 / 100.0);
    let mut events = Vec::new();
    for person in (0..STAFF.len()).filter(|person| STAFF[*person].2 == reader) {
        let (arrival, pause) = (2 + person * 7 % 17 + person * 5 % 13, 45 + person * 11 % 23 + person * 3 % 17);
        let has_pause = !person.is_multiple_of(3);
        let passages = [(arrival, "in"), (pause, "out"), (pause + 9, "in")].into_iter().take(if has_pause { 3 } else { 1 });
        events.extend(passages.map(|(percent, way)| (at(percent), "admitted", json!({ "card": card(person), "direction": way }))));
    }
    let refusals = [22, 24, 71].into_iter().skip(reader);
    events.extend(refusals.map(|percent| (at(percent + reader), "refused", json!({ "card": UNKNOWN_CARD }))));
    events.sort_by_key(|(at, ..)| *at);
    events
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_company_is_valid_and_its_passages_are_of_today_at_any_hour() {
        resource::read(&format!("{}{}", assets::text(COMPANY).unwrap(), staff_documents())).expect("valid");
        let midnight: Timestamp = "2027-01-04T23:00:00Z".parse().unwrap();
        for minutes in [0, 1, 400, 720, 1439] {
            let now = midnight + SignedDuration::from_mins(minutes);
            assert!(earlier_passages(0, midnight, now).iter().all(|(at, ..)| (midnight..=now).contains(at)), "{minutes}");
        }
    }
}
