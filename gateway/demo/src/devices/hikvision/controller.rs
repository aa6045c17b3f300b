//! What the controller stores and decides, and its answers to ISAPI requests.

use jiff::Timestamp;
use jiff::tz::Offset;
use serde_json::{Value, json};
use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;
use tokio::sync::broadcast;

/// Minor codes of events.
pub(super) const ADMITTED: u64 = 1;
const NO_RIGHT: u64 = 6;
const EXPIRED: u64 = 8;
const UNKNOWN_CARD: u64 = 9;
/// Values of `doorStatus`.
const ALWAYS_OPEN: u8 = 2;
const ALWAYS_CLOSED: u8 = 3;
const NORMAL: u8 = 4;
const ALL_DOORS: usize = 65_535;
const EVENTS_MAX: usize = 4_096;
const REQUESTS_MAX: usize = 200_000;
const PAGE_LEN_MAX: usize = 30;

#[derive(Clone, Copy, Debug)]
pub enum Fault {
    /// The request is carried out, and the connection closed.
    LoseResponse,
    /// The request waits for [`Controller::carry_out_withheld`], and the connection is closed.
    Withhold,
    /// The digest challenge comes after this time.
    DelayChallenge(Duration),
    /// The device reports an error, with status 200.
    Refuse,
}

pub struct Controller {
    /// `UserInfo` by `employeeNo`.
    pub people: BTreeMap<String, Value>,
    /// `employeeNo` by `cardNo`.
    pub cards: BTreeMap<String, String>,
    /// The first requests that were carried out: method, path, and the `employeeNo` if there is one.
    pub requests: Vec<String>,
    /// Remote openings of each door.
    pub openings: [u32; 4],
    /// 2: always open; 3: always closed; 4: normal.
    pub door_status: [u8; 4],
    /// 1: the lock is unlocked, whatever the door is set to.
    pub lock_status: [u8; 4],
    pub failed_logins: u32,
    /// Delays every response after the login.
    pub latency: Duration,
    /// Those that have not happened yet.
    pub faults: Vec<(String, Fault)>,
    /// Method, path and body.
    pub(super) withheld: Vec<[String; 3]>,
    pub(super) is_down: bool,
    /// `None` ends the streams.
    pub(super) live_tx: broadcast::Sender<Option<Value>>,
    offset: Offset,
    events: VecDeque<(Timestamp, Value)>,
    /// Wraps early, as those of real devices do late.
    serial: u8,
}

impl Controller {
    pub(super) fn new(offset: Offset) -> Self {
        Self {
            people: BTreeMap::new(),
            cards: BTreeMap::new(),
            requests: Vec::new(),
            openings: [0; 4],
            door_status: [NORMAL; 4],
            lock_status: [0; 4],
            failed_logins: 0,
            latency: Duration::ZERO,
            faults: Vec::new(),
            withheld: Vec::new(),
            is_down: false,
            live_tx: broadcast::channel(EVENTS_MAX).0,
            offset,
            events: VecDeque::new(),
            serial: 0,
        }
    }

    /// Records a presentation, also one of the past. Returns whether the door opens.
    pub fn present(&mut self, door: u64, card: &str, at: Timestamp) -> bool {
        let minor = self.decide(door, card, at);
        // Many devices name only the reader.
        let mut event = json!({ "cardReaderNo": door.saturating_mul(2).saturating_sub(1), "cardNo": card });
        if let Some(person) = self.holder(card) {
            event["employeeNoString"] = person["employeeNo"].clone();
            event["name"] = person["name"].clone();
        }
        self.record(event, minor, at);
        minor == ADMITTED
    }

    /// Sends all stored events to the open streams again.
    pub fn replay(&self) {
        self.events.iter().for_each(|(_, event)| self.announce(event, false));
    }

    /// Returns the number of requests.
    pub fn carry_out_withheld(&mut self) -> usize {
        let requests = std::mem::take(&mut self.withheld);
        for [method, path, body] in &requests {
            _ = self.answer(method, path, body);
        }
        requests.len()
    }

    pub fn stream_count(&self) -> usize {
        self.live_tx.receiver_count()
    }

    pub(super) fn set_down(&mut self, is_down: bool) {
        self.is_down = is_down;
        if is_down {
            drop(self.live_tx.send(None));
        }
    }

    fn holder(&self, card: &str) -> Option<&Value> {
        self.people.get(self.cards.get(card)?)
    }

    pub(super) fn decide(&self, door: u64, card: &str, at: Timestamp) -> u64 {
        let Some(person) = self.holder(card) else { return UNKNOWN_CARD };
        // It ignores an offset in these times, and `enable: false` means for ever.
        let (now, valid) = (self.offset.to_datetime(at).strftime("%FT%T").to_string(), &person["Valid"]);
        let [from, until] = ["beginTime", "endTime"].map(|key| text(&valid[key]).get(..19).unwrap_or_default());
        let has_right = text(&person["doorRight"]).split(',').any(|right| right == door.to_string())
            && items(&person["RightPlan"]).iter().any(|plan| plan["doorNo"] == door);
        match () {
            () if valid["enable"] == true && !(from..=until).contains(&now.as_str()) => EXPIRED,
            () if !has_right || self.door_status.get((door as usize).wrapping_sub(1)) == Some(&ALWAYS_CLOSED) => NO_RIGHT,
            () => ADMITTED,
        }
    }

    pub(super) fn record(&mut self, mut event: Value, minor: u64, at: Timestamp) {
        self.serial = self.serial.wrapping_add(1);
        for (key, value) in
            [("major", json!(5)), ("minor", json!(minor)), ("serialNo", json!(self.serial)), ("time", json!(self.local(at)))]
        {
            event[key] = value;
        }
        self.announce(&event, true);
        if self.events.len() == EVENTS_MAX {
            self.events.pop_front();
        }
        self.events.push_back((at, event));
    }

    /// The stream and the search name the same things differently.
    fn announce(&self, stored: &Value, is_current: bool) {
        let mut event = stored.as_object().cloned().unwrap_or_default();
        let [major, minor, time] = ["major", "minor", "time"].map(|key| event.remove(key).unwrap_or_default());
        event.extend([("majorEventType".into(), major), ("subEventType".into(), minor), ("currentEvent".into(), is_current.into())]);
        drop(self.live_tx.send(Some(json!({ "dateTime": time, "eventType": "AccessControllerEvent", "AccessControllerEvent": event }))));
    }

    fn local(&self, at: Timestamp) -> String {
        format!("{:.0}", at.display_with_offset(self.offset))
    }

    /// The body of the response, JSON or the text of XML. The error is a `subStatusCode`.
    pub(super) fn answer(&mut self, method: &str, path: &str, body: &str) -> Result<Value, &'static str> {
        let path = path.trim_start_matches("/ISAPI/").trim_start_matches("AccessControl/");
        let document: Value = serde_json::from_str(body).unwrap_or_default();
        let content = document.as_object().and_then(|fields| fields.values().next()).unwrap_or(&Value::Null);
        let ids: Vec<&str> = items(&content["EmployeeNoList"]).iter().map(|item| text(&item["employeeNo"])).collect();
        let id = ids.first().copied().unwrap_or(text(&content["employeeNo"]));
        if self.requests.len() < REQUESTS_MAX {
            self.requests.push(format!("{method} {path} {id}").trim_end().into());
        }
        // A missing filter selects everybody, also for a deletion.
        let is_selected = |id: &str| ids.is_empty() || ids.contains(&id);
        match (method, path) {
            ("GET", "System/time") => return Ok(format!("<Time><localTime>{}</localTime></Time>", self.local(Timestamp::now())).into()),
            ("GET", "UserInfo/Count") => return Ok(json!({ "UserInfoCount": { "userNumber": self.people.len() } })),
            ("GET", "AcsWorkStatus") => {
                let status = json!({ "doorStatus": self.door_status, "doorLockStatus": self.lock_status, "magneticStatus": [0, 0, 0, 0] });
                return Ok(json!({ "AcsWorkStatus": status }));
            }
            ("POST", "UserInfo/Search") => {
                let found: Vec<&Value> = if ids.is_empty() {
                    self.people.values().collect()
                } else {
                    ids.iter().filter_map(|id| self.people.get(*id)).collect()
                };
                return page(("UserInfoSearch", "UserInfo"), &document["UserInfoSearchCond"], &found, |person| (*person).clone());
            }
            ("POST", "CardInfo/Search") => {
                let found: Vec<_> = self.cards.iter().filter(|(_, id)| is_selected(id)).collect();
                let shown = |(card, id): &(&String, &String)| json!({ "employeeNo": id, "cardNo": card, "cardType": "normalCard" });
                return page(("CardInfoSearch", "CardInfo"), &document["CardInfoSearchCond"], &found, shown);
            }
            ("POST", "AcsEvent") => return self.search_events(&document["AcsEventCond"]),
            ("PUT", "UserInfo/SetUp") => self.set_up(&document["UserInfo"])?,
            ("POST", "CardInfo/Record") => self.add_card(id, text(&document["CardInfo"]["cardNo"]))?,
            ("PUT", "CardInfo/Delete") => match items(&document["CardInfoDelCond"]["CardNoList"]) {
                [] => self.cards.retain(|_, id| !is_selected(id)),
                listed => self.cards.retain(|card, _| !listed.iter().any(|item| item["cardNo"] == *card)),
            },
            ("PUT", "UserInfo/Delete") => {
                self.people.retain(|id, _| !is_selected(id));
                self.cards.retain(|_, id| !is_selected(id));
            }
            ("PUT", _) => return self.control(path.strip_prefix("RemoteControl/door/").ok_or("notSupport")?, body),
            _ => return Err("notSupport"),
        }
        Ok(json!({ "statusCode": 1, "statusString": "OK", "subStatusCode": "ok" }))
    }

    /// Overwrites whoever has the number.
    fn set_up(&mut self, person: &Value) -> Result<(), &'static str> {
        let (id, [from, until]) = (text(&person["employeeNo"]), ["beginTime", "endTime"].map(|key| text(&person["Valid"][key])));
        let is_inside_limits = "1971" < from && from <= until && until < "2037-12-31";
        if !(1..=8).contains(&id.len()) || text(&person["name"]).len() > 32 || !is_inside_limits {
            return Err("badJsonContent");
        }
        self.people.insert(id.into(), person.clone());
        Ok(())
    }

    fn add_card(&mut self, id: &str, card: &str) -> Result<(), &'static str> {
        match () {
            () if !(1..=32).contains(&card.len()) => return Err("badJsonContent"),
            () if !self.people.contains_key(id) => return Err("employeeNoNotExist"),
            () if self.cards.contains_key(card) => return Err("cardNoAlreadyExist"),
            () => self.cards.insert(card.into(), id.into()),
        };
        Ok(())
    }

    /// Accepts only its own offset, and pages of ten.
    fn search_events(&self, condition: &Value) -> Result<Value, &'static str> {
        let time = |key: &str| text(&condition[key]).parse().ok().filter(|at| condition[key] == self.local(*at)).ok_or("badParameters");
        let seconds = time("startTime")?.as_second()..=time("endTime")?.as_second();
        if condition["maxResults"].as_u64() > Some(10) {
            return Err("badParameters");
        }
        let found: Vec<_> = self.events.iter().filter(|(at, _)| seconds.contains(&at.as_second())).collect();
        page(("AcsEvent", "InfoList"), condition, &found, |(_, event)| event.clone())
    }

    fn control(&mut self, door: &str, body: &str) -> Result<Value, &'static str> {
        let doors = match door.parse::<usize>() {
            Ok(ALL_DOORS) => 0..4,
            Ok(door @ 1..=4) => door - 1..door,
            _ => return Err("badParameters"),
        };
        for door in doors {
            match body.split_once("<cmd>").and_then(|(_, rest)| rest.split('<').next()) {
                Some("open") => self.openings[door] += 1,
                Some("close") => self.door_status[door] = NORMAL,
                Some("alwaysOpen") => self.door_status[door] = ALWAYS_OPEN,
                Some("alwaysClose") => self.door_status[door] = ALWAYS_CLOSED,
                _ => return Err("badXmlContent"),
            }
        }
        Ok("<ResponseStatus><statusCode>1</statusCode><subStatusCode>ok</subStatusCode></ResponseStatus>".into())
    }
}

fn page<T>((outer, list): (&str, &str), condition: &Value, found: &[T], show: impl Fn(&T) -> Value) -> Result<Value, &'static str> {
    let number = |key: &str| condition[key].as_u64().map(|number| number as usize).ok_or("badJsonContent");
    let (position, len) = (number("searchResultPosition")?, number("maxResults")?.min(PAGE_LEN_MAX));
    if !(1..=20).contains(&text(&condition["searchID"]).len()) {
        return Err("badParameters");
    }
    let shown: Vec<Value> = found.iter().skip(position).take(len).map(show).collect();
    let mut result = json!({ "responseStatusStrg": "NO MATCH", "numOfMatches": shown.len(), "totalMatches": found.len() });
    if !shown.is_empty() {
        result["responseStatusStrg"] = json!(if position + len < found.len() { "MORE" } else { "OK" });
        result[list] = shown.into();
    }
    Ok(json!({ outer: result }))
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

fn items(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}
