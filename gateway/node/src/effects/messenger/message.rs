//! Who gets a message, and what it says on each channel.

use crate::auth::GatewayKey;
use crate::effects::channels::{Contact, PHONE};
use lettre::Address;
use spalla_api::letters::Letters;
use spalla_engine::State;
use spalla_engine::state::muster::NotReached;
use spalla_engine::state::reach::Reach;
use spalla_engine::state::visit::Visit;
use spalla_shared::id::PersonId;
use spalla_shared::outside_text::as_entered;
use spalla_systems::mail::{Letter, address_of};
use std::sync::Arc;

pub use crate::effects::channels::{Answer, Note};

const EMAIL: &str = "email";
/// The key of the contact data with which a directory can give a person's language, such as `de`.
const LANGUAGE: &str = "language";

#[derive(Clone)]
pub struct Recipient {
    /// As on a roll call, or an address or phone number itself.
    pub person: PersonId,
    pub address: Result<Address, NotReached>,
    pub contact: Contact,
    pub reach: Arc<Reach>,
    /// They have no login.
    pub is_outsider: bool,
}

impl Recipient {
    /// One of the staff, a guest, or both. Whoever has left gets nothing.
    pub fn of(mesh: &State, person: &str, visit: Option<&Visit>) -> Self {
        if mesh.is_deactivated(person) {
            return Self { address: Err(NotReached::Inactive), ..Self::outsider(person, None, None) };
        }
        let declared = mesh.person(person);
        let mut recipient = Self {
            person: person.into(),
            address: address_of(mesh, person).ok_or(NotReached::NoAddress),
            contact: declared.map(|person| person.contact.clone()).unwrap_or_default(),
            reach: mesh.account_of(person).and_then(|account| account.reach.clone()).unwrap_or_default(),
            is_outsider: declared.is_none(),
        };
        if let (Some(_), Ok(address)) = (declared, &recipient.address) {
            recipient.contact.insert(EMAIL.into(), address.to_string().into());
        }
        if let Some(visit) = visit {
            let guest = Self::outsider(person, visit.visitor.email.as_deref(), visit.visitor.phone.as_deref());
            recipient.address = guest.address.or(recipient.address);
            recipient.contact.extend(guest.contact);
        }
        recipient
    }

    /// Somebody who is known only by what a visitor or a flow has entered.
    pub fn outsider(name: &str, email: Option<&str>, phone: Option<&str>) -> Self {
        Self {
            person: name.into(),
            address: email.and_then(|email| as_entered(email).parse().ok()).ok_or(NotReached::NoAddress),
            contact: phone.into_iter().map(|phone| (PHONE.into(), as_entered(phone).into())).collect(),
            reach: Arc::default(),
            is_outsider: true,
        }
    }

    /// Their own language if it is known, or else `default`.
    pub fn language<'a>(&'a self, default: &'a str) -> &'a str {
        let known = self.reach.language.as_deref().or_else(|| self.contact.get(LANGUAGE)?.get(..2));
        known.unwrap_or(default)
    }
}

/// What a gateway needs to write messages and their links.
#[derive(Clone)]
pub struct Writer {
    pub letters: Letters,
    pub signing_key: GatewayKey,
    /// Names the organisation until the mesh has a title for it.
    pub organisation: String,
    /// The address of the web interface.
    pub public_url: String,
}

/// What a message says. It is written for a recipient only when a channel needs it.
pub trait Content: Sync {
    /// For push, chat and text.
    fn note(&self, recipient: &Recipient) -> Note;

    fn post(&self, recipient: &Recipient) -> Post;

    /// Asked before a [`Post::Repeated`] is tried again.
    fn is_current(&self) -> bool {
        true
    }
}

/// A mail, and what happens if the server does not accept it for now.
pub enum Post {
    /// Recipients with the same `Arc` get it in common envelopes, which is much faster. It is repeated, and queued if it is deferred.
    Shared(Arc<Letter>),
    /// It waits in the queue of the gateway.
    Queued(Letter),
    /// It is tried again until the deadline.
    Repeated(Letter),
    /// It fails, because somebody waits for the outcome.
    Once(Letter),
}

/// The same words for everybody.
pub struct Uniform {
    note: Note,
    letter: Arc<Letter>,
}

impl Uniform {
    pub fn new(note: Note) -> Self {
        let letter = Arc::new(Letter { subject: note.title.clone(), text: note.text_with_link(), ..Letter::default() });
        Self { note, letter }
    }
}

impl Content for Uniform {
    fn note(&self, _: &Recipient) -> Note {
        self.note.clone()
    }

    fn post(&self, _: &Recipient) -> Post {
        Post::Shared(self.letter.clone())
    }
}
