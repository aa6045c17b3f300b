//! The Secure Channel to one peripheral. A [`Channel`] exists only after both sides have proved that they have the key.

use super::messages::{BUSY, Capabilities, Message, NAK, Reply, redacted};
use crate::bus::Line;
use ::osdp::packet::{Address, ControlByte, CtrlFlags, PacketBuilder, ParsedPacket, Scb, ScsType, Sqn};
use ::osdp::reply::CCrypt;
use ::osdp::secure::{Direction, SCBK_D, Secure, Session, seal, unseal};
use std::time::Duration;
use tokio::time::Instant;

/// Until a reply begins, by the standard.
const REPLY_DELAY_MAX: Duration = Duration::from_millis(200);
/// Bytes of a reply whose time on the wire is awaited in addition. A repetition waits for the longest one.
const REPLY_LEN: usize = 64;
const REPLY_LEN_MAX: usize = 320;
/// Sent before each frame, so that receivers synchronise.
const MARK: u8 = 0xff;
/// Between a reply and the next frame.
pub(super) const IDLE_CHARACTERS: usize = 2;
const SENDS_MAX: u32 = 4;
const BUSY_TIME_MAX: Duration = Duration::from_secs(8);

pub(super) struct Channel {
    address: u8,
    sequence: Sqn,
    session: Session<Secure>,
    /// Only this frame can be sent until it is answered. By its sequence number, the peripheral executes it at most once.
    pending: Option<Pending>,
    pub capabilities: Capabilities,
    /// Code and data of the reply that arrived last, without cards and keys, for a recording.
    pub reply: Vec<u8>,
}

struct Pending {
    frame: Vec<u8>,
    code: u8,
    since: Instant,
    timeouts: u32,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Refusal {
    Silent,
    NoSecureChannel,
    WrongKey,
}

pub(super) enum Exchange {
    /// With the code of the command, and when it was first sent.
    Answered(Reply, u8, Instant),
    /// The frame can be repeated.
    Pending,
    /// The channel cannot be used any more.
    Lost,
}

impl Channel {
    /// Restarts the conversation. Without a key, it only finds out whether something answers.
    pub async fn open(line: &mut Line, address: u8, key: Option<[u8; 16]>) -> Result<Self, Refusal> {
        let [identify, capabilities, challenge, cryptogram] = [0x61, 0x62, 0x76, 0x77];
        let mut greeting = Greeting { line, address, sequence: Sqn::ZERO };
        greeting.ask(None, identify, &[0]).await?;
        let key = key.ok_or(Refusal::WrongKey)?;
        let listed = greeting.ask(None, capabilities, &[0]).await?;
        let (random, block) = (rand::random::<[u8; 8]>(), |kind| Some(Scb::new(kind, [u8::from(key != SCBK_D)])));
        let proof =
            CCrypt::decode(&greeting.ask(block(ScsType::Scs11), challenge, &random).await?).map_err(|_| Refusal::NoSecureChannel)?;
        let session = Session::new(key).challenge(random).receive_ccrypt(&proof).map_err(|_| Refusal::WrongKey)?;
        let first_mac = greeting.ask(block(ScsType::Scs13), cryptogram, &session.server_cryptogram()).await?;
        let first_mac = <[u8; 16]>::try_from(first_mac).map_err(|_| Refusal::WrongKey)?;
        let session = session.confirm_rmac_i(&first_mac).map_err(|_| Refusal::WrongKey)?;
        Ok(Self {
            address,
            sequence: greeting.sequence,
            session,
            pending: None,
            capabilities: Capabilities::read(&listed),
            reply: Vec::new(),
        })
    }

    pub fn is_pending(&self) -> bool {
        self.pending.is_some()
    }

    /// Makes the message the pending frame. There must be none.
    pub fn begin(&mut self, message: &Message) {
        let (address, Message { code, data }) = (Address::from_raw(self.address), message);
        let frame = seal(&mut self.session, address, self.sequence, Direction::AcuToPd, !data.is_empty(), *code, data);
        self.pending = frame.ok().map(|frame| Pending { frame, code: *code, since: Instant::now(), timeouts: 0 });
    }

    /// Sends the pending frame once.
    pub async fn send(&mut self, line: &mut Line, deadline: Option<Instant>) -> Exchange {
        let Some(pending) = &mut self.pending else { return Exchange::Lost };
        let reply_len = if pending.timeouts + 1 < SENDS_MAX { REPLY_LEN } else { REPLY_LEN_MAX };
        let until = Instant::now() + REPLY_DELAY_MAX + line.time_of(pending.frame.len() + reply_len);
        let frame =
            exchange(line, &pending.frame, self.address, self.sequence, until.min(deadline.unwrap_or(until))).await.unwrap_or_default();
        match ParsedPacket::parse(&frame) {
            Ok((packet, _)) if packet.code == BUSY => {}
            // Our frame arrived with a wrong checksum.
            Ok((packet, _)) if packet.scb.is_none() && packet.code == NAK && packet.data == [1] => pending.timeouts += 1,
            Ok((packet, _)) => {
                // Also a refusal in plain text proves nothing.
                let Ok(data) = unseal(&mut self.session, &packet, &frame) else { return Exchange::Lost };
                let answered = Exchange::Answered(Reply::read(packet.code, &data), pending.code, pending.since);
                (self.pending, self.sequence) = (None, self.sequence.next());
                self.reply = redacted(&[&[packet.code][..], &data].concat());
                return answered;
            }
            Err(_) => pending.timeouts += 1,
        }
        if pending.timeouts < SENDS_MAX && pending.since.elapsed() < BUSY_TIME_MAX { Exchange::Pending } else { Exchange::Lost }
    }
}

/// The frames before the channel is secure.
struct Greeting<'a> {
    line: &'a mut Line,
    address: u8,
    sequence: Sqn,
}

impl Greeting<'_> {
    /// Returns the data of the reply.
    async fn ask(&mut self, scb: Option<Scb>, code: u8, data: &[u8]) -> Result<Vec<u8>, Refusal> {
        let flags = if scb.is_some() { CtrlFlags::USE_CRC | CtrlFlags::HAS_SCB } else { CtrlFlags::USE_CRC };
        let (addr, ctrl) = (Address::from_raw(self.address), ControlByte::new(self.sequence, flags));
        let frame = PacketBuilder { addr, ctrl, scb, code, data: data.into() }.encode().map_err(|_| Refusal::Silent)?;
        for _ in 0..SENDS_MAX {
            self.line.pause(IDLE_CHARACTERS).await;
            let until = Instant::now() + REPLY_DELAY_MAX + self.line.time_of(frame.len() + REPLY_LEN);
            let reply = exchange(self.line, &frame, self.address, self.sequence, until).await.unwrap_or_default();
            let (packet, _) = ParsedPacket::parse(&reply).map_err(|_| Refusal::Silent)?;
            if packet.code != BUSY {
                self.sequence = self.sequence.next();
                return Ok(packet.data.into());
            }
            tokio::time::sleep(REPLY_DELAY_MAX / 2).await;
        }
        Err(Refusal::Silent)
    }
}

async fn exchange(line: &mut Line, frame: &[u8], address: u8, sequence: Sqn, until: Instant) -> Option<Vec<u8>> {
    line.exchange(&[&[MARK], frame].concat(), until, |received| find_reply(received, address, sequence.value())).await
}

/// The reply among noise, the echo of our own frame, and late replies of others.
pub(super) fn find_reply(received: &[u8], address: u8, sequence: u8) -> Option<Vec<u8>> {
    (0..received.len()).map(|start| &received[start..]).find_map(|rest| {
        let (packet, len) = rest.starts_with(&[::osdp::SOM, address | ::osdp::REPLY_FLAG]).then(|| ParsedPacket::parse(rest))?.ok()?;
        let is_unnumbered = packet.ctrl.sqn == Sqn::ZERO && matches!(packet.code, BUSY | NAK);
        (packet.ctrl.sqn.value() == sequence || is_unnumbered).then(|| rest[..len].to_vec())
    })
}
