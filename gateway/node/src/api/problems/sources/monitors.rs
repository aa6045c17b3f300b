//! The excursions of monitors. Their teams get work items; this keeps the list from saying that all is well meanwhile.

use crate::api::App;
use crate::api::problems::source::{Find, Source};
use spalla_engine::monitors::queries::MonitorStatus;
use spalla_engine::state::monitor::Cause;
use spalla_shared::health::{Problem, ProblemKind};
use spalla_shared::id::GroupId;
use spalla_shared::resource::Monitor;
use spalla_shared::verb::Verb;

const RAISED: ProblemKind = ProblemKind::warning("monitor-raised", Verb::View, "/monitors");
const SILENT: ProblemKind = ProblemKind::warning("monitor-silent", Verb::View, "/monitors");

pub const SOURCE: Source = Source { kinds: &[RAISED, SILENT], find: Find::AtEachGateway(find) };

fn find(app: &App) -> Vec<Problem> {
    let own = GroupId::of_site(&app.config.site);
    let Some(group) = app.local_groups().into_iter().find(|group| *group.id() == own) else { return Vec::new() };
    let state = group.state().read();
    let problem = |monitor: &Monitor| {
        let kind = match state.monitor_status(monitor).0 {
            MonitorStatus::Raised(Cause::Condition) => RAISED,
            MonitorStatus::Raised(Cause::Silence) => SILENT,
            _ => return None,
        };
        Some(kind.at(&app.config.site).about(&*monitor.name).with("title", monitor.shown_title()))
    };
    state.all_monitors().filter_map(problem).collect()
}
