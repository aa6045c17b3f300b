//! A hard anti-passback rule did nothing before the upgrade, and only warns until an operator confirms it.

use crate::api::problems::source::{Find, Source, Survey};
use spalla_shared::health::{Problem, ProblemKind};
use spalla_shared::verb::Verb;

const UNCONFIRMED: ProblemKind = ProblemKind::warning("passback-unconfirmed", Verb::Devices, "/settings/areas");

pub const SOURCE: Source = Source { kinds: &[UNCONFIRMED], find: Find::InMesh(find) };

fn find(survey: &Survey) -> Vec<Problem> {
    let mesh = survey.app.group.state().read();
    let waiting = mesh.all_areas().filter(|area| mesh.awaits_confirmation(area));
    waiting.map(|area| UNCONFIRMED.of_mesh().about(&*area.name).with("title", area.shown_title())).collect()
}
