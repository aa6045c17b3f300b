//! The clock of a gateway is wrong or in doubt, or a log is still ahead after a wrong one.

use crate::api::App;
use crate::api::problems::source::{Find, Source};
use spalla_consensus::{GroupRef, TimeOfDay};
use spalla_shared::health::{Problem, ProblemKind};
use spalla_shared::verb::Verb;

const HELP: &str = "/help/troubleshooting/warnings#a-gateway-does-not-trust-its-clock";
/// Time for a time server to correct the clock after a start.
const PATIENCE_S: u32 = 20;
const WRONG: ProblemKind = ProblemKind::serious("clock-wrong", Verb::Mesh, HELP, PATIENCE_S);
const IN_DOUBT: ProblemKind = ProblemKind::serious("clock-in-doubt", Verb::Mesh, HELP, PATIENCE_S);
const DISPUTED: ProblemKind = ProblemKind::warning("clocks-differ", Verb::Mesh, HELP);
const LOG_AHEAD: ProblemKind = ProblemKind::warning("log-ahead", Verb::Mesh, "/help/reference/operations#clocks");
/// A smaller lead is gone within ten minutes.
const LEAD_MAX_MS: u64 = 60_000;

pub const SOURCE: Source = Source { kinds: &[WRONG, IN_DOUBT, DISPUTED, LOG_AHEAD], find: Find::AtEachGateway(find) };

fn find(app: &App) -> Vec<Problem> {
    let site = &app.config.site;
    let time = app.group.time_of_day();
    let of_clock = judge_clock(&time).map(|kind| kind.at(site).on_gateway(app.config.node));
    let of_clock = of_clock.map(|problem| problem.with("seconds", time.own_offset_ms.unsigned_abs() / 1_000));
    // The leader reports for each log. While that of the mesh is ahead, its problem stands for those of the buildings.
    let groups = if find_lead(&app.group).is_some() { vec![app.group.clone()] } else { app.local_groups() };
    let led = groups.into_iter().filter(|group| group.current_leadership().is_self);
    of_clock.into_iter().chain(led.filter_map(|group| find_lead(&group))).collect()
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

fn find_lead(group: &GroupRef) -> Option<Problem> {
    let lead_ms = group.now().since(group.time_of_day().now);
    let problem = group.id().site().map_or_else(|| LOG_AHEAD.of_mesh(), |site| LOG_AHEAD.at(&site));
    (lead_ms > LEAD_MAX_MS).then(|| problem.with("count", lead_ms.div_ceil(60_000)))
}
