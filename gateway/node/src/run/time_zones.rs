//! The time zones of the sites. A new site gets the one of its gateway's machine, so that its schedules are right from the start. Replicas
//! use the rules in the log, so the leader proposes new ones once a year and after an update of its time zone database.

use jiff::tz::TimeZone;
use spalla_broker::clock::wall_now;
use spalla_consensus::{GroupRef, ProposeError};
use spalla_engine::declare::validation;
use spalla_engine::{Command, Rejection, State};
use spalla_shared::id::{Actor, SiteId};
use spalla_shared::resource::{Resource, Site};
use spalla_shared::time_zone::{self, TimeZoneRules};
use std::time::Duration;

/// Governments announce changes weeks ahead, and the rules cover 20 years.
const CHECK_INTERVAL: Duration = Duration::from_secs(60 * 60);

/// Pause between two attempts to declare the site of this gateway.
const DECLARE_INTERVAL: Duration = Duration::from_secs(1);

/// Declares the site of this gateway with the time zone of this machine, unless the site is declared. `group`: the mesh group. Runs until the
/// log has the site.
pub async fn declare_own_site(group: GroupRef, site: SiteId) {
    let machine = TimeZone::system();
    let Some(zone) = machine.iana_name().filter(|name| is_local(name)) else {
        if group.state().read().declared_site(site.as_str()).is_none() {
            tracing::info!(%site, "this machine runs in UTC; set the time zone of the building under Settings, or with `spalla site set`");
        }
        return;
    };
    loop {
        // Read and checked against one state: a site that an operator declares in between makes the proposal stale.
        let command = match declaration(&group.state().read(), &site, zone) {
            None => return,
            Some(command) => command,
        };
        match command {
            Ok(command) => match group.propose(command).await {
                Ok(receipt) if receipt.reply.is_ok() => tracing::info!(%site, zone, "site declared with the time zone of this machine"),
                Ok(_) | Err(ProposeError::NoQuorum(_) | ProposeError::Unknown | ProposeError::Busy(_)) => {}
                Err(_) => return,
            },
            Err(problem) => return tracing::warn!(%site, %problem, "cannot declare the time zone of this site"),
        }
        tokio::time::sleep(DECLARE_INTERVAL).await;
    }
}

/// UTC says nothing about the building: most servers run in it.
fn is_local(zone: &str) -> bool {
    time_zone::resolve(zone, wall_now()).is_ok_and(|rules| rules != TimeZoneRules::default())
}

/// The command that declares the site; `None` if it is declared already.
fn declaration(state: &State, site: &SiteId, zone: &str) -> Option<Result<Command, Rejection>> {
    if state.declared_site(site.as_str()).is_some() {
        return None;
    }
    Some(validation::deploy(state, vec![Resource::Site(Site::new(site.as_str(), zone))], Actor::system()))
}

/// `group`: the mesh group. Runs until dropped.
pub async fn renew_time_zones(group: GroupRef) {
    loop {
        tokio::time::sleep(CHECK_INTERVAL).await;
        if !group.current_leadership().is_self {
            continue;
        }
        // Read and checked against one state: a site that someone declares in between makes the proposal stale.
        let command = {
            let state = group.state().read();
            let outdated = validation::outdated_sites(&state, wall_now());
            if outdated.is_empty() {
                continue;
            }
            validation::deploy(&state, outdated, Actor::system())
        };
        let result = match command {
            Ok(command) => group.propose(command).await.map_err(|error| error.to_string()),
            Err(rejection) => Err(rejection.to_string()),
        };
        match result.map(|receipt| receipt.reply) {
            Ok(Ok(_)) => tracing::info!("time zone rules renewed"),
            Ok(Err(problem)) => tracing::warn!(%problem, "cannot renew time zone rules; the next attempt follows in an hour"),
            Err(problem) => tracing::warn!(%problem, "cannot renew time zone rules; the next attempt follows in an hour"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_engine::{Entry, apply};
    use spalla_shared::id::GroupId;
    use spalla_shared::time::Timestamp;

    #[test]
    fn new_site_gets_the_time_zone_of_its_machine_once() {
        let (mut state, site) = (State::new(GroupId::mesh()), SiteId::new("hq"));
        let command = declaration(&state, &site, "Europe/Berlin").unwrap().unwrap();
        assert!(apply(&mut state, &Entry { index: 1, at: Timestamp(0), command }).reply.is_ok());
        assert_eq!(&*state.sites["hq"].time_zone, "Europe/Berlin");
        assert!(declaration(&state, &site, "Europe/Lisbon").is_none(), "the declared one stays");
        assert!(is_local("Europe/London") && !is_local("Etc/UTC") && !is_local("nowhere"));
    }
}
