//! How the caller gets messages: their channels, their devices for push messages, and a test. Only for people, and only for themselves.

use super::sessions::IdentityChanged;
use crate::Access::LoggedIn;
use crate::{Data, Time, endpoints};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

endpoints! {
    /// The channels of the caller, and their devices for push messages.
    ShowOwnChannels {
        route: GET "/api/v1/messages",
        response: Data<OwnChannels>,
        access: LoggedIn,
    }

    /// Sets the channels that the caller gets messages on. An emergency uses all of them anyway.
    ChooseChannels {
        route: PUT "/api/v1/messages",
        body: ChannelChoice,
        response: Data<IdentityChanged>,
        access: LoggedIn,
    }

    /// Sends a test message on each channel that can reach the caller. Returns when all have answered, after 20 seconds at most.
    TestOwnChannels {
        route: POST "/api/v1/messages/test",
        response: Data<Vec<ChannelResult>>,
        errors: { 429: "The caller has sent ten tests within an hour" },
        access: LoggedIn,
    }

    /// The `applicationServerKey` for `PushManager.subscribe`. It is the same at all gateways, and is created if the mesh has none.
    StartPushSubscription {
        route: POST "/api/v1/messages/push-key",
        response: Data<PushKey>,
        access: LoggedIn,
    }

    /// Adds a browser that gets push messages for the caller. If it did so for somebody else, that ends.
    AddPushDevice {
        route: POST "/api/v1/messages/devices",
        body: NewPushDevice,
        response: Data<PushDeviceRow>,
        access: LoggedIn,
    }

    /// Removes a device of the caller. One that is gone already is no error.
    RemovePushDevice {
        route: DELETE "/api/v1/messages/devices/{id}",
        path: { id: String },
        response: Data<IdentityChanged>,
        access: LoggedIn,
    }
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct OwnChannels {
    pub channels: Vec<ChannelRow>,
    pub devices: Vec<PushDeviceRow>,
    /// Null: messages have the language of their building.
    pub language: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ChannelRow {
    /// push, chat, text or mail
    pub channel: String,
    pub is_chosen: bool,
    /// The organisation has set it up.
    pub is_offered: bool,
    /// It is offered, and the caller has an address or a device for it.
    pub is_usable: bool,
    /// The phone number or the e-mail address.
    pub address: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct PushDeviceRow {
    pub id: String,
    pub name: String,
    pub created_at: Time,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ChannelChoice {
    /// Any of push, chat, text and mail.
    pub channels: Vec<String>,
    /// Of the messages, such as `de`. Without it, the language stays.
    #[serde(default)]
    pub language: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ChannelResult {
    pub channel: String,
    /// Null: the service has accepted the message. Otherwise bad-number, unknown-recipient, service-refused, service-unavailable or
    /// service-silent.
    pub reason: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct PushKey {
    /// P-256, uncompressed, in base64url.
    pub key: String,
}

/// The first three fields are those of a `PushSubscription`.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewPushDevice {
    pub endpoint: String,
    pub p256dh: String,
    pub auth: String,
    /// For the list of devices, at most 60 characters.
    #[serde(default)]
    pub name: String,
    /// As in the choice of channels.
    #[serde(default)]
    pub language: Option<String>,
}
