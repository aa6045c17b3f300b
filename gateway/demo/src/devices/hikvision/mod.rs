//! A simulated Hikvision controller with four doors, for the demo and for tests. It has the quirks that users of real devices report, and
//! faults on demand. It is our reading of the protocol, and no evidence of what a real device does.
//!
//! `server` speaks HTTP with a digest login; `controller` has the people, decides about cards, and answers ISAPI requests.

mod controller;
mod server;

pub use controller::{Controller, Fault};
pub use server::{PASSWORD, USER};

use jiff::Timestamp;
use parking_lot::{Mutex, MutexGuard};
use serde_json::json;
use std::net::SocketAddr;
use std::sync::Arc;
use tokio::net::TcpListener;

/// Cheap to clone. The server runs until the runtime ends.
#[derive(Clone)]
pub struct Hikvision {
    address: SocketAddr,
    controller: Arc<Mutex<Controller>>,
}

impl Hikvision {
    /// Listens on loopback; port 0 is any free one. `utc_offset_s`: the time zone of its clock.
    pub async fn start(port: u16, utc_offset_s: i32) -> std::io::Result<Self> {
        let offset = jiff::tz::Offset::from_seconds(utc_offset_s).map_err(std::io::Error::other)?;
        let listener = TcpListener::bind(("127.0.0.1", port)).await?;
        let (address, controller) = (listener.local_addr()?, Arc::new(Mutex::new(Controller::new(offset))));
        tokio::spawn(server::serve(listener, controller.clone()));
        Ok(Self { address, controller })
    }

    pub fn url(&self) -> String {
        format!("http://{}", self.address)
    }

    /// Requests wait while it is held.
    pub fn state(&self) -> MutexGuard<'_, Controller> {
        self.controller.lock()
    }

    /// Somebody shows a card or a QR code. Returns whether the door opens.
    pub fn present(&self, door: u64, card: &str) -> bool {
        self.state().present(door, card, Timestamp::now())
    }

    /// Whether the card would open the door at that time.
    pub fn admits(&self, door: u64, card: &str, at: Timestamp) -> bool {
        self.state().decide(door, card, at) == controller::ADMITTED
    }

    /// An event without a person: `minor` 27 is a forced door, 28 a held one.
    pub fn report(&self, door: u64, minor: u64) {
        self.state().record(json!({ "doorNo": door }), minor, Timestamp::now());
    }

    /// A person whom an operator has entered at the device, with permanent access to door 1.
    pub fn add_person(&self, id: &str, name: &str, card: &str) {
        let valid = json!({ "enable": false, "beginTime": "2000-01-01T00:00:00", "endTime": "2030-01-01T00:00:00", "timeType": "local" });
        let plan = json!([{ "doorNo": 1, "planTemplateNo": "1" }]);
        let mut state = self.state();
        state.people.insert(id.into(), json!({ "employeeNo": id, "name": name, "Valid": valid, "doorRight": "1", "RightPlan": plan }));
        state.cards.insert(card.into(), id.into());
    }

    /// Without its network, it closes every connection, and still decides about cards.
    pub fn set_down(&self, is_down: bool) {
        self.state().set_down(is_down);
    }

    /// Applies to the next request whose path contains `step`, e.g. `UserInfo/SetUp`.
    pub fn fail_next(&self, step: &str, fault: Fault) {
        self.state().faults.push((step.into(), fault));
    }
}
