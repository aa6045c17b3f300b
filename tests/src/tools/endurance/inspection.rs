//! Compares gateways and equipment with the model while there are no faults. A difference counts if it does not go away in time.

use super::activity::{enter, is_checked_in};
use super::campus::{Badge, Campus, text};
use super::equipment::{STORE, contractor};
use super::model::{Check, Found, Mode, Violation, site_of};
use crate::tools::company::{Company, SITES, Verdict};
use serde_json::Value;
use std::time::{Duration, Instant};

const INTERVAL: Duration = Duration::from_secs(1);
/// Differences that take minutes to go away.
const FAR_FROM_SETTLED: usize = 1_000;

pub struct Inspection<'a> {
    pub campus: &'a Campus,
    /// For each comparison.
    pub patience: Duration,
}

impl Inspection<'_> {
    /// People, roll calls and records.
    pub async fn gateways(&self) {
        self.settle(async || {
            let mut violations = Vec::new();
            for site in 0..SITES.len() {
                match self.read(site).await {
                    Ok(found) => violations.extend(self.campus.state().model.check_gateway(&found)),
                    Err(error) => violations.push((Check::Progress, error)),
                }
            }
            violations
        })
        .await;
    }

    /// As the faults have left them, then in a lockdown of all buildings, then after its end.
    pub async fn modes(&self) {
        for wanted in [None, Some(true), Some(false)] {
            self.campus.deadline.set(Instant::now() + self.patience);
            for (site, name) in SITES.into_iter().enumerate() {
                if let Some(is_locked) = wanted.or_else(|| self.mode_to_repeat(name)) {
                    self.campus.set_lockdown(site, is_locked).await;
                }
            }
            self.settle(async || self.wrong_modes()).await;
        }
    }

    /// Each door that somebody of its building may open does open. Without this, a mesh that opens nothing would pass.
    pub async fn admissions(&self) {
        let campus = self.campus;
        // The log time can be hours ahead after the faults, also those of an upgrade.
        campus.sends_times.set(false);
        let opened = |has_opened: bool| if has_opened { Ok(()) } else { Err(String::from("it stays shut for somebody who may enter")) };
        for (door, site) in campus.company.sites.iter().copied().enumerate() {
            let mut staff = (site..campus.people).step_by(SITES.len());
            let Some(person) = staff.find(|person| campus.company.verdict(*person, door) == Verdict::Allowed) else { continue };
            campus.deadline.set(Instant::now() + self.patience);
            if campus.retry(&campus.company.door_id(door), async || opened(enter(campus, person, door).await)).await.is_none() {
                return;
            }
            if SITES[site] == site_of(STORE) && door == campus.doors[site][0] {
                let badge = Badge::card(Company::person_id(person), &Company::card(person));
                campus.retry(STORE, async || opened(campus.present(STORE, &badge, true).await == Some(true))).await;
            }
        }
    }

    /// Patience starts again with each new low, because writing all people to the controller takes long.
    async fn settle(&self, compare: impl AsyncFn() -> Vec<Violation>) {
        let mut violations = compare().await;
        let (mut began, mut fewest) = (Instant::now(), usize::MAX);
        while !violations.is_empty() && began.elapsed() < self.patience {
            if violations.len() < fewest && violations.iter().all(|(check, _)| *check != Check::Progress) {
                (began, fewest) = (Instant::now(), violations.len());
                eprintln!("waiting for {fewest} differences to go away, such as: {}", violations[0].1);
            }
            // Each comparison reads all people, which slows the gateways down.
            tokio::time::sleep(INTERVAL * if violations.len() > FAR_FROM_SETTLED { 15 } else { 1 }).await;
            violations = compare().await;
        }
        violations.into_iter().for_each(|(check, text)| self.campus.fail(check, text));
    }

    /// The last start or end of a lockdown, if it may have been lost with a gateway.
    fn mode_to_repeat(&self, site: &str) -> Option<bool> {
        let state = self.campus.state();
        let last = state.model.bans.get(site)?.last()?;
        let may_be_lost = match last.until {
            None => state.model.may_be_lost(site, last.from),
            Some(asked_at) => state.model.deaths.iter().any(|death| death.site == site && asked_at < death.replaced_at),
        };
        may_be_lost.then_some(last.until.is_none())
    }

    fn wrong_modes(&self) -> Vec<Violation> {
        let lobby = match self.campus.controller().state().door_status[0] {
            2 => Mode::Released,
            3 => Mode::LockedDown,
            _ => Mode::Normal,
        };
        let state = self.campus.state();
        let mut modes = state.modes.clone();
        modes.insert("hq/lobby".into(), lobby);
        // A relay that is off is correct in both modes.
        modes.extend(state.is_relay_held.then(|| (STORE.to_owned(), Mode::Released)));
        state.model.check_modes(&modes)
    }

    async fn read(&self, site: usize) -> Result<Found, String> {
        let (campus, name) = (self.campus, SITES[site]);
        let mut found = Found { site: name, ..Found::default() };
        for row in self.rows(site, "/people", "/data", "/next").await? {
            found.people.insert(text(&row["id"]), row["has_left"] != true);
        }
        for row in self.rows(site, &format!("/muster/{name}"), "/data/people", "/data/next").await? {
            found.roll_call.insert(text(&row[if row["kind"] == "visitor" { "name" } else { "id" }]));
        }
        let doors = campus.doors[site].iter().map(|door| campus.company.door_id(*door)).chain([STORE.to_owned()]);
        for door in doors.filter(|door| site_of(door) == name) {
            let page = campus.get(site, &format!("/access/passages?door={door}&limit=1")).await?;
            found.decisions.insert(door, page["total"].as_u64().unwrap_or_default() as usize);
        }
        let visits: Vec<String> =
            campus.state().model.visits.iter().filter(|(_, visit)| visit.site == name).map(|(id, _)| id.clone()).collect();
        for id in visits {
            if let Ok(visit) = campus.get(site, &format!("/visits/{id}")).await {
                found.visits.insert(id, is_checked_in(&visit["data"]));
            }
        }
        let contractors = campus.state().hrms.len();
        let holders =
            (0..campus.people).map(|person| (Company::person_id(person), Company::card(person))).chain((0..contractors).map(contractor));
        found.in_system = holders.filter(|(_, card)| campus.controller().state().cards.contains_key(card)).map(|(id, _)| id).collect();
        Ok(found)
    }

    /// All pages of a list. `rows` and `next` are JSON pointers.
    async fn rows(&self, site: usize, path: &str, rows: &str, next: &str) -> Result<Vec<Value>, String> {
        let (mut all, mut after) = (Vec::new(), String::new());
        loop {
            let page = self.campus.get(site, &format!("{path}?limit=1000{after}")).await?;
            all.extend_from_slice(page.pointer(rows).and_then(Value::as_array).ok_or_else(|| format!("{path} is no list: {page}"))?);
            let Some(cursor) = page.pointer(next).and_then(Value::as_str) else { return Ok(all) };
            after = cursor.bytes().fold(String::from("&after="), |query, byte| format!("{query}%{byte:02X}"));
        }
    }
}
