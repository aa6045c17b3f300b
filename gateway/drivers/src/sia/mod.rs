//! SIA DC-09: alarm panels send their events to the gateway, over TCP or UDP. An event is acknowledged only after its commit.
//!
//! ```text
//! listener: only declared source addresses -> frame: checksum, header -> panel: key, time, repetitions -> codes -> event -> ACK
//! ```

mod codes;
mod frame;
mod listener;
mod panel;

use crate::assignment::{Assignments, reap};
use crate::{Command, Driver, Gateway, Link, Outgoing, Trouble};
use async_trait::async_trait;
use panel::Panels;
use spalla_shared::device::Profile;
use spalla_shared::device::driver_spec::Protocol;
use spalla_shared::id::DeviceId;
use spalla_shared::problem::Problem;
use spalla_shared::resource::Device;
use spalla_shared::value::Value;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio::task::JoinSet;

/// Between two looks for silent panels, and two attempts to listen.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

pub(crate) struct SiaDriver {
    /// Used only while a panel is declared.
    pub listen: SocketAddr,
}

#[async_trait]
impl Driver for SiaDriver {
    fn claims(&self, _: &Device, profile: &Profile) -> bool {
        profile.protocol() == Some(Protocol::Sia)
    }

    async fn run(self: Arc<Self>, gateway: Arc<dyn Gateway>) {
        let (panels, mut assignments, mut listeners) = (Arc::new(Panels::default()), Assignments::new(gateway.clone()), JoinSet::new());
        loop {
            tokio::select! {
                devices = assignments.next() => panels.update(&gateway, devices),
                () = tokio::time::sleep(CHECK_INTERVAL), if !panels.is_empty() => {}
                () = reap(&mut listeners) => {}
            }
            if panels.is_empty() {
                listeners.shutdown().await;
                continue;
            }
            let failure = if listeners.is_empty() { listener::start(self.listen, &panels, &mut listeners).await.err() } else { None };
            panels.supervise(
                self.listen.port(),
                failure.map(|error| Trouble::new("no-receiver", format!("cannot listen on {}: {error}", self.listen))),
            );
        }
    }
}

impl Link for SiaDriver {
    fn name(&self) -> &'static str {
        Protocol::Sia.as_str()
    }

    fn prepare<'a>(&'a self, device: &'a DeviceId, _: Command<'a>) -> Result<Box<dyn Outgoing + 'a>, Problem> {
        Err(Problem::spalla("refused", 409, format!("{device} only reports events, and takes no commands")))
    }
}

/// Only the letters and digits stay on which the codes depend.
pub(crate) fn redact_sample(format: &str, data: &str) -> String {
    let (codes, mut kept) = (codes::read(format, data), data.chars().collect::<Vec<_>>());
    for (at, letter) in data.chars().enumerate().filter(|(_, letter)| letter.is_alphanumeric()) {
        kept[at] = 'x';
        if codes::read(format, &kept.iter().collect::<String>()) != codes {
            kept[at] = letter;
        }
    }
    kept.into_iter().collect()
}

pub(crate) fn read_sample(format: &str, data: &str) -> Option<Vec<(String, Value)>> {
    Some(codes::read(format, data)?.iter().map(|code| (code.listed_as(), code.data())).collect())
}

/// For fuzzing: reads the bytes as a stream, and as the message in a frame with a right checksum.
pub fn read_anything(bytes: &[u8]) {
    for mut stream in [bytes.to_vec(), frame::wrap(bytes, false)] {
        while let Some(frame) = frame::take(&mut stream) {
            for key in [None, Some(&[7; 16][..])] {
                if let Some(content) = frame.content(key) {
                    codes::read(&frame.kind, &content.data);
                }
                let mut answer = frame.answer("ACK", key, spalla_shared::time::Timestamp(0));
                assert_eq!(frame::take(&mut answer).map(|answer| answer.sequence), Some(frame.sequence));
            }
        }
    }
}
