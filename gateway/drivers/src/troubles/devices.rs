//! A device for each driver, which plays the troubles in the terms of its protocol.

use super::suite::{self, HttpReply, Trouble};
use super::{KEY, Scene, Shared};
use crate::crc::crc16;
use ::osdp::packet::{Address, ControlByte, CtrlFlags, PacketBuilder, ParsedPacket, Scb, ScsType, Sqn};
use ::osdp::reply::CCrypt;
use ::osdp::secure::crypto::{SessionKeys, client_cryptogram};
use ::osdp::secure::{Direction, Secure, Session, seal, unseal};
use parking_lot::Mutex;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::{sleep, timeout};

/// Returns its profile and its parameters. `gateway`: where the driver listens.
pub async fn start(driver: &str, gateway: SocketAddr, scene: &Shared) -> (&'static str, String) {
    let scene = scene.clone();
    match driver {
        "modbus" => ("waveshare-strike", format!("port: '{}'", on_bus(scene, modbus).await)),
        "osdp" => {
            let reader = Arc::new(Mutex::new(Reader::default()));
            ("osdp-door", format!("port: '{}'", on_bus(scene, move |frame, scene| reader.lock().answer(frame, scene)).await))
        }
        "onvif" => ("onvif-events", format!("host: '{}'", suite::serve_http(move |_, request| camera(request, &mut scene.lock())).await)),
        "sia" => {
            let message = |number: u32| {
                let text = format!("\"SIA-DCS\"{number:04}L0#1234[#1234|Nri1/BA1]");
                format!("\n{:04X}{:04X}{text}\r", crc16(0, text.as_bytes()), text.len())
            };
            tokio::spawn(call(gateway, scene, message, "\"ACK\""));
            ("sia-panel", "account: '1234', source: 127.0.0.1, encryption: none, silence_s: '60'".into())
        }
        "zkteco" => {
            let message =
                |_: u32| "POST /iclock/cdata?SN=A1&table=ATTLOG HTTP/1.1\r\ncontent-length: 23\r\n\r\n7\t2026-01-01 00:00:00\t0".to_owned();
            tokio::spawn(call(gateway, scene, message, "200 OK"));
            ("zkteco-terminal", "serial: A1, source: 127.0.0.1".into())
        }
        _ => panic!("add a device for the driver `{driver}`"),
    }
}

impl Scene {
    /// A device with a rate limit takes every third request.
    fn refuses_for_now(&mut self) -> bool {
        self.requests += 1;
        self.trouble == Some(Trouble::Busy) || (self.trouble == Some(Trouble::RateLimited) && !self.requests.is_multiple_of(3))
    }
}

async fn on_bus(scene: Shared, answer: impl Fn(&[u8], &mut Scene) -> Option<Vec<u8>> + Clone + Send + Sync + 'static) -> SocketAddr {
    suite::serve(move |mut stream: TcpStream| {
        let (scene, answer) = (scene.clone(), answer.clone());
        async move {
            let mut frame = [0; 256];
            while let len @ 1.. = stream.read(&mut frame).await.ok()? {
                let trouble = scene.lock().trouble;
                if trouble == Some(Trouble::Silent) {
                    continue;
                }
                let reply = answer(&frame[..len], &mut scene.lock());
                stream.write_all(&reply.unwrap_or_default()).await.ok()?;
                if trouble == Some(Trouble::ClosedWhileIdle) {
                    break;
                }
            }
            Some(())
        }
    })
    .await
}

fn modbus(frame: &[u8], scene: &mut Scene) -> Option<Vec<u8>> {
    let [acknowledge, busy] = [5, 6];
    let content = match *frame.get(7)? {
        function if scene.refuses_for_now() => vec![function | 0x80, busy],
        5 if scene.trouble == Some(Trouble::NeverDone) => vec![0x85, acknowledge],
        5 => {
            scene.done += 1;
            frame[7..].to_vec()
        }
        function => vec![function, 1, 0],
    };
    Some([&frame[..5], &[content.len() as u8 + 1, frame[6]], &content].concat())
}

#[derive(Default)]
struct Reader {
    session: Option<Session<Secure>>,
    /// The last frame, and its reply.
    last: (Vec<u8>, Vec<u8>),
    /// The proof of the key, in the last step of the handshake.
    first_mac: [u8; 16],
}

impl Reader {
    fn answer(&mut self, received: &[u8], scene: &mut Scene) -> Option<Vec<u8>> {
        let [output, ack, busy] = [0x68, 0x40, 0x79];
        let frame = received.get(1..)?;
        let (packet, _) = ParsedPacket::parse(frame).ok()?;
        let (addr, sqn) = (Address::from_raw(::osdp::REPLY_FLAG), packet.ctrl.sqn);
        let plain = |sqn, scb: Option<Scb>, code, data: &[u8]| {
            let flags = if scb.is_some() { CtrlFlags::USE_CRC | CtrlFlags::HAS_SCB } else { CtrlFlags::USE_CRC };
            PacketBuilder { addr, ctrl: ControlByte::new(sqn, flags), scb, code, data: data.into() }.encode().ok()
        };
        if scene.refuses_for_now() || (packet.code == output && scene.trouble == Some(Trouble::NeverDone)) {
            return plain(Sqn::ZERO, None, busy, &[]);
        }
        let reply = match packet.code {
            _ if self.last.0 == frame => self.last.1.clone(),
            0x61 => plain(sqn, None, 0x45, &[0; 12])?,
            // One output with a timer.
            0x62 => plain(sqn, None, 0x46, &[2, 3, 1])?,
            0x76 => {
                let random: [u8; 8] = packet.data.try_into().ok()?;
                let cryptogram = client_cryptogram(&SessionKeys::derive(&KEY, &random).s_enc, &random, &[0; 8]);
                let proof = [[0; 16], cryptogram].concat();
                let session = Session::new(KEY).challenge(random).receive_ccrypt(&CCrypt::decode(&proof).ok()?).ok()?;
                self.first_mac = session.initial_rmac();
                self.session = session.confirm_rmac_i(&self.first_mac).ok();
                plain(sqn, Some(Scb::new(ScsType::Scs12, [1])), 0x76, &proof)?
            }
            0x77 => plain(sqn, Some(Scb::new(ScsType::Scs14, [1])), 0x78, &self.first_mac)?,
            code => {
                let session = self.session.as_mut()?;
                unseal(session, &packet, frame).ok()?;
                scene.done += usize::from(code == output);
                seal(session, addr, sqn, Direction::PdToAcu, false, ack, &[]).ok()?
            }
        };
        self.last = (frame.into(), reply.clone());
        Some(reply)
    }
}

fn camera(request: &[u8], scene: &mut Scene) -> HttpReply {
    let request = String::from_utf8_lossy(request);
    let operation = request.split("<s:Body><").nth(1).and_then(|rest| rest.split(' ').next()).unwrap_or_default();
    match scene.trouble {
        Some(Trouble::Silent) => return HttpReply::Never,
        Some(Trouble::NeverDone) if operation == "PullMessages" => return HttpReply::Never,
        Some(Trouble::Busy) => return HttpReply::With(503, "", Vec::new()),
        Some(Trouble::RateLimited) => return HttpReply::With(429, "", Vec::new()),
        _ => {}
    }
    let places = "<Capabilities><Events><XAddr>http://camera/events</XAddr></Events></Capabilities>\
                  <SubscriptionReference><Address>http://camera/1</Address></SubscriptionReference>";
    HttpReply::With(200, "", format!("<Envelope><Body><{operation}Response>{places}</{operation}Response></Body></Envelope>").into())
}

/// A device that sends an event every few seconds, each on a connection of its own.
async fn call(gateway: SocketAddr, scene: Shared, message: fn(u32) -> String, receipt: &'static str) {
    let mut kept = Vec::new();
    for number in 1..10_000 {
        sleep(Duration::from_secs(2)).await;
        let (trouble, message) = (scene.lock().trouble, message(number));
        if trouble == Some(Trouble::Silent) {
            continue;
        }
        let Ok(mut stream) = TcpStream::connect(gateway).await else { continue };
        if trouble == Some(Trouble::NeverDone) {
            _ = stream.write_all(&message.as_bytes()[..message.len() - 4]).await;
            kept.push(stream);
            continue;
        }
        kept.clear();
        let mut reply = Vec::with_capacity(512);
        _ = stream.write_all(message.as_bytes()).await;
        _ = timeout(Duration::from_secs(1), stream.read_buf(&mut reply)).await;
        scene.lock().done += usize::from(String::from_utf8_lossy(&reply).contains(receipt));
    }
}
