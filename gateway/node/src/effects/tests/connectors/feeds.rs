//! Each feed, against its model in `systems.yaml`. A feed without pages reads its first example.

use super::bench::{Bench, System};
use super::{FALSE_SUCCESSES, LIBRARY, described, model, parameters, require, run_all, trouble};
use crate::effects::test_support::STEP_TIMEOUT;
use spalla_consensus::Group;
use spalla_engine::state::feed::{FeedState, feed_key};
use spalla_engine::{Command, FeedCommand};
use spalla_shared::connector::{Answer, Connector, PageContext};
use spalla_shared::id::Actor;
use spalla_shared::value::Value;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering::Relaxed};

/// The digest of each record that exists. Any difference is an event, or changes a person.
type Records = BTreeMap<Arc<str>, u64>;

struct Trial<'a> {
    bench: &'a Bench,
    feed: &'a str,
    system: System,
    /// How many records the model has.
    count: Option<Arc<AtomicI64>>,
}

impl<'a> Trial<'a> {
    async fn start(bench: &'a Bench, connector: &Connector, feed: &'a str, count: i64) -> Result<Self, String> {
        let Some(source) = described(connector, feed) else {
            let declared = &connector.feeds[feed];
            require(declared.next_page.is_none() && declared.cursor.is_none(), "add a model of its pages to systems.yaml")?;
            let example = declared.examples[0].clone();
            let page = Answer { status: 200, headers: example.headers, body: example.response };
            return Ok(Self { bench, feed, system: bench.connect(connector, &[feed], move |_| page.clone()).await, count: None });
        };
        let count = Arc::new(AtomicI64::new(count));
        let script = model(source, count.clone())?;
        Ok(Self { bench, feed, system: bench.connect(connector, &[feed], script).await, count: Some(count) })
    }

    fn state<T>(&self, read: impl FnOnce(&FeedState) -> T) -> T {
        read(self.bench.group.state().read().feeds.get(&feed_key(&self.system.name, self.feed)).unwrap())
    }

    fn records(&self) -> Records {
        self.state(|state| {
            let existing = state.records.iter().filter(|(_, known)| !known.is_deleted && !known.is_missing);
            existing.map(|(id, known)| (id.clone(), known.digest)).collect()
        })
    }

    /// The error is the problem that the feed shows.
    async fn run(&self, is_full: bool) -> Result<Records, String> {
        let (group, connection) = (&self.bench.group, self.system.name.clone());
        let run = FeedCommand::Run { connection, feed: self.feed.into(), is_full, by: Actor::system() };
        group.propose(Command::Feed(run)).await.unwrap().reply.unwrap();
        let mut applied = group.applied();
        let has_ended = |_: &u64| self.state(|state| state.problem.is_some() || !state.is_requested && !state.is_running);
        assert!(tokio::time::timeout(STEP_TIMEOUT, applied.wait_for(has_ended)).await.is_ok(), "{}: the run goes on", self.system.name);
        self.state(|state| state.problem.clone()).map_or_else(|| Ok(self.records()), |(_, problem)| Err(problem.to_string()))
    }
}

fn all_feeds() -> impl Iterator<Item = (&'static Connector, &'static str)> {
    LIBRARY.iter().flat_map(|compiled| compiled.connector.feeds.keys().map(|feed| (&*compiled.connector, &**feed)))
}

async fn reads_each_record_once(bench: &Bench, connector: &Connector, feed: &str) -> Result<(), String> {
    let count = described(connector, "count").and_then(Value::as_i64).unwrap_or(5);
    let trial = Trial::start(bench, connector, feed, count).await?;
    trial.system.disturb(1, trouble("busy"));
    let mut known = trial.run(false).await?;
    if let Some(current) = &trial.count {
        require(known.len() as i64 == count, format!("{} of {count} records were read", known.len()))?;
        current.fetch_add(1, Relaxed);
        known = trial.run(false).await?;
        require(known.len() as i64 == count + 1, "a new record with the same time was not read")?;
    }
    trial.system.disturb(usize::from(trial.system.issues_tokens), trouble("refused"));
    for is_full in [false, true] {
        require(trial.run(is_full).await? == known, format!("a run reports a change that was not made; full: {is_full}"))?;
    }
    Ok(())
}

#[tokio::test]
async fn a_feed_reads_equal_times_across_pages_despite_a_rate_limit_and_an_expired_token_and_then_reports_nothing() {
    let bench = Bench::start();
    let trials =
        all_feeds().map(|(connector, feed)| (format!("{}/{feed}", connector.name), reads_each_record_once(&bench, connector, feed)));
    run_all(trials.collect()).await;
}

async fn keeps_its_records(bench: &Bench, connector: &Connector, feed: &str, name: &str) -> Result<(), String> {
    let trial = Trial::start(bench, connector, feed, 1).await?;
    let known = trial.run(false).await?;
    require(!known.is_empty(), "the first run has found no record")?;
    trial.system.disturb(usize::MAX, trouble(name));
    require(trial.run(true).await.is_err(), "no problem is shown")?;
    require(trial.records() == known, "its records have changed")
}

#[tokio::test]
async fn a_feed_that_meets_trouble_shows_it_and_deletes_nothing() {
    let (bench, mut trials) = (Bench::start(), Vec::new());
    for (connector, feed) in all_feeds() {
        for name in FALSE_SUCCESSES.into_iter().chain(["refused"]) {
            trials.push((format!("{}/{feed}, {name}", connector.name), keeps_its_records(&bench, connector, feed, name)));
        }
    }
    run_all(trials).await;
}

#[test]
fn a_leaver_with_a_nickname_is_also_reported_by_the_formal_name() {
    let entry =
        r#"{"entries":[{"displayName":["Hans Baum"],"cn":["Johannes Baum"],"nsAccountLock":["true"],"userAccountControl":["514"]}]}"#;
    let user = r#"{"totalResults":1,"startIndex":1,"Resources":[
        {"userName":"hb","displayName":"Hans Baum","name":{"givenName":"Johannes","familyName":"Baum"},"active":false}]}"#;
    let employee = r#"{"data":[{"employeeId":"1","firstName":"Johannes","lastName":"Baum","preferredName":"Hans","status":"Inactive"}]}"#;
    for (name, body) in [("ldap", entry), ("active-directory", entry), ("scim", user), ("bamboohr", employee)] {
        let compiled = LIBRARY.iter().find(|compiled| *compiled.connector.name == *name).unwrap();
        let context = PageContext { parameters: parameters(&compiled.connector, "https://system.example.com"), ..PageContext::default() };
        let answer = Answer { body: serde_json::from_str(body).unwrap(), ..trouble("empty object") };
        let page = compiled.feeds["people"].read(&answer, &context).unwrap();
        assert_eq!(Vec::from_iter(page.leavers.iter().map(|(_, name)| &**name)), ["Hans Baum", "Johannes Baum"], "{name}");
    }
}
