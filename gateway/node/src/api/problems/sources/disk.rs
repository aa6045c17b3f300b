//! The disk of the data folder fills up.

use crate::api::App;
use crate::api::problems::source::{Find, Source};
use crate::mesh::disk_alarm;
use spalla_history::disk::disk_space;
use spalla_shared::health::{Problem, ProblemKind};
use spalla_shared::verb::Verb;

const HELP: &str = "/help/troubleshooting/warnings#the-disk-is-filling-up";
const LOW: ProblemKind = ProblemKind::warning("disk-low", Verb::Mesh, HELP);
/// A backup needs room for some minutes.
const NEARLY_FULL: ProblemKind = ProblemKind::serious("disk-nearly-full", Verb::Mesh, HELP, 600);
/// Percent of free space. History is deleted before its time only below half of it.
const NEARLY_FULL_LEVEL: u64 = 10;

pub const SOURCE: Source = Source { kinds: &[LOW, NEARLY_FULL], find: Find::AtEachGateway(find) };

fn find(app: &App) -> Vec<Problem> {
    let Some(level) = disk_space(&app.config.data).and_then(disk_alarm::level) else { return Vec::new() };
    let kind = if level <= NEARLY_FULL_LEVEL { NEARLY_FULL } else { LOW };
    vec![kind.at(&app.config.site).on_gateway(app.config.node).with("percent", level)]
}
