//! Each driver meets each trouble: its device works, has the trouble for a while, and works again.

mod devices;
#[path = "../../../tests/troubles/mod.rs"]
mod suite;

use crate::zkteco::{Controllers, ZktecoDriver};
use crate::{
    Ack, Answer, Command, ConnectionId, Decision, DeclaredDevice, DeviceSecret, Driver, Event, Gateway, Reading, Reception, Transmission,
};
use async_trait::async_trait;
use parking_lot::Mutex;
use spalla_shared::device::AckStatus;
use spalla_shared::device::wiring::{Host, Owner};
use spalla_shared::id::DeviceId;
use spalla_shared::resource::{self, Resource};
use spalla_shared::time::Timestamp;
use spalla_shared::time_zone::DeviceClock;
use spalla_shared::value::Value;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use suite::Trouble;
use tokio::sync::broadcast;
use tokio::time::{Instant, sleep};

const KEY: [u8; 16] = [7; 16];
/// 2026-01-01T00:00:00Z.
const NOW: Timestamp = Timestamp(1_767_225_600_000);

/// What the device does, and what the gateway has seen of it.
#[derive(Default)]
struct Scene {
    trouble: Option<Trouble>,
    requests: usize,
    /// Openings that the device has carried out, or events for which it has got a receipt.
    done: usize,
    is_online: bool,
    problem: Option<&'static str>,
    ack: Option<AckStatus>,
    events: usize,
}

type Shared = Arc<Mutex<Scene>>;

struct TestGateway {
    declared: DeclaredDevice,
    scene: Shared,
    decisions: broadcast::Sender<Decision>,
}

#[async_trait]
impl Gateway for TestGateway {
    fn devices(&self) -> Vec<DeclaredDevice> {
        vec![self.declared.clone()]
    }

    fn revision(&self) -> u64 {
        0
    }

    fn is_owner(&self, _: Owner) -> bool {
        true
    }

    fn secret(&self, _: &DeviceId) -> Option<DeviceSecret> {
        Some(DeviceSecret { key: KEY.into(), ..DeviceSecret::default() })
    }

    async fn resolve(&self, host: &Host) -> Result<Vec<SocketAddr>, String> {
        Ok(vec![([127, 0, 0, 1], host.port).into()])
    }

    fn decisions(&self) -> broadcast::Receiver<Decision> {
        self.decisions.subscribe()
    }

    fn problem(&self, _: &DeviceId, trouble: Option<crate::Trouble>) {
        self.scene.lock().problem = trouble.map(|trouble| trouble.code);
    }

    fn now(&self) -> Timestamp {
        NOW
    }

    fn clock_of(&self, _: &DeviceId, received_at: Timestamp) -> DeviceClock {
        DeviceClock { received_at, ..DeviceClock::utc() }
    }

    fn connected(&self, _: &DeviceId, _: ConnectionId) {
        self.scene.lock().is_online = true;
    }

    fn disconnected(&self, _: &DeviceId, _: ConnectionId) {
        self.scene.lock().is_online = false;
    }

    fn is_connected(&self, _: &DeviceId) -> bool {
        self.scene.lock().is_online
    }

    fn receive<'a>(&self, transmission: Transmission<'a>) -> Reception<'a> {
        let arrived = Instant::now();
        Reception { transmission, at: NOW, arrived, first_at: None, first_arrived: arrived, number: 0, id_count: 0.into() }
    }

    /// For a device that calls the gateway, it is the gateway that is busy or limits the rate.
    async fn event(&self, _: &DeviceId, _: &str, _: Event, _: &Reception<'_>) -> Answer {
        let mut scene = self.scene.lock();
        if matches!(scene.trouble, Some(Trouble::Busy | Trouble::RateLimited)) {
            return Answer::TryAgain("later");
        }
        scene.events += 1;
        Answer::Accepted
    }

    async fn reading(&self, _: &DeviceId, _: &str, _: Reading, _: &Reception<'_>) -> Answer {
        Answer::Accepted
    }

    fn ack(&self, _: &DeviceId, ack: Ack) {
        self.scene.lock().ack = Some(ack.status);
    }

    fn availability(&self, _: &DeviceId, _: Option<usize>, _: bool, _: &Reception<'_>) {}
}

fn drivers(listen: SocketAddr) -> Vec<Arc<dyn Driver>> {
    let mut drivers = crate::registered(listen);
    drivers.push(Arc::new(ZktecoDriver { listen, controllers: Controllers::default() }));
    drivers
}

fn declare(profile: &str, parameters: &str) -> DeclaredDevice {
    let file = std::fs::read_to_string(format!("{}/../../config/profiles/{profile}.yaml", env!("CARGO_MANIFEST_DIR"))).unwrap();
    let text = format!("{file}\n---\n{{ kind: device, id: hq/one, profile: {profile}, parameters: {{ {parameters} }} }}");
    let [Resource::Profile(profile), Resource::Device(device)] = &resource::read(&text).unwrap()[..] else { panic!("{text}") };
    DeclaredDevice { device: device.clone(), profile: Arc::new(profile.clone()) }
}

async fn becomes(scene: &Shared, seconds: u64, condition: impl Fn(&Scene) -> bool) -> bool {
    let until = Instant::now() + Duration::from_secs(seconds);
    while !condition(&scene.lock()) && Instant::now() < until {
        sleep(Duration::from_millis(20)).await;
    }
    condition(&scene.lock())
}

/// What has not held.
async fn meet(index: usize, trouble: Trouble) -> Vec<String> {
    let listen = std::net::TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
    let (driver, scene) = (drivers(listen).remove(index), Shared::default());
    let (profile, parameters) = devices::start(driver.name(), listen, &scene).await;
    let declared = declare(profile, &parameters);
    let (id, opens) = (declared.device.id.clone(), declared.profile.can_open());
    tokio::spawn(driver.clone().run(Arc::new(TestGateway { declared, scene: scene.clone(), decisions: broadcast::channel(1).0 })));
    assert!(becomes(&scene, 20, |scene| scene.is_online).await, "{} connects", driver.name());

    scene.lock().trouble = Some(trouble);
    if opens {
        let command = Command { id: "1", name: "unlock", args: &Value::Null, issued_at: NOW, expires_at: NOW };
        let (opening, deadline) = (driver.prepare(&id, command).unwrap(), Instant::now() + Duration::from_secs(3));
        // As the gateway does.
        while matches!(opening.deliver(deadline).await, crate::Delivery::NotSent(crate::NotSent::Busy(_))) {
            sleep(Duration::from_millis(100)).await;
        }
    }
    let lasts_s = match trouble {
        Trouble::Silent => 100,
        Trouble::NeverDone => 45,
        Trouble::Busy | Trouble::RateLimited | Trouble::ClosedWhileIdle => 10,
    };
    let went_offline = becomes(&scene, lasts_s, |scene| !scene.is_online).await;
    let Scene { problem, done, .. } = *scene.lock();
    scene.lock().trouble = None;
    sleep(Duration::from_secs(3)).await;
    let has_recovered = becomes(&scene, 55, |scene| scene.is_online && scene.problem.is_none()).await;

    let scene = scene.lock();
    let rules = [
        ("a silent device is offline, with a problem", trouble != Trouble::Silent || (went_offline && problem.is_some())),
        ("a closed connection is no outage", trouble != Trouble::ClosedWhileIdle || (!went_offline && (!opens || done == 1))),
        ("nobody is sent to correct a setting", !matches!(problem, Some("wiring" | "login" | "no-events" | "wrong-key" | "not-secure"))),
        ("it works again by itself", has_recovered),
        ("a door opens at most once, and never later", !opens || (done <= 1 && scene.done == done)),
        (
            "an opening counts as done only if it was, and is not refused for good",
            scene.ack.as_ref().is_none_or(|ack| *ack == AckStatus::Done && done == 1),
        ),
        ("an event has a receipt only after its commit", opens || scene.done <= scene.events),
    ];
    rules.into_iter().filter(|(_, holds)| !holds).map(|(rule, _)| format!("{}, {trouble:?}: {rule} ({problem:?})", driver.name())).collect()
}

#[test]
fn every_driver_meets_every_trouble() {
    #[expect(deprecated, reason = "the HTTP client needs a provider, and these tests use no TLS")]
    drop(rustls::crypto::ring::default_provider().install_default());
    let mut broken = Vec::new();
    for index in 0..drivers(([127, 0, 0, 1], 0).into()).len() {
        for trouble in Trouble::ALL {
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().start_paused(true).build().unwrap();
            broken.extend(runtime.block_on(async {
                suite::pace(Duration::from_millis(10));
                meet(index, trouble).await
            }));
        }
    }
    assert!(broken.is_empty(), "{broken:#?}");
}
