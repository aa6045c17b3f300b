//! Passes that a flow issues during a rolling upgrade, and that outlast it.

use super::campus::{Badge, Campus, require, text};
use crate::tools::company::SITES;
use futures::future::join_all;
use serde_json::{Value, json};
use std::cell::Cell;
use std::time::{Duration, Instant};

/// They share three entrances. They are guests, because a rule that denies an employee also stops their pass.
const HOLDERS: usize = 30;
const WALK_INTERVAL: Duration = Duration::from_secs(2);
const VALID_MS: u64 = 2 * 86_400_000;

pub struct Pass {
    site: usize,
    /// The path of the instance that keeps it.
    instance: String,
    badge: Badge,
}

pub async fn declare(campus: &Campus) {
    campus.apis[0].declare(&campus.resources("passes.yaml")).await;
}

/// Issues passes all through `duration`, so that each mix of builds issues some. Their holders walk until the mesh is upgraded.
pub async fn walk(campus: &Campus, duration: Duration, is_upgraded: &Cell<bool>) -> Vec<Pass> {
    let walks = (0..HOLDERS).map(|person| async move {
        tokio::time::sleep(duration.mul_f64(person as f64 / HOLDERS as f64)).await;
        let pass = Pass::issue(campus, person).await?;
        while !is_upgraded.get() {
            if pass.enter_and_leave(campus).await {
                campus.count("passes_admitted");
            }
            if let Some(other) = campus.doors[pass.site].get(1) {
                campus.present(&campus.company.door_id(*other), &pass.badge, false).await;
            }
            tokio::time::sleep(WALK_INTERVAL).await;
        }
        Some(pass)
    });
    join_all(walks).await.into_iter().flatten().collect()
}

/// Each pass still opens its door after the upgrade. Then its instance goes on, and revokes it.
pub async fn end(campus: &Campus, passes: &[Pass], patience: Duration) {
    for pass in passes {
        campus.deadline.set(Instant::now() + patience);
        let enter = async || require(pass.enter_and_leave(campus).await, &json!(pass.instance));
        if campus.retry("a pass after the upgrade", enter).await.is_none() {
            return;
        }
    }
    let start = json!({ "flow": "endurance/end", "input": {}, "key": "end" });
    campus.retry("the end of the passes", async || campus.post(0, "/instances", &start).await).await;
    for pass in passes {
        let has_ended = async || -> Result<(), String> {
            let found = campus.get(pass.site, &pass.instance).await?;
            require(found["data"]["status"] == "completed", &found)
        };
        if campus.retry("the end of a pass", has_ended).await.is_some() {
            campus.present(&campus.entrance(pass.site), &pass.badge, false).await;
        }
    }
}

impl Pass {
    async fn issue(campus: &Campus, person: usize) -> Option<Self> {
        let (site, holder, now) = (person % SITES.len(), format!("guest-{person}@example.org"), spalla_broker::clock::wall_now());
        let input = json!({ "holder": holder, "from": now.to_rfc3339(), "until": now.plus(VALID_MS).to_rfc3339() });
        let start = json!({ "flow": "endurance/pass", "input": input, "key": format!("pass-{person}") });
        let issue = async || -> Result<Self, String> {
            let started: Value = campus.post(site, "/instances", &start).await?;
            let instance = format!("/instances/{}", text(&started["data"]["instance"]));
            let found: Value = campus.get(site, &instance).await?["data"].take();
            require(found["context"]["granted"] == true, &found)?;
            let id = text(&found["context"]["credential"]);
            let token = campus.post(site, &format!("/credentials/{id}/token"), &json!({})).await?["data"]["token"].take();
            Ok(Self { site, instance, badge: Badge { holder: holder.clone(), id, data: json!({ "token": token }) } })
        };
        campus.retry("a pass", issue).await
    }

    async fn enter_and_leave(&self, campus: &Campus) -> bool {
        let has_opened = campus.present(&campus.entrance(self.site), &self.badge, true).await == Some(true);
        if has_opened {
            for is_entry in [true, false] {
                campus.pass(campus.doors[self.site][0], &self.badge.holder, is_entry).await;
            }
        }
        has_opened
    }
}
