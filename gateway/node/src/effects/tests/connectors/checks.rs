//! `spalla connection check`, with each login.

use super::bench::Bench;
use super::{FALSE_SUCCESSES, LIBRARY, answer, described, is_directory, require, run_all, trouble};
use crate::effects::test_support::STEP_TIMEOUT;
use spalla_consensus::GroupRef;
use spalla_shared::connector::{Answer, Connector, Login};
use tokio::time::Instant;

async fn passes_only_if_it_works(bench: &Bench, connector: &Connector, login: Login) -> Result<(), String> {
    let good = answer(described(connector, "check").ok_or("add the response to its `check` to systems.yaml")?);
    let system = bench.connect_with(connector, &login, &[], Box::new(move |_| good.clone())).await;
    let group: GroupRef = bench.group.clone();
    let check = || bench.connections.check_from_here(&group, &system.name, Instant::now() + STEP_TIMEOUT);
    check().await?;
    // A refusal pauses the connection, so it comes last.
    for name in FALSE_SUCCESSES.into_iter().chain(["wrong address", "refused"]) {
        system.disturb(usize::MAX, trouble(name));
        require(check().await.is_err(), format!("it passes despite: {name}"))?;
    }
    Ok(())
}

async fn fails_with_its_feed(bench: &Bench, connector: &Connector, feed: &str) -> Result<(), String> {
    let system = bench.connect(connector, &[], |_| Answer { status: 500, ..Answer::default() }).await;
    let group: GroupRef = bench.group.clone();
    let (connection, compiled) = bench.connections.find(&group.state().read(), &system.name, None).unwrap();
    let problem = bench.connections.refusal_of_feed(&connection, &compiled, feed, Instant::now() + STEP_TIMEOUT).await;
    require(problem.is_some(), "it passes despite status 500")
}

#[tokio::test]
async fn a_check_fails_if_a_feed_gets_a_server_error() {
    let bench = Bench::start();
    // One after the other, because a check accepts a feed that is slow.
    for connector in LIBRARY.iter().map(|compiled| &compiled.connector).filter(|connector| !is_directory(connector)) {
        for feed in connector.feeds.keys() {
            assert_eq!(fails_with_its_feed(&bench, connector, feed).await, Ok(()), "{}, {feed}", connector.name);
        }
    }
}

#[tokio::test]
async fn a_check_passes_for_a_working_connection_and_fails_for_a_broken_one() {
    let (bench, mut trials) = (Bench::start(), Vec::new());
    for connector in LIBRARY.iter().map(|compiled| &compiled.connector) {
        for login in connector.all_logins() {
            trials.push((format!("{}, {}", connector.name, login.name()), passes_only_if_it_works(&bench, connector, login)));
        }
    }
    run_all(trials).await;
}
