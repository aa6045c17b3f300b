//! Takes one recorded change back, in a copy of the state. Only the parts that the evaluator reads are restored.

use crate::core::difference::{self, CHANGES, DEPENDENTS, IS_NEW, RESOURCE, Shown};
use crate::people::badges::{changes as badges, lookup};
use crate::state::block::{Block, BlockTarget};
use crate::state::{DeviceState, State};
use spalla_shared::audit::AuditAction;
use spalla_shared::id::{Actor, DeviceId, PersonId, SiteId};
use spalla_shared::resource::{BadgeKind, Resource, ResourceKey, ResourceKind};
use spalla_shared::time::Timestamp;
use spalla_shared::time_zone;
use spalla_shared::value::Value;
use std::sync::Arc;

/// The records that [`steps`] reads.
pub const ACTIONS: [AuditAction; 10] = [
    AuditAction::ResourceDeployed,
    AuditAction::ResourceDeleted,
    AuditAction::PersonAdded,
    AuditAction::PersonUpdated,
    AuditAction::PersonDeactivated,
    AuditAction::PersonReactivated,
    AuditAction::AccessGroupJoined,
    AuditAction::AccessGroupLeft,
    AuditAction::BlockAdded,
    AuditAction::BlockLifted,
];

/// One thing that a record has changed.
pub(super) enum Step {
    Resource { key: ResourceKey, changes: Value, is_new: bool },
    Block { id: Arc<str>, target: BlockTarget, is_added: bool },
}

/// In the order in which they are undone. `today`: the present state, which knows the numbers of cards.
pub(super) fn steps(today: &State, action: AuditAction, subject: &str, data: &Value) -> Vec<Step> {
    let text = |key: &str| data.get(key).and_then(Value::as_str).unwrap_or_default();
    match action {
        AuditAction::AccessGroupJoined | AuditAction::AccessGroupLeft => {
            let side = if action == AuditAction::AccessGroupJoined { "added" } else { "removed" };
            let changes = Value::object([("access_groups", Value::object([(side, Value::array(vec![Value::from(subject)]))]))]);
            vec![Step::Resource { key: ResourceKey::new(ResourceKind::Person, text("person")), changes, is_new: false }]
        }
        AuditAction::BlockAdded | AuditAction::BlockLifted => {
            let target = subject.strip_prefix("user:").map_or_else(|| BlockTarget::Medium(badge_id(today, subject)), BlockTarget::person);
            vec![Step::Block { id: text("block").into(), target, is_added: action == AuditAction::BlockAdded }]
        }
        _ => {
            let dependents = data.get(DEPENDENTS).and_then(Value::as_array).unwrap_or_default();
            let dependents = dependents.iter().filter_map(|data| of_resource(today, data.get(RESOURCE)?.as_str()?, data));
            of_resource(today, subject, data).into_iter().chain(dependents).collect()
        }
    }
}

/// What the subject of a record names: `user:ID`, or a kind and a name.
pub fn resource_of(subject: &str) -> Option<ResourceKey> {
    if let Some(id) = subject.strip_prefix("user:") {
        return Some(ResourceKey::new(ResourceKind::Person, id));
    }
    let (kind, name) = subject.split_once(' ')?;
    Some(ResourceKey::new(ResourceKind::parse(kind)?, name))
}

fn of_resource(today: &State, subject: &str, data: &Value) -> Option<Step> {
    let mut key = resource_of(subject)?;
    if key.kind == ResourceKind::Badge {
        key.name = badge_id(today, &key.name);
    }
    Some(Step::Resource { key, changes: data.get(CHANGES)?.clone(), is_new: data.get(IS_NEW).is_some() })
}

/// The resource before the changes. `None`: it cannot be restored, because it was erased with a person.
pub(super) fn earlier(today: &State, kind: ResourceKind, later: Option<&Resource>, changes: &Value, at: Timestamp) -> Option<Resource> {
    let mut document = later.map_or_else(|| serde_json::json!({ "kind": kind.as_str() }), |later| serde_json::json!(later));
    let fields = document.as_object_mut()?;
    for (key, change) in changes.as_object()?.iter() {
        let key = key.to_string();
        let shown = difference::shown(kind, &key);
        // Of a PIN, it only matters that there is one.
        if shown == Shown::Digest && kind != ResourceKind::Badge {
            continue;
        }
        let side = |name: &str| {
            let value = change.get(name)?;
            let value = if let Shown::Badge(_) = shown { difference::map_texts(value, &|id| number(today, id)) } else { value.clone() };
            Some(serde_json::Value::from(&value))
        };
        let list = |value: Option<serde_json::Value>| value.and_then(|value| value.as_array().cloned()).unwrap_or_default();
        let (added, removed) = (list(side("added")), list(side("removed")));
        let later = fields.remove(&key);
        if added.is_empty() && removed.is_empty() {
            fields.extend(side("from").map(|value| (key, value)));
        } else {
            let mut items = list(later);
            items.retain(|item| !added.contains(item) && !removed.contains(item));
            items.extend(removed);
            fields.insert(key, items.into());
        }
    }
    let mut resource: Resource = serde_json::from_value(document).ok()?;
    if let Resource::Site(site) = &mut resource
        && changes.get("time_zone").is_some()
    {
        site.rules = Arc::new(time_zone::resolve(&site.time_zone, at).ok()?);
    }
    Some(resource)
}

/// Stores the resource as it is, without the consequences of a declaration. `None` removes it.
pub(super) fn put(state: &mut State, key: &ResourceKey, resource: Option<Resource>) {
    remove(state, key);
    let name = key.name.clone();
    match resource {
        Some(Resource::Person(person)) => {
            state.index.badges.set_person(&person, true);
            state.people.insert(person.id.clone(), person);
        }
        Some(Resource::Area(area)) => {
            state.index.rules.replace_area(None, Some(&area));
            state.areas.insert(area.name.clone(), area);
        }
        Some(Resource::Device(device)) => {
            state.devices.insert(device.id.clone(), DeviceState { device, attached: None, changed_at: Timestamp::default(), outage: None });
        }
        Some(Resource::Badge(badge)) => _ = badges::declare(state, &badge),
        Some(Resource::AccessRule(rule)) => _ = state.set_access_rule(&name, Some(rule)),
        Some(Resource::Schedule(schedule)) => _ = state.access_rules.schedules.insert(name, Arc::new(schedule)),
        Some(Resource::HolidayCalendar(calendar)) => _ = state.access_rules.calendars.insert(name, Arc::new(calendar)),
        Some(Resource::Site(site)) => _ = state.sites.insert(name, Arc::new(site)),
        Some(Resource::Policy(policy)) => _ = state.policies.insert(name, Arc::new(policy)),
        _ => {}
    }
}

fn remove(state: &mut State, ResourceKey { kind, name }: &ResourceKey) {
    match kind {
        ResourceKind::Person => {
            if let Some(person) = state.people.remove(name) {
                state.index.badges.set_person(&person, false);
            }
        }
        ResourceKind::Area => {
            let area = state.areas.remove(&**name);
            state.index.rules.replace_area(area.as_ref(), None);
        }
        ResourceKind::Device => _ = state.devices.remove(&DeviceId::new(name)),
        ResourceKind::Badge => _ = badges::remove(state, name),
        ResourceKind::AccessRule => _ = state.set_access_rule(name, None),
        ResourceKind::Schedule => _ = state.access_rules.schedules.remove(name),
        ResourceKind::HolidayCalendar => _ = state.access_rules.calendars.remove(name),
        ResourceKind::Site => _ = state.sites.remove(name),
        ResourceKind::Policy => _ = state.policies.remove(name),
        _ => {}
    }
}

pub(super) fn set_block(state: &mut State, id: &Arc<str>, target: &BlockTarget, is_active: bool) {
    state.blocks.remove(id);
    if is_active {
        let (by, at, site) = (Actor::system(), Timestamp::default(), SiteId::new(""));
        state.blocks.insert(Block { id: id.clone(), target: target.clone(), reason: "".into(), by, at, site });
    }
}

/// The copy in which changes are undone. A block of a card that no one has any more must stop the number that is made up for it.
pub(super) fn copy(today: &State) -> State {
    let mut state = today.clone();
    for block in today.all_blocks() {
        if let BlockTarget::Medium(id) = &block.target {
            set_block(&mut state, &block.id, &BlockTarget::Medium(badge_id(today, id)), true);
        }
    }
    state
}

/// Whom a block stops.
pub(super) fn blocked_person(state: &State, target: &BlockTarget, at: Timestamp) -> Option<PersonId> {
    match target {
        BlockTarget::Person(id) => Some(id.clone()),
        BlockTarget::Medium(id) => lookup::find(state, id, at)?.holder,
    }
}

/// The number of the card or plate with this id. Records have no numbers, so one that no one has any more is made up from its id.
/// No card format has its first letter, so every reader counts as reading it.
fn number(today: &State, id: &str) -> Arc<str> {
    let mut listed = lookup::listing(today, id).flat_map(|person| &person.cards);
    let known = listed.find(|card| BadgeKind::Card.id_of(card).as_deref() == Some(id)).or_else(|| today.badges.declared.get(id)?.number());
    known.cloned().unwrap_or_else(|| {
        let digits = id.get(id.len().saturating_sub(8)..).and_then(|digits| u32::from_str_radix(digits, 16).ok());
        format!("x{}", digits.unwrap_or_default()).into()
    })
}

/// The id that the badge has in the copy.
fn badge_id(today: &State, id: &str) -> Arc<str> {
    let kind = [BadgeKind::Card, BadgeKind::Plate].into_iter().find(|kind| id.split('-').next() == Some(kind.as_str()));
    kind.and_then(|kind| kind.id_of(&number(today, id))).unwrap_or_else(|| id.into())
}
