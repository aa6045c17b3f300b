//! The switch for the building in the frame.
//!
//! Only its address decides which building a page is about, so a console that refreshes itself never changes its building, whatever is
//! chosen in another window. `building_choice` makes the choice last.

use crate::emergencies::emergency_list::list;
use crate::segment;
use serde::Serialize;
use serde_json::Value;

/// Set by `small-elements.js`.
pub const SITE_COOKIE: &str = "spalla_site";

/// The pages that have the switch, and what they show. `*` is any one segment.
const PAGES: [(&str, Shows); 14] = [
    ("/visits", Shows::OneOrAll),
    ("/visits/figures", Shows::OneOrAll),
    ("/doors", Shows::One),
    ("/alarms", Shows::One),
    ("/muster/*", Shows::OneInPath),
    ("/registers/*", Shows::OneOrAll),
    ("/registers/*/list", Shows::OneOrAll),
    ("/registers/*/figures", Shows::OneOrAll),
    ("/flows/library", Shows::One),
    ("/flows/settings/*/*", Shows::OneOrAll),
    ("/audit", Shows::OneOrAll),
    ("/reports", Shows::OneOrAll),
    ("/devices", Shows::OneOrAll),
    ("/setup/visitors", Shows::One),
];
/// Parameters that mean nothing in another building. The others, such as a search, stay.
const OF_ONE_VIEW: [&str; 10] = ["site", "after", "since", "alarm", "floor", "opening", "verify", "done", "shown", "not-started"];

#[derive(Clone, Copy, PartialEq)]
enum Shows {
    One,
    /// The last segment of the path names the building.
    OneInPath,
    OneOrAll,
}

#[derive(Serialize)]
pub struct BuildingSwitch {
    /// The building that the page is about. Empty: all.
    site: String,
    /// The address of the page for all buildings, if it can show them.
    all: Option<String>,
    choices: Vec<Choice>,
}

#[derive(Serialize)]
struct Choice {
    name: String,
    address: String,
}

impl BuildingSwitch {
    /// `None`: this page has no switch, or the reader has no choice. `values` are the variables of the page.
    pub fn new(me: &Value, address: &str, values: &Value) -> Option<Self> {
        let (path, query) = address.split_once('?').unwrap_or((address, ""));
        let (_, shows) = PAGES.into_iter().find(|(pattern, _)| has_shape(path, pattern))?;
        let mut names = buildings(me);
        if let Some(of_register) = values["register"]["sites"].as_array() {
            names.retain(|name| of_register.iter().any(|site| site.as_str() == Some(*name)));
        } else if !sees_buildings(me) {
            return None;
        }
        if names.len() < 2 {
            return None;
        }
        let is_kept = |pair: &&str| !pair.is_empty() && !OF_ONE_VIEW.contains(&pair.split('=').next().unwrap_or_default());
        let kept: Vec<&str> = query.split('&').filter(is_kept).collect();
        let address_of = |name: &str| match (shows, path.rsplit_once('/')) {
            (Shows::OneInPath, Some((parent, _))) => format!("{parent}/{}", segment(name)),
            _ => with_site(path, &kept, name),
        };
        let asked = form_urlencoded::parse(query.as_bytes()).find(|(name, _)| name == "site").map(|(_, site)| site.into_owned());
        let all = if kept.is_empty() { path.to_owned() } else { format!("{path}?{}", kept.join("&")) };
        Some(Self {
            site: values["site"].as_str().map(str::to_owned).or(asked).unwrap_or_default(),
            all: (shows == Shows::OneOrAll).then_some(all),
            choices: names.into_iter().map(|name| Choice { name: name.to_owned(), address: address_of(name) }).collect(),
        })
    }
}

pub fn with_site(path: &str, parameters: &[&str], site: &str) -> String {
    let site = format!("site={}", segment(site));
    let mut parameters: Vec<&str> = parameters.to_vec();
    parameters.push(&site);
    format!("{path}?{}", parameters.join("&"))
}

/// The names of the buildings that the reader may choose.
pub fn buildings(me: &Value) -> Vec<&str> {
    list(me, "sites").iter().filter(|site| site["is_off_limits"] != true).filter_map(|site| site["name"].as_str()).collect()
}

/// A host has only their own visitors, wherever they come.
pub fn sees_buildings(me: &Value) -> bool {
    list(me, "permissions").iter().any(|verb| matches!(verb.as_str(), Some("view" | "audit" | "devices" | "flows")))
}

fn has_shape(path: &str, pattern: &str) -> bool {
    let is_as_long = path.split('/').count() == pattern.split('/').count();
    is_as_long && path.split('/').zip(pattern.split('/')).all(|(given, wanted)| wanted == "*" || given == wanted)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn guard() -> Value {
        json!({ "permissions": ["view"], "sites": [{ "name": "hq" }, { "name": "plant" }, { "name": "lab", "is_off_limits": true }] })
    }

    #[test]
    fn another_building_keeps_the_search_and_drops_the_alarm() {
        let switch = BuildingSwitch::new(&guard(), "/doors?site=hq&alarm=7&search=gate", &json!({ "site": "hq" })).unwrap();
        let addresses: Vec<&str> = switch.choices.iter().map(|choice| choice.address.as_str()).collect();
        assert_eq!(addresses, ["/doors?search=gate&site=hq", "/doors?search=gate&site=plant"]);
        assert_eq!((switch.site.as_str(), switch.all), ("hq", None));
    }

    #[test]
    fn there_is_no_switch_without_a_choice() {
        let one = json!({ "permissions": ["view"], "sites": [{ "name": "hq" }] });
        assert!(BuildingSwitch::new(&one, "/doors", &json!({})).is_none());
        assert!(BuildingSwitch::new(&guard(), "/people", &json!({})).is_none());
        assert!(BuildingSwitch::new(&guard(), "/registers/lorries", &json!({ "register": { "sites": ["plant"] } })).is_none());
    }
}
