//! Encodes rows as CBOR with a checksum, so that a corrupted page is detected instead of being read as a different message.

use crate::hooks::Principal;
use crate::message::{Message, Qos};
use crate::packet::{SubscriptionOptions, Will};
use crate::store::{QueueRow, QueueState, SessionRow, WillRow, message_encoding};
use bytes::Bytes;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use spalla_shared::time::Timestamp;
use std::sync::Arc;

#[derive(Serialize, Deserialize)]
struct SessionFields {
    principal: String,
    client_id: String,
    expiry_s: u32,
    disconnected_at: Option<Timestamp>,
    subscriptions: Vec<(String, SubscriptionOptions)>,
}

#[derive(Serialize, Deserialize)]
struct QueueFields {
    qos: Qos,
    retain: bool,
    subscription_ids: Vec<u32>,
    share: Option<String>,
}

#[derive(Serialize, Deserialize)]
struct WillFields {
    principal: String,
    client_id: String,
    expiry_s: Option<u32>,
    delay_s: u32,
}

/// The encoded fields of a row, its message if it has one, and a checksum of both.
pub(super) struct Row {
    pub fields: Vec<u8>,
    pub message: Vec<u8>,
    pub checksum: u32,
}

impl Row {
    fn new(fields: &impl Serialize, message: Option<&Message>) -> Option<Self> {
        let mut bytes = Vec::new();
        ciborium::into_writer(fields, &mut bytes).ok()?;
        let encoded_message = match message {
            Some(message) => message_encoding::encode(message)?,
            None => Vec::new(),
        };
        let checksum = checksum(&bytes, &encoded_message);
        Some(Self { fields: bytes, message: encoded_message, checksum })
    }

    fn fields<T: DeserializeOwned>(&self) -> Option<T> {
        if checksum(&self.fields, &self.message) != self.checksum {
            return None;
        }
        ciborium::from_reader(&self.fields[..]).ok()
    }

    fn message(&self) -> Option<Message> {
        message_encoding::decode(&Bytes::copy_from_slice(&self.message))
    }
}

fn checksum(fields: &[u8], message: &[u8]) -> u32 {
    let mut hasher = crc32fast::Hasher::new();
    hasher.update(fields);
    hasher.update(message);
    hasher.finalize()
}

pub(super) fn encode_retained(message: &Message) -> Option<Row> {
    Row::new(&(), Some(message))
}

pub(super) fn decode_retained(row: &Row) -> Option<Message> {
    row.fields::<()>()?;
    row.message()
}

pub(super) fn encode_session(row: &SessionRow) -> Option<Row> {
    let fields = SessionFields {
        principal: row.principal.name.to_string(),
        client_id: row.principal.client_id.to_string(),
        expiry_s: row.expiry_s,
        disconnected_at: row.disconnected_at,
        subscriptions: row.subscriptions.clone(),
    };
    Row::new(&fields, None)
}

pub(super) fn decode_session(session: u64, row: &Row) -> Option<SessionRow> {
    let fields: SessionFields = row.fields()?;
    Some(SessionRow {
        session,
        principal: Principal { client_id: fields.client_id.into(), name: fields.principal.into() },
        expiry_s: fields.expiry_s,
        disconnected_at: fields.disconnected_at,
        subscriptions: fields.subscriptions,
    })
}

pub(super) fn encode_queued(row: &QueueRow) -> Option<Row> {
    let fields = QueueFields {
        qos: row.qos,
        retain: row.retain,
        subscription_ids: row.subscription_ids.to_vec(),
        share: row.share.as_deref().map(str::to_owned),
    };
    Row::new(&fields, Some(&row.message))
}

pub(super) fn decode_queued(session: u64, order: u64, packet_id: Option<u16>, state: u8, row: &Row) -> Option<QueueRow> {
    let fields: QueueFields = row.fields()?;
    let state = match state {
        0 => QueueState::Waiting,
        1 => QueueState::Sent,
        2 => QueueState::Released,
        _ => return None,
    };
    Some(QueueRow {
        session,
        order,
        packet_id,
        state,
        qos: fields.qos,
        retain: fields.retain,
        subscription_ids: fields.subscription_ids.into(),
        share: fields.share.map(Into::into),
        message: Arc::new(row.message()?),
    })
}

pub(super) fn encode_will(row: &WillRow) -> Option<Row> {
    let fields = WillFields {
        principal: row.principal.name.to_string(),
        client_id: row.principal.client_id.to_string(),
        expiry_s: row.will.expiry_s,
        delay_s: row.will.delay_s,
    };
    Row::new(&fields, Some(&row.will.message))
}

pub(super) fn decode_will(session: u64, row: &Row) -> Option<WillRow> {
    let fields: WillFields = row.fields()?;
    Some(WillRow {
        session,
        principal: Principal { client_id: fields.client_id.into(), name: fields.principal.into() },
        will: Will { message: row.message()?, expiry_s: fields.expiry_s, delay_s: fields.delay_s },
    })
}
