//! Every code that another party documents has a meaning in the library, or is ignored by name. `catalogues.txt` has the codes.

use crate::{connector, connectors, profile};
use spalla_shared::device::codes::Meaning;
use std::collections::BTreeMap;

/// By the name of a profile or connector: each code, with the events that its class stands for.
fn catalogues() -> BTreeMap<&'static str, Vec<(String, &'static str)>> {
    let (mut all, mut names) = (BTreeMap::<_, Vec<_>>::new(), "");
    for line in include_str!("catalogues.txt").lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
        if let Some(heading) = line.strip_prefix("== ") {
            names = heading;
            continue;
        }
        let (events, codes) = line.split_once(": ").unwrap_or_else(|| panic!("{line}"));
        for name in names.split(' ') {
            all.entry(name).or_default().extend(codes.split(' ').flat_map(expand).map(|code| (code, events)));
        }
    }
    all
}

/// `5/3..5` is `5/3`, `5/4` and `5/5`. `_` is a blank, and `\_` an underscore.
fn expand(word: &str) -> Vec<String> {
    let Some((first, last)) = word.split_once("..") else { return vec![word.replace('_', " ").replace("\\ ", "_")] };
    let beginning = first.trim_end_matches(|letter: char| letter.is_ascii_digit());
    let (first, last): (u32, u32) = (first[beginning.len()..].parse().unwrap(), last.parse().unwrap());
    (first..=last).map(|number| format!("{beginning}{number}")).collect()
}

#[test]
fn every_code_of_every_catalogue_is_mapped_or_ignored_by_name() {
    let mut wrong = Vec::new();
    for (name, codes) in catalogues() {
        let doors = connector(name).and_then(|connector| connector.doors.clone());
        let profile = profile(doors.as_ref().map_or(name, |doors| &*doors.door_profile)).unwrap_or_else(|| panic!("{name}"));
        let meaning = |code: &str| -> Meaning {
            doors.as_ref().map_or_else(|| profile.driver.as_ref().unwrap().meaning(code), |doors| doors.meaning(code))
        };
        for (code, expected) in codes {
            let Meaning { names, is_known } = meaning(&code);
            // A panel passes whatever else it reports to flows.
            let found: Vec<&str> = names.iter().map(|name| &**name).filter(|name| *name != "reported").collect();
            let found = if found.is_empty() { "-".to_owned() } else { found.join(" ") };
            if !is_known || found != expected || !names.iter().all(|name| profile.understands(name)) {
                wrong.push(format!("{name} {code}: {found} instead of {expected}, known: {is_known}"));
            }
        }
        assert!(!meaning("77777").is_known, "{name} takes any code for known");
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn every_access_system_has_a_catalogue() {
    let catalogues = catalogues();
    for connector in connectors().filter(|connector| connector.doors.is_some()) {
        assert!(catalogues.contains_key(&*connector.name), "{}", connector.name);
    }
}
