//! What sets the message of an evacuation apart from other notifications: its text, drills, and its outcome in the roll calls.

use super::audience::Audience;
use super::context::ExecutorContext;
use spalla_consensus::GroupRef;
use spalla_engine::command::MusterCommand;
use spalla_engine::emergencies::muster::MARKS_PER_COMMAND_MAX;
use spalla_engine::state::muster::{EvacuationMessage, NotReached};
use spalla_engine::{Command, State};
use spalla_shared::id::{Actor, DeviceId, PersonId, SiteId};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::sync::MutexGuard;

/// The name of its template.
pub const EVACUATION: &str = "evacuate-now";
/// Each text with its key in the data, its setting in the evacuation, and its default.
const EVACUATION_TEXTS: [(&str, &str, &str); 2] = [
    ("subject", "subject", "Fire alarm: leave the building now"),
    (
        "text",
        "message",
        "There is a fire alarm. If you are in one of these buildings, leave it now and go to the muster point. Do not use the lifts.",
    ),
];
/// For each part of the outcome of an evacuation message; they outlast the election of a leader.
const PROPOSALS_MAX: usize = 5;
const PROPOSAL_DELAY: Duration = Duration::from_secs(1);

/// A message that is being sent.
pub struct Evacuation<'a> {
    pub is_drill: bool,
    /// The message corrects that of a drill, and no other can do so meanwhile.
    correction: Option<MutexGuard<'a, ()>>,
    /// Of the evacuation in whose place a building sends the message; otherwise null.
    settings: Value,
}

impl<'a> Evacuation<'a> {
    /// A real fire ends the drills in `sites`. `None`: `data` asks for a correction, and there is nothing to correct; or for the message
    /// of an evacuation, and the alarm would start none.
    pub async fn begin(context: &'a ExecutorContext, sites: &BTreeSet<SiteId>, data: &Value) -> Option<Self> {
        let is_for_evacuation = data.get("forEvacuation").and_then(Value::as_bool) == Some(true);
        let settings =
            if is_for_evacuation { find_evacuation_settings(&context.mesh().state().read(), &find_panel(data)?)? } else { Value::Null };
        let is_drill = is_drill(context, data);
        let is_correction = data.get("onlyAfterDrill").and_then(Value::as_bool) == Some(true);
        let correction = if is_correction { Some(context.drill_correction.lock().await) } else { None };
        if is_correction && (is_drill || !follows_drill(&context.group.state().read(), sites)) {
            return None;
        }
        if !is_drill {
            end_drills(context, sites);
        }
        Some(Self { is_drill, correction, settings })
    }

    /// A correction goes to everybody: the message of the drill may have done so, or have reached people who have left since.
    pub fn is_correction(&self) -> bool {
        self.correction.is_some()
    }

    /// `data` with a subject that tells drill and fire apart, and a text that ends with the names of the buildings.
    pub fn data(&self, mesh: &State, sites: &BTreeSet<SiteId>, data: &Value) -> Value {
        let prefix = match (self.is_drill, &self.correction) {
            (true, _) => "Drill: ",
            (false, Some(_)) => "Not a drill: ",
            (false, None) => "",
        };
        let [subject, text] = EVACUATION_TEXTS.map(|(key, setting, default)| {
            let given = data.get(key).or_else(|| self.settings.get(setting));
            given.and_then(Value::as_str).filter(|text| !text.is_empty()).unwrap_or(default)
        });
        let subject = format!("{prefix}{subject}");

        let names: Vec<String> = sites.iter().map(|site| mesh.site_title(site.as_str()).to_owned()).collect();
        let others = data.as_object().into_iter().flatten().map(|(key, value)| (&**key, value.clone()));
        let texts = [("subject", Value::from(subject)), ("text", Value::from(format!("{text}\n\n{}", names.join("\n"))))];
        Value::object(others.filter(|(key, _)| !matches!(*key, "subject" | "text")).chain(texts))
    }
}

/// Commits the outcome for the roll call of each building. `reasons`: why people were not reached.
pub async fn record(
    context: &ExecutorContext,
    audience: &Audience,
    reasons: &BTreeMap<PersonId, NotReached>,
    at: Timestamp,
    is_drill: bool,
) {
    if !crate::legacy::roll_calls_have_reports(&context.group.state().read()) {
        return;
    }
    let count = |count: usize| u32::try_from(count).unwrap_or(u32::MAX);
    for (site, building) in &audience.buildings {
        let (missed, sent): (Vec<&PersonId>, Vec<&PersonId>) = building.people.iter().partition(|person| reasons.contains_key(*person));
        let recipients = count(building.people.len());
        let reached = count(sent.len());
        let named: Vec<&PersonId> = {
            let mesh = context.mesh().state().read();
            missed.into_iter().chain(sent.into_iter().filter(|person| !building.is_everybody || !mesh.has_person(person))).collect()
        };
        for first in (0..named.len().max(1)).step_by(MARKS_PER_COMMAND_MAX) {
            let mut not_reached = BTreeMap::new();
            let mut sent_to = BTreeSet::new();
            for &person in named.iter().skip(first).take(MARKS_PER_COMMAND_MAX) {
                match reasons.get(person) {
                    Some(reason) => _ = not_reached.insert(person.clone(), *reason),
                    None => _ = sent_to.insert(person.clone()),
                }
            }
            let message =
                EvacuationMessage { at, recipients, reached, is_to_everybody: building.is_everybody, not_reached, sent_to, is_drill };
            commit(context, MusterCommand::RecordMessage { site: site.clone(), message }).await;
        }
    }
}

fn find_panel(data: &Value) -> Option<DeviceId> {
    let (site, name) = data.get("source")?.as_str()?.strip_prefix("/sites/")?.split_once("/devices/")?;
    Some(DeviceId::new(format!("{site}/{name}")))
}

/// The settings of the evacuation that an alarm of the panel starts. `None` if it starts none.
fn find_evacuation_settings(mesh: &State, panel: &DeviceId) -> Option<Value> {
    let site = panel.site();
    let evacuations = mesh.current_plans().filter(|plan| plan.effects.evacuation && mesh.is_switched_on(&plan.key, Some(&site)));
    evacuations.map(|plan| mesh.flow_settings(&plan.key, Some(&site))).find(|settings| listens_to(settings, panel))
}

/// The setting `panels` of the ready flows and their copies: without a choice, every panel counts.
pub fn listens_to(settings: &Value, panel: &DeviceId) -> bool {
    let chosen = settings.get("panels").and_then(Value::as_array).unwrap_or_default();
    chosen.is_empty() || chosen.iter().any(|id| id.as_str() == Some(panel.as_str()))
}

/// Whether the building of the alarm has announced a drill. In doubt, the fire is real.
fn is_drill(context: &ExecutorContext, data: &Value) -> bool {
    let Some(panel) = find_panel(data) else { return false };
    let mut groups = std::iter::once(context.group.clone()).chain(context.other_group_of(&panel));
    groups.any(|group| group.id().site() == Some(panel.site()) && expects_alarm(&group))
}

/// A replica that is not current can have a drill that is over.
fn expects_alarm(site: &GroupRef) -> bool {
    let now = site.now();
    !site.state_freshness().stale && site.state().read().expects_drill_alarm(now)
}

/// Removes the label of a drill from the roll calls of the buildings. The message does not wait for it. If it fails, the roll call asks the
/// wardens to do it.
fn end_drills(context: &ExecutorContext, sites: &BTreeSet<SiteId>) {
    let groups = sites.iter().filter_map(|site| context.replica_of(site));
    for group in groups.filter(|group| group.state().read().is_drill()) {
        tokio::spawn(async move {
            if let Err(error) = group.propose(Command::Muster(MusterCommand::Label { is_drill: false, by: Actor::system() })).await {
                tracing::warn!(group = %group.id(), %error, "cannot remove the label of a drill at a fire");
            }
        });
    }
}

/// Whether the newest evacuation message of one of the buildings was that of a drill.
fn follows_drill(state: &State, sites: &BTreeSet<SiteId>) -> bool {
    sites.iter().any(|site| state.was_last_message_a_drill(site))
}

async fn commit(context: &ExecutorContext, command: MusterCommand) {
    for _ in 0..PROPOSALS_MAX {
        if context.group.propose(Command::Muster(command.clone())).await.is_ok() {
            return;
        }
        tokio::time::sleep(PROPOSAL_DELAY).await;
    }
    tracing::error!("cannot record whom an evacuation message has not reached; the roll call names fewer of them than it counts");
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::effects::test_support::LocalGroup;
    use spalla_broker::clock::wall_now;

    #[test]
    fn a_building_stands_in_only_for_an_evacuation_that_its_panel_would_start() {
        use spalla_engine::declare::validation;
        use spalla_engine::flow_test::World;
        const PANELS: &str = "{ kind: device, id: hq/a, profile: fire-panel }\n---\n{ kind: device, id: hq/b, profile: fire-panel }";
        for (settings, panel, expected) in [
            ("flow: spalla/fire-release", "hq/a", None),
            ("flow: spalla/evacuation, enabled: false, values: { subject: Out }", "hq/a", None),
            ("flow: spalla/evacuation, values: { subject: Out, panels: [ hq/a ] }", "hq/b", None),
            ("flow: spalla/evacuation, values: { subject: Out, panels: [ hq/a ] }", "hq/a", Some("Drill: Out")),
        ] {
            let mut mesh = World::new(Timestamp(0));
            let mut resources = spalla_shared::resource::read(&format!("{PANELS}\n---\n{{ kind: settings, {settings} }}")).unwrap();
            spalla_library::add_missing(&mesh.state, &mut resources).unwrap();
            mesh.apply(validation::deploy(&mesh.state, resources, Actor::system()).unwrap()).reply.unwrap();
            let data = find_evacuation_settings(&mesh.state, &DeviceId::new(panel)).map(|settings| {
                Evacuation { is_drill: true, correction: None, settings }.data(&mesh.state, &BTreeSet::new(), &Value::empty_object())
            });
            assert_eq!(data.as_ref().and_then(|data| data.get("subject")?.as_str()), expected, "{settings} {panel}");
        }
    }

    #[test]
    fn a_drill_does_not_count_in_a_replica_that_is_catching_up() {
        let local = LocalGroup::new(1, &[]);
        let site: GroupRef = local.clone();
        local.change(|state| state.roll_call.drill_since = Some(wall_now()));
        assert!(expects_alarm(&site));
        *local.is_behind.lock() = true;
        assert!(!expects_alarm(&site));
    }
}
