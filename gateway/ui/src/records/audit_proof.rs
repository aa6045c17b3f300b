//! The verification of the trails on the page of records and in its export. The gateway does it in the background.

use crate::client::Client;
use crate::error::ApiRefusal;
use serde::Serialize;
use spalla_api::flows::GroupQuery;
use spalla_api::records::audit::{AuditCheck, AuditCheckQuery, AuditVerification, CheckAudit, VerifyAudit};

#[derive(Serialize)]
pub struct Proof {
    trails: Vec<TrailCheck>,
    /// With this time, a later request finds the same checks. `None`: they were made for this request only.
    pub since: Option<i64>,
}

#[derive(Serialize)]
struct TrailCheck {
    group: String,
    #[serde(flatten)]
    check: AuditCheck,
}

impl Proof {
    /// How far the checks are. Without `since`, new ones begin. Leaves out the trails that this gateway does not store.
    pub async fn read(client: &Client, groups: &[String], since: Option<i64>) -> Result<Self, ApiRefusal> {
        let mut trails = Vec::new();
        for group in groups {
            let found = client.call_if_found(CheckAudit { query: AuditCheckQuery { group: Some(group.clone()), since } }).await?;
            trails.extend(found.map(|found| TrailCheck { group: group.clone(), check: found.data }));
        }
        match trails.iter().map(|trail| trail.check.as_of).min() {
            None => Self::wait(client, groups).await,
            since => Ok(Self { trails, since }),
        }
    }

    /// With a result for each trail. It takes long unless the checks of `since` have ended.
    pub async fn complete(client: &Client, groups: &[String], since: Option<i64>) -> Result<Self, ApiRefusal> {
        if since.is_some() {
            let proof = Self::read(client, groups, since).await?;
            if proof.trails.iter().all(|trail| trail.check.outcome.is_some()) {
                return Ok(proof);
            }
        }
        Self::wait(client, groups).await
    }

    /// Where an export begins, so that it has no record that is newer than the check of its trail.
    pub fn cursors(&self) -> String {
        let cursor = |trail: &TrailCheck| match &trail.check.outcome {
            Some(AuditVerification::Verified { last, .. }) => Some(format!("{}:{}", trail.group, last.saturating_add(1))),
            _ => None,
        };
        self.trails.iter().filter_map(cursor).collect::<Vec<_>>().join(",")
    }

    async fn wait(client: &Client, groups: &[String]) -> Result<Self, ApiRefusal> {
        let (mut trails, as_of) = (Vec::new(), jiff::Timestamp::now().as_millisecond());
        for group in groups {
            let outcome = match client.call(VerifyAudit { query: GroupQuery { group: Some(group.clone()), site: None } }).await {
                Err(refusal) if refusal.status == 404 && groups.len() > 1 => continue,
                found => Some(found?.data),
            };
            trails.push(TrailCheck { group: group.clone(), check: AuditCheck { as_of, percent: 100, outcome } });
        }
        Ok(Self { trails, since: None })
    }
}
