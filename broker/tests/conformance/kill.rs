//! Kills the broker with SIGKILL during traffic. Acknowledged messages must be delivered afterwards, in order, and QoS 2
//! messages exactly once.

use crate::wire::*;
use spalla_broker::hooks::AllowAll;
use spalla_broker::server::{Broker, BrokerConfig};
use std::io::{BufRead, BufReader};
use std::net::SocketAddr;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::Arc;

const STORE: &str = "SPALLA_TEST_BROKER_STORE";
const ADDRESS_PREFIX: &str = "listening on ";

/// Not a test: runs the broker in a separate process, which the tests below start and kill.
#[test]
#[ignore = "started by other tests in a separate process"]
fn broker_process() {
    let Some(store) = std::env::var_os(STORE) else { return };
    let runtime = tokio::runtime::Runtime::new().expect("a runtime");
    runtime.block_on(async {
        let config = BrokerConfig { tcp: Some(([127, 0, 0, 1], 0).into()), store: Some(store.into()), ..BrokerConfig::default() };
        let broker = Broker::start(config, Arc::new(AllowAll)).await.expect("broker starts");
        println!("\n{ADDRESS_PREFIX}{}", broker.addresses().tcp.expect("has a listener"));
        std::future::pending::<()>().await;
    });
}

struct Process(Child);

impl Process {
    fn start(store: &Path) -> (Self, SocketAddr) {
        let mut child = Command::new(std::env::current_exe().expect("this program"))
            .args(["--exact", "kill::broker_process", "--ignored", "--nocapture"])
            .env(STORE, store)
            .stdout(Stdio::piped())
            .spawn()
            .expect("broker starts");
        let lines = BufReader::new(child.stdout.take().expect("piped")).lines();
        let address = lines.map_while(Result::ok).find_map(|line| line.strip_prefix(ADDRESS_PREFIX)?.parse().ok());
        (Self(child), address.expect("prints its address"))
    }

    /// Sends SIGKILL, so that no code of the broker runs afterwards.
    fn kill(mut self) {
        self.0.kill().expect("killed");
        self.0.wait().expect("gone");
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.0.kill().ok();
    }
}

async fn join(address: SocketAddr, id: &str) -> (Wire, bool) {
    let mut wire = Wire::at(address).await;
    wire.version = 4;
    wire.send(&connect4(0, 60, &[id])).await;
    let connack = wire.next().await.expect("a CONNACK");
    assert_eq!((connack[0], connack[3]), (0x20, 0));
    (wire, connack[2] == 1)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn acknowledged_messages_survive_sigkill_and_are_delivered_once() {
    let folder = tempfile::TempDir::new().expect("a folder");
    let store = folder.path().join("broker.db");
    let (process, address) = Process::start(&store);
    let (mut subscriber, _) = join(address, "subscriber").await;
    subscriber.subscribe("work/#", 2).await;
    subscriber.end().await;
    let mut process = Some(process);
    let mut address = address;
    let mut acknowledged: Vec<u32> = Vec::new();
    let mut next = 0u32;
    for round in 0..4 {
        let (mut publisher, present) = join(address, "publisher").await;
        assert_eq!(present, round > 0, "session present for the publisher, round {round}");
        // Several messages at once, so that the kill interrupts some of them at every stage.
        for burst in 0..20 {
            publisher.publish(1, &format!("kept/{round}"), 0, &burst.to_string().into_bytes()).await;
            let first = next;
            for _ in 0..8 {
                publisher.publish(2, "work/1", (next % 60_000 + 1) as u16, &next.to_be_bytes()).await;
                next += 1;
            }
            if burst == 19 {
                break;
            }
            for number in first..next {
                let [high, low] = ((number % 60_000 + 1) as u16).to_be_bytes();
                publisher.expect(&[0x40, 2, high, low], "PUBACK").await;
                acknowledged.push(number);
            }
        }
        process.take().expect("runs").kill();
        let (restarted, at) = Process::start(&store);
        (process, address) = (Some(restarted), at);
    }
    let (mut subscriber, present) = join(address, "subscriber").await;
    assert!(present, "session present for the subscriber");
    let (mut last, _) = join(address, "last").await;
    last.publish(2, "work/end", 1, b"end!").await;
    last.expect(&[0x40, 2, 0, 1], "PUBACK").await;
    let mut got = Vec::new();
    loop {
        let publish = subscriber.next().await.expect("a PUBLISH");
        let topic_len = usize::from(u16::from_be_bytes([publish[2], publish[3]]));
        let at = 4 + topic_len;
        subscriber.send(&[0x40, 2, publish[at], publish[at + 1]]).await;
        let payload: [u8; 4] = publish[at + 2..].try_into().expect("4 bytes");
        if &payload == b"end!" {
            break;
        }
        got.push(u32::from_be_bytes(payload));
    }
    let mut sorted = got.clone();
    sorted.dedup();
    assert_eq!(sorted.len(), got.len(), "no message is delivered twice");
    assert!(got.is_sorted(), "messages are in order");
    let lost: Vec<&u32> = acknowledged.iter().filter(|number| got.binary_search(number).is_err()).collect();
    assert!(lost.is_empty(), "acknowledged but lost: {lost:?}");
    // A retained message is durable once a later message was acknowledged, so each topic has its last or second to last
    // value.
    subscriber.subscribe("kept/#", 0).await;
    for round in 0..4 {
        let publish = subscriber.next().await.expect("a retained message");
        assert_eq!(publish[0], 0x31);
        let payload = String::from_utf8_lossy(&publish[4 + 6..]).into_owned();
        assert!(payload.parse::<u32>().is_ok_and(|burst| burst >= 18), "round {round}: {payload}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn qos_2_exchange_continues_after_sigkill() {
    let folder = tempfile::TempDir::new().expect("a folder");
    let store = folder.path().join("broker.db");
    let (process, address) = Process::start(&store);
    let (mut subscriber, _) = join(address, "subscriber").await;
    subscriber.subscribe("t", 2).await;
    let (mut publisher, _) = join(address, "publisher").await;
    for (id, payload) in [(1, b"1"), (2, b"2")] {
        publisher.publish(4, "t", id, payload).await;
        publisher.expect(&[0x50, 2, 0, id as u8], "PUBREC").await;
    }
    subscriber.expect_publish(4, "t", 1, b"1", "first message").await;
    subscriber.expect_publish(4, "t", 2, b"2", "second message").await;
    subscriber.send(&[0x50, 2, 0, 1]).await;
    // The state is durable before the PUBREL is sent.
    subscriber.expect(&[0x62, 2, 0, 1], "PUBREL").await;
    process.kill();
    let (_process, address) = Process::start(&store);
    let (mut publisher, _) = join(address, "publisher").await;
    publisher.publish(12, "t", 1, b"1").await;
    publisher.expect(&[0x50, 2, 0, 1], "PUBREC for a message that was accepted before").await;
    publisher.send(&[0x62, 2, 0, 1, 0x62, 2, 0, 2]).await;
    publisher.expect(&[0x70, 2, 0, 1], "PUBCOMP").await;
    publisher.expect(&[0x70, 2, 0, 2], "PUBCOMP").await;
    let (mut subscriber, present) = join(address, "subscriber").await;
    assert!(present);
    subscriber.expect(&[0x62, 2, 0, 1], "v5 [MQTT-4.3.3-6] PUBREL instead of the message").await;
    subscriber.expect_publish(12, "t", 2, b"2", "resent with its packet id").await;
    subscriber.expect_nothing("no message is delivered twice").await;
}
