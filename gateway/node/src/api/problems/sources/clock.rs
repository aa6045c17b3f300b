//! The clock of a gateway is wrong or in doubt.

use crate::api::App;
use crate::api::problems::source::{Find, Source};
use spalla_consensus::TimeOfDay;
use spalla_shared::health::{Problem, ProblemKind};
use spalla_shared::verb::Verb;

const HELP: &str = "/help/troubleshooting/warnings#a-gateway-does-not-trust-its-clock";
/// Time for a time server to correct the clock after a start.
const PATIENCE_S: u32 = 20;
const WRONG: ProblemKind = ProblemKind::serious("clock-wrong", Verb::Mesh, HELP, PATIENCE_S);
const IN_DOUBT: ProblemKind = ProblemKind::serious("clock-in-doubt", Verb::Mesh, HELP, PATIENCE_S);
const DISPUTED: ProblemKind = ProblemKind::warning("clocks-differ", Verb::Mesh, HELP);

pub const SOURCE: Source = Source { kinds: &[WRONG, IN_DOUBT, DISPUTED], find: Find::AtEachGateway(find) };

fn find(app: &App) -> Vec<Problem> {
    let site = &app.config.site;
    let time = app.group.time_of_day();
    let of_clock = judge_clock(&time).map(|kind| kind.at(site).on_gateway(app.config.node));
    of_clock.map(|problem| problem.with("seconds", time.own_offset_ms.unsigned_abs() / 1_000)).into_iter().collect()
}

fn judge_clock(time: &TimeOfDay) -> Option<ProblemKind> {
    if time.doubt.is_some() {
        return Some(IN_DOUBT);
    }
    if time.is_own_clock_refused() {
        return Some(WRONG);
    }
    time.is_disputed.then_some(DISPUTED)
}
