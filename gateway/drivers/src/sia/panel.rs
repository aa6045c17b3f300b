//! The declared panels, and what the gateway answers to their frames.

use super::codes::{self, Code};
use super::frame::{Content, Frame};
use crate::assignment::Assigned;
use crate::reporter::Reporter;
use crate::reports::{self, Answer, Event, Gateway, Sample, Transmission, Trouble};
use parking_lot::Mutex;
use sha1::{Digest, Sha1};
use spalla_shared::device::wiring::{SiaWiring, Wiring};
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// How far the time in an encrypted frame may be from ours, by the standard. A recorded frame is useless afterwards.
const BEHIND_MAX_MS: u64 = 40_000;
const AHEAD_MAX_MS: u64 = 20_000;
/// Within this time, the same frame again means that the acknowledgement was lost.
const REPETITION_TIME_MAX: Duration = Duration::from_secs(120);

#[derive(Default)]
pub(super) struct Panels(Mutex<Vec<Arc<Panel>>>);

struct Panel {
    gateway: Arc<dyn Gateway>,
    device: Assigned,
    wiring: SiaWiring,
    link: Mutex<PanelLink>,
    /// The last frame with events that was committed. Locked during a commit, so that its repetition waits.
    committed: tokio::sync::Mutex<Option<(String, Instant)>>,
}

struct PanelLink {
    reporter: Reporter,
    received_at: Option<Instant>,
    /// What was wrong with the last frame.
    fault: Option<Trouble>,
}

impl Panels {
    pub fn update(&self, gateway: &Arc<dyn Gateway>, devices: Vec<Assigned>) {
        let mut panels = self.0.lock();
        panels.retain(|panel| devices.contains(&panel.device));
        for device in devices {
            if let Wiring::Sia(wiring) = device.wiring.clone()
                && !panels.iter().any(|panel| panel.device.id == device.id)
            {
                let link =
                    PanelLink { reporter: Reporter::new(gateway, &device, wiring.source.to_string()), received_at: None, fault: None };
                panels.push(Arc::new(Panel { gateway: gateway.clone(), device, wiring, link: link.into(), committed: None.into() }));
            }
        }
    }

    pub fn is_empty(&self) -> bool {
        self.0.lock().is_empty()
    }

    pub fn has_source(&self, source: IpAddr) -> bool {
        self.0.lock().iter().any(|panel| panel.wiring.source == source)
    }

    /// Takes silent panels offline. `of_receiver`: why none can reach the gateway.
    pub fn supervise(&self, port: u16, of_receiver: Option<Trouble>) {
        for panel in self.0.lock().iter() {
            let (mut link, SiaWiring { account, source, silence_s, .. }) = (panel.link.lock(), &panel.wiring);
            if link.received_at.is_none_or(|at| at.elapsed().as_secs() >= u64::from(*silence_s)) {
                let text = format!("no message of account {account} from {source} at port {port}; check the panel's receiver settings");
                let trouble = of_receiver.clone().or(link.fault.clone()).unwrap_or_else(|| Trouble::new("no-message", text));
                link.reporter.disconnect(Some(trouble));
            }
        }
    }

    /// `None`: no answer, so the panel repeats the frame or uses its other receiver.
    pub async fn answer(&self, source: IpAddr, frame: &Frame) -> Option<Vec<u8>> {
        let panel = self.0.lock().iter().find(|panel| panel.wiring.source == source && panel.wiring.account == frame.account)?.clone();
        let content = match panel.open(frame) {
            Ok(content) => content,
            Err(fault) => {
                let mut link = panel.link.lock();
                link.reporter.set_trouble(Some(fault.clone()));
                link.fault = Some(fault);
                return Some(frame.refusal(panel.gateway.now()));
            }
        };
        // The sender chooses the name of a format.
        let format = ["SIA-DCS", "ADM-CID", "NULL"].into_iter().find(|known| *known == frame.kind).unwrap_or("other");
        panel.gateway.record(&panel.device.id, &|| Sample::new(format, content.data.as_str()));
        let Some(codes) = codes::read(&frame.kind, &content.data) else {
            let trouble = Trouble::new("format", "the last message was not understood; set the panel to SIA-DCS or ADM-CID");
            panel.link.lock().reporter.set_trouble(Some(trouble));
            return Some(frame.answer("DUH", None, panel.gateway.now()));
        };
        (codes.is_empty() || panel.commit(frame, &content, &codes).await).then(|| frame.answer("ACK", panel.key(), panel.gateway.now()))
    }
}

impl Panel {
    fn key(&self) -> Option<&[u8]> {
        self.device.secret.as_ref().filter(|_| self.wiring.is_encrypted).map(|secret| &*secret.key)
    }

    fn open(&self, frame: &Frame) -> Result<Content, Trouble> {
        let (is_encrypted, now) = (self.wiring.is_encrypted, self.gateway.now());
        if frame.is_encrypted != is_encrypted {
            return Err(Trouble::new(
                "encryption",
                "the encryption of the panel differs from the parameter `encryption`; change one of them",
            ));
        }
        let content = frame.content(self.key()).filter(|_| self.key().is_some() == is_encrypted);
        let content = content
            .ok_or_else(|| Trouble::new("panel-key", "cannot read the message; enter the key of the panel with `spalla device secret`"))?;
        if is_encrypted && content.time.is_none_or(|time| now.since(time) > BEHIND_MAX_MS || time.since(now) > AHEAD_MAX_MS) {
            return Err(Trouble::new("clock", "the time in the message is wrong; set the clock of the panel, which must send UTC"));
        }
        let mut link = self.link.lock();
        (link.received_at, link.fault) = (Some(Instant::now()), None);
        link.reporter.connect();
        Ok(content)
    }

    /// Whether the gateway has taken all its events.
    async fn commit(&self, frame: &Frame, content: &Content, codes: &[Code]) -> bool {
        let (mut committed, identity) = (self.committed.lock().await, format!("{} {}", frame.sequence, content.data));
        if committed.as_ref().is_some_and(|(last, at)| *last == identity && at.elapsed() < REPETITION_TIME_MAX) {
            return true;
        }
        let (device, address) = (&self.device.id, &self.wiring.source.to_string());
        let transmission =
            Transmission { sender: device.as_str(), address, content: identity.as_bytes(), is_repeatable: true, ..Transmission::default() };
        let reception = self.gateway.receive(transmission);
        for code in codes {
            let text = code.listed_as();
            let listed = self.device.profile.driver.as_ref().map(|spec| spec.meaning(&text)).unwrap_or_default();
            for name in &self.gateway.interpret(device, reports::Code::new(&text, listed)).names {
                // By this id, the log recognises a recorded frame that is sent again while its time is valid.
                let time = content.time.filter(|_| frame.is_encrypted);
                let id = time.map(|time| hex::encode(Sha1::digest(format!("{} {identity} {code:?} {name}", time.millis()))).into());
                let event = Event { id, time: None, historical: code.is_old, data: code.data() };
                if self.gateway.event(device, name, event, &reception).await != Answer::Accepted {
                    return false;
                }
            }
        }
        *committed = Some((identity, Instant::now()));
        true
    }
}
