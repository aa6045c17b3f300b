//! The one list of problems. Whatever shows that something is wrong with the installation draws this list, and computes nothing itself.
//!
//! ```text
//! sources at each gateway --.
//! sources about the mesh ---+--> gather --> ProblemList --> GET /problems (pages, command line), metrics, summary for the cloud
//!                                       \-> reporting --> work item, mail, alarm for flows and the cloud
//! ```

mod gather;
mod heartbeat;
mod metrics;
mod monitor;
mod reporting;
mod source;
mod sources;

pub use heartbeat::send_heartbeats;
pub use metrics::register_metrics;
pub use monitor::watch_problems;
pub use sources::kinds;

use crate::api::{App, Routes};
use crate::auth::Principal;
use spalla_api::mesh::problems::ListProblems;
use spalla_api::{ApiError, Read};
use spalla_shared::health::Problem;
use spalla_shared::verb::Verb;

pub fn routes() -> Routes {
    Routes::default().serve(list)
}

async fn list(app: App, principal: Principal, _: ListProblems) -> Result<Read<Vec<Problem>>, ApiError> {
    let mut problems = gather::ask_all(&app).await;
    let [viewed, connected] = [Verb::View, Verb::Connections].map(|verb| principal.sites(&app.group.state().read(), verb));
    // Only those who may list the connections learn which systems there are.
    let is_hidden = |problem: &Problem| problem.repair == Verb::Connections.as_str() && !connected.contains(None);
    problems.retain(|problem| viewed.contains(problem.site.as_ref()) && !is_hidden(problem));
    Ok(app.read(problems))
}
