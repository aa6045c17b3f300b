//! The roles of a person as check boxes: one for each role, and one for each building to which it can be limited.

use crate::ApiRefusal;
use crate::client::Client;
use serde::Serialize;
use spalla_api::PageQuery;
use spalla_api::people::list::ListHeldRoles;
use spalla_api::people::sessions::{ListRoles, RoleRow};
use spalla_shared::diagram::sentence_case;
use spalla_shared::verb::Verb;

/// The declared and the default roles.
pub async fn declared(client: &Client) -> Result<Vec<RoleRow>, ApiRefusal> {
    Ok(client.all(|after| ListRoles { query: PageQuery { limit: None, after } }).await?.data)
}

/// The roles that somebody has, also as `guard@hq`.
pub async fn held(client: &Client) -> Result<Vec<String>, ApiRefusal> {
    let held = client.all(|after| ListHeldRoles { query: PageQuery { limit: None, after } }).await?;
    Ok(held.data.into_iter().map(|role| role.name).collect())
}

/// The declared and the default roles, then those that only assign work items.
pub async fn known(client: &Client) -> Result<Vec<RoleRow>, ApiRefusal> {
    let mut roles = declared(client).await?;
    for held in held(client).await? {
        let name = held.rsplit_once('@').map_or(&*held, |(role, _)| role);
        if roles.iter().all(|role| role.name != name && role.name != held) {
            roles.push(RoleRow { name: name.into(), title: sentence_case(name), allows: vec![Verb::Approve], sites: Vec::new() });
        }
    }
    Ok(roles)
}

#[derive(Debug, Default, Serialize)]
pub struct Boxes {
    roles: Vec<RoleBox>,
    /// What no box stands for, as text.
    others: String,
}

#[derive(Debug, Serialize)]
struct RoleBox {
    role: RoleRow,
    is_ticked: bool,
    /// Empty: all buildings.
    limited_to: Vec<String>,
}

/// `own`: the roles of the person. `sites`: the buildings that the form offers.
pub fn boxes(known: Vec<RoleRow>, own: &[&str], sites: &[&str]) -> Boxes {
    let mut others = own.to_vec();
    let mut take = |name: &str| others.iter().position(|own| *own == name).map(|at| others.remove(at)).is_some();
    let mut roles = Vec::new();
    for role in known {
        let is_everywhere = take(&role.name);
        let offered = sites.iter().filter(|_| !is_everywhere && role.sites.is_empty());
        let limited_to: Vec<String> =
            offered.filter(|site| take(&format!("{}@{site}", role.name))).map(|site| (*site).to_owned()).collect();
        roles.push(RoleBox { is_ticked: is_everywhere || !limited_to.is_empty(), role, limited_to });
    }
    Boxes { roles, others: others.join(", ") }
}

/// The roles that the boxes `role` and `limit` of a form stand for. A limit without its role gives nothing.
pub fn ticked(fields: &[(String, String)]) -> Vec<String> {
    let all = |name: &'static str| fields.iter().filter(move |(field, _)| field == name).map(|(_, value)| value.clone());
    let with_limits = |role: String| {
        let limited: Vec<String> = all("limit").filter(|limit| limit.rsplit_once('@').is_some_and(|(own, _)| own == role)).collect();
        if limited.is_empty() { vec![role] } else { limited }
    };
    all("role").flat_map(with_limits).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_role_is_lost_or_widened_on_its_way_through_the_form() {
        let role = |name: &str| RoleRow { name: name.into(), title: String::new(), allows: Vec::new(), sites: Vec::new() };
        let own = ["guard@hq", "host", "host@hq", "auditor@annex"];
        let shown = boxes(["auditor", "guard", "host"].map(role).to_vec(), &own, &["hq", "plant"]);
        let ticks: Vec<_> = shown.roles.iter().map(|one| (one.is_ticked, one.limited_to.join(" "))).collect();
        assert_eq!(ticks, [(false, String::new()), (true, "hq".into()), (true, String::new())]);
        assert_eq!(shown.others, "host@hq, auditor@annex");
        let sent = [("role", "guard"), ("limit", "guard@hq"), ("role", "host"), ("limit", "auditor@plant")];
        assert_eq!(ticked(&sent.map(|(name, value)| (name.to_owned(), value.to_owned()))), ["guard@hq", "host"]);
    }
}
