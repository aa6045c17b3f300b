//! The fields of each form, in sections, with the choices that the mesh has for them.

use super::emergency_plan;
use super::field::Control::{Check, Checks, Date, Flag, Lines, Member, Number, Radio, Select, Text, Time};
use super::field::{Choice, Field, escape};
use super::login::Login;
use super::lookups::{documents, door_title, doors, shown_title, sites};
use super::monitor;
use super::plan_choices::PlanChoices;
use super::register;
use super::subject::Subject;
use super::visit_kind;
use crate::client::{Client, ROWS_PER_REQUEST};
use crate::error::ApiRefusal;
use crate::people::person_roles;
use serde_json::{Value, json};
use spalla_api::devices::list::DeviceRow;
use spalla_api::devices::monitors::ListSeries;
use spalla_api::registers::list::ShowRegister;
use spalla_api::resources::declarations::ShowResource;
use spalla_api::systems::connectors::{ConnectorLogin, ConnectorRow, ListConnectors};
use spalla_api::{ErrorCode, PageQuery};
use spalla_shared::connector::NO_SECRET;
use spalla_shared::diagram::sentence_case;
use spalla_shared::resource::{Area, Printer, Resource};
use spalla_shared::verb::Verb;
use std::collections::BTreeMap;

const DURATIONS: [&str; 8] = ["PT1H", "PT4H", "PT8H", "PT12H", "P1D", "P7D", "P30D", "P90D"];
const ACTIONS: [&str; 8] = ["credential", "grant", "opening", "end-lockdown", "message", "write", "approval", "change"];
/// The ready connectors that deliver the messages for a role.
const CHATS: [&str; 3] = ["matrix", "slack", "teams"];
/// Attributes of the units of a pool that get a column.
const ATTRIBUTES_MAX: usize = 6;
/// With more buildings, roles are not offered for each of them.
const SITES_OF_ROLES_MAX: usize = 20;

pub struct Layout {
    /// The name of each section, and its fields. Those whose name begins with `more` are closed while they are empty.
    pub sections: Vec<(&'static str, Vec<Field>)>,
    pub login: Option<Login>,
    /// Its `secret_slot` is that of the chosen login.
    pub connector: Option<ConnectorRow>,
}

impl Layout {
    /// `form`: the document, because some fields depend on it.
    pub async fn of(client: &Client, subject: Subject, form: &Value, is_new: bool) -> Result<Self, ApiRefusal> {
        let title = || Field::at("/title", Text).required();
        let (mut login, mut connector) = (None, None);
        let sections = match subject {
            Subject::Areas | Subject::Rooms => area(client, title()).await?,
            Subject::Parking => pool(client, title(), form).await?,
            Subject::Printers => printer(title(), sites(client).await?),
            Subject::Monitors => {
                let series = client.all(|after| ListSeries { query: PageQuery { limit: Some(ROWS_PER_REQUEST), after } }).await?.data;
                monitor::sections(title(), &series, &sites(client).await?, role_choices(client, "").await?)
            }
            Subject::Registers => register::sections(title(), &role_choices(client, "").await?, stages(client, form).await),
            Subject::VisitKinds => visit_kind::sections(title(), choices_of_visit_kind(client).await?),
            Subject::EmergencyPlans => emergency_plan::sections(title(), form, PlanChoices::read(client, form).await?),
            Subject::Roles => {
                let allows = Field::at("/allows", Checks).choices("permission-", Verb::ALL.map(|verb| Choice::of(verb.as_str())));
                vec![("main", vec![title(), allows, Field::at("/sites", Checks).choices("", sites(client).await?)])]
            }
            Subject::Policies => policy(client, title()).await?,
            Subject::Webhooks => {
                login = Some(Login::Webhook);
                webhook(title(), sites(client).await?)
            }
            Subject::Clients => {
                let lists = ["/subscribe", "/publish", "/commands", "/publish_as"].map(|pointer| Field::at(pointer, Lines));
                vec![("main", vec![title()]), ("rights", lists.into())]
            }
            Subject::Connections => {
                let mut found = find_connector(client, form["connector"].as_str().unwrap_or_default()).await?;
                let chosen = chosen_login(&found, form, is_new);
                found.secret_slot = chosen.authentication.is_some().then(|| chosen.name.clone());
                let sections = connection(client, &found).await?;
                (login, connector) = (Login::of(&found.name, &chosen), Some(found));
                sections
            }
            Subject::SingleSignOn => {
                login = Some(Login::ClientSecret);
                let provider = [Field::at("/issuer", Text).required(), Field::at("/client_id", Text).required(), Field::at("/title", Text)];
                vec![
                    ("main", [Field::at("/enabled", Check)].into_iter().chain(provider).collect()),
                    ("roles", vec![roles_of_groups(client).await?]),
                    ("more", vec![Field::at("/person_claim", Text), Field::at("/groups_claim", Text), Field::at("/scopes", Lines)]),
                ]
            }
            Subject::Backups => {
                let (at, keep) = (Field::at("/at", Time).required(), Field::at("/keep", Number).required());
                vec![("main", vec![Field::at("/enabled", Check), at, keep, Field::at("/sites", Checks).choices("", sites(client).await?)])]
            }
        };
        Ok(Self { sections, login, connector })
    }

    pub fn fields(&self) -> impl Iterator<Item = &Field> {
        self.sections.iter().flat_map(|(_, fields)| fields)
    }
}

/// What a new form begins with. `example`: one of those that the list of policies offers.
pub fn defaults(subject: Subject, example: &str) -> Value {
    let policy = |action: &str, require: Value| json!({ "mode": "monitor", "applies_to": { "actions": [action] }, "require": require });
    match (subject, example) {
        (Subject::Policies, "four-eyes") => policy("change", json!({ "approval": { "by": ["role:operator"], "people": 1 } })),
        (Subject::Policies, "own-approval") => policy("approval", json!({ "other_person": true })),
        (Subject::Policies, "area") => policy("grant", json!({ "approval": { "by": ["role:guard"], "people": 1 } })),
        (Subject::Policies, "night") => policy("opening", json!({ "quiet_hours": { "from": "22:00", "until": "06:00" } })),
        (Subject::Policies, _) => json!({ "mode": "monitor", "require": {} }),
        (Subject::Printers, _) => json!({ "width_mm": 101.6, "length_mm": 50.8 }),
        (Subject::Monitors, _) => json!({ "for": "PT10M", "keep": { "days": 730 } }),
        (Subject::EmergencyPlans, _) => emergency_plan::defaults(),
        (Subject::Webhooks, _) => json!({ "authentication": { "scheme": "bearer" } }),
        (Subject::SingleSignOn, _) => json!({ "enabled": true }),
        (Subject::Backups, _) => json!({ "enabled": false, "at": "02:00", "keep": 7 }),
        _ => json!({}),
    }
}

async fn area(client: &Client, title: Field) -> Result<Vec<(&'static str, Vec<Field>)>, ApiRefusal> {
    let rules = vec![
        Field::at("/anti_passback/rule", Select).one_of("form-passback-", &["hard", "soft"]),
        Field::at("/owner_role", Select).choices("role", role_choices(client, "").await?),
        Field::at("/anti_passback/when_unreachable", Flag).one_of("", &["warn"]),
        Field::at("/interlock", Check),
    ];
    Ok(vec![("main", vec![title, Field::at("/doors", Checks).choices("", door_choices(client).await?).required()]), ("more", rules)])
}

async fn pool(client: &Client, title: Field, form: &Value) -> Result<Vec<(&'static str, Vec<Field>)>, ApiRefusal> {
    // People who see only some buildings get none.
    let schedules = documents(client, "schedule").await.unwrap_or_default();
    let schedules = schedules.iter().map(|schedule| Choice::titled(schedule["name"].clone(), shown_title(schedule)));
    let site = Field::at("/site", Select).choices("", sites(client).await?);
    Ok(vec![("main", vec![title, site, Field::at("/schedule", Select).choices("", schedules), units(form)])])
}

/// A column for each attribute that has the same simple type in all units.
fn units(form: &Value) -> Field {
    let mut attributes = BTreeMap::new();
    for (key, value) in form["units"].as_array().into_iter().flatten().filter_map(|unit| unit["attributes"].as_object()).flatten() {
        let control = [(value.is_boolean(), Check), (value.is_number(), Number), (value.is_string(), Text)];
        let control = control.into_iter().find_map(|(fits, control)| fits.then_some(control));
        attributes.entry(key.as_str()).and_modify(|known| *known = control.filter(|_| *known == control)).or_insert(control);
    }
    if attributes.is_empty() {
        attributes.insert("ev", Some(Check));
    }
    let columns = attributes.into_iter().filter_map(|(key, control)| {
        let pointer = format!("/attributes/{}", escape(key));
        let other = || Some(Field::new(format!("attribute-{key}"), &pointer, control?).labelled(sentence_case(key)));
        if ["ev", "seats", "covered"].contains(&key) { Some(Field::at(&pointer, control?)) } else { other() }
    });
    let own = [Field::new("unit", "/name", Text), Field::at("/capacity", Number)];
    Field::table("/units", own.into_iter().chain(columns.take(ATTRIBUTES_MAX)).collect()).required()
}

async fn policy(client: &Client, title: Field) -> Result<Vec<(&'static str, Vec<Field>)>, ApiRefusal> {
    let roles = role_choices(client, "role:").await?;
    // People who see only some buildings get none.
    let areas = documents(client, "area").await.unwrap_or_default();
    let areas = areas.iter().map(|area| Choice::titled(area["name"].clone(), shown_title(area)));
    let rooms =
        Choice::titled(format!("{}*", Area::ROOM_PREFIX), crate::words::translations::text(&client.language, "form-all-rooms", &[]));
    let duration = |pointer| Field::at(pointer, Select).one_of("form-duration-", &DURATIONS);
    let main = vec![
        title,
        Field::at("/mode", Radio).one_of("policy-", &["monitor", "enforce", "off"]).required(),
        Field::at("/applies_to/actions", Checks).one_of("form-action-", &ACTIONS).required(),
    ];
    let approval = vec![
        Field::at("/require/approval/by", Checks).choices("role", roles.clone()),
        Field::at("/require/approval/people", Number),
        duration("/require/approval/within"),
        Field::at("/require/approval/explicit", Check),
        Field::at("/require/other_person", Check),
        Field::at("/require/login", Check),
    ];
    let times = vec![
        Field::at("/require/quiet_hours/from", Time),
        Field::at("/require/quiet_hours/until", Time),
        Field::at("/require/quiet_hours/weekdays", Checks).choices("form-weekday-", (1..=7).map(Choice::of)),
        duration("/require/maximum_validity"),
    ];
    let scope = vec![
        Field::at("/applies_to/areas", Checks).choices("", areas.chain([rooms])),
        Field::at("/applies_to/doors", Checks).choices("", door_choices(client).await?),
        Field::at("/applies_to/sites", Checks).choices("", sites(client).await?),
        Field::at("/applies_to/holders", Checks).choices("role", roles),
        Field::at("/applies_to/changes", Checks).one_of("form-change-", &["permissions", "policies", "life-safety"]),
        Field::at("/applies_to/doors_from", Number),
    ];
    let more = vec![
        Field::at("/require/certificates", Lines),
        Field::at("/applies_to/flows", Lines),
        Field::at("/applies_to/when", Text),
        Field::at("/require/condition", Text),
    ];
    Ok(vec![("main", main), ("more-approval", approval), ("more-times", times), ("more-scope", scope), ("more", more)])
}

async fn choices_of_visit_kind(client: &Client) -> Result<visit_kind::Choices, ApiRefusal> {
    // People who see only some buildings get none.
    let declared = async |kind: &str| documents(client, kind).await.unwrap_or_default();
    let choice = |document: &Value| Choice::titled(document["name"].clone(), shown_title(document));
    let mut places: Vec<Choice> = declared("area").await.iter().map(choice).collect();
    places.extend(door_choices(client).await?);
    let mut papers = Vec::new();
    for register in declared("register").await {
        for day in register["fields"].as_array().into_iter().flatten().filter(|field| field["type"] == "day") {
            let [name, field] = [&register, day].map(|document| document["name"].as_str().unwrap_or_default());
            papers.push(Choice::titled(format!("{name}/{field}"), format!("{}: {}", shown_title(&register), shown_title(day))));
        }
    }
    let schedules = declared("schedule").await.iter().map(choice).collect();
    Ok(visit_kind::Choices { sites: sites(client).await?, roles: role_choices(client, "").await?, schedules, places, papers })
}

fn printer(title: Field, sites: Vec<Choice>) -> Vec<(&'static str, Vec<Field>)> {
    let site = Field::at("/site", Select).choices("", sites).required();
    let dpi = Field::at("/dpi", Select).choices("", Printer::RESOLUTIONS.map(|dpi| Choice::titled(dpi, format!("{dpi} dpi"))));
    vec![
        ("main", vec![title, site, Field::at("/address", Text).required(), Field::at("/automatic", Check)]),
        ("labels", vec![Field::at("/width_mm", Number).required(), Field::at("/length_mm", Number).required(), dpi]),
        ("more", vec![Field::at("/certificate_sha256", Text)]),
    ]
}

fn webhook(title: Field, sites: Vec<Choice>) -> Vec<(&'static str, Vec<Field>)> {
    let scheme =
        Field::at("/authentication/scheme", Select).one_of("form-scheme-", &["bearer", "hmac", "header", "query", "basic"]).required();
    let more = vec![
        Field::at("/site", Select).choices("", sites),
        Field::at("/id", Text),
        Field::at("/feed", Text),
        Field::new("secret", "/authentication/use", Text),
        Field::at("/authentication/signed", Text),
        Field::at("/authentication/timestamp", Text),
        Field::at("/authentication/algorithm", Select).one_of("form-signature-", &["sha256", "sha512", "sha1"]),
        Field::at("/authentication/encoding", Select).one_of("form-signature-", &["hex", "base64"]),
    ];
    let events = Field::table("/events", ["/type", "/when", "/data"].map(|pointer| Field::at(pointer, Text)).into()).required();
    vec![
        ("main", vec![title, scheme, Field::at("/authentication/header", Text), Field::at("/authentication/prefix", Text)]),
        ("events", vec![events]),
        ("more", more),
    ]
}

async fn connection(client: &Client, connector: &ConnectorRow) -> Result<Vec<(&'static str, Vec<Field>)>, ApiRefusal> {
    let mut main = vec![Field::at("/title", Text)];
    let (mut optional, mut more) = (Vec::new(), Vec::new());
    for parameter in &connector.parameters {
        let field = Field::new(format!("parameter-{}", parameter.name), format!("/parameters/{}", escape(&parameter.name)), Text);
        let field = field.labelled(if parameter.title.is_empty() { &parameter.name } else { &parameter.title });
        match parameter.default {
            Some(_) => more.push(field),
            None if parameter.optional => optional.push(field),
            None => main.push(field.required()),
        }
    }
    let feeds = connector
        .feeds
        .iter()
        .map(|feed| Field::new(format!("feed-{}", feed.name), "/feeds", Member).one_of("", &[feed.name.as_str()]).labelled(&feed.title));
    more.push(Field::at("/reachable_from", Checks).choices("", sites(client).await?));
    more.extend(connector.secret_slot.as_ref().map(|slot| Field::new("secret", format!("/secrets/{}", escape(slot)), Text)));
    more.extend(["/certificate_authority", "/client_certificate", "/certificate_sha256"].map(|pointer| Field::at(pointer, Text)));
    more.push(Field::table("/headers", vec![Field::at("/header_name", Text), Field::at("/header_value", Text)]));
    main.extend(optional);
    let filters =
        connector.feeds.iter().map(|feed| {
            Field::new(format!("filter-{}", feed.name), format!("/filters/{}", escape(&feed.name)), Text)
                .labelled(if feed.title.is_empty() { &feed.name } else { &feed.title })
        });
    let expiry =
        Vec::from_iter((connector.secret_slot.is_some() || connector.logins.len() > 1).then(|| Field::at("/secret_expires", Date)));
    let roles = if connector.feeds.iter().any(|feed| feed.declares_people) { vec![roles_of_groups(client).await?] } else { Vec::new() };
    if CHATS.contains(&&*connector.name) {
        main.push(Field::at("/chat_roles", Checks).choices("role", role_choices(client, "").await?));
    }
    Ok(vec![
        ("main", main),
        ("expiry", expiry),
        ("feeds", feeds.collect()),
        ("more-roles", roles),
        ("more-filters", filters.collect()),
        ("more", more),
    ])
}

/// The one that `login` of the form names, or else that of the connection, or else the recommended one.
fn chosen_login(connector: &ConnectorRow, form: &Value, is_new: bool) -> ConnectorLogin {
    let declared = form["secrets"].as_object().and_then(|secrets| secrets.keys().next()).map_or(NO_SECRET, String::as_str);
    let name = form["login"].as_str().or((!is_new).then_some(declared));
    let found = connector.logins.iter().find(|login| Some(&*login.name) == name).or(connector.logins.first());
    found.cloned().unwrap_or_else(|| ConnectorLogin {
        name: connector.secret_slot.clone().unwrap_or_default(),
        title: String::new(),
        authentication: connector.authentication.clone(),
        defaults: Value::Null,
    })
}

/// The declared connector, or else that of the library.
async fn find_connector(client: &Client, name: &str) -> Result<ConnectorRow, ApiRefusal> {
    let declared = client.call(ShowResource { kind: "connector".into(), name: name.into() }).await;
    if let Some(Resource::Connector(connector)) = declared.ok().and_then(|found| serde_json::from_value(found.document.data).ok()) {
        return Ok(ConnectorRow::from(&connector));
    }
    let library = client.call(ListConnectors { query: PageQuery::default() }).await?.data;
    library.into_iter().find(|known| known.name == name).ok_or_else(|| ApiRefusal::new(ErrorCode::NotFound, ""))
}

async fn roles_of_groups(client: &Client) -> Result<Field, ApiRefusal> {
    let (roles, sites) = (person_roles::declared(client).await.unwrap_or_default(), sites(client).await?);
    let sites = if (2..=SITES_OF_ROLES_MAX).contains(&sites.len()) { sites } else { Vec::new() };
    let choices = roles.iter().flat_map(|role| {
        let sites = sites.iter().filter_map(|site| site.value.as_str()).filter(|_| role.sites.is_empty());
        [role.name.clone()].into_iter().chain(sites.map(|site| format!("{}@{site}", role.name)))
    });
    Ok(Field::table("/roles", vec![Field::at("/group", Text), Field::at("/role", Select).choices("role", choices.map(Choice::of))]))
}

/// Of the flow of a register. None for a new one, and for one whose entries the person does not see.
async fn stages(client: &Client, form: &Value) -> Vec<Choice> {
    let Some(name) = form["name"].as_str() else { return Vec::new() };
    let register = client.call_optional(ShowRegister { name: name.into() }).await;
    register.into_iter().flat_map(|register| register.data.stages).map(|stage| Choice::of(stage.title)).collect()
}

async fn role_choices(client: &Client, prefix: &str) -> Result<Vec<Choice>, ApiRefusal> {
    Ok(person_roles::declared(client).await?.iter().map(|role| Choice::of(format!("{prefix}{}", role.name))).collect())
}

async fn door_choices(client: &Client) -> Result<Vec<Choice>, ApiRefusal> {
    let sites = sites(client).await?;
    let choice = |door: DeviceRow| {
        let site = sites.iter().find(|site| sites.len() > 1 && site.value == door.site.as_str());
        Choice { detail: site.and_then(|site| site.label.clone()), ..Choice::titled(door.id.as_str(), door_title(&door)) }
    };
    Ok(doors(client).await?.into_iter().map(choice).collect())
}
