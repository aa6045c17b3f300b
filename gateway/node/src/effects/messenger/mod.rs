//! Delivers a message to people by their channels. Every message to a person takes this way; the callers decide who gets what.
//!
//! ```text
//! route -> stage 1: push | chat | text | mail at once, each in the order of the recipients
//!       -> stage 2, 3: the fallback, for those whom no channel has accepted it for
//! ```
//! A message counts as delivered when a service has confirmed that it has taken it. No channel reports that a person has read it.

mod message;
mod push;
mod route;

pub use message::{Answer, Content, Note, Post, Recipient, Uniform, Writer};
pub use push::Push;
pub use route::Route;

use super::channels::{Channels, MESSAGES_AT_ONCE, Sent};
use super::connection::Connections;
use super::mail_server::MailSettings;
use futures::StreamExt;
use lettre::Address;
use spalla_consensus::GroupRef;
use spalla_engine::state::muster::NotReached;
use spalla_engine::state::reach::Channel;
use spalla_shared::problem::Problem;
use spalla_systems::mail::{self, Letter, Mailer, NotSent};
use spalla_systems::secrets::SecretFolder;
use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// A chat that slows the gateway down must not hold back the fallback, or the outcome of the other channels.
const CHAT_TIME_MAX: Duration = Duration::from_secs(60);

/// Cheap to clone.
#[derive(Clone, spalla_shared::SendSync)]
pub struct Messenger {
    pub connections: Connections,
    /// `None`: no mail is sent.
    pub mail: Option<MailSettings>,
    pub secrets: SecretFolder,
    /// `None`: no push messages are sent.
    pub push: Option<Push>,
}

/// The channels that this gateway has now.
pub struct Ways<'a> {
    pub mailer: Option<Mailer>,
    push: Option<&'a Push>,
    chats: Channels<'a>,
    texts: Channels<'a>,
    /// Only the connections that the route names.
    named: Channels<'a>,
    route: Route<'a>,
}

/// What became of the message to one recipient. `None`: this channel was not tried.
#[derive(Default)]
pub struct Delivery {
    pub push: Option<Sent>,
    pub chat: Option<Sent>,
    pub text: Option<Sent>,
    pub mail: Option<Result<(), NotSent>>,
}

/// One message on its way.
struct Mailing<'a> {
    /// The same when the message is sent again.
    key: &'a str,
    recipients: &'a [Recipient],
    content: &'a dyn Content,
}

impl Messenger {
    /// `None`: there is no mail server.
    pub fn mailer(&self) -> Option<Mailer> {
        self.mail.as_ref()?.mailer(&self.secrets)
    }

    /// `mesh`: the mesh group. Only this gateway's replica is read, so it works in a building that is cut off.
    pub fn ways<'a>(&'a self, mesh: &GroupRef, route: Route<'a>) -> Ways<'a> {
        let all = Channels::of(&self.connections, &mesh.state().read());
        let named = all.clone().named(route.via.unwrap_or_default());
        let (chats, texts) = all.split_chats();
        Ways { mailer: self.mailer(), push: self.push.as_ref(), chats, texts, named, route }
    }
}

impl Ways<'_> {
    /// Whether the gateway has the channel, and the recipient an address for it.
    pub fn has(&self, recipient: &Recipient, channel: Channel) -> bool {
        match channel {
            Channel::Push => self.push.is_some() && !recipient.reach.devices.is_empty(),
            Channel::Chat => self.chats.reach(&recipient.contact),
            Channel::Text => self.texts.reach(&recipient.contact),
            Channel::Mail => self.mailer.is_some() && recipient.address.is_ok(),
        }
    }

    /// Whether somebody has set the channel up. Push needs no set-up.
    pub fn offers(&self, channel: Channel) -> bool {
        match channel {
            Channel::Push => self.push.is_some(),
            Channel::Chat => !self.chats.is_empty(),
            Channel::Text => !self.texts.is_empty(),
            Channel::Mail => self.mailer.is_some(),
        }
    }

    pub fn can_reach(&self, recipient: &Recipient) -> bool {
        !self.stages(recipient).is_empty()
    }

    /// Whether the message may go to the recipient by this channel.
    pub fn may_use(&self, recipient: &Recipient, channel: Channel) -> bool {
        self.stages(recipient).iter().any(|stage| stage.contains(&channel))
    }

    /// Returns one delivery for each recipient, in their order. That is also the order in which each channel serves them.
    pub async fn deliver(&self, key: &str, recipients: &[Recipient], content: &dyn Content, until: Instant) -> Vec<Delivery> {
        let mailing = Mailing { key, recipients, content };
        let stages: Vec<Vec<BTreeSet<Channel>>> = recipients.iter().map(|recipient| self.stages(recipient)).collect();
        let mut deliveries: Vec<Delivery> = recipients.iter().map(|_| Delivery::default()).collect();
        for stage in 0..stages.iter().map(Vec::len).max().unwrap_or(0) {
            let is_open = |index: &usize| stages[*index].len() > stage && !deliveries[*index].is_delivered();
            let open: Vec<usize> = (0..recipients.len()).filter(is_open).collect();
            let [push, chat, text, mail] = Channel::ALL
                .map(|channel| open.iter().copied().filter(|index| stages[*index][stage].contains(&channel)).collect::<Vec<_>>());
            // A service that hangs must leave time for the fallback.
            let now = Instant::now();
            let has_fallback = open.iter().any(|index| stages[*index].len() > stage + 1);
            let until = if has_fallback { now + until.saturating_duration_since(now) / 2 } else { until };
            let (pushes, chats, texts, mails) = tokio::join!(
                self.send_pushes(&mailing, &push, until),
                self.send_through(&self.chats, &mailing, &chat, until.min(now + CHAT_TIME_MAX)),
                self.send_through(&self.texts, &mailing, &text, until),
                self.send_mails(&mailing, &mail, until),
            );
            pushes.into_iter().for_each(|(index, sent)| deliveries[index].push = Some(sent));
            chats.into_iter().for_each(|(index, sent)| deliveries[index].chat = Some(sent));
            texts.into_iter().for_each(|(index, sent)| deliveries[index].text = Some(sent));
            mails.into_iter().for_each(|(index, sent)| deliveries[index].mail = Some(sent));
        }
        deliveries
    }

    fn stages(&self, recipient: &Recipient) -> Vec<BTreeSet<Channel>> {
        let first = self.route.via.and_then(|via| self.named.channel_to(&recipient.contact).or_else(|| Channel::parse(via)));
        self.route.stages(first, &recipient.reach, |channel| self.has(recipient, channel))
    }

    async fn send_pushes(&self, mailing: &Mailing<'_>, indexes: &[usize], until: Instant) -> Vec<(usize, Sent)> {
        let Some(push) = self.push else { return Vec::new() };
        if indexes.is_empty() {
            return Vec::new();
        }
        let recipients: Vec<&Recipient> = indexes.iter().map(|index| &mailing.recipients[*index]).collect();
        let sent = Box::pin(push.send_to_all(mailing.key, &recipients, mailing.content, until)).await;
        indexes.iter().copied().zip(sent).collect()
    }

    async fn send_through(&self, channels: &Channels<'_>, mailing: &Mailing<'_>, indexes: &[usize], until: Instant) -> Vec<(usize, Sent)> {
        // Of one kind, only the connection that the route names is used.
        let named = channels.clone().named(self.route.via.unwrap_or_default());
        let mut sends = Vec::new();
        for &index in indexes {
            let recipient = &mailing.recipients[index];
            let channels = if named.reach(&recipient.contact) { &named } else { channels };
            sends.push(async move {
                let key = format!("{}.{index}", mailing.key);
                let note = mailing.content.note(recipient);
                Some((index, Box::pin(channels.send(&key, &recipient.contact, &note, until)).await?))
            });
        }
        let sent: Vec<_> = futures::stream::iter(sends).buffer_unordered(MESSAGES_AT_ONCE).collect().await;
        sent.into_iter().flatten().collect()
    }

    async fn send_mails(&self, mailing: &Mailing<'_>, indexes: &[usize], until: Instant) -> Vec<(usize, Result<(), NotSent>)> {
        let Some(mailer) = &self.mailer else { return Vec::new() };
        let mut shared = Vec::<SharedLetter>::new();
        let mut own = Vec::new();
        for &index in indexes {
            let recipient = &mailing.recipients[index];
            let Ok(address) = recipient.address.clone() else { continue };
            match mailing.content.post(recipient) {
                Post::Shared(letter) => match shared.iter_mut().find(|known| Arc::ptr_eq(&known.letter, &letter)) {
                    Some(known) => known.recipients.push((index, address)),
                    None => shared.push(SharedLetter { letter, recipients: vec![(index, address)] }),
                },
                post => own.push(async move {
                    let id = format!("{}.{index}", mailing.key);
                    (index, Box::pin(send_own(mailer, &id, address, post, mailing.content, until)).await)
                }),
            }
        }
        let mut groups = Vec::new();
        for (number, letter) in shared.into_iter().enumerate() {
            let id = if number == 0 { mailing.key.to_owned() } else { format!("{}.all-{number}", mailing.key) };
            groups.push(letter.send(mailer, id, until));
        }
        let own = futures::stream::iter(own).buffer_unordered(MESSAGES_AT_ONCE).collect::<Vec<_>>();
        let (own, groups) = tokio::join!(own, futures::future::join_all(groups));
        own.into_iter().chain(groups.into_iter().flatten()).collect()
    }
}

async fn send_own(mailer: &Mailer, id: &str, to: Address, post: Post, content: &dyn Content, until: Instant) -> Result<(), NotSent> {
    match post {
        Post::Queued(letter) => mailer.send_or_queue(id, to, &letter, until).await.map(drop),
        Post::Repeated(letter) => Ok(mailer.send_letter(id, to, &letter, until, || content.is_current()).await.map(drop)?),
        Post::Once(letter) => Ok(mailer.send_once(id, to, &letter, until).await.map(drop)?),
        Post::Shared(letter) => Ok(mailer.send_once(id, to, &letter, until).await.map(drop)?),
    }
}

struct SharedLetter {
    letter: Arc<Letter>,
    recipients: Vec<(usize, Address)>,
}

impl SharedLetter {
    async fn send(self, mailer: &Mailer, id: String, until: Instant) -> Vec<(usize, Result<(), NotSent>)> {
        // Several people can have one address.
        let mut seen = BTreeSet::new();
        let addresses: Vec<Address> = self.recipients.iter().map(|(_, to)| to).filter(|to| seen.insert(*to)).cloned().collect();
        let failures: HashMap<Address, Problem> = mailer.send_to_all(&id, addresses, self.letter, until).await.into_iter().collect();
        let result = |to: &Address| failures.get(to).map_or(Ok(()), |problem| Err(problem.clone().into()));
        self.recipients.iter().map(|(index, to)| (*index, result(to))).collect()
    }
}

impl Delivery {
    pub fn is_delivered(&self) -> bool {
        self.via().is_some()
    }

    /// `mail`, `push`, or the connection that has accepted the message.
    pub fn via(&self) -> Option<&str> {
        let accepted = self.besides_mail().find(|sent| sent.failure.is_none()).map(|sent| &*sent.connection);
        if matches!(self.mail, Some(Ok(()))) { Some("mail") } else { accepted }
    }

    pub fn besides_mail(&self) -> impl Iterator<Item = &Sent> {
        [&self.text, &self.chat, &self.push].into_iter().flatten()
    }

    /// Why a channel has failed, for a flow.
    pub fn problem(&self) -> Option<Problem> {
        let of_mail = self.mail.as_ref().and_then(|result| result.as_ref().err()).map(|not_sent| not_sent.problem.clone());
        of_mail.or_else(|| self.besides_mail().find_map(Sent::problem))
    }

    /// `None`: it was delivered. The reason is that of e-mail, which is the fallback for everybody.
    pub fn not_reached(&self, recipient: &Recipient) -> Option<NotReached> {
        if self.is_delivered() {
            return None;
        }
        Some(match (&recipient.address, &self.mail) {
            (Err(reason), _) => *reason,
            (Ok(_), Some(Err(not_sent))) if mail::is_refusal(&not_sent.problem) => NotReached::Refused,
            (Ok(_), Some(_)) => NotReached::Unavailable,
            (Ok(_), None) => NotReached::NoMailServer,
        })
    }
}
