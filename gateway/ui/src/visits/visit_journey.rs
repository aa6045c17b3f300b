//! The milestones of a visit. They come from its recorded steps: one that did not happen has no time, and is left out
//! as soon as the visit has gone past it.

use serde::Serialize;
use spalla_api::Time;
use spalla_api::access::visits::rows::VisitStepRow;

/// In the usual order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Kind {
    Invited,
    Arrived,
    Agreement,
    Id,
    Host,
    Pass,
    Badge,
    Parking,
    Entered,
    Room,
    Left,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum State {
    Done,
    Current,
    Waiting,
    Failed,
}

#[derive(Debug, Serialize)]
pub struct Milestone<'a> {
    pub kind: Kind,
    pub state: State,
    /// What has happened. `None`: nothing yet.
    pub step: Option<&'a VisitStepRow>,
}

/// What the visit includes.
#[derive(Clone, Copy, Debug, Default)]
pub struct Plan {
    pub is_delivery: bool,
    pub lacks_signature: bool,
    pub checks_id: bool,
    pub by_car: bool,
    pub has_room: bool,
}

/// `state`: of the visit. `steps`: oldest first.
pub fn milestones<'a>(state: &str, plan: Plan, steps: &'a [VisitStepRow]) -> Vec<Milestone<'a>> {
    let first = |kinds: &[&str]| steps.iter().find(|step| kinds.contains(&step.kind.as_str()));
    let last = |kinds: &[&str]| steps.iter().rfind(|step| kinds.contains(&step.kind.as_str()));
    // A reader for the way out accepts the pass too, and its door then reports the exit.
    let is_exit = |index: usize| {
        steps.get(index + 1).is_some_and(|next| matches!(&*next.kind, "left" | "checked-out") && next.by == steps[index].about)
    };
    let door = |place: &str| {
        let mut granted = steps.iter().enumerate().filter(|(_, step)| step.kind == "door-granted" && step.place.as_deref() == Some(place));
        granted.find(|(index, _)| !is_exit(*index)).map(|(_, step)| step)
    };
    let pass = steps.iter().find(|step| step.kind == "pass-issued" && step.about.as_deref() != Some("car-park"));
    let is_open = matches!(state, "expected" | "waiting" | "inside" | "away");
    let is_end = |step: &&VisitStepRow| matches!(&*step.kind, "left" | "checked-out" | "day-ended" | "cancelled" | "superseded" | "missed");
    let since_return = steps.rsplit(|step| step.kind == "returned").next().unwrap_or_default();
    let exit = since_return.iter().find(is_end).filter(|_| !is_open || state == "away");
    let badge = steps.iter().rfind(|step| step.kind.starts_with("badge-") && (is_open || !is_printing(step)));
    let is_visitor = !plan.is_delivery;
    // Each with whether it is still to be expected.
    let all = [
        (Kind::Invited, first(&["invited"]), false),
        (Kind::Arrived, first(&["arrived"]), true),
        (Kind::Agreement, last(&["signed"]).filter(|_| !plan.lacks_signature), is_visitor && plan.lacks_signature),
        (Kind::Id, last(&["id-checked", "id-rejected"]), is_visitor && plan.checks_id),
        (Kind::Host, first(&["admitted", "refused", "stopped", "answered", "unanswered"]), true),
        (Kind::Pass, pass.or_else(|| last(&["pass-denied"])), is_visitor),
        (Kind::Badge, badge, false),
        (Kind::Parking, door("car-park").or_else(|| last(&["space-reserved", "no-space"]).filter(|_| plan.by_car)), plan.by_car),
        (Kind::Entered, door("entrance"), is_visitor),
        (Kind::Room, door("room"), is_visitor && plan.has_room),
        (Kind::Left, exit, is_visitor),
    ];
    let mut drawn: Vec<Milestone> = all.iter().filter_map(|(kind, step, _)| step.map(|step| happened(*kind, step))).collect();
    // A scanner checks the document and the visitor in at one time, and a car often comes before its driver checks in.
    drawn.sort_by_key(|milestone| milestone.step.map(|step| step.at).map(|Time(at)| at));
    let reached = drawn
        .iter()
        .map(|milestone| milestone.kind)
        .filter(|kind| !matches!(kind, Kind::Parking | Kind::Agreement | Kind::Id | Kind::Badge))
        .max();
    let mut has_current = false;
    for (kind, step, is_expected) in all {
        if is_open && is_expected && step.is_none() && Some(kind) > reached {
            let is_current = !has_current && !matches!(kind, Kind::Parking | Kind::Room | Kind::Left);
            has_current |= is_current;
            drawn.push(Milestone { kind, state: if is_current { State::Current } else { State::Waiting }, step: None });
        }
    }
    drawn
}

fn happened(kind: Kind, step: &VisitStepRow) -> Milestone<'_> {
    let failures = ["id-rejected", "refused", "stopped", "unanswered", "pass-denied", "no-space", "cancelled", "superseded", "missed"];
    let state = match () {
        () if failures.contains(&step.kind.as_str()) || step.kind == "badge-failed" => State::Failed,
        () if is_printing(step) => State::Waiting,
        () => State::Done,
    };
    Milestone { kind, state, step: Some(step) }
}

fn is_printing(step: &VisitStepRow) -> bool {
    matches!(&*step.kind, "badge-requested" | "badge-started")
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_shared::time::Timestamp;

    fn drawn(state: &str, steps: &str) -> String {
        drawn_for(Plan { by_car: true, has_room: true, ..Plan::default() }, state, steps)
    }

    /// `steps`: `kind` or `kind:place`, separated by spaces.
    fn drawn_for(plan: Plan, state: &str, steps: &str) -> String {
        let step = |(text, at): (&str, i64)| {
            let (kind, place) = text.split_once(':').map_or((text, None), |(kind, place)| (kind, Some(place.to_owned())));
            VisitStepRow {
                kind: kind.into(),
                at: Time(Timestamp(at)),
                by: place.clone(),
                about: place.clone(),
                to: None,
                place,
                text: None,
            }
        };
        let steps: Vec<VisitStepRow> = steps.split(' ').zip(0..).map(step).collect();
        let sign = |state| match state {
            State::Done => "",
            State::Current => "*",
            State::Waiting => "?",
            State::Failed => "!",
        };
        milestones(state, plan, &steps).iter().map(|one| format!("{:?}{}", one.kind, sign(one.state))).collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn a_missing_signature_comes_before_the_host() {
        let unsigned = Plan { lacks_signature: true, ..Plan::default() };
        assert_eq!(drawn_for(unsigned, "waiting", "arrived"), "Arrived Agreement* Host? Pass? Entered? Left?");
        assert_eq!(drawn_for(Plan::default(), "expected", "invited signed"), "Invited Agreement Arrived* Host? Pass? Entered? Left?");
    }

    #[test]
    fn only_what_has_happened_is_done() {
        let before = "invited space-reserved pass-issued:car-park";
        assert_eq!(drawn("expected", before), "Invited Parking Arrived* Host? Pass? Entered? Room? Left?");
        let admitted = "registered arrived admitted pass-issued:building";
        assert_eq!(drawn("inside", &format!("{admitted} door-denied:entrance")), "Arrived Host Pass Parking? Entered* Room? Left?");
        assert_eq!(drawn("inside", &format!("{admitted} door-granted:room left returned")), "Arrived Host Pass Room Left?");
        assert_eq!(drawn("gone", &format!("{admitted} checked-out")), "Arrived Host Pass Left");
        assert_eq!(drawn("gone", &format!("{admitted} door-granted:entrance left:entrance")), "Arrived Host Pass Left");
        assert_eq!(drawn("inside", &format!("{admitted} badge-started")), "Arrived Host Pass Badge? Parking? Entered* Room? Left?");
        assert_eq!(drawn("gone", &format!("{admitted} badge-failed badge-requested checked-out")), "Arrived Host Pass Badge! Left");
        assert_eq!(drawn("refused", "invited no-space arrived refused"), "Invited Parking! Arrived Host!");
        assert_eq!(drawn("cancelled", "invited cancelled"), "Invited Left!");
    }
}
