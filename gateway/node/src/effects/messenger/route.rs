//! Which channels a message takes to one person, and in which order.

use spalla_engine::state::reach::{Channel, Reach};
use std::collections::BTreeSet;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Route<'a> {
    /// Is tried before the person's choice: a channel, a connection, or a key of the contact data such as `phone`.
    pub via: Option<&'a str>,
    /// Used together with those that the person has chosen.
    added: &'static [Channel],
    /// Tried one after the other while no channel has accepted the message.
    fallback: &'static [Channel],
}

impl<'a> Route<'a> {
    /// For work that also waits on a page: it causes no costs that the person has not chosen.
    pub const ROUTINE: Self = Self { via: None, added: &[], fallback: &[Channel::Mail] };
    pub const USUAL: Self = Self { via: None, added: &[], fallback: &[Channel::Mail, Channel::Text] };
    /// For people who are rarely at a desk.
    pub const WITH_TEXT: Self = Self { via: None, added: &[Channel::Text], fallback: &[Channel::Mail] };
    /// For emergencies, and for alarms that no one has taken.
    pub const ALL: Self = Self { via: None, added: &Channel::ALL, fallback: &[] };

    pub fn via(self, via: Option<&'a str>) -> Self {
        Self { via, ..self }
    }

    pub fn is_urgent(self) -> bool {
        self.added == Channel::ALL
    }

    /// The channels of each attempt. `first`: what `via` means for this person. `has`: whether a channel can reach them.
    pub(super) fn stages(self, first: Option<Channel>, reach: &Reach, has: impl Fn(Channel) -> bool) -> Vec<BTreeSet<Channel>> {
        let chosen: Vec<Channel> = Channel::ALL.into_iter().filter(|one| reach.has_chosen(*one) || self.added.contains(one)).collect();
        let planned = [Vec::from_iter(first), chosen].into_iter().chain(self.fallback.iter().map(|channel| vec![*channel]));
        let mut unused: BTreeSet<Channel> = Channel::ALL.into_iter().filter(|channel| has(*channel)).collect();
        let stages = planned.map(|stage| stage.into_iter().filter(|channel| unused.remove(channel)).collect::<BTreeSet<_>>());
        stages.filter(|stage| !stage.is_empty()).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_message_takes_the_chosen_channels_and_then_each_fallback_once() {
        let channels = |text: &str| text.split(' ').filter_map(Channel::parse).collect::<BTreeSet<_>>();
        let all = "push chat text mail";
        for (route, via, chosen, has, expected) in [
            (Route::USUAL, None, None, all, "push chat mail, text"),
            (Route::USUAL, None, Some("push"), all, "push, mail, text"),
            (Route::USUAL, None, Some("push"), "chat text", "text"),
            (Route::USUAL, None, Some(""), all, "mail, text"),
            (Route::USUAL, Some(Channel::Text), None, "text mail", "text, mail"),
            (Route::ROUTINE, None, None, "text", ""),
            (Route::ROUTINE, None, Some("text"), all, "text, mail"),
            (Route::WITH_TEXT, None, Some("push"), all, "push text, mail"),
            (Route::ALL, None, Some(""), all, all),
            (Route::ALL, Some(Channel::Text), Some("mail"), all, "text, push chat mail"),
        ] {
            let reach = Reach { channels: chosen.map(channels), ..Reach::default() };
            let stages = route.stages(via, &reach, |channel| channels(has).contains(&channel));
            let words = |stage: &BTreeSet<Channel>| stage.iter().map(|channel| channel.as_str()).collect::<Vec<_>>().join(" ");
            assert_eq!(stages.iter().map(words).collect::<Vec<_>>().join(", "), expected, "{route:?} {via:?} {chosen:?} {has}");
        }
    }
}
