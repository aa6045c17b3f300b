//! The step `visit` and the expectation `visit`: what hosts, reception and visitors do with the register of visits, and what it then says.

use crate::command::{Command, VisitCommand};
use crate::flow_test::World;
use crate::record::RecordBody;
use crate::state::journey::{Car, Proof, Signature, Terms, VisitAction, VisitKind};
use crate::state::visit::{Booking, Visit, Visitor};
use crate::visits::{recognition, register, view};
use spalla_shared::id::{Actor, InstanceId, PersonId};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::sync::Arc;

const STAY_DEFAULT_MS: u64 = 2 * 60 * 60 * 1000;

/// The command for a step, which the schema has validated. `number` is different for each step.
pub fn command(world: &World, step: &Value, number: u64) -> Result<Command, String> {
    let text = |name: &str| step.get(name).and_then(Value::as_str).map(Arc::<str>::from);
    let flag = |name: &str| step.get(name).and_then(Value::as_bool) == Some(true);
    let by = Actor::new(format!("user:{}", text("who").as_deref().unwrap_or("scenario")));
    let proof =
        [Proof::Code, Proof::Name].into_iter().find(|proof| text("proof").as_deref() == Some(proof.as_str())).unwrap_or(Proof::Staff);
    let is_id_checked = flag("idChecked");
    let name = text("action").unwrap_or_default();
    if let Some(kind) = kind_of(&name) {
        let id = InstanceId::new(text("id").unwrap_or_else(|| format!("visit-{number}").into()));
        let booking = booking(world, step, kind)?;
        return Ok(Command::Visit(Box::new(match kind {
            VisitKind::Invited => VisitCommand::Invite { id, booking, repeats: Vec::new(), by },
            VisitKind::WalkIn | VisitKind::Delivery => VisitCommand::WalkIn { id, booking, proof, is_id_checked, by },
        })));
    }
    let (id, visit) = find(world, text("id").as_deref()).ok_or("there is no such visit; enter one with `invite` or `walk-in` first")?;
    let action = match &*name {
        "check-in" => VisitAction::CheckIn { proof, is_id_checked },
        "open-early" => VisitAction::OpenEarly,
        "sign" => {
            let hash = register::agreement_hash(&text("text").unwrap_or_default()).into();
            VisitAction::Sign(Signature {
                title: "Agreement".into(),
                version: "1".into(),
                hash,
                name: visit.visitor.name.clone(),
                at: world.at,
                is_on_paper: false,
            })
        }
        "change" => {
            VisitAction::Change(terms(step, visit.journey.as_deref().map(|journey| visit.terms_with(journey)).unwrap_or_default())?)
        }
        "correct" => {
            let before = visit.visitor.clone();
            let visitor = Visitor {
                name: text("name").unwrap_or(before.name),
                company: text("company").or(before.company),
                email: text("email").or(before.email),
                ..before
            };
            VisitAction::Correct { visitor, host: text("host").map(PersonId::from).or_else(|| visit.host.clone()) }
        }
        "check-out" => VisitAction::CheckOut { returns: flag("returns") },
        _ => VisitAction::Cancel { reason: text("reason") },
    };
    Ok(Command::Visit(Box::new(VisitCommand::Act { visits: vec![id.clone()], action, by })))
}

/// The visit as flows see it, with the kinds of its `steps` and the doors that its pass `opens`. Null: there is none.
pub fn to_value(world: &World, id: Option<&str>) -> Value {
    let Some((id, visit)) = find(world, id) else { return Value::Null };
    let steps = visit.journey.iter().flat_map(|journey| &journey.steps).map(|step| Value::from(step.kind.as_str()));
    let pass = visit.journey.as_ref().and_then(|journey| journey.pass.as_ref()).filter(|_| !visit.state.has_ended());
    let opens = pass.iter().flat_map(|pass| pass.doors()).map(|door| Value::from(door.as_str()));
    let mut fields = view::to_value(&world.state, id, visit).as_object().cloned().unwrap_or_default();
    fields.insert("steps".into(), Value::array(steps.collect()));
    fields.insert("opens".into(), Value::array(opens.collect()));
    Value::Object(Arc::new(fields))
}

/// The visit with this id or reference, else the one that was entered last.
fn find<'a>(world: &'a World, id: Option<&str>) -> Option<(&'a InstanceId, &'a Visit)> {
    let mut entered = world.records.iter().rev().filter_map(|record| match &record.body {
        RecordBody::Audit(record) if matches!(&*record.action, "visit.invited" | "visit.registered") => {
            world.state.visits.get_key_value(&InstanceId::new(&record.subject))
        }
        _ => None,
    });
    let reference = |visit: &'a Visit| visit.journey.as_ref().and_then(|journey| journey.reference.as_deref());
    entered.find(|(own, visit)| id.is_none_or(|id| own.as_str() == id || reference(visit) == Some(id)))
}

fn kind_of(action: &str) -> Option<VisitKind> {
    match action {
        "invite" => Some(VisitKind::Invited),
        "walk-in" => Some(VisitKind::WalkIn),
        "delivery" => Some(VisitKind::Delivery),
        _ => None,
    }
}

fn booking(world: &World, step: &Value, kind: VisitKind) -> Result<Booking, String> {
    let text = |name: &str| step.get(name).and_then(Value::as_str).map(Arc::<str>::from);
    let name = text("name").ok_or("a new visit needs the `name` of the visitor")?;
    let visitor = Visitor { name, company: text("company"), email: text("email"), phone: None, plate: None };
    Ok(Booking {
        site: world.state.group.default_site(),
        flow: text("flow").unwrap_or_else(|| "spalla/visitor".into()),
        kind,
        known: recognition::known_visitor(&world.state, &visitor, text("host").as_deref()),
        visitor,
        host: text("host").map(PersonId::from),
        terms: terms(step, Terms { from: world.at, until: world.at.plus(STAY_DEFAULT_MS), ..Terms::default() })?,
        ..Booking::default()
    })
}

/// `before` with the fields that the step has.
fn terms(step: &Value, before: Terms) -> Result<Terms, String> {
    let time = |name: &str, before: Timestamp| match step.get(name).and_then(Value::as_str) {
        Some(text) => Timestamp::parse_rfc3339(text).ok_or_else(|| format!("`{name}` must be a time such as 2026-11-23T09:00:00Z")),
        None => Ok(before),
    };
    let car = step.get("car").and_then(Value::as_str).map(|car| (car != "none").then_some(Car { needs_charging: car == "electric" }));
    Ok(Terms {
        from: time("from", before.from)?,
        until: time("until", before.until)?,
        is_daily: step.get("daily").and_then(Value::as_bool).unwrap_or(before.is_daily),
        room: step.get("room").and_then(Value::as_str).map(Arc::from).or_else(|| before.room.clone()),
        car: car.unwrap_or(before.car),
        ..before
    })
}
