//! What a guest in the network, or the owner of one device's password, must not achieve.

use crate::PROGRAM;
use crate::isolated_site::{add_entrance, apply, declare_device};
use nix::sys::resource::{Resource, getrlimit, setrlimit};
use serde_json::{Value, json};
use spalla_broker::client::{Client, ClientConfig, ClientError, ClientEvent, Version};
use spalla_broker::message::Qos;
use spalla_cloud::TestCloud;
use spalla_demo::proxy::TcpProxy;
use spalla_engine::state::outbox::OUTBOX_LEN_MAX_WITHOUT_CLOUD;
use spalla_node::config::Cloud;
use spalla_service::uplink::wire::Encoding;
use spalla_tests::wait::STEP_TIMEOUT;
use spalla_tests::{Device, Login, Mesh, mesh::config_folder, until};
use std::collections::VecDeque;
use std::net::SocketAddr;
use std::num::NonZeroU16;
use std::time::Duration;
use tokio::io::AsyncWriteExt;
use tokio::net::{TcpSocket, TcpStream};
use tokio::sync::watch;

/// Events of another device that must be acknowledged during each attack.
const EVENTS: usize = 20;
/// Connections that an attack holds open at the same time. Below the usual limit of open files of this process.
const CONNECTIONS: usize = 300;

/// A connection from another address than those of the devices.
async fn connect_as_guest(port: u16) -> Option<TcpStream> {
    connect_from([127, 0, 0, 66], port).await
}

async fn connect_from(address: [u8; 4], port: u16) -> Option<TcpStream> {
    let socket = TcpSocket::new_v4().ok()?;
    socket.bind((address, 0).into()).ok()?;
    let connected = socket.connect(SocketAddr::from(([127, 0, 0, 1], port)));
    // When the gateway waits for a processor, its queue of connections fills, and the kernel tries again only after a second.
    tokio::time::timeout(STEP_TIMEOUT, connected).await.ok()?.ok()
}

/// Opens connections without end, sends `bytes` on each, and leaves them open until there are too many.
async fn flood_connections(attempts: &watch::Sender<usize>, port: u16, bytes: &[u8]) {
    let mut open = VecDeque::new();
    loop {
        if let Some(mut socket) = connect_as_guest(port).await {
            socket.write_all(bytes).await.ok();
            open.push_back(socket);
        }
        attempts.send_modify(|count| *count += 1);
        if open.len() > CONNECTIONS {
            open.pop_front();
        }
        tokio::time::sleep(Duration::from_micros(500)).await;
    }
}

/// Publishes the same event without end, several at a time.
async fn flood_events(attempts: &watch::Sender<usize>, device: &Device, event: &str, body: &Value) {
    loop {
        futures::future::join_all((0..20).map(|_| device.publish_event(event, body))).await;
        attempts.send_modify(|count| *count += 20);
    }
}

/// CONNECT of MQTT 3.1.1. `claimed`: the length in its header, which may be more than what follows.
fn connect_packet(user: &str, password: &str, claimed: Option<&[u8]>) -> Vec<u8> {
    let text = |text: &str| [&u16::try_from(text.len()).expect("short").to_be_bytes()[..], text.as_bytes()].concat();
    let body = [&text("MQTT")[..], b"\x04\xc2\x00\x3c", &text(""), &text(user), &text(password)].concat();
    let len = [u8::try_from(body.len()).expect("short")];
    [&[0x10], claimed.unwrap_or(&len), &body].concat()
}

/// SECURITY: connections without a login (silent, or with an unfinished packet), guessed passwords, events of a stolen login, unfinished
/// requests to the API, and connections to the mesh port without a certificate.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn other_devices_are_served_while_an_attack_lasts() {
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let hq = &mesh.nodes[0];
    for profile in ["turnstile", "qr-reader", "temperature-sensor"] {
        apply(hq, &spalla_tests::mesh::profile(profile)).await;
    }
    let gate = Device::connect(&declare_device(hq, json!({ "id": "hq/gate", "profile": "turnstile" })).await, Version::V5).await;
    gate.subscribe_to_commands().await.expect("the subscription is granted");
    let stolen: Login = declare_device(hq, json!({ "id": "hq/reader", "profile": "qr-reader", "opens": "hq/gate" })).await;
    let thief = Device::connect(&stolen, Version::V5).await;
    let mqtt = hq.devices_port;
    let config = spalla_node::config::Config::load(&hq.config).expect("a config");
    let (api, peers) = (config.api.listen.port(), config.peers.listen.port());
    let attempts = watch::Sender::new(0_usize);

    let (wrong, unfinished) = (connect_packet("hq/gate", "guess", None), connect_packet("x", "y", Some(&[0xff, 0x3f])));
    let guess = json!({ "token": "guess" });
    type Attack<'a> = std::pin::Pin<Box<dyn Future<Output = ()> + 'a>>;
    let attacks: [(&str, Attack); 7] = [
        ("silent connections", Box::pin(flood_connections(&attempts, mqtt, b""))),
        ("unfinished CONNECT packets", Box::pin(flood_connections(&attempts, mqtt, &unfinished))),
        ("guessed passwords", Box::pin(flood_connections(&attempts, mqtt, &wrong))),
        ("undeclared events of a stolen login", Box::pin(flood_events(&attempts, &thief, "fire-confirmed", &guess))),
        ("audited events of a stolen login", Box::pin(flood_events(&attempts, &thief, "presented", &guess))),
        (
            "unfinished requests to the API",
            Box::pin(flood_connections(&attempts, api, b"GET /api/v1/status HTTP/1.1\r\nHost: localhost\r\nX-Slow: ")),
        ),
        ("connections to the mesh port", Box::pin(flood_connections(&attempts, peers, b"\x16\x03\x01"))),
    ];
    for (name, attack) in attacks {
        // Its password is checked for the first time, like those of all devices after a power cut.
        let late = declare_device(hq, json!({ "id": format!("hq/late-{}", name.len()), "profile": "temperature-sensor" })).await;
        println!("{name}");
        attempts.send_replace(0);
        let serve = async {
            attempts.subscribe().wait_for(|count| *count >= CONNECTIONS).await.expect("the sender exists");
            drop(Device::connect(&late, Version::V4).await);
            for _ in 0..EVENTS {
                gate.publish_event("passed", &json!({ "direction": "in", "holder": "vera" })).await.expect("acknowledged");
            }
        };
        // The attack goes on until the others are served, so no one can just wait for its end.
        tokio::select! {
            () = attack => unreachable!("an attack has no end"),
            () = serve => {}
        }
    }
}

#[tokio::test]
async fn one_password_neither_starts_an_evacuation_nor_deletes_the_alarm_of_another_device() {
    let cloud = TestCloud::start("example", "campus").await.expect("a cloud");
    let link = TcpProxy::open(cloud.address).await.expect("a free port");
    link.cut();
    let mut mesh = Mesh::init(PROGRAM, &["hq"]);
    mesh.configure(0, |config| {
        let cloud = Cloud::new(format!("mqtt://{}", link.address));
        config.cloud = Some(Cloud { encoding: Encoding::Json, reconnect_max_s: NonZeroU16::MIN, ..cloud });
    });
    mesh.start_all();
    mesh.wait_ready().await;
    let hq = &mesh.nodes[0];
    let files = ["fire-panel", "lift", "temperature-sensor", "qr-reader", "turnstile"].map(|name| format!("profiles/{name}.yaml"));
    for file in files.iter().map(String::as_str).chain(["people.yaml", "site-flows/fire-release.yaml"]) {
        apply(hq, &std::fs::read_to_string(config_folder().join(file)).expect("a file")).await;
    }
    let (reader, _) = add_entrance(hq).await;
    let panel = Device::connect(&declare_device(hq, json!({ "id": "hq/panel", "profile": "fire-panel" })).await, Version::V5).await;
    let sensor = declare_device(hq, json!({ "id": "hq/temperature-1", "profile": "temperature-sensor" })).await;
    let sensor = Device::connect(&sensor, Version::V5).await;

    let refused = sensor.publish_event("fire-confirmed", &json!({})).await;
    assert!(matches!(refused, Err(ClientError::Rejected(_))), "{refused:?}");

    // The alarm waits for the cloud. Then another device causes more audit records than the queue can hold.
    panel.publish_event("fire-suspected", &json!({ "detector": "hall-7" })).await.expect("acknowledged");
    let started = hq.api.get("/instances?status=all&site=hq").await;
    let is_of_panel = |instance: &serde_json::Value| instance["business_key"] == "hq/panel";
    assert!(started.data().as_array().expect("a list").iter().all(is_of_panel), "the thermometer started a flow: {}", started.text);
    let thief = Device::connect(&reader, Version::V5).await;
    let guess = json!({ "token": "guess" });
    for _ in 0..(OUTBOX_LEN_MAX_WITHOUT_CLOUD + 200) / 50 {
        futures::future::join_all((0..50).map(|_| thief.publish_event("presented", &guess))).await;
    }
    until("the queue for the cloud has overflowed", async || {
        let status = hq.api.get("/status").await;
        let outbox = &status.data()["outbox"];
        (outbox["newest_seq"].as_u64()? > outbox["backlog"].as_u64()? + 100).then_some(())
    })
    .await;

    let (receiver, mut events) =
        Client::connect(ClientConfig::new("127.0.0.1", cloud.address.port(), "test")).expect("a valid configuration");
    receiver.subscribe("spalla/v1/+/+/ev", Qos::AtLeastOnce).await.expect("subscribed");
    link.restore();
    let alarm = async {
        while let Some(event) = events.recv().await {
            if let ClientEvent::Message(batch) = event
                && String::from_utf8_lossy(&batch.payload).contains("hall-7")
            {
                return;
            }
        }
    };
    tokio::time::timeout(STEP_TIMEOUT, alarm).await.expect("the cloud receives the alarm");
}

/// Without a reserve of file descriptors, a snapshot fails while a guest holds connections, and the gateway stops.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn guest_cannot_take_the_open_files_of_a_gateway() {
    const OPEN_FILES: u64 = 4_096;
    let (_, hard) = getrlimit(Resource::RLIMIT_NOFILE).expect("the limit of this process");
    setrlimit(Resource::RLIMIT_NOFILE, hard.min(2 * OPEN_FILES), hard).expect("the soft limit can be raised");
    let mut mesh = Mesh::init(PROGRAM, &["hq"]);
    mesh.configure(0, |config| (config.peers.snapshot_every, config.peers.snapshot_keep) = (Some(100), Some(100)));
    mesh.nodes[0].start_with_open_files(OPEN_FILES);
    mesh.wait_ready().await;
    let hq = &mesh.nodes[0];
    apply(hq, crate::NOTE_FLOW).await;
    let sensor = {
        apply(hq, &spalla_tests::mesh::profile("temperature-sensor")).await;
        declare_device(hq, json!({ "id": "hq/sensor", "profile": "temperature-sensor" })).await
    };
    let config = spalla_node::config::Config::load(&hq.config).expect("a config");
    let ports = [hq.devices_port, config.peers.listen.port()];
    let newest_snapshot = || std::fs::read_dir(hq.data.join("snapshots/mesh")).ok()?.flatten().map(|file| file.path()).max();
    let before = newest_snapshot();

    let connect = |number: u8| async move {
        let mut held = Vec::new();
        for port in ports {
            for _ in 0..110 {
                held.extend(connect_from([127, 0, 1, number], port).await);
            }
        }
        held
    };
    let held: Vec<_> = futures::future::join_all((1..=15).map(connect)).await.into_iter().flatten().collect();
    assert!(held.len() > 2_000, "the attack was not effective: {} connections", held.len());
    for number in 0..150 {
        crate::membership::write_note(hq, &format!("during the attack, {number}")).await;
    }
    until("a snapshot was written", async || (newest_snapshot() > before).then_some(())).await;
    drop(Device::connect(&sensor, Version::V5).await);
    assert!(mesh.nodes[0].is_running(), "{}", mesh.nodes[0].log());
}
