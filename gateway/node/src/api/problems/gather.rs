//! Puts the list together: runs the sources, and asks the other gateways for what only they know.

use super::source::{Answer, AskedGateway, Find, Survey};
use super::sources::SOURCES;
use crate::api::App;
use crate::api::systems::connections;
use async_trait::async_trait;
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use spalla_broker::blocking;
use spalla_broker::rpc::{self, Request, RpcError, Service};
use spalla_shared::health::Problem;
use spalla_shared::id::{NodeId, SiteId};
use spalla_shared::outside_text::unmark;
use std::collections::BTreeMap;
use std::sync::Weak;
use std::time::Duration;

pub const PREFIX: &str = "problems.";
/// A slower gateway counts as silent.
const RESPONSE_TIMEOUT: Duration = Duration::from_millis(1_500);

/// Requests what the callee knows about itself and its building.
#[derive(Serialize, Deserialize)]
struct GetOwnProblems;

impl Request for GetOwnProblems {
    const METHOD: &'static str = "problems.own";
    type Response = Vec<Problem>;
}

/// Requests the whole list as the callee has last seen it.
#[derive(Serialize, Deserialize)]
struct GetLatestProblems;

impl Request for GetLatestProblems {
    const METHOD: &'static str = "problems.latest";
    type Response = Option<Vec<Problem>>;
}

/// Weak: the mesh keeps its services, and the files of the gateway must close before it stops.
pub struct ProblemService(pub Weak<App>);

#[async_trait]
impl Service for ProblemService {
    async fn call(&self, _peer: NodeId, method: &str, body: Bytes) -> Result<Bytes, RpcError> {
        let app = self.0.upgrade().ok_or_else(|| RpcError::Rejected("this gateway is shutting down".into()))?;
        match method {
            GetOwnProblems::METHOD => rpc::respond(&body, async |GetOwnProblems| Ok(find_own(&app).await)).await,
            GetLatestProblems::METHOD => rpc::respond(&body, async |GetLatestProblems| Ok(app.problems.latest())).await,
            other => Err(RpcError::Rejected(format!("no method `{other}`"))),
        }
    }
}

/// The current list.
pub async fn ask_all(app: &App) -> Vec<Problem> {
    let asked = futures::future::join_all(list_members(app).into_iter().map(|(node, site)| ask(app, node, site)));
    let (answers, (connections, refused_logins)) = tokio::join!(asked, connections::survey(app));
    let (gateways, of_gateways): (Vec<AskedGateway>, Vec<Vec<Problem>>) = answers.into_iter().unzip();
    let mut found: Vec<Problem> = of_gateways.into_iter().flatten().collect();
    let unheard: Vec<NodeId> = gateways.iter().filter(|one| one.answer != Answer::Listed).map(|one| one.node).collect();
    let survey = Survey { app: app.clone(), gateways, connections, refused_logins };
    found.extend(run_blocking(move || find_in_mesh(&survey)).await);
    add_raised(app, &mut found, &unheard);
    app.problems.replace(found, app.group.time_of_day().now)
}

/// Takes over the list of the leader, so that not every gateway asks every other one. `None` unless another gateway leads and has one.
pub async fn copy_from_leader(app: &App) -> Option<Vec<Problem>> {
    let leader = app.group.freshness().current_leader().filter(|leader| *leader != app.config.node)?;
    let problems = call(app, leader, &GetLatestProblems).await.ok()??;
    Some(app.problems.replace(problems, app.group.time_of_day().now))
}

/// Adds what the log knows: the work item and the start of each serious problem. One that only a gateway of `unheard` can know has not ended.
fn add_raised(app: &App, found: &mut Vec<Problem>, unheard: &[NodeId]) {
    let mesh = app.group.state().read();
    let mut raised: BTreeMap<String, &Problem> = mesh.problems_with_work_item().map(|problem| (problem.key(), problem)).collect();
    for problem in found.iter_mut() {
        if let Some(known) = raised.get(&problem.key()) {
            problem.since = known.since;
            problem.work_item = known.work_item.clone().filter(|id| mesh.is_work_item_open(id));
        }
    }
    raised.retain(|_, problem| problem.found_by.is_some_and(|node| unheard.contains(&node)));
    found.extend(raised.into_values().cloned());
}

/// Until a new mesh has a roster, the configuration names its gateways.
fn list_members(app: &App) -> Vec<(NodeId, SiteId)> {
    let mut members: Vec<(NodeId, SiteId)> = app.group.state().read().mesh_members().map(|(node, one)| (*node, one.site.clone())).collect();
    if members.is_empty() {
        members.extend(app.config.peers.gateways.iter().map(|gateway| (gateway.node, gateway.site.clone())));
    }
    if members.iter().all(|(node, _)| *node != app.config.node) {
        members.push((app.config.node, app.config.site.clone()));
    }
    members
}

async fn ask(app: &App, node: NodeId, site: SiteId) -> (AskedGateway, Vec<Problem>) {
    let response = if node == app.config.node { Ok(find_own(app).await) } else { call(app, node, &GetOwnProblems).await };
    let answer = match &response {
        Ok(_) => Answer::Listed,
        Err(RpcError::Rejected(_) | RpcError::Failed(_)) => Answer::Refused,
        Err(RpcError::Unreachable | RpcError::Timeout) => Answer::Silent,
    };
    (AskedGateway { node, site, answer }, response.unwrap_or_default())
}

async fn call<R: Request>(app: &App, node: NodeId, request: &R) -> Result<R::Response, RpcError> {
    let mesh = app.members.mesh.upgrade().ok_or(RpcError::Unreachable)?;
    rpc::send(request, |method, body| mesh.call(node, method, body, RESPONSE_TIMEOUT)).await
}

async fn find_own(app: &App) -> Vec<Problem> {
    let app = app.clone();
    run_blocking(move || {
        let mut found = Vec::new();
        for source in SOURCES {
            if let Find::AtEachGateway(find) = source.find {
                found.extend(find(&app).into_iter().map(|problem| Problem { found_by: Some(app.config.node), ..problem }));
            }
        }
        describe(&app, found)
    })
    .await
}

fn find_in_mesh(survey: &Survey) -> Vec<Problem> {
    let mut found = Vec::new();
    for source in SOURCES {
        if let Find::InMesh(find) = source.find {
            found.extend(find(survey));
        }
    }
    describe(&survey.app, found)
}

/// Adds the title of the building, and the English texts for readers that do not know the kind.
fn describe(app: &App, mut problems: Vec<Problem>) -> Vec<Problem> {
    for problem in &mut problems {
        if let Some(site) = &problem.site {
            problem.values.insert("place".into(), app.group.state().read().site_title(site.as_str()).to_owned());
        }
        for text in problem.values.values_mut() {
            if let Some(as_entered) = unmark(text) {
                *text = as_entered;
            }
        }
        (problem.text, problem.next_step) = (app.write_problem)("en", problem);
    }
    problems
}

/// An empty list would say that all is well, so a source that panics must not yield one.
async fn run_blocking(find: impl FnOnce() -> Vec<Problem> + Send + 'static) -> Vec<Problem> {
    match blocking::spawn(find).await.map_err(tokio::task::JoinError::try_into_panic) {
        Ok(problems) => problems,
        Err(Ok(panic)) => std::panic::resume_unwind(panic),
        // The gateway is shutting down.
        Err(Err(_)) => std::future::pending().await,
    }
}
