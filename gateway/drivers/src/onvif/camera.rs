//! Keeps one subscription at a camera. After a fault it subscribes again, because cameras forget subscriptions in many ways.

use super::notifications::{self, Notification, lifetime, text};
use super::soap::{Failure, Operation, Soap};
use crate::assignment::Assigned;
use crate::reporter::Reporter;
use crate::reports::{Code, Gateway, Sample, Trouble};
use spalla_shared::device::driver_spec::DriverSpec;
use spalla_shared::device::wiring::{OnvifWiring, Wiring};
use spalla_shared::value::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep, sleep_until};

/// Always in seconds: some cameras misread minutes.
const LIFETIME_S: u64 = 120;
/// Some cameras fail under more frequent renewals.
const RENEWAL_PAUSE_MIN: Duration = Duration::from_secs(10);
const PULL: &str = "<Timeout>PT10S</Timeout><MessageLimit>64</MessageLimit>";
/// For cameras that answer at once even without events.
const PULL_INTERVAL_MIN: Duration = Duration::from_millis(500);
/// Some cameras close a pull that finds no events, and keep the subscription. One that ends sooner has not waited for any.
const IDLE_PULL_MIN: Duration = Duration::from_secs(1);
const RETRY_DELAY_MIN: Duration = Duration::from_secs(1);
const RETRY_DELAY_MAX: Duration = Duration::from_secs(30);
/// Cameras lock a user out after a few refused logins. A new login is tried at once.
const LOGIN_PAUSE: Duration = Duration::from_secs(3_600);
/// Rules and inputs that are on at the same time, for one event or property.
const SOURCES_MAX: usize = 64;

type Active = BTreeMap<Arc<str>, BTreeSet<(String, String)>>;

struct Camera<'a> {
    spec: &'a DriverSpec,
    reporter: Reporter,
    /// The topics and sources that are on, by event or property.
    active: Active,
    /// The same at the end of the last subscription, unless the camera was offline since. Their alarms are raised already.
    active_before: Active,
    /// In the current subscription.
    has_pulled: bool,
}

/// Runs until dropped.
pub(super) async fn watch(gateway: Arc<dyn Gateway>, device: Assigned) {
    let (Wiring::Onvif(wiring, _), Some(spec)) = (&device.wiring, &device.profile.driver) else { return std::future::pending().await };
    let host = &wiring.host;
    let reporter = Reporter::new(&gateway, &device, host.to_string());
    let mut camera = Camera { spec, reporter, active: Active::new(), active_before: Active::new(), has_pulled: false };
    let mut delay = RETRY_DELAY_MIN;
    loop {
        let Err(failure) = camera.subscribe(&gateway, wiring, &device).await;
        camera.active_before = std::mem::take(&mut camera.active);
        delay = match failure {
            // The subscription has ended, or the clock of the camera has jumped.
            _ if std::mem::take(&mut camera.has_pulled) => RETRY_DELAY_MIN,
            Failure::Login => {
                let text = "the camera needs another login; enter that of an ONVIF user with `spalla device secret`";
                camera.reporter.disconnect(Some(Trouble::new("login", text)));
                LOGIN_PAUSE
            }
            Failure::Unreachable(reason) if reason.contains("certificate") => {
                let text = format!("cannot trust {host}: {reason}; enter the fingerprint of its certificate as `certificate_sha256`");
                camera.reporter.disconnect(Some(Trouble::new("certificate", text)));
                RETRY_DELAY_MAX.min(delay * 2)
            }
            Failure::Unreachable(reason) | Failure::Closed(reason) => {
                camera.reporter.disconnect(Some(Trouble::new("unreachable", format!("cannot reach {host}: {reason}"))));
                RETRY_DELAY_MAX.min(delay * 2)
            }
            Failure::Fault(reason) => {
                let text = format!("cannot get the events of {host}: {reason}; check the port, and that ONVIF is enabled");
                camera.reporter.disconnect(Some(Trouble::new("no-events", text)));
                RETRY_DELAY_MAX.min(delay * 2)
            }
        };
        sleep(delay).await;
    }
}

impl Camera<'_> {
    async fn subscribe(&mut self, gateway: &Arc<dyn Gateway>, wiring: &OnvifWiring, device: &Assigned) -> Result<Infallible, Failure> {
        let mut soap = Soap::connect(gateway, wiring, device.secret.clone()).await?;
        let services = soap.call(Operation::GetCapabilities, "<Category>All</Category>").await?;
        soap.follow(text(&services, &["Capabilities", "Events", "XAddr"])).await?;
        let wanted = format!("<InitialTerminationTime>PT{LIFETIME_S}S</InitialTerminationTime>");
        let subscription = soap.call(Operation::CreatePullPointSubscription, &wanted).await?;
        soap.follow(text(&subscription, &["SubscriptionReference", "Address"])).await?;
        let Err(failure) = self.pull(&mut soap, renewal(&subscription)).await;
        // A camera has room for only a few subscriptions.
        if !matches!(failure, Failure::Login) {
            _ = tokio::time::timeout(RETRY_DELAY_MIN, soap.call(Operation::Unsubscribe, "")).await;
        }
        Err(failure)
    }

    async fn pull(&mut self, soap: &mut Soap, mut renew_at: Instant) -> Result<Infallible, Failure> {
        loop {
            let started = Instant::now();
            let (response, is_answered) = match soap.call(Operation::PullMessages, PULL).await {
                Err(Failure::Closed(_)) if started.elapsed() >= IDLE_PULL_MIN => (Value::Null, false),
                response => (response?, true),
            };
            self.has_pulled = true;
            self.reporter.connect();
            self.reporter.record(|| Sample::new("PullMessagesResponse", response.clone()));
            notifications::read(&response).into_iter().for_each(|notification| self.receive(notification));
            for (name, sources) in &self.active {
                self.reporter.reading(name, Value::Bool(!sources.is_empty()));
            }
            if renew_at <= Instant::now() {
                // Pulling keeps the subscription alive on cameras that cannot renew it.
                let renewed = soap.call(Operation::Renew, &format!("<TerminationTime>PT{LIFETIME_S}S</TerminationTime>")).await;
                renew_at = match renewed {
                    // Nothing shows any more that a camera is behind these connections.
                    Err(failure @ (Failure::Unreachable(_) | Failure::Closed(_))) if !is_answered => return Err(failure),
                    renewed => renewal(&renewed.unwrap_or_default()),
                };
            }
            sleep_until(started + PULL_INTERVAL_MIN).await;
        }
    }

    fn receive(&mut self, Notification { topic, source, is_on, is_initial, data }: Notification) {
        let listed = self.spec.meaning(&topic);
        // Each subscription begins with all that is off, which is not worth counting.
        if is_on == Some(false) && listed.names.is_empty() && !self.active.values().flatten().any(|(active, _)| *active == topic) {
            return;
        }
        for name in &self.reporter.interpret(Code::new(&topic, listed)) {
            // Cameras repeat a state, and report one movement under several topics.
            let has_begun = is_on.is_none_or(|is_on| {
                let (sources, key) = (self.active.entry(name.clone()).or_default(), (topic.clone(), source.clone()));
                let is_reported =
                    sources.contains(&key) || !self.reporter.profile.is_alarm(name) && sources.iter().any(|(other, _)| *other != topic);
                if !is_on {
                    sources.remove(&key);
                } else if sources.len() < SOURCES_MAX {
                    sources.insert(key);
                }
                is_on && !is_reported
            });
            // An alarm is a state, so it counts also if it began before the subscription.
            let was_on = self.active_before.get(name).is_some_and(|sources| sources.contains(&(topic.clone(), source.clone())));
            let is_missed_alarm = is_on == Some(true) && !was_on && self.reporter.profile.is_alarm(name);
            if has_begun && (!is_initial || is_missed_alarm) {
                self.reporter.event(name, data.clone(), Some(Instant::now()));
            }
        }
    }
}

fn renewal(granted: &Value) -> Instant {
    let wanted = Duration::from_secs(LIFETIME_S);
    Instant::now() + (lifetime(granted).unwrap_or(wanted).min(wanted) / 2).max(RENEWAL_PAUSE_MIN)
}
