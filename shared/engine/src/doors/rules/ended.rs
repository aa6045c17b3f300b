//! Warns of declared rules that have ended.

use super::view::View;
use crate::state::State;
use spalla_shared::id::{DeviceId, SiteId};
use spalla_shared::resource::Resource;
use std::collections::BTreeSet;

/// The rules among `resources` whose last day is over at each of their doors. One line each.
pub fn find_rules(state: &State, resources: &[Resource]) -> Vec<String> {
    let rules = resources.iter().filter_map(|resource| if let Resource::AccessRule(rule) = resource { Some(rule) } else { None });
    let limited: Vec<_> = rules.filter_map(|rule| Some((rule, rule.valid_until.as_ref()?))).collect();
    if limited.is_empty() {
        return Vec::new();
    }
    let view = View::now(state);
    let has_ended = |rule| {
        let sites: BTreeSet<SiteId> = view.doors(rule).into_iter().map(DeviceId::site).collect();
        !sites.is_empty() && sites.iter().all(|site| view.times(rule, site).is_none())
    };
    let ended = limited.into_iter().filter(|(rule, _)| has_ended(*rule));
    ended.map(|(rule, until)| format!("access-rule {}: it has ended on {until}; check `valid_until`, or delete it", rule.name)).collect()
}
