//! OSDP: the gateway is the controller of readers and door modules. Nothing is accepted or switched outside a Secure Channel.
//!
//! ```text
//! peripheral: one address; keys, polling, commands -> channel: handshake, sequence numbers, MACs -> line
//!     `-> member: one declared reader or door      <- messages: what is sent and received
//! ```

mod channel;
mod keypad;
mod member;
mod messages;
mod peripheral;
mod pulse;

pub(crate) use peripheral::Peripheral;

use messages::Reply;
use spalla_shared::value::Value;

/// The key of a reader in install mode. The standard publishes it.
pub const DEFAULT_KEY: [u8; 16] = ::osdp::secure::SCBK_D;

pub(crate) fn read_sample(reply: &[u8]) -> Option<Value> {
    let (code, data) = reply.split_first()?;
    let (name, value) = match Reply::read(*code, data) {
        Reply::Ack => ("ack", Value::Bool(true)),
        Reply::Refused(error) => ("refused", Value::Int(error.into())),
        Reply::Card { data, .. } => ("card", data),
        Reply::Keys { keys, .. } => ("keys", Value::from(hex::encode(keys))),
        Reply::Tamper(is_open) => ("tamper", Value::Bool(is_open)),
        Reply::Inputs(states) => ("inputs", Value::from(hex::encode(states))),
        Reply::Outputs(states) => ("outputs", Value::from(hex::encode(states))),
        Reply::Readers(states) => ("readers", Value::from(hex::encode(states))),
        Reply::Other(_) => return None,
    };
    Some(Value::object([(name, value)]))
}

/// For fuzzing: reads the bytes as received from a line, and as the content of a reply.
pub fn read_anything(bytes: &[u8]) {
    let Some((first, rest)) = bytes.split_first() else { return };
    if let Some(frame) = channel::find_reply(rest, first & 0x7f, first & 3) {
        assert!(rest.windows(frame.len()).any(|part| part == frame));
    }
    messages::Capabilities::read(rest);
    if let messages::Reply::Keys { keys, .. } = messages::Reply::read(*first, rest) {
        let (mut keypad, now) = (keypad::Keypad::default(), tokio::time::Instant::now());
        assert!(keys.into_iter().filter_map(|key| keypad.press(key, now)).all(|pin| pin.parse::<u64>().is_ok()));
    }
}
