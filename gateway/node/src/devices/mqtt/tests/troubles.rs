//! A door with MQTT 5 and a lasting session meets each trouble, at a real broker. It gets an opening and reports an alarm meanwhile.

#[path = "../../../../../../tests/troubles/mod.rs"]
mod suite;

use super::support::{READER, fixture};
use crate::devices::mqtt::MqttLink;
use parking_lot::Mutex;
use spalla_broker::clock::wall_now;
use spalla_broker::server::{Broker, BrokerConfig};
use spalla_consensus::ProposeError;
use spalla_drivers::{Command, Delivery, Link, NotSent};
use spalla_shared::id::DeviceId;
use spalla_shared::value::Value;
use std::io::ErrorKind;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use suite::Trouble;
use tokio::io::AsyncWriteExt;
use tokio::net::TcpStream;
use tokio::time::{Instant, sleep, timeout};

const TICK: Duration = Duration::from_millis(100);

#[derive(Default)]
struct Door {
    trouble: Option<Trouble>,
    commands: usize,
    openings: usize,
    /// Until it has a receipt.
    has_alarm: bool,
}

impl Door {
    /// The answer to a packet of the broker.
    fn answer(&mut self, first_byte: u8, body: &[u8]) -> Vec<u8> {
        if first_byte == 0x40 {
            self.has_alarm = false;
        }
        if first_byte >> 4 != 3 {
            return Vec::new();
        }
        self.commands += 1;
        let id = &body[2 + usize::from(body[1])..][..2];
        match self.trouble {
            Some(Trouble::RateLimited) if self.commands <= 2 => packet(0x40, &[id, b"\x97"]),
            Some(Trouble::NeverDone) => packet(0x40, &[id]),
            _ => {
                self.openings += 1;
                let done = packet(0x30, &[&string(&format!("spalla/v1/{READER}/ack")), b"\0", br#"{"id":"1","status":"done"}"#]);
                [packet(0x40, &[id]), done].concat()
            }
        }
    }
}

fn string(text: &str) -> Vec<u8> {
    [&u16::try_from(text.len()).unwrap().to_be_bytes()[..], text.as_bytes()].concat()
}

/// Of fewer than 128 bytes.
fn packet(first_byte: u8, parts: &[&[u8]]) -> Vec<u8> {
    let body = parts.concat();
    [vec![first_byte, u8::try_from(body.len()).unwrap()], body].concat()
}

/// Removes the first complete packet, which has fewer than 16,384 bytes.
fn take_packet(input: &mut Vec<u8>) -> Option<(u8, Vec<u8>)> {
    let low = usize::from(*input.get(1)?);
    let (start, len) = if low < 128 { (2, low) } else { (3, low - 128 + 128 * usize::from(*input.get(2)?)) };
    let body = input.get(start..start + len)?.to_vec();
    let first_byte = input[0];
    input.drain(..start + len);
    Some((first_byte, body))
}

/// Returns when the connection has ended.
async fn run_connection(address: SocketAddr, door: &Mutex<Door>) -> Option<()> {
    let mut stream = TcpStream::connect(address).await.ok()?;
    stream.set_nodelay(true).ok()?;
    // A keep-alive of 5 s, and a session that lasts an hour.
    let connect = packet(0x10, &[b"\0\x04MQTT\x05\xc0\0\x05\x05\x11\0\0\x0e\x10", &string("door"), &string(READER), &string("sesame")]);
    let subscribe = packet(0x82, &[b"\0\x01\0", &string(&format!("spalla/v1/{READER}/command")), b"\x01"]);
    stream.write_all(&[connect, subscribe].concat()).await.ok()?;
    let (mut input, mut has_answered, mut has_sent_alarm) = (Vec::new(), false, false);
    loop {
        sleep(TICK).await;
        let mut buffer = [0; 4096];
        match stream.try_read(&mut buffer) {
            Ok(len) if len > 0 => input.extend_from_slice(&buffer[..len]),
            Err(error) if error.kind() == ErrorKind::WouldBlock => {}
            _ => return None,
        }
        let mut output = vec![0xc0, 0];
        {
            let mut door = door.lock();
            match door.trouble {
                Some(Trouble::Silent) => {
                    input.clear();
                    continue;
                }
                Some(Trouble::ClosedWhileIdle) if has_answered => return None,
                _ => {}
            }
            while let Some((first_byte, body)) = take_packet(&mut input) {
                let answer = door.answer(first_byte, &body);
                has_answered |= !answer.is_empty();
                output.extend(answer);
            }
            if door.has_alarm && !has_sent_alarm {
                has_sent_alarm = true;
                output.extend(packet(0x32, &[&string(&format!("spalla/v1/{READER}/event/forced")), b"\0\x02\0", br#"{"id":"f1"}"#]));
            }
        }
        stream.write_all(&output).await.ok()?;
    }
}

async fn run_door(address: SocketAddr, door: Arc<Mutex<Door>>) {
    loop {
        let is_silent = door.lock().trouble == Some(Trouble::Silent);
        if !is_silent {
            run_connection(address, &door).await;
        }
        sleep(Duration::from_secs(4)).await;
    }
}

async fn becomes(seconds: u64, condition: impl Fn() -> bool) -> bool {
    let until = Instant::now() + Duration::from_secs(seconds);
    while !condition() && Instant::now() < until {
        sleep(TICK).await;
    }
    condition()
}

async fn meet(trouble: Trouble) {
    let (fixture, id, door) = (fixture(), DeviceId::new(READER), Arc::new(Mutex::new(Door::default())));
    let config = BrokerConfig { tcp: Some(([127, 0, 0, 1], 0).into()), ..BrokerConfig::default() };
    let broker = Broker::start(config, fixture.mqtt.clone()).await.unwrap();
    tokio::spawn(run_door(broker.addresses().tcp.unwrap(), door.clone()));
    let is_online = || fixture.mqtt.gateway.is_connected(&id);
    assert!(becomes(20, is_online).await, "{trouble:?}: the door connects");
    sleep(Duration::from_secs(1)).await;

    door.lock().trouble = Some(trouble);
    // For a device that calls the gateway, it is the gateway that is busy.
    *fixture.group.failing.lock() = (trouble == Trouble::Busy).then(|| ProposeError::NoQuorum("mesh".into()));
    let link = MqttLink::new(Arc::new(broker.clone()), fixture.group.clone(), fixture.hub.telemetry.clone());
    let mut waiter = fixture.hub.acks.subscribe(&id, "unlock", &"1".into());
    let command = Command { id: "1", name: "unlock", args: &Value::Null, issued_at: wall_now(), expires_at: wall_now() };
    let (opening, deadline) = (link.prepare(&id, command).unwrap(), Instant::now() + Duration::from_secs(10));
    let delivery = loop {
        // As the gateway does.
        match opening.deliver(deadline).await {
            Delivery::NotSent(NotSent::Busy(_)) => sleep(TICK).await,
            other => break other,
        }
    };
    let is_silent = trouble == Trouble::Silent;
    let is_expected = if is_silent { matches!(delivery, Delivery::Uncertain) } else { matches!(delivery, Delivery::Sent) };
    assert!(is_expected, "{trouble:?}: an opening is not refused for good, and counts as sent only if it was taken");

    door.lock().has_alarm = true;
    sleep(Duration::from_secs(9)).await;
    assert!(!is_silent || !is_online(), "a silent door is offline");
    assert_eq!(door.lock().has_alarm, is_silent || trouble == Trouble::Busy, "{trouble:?}: an alarm has a receipt only after its commit");

    door.lock().trouble = None;
    *fixture.group.failing.lock() = None;
    assert!(becomes(30, || is_online() && !door.lock().has_alarm).await, "{trouble:?}: it works again by itself");
    assert!(fixture.group.events().iter().any(|(event, _)| &*event.id == "f1"), "{trouble:?}: the alarm is not lost");
    let is_done = timeout(Duration::from_secs(2), waiter.next()).await.is_ok();
    let opens = !is_silent && trouble != Trouble::NeverDone;
    assert_eq!((door.lock().openings, is_done), (usize::from(opens), opens), "{trouble:?}: it opens at most once, and never later");
}

#[test]
fn the_driver_meets_every_trouble() {
    for trouble in Trouble::ALL {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().start_paused(true).build().unwrap();
        runtime.block_on(async {
            suite::pace(Duration::from_millis(10));
            meet(trouble).await;
        });
    }
}
