//! Reads the list of problems for a page.

use crate::client::Client;
use crate::error::ApiRefusal;
use spalla_api::mesh::problems::ListProblems;
use spalla_shared::health::{Problem, ProblemKind};
use spalla_shared::id::SiteId;
use spalla_shared::verb::Verb;

const NO_LIST: ProblemKind = ProblemKind::warning("no-list", Verb::Mesh, "/help/restart-gateways");

/// A control plane also shows gateways of older releases. They have no list, so none of their buildings is known to be well.
pub async fn read(client: &Client) -> Result<Vec<Problem>, ApiRefusal> {
    if let Some(list) = client.call_if_served(ListProblems {}).await? {
        return Ok(list.data);
    }
    let mut problems = Vec::new();
    for site in client.me().await?.sites.iter().filter(|site| !site.is_off_limits) {
        let title = site.title.as_deref().filter(|title| !title.is_empty()).unwrap_or(&site.name);
        problems.push(NO_LIST.at(&SiteId::new(&site.name)).with("place", title));
    }
    Ok(problems)
}
