//! Gives a message the link with which its recipient answers a roll call: "I am safe" or "I need help".

use super::messenger::{Answer, Note, Recipient, Writer};
use crate::auth::safe_link::{SafeLink, address_hash};
use spalla_shared::id::SiteId;
use spalla_shared::time::Timestamp;

pub struct RollCallLinks<'a> {
    writer: &'a Writer,
    site: SiteId,
    sent_at: Timestamp,
}

impl<'a> RollCallLinks<'a> {
    /// `sent_at`: in the log of the site.
    pub fn new(writer: &'a Writer, site: &SiteId, sent_at: Timestamp) -> Self {
        Self { writer, site: site.clone(), sent_at }
    }

    /// Both answers lead to the same page, where a button gives them.
    pub fn add_to(&self, note: Note, recipient: &Recipient, language: &str) -> Note {
        let Some(link) = self.link(recipient) else { return note };
        let [question, safe, needs_help] = (self.writer.letters.roll_call)(language);
        Note {
            text: format!("{}\n{question}", note.text).trim_start().to_owned(),
            answers: [safe, needs_help].map(|title| Answer { title, url: link.clone() }).into(),
            link: Some(link),
            ..note
        }
    }

    /// `None` if its claims cannot be encoded.
    pub fn link(&self, recipient: &Recipient) -> Option<String> {
        let sent_to = recipient.address.as_ref().ok().map(address_hash);
        let link = SafeLink { site: self.site.clone(), person: recipient.person.clone(), sent_at: self.sent_at, sent_to };
        Some(format!("{}/safe/{}", self.writer.public_url, link.token(&self.writer.signing_key.current())?))
    }
}
