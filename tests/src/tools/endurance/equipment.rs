//! What the gateways talk to: turnstiles and readers with MQTT, a Modbus relay, and an HRMS. All of them reconnect or keep listening.

use super::model::{Employment, Mode, Model};
use super::outages::Outages;
use crate::device::{Device, Login};
use crate::stub_system;
use crate::tools::company::devices::Simulated;
use serde_json::{Value, json};
use spalla_broker::client::Version;
use spalla_shared::device::CommandPayload;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::{Duration, Instant};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

/// The door on the relay.
pub const STORE: &str = "depot/store";
/// Thousands of devices that retry faster take the processor from the gateway that they wait for.
const RECONNECT_DELAY_MAX: Duration = Duration::from_secs(2);
const PAGE_LEN: usize = 250;
const READ_COILS: u8 = 1;
const READ_INPUTS: u8 = 2;
const WRITE_COIL: u8 = 5;
/// As in the profile `waveshare-strike`.
const PULSE_COIL: u16 = 512;

#[derive(Default)]
pub struct State {
    pub model: Model,
    pub outages: Outages,
    /// By turnstile.
    pub modes: BTreeMap<String, Mode>,
    /// A turnstile for each command that has unlocked it.
    pub unlocked: Vec<String>,
    pub is_relay_held: bool,
    pulse_until: Option<Instant>,
    /// The contractors in the HRMS, by number.
    pub hrms: Vec<Employment>,
}

#[derive(Clone, Default)]
pub struct Equipment(Arc<Mutex<State>>);

/// Id and card.
pub fn contractor(number: usize) -> (String, String) {
    (format!("contractor-{number}@example.com"), (5_000_000 + number).to_string())
}

impl Equipment {
    pub fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().expect("no panic")
    }

    /// The device records every opening, also a repeated or expired one, which a careful device would ignore.
    pub async fn connect(&self, login: Login) -> Simulated {
        let device = Device::connect(&login, Version::V5).await;
        device.subscribe_to_commands().await.expect("the subscription is granted");
        device.client.set_reconnect_delay_max(RECONNECT_DELAY_MAX);
        let equipment = self.clone();
        let mut executed = BTreeSet::new();
        Simulated::run(device, Duration::ZERO, move |command: CommandPayload| {
            if command.name == "open" {
                let badge = command.args.get("credentialId").and_then(|badge| badge.as_str()).unwrap_or_default().to_owned();
                equipment.state().model.uses.entry((login.id.clone(), badge)).or_default().openings.push(Instant::now());
            } else if executed.insert(command.id) {
                let mode = match command.name.as_str() {
                    "lockdown" => Mode::LockedDown,
                    "resume" => Mode::Normal,
                    _ => Mode::Released,
                };
                if mode == Mode::Released {
                    equipment.state().unlocked.push(login.id.clone());
                }
                equipment.state().modes.insert(login.id.clone(), mode);
            }
        })
    }

    /// Returns `host:port`.
    pub async fn start_relay(&self) -> String {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let (address, equipment) = (listener.local_addr().expect("an address").to_string(), self.clone());
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                tokio::spawn(equipment.clone().serve_relay(stream));
            }
        });
        address
    }

    async fn serve_relay(self, mut stream: TcpStream) -> std::io::Result<()> {
        let mut request = [0; 12];
        loop {
            stream.read_exact(&mut request).await?;
            let response = self.answer_relay(request);
            stream.write_all(&response).await?;
        }
    }

    /// Modbus TCP: transaction, protocol, length, unit, function, address, and a value or a count.
    fn answer_relay(&self, request: [u8; 12]) -> Vec<u8> {
        let (mut state, now) = (self.state(), Instant::now());
        let [address, value] = [8, 10].map(|at: usize| u16::from_be_bytes([request[at], request[at + 1]]));
        match (request[7], address) {
            (WRITE_COIL, PULSE_COIL) => {
                state.pulse_until = Some(now + Duration::from_millis(100 * u64::from(value)));
                state.model.uses.entry((STORE.into(), String::new())).or_default().openings.push(now);
            }
            (WRITE_COIL, _) => {
                state.is_relay_held = value != 0;
                state.pulse_until = None;
            }
            (function @ (READ_COILS | READ_INPUTS), _) => {
                let is_on = function == READ_COILS && (state.is_relay_held || state.pulse_until.is_some_and(|until| now < until));
                return vec![request[0], request[1], 0, 0, 0, 4, request[6], function, 1, u8::from(is_on)];
            }
            _ => panic!("the relay has received {request:?}"),
        }
        request.to_vec()
    }

    /// Returns `host:port`.
    pub async fn start_hrms(&self) -> String {
        let equipment = self.clone();
        stub_system::start(move |request| {
            let start: usize = request.split_once("startIndex=")?.1.split([' ', '&']).next()?.parse().ok()?;
            let hrms = equipment.state().hrms.clone();
            let listed: Vec<usize> = (0..hrms.len()).filter(|number| hrms[*number] != Employment::Erased).collect();
            let record = |number: &usize| {
                let (id, card) = contractor(*number);
                json!({ "id": id, "name": format!("Contractor {number:05}"), "card": card, "active": hrms[*number] == Employment::Active })
            };
            let page: Vec<Value> = listed.iter().skip(start.saturating_sub(1)).take(PAGE_LEN).map(record).collect();
            Some(json!({ "startIndex": start, "itemsPerPage": page.len(), "totalResults": listed.len(), "Resources": page }))
        })
        .await
    }
}
