//! Locks down buildings until a time, and ends that early. What operators want is stored; each building that is away gets it when it returns.
//! The flow in the building ends the lockdown by itself at its time, also without a connection.
//!
//! ```text
//! store: wanted state of each building -> next_action -> API of the building: start the flow with the form `lockdown` or `end-lockdown`
//!                                                          '-> before an end or its change: whose lockdown does the building have?
//! ```

use crate::ingest::report::GroupName;
use crate::lockdown::{Action, BuildingState, Order, Running};
use crate::requests::{AskError, NO_OPERATOR, RequestError, Requests};
use crate::store::StoreError;
use serde_json::json;
use spalla_api::flows::GroupQuery;
use spalla_api::flows::instance_start::{LockdownState, NewInstance, StartInstance};
use spalla_api::people::sessions::WhoAmI;
use spalla_broker::clock::wall_now;
use spalla_shared::time::Timestamp;
use std::time::Duration;
use tokio::task::JoinSet;

const INTERVAL: Duration = Duration::from_secs(1);
/// Buildings that are asked at the same time.
const CONCURRENT_MAX: usize = 100;
/// A flow that refuses a second lockdown may be unlocking its doors. The start is repeated for this long before that one counts.
const UNLOCKING_MAX_MS: u64 = 15_000;
/// Leaves time for the change that follows, before the store hands out the order again.
const READ_TIME_MAX: Duration = Duration::from_secs(7);
const NOT_REACHED: &str = "no gateway of this building answers, so the order waits; check its connection and `cloud.requests`";
const CONFLICT: u16 = 409;
const UNPROCESSABLE: u16 = 422;

/// Runs until the control plane ends. A building that answers slowly does not delay the others.
pub(crate) async fn run(requests: Requests) {
    let mut running = JoinSet::new();
    loop {
        tokio::time::sleep(INTERVAL).await;
        while running.try_join_next().is_some() {}
        let orders = match requests.store.take_lockdown_orders(CONCURRENT_MAX - running.len(), wall_now()).await {
            Ok(orders) => orders,
            Err(error) => {
                tracing::error!(%error, "cannot read which buildings to lock down; it will be retried");
                continue;
            }
        };
        for order in orders {
            let requests = requests.clone();
            running.spawn(async move {
                if let Err(error) = carry_out(&requests, &order).await {
                    tracing::error!(site = order.site, %error, "cannot store the state of a lockdown; it will be retried");
                }
            });
        }
    }
}

async fn carry_out(requests: &Requests, order: &Order) -> Result<(), StoreError> {
    let Some(action) = order.next_action() else { return Ok(()) };
    let building = Building { requests, order };
    let result = match action {
        Action::Lock => building.lock().await,
        Action::ChangeEnd => building.change_end().await.map(|()| BuildingState::Locked),
        Action::End => building.end().await.map(|()| BuildingState::Ended),
    };
    let (state, detail) = match result {
        Ok(state) => (state, String::new()),
        Err(error @ (AskError::NoResponse(RequestError::UnknownOutcome) | AskError::Unreadable(_))) if action == Action::Lock => {
            (BuildingState::Unknown, error.to_string())
        }
        Err(AskError::NoResponse(RequestError::Unreachable)) => (order.state, NOT_REACHED.into()),
        Err(error) => (order.state, error.to_string()),
    };
    if !detail.is_empty() {
        tracing::warn!(site = order.site, detail, ?action, "a building has not confirmed a lockdown; it will be retried");
    }
    // An earlier attempt or lockdown may have started it with another end: then the building is asked to change it.
    let is_known =
        detail.is_empty() && state != BuildingState::Unknown && !(action == Action::Lock && order.state == BuildingState::Unknown);
    requests.store.update_lockdown(order.lockdown, order.building, state, is_known.then_some(order.until), &detail, wall_now()).await
}

struct Building<'a> {
    requests: &'a Requests,
    order: &'a Order,
}

impl Building<'_> {
    /// Starts a lockdown, or extends the running one.
    async fn lock(&self) -> Result<BuildingState, AskError> {
        match self.start("lockdown", Some(self.order.until), 0).await {
            // Deployed flows of release 0.1.0 run once at a time.
            Err(refusal @ AskError::Refused { status: CONFLICT, .. }) => {
                let running = self.running().await?.ok_or(refusal)?;
                self.set_end_of(running).await?;
                let is_settled = wall_now().since(self.order.created_at) > UNLOCKING_MAX_MS;
                Ok(if is_settled { BuildingState::Locked } else { BuildingState::Unknown })
            }
            result => result.map(|()| BuildingState::Locked),
        }
    }

    /// Does not lock a building again whose guards have ended the lockdown.
    async fn change_end(&self) -> Result<(), AskError> {
        match self.running().await? {
            Some(running) => self.set_end_of(running).await,
            None => Ok(()),
        }
    }

    async fn set_end_of(&self, running: Running) -> Result<(), AskError> {
        let until = Timestamp(self.order.until.0 - self.order.until.0.rem_euclid(1_000));
        if running.until == Some(until) || !self.order.changes_end_of(running) {
            return Ok(());
        }
        self.start("end-lockdown", Some(until), self.order.until.0).await
    }

    async fn end(&self) -> Result<(), AskError> {
        match self.running().await? {
            Some(running) if self.order.owns(running) => self.start("end-lockdown", None, 0).await,
            _ => Ok(()),
        }
    }

    /// Asks the building, because its last summary is some seconds old.
    async fn running(&self) -> Result<Option<Running>, AskError> {
        let site = self.order.site.as_str();
        let me = tokio::time::timeout(READ_TIME_MAX, self.requests.ask(&self.name(), NO_OPERATOR, WhoAmI {})).await;
        let me = me.map_err(|_| RequestError::SlowRead)??.data;
        if !me.sites.iter().any(|known| known.name == site && known.is_local) {
            return Err(RequestError::Unreachable.into());
        }
        let of_site = me.lockdowns.iter().find(|lockdown| lockdown.site.as_ref().is_some_and(|own| own.as_str() == site));
        Ok(of_site.map(|lockdown| Running {
            is_remote: lockdown.by.as_str().starts_with("cloud:"),
            until: lockdown.until.as_ref().and_then(|until| Timestamp::parse_rfc3339(until.as_str()?)),
        }))
    }

    /// `change` distinguishes the requests of one lockdown with the same form.
    async fn start(&self, form: &str, until: Option<Timestamp>, change: i64) -> Result<(), AskError> {
        let Order { site, reason, lockdown, created_at, by, .. } = self.order;
        let mut input = json!({ "site": site, "reason": reason });
        if let Some(until) = until {
            input["until"] = json!(whole_seconds(until));
        }
        // A repeated request starts nothing twice, also if the end was changed since. The time distinguishes databases that were created anew.
        let key = format!("cloud-{form}-{lockdown}-{}-{change}", created_at.0);
        let request = StartInstance {
            query: GroupQuery { group: None, site: Some(site.clone()) },
            body: NewInstance { flow: None, form: Some(form.into()), input, key: Some(key) },
        };
        let result = self.requests.ask(&self.name(), by, request).await?.data.lockdown;
        // An end can wait for approvals for days and must not be repeated. The reports of the building show the lockdown meanwhile.
        match result {
            Some(result) if form == "lockdown" && result.state == LockdownState::Unknown => Err(RequestError::UnknownOutcome.into()),
            Some(result) if form == "lockdown" && result.state != LockdownState::Reached => {
                Err(AskError::Refused { status: UNPROCESSABLE, reason: format!("the lockdown has not started: {}", result.detail) })
            }
            _ => Ok(()),
        }
    }

    fn name(&self) -> GroupName {
        GroupName { organisation: self.order.organisation.clone(), mesh: self.order.mesh.clone(), site: Some(self.order.site.clone()) }
    }
}

/// The format that the flows accept.
fn whole_seconds(at: Timestamp) -> String {
    Timestamp(at.0 - at.0.rem_euclid(1_000)).to_rfc3339().replace(".000Z", "Z")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_have_the_format_of_the_flows() {
        assert_eq!(whole_seconds(Timestamp(1_766_000_000_123)), "2025-12-17T19:33:20Z");
    }
}
