//! The old actions of the audit trail. Records keep the action that they were written with, because their hashes cover it.

pub(crate) const ACTIONS: &[(&str, &str)] = &[
    ("client.commanded", "device-command.sent"),
    ("crossing.refused", "relay.rejected"),
    ("denied.login", "login.denied"),
    ("denied.publish", "publish.denied"),
    ("denied.subscribe", "subscribe.denied"),
    ("gateway.forgotten", "gateway.removed"),
    ("instance.refused", "instance.start-rejected"),
    ("site.begun", "site.incarnation-started"),
    ("site.level", "site.caught-up"),
    ("site.lost", "site.unreachable"),
];

/// The other names of the actions that `filter` selects, so that either name finds the records from before and after the upgrade.
pub fn aliases(filter: Option<&str>) -> Vec<String> {
    let selects =
        |action: &str| filter.and_then(|filter| action.strip_prefix(filter)).is_some_and(|rest| rest.is_empty() || rest.starts_with('.'));
    // `client` also has actions today, and commands to devices are not among them.
    let pairs = ACTIONS.iter().filter(|_| filter != Some("client")).flat_map(|&(old, new)| [(old, new), (new, old)]);
    pairs.filter(|(name, other)| selects(name) && !selects(other)).map(|(_, other)| other.to_owned()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_filter_selects_both_names() {
        for &(old, new) in ACTIONS {
            assert_eq!([aliases(Some(old)), aliases(Some(new))], [[new], [old]]);
        }
        assert_eq!(aliases(Some("denied")), ["login.denied", "publish.denied", "subscribe.denied"]);
        for filter in [None, Some(""), Some("den"), Some("site"), Some("client")] {
            assert!(aliases(filter).is_empty(), "{filter:?}");
        }
    }
}
