//! The work of the simulated days, spread evenly over the time of the run. What has not begun at its end is left out.

use super::campus::{Badge, Campus, RETRY_INTERVAL, require, text};
use super::equipment::{STORE, contractor};
use super::model::{Check, Employment, Fact};
use crate::tools::company::{Company, SITES, Verdict};
use futures::StreamExt;
use serde_json::{Value, json};
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::time::{Duration, Instant};

/// Of visits, and of leavers. Each of them polls a gateway.
const CONCURRENT_MAX: usize = 160;
/// A gateway reads the feed only every 30 s.
const LEAVER_POLL_INTERVAL: Duration = Duration::from_secs(2);

#[derive(serde::Serialize)]
pub struct Plan {
    pub walks: usize,
    pub visits: usize,
    pub leavers: usize,
    pub lockdowns: usize,
}

impl Plan {
    pub fn new(people: usize, days: usize) -> Self {
        Self { walks: people * days, visits: people.div_ceil(20) * days, leavers: people.div_ceil(1_000) * days, lockdowns: days }
    }
}

pub struct Activity<'a> {
    pub campus: &'a Campus,
    pub seed: u64,
    pub began: Instant,
    pub duration: Duration,
}

impl Activity<'_> {
    pub async fn run(&self, plan: &Plan) {
        let walking = RefCell::new(BTreeSet::new());
        let walk = async |number: usize| {
            let mut random = fastrand::Rng::with_seed(self.seed.rotate_left(32) ^ number as u64);
            let mut person = random.usize(..self.campus.people);
            while !walking.borrow_mut().insert(person) {
                person = (person + 1) % self.campus.people;
            }
            self.walk(person, &mut random).await;
            walking.borrow_mut().remove(&person);
            Some(())
        };
        tokio::join!(
            self.spread("walks", plan.walks, self.campus.people / 2, walk),
            self.spread("visits", plan.visits, CONCURRENT_MAX, async |number| self.visit_unless_lost(number).await),
            self.spread("leavers", plan.leavers, CONCURRENT_MAX, async |number| self.dismiss(number).await),
            self.spread("lockdowns", plan.lockdowns, 1, async |number| self.lock_down(number, plan.lockdowns).await),
        );
    }

    async fn spread(&self, what: &'static str, count: usize, concurrent: usize, act: impl AsyncFn(usize) -> Option<()>) {
        let act = &act;
        let numbers = (0..count).take_while(|_| self.began.elapsed() < self.duration);
        futures::stream::iter(numbers)
            .for_each_concurrent(concurrent, |number| async move {
                tokio::time::sleep_until((self.began + self.duration.mul_f64(number as f64 / count as f64)).into()).await;
                if act(number).await.is_some() {
                    self.campus.count(what);
                }
            })
            .await;
    }

    /// An employee enters their building, goes to the store, or leaves.
    async fn walk(&self, person: usize, random: &mut fastrand::Rng) {
        let (campus, site, id) = (self.campus, person % SITES.len(), Company::person_id(person));
        let door = campus.doors[site][random.usize(..campus.doors[site].len())];
        let is_inside = campus.state().model.positions.get(&id).is_some_and(|position| position.value == Some(true));
        if !is_inside {
            enter(campus, person, door).await;
        } else if STORE.starts_with(SITES[site]) && random.usize(..=campus.doors[site].len()) == 0 {
            campus.present(STORE, &Badge::card(id, &Company::card(person)), true).await;
        } else {
            campus.pass(door, &id, false).await;
        }
    }

    /// For half a day. The last one stays in force through the remaining faults.
    async fn lock_down(&self, day: usize, days: usize) -> Option<()> {
        self.campus.set_lockdown(day % SITES.len(), true).await?;
        if day + 1 < days {
            tokio::time::sleep(self.duration.div_f64(2.0 * days as f64)).await;
            self.campus.set_lockdown(day % SITES.len(), false).await?;
        }
        Some(())
    }

    /// A visit is given up when its gateway has died, because any of its steps may be lost.
    async fn visit_unless_lost(&self, number: usize) -> Option<()> {
        let (site, began) = (number % SITES.len(), Instant::now());
        let has_died = || self.campus.state().model.deaths.iter().any(|death| death.site == SITES[site] && began < death.replaced_at);
        let death = async {
            while !has_died() {
                tokio::time::sleep(RETRY_INTERVAL).await;
            }
        };
        tokio::select! {
            done = self.visit(site, number) => done,
            () = death => None,
        }
    }

    /// The visitor tries the pass at the entrance, at another door, and after the check-out.
    async fn visit(&self, site: usize, number: usize) -> Option<()> {
        let (campus, name) = (self.campus, format!("Guest {number:07}"));
        let host = Company::person_id(number % campus.people);
        let invitation = json!({ "site": SITES[site], "visitor": { "name": name }, "host": host, "key": format!("visit-{number}") });
        campus.set_position(site, &name, None);
        let id = text(&campus.retry("an invitation", async || campus.post(site, "/visits", &invitation).await).await?["data"]["id"]);
        let record = |value: bool| campus.state().model.visits.insert(id.clone(), Fact { site: SITES[site], value, at: Instant::now() });
        record(false);
        let (path, empty) = (format!("/visits/{id}"), json!({}));
        let check_in = async || -> Result<Option<Badge>, String> {
            let visit = campus.get(site, &path).await?["data"].take();
            if visit["state"] == "expected" {
                campus.post(site, &format!("{path}/check-in"), &empty).await?;
            } else if !is_checked_in(&visit) {
                // The day of the building has ended.
                return Ok(None);
            }
            require(visit["state"] == "inside" && visit["credential"].is_string(), &visit)?;
            let pass = campus.post(site, &format!("{path}/pass"), &empty).await?["data"]["pass"].take();
            require(pass["token"].is_string(), &pass)?;
            Ok(Some(Badge { holder: name.clone(), id: text(&visit["credential"]), data: json!({ "token": pass["token"] }) }))
        };
        let pass = campus.retry("a check-in", check_in).await??;
        if campus.present(&campus.entrance(site), &pass, true).await == Some(true) {
            campus.count("visitors_admitted");
        }
        if let Some(other) = campus.doors[site].get(1) {
            campus.present(&campus.company.door_id(*other), &pass, false).await;
        }
        let check_out = async || -> Result<Value, String> {
            let answer = campus.post(site, &format!("{path}/check-out"), &empty).await;
            let visit = campus.get(site, &path).await?["data"].take();
            if is_checked_in(&visit) { Err(format!("{answer:?}")) } else { Ok(visit) }
        };
        let visit = campus.retry("a check-out", check_out).await?;
        record(true);
        campus.set_position(site, &name, Some(false));
        if visit["state"] == "gone" {
            campus.state().model.ban(&name, Instant::now());
            campus.present(&campus.entrance(site), &pass, true).await;
        } else {
            // It was booked with a clock that was hours ahead. Such flows would run until the end, and pile up as on no real day.
            campus.post(site, &format!("{path}/cancel"), &empty).await.ok();
        }
        Some(())
    }

    /// The HRMS replaces a contractor, who tries all entrances once every building has confirmed that. Every other one is then erased.
    async fn dismiss(&self, number: usize) -> Option<()> {
        let (campus, site, (id, card)) = (self.campus, number % SITES.len(), contractor(number));
        let is_to_be_erased = number.is_multiple_of(2);
        if !is_to_be_erased && campus.controller().present(1, &card) {
            // The controller reports it with its own clock, and gets no acknowledgement.
            campus.set_position(0, &id, None);
            campus.count("admitted_by_the_other_system");
        }
        {
            let mut state = campus.state();
            let joiner = contractor(state.hrms.len()).0;
            state.hrms[number] = Employment::Left;
            state.hrms.push(Employment::Active);
            state.model.people.extend([(id.clone(), Employment::Left), (joiner, Employment::Active)]);
        }
        let confirm = async || -> Result<(), String> {
            tokio::time::sleep(LEAVER_POLL_INTERVAL).await;
            // In a large mesh, only the gateways near the controller know its records.
            let found = campus.get(0, &format!("/people/{id}/revocations")).await?;
            let dismissal = found["data"].as_array().into_iter().flatten().find(|row| row["cause"] == "deactivated");
            require(dismissal.and_then(|row| row["confirmed"].as_array()).is_some_and(|sites| sites.len() == SITES.len()), &found)
        };
        campus.retry(&format!("the confirmation that {id} has left"), confirm).await?;
        campus.state().model.ban(&id, Instant::now());
        if campus.controller().present(1, &card) {
            campus.fail(Check::Leaver, format!("the other system has admitted {id} after the confirmation"));
        }
        for door in (0..SITES.len()).map(|site| campus.entrance(site)).chain([STORE.to_owned()]) {
            campus.present(&door, &Badge::card(id.clone(), &card), true).await;
        }
        if is_to_be_erased { self.erase(site, number).await } else { Some(()) }
    }

    async fn erase(&self, site: usize, number: usize) -> Option<()> {
        let (campus, id) = (self.campus, contractor(number).0);
        campus.state().hrms[number] = Employment::Erased;
        let erase = async || -> Result<(), String> {
            let Err(error) = campus.post(site, &format!("/people/{id}/erase"), &json!({ "also": "" })).await else { return Ok(()) };
            // An earlier attempt may have succeeded without a response. A replacement knows no one until it has loaded its state.
            let found = campus.get(site, &format!("/people?ids={id}")).await?;
            if found["total"] == 0 && found["freshness"]["stale"] == false { Ok(()) } else { Err(error) }
        };
        campus.retry("an erasure", erase).await?;
        campus.state().model.people.insert(id, Employment::Erased);
        campus.count("erasures");
        Some(())
    }
}

/// An employee presents their card, and passes if the turnstile opens. Returns whether it has.
pub async fn enter(campus: &Campus, person: usize, door: usize) -> bool {
    let badge = Badge::card(Company::person_id(person), &Company::card(person));
    let is_entitled = campus.company.verdict(person, door) == Verdict::Allowed;
    let has_opened = campus.present(&campus.company.door_id(door), &badge, is_entitled).await;
    match has_opened {
        Some(true) => campus.pass(door, &badge.holder, true).await,
        // A grant counts as an entry, even if its opening is lost.
        Some(false) => campus.set_position(campus.company.sites[door], &badge.holder, None),
        None => {}
    }
    has_opened == Some(true)
}

pub fn is_checked_in(visit: &Value) -> bool {
    visit["state"] == "waiting" || visit["state"] == "inside"
}
