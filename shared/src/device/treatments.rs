//! Which meanings a code can have at a device of a profile.

use super::codes::{EXIT, NOTHING};
use super::event_admission::{ADMITTED, EXIT_REQUESTED, PRESENTED, check_event};
use super::profile::Profile;

impl Profile {
    /// Whether a code with this meaning has an effect on a device of this profile.
    pub fn understands(&self, name: &str) -> bool {
        self.declares_event(name) || self.has_property(name) || (name == EXIT && self.declares_event(ADMITTED))
    }

    /// What a code can be treated as. A bare code never opens a door, and never stands in for the reading of a level.
    pub fn treatments(&self, opens_door: bool) -> Vec<&str> {
        let events = self.capabilities.iter().flat_map(|capability| capability.events.keys()).map(|name| &**name);
        let is_offered = |name: &&str| {
            ![PRESENTED, EXIT_REQUESTED, EXIT, NOTHING].contains(name)
                && !self.is_level(name)
                && check_event(self, opens_door, name).is_ok()
        };
        let mut all: Vec<&str> = events.filter(is_offered).collect();
        if all.contains(&ADMITTED) {
            all.push(EXIT);
        }
        all.push(NOTHING);
        all
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_code_can_be_treated_as_a_request_to_open() {
        let events = r#"{"presented": {}, "exit-requested": {}, "passed": {}, "admitted": {}, "tampered": {}}"#;
        let text = format!(r#"{{"name": "it", "version": 1, "capabilities": [{{"id": "it", "type": "reader", "events": {events}}}]}}"#);
        let profile: Profile = serde_json::from_str(&text).unwrap();
        assert_eq!(profile.treatments(false), ["admitted", "tampered", "exit", "nothing"]);
        assert_eq!(profile.treatments(true), ["admitted", "passed", "tampered", "exit", "nothing"]);
    }
}
