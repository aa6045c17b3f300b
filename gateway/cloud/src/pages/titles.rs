//! The names of buildings and meshes for people. Events, lockdowns and reports have only their ids.

use crate::endpoints::buildings::{BuildingQuery, BuildingStatus, ListBuildings};
use spalla_shared::diagram::sentence_case;
use spalla_ui::PageError;
use spalla_ui::client::Client;
use std::collections::BTreeMap;

/// The most that the API returns at once.
const PAGE_LEN: usize = 1_000;

/// All that the person may see.
pub async fn buildings(client: &Client) -> Result<Vec<BuildingStatus>, PageError> {
    let (mut all, mut after) = (Vec::new(), Some(0));
    while after.is_some() {
        let page = client.call(ListBuildings { query: BuildingQuery { after, limit: Some(PAGE_LEN), ..BuildingQuery::default() } }).await?;
        all.extend(page.data);
        after = page.next;
    }
    Ok(all)
}

/// By `organisation/mesh/site`, `organisation/mesh` and `organisation`, for those that have a title.
pub fn by_id(buildings: &[BuildingStatus]) -> BTreeMap<String, String> {
    let (mut titles, mut meshes) = (BTreeMap::new(), BTreeMap::new());
    for BuildingStatus { organisation, mesh, site, title, organisation_title, .. } in buildings {
        if !title.is_empty() {
            titles.insert(format!("{organisation}/{mesh}/{site}"), title.clone());
        }
        let of_mesh = meshes.entry((organisation.as_str(), mesh.as_str())).or_insert("");
        if !organisation_title.is_empty() {
            *of_mesh = organisation_title.as_str();
        }
    }
    titles.extend(of_organisations(&meshes));
    meshes.retain(|_, title| !title.is_empty());
    titles.extend(of_meshes(&meshes));
    titles
}

/// Only a title that all its meshes share. That of one mesh would hide that a lockdown or a role covers the others too.
fn of_organisations(meshes: &BTreeMap<(&str, &str), &str>) -> Vec<(String, String)> {
    let mut shared = BTreeMap::new();
    for (&(organisation, _), &title) in meshes {
        if *shared.entry(organisation).or_insert(title) != title {
            shared.insert(organisation, "");
        }
    }
    shared.into_iter().filter(|(_, title)| !title.is_empty()).map(|(organisation, title)| (organisation.into(), title.into())).collect()
}

/// Meshes with the same title also show their names.
fn of_meshes(meshes: &BTreeMap<(&str, &str), &str>) -> Vec<(String, String)> {
    let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
    for title in meshes.values() {
        *counts.entry(*title).or_default() += 1;
    }
    let titles = meshes.iter().map(|(&(organisation, mesh), &title)| {
        let shown = if counts[title] > 1 { format!("{title} ({})", sentence_case(mesh)) } else { title.to_owned() };
        (format!("{organisation}/{mesh}"), shown)
    });
    titles.collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_organisation_is_not_named_after_some_of_its_meshes() {
        for (titles, expected) in [(["A", "A", "A"], Some("A")), (["A", "B", "A"], None), (["", "A", "A"], None), (["A", "A", ""], None)] {
            let meshes = [("acme", "east"), ("acme", "north"), ("acme", "south")].into_iter().zip(titles).collect();
            assert_eq!(of_organisations(&meshes).first().map(|(_, title)| title.as_str()), expected, "{titles:?}");
        }
    }

    #[test]
    fn a_mesh_shows_its_name_only_if_its_title_is_ambiguous() {
        let meshes = BTreeMap::from([(("acme", "north"), "Acme"), (("acme", "south"), "Acme"), (("birch", "campus"), "Birch")]);
        assert_eq!(of_meshes(&meshes).into_iter().map(|(_, title)| title).collect::<Vec<_>>(), ["Acme (North)", "Acme (South)", "Birch"]);
    }
}
