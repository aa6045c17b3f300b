//! Entries as the API shows them: with texts, names and local times.

use super::selection::{self, Found};
use crate::api::App;
use spalla_api::registers::entries::{ChangedValue, EntryChangeRow, EntryFinding, EntryRow, StageStay};
use spalla_engine::State;
use spalla_engine::state::register::{EntryChange, RegisterEntry, Stay};
use spalla_shared::field::{Field, FieldType, Locale};
use spalla_shared::id::{Actor, DeviceId, InstanceId, SiteId};
use spalla_shared::resource::Register;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::sync::Arc;

/// Holds the states of one moment.
pub struct Rows {
    register: Arc<Register>,
    mesh: Arc<State>,
    groups: Vec<Arc<State>>,
    pub now: Timestamp,
}

impl Rows {
    pub fn new(app: &App, register: &Arc<Register>) -> Self {
        let groups = app.local_groups().iter().map(|group| group.state().read()).collect();
        Self { register: register.clone(), mesh: app.group.state().read(), groups, now: selection::now(app) }
    }

    pub fn row(&self, Found { id, entry, stopped }: &Found) -> EntryRow {
        let site = entry.site.as_ref();
        let filled = self.register.fields.iter().filter(|field| !entry.value(&field.name).is_null());
        let texts: std::collections::BTreeMap<String, String> =
            filled.map(|field| (field.name.to_string(), self.text(field, entry.value(&field.name), site))).collect();
        let values = serde_json::Value::from(&entry.values);
        let stay = entry.current_stay();
        let not_ok = entry.changes.iter().filter(|change| &*change.action == "not-ok");
        EntryRow {
            id: id.to_string(),
            register: entry.register.to_string(),
            site: entry.site.clone(),
            time_zone: self.mesh.time_zone_of_entries(site).name.to_string(),
            label: texts.get(&*self.register.key).cloned().unwrap_or_else(|| entry.label.to_string()),
            values: values.as_object().cloned().unwrap_or_default(),
            texts,
            stage: stay.map(|stay| stay.stage.to_string()),
            stage_since: stay.map(|stay| stay.entered_at.into()),
            due: entry.next_due().map(Into::into),
            is_late: if entry.closed.is_some() { entry.has_missed_a_target(self.now) } else { entry.is_late(self.now) },
            not_ok: not_ok.flat_map(|change| &change.findings).map(|finding| finding.text.to_string()).collect(),
            stopped: stopped.as_deref().map(str::to_owned),
            opened_at: entry.opened_at.into(),
            closed_at: entry.closed_at().map(Into::into),
            duration_ms: entry.duration_ms(),
            outcome: entry.outcome().map(str::to_owned),
            revision: entry.revision,
        }
    }

    pub fn text(&self, field: &Field, value: &Value, site: Option<&SiteId>) -> String {
        let name = value.as_str().and_then(|id| match field.kind {
            FieldType::Person => self.mesh.distinct_name(id),
            FieldType::Device => self.device_title(id),
            FieldType::Entry => self.groups.iter().find_map(|state| Some(state.open_entry(&InstanceId::new(id))?.label.to_string())),
            _ => None,
        });
        name.filter(|name| !name.is_empty())
            .unwrap_or_else(|| field.text(value, &Locale::in_zone(&self.mesh.time_zone_of_entries(site).rules)))
    }

    pub fn name(&self, actor: &Actor) -> String {
        let name = match actor.as_str().split_once(':') {
            Some(("user", id)) => self.mesh.distinct_name(id),
            Some(("device", id)) => self.device_title(id).or_else(|| Some(id.to_owned())),
            _ => None,
        };
        name.filter(|name| !name.is_empty()).unwrap_or_else(|| actor.to_string())
    }

    pub fn stay(&self, stay: &Stay) -> StageStay {
        StageStay {
            title: stay.stage.to_string(),
            entered_at: stay.entered_at.into(),
            left_at: stay.left_at.map(Into::into),
            due: stay.due.map(Into::into),
            is_late: stay.is_late(self.now),
            by: stay.by.as_ref().map(|by| self.name(by)),
            result: stay.result.as_deref().map(str::to_owned),
        }
    }

    pub fn change(&self, entry: &RegisterEntry, change: &EntryChange) -> EntryChangeRow {
        let values = change.values.iter().map(|changed| {
            let field = self.register.field(&changed.field).cloned().unwrap_or_default();
            let [from, to] = [&changed.from, &changed.to].map(|value| self.text(&field, value, entry.site.as_ref()));
            ChangedValue { field: changed.field.to_string(), from, to }
        });
        EntryChangeRow {
            at: change.at.into(),
            by: self.name(&change.by),
            action: change.action.to_string(),
            reason: change.reason.to_string(),
            stage: change.stage.as_deref().map(str::to_owned),
            values: values.collect(),
            findings: change
                .findings
                .iter()
                .map(|found| EntryFinding { text: found.text.to_string(), photo: (&found.photo).into() })
                .collect(),
        }
    }

    fn device_title(&self, id: &str) -> Option<String> {
        self.mesh.device(&DeviceId::new(id)).map(|device| device.title.to_string()).filter(|title| !title.is_empty())
    }
}
