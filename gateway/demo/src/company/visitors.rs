//! Simulated visitors. Each is invited, scans a document, waits for the approval of the host, receives a pass by notification, presents it at
//! the entrance and later at the exit, repeatedly if the door does not open, and is checked out.

use super::staff;
use crate::mesh::environment::{Environment, HQ, Streams};
use crate::terminal::print_event;
use serde_json::json;
use spalla_api::access::visits::actions::{CheckOutVisitor, VisitCheckOut};
use spalla_api::access::visits::booking::{CreateVisit, NewCar, NewVisit, NewVisitor};
use spalla_api::access::visits::list::{ListVisits, ShowVisit, VisitQuery};
use spalla_api::flows::instances::ShowInstance;
use spalla_api::flows::work_items::{ListWorkItems, WorkItemQuery};
use spalla_shared::id::DeviceId;
use std::collections::{BTreeMap, HashMap};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::Instant;

/// Devices at hq.
const SCANNER: &str = "hq/id-scanner";
const READER_IN: &str = "hq/qr-turnstile-1";
const READER_OUT: &str = "hq/qr-turnstile-2";
const DOOR_IN: &str = "hq/turnstile-1";
const DOOR_OUT: &str = "hq/turnstile-2";
const ROOMS: [&str; 3] = ["orion", "vega", "lyra"];
const RECEPTION: &str = "rita@example.com";

/// Names and companies of the visitors, in turn.
const GUESTS: [(&str, &str); 24] = [
    ("Maria Lindner", "Lindner Architects"),
    ("Tomasz Nowak", "Baltic Freight"),
    ("Chiara Rossi", "Rossi Design"),
    ("Ahmed Hassan", "Delta Engineering"),
    ("Sophie Martin", "Lumen Energy"),
    ("Jonas Weber", "Weber Lifts"),
    ("Priya Nair", "Northwind Analytics"),
    ("Lucas Silva", "Silva Catering"),
    ("Hanna Virtanen", "Aalto Consulting"),
    ("David O'Connor", "Harbour Insurance"),
    ("Mei Chen", "Jade Optics"),
    ("Elena Petrova", "Volga Software"),
    ("Nadia Karim", "Atlas Glassworks"),
    ("Peter Lund", "Nordic Coatings"),
    ("Isabel Moreno", "Moreno Legal"),
    ("Kenji Mori", "Kita Precision"),
    ("Laura Bianchi", "Vetro Milano"),
    ("Samuel Adeyemi", "Crest Logistics"),
    ("Eva Horak", "Horak Audit"),
    ("Martin Dubois", "Prisme Labs"),
    ("Leila Farouk", "Oasis Medical"),
    ("Henrik Berg", "Fjord Marine"),
    ("Carmen Vidal", "Sol Sensors"),
    ("Omar Siddiqui", "Meridian Capital"),
];
/// How long the door of a room stays open for one person.
const DOOR_OPEN_TIME: Duration = Duration::from_secs(4);
/// Delay before a visitor presents the code again at a closed door.
const PRESENT_INTERVAL: Duration = Duration::from_secs(4);
/// How often a visitor presents the code at one door.
const PRESENT_COUNT_MAX: u32 = 60;
/// How often a visitor who waits for the pass asks whether the visit has ended.
const STATUS_POLLS_MAX: u32 = 120;
/// A visit that takes longer counts as unfinished.
pub const VISIT_TIME_MAX: Duration = Duration::from_secs(240);

/// The same while a person tries the demo, who may take their time to answer.
const PATIENCE: Duration = Duration::from_secs(60 * 60);
const HOST: &str = "anna@example.com";

/// How often a visitor with a booking looks whether the visit is known.
const CALENDAR_POLL_INTERVAL: Duration = Duration::from_secs(2);

/// Name and company of a visitor. Each has another name, because nobody can be invited twice for one time.
fn guest(number: u64) -> (String, &'static str) {
    let number = usize::try_from(number).unwrap_or_default();
    let names = |at: usize| GUESTS[at % GUESTS.len()].0.split_once(' ').unwrap_or_default();
    let (round, generation) = (number / GUESTS.len(), number / GUESTS.len().pow(2));
    let suffix = if generation == 0 { String::new() } else { format!(" {}", generation + 1) };
    (format!("{} {}{suffix}", names(number + round).0, names(number).1), GUESTS[number % GUESTS.len()].1)
}

/// Grows while the visitor waits.
fn poll_interval(since: Instant) -> Duration {
    (since.elapsed() / 10).clamp(Duration::from_millis(200), Duration::from_secs(10))
}

fn room(number: u64) -> &'static str {
    ROOMS[usize::try_from(number).unwrap_or_default() % ROOMS.len()]
}

#[derive(Clone, Copy, Debug, Default)]
pub struct Tally {
    pub started: u64,
    pub completed: u64,
    pub faulted: u64,
    pub unfinished: u64,
}

impl Tally {
    pub fn ended(&self) -> u64 {
        self.completed + self.faulted + self.unfinished
    }
}

/// The QR code from a notification.
#[derive(Clone)]
struct Code {
    token: String,
    credential: String,
}

/// How a simulated visit goes.
#[derive(Clone, Copy)]
pub struct VisitPlan {
    pub host: &'static str,
    /// Minutes from now to the booked start and end.
    pub booked: (i64, i64),
    /// The time inside.
    pub stay: Duration,
    /// The visitor gives up after this time.
    pub time_max: Duration,
    /// The host has booked the visit in the calendar. Otherwise reception enters it.
    pub is_from_calendar: bool,
    /// The host answers without the usual delay.
    pub is_admitted_at_once: bool,
}

impl VisitPlan {
    /// For the demo that a person tries.
    pub fn patient(stay: Duration) -> Self {
        Self { host: HOST, booked: (-5, 240), stay, time_max: PATIENCE + stay, is_from_calendar: false, is_admitted_at_once: false }
    }
}

/// State shared by all simulated visitors.
pub struct Visitors {
    environment: Arc<Environment>,
    next: AtomicU64,
    /// Part of all ids, so that they are new in each run.
    run: String,
    /// Visit id -> QR code, after its notification.
    codes: Mutex<HashMap<String, watch::Sender<Option<Code>>>>,
    /// (door, visit) -> how often the door opened for it.
    passed: watch::Sender<BTreeMap<(DeviceId, String), u32>>,
    pub tally: watch::Sender<Tally>,
    /// Why visits could not be entered.
    rejections: Mutex<Vec<String>>,
}

impl Visitors {
    pub fn new(environment: Arc<Environment>, streams: Streams) -> Arc<Self> {
        let visitors = Arc::new(Self {
            environment,
            next: AtomicU64::new(1),
            run: format!("{:06x}", rand::random::<u32>() & 0xff_ffff),
            codes: Mutex::default(),
            passed: watch::Sender::new(BTreeMap::new()),
            tally: watch::Sender::new(Tally::default()),
            rejections: Mutex::default(),
        });
        tokio::spawn(visitors.clone().handle_streams(streams));
        visitors
    }

    /// One visit that reception enters, until the exit; `stay` is the time inside.
    pub async fn visit(self: Arc<Self>, stay: Duration) {
        self.play(VisitPlan { time_max: VISIT_TIME_MAX, ..VisitPlan::patient(stay) }).await;
    }

    /// The same with a visitor who waits long for an answer.
    pub async fn patient_visit(self: Arc<Self>, stay: Duration) {
        self.play(VisitPlan::patient(stay)).await;
    }

    /// The same for a visit that the host has booked in the calendar.
    pub async fn booked_visit(self: Arc<Self>, stay: Duration) {
        self.play(VisitPlan { is_from_calendar: true, ..VisitPlan::patient(stay) }).await;
    }

    /// Only the invitation. Returns the id of the visit.
    pub async fn invite(&self, plan: VisitPlan) -> Option<String> {
        let (number, key) = self.next_key();
        self.enter(&key, number, plan, Instant::now() + plan.time_max).await
    }

    /// An invited visitor puts a document on the scanner.
    pub async fn scan(&self, visit: &str) -> Option<()> {
        let number = rand::random::<u32>() % 1_000_000;
        let data = json!({ "id": format!("{visit}-scan-{number}"), "visitId": visit, "document": format!("P{number:06}"), "valid": true });
        self.device(SCANNER)?.event("document-read", data).await;
        Some(())
    }

    fn next_key(&self) -> (u64, String) {
        let number = self.next.fetch_add(1, Ordering::Relaxed);
        (number, format!("visit-{}-{number}", self.run))
    }

    /// One visit, from the invitation to the exit.
    pub async fn play(self: Arc<Self>, plan: VisitPlan) {
        let (number, key) = self.next_key();
        let until = Instant::now() + plan.time_max;
        // Messages name a booked visit by the id of its booking.
        let entered = match plan.is_from_calendar {
            true => self.book(&key, number, until).await.map(|id| (id, key)),
            false => self.enter(&key, number, plan, until).await.map(|id| (id.clone(), id)),
        };
        let mut outcome = None;
        if let Some((id, reference)) = entered {
            let (code_tx, mut code_rx) = watch::channel(None);
            if let Ok(mut codes) = self.codes.lock() {
                codes.insert(reference.clone(), code_tx);
            }
            outcome = self.attend(&id, &reference, plan, until, &mut code_rx).await;
            if let Ok(mut codes) = self.codes.lock() {
                codes.remove(&reference);
            }
        }
        self.environment.observations.record_progress();
        self.tally.send_modify(|tally| match outcome.as_deref() {
            Some("completed") => tally.completed += 1,
            Some(_) => tally.faulted += 1,
            None => tally.unfinished += 1,
        });
    }

    /// Reception invites the visitor, at any gateway. Returns the id of the visit.
    async fn enter(&self, visit: &str, number: u64, plan: VisitPlan, until: Instant) -> Option<String> {
        let now = jiff::Timestamp::now();
        let (name, company) = guest(number);
        print_event(&format!("{name} of {company} is invited"));
        let body = NewVisit {
            site: Some("hq".into()),
            key: Some(visit.into()),
            visitor: NewVisitor { name, company: Some(company.into()), phone: Some(format!("+49 555 {number:04}")), email: None },
            host: Some(plan.host.into()),
            room: Some(room(number).into()),
            car: number.is_multiple_of(3).then(|| NewCar { plate: Some(format!("B-SP {number}")), charging: number.is_multiple_of(6) }),
            from: Some((now + jiff::SignedDuration::from_mins(plan.booked.0)).to_string()),
            until: Some((now + jiff::SignedDuration::from_mins(plan.booked.1)).to_string()),
            ..NewVisit::default()
        };
        match self.environment.api.anywhere_as(RECEPTION, || CreateVisit { body: body.clone() }, until).await {
            Ok(entered) => Some(entered.data.id),
            Err(error) => {
                if let Ok(mut rejections) = self.rejections.lock() {
                    rejections.push(format!("{visit}: {error:#}"));
                }
                None
            }
        }
    }

    /// Why visits could not be entered; at most one reason for each visit.
    pub fn rejections(&self) -> Vec<String> {
        self.rejections.lock().map(|rejections| rejections.clone()).unwrap_or_default()
    }

    /// The host books the visit in the calendar. Returns the id of the visit, which exists after the next run of the feed.
    async fn book(&self, visit: &str, number: u64, until: Instant) -> Option<String> {
        let now = jiff::Timestamp::now();
        let (name, company) = guest(number);
        print_event(&format!("{name} of {company} is invited"));
        let address = format!("{}@example.org", name.to_lowercase().replace([' ', '\''], "."));
        let booking = json!({
            "id": visit, "name": name, "email": address, "title": format!("Meeting with {company}"), "host": HOST,
            "place": format!("Meeting room {}", room(number)),
            "from": (now + jiff::SignedDuration::from_mins(1)).to_string(),
            "until": (now + jiff::SignedDuration::from_hours(2)).to_string(),
        });
        self.environment.api.http().post(format!("{}/calendar/visits", self.environment.services)).json(&booking).send().await.ok()?;
        let query = VisitQuery { state: Some("expected".into()), search: Some(name), ..VisitQuery::default() };
        while Instant::now() < until {
            if let Ok(listed) = self.environment.api.anywhere(|| ListVisits { query: query.clone() }, until).await
                && let Some(found) = listed.data.into_iter().next()
            {
                return Some(found.id);
            }
            tokio::time::sleep(CALENDAR_POLL_INTERVAL).await;
        }
        None
    }

    /// From the document scanner to the exit. Returns the final status of the instance; `None` if it does not end in time.
    async fn attend(
        &self,
        id: &str,
        visit: &str,
        plan: VisitPlan,
        until: Instant,
        code_rx: &mut watch::Receiver<Option<Code>>,
    ) -> Option<String> {
        self.tally.send_modify(|tally| tally.started += 1);
        self.environment.observations.record_progress();
        let instance = &self.instance(id, until).await?;
        self.scan(visit).await?;
        if plan.is_admitted_at_once {
            self.admit(instance, until).await?;
        }
        // The status comes with the whole trace, so a patient visitor asks rarely.
        let status_interval = plan.time_max / STATUS_POLLS_MAX;
        let code = loop {
            let received = code_rx.borrow_and_update().clone();
            if let Some(code) = received
                && !self.awaits_admission(id).await
            {
                break code;
            }
            tokio::select! {
                changed = code_rx.changed() => changed.ok()?,
                () = tokio::time::sleep(status_interval) => if let Some(status) = self.final_status(instance).await { return Some(status) },
                () = tokio::time::sleep_until(until) => return None,
            }
        };
        self.present(READER_IN, DOOR_IN, visit, &code, until).await?;
        tokio::time::sleep(plan.stay).await;
        // Somebody may have checked the visitor out meanwhile.
        if let Some(status) = self.final_status(instance).await {
            return Some(status);
        }
        self.present(READER_OUT, DOOR_OUT, visit, &code, until).await?;
        let check_out = || CheckOutVisitor { id: id.into(), body: VisitCheckOut { returns: false } };
        self.environment.api.anywhere_as(RECEPTION, check_out, until).await.ok()?;
        let since = Instant::now();
        while Instant::now() < until {
            if let Some(status) = self.final_status(instance).await {
                return Some(status);
            }
            tokio::time::sleep(poll_interval(since)).await;
        }
        None
    }

    /// Answers for the host as soon as the flow asks.
    async fn admit(&self, instance: &str, until: Instant) -> Option<()> {
        let query = WorkItemQuery { instance: Some(instance.into()), ..WorkItemQuery::default() };
        while Instant::now() < until {
            let items = self.environment.api.at(HQ).call(ListWorkItems { query: query.clone() }).await;
            if let Some(item) = items.iter().flat_map(|items| &items.data).find(|item| item.to.starts_with("user:")) {
                staff::complete(&self.environment, HQ, item).await;
                return Some(());
            }
            tokio::time::sleep(Duration::from_millis(200)).await;
        }
        None
    }

    /// Presents the code at a reader until the door opens.
    async fn present(&self, reader: &str, door: &str, visit: &str, code: &Code, until: Instant) -> Option<()> {
        let door = DeviceId::new(door);
        let mut passed = self.passed.subscribe();
        for attempt in 1..=PRESENT_COUNT_MAX {
            // Each attempt is a new event with its own id.
            let id = format!("{visit}-{}-{attempt}", door.name());
            self.environment.observations.record_presented(door.as_str(), &code.credential);
            self.device(reader)?
                .event("presented", json!({ "id": id, "time": jiff::Timestamp::now().to_string(), "token": code.token }))
                .await;
            let opened = passed.wait_for(|passed| passed.contains_key(&(door.clone(), visit.to_owned())));
            if let Ok(Ok(_)) = tokio::time::timeout(PRESENT_INTERVAL, opened).await {
                return Some(());
            }
            if Instant::now() > until {
                return None;
            }
        }
        None
    }

    /// The instance that receives the visitor, as soon as the building has the invitation.
    pub async fn instance(&self, id: &str, until: Instant) -> Option<String> {
        let since = Instant::now();
        while Instant::now() < until {
            if let Ok(visit) = self.environment.api.at(HQ).call(ShowVisit { id: id.into() }).await
                && visit.data.instance != id
            {
                return Some(visit.data.instance);
            }
            tokio::time::sleep(poll_interval(since)).await;
        }
        None
    }

    /// Until then, a pass opens only the car park.
    async fn awaits_admission(&self, id: &str) -> bool {
        let shown = self.environment.api.at(HQ).call(ShowVisit { id: id.into() }).await;
        shown.is_ok_and(|visit| visit.data.journey.is_some_and(|journey| !journey.admitted))
    }

    async fn final_status(&self, instance: &str) -> Option<String> {
        let shown = self.environment.api.at(HQ).call(ShowInstance { id: instance.into() }).await.ok()?;
        Some(shown.data.instance.status).filter(|status| !matches!(status.as_str(), "running" | "suspended"))
    }

    fn device(&self, id: &str) -> Option<&crate::devices::device::Device> {
        self.environment.devices.get(&DeviceId::new(id))
    }

    /// Simulates the contact of a door whose lock was opened: open while a person walks through.
    fn open_door(&self, lock: &DeviceId) {
        let Some(room) = lock.name().strip_prefix("lock-") else { return };
        let contact = DeviceId::of(&lock.site(), &format!("contact-{room}"));
        let (Some(lock), Some(contact)) = (self.environment.devices.get(lock).cloned(), self.environment.devices.get(&contact).cloned())
        else {
            return;
        };
        tokio::spawn(async move {
            lock.state("locked", json!(false)).await;
            contact.state("open", json!(true)).await;
            tokio::time::sleep(DOOR_OPEN_TIME).await;
            contact.state("open", json!(false)).await;
            lock.report_door().await;
        });
    }

    /// Passes QR codes to their visitors, and publishes the `passed` events of turnstiles.
    async fn handle_streams(self: Arc<Self>, mut streams: Streams) {
        // Credential -> visit, from the notifications.
        let mut visits: HashMap<String, String> = HashMap::new();
        loop {
            tokio::select! {
                Some(notification) = streams.notifications.recv() => {
                    self.environment.observations.record_progress();
                    let field = |name: &str| notification.data[name].as_str().map(str::to_owned);
                    if let (Some(visit), Some(token), Some(credential)) = (field("visit"), field("qr"), field("credentialId")) {
                        visits.insert(credential.clone(), visit.clone());
                        if let Ok(codes) = self.codes.lock() && let Some(code_tx) = codes.get(&visit) {
                            code_tx.send_replace(Some(Code { token, credential }));
                        }
                    }
                }
                Some((device, command)) = streams.device_actions.recv() => {
                    print_event(&format!("{device}: {}", command.name));
                    self.open_door(&device);
                    let Some(credential) = command.args.get("credentialId").and_then(|id| id.as_str()) else { continue };
                    self.environment.observations.record_opened(device.as_str(), credential);
                    let direction = if device.as_str() == DOOR_OUT { "out" } else { "in" };
                    if let Some(turnstile) = self.environment.devices.get(&device).filter(|door| door.has_event("passed")) {
                        turnstile.event("passed", json!({ "id": format!("passed-{}", command.id), "direction": direction, "credentialId": credential })).await;
                    }
                    if let Some(visit) = visits.get(credential) {
                        self.passed.send_modify(|passed| *passed.entry((device.clone(), visit.clone())).or_default() += 1);
                    }
                }
                else => return,
            }
        }
    }
}
