//! Warns of declarations that take a protection from a door or a reader by leaving out its key.

use crate::state::State;
use spalla_shared::resource::Resource;

/// What `resources` remove because they leave it out: a file may be older than what somebody has set on a page. One line each.
pub fn removed_keys(state: &State, resources: &[Resource]) -> Vec<String> {
    let removed = |resource: &Resource| match resource {
        Resource::Device(new) => state.devices.get(&new.id).map_or([false; 3], |known| {
            let old = &known.device;
            [
                old.requires_pin && !new.requires_pin,
                old.card_format.is_some() && new.card_format.is_none(),
                !old.demands.is_empty() && new.demands.is_empty(),
            ]
        }),
        Resource::Site(new) => {
            [false, new.card_format.is_none() && state.sites.get(&new.name).is_some_and(|old| old.card_format.is_some()), false]
        }
        _ => [false; 3],
    };
    let mut findings = Vec::new();
    for resource in resources {
        for (key, _) in ["requires_pin", "card_format", "demands"].into_iter().zip(removed(resource)).filter(|(_, is_removed)| *is_removed)
        {
            let (kind, name) = resource.kind_and_name();
            findings.push(format!("{kind} {name}: this declaration removes `{key}`; if that is not intended, add the key to it"));
        }
    }
    findings
}
