//! Adds entries, and passes corrections and repairs to their building.

use super::entries::locate;
use super::rights::{Right, Seen};
use crate::api::flows::start_input::StartInput;
use crate::api::{App, Routes, field_values, propose_to};
use crate::auth::Principal;
use spalla_api::registers::entries::{AddEntry, ChangeEntry, EntryChanged};
use spalla_api::{ApiError, Data, ErrorCode};
use spalla_consensus::GroupRef;
use spalla_engine::command::{EntryAction, FlowSelector, RegisterCommand};
use spalla_engine::state::lineage::Reach;
use spalla_engine::{Accepted, Command};
use spalla_shared::field::{Field, FieldError, FieldType, Reason};
use spalla_shared::flow::plan::Plan;
use spalla_shared::id::{GroupId, InstanceId, SiteId};
use spalla_shared::value::Value;
use std::time::Duration;

/// How long a request waits for a building to receive a register or a flow that was declared a moment ago.
const MIRROR_TIME_MAX: Duration = Duration::from_secs(5);

pub fn routes() -> Routes {
    Routes::default().serve(add).serve(change)
}

/// A building in which the caller may add entries.
pub(super) struct Target<'a> {
    pub app: &'a App,
    pub principal: &'a Principal,
    pub seen: &'a Seen,
    pub site: SiteId,
    pub group: GroupRef,
}

impl<'a> Target<'a> {
    pub async fn new(app: &'a App, principal: &'a Principal, seen: &'a Seen, site: Option<&str>) -> Result<Self, ApiError> {
        let site = site.map_or_else(|| app.config.site.clone(), SiteId::new);
        if !seen.buildings_to_add(&app.group.state().read(), principal).contains(&site) {
            seen.require(app, principal, Right::Edit, &site)?;
            let message =
                format!("no entry can be added at `{site}`: its flow is off there, starts with an event, or needs another permission");
            return Err(ApiError::new(ErrorCode::Conflict, message));
        }
        let group = app.loaded_group(&GroupId::of_site(&site))?;
        let has_arrived = |_: &u64| {
            let state = group.state().read();
            let has_flow = seen.plan.as_ref().is_none_or(|plan| state.plan(&plan.key).is_some());
            has_flow && state.declared_registers().get(&seen.register.name) == Some(&seen.register)
        };
        drop(tokio::time::timeout(MIRROR_TIME_MAX, group.applied().wait_for(has_arrived)).await);
        Ok(Self { app, principal, seen, site, group })
    }

    /// The values of a new entry as they are stored. `key`: of the request.
    pub fn parse(&self, typed: serde_json::Value, language: Option<&str>, key: &str) -> Result<Value, ApiError> {
        let mut typed = typed;
        if let Some(plan) = &self.seen.plan
            && let Some(start) = StartInput::of(&self.app.group.state().read(), self.principal, &plan.key.full_name())
        {
            start.complete(&mut typed, key)?;
        }
        let mut fields = self.seen.form_fields(&self.app.group.state().read(), self.principal);
        // What the gateway has filled in need not be part of the form, and the key always needs a value.
        let is_missing = |field: &&Field| fields.iter().all(|known| known.name != field.name) && self.is_filled_in(&field.name);
        fields.extend(self.seen.register.fields.iter().filter(is_missing).cloned().collect::<Vec<_>>());
        fields.iter_mut().for_each(|field| field.required |= field.name == self.seen.register.key);
        parse(self.app, &self.site, &fields, &typed, language)
    }

    fn is_filled_in(&self, field: &str) -> bool {
        let mesh = self.app.group.state().read();
        let flow = self.seen.plan.as_ref().and_then(|plan| mesh.flow(&plan.key));
        flow.and_then(|flow| flow.document.get("document")?.get("metadata")?.get("spalla/input")?.get(field)).is_some()
    }

    /// Starts the flow for one entry. Its reach is that building.
    pub async fn start(&self, plan: &Plan, values: Value, key: String) -> Result<InstanceId, ApiError> {
        let by = self.principal.actor.clone();
        let command = Command::StartInstance {
            flow: FlowSelector { namespace: plan.key.namespace.clone(), name: plan.key.name.clone(), version: None },
            input: without_empty_fields(&values),
            key: key.into(),
            on_behalf_of: self.app.group.state().read().creator_of_token(&by).cloned(),
            by,
            reach: Reach::of([self.site.clone()]),
        };
        self.propose(command).await
    }

    pub async fn add_master_data(&self, rows: Vec<Value>, may_change: bool, key: String) -> Result<InstanceId, ApiError> {
        let register = self.seen.register.name.clone();
        let site = self.site.clone();
        let by = self.principal.actor.clone();
        self.propose(Command::Register(Box::new(RegisterCommand::Add { register, site, rows, may_change, key: key.into(), by }))).await
    }

    async fn propose(&self, command: Command) -> Result<InstanceId, ApiError> {
        match propose_to(&self.group, command).await? {
            (_, Accepted::Started { instance }) => Ok(instance),
            (_, other) => Err(ApiError::internal(format!("unexpected reply {other:?}"))),
        }
    }
}

pub(super) fn without_empty_fields(values: &Value) -> Value {
    let values = values.as_object().into_iter().flat_map(|values| values.iter());
    Value::object(values.filter(|(_, value)| !value.is_null()).map(|(name, value)| (name, value.clone())))
}

/// A field of the type `entry` takes the id or the key of an open entry in the building.
fn parse(app: &App, site: &SiteId, fields: &[Field], typed: &serde_json::Value, language: Option<&str>) -> Result<Value, ApiError> {
    let mut typed = typed.clone();
    let state = app.loaded_group(&GroupId::of_site(site))?.state().read();
    for field in fields.iter().filter(|field| field.kind == FieldType::Entry) {
        let Some(value) = typed.get_mut(&*field.name).filter(|value| value.as_str().is_some_and(|text| !text.trim().is_empty())) else {
            continue;
        };
        let register = field.register.as_ref().and_then(|name| state.declared_registers().get(name));
        let id = register.and_then(|register| {
            let key = register.field(&register.key)?;
            let given = Value::from(&*value);
            let mut entries = state.entries_of(&register.name);
            entries.find(|(id, entry)| given.as_str() == Some(id.as_str()) || key.compare(entry.value(&key.name), &given).is_eq())
        });
        let unknown = || field_values::refusal(&[FieldError { field: field.name.clone(), reason: Reason::NotEntry }]);
        *value = id.ok_or_else(unknown)?.0.as_str().into();
    }
    field_values::parse(app, Some(site), fields, &Value::from(&typed), language)
}

async fn add(app: App, principal: Principal, AddEntry { name, body }: AddEntry) -> Result<Data<EntryChanged>, ApiError> {
    let seen = Seen::find(&app, &principal, &name)?;
    let target = Target::new(&app, &principal, &seen, body.site.as_deref()).await?;
    let key = body.key.unwrap_or_else(|| format!("{:032x}", rand::random::<u128>()));
    let values = target.parse(body.values.into(), body.language.as_deref(), &key)?;
    let id = match &seen.plan {
        Some(plan) => target.start(plan, values, key).await?,
        None => target.add_master_data(vec![values], false, key).await?,
    };
    Ok(Data { data: EntryChanged { id: id.to_string() } })
}

async fn change(app: App, principal: Principal, ChangeEntry { id, body }: ChangeEntry) -> Result<Data<EntryChanged>, ApiError> {
    let located = locate(&app, &principal, &id).await?;
    located.seen.require(&app, &principal, located.right(), &located.site)?;
    let closed = || ApiError::new(ErrorCode::Conflict, "the entry is closed, and cannot be changed any more");
    let group = located.group.as_ref().ok_or_else(closed)?;
    let action = match body.action.as_str() {
        "correct" => {
            // Only the fields that are sent change, so the others are not missing.
            let mut fields = located.seen.register.fields.clone();
            fields.iter_mut().for_each(|field| field.required = false);
            EntryAction::Correct { values: parse(&app, &located.site, &fields, &body.values.into(), body.language.as_deref())? }
        }
        "retry" => EntryAction::Retry,
        "go-on" => EntryAction::GoOn,
        "back" => EntryAction::Back { stage: body.stage.ok_or_else(|| ApiError::invalid("`stage` is missing; `back` needs it"))?.into() },
        "close" => EntryAction::Close,
        other => return Err(ApiError::invalid(format!("invalid `action` `{other}`; use correct, retry, go-on, back or close"))),
    };
    let reason = body.reason.unwrap_or_default().into();
    let command =
        RegisterCommand::Change { id: located.found.id.clone(), action, reason, revision: body.revision, by: principal.actor.clone() };
    propose_to(group, Command::Register(Box::new(command))).await?;
    Ok(Data { data: EntryChanged { id } })
}
