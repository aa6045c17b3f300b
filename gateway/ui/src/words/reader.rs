//! What the variables of a page say about its reader.

use minijinja::{State, Value};

pub fn language(state: &State) -> String {
    state.lookup("language").map(|language| language.to_string()).unwrap_or_default()
}

/// The name of a building for people. `sites`: as in the answer of `/api/v1/whoami`.
pub fn site_name(id: &str, sites: Value) -> String {
    let text = |site: &Value, key: &str| site.get_attr(key).ok().and_then(|text| text.as_str().map(str::to_owned));
    let mut titles = sites.try_iter().into_iter().flatten().filter(|site| text(site, "name").as_deref() == Some(id));
    titles.find_map(|site| text(&site, "title")).filter(|title| !title.is_empty()).unwrap_or_else(|| id.to_owned())
}
