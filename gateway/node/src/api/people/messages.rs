//! How the caller gets messages: their channels, their devices for push messages, and a test.

use crate::api::{App, Routes, propose};
use crate::auth::Principal;
use crate::effects::channels::{PHONE, Reason};
use crate::effects::messenger::{Content, Delivery, Note, Post, Push, Recipient, Route};
use crate::effects::work_notice::language_at;
use parking_lot::Mutex;
use spalla_api::people::messages::{
    AddPushDevice, ChannelResult, ChannelRow, ChooseChannels, OwnChannels, PushDeviceRow, PushKey, RemovePushDevice, ShowOwnChannels,
    StartPushSubscription, TestOwnChannels,
};
use spalla_api::people::sessions::IdentityChanged;
use spalla_api::{ApiError, Data, ErrorCode};
use spalla_engine::Command;
use spalla_engine::command::{IdentityCommand, ReachChange};
use spalla_engine::state::reach::{Channel, PushDevice};
use spalla_shared::id::PersonId;
use spalla_systems::mail::{Letter, is_refusal};
use spalla_systems::web_push::Subscription;
use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

const NAME_LEN_MAX: usize = 60;
/// The person waits for the outcome.
const TEST_TIME_MAX: Duration = Duration::from_secs(20);
/// Tests of one person within the period, at one gateway. A text message costs money.
const TESTS_MAX: usize = 10;
const TEST_PERIOD: Duration = Duration::from_secs(3_600);

pub fn routes() -> Routes {
    Routes::default().serve(show).serve(choose).serve(test).serve(push_key).serve(add_device).serve(remove_device)
}

/// The tests of the last period, the oldest first.
#[derive(Default)]
pub struct RecentTests(Mutex<VecDeque<(Instant, PersonId)>>);

impl RecentTests {
    fn admit(&self, person: &PersonId) -> bool {
        let mut tests = self.0.lock();
        tests.retain(|(at, _)| at.elapsed() < TEST_PERIOD);
        let is_admitted = tests.iter().filter(|(_, other)| other == person).count() < TESTS_MAX;
        if is_admitted {
            tests.push_back((Instant::now(), person.clone()));
        }
        is_admitted
    }
}

async fn show(app: App, principal: Principal, _: ShowOwnChannels) -> Result<Data<OwnChannels>, ApiError> {
    let caller = Recipient::of(&app.group.state().read(), principal.require_person()?, None);
    let ways = app.messenger.ways(&app.group, Route::ALL);
    let row = |channel: Channel| ChannelRow {
        channel: channel.as_str().into(),
        is_chosen: caller.reach.has_chosen(channel),
        is_offered: ways.offers(channel),
        is_usable: ways.has(&caller, channel),
        address: match channel {
            Channel::Push => None,
            Channel::Text => caller.contact.get(PHONE).map(ToString::to_string),
            Channel::Chat | Channel::Mail => caller.address.as_ref().ok().map(ToString::to_string),
        },
    };
    let devices = caller.reach.devices.iter().map(device_row).collect();
    let language = caller.reach.language.as_deref().map(Into::into);
    Ok(Data { data: OwnChannels { channels: Channel::ALL.map(row).into(), devices, language } })
}

fn device_row(device: &PushDevice) -> PushDeviceRow {
    PushDeviceRow { id: device.id.to_string(), name: device.name.to_string(), created_at: device.created_at.into() }
}

async fn choose(app: App, principal: Principal, ChooseChannels { body }: ChooseChannels) -> Result<Data<IdentityChanged>, ApiError> {
    let channels: Option<BTreeSet<Channel>> = body.channels.iter().map(|name| Channel::parse(name)).collect();
    let channels = channels.ok_or_else(|| ApiError::invalid("invalid `channels`; use push, chat, text or mail"))?;
    change(&app, &principal, ReachChange::Choose { channels, language: language(body.language.as_deref())? }).await
}

fn language(code: Option<&str>) -> Result<Option<Arc<str>>, ApiError> {
    if code.is_some_and(|code| code.len() != 2 || !code.bytes().all(|letter| letter.is_ascii_lowercase())) {
        return Err(ApiError::invalid("invalid `language`; use two small letters, such as `de`"));
    }
    Ok(code.map(Into::into))
}

async fn change(app: &App, principal: &Principal, change: ReachChange) -> Result<Data<IdentityChanged>, ApiError> {
    let person = principal.require_person()?.clone();
    propose(app, Command::Identity(IdentityCommand::ChangeReach { person, change })).await?;
    Ok(Data { data: IdentityChanged {} })
}

fn push(app: &App) -> Result<&Push, ApiError> {
    app.messenger.push.as_ref().ok_or_else(|| ApiError::internal("this gateway sends no push messages"))
}

async fn push_key(app: App, principal: Principal, _: StartPushSubscription) -> Result<Data<PushKey>, ApiError> {
    principal.require_person()?;
    Ok(Data { data: PushKey { key: push(&app)?.keys_for_subscription().await?.public().into() } })
}

async fn add_device(app: App, principal: Principal, AddPushDevice { body }: AddPushDevice) -> Result<Data<PushDeviceRow>, ApiError> {
    let person = principal.require_person()?;
    let push = push(&app)?;
    let subscription = Subscription::parse(&body.endpoint, &body.p256dh, &body.auth).map_err(ApiError::invalid)?;
    push.client.check(&subscription).map_err(ApiError::invalid)?;
    if body.name.chars().count() > NAME_LEN_MAX || body.name.contains(char::is_control) {
        return Err(ApiError::invalid(format!("`name` must be one line of at most {NAME_LEN_MAX} characters")));
    }
    let language = language(body.language.as_deref())?;
    let sealed = push.keys_for_subscription().await?.seal(person, &subscription);
    let device = PushDevice {
        id: subscription.id().into(),
        name: body.name.trim().into(),
        sealed: sealed.ok_or_else(|| ApiError::internal("cannot encrypt the subscription"))?.into(),
        created_at: app.group.time_of_day().now,
    };
    let data = device_row(&device);
    change(&app, &principal, ReachChange::AddDevice { device, language }).await?;
    Ok(Data { data })
}

async fn remove_device(
    app: App,
    principal: Principal,
    RemovePushDevice { id }: RemovePushDevice,
) -> Result<Data<IdentityChanged>, ApiError> {
    change(&app, &principal, ReachChange::RemoveDevices { ids: vec![id.into()], by: principal.actor.clone() }).await
}

async fn test(app: App, principal: Principal, _: TestOwnChannels) -> Result<Data<Vec<ChannelResult>>, ApiError> {
    let person = principal.require_person()?;
    if !app.recent_tests.admit(person) {
        return Err(ApiError::new(
            ErrorCode::Busy,
            format!("nothing was sent: you have sent {TESTS_MAX} tests within an hour; try again later"),
        ));
    }
    let (caller, language) = {
        let mesh = app.group.state().read();
        (Recipient::of(&mesh, person, None), language_at(&mesh, Some(&app.config.site)))
    };
    let (title, text) = (app.writer.letters.test)(caller.language(&language));
    let link = Some(format!("{}/account", app.writer.public_url));
    let content = TestMessage(Note { title, text, link, topic: Some("test".into()), is_urgent: true, ..Note::default() });
    let key = format!("test.{:032x}", rand::random::<u128>());
    let ways = app.messenger.ways(&app.group, Route::ALL);
    let deliveries = ways.deliver(&key, &[caller], &content, Instant::now() + TEST_TIME_MAX).await;
    Ok(Data { data: deliveries.into_iter().flat_map(results).collect() })
}

struct TestMessage(Note);

impl Content for TestMessage {
    fn note(&self, _: &Recipient) -> Note {
        self.0.clone()
    }

    fn post(&self, _: &Recipient) -> Post {
        Post::Once(Letter { subject: self.0.title.clone(), text: self.0.text_with_link(), ..Letter::default() })
    }
}

/// Without the responses of the services, which are for whoever manages them.
fn results(Delivery { push, chat, text, mail }: Delivery) -> Vec<ChannelResult> {
    let [push, chat, text] = [push, chat, text].map(|sent| sent.map(|sent| sent.failure.map(|failure| failure.reason)));
    let mail =
        mail.map(|result| result.err().map(|not_sent| if is_refusal(&not_sent.problem) { Reason::Refused } else { Reason::Unavailable }));
    let result = |(channel, tried): (Channel, Option<Option<Reason>>)| {
        Some(ChannelResult { channel: channel.as_str().into(), reason: tried?.map(|reason| reason.as_str().into()) })
    };
    Channel::ALL.into_iter().zip([push, chat, text, mail]).filter_map(result).collect()
}
