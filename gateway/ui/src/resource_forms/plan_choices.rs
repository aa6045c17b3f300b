//! What the form of an emergency plan offers: the areas, devices, roles, groups and people of the mesh, with their titles.

use super::field::Choice;
use super::lookups::{self, documents, shown_title};
use crate::client::{Client, ROWS_PER_REQUEST};
use crate::error::ApiRefusal;
use crate::people::person_roles;
use crate::words::translations;
use serde_json::Value;
use spalla_api::PageQuery;
use spalla_api::devices::installation::{DeviceType, ListDeviceTypes};
use spalla_api::devices::list::{DeviceQuery, DeviceRow, ListDevices};
use spalla_api::people::list::{ListPeople, PersonQuery};
use spalla_shared::diagram::sentence_case;
use spalla_shared::id::SiteId;
use spalla_shared::resource::EmergencyPlan;
use std::collections::BTreeSet;

/// With more people, a message goes to roles, and to the people that the plan names already.
const PEOPLE_MAX: usize = 200;
/// In place of the device of an output.
pub const EVERY_DEVICE: &str = "*";

pub fn trigger_value(device: &str, event: &str) -> String {
    format!("{device} {event}")
}

/// `None`: every device that has the command.
pub fn output_value(device: Option<&str>, command: &str) -> String {
    format!("{} {command}", device.unwrap_or(EVERY_DEVICE))
}

#[derive(Default)]
pub struct PlanChoices {
    pub sites: Vec<Choice>,
    pub areas: Vec<Choice>,
    pub triggers: Vec<Choice>,
    pub outputs: Vec<Choice>,
    /// Of all outputs.
    pub commands: Vec<Choice>,
    pub roles: Vec<Choice>,
    /// Roles and access groups.
    pub admitted: Vec<Choice>,
    pub recipients: Vec<Choice>,
}

/// Names the things of one plan.
struct Labels<'a> {
    language: &'a str,
    sites: &'a [Choice],
    /// `None`: the plan has no building yet.
    own_site: Option<SiteId>,
}

impl PlanChoices {
    pub async fn read(client: &Client, form: &Value) -> Result<Self, ApiRefusal> {
        let sites = lookups::sites(client).await?;
        let own_site = EmergencyPlan::site_of(form["name"].as_str().unwrap_or_default());
        let labels = Labels { language: &client.language, sites: &sites, own_site };
        // People who see only some buildings get none.
        let areas = documents(client, "area").await.unwrap_or_default().iter().filter_map(|area| labels.area(area)).collect();
        let mut choices = Self { areas, ..Self::default() };
        choices.add_devices(client, &labels, form).await?;
        choices.add_people(client, &labels, form).await?;
        Ok(Self { sites, ..choices })
    }

    async fn add_devices(&mut self, client: &Client, labels: &Labels<'_>, form: &Value) -> Result<(), ApiRefusal> {
        let types = client.call(ListDeviceTypes { query: PageQuery::default() }).await?.data;
        let query = |after| DeviceQuery { limit: Some(ROWS_PER_REQUEST), after, ..DeviceQuery::default() };
        let devices = client.all(|after| ListDevices { query: query(after) }).await?.data;
        let declared = |table: &str| form[table].as_array().cloned().unwrap_or_default();
        let triggers = declared("started_by");
        let outputs = declared("outputs");
        let mut commands: BTreeSet<&str> =
            outputs.iter().flat_map(|row| [&row["command"], &row["at_end"]]).filter_map(Value::as_str).collect();
        for device in &devices {
            let Some(kind) = types.iter().find(|kind| kind.name == device.profile) else { continue };
            // A building can have thousands of doors and readers.
            let is_named = triggers.iter().chain(&outputs).any(|row| row["device"] == device.id.as_str());
            if !is_named && (kind.is_door || kind.is_reader) {
                continue;
            }
            self.triggers.extend(labels.triggers(device, kind));
            if labels.own_site.as_ref().is_none_or(|site| *site == device.site) {
                commands.extend(kind.outputs.iter().map(String::as_str));
                self.outputs.extend(kind.outputs.iter().map(|command| labels.output(Some(device), command)));
            }
        }
        self.outputs.extend(commands.iter().map(|command| labels.output(None, command)));
        self.commands = commands.into_iter().map(|command| Choice::titled(command, labels.command(command))).collect();
        Ok(())
    }

    async fn add_people(&mut self, client: &Client, labels: &Labels<'_>, form: &Value) -> Result<(), ApiRefusal> {
        let declared_titles = client.me().await?.role_titles;
        let mut on_duty = Vec::new();
        self.recipients.push(Choice::titled(EmergencyPlan::INSIDE, labels.text("plan-to-inside", &[])));
        for role in person_roles::declared(client).await? {
            let title = declared_titles.get(&role.name).cloned().unwrap_or_else(|| labels.default_role(&role.name));
            self.roles.push(Choice::titled(role.name.as_str(), &title));
            self.admitted.push(Choice::titled(format!("role:{}", role.name), &title));
            on_duty.push(Choice::titled(format!("duty:{}", role.name), labels.text("plan-to-duty", &[("role", title)])));
        }
        self.recipients.extend(self.admitted.iter().cloned().chain(on_duty));
        for group in documents(client, "access-group").await.unwrap_or_default() {
            let choice = Choice::titled(format!("group:{}", group["name"].as_str().unwrap_or_default()), shown_title(&group));
            self.admitted.push(Choice { detail: Some(labels.text("plan-access-group", &[])), ..choice });
        }
        let list = async |ids: Option<String>| {
            let query = PersonQuery { ids, active: Some(true), limit: Some(PEOPLE_MAX), ..PersonQuery::default() };
            client.call_optional(ListPeople { query }).await.ok()
        };
        let named: Vec<&str> =
            form["tell"].as_array().into_iter().flatten().filter_map(|row| row["to"].as_str()?.strip_prefix("user:")).collect();
        let mut people = list(None).await.filter(|all| all.next.is_none());
        if people.is_none() && !named.is_empty() {
            people = list(Some(named.join(","))).await;
        }
        let mut people = people.map(|people| people.data).unwrap_or_default();
        spalla_api::names::tell_apart(people.iter_mut().map(|person| (&mut person.name, person.id.as_str())));
        for person in people {
            let name = if person.name.is_empty() { &person.id } else { &person.name };
            self.recipients.push(Choice::titled(format!("user:{}", person.id), name));
        }
        Ok(())
    }
}

impl Labels<'_> {
    fn text(&self, key: &str, arguments: &[(&str, String)]) -> String {
        translations::text(self.language, key, arguments)
    }

    fn known(&self, key: &str) -> Option<String> {
        Some(self.text(key, &[])).filter(|text| text != key)
    }

    /// With its building, unless that goes without saying.
    fn at(&self, site: &str, title: String) -> String {
        let is_obvious = self.sites.len() < 2 || self.own_site.as_ref().is_some_and(|own| own.as_str() == site);
        match self.sites.iter().find(|known| known.value == site).and_then(|known| known.label.as_ref()) {
            Some(building) if !is_obvious => format!("{title} ({building})"),
            _ => title,
        }
    }

    /// `None`: it has no door in the building of the plan.
    fn area(&self, area: &Value) -> Option<Choice> {
        let mut sites = area["doors"].as_array()?.iter().filter_map(|door| Some(door.as_str()?.split_once('/')?.0));
        let site = sites.find(|site| self.own_site.as_ref().is_none_or(|own| own.as_str() == *site))?;
        Some(Choice::titled(area["name"].clone(), self.at(site, shown_title(area))))
    }

    fn device(&self, device: &DeviceRow) -> String {
        self.at(device.site.as_str(), lookups::door_title(device))
    }

    fn triggers(&self, device: &DeviceRow, kind: &DeviceType) -> Vec<Choice> {
        let choice = |(name, title): (&String, &String)| {
            let own_title = || if title.is_empty() { sentence_case(name) } else { title.clone() };
            let event = self.known(&format!("event-spalla-device-{name}")).unwrap_or_else(own_title);
            Choice::titled(trigger_value(device.id.as_str(), name), format!("{}: {event}", self.device(device)))
        };
        kind.events.iter().map(choice).collect()
    }

    fn command(&self, name: &str) -> String {
        self.known(&format!("plan-command-{name}")).unwrap_or_else(|| sentence_case(name))
    }

    fn output(&self, device: Option<&DeviceRow>, command: &str) -> Choice {
        let target = device.map_or_else(|| self.text("plan-every-device", &[]), |device| self.device(device));
        Choice::titled(output_value(device.map(|device| device.id.as_str()), command), format!("{target}: {}", self.command(command)))
    }

    fn default_role(&self, name: &str) -> String {
        self.known(&format!("default-role-{name}")).unwrap_or_else(|| sentence_case(name))
    }
}
