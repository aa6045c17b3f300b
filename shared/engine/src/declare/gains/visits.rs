//! Changes that can let visitors through more doors, at more times, or with less asked of them.

use crate::state::State;
use crate::state::gain::{Gain, GainKind, Named};
use spalla_shared::resource::{KindOfVisit, Schedule};

pub(super) fn of_kind(state: &State, kind: &KindOfVisit) -> Option<Gain> {
    let known = state.visit_kind(&kind.name).map(|known| KindOfVisit { title: kind.title.clone(), ..known.clone() });
    (known.as_ref() != Some(kind)).then(|| gain(kind))
}

pub(super) fn of_schedule(state: &State, schedule: &Schedule) -> Vec<Gain> {
    let is_changed = state.access_rules.schedules.get(&schedule.name).is_some_and(|known| known.hours != schedule.hours);
    state.all_visit_kinds().filter(|kind| is_changed && kind.schedule.as_ref() == Some(&schedule.name)).map(gain).collect()
}

fn gain(kind: &KindOfVisit) -> Gain {
    Gain::new(GainKind::VisitKind, Named::Plain(kind.label().into()))
}
