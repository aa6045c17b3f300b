//! `spalla/effects`: what the gateways do for a flow besides running its tasks.

pub const KEY: &str = "spalla/effects";
pub const ALARM: &str = "alarm";
pub const EVACUATION: &str = "evacuation";
/// Also the only choice of the approvals that this effect is about.
pub const ALL_CLEAR: &str = "all-clear";
/// The values of the key.
pub const NAMES: [&str; 3] = [ALARM, EVACUATION, ALL_CLEAR];

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Effects {
    /// The operators get its approvals if no one has their role, and a repeated start of its singleton is counted on them.
    pub alarm: bool,
    /// The buildings in `$context.buildings` keep their doors released until `$context.allClear` is set.
    pub evacuation: bool,
    /// An approval whose only choice is `all-clear` needs no more votes than there are people who can give them.
    pub all_clear: bool,
    /// The building is locked down while an instance runs. The key has no such value: a flow calls `access.lockdown` for that.
    pub lockdown: bool,
    /// The flow has the key. Without it, its effects follow from its words.
    pub is_stated: bool,
}

impl Effects {
    pub(super) fn stated(names: &[&str]) -> Self {
        Self {
            alarm: names.contains(&ALARM),
            evacuation: names.contains(&EVACUATION),
            all_clear: names.contains(&ALL_CLEAR),
            lockdown: false,
            is_stated: true,
        }
    }
}
