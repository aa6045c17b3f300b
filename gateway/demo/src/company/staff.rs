//! Simulated staff (hosts, reception, guards, facility): completes every work item through the public API.

use super::opened::Opened;
use crate::mesh::environment::{Environment, SITES};
use crate::people::people;
use serde_json::{Value, json};
use spalla_api::PAGE_LEN_MAX;
use spalla_api::flows::work_items::{CompleteWorkItem, ListWorkItems, WorkItemCompletion, WorkItemQuery, WorkItemRow};
use spalla_shared::id::WorkItemId;
use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::task::JoinSet;
use tokio::time::Instant;

const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// A work item that is still open after this time is completed again.
const RETRY_AFTER: Duration = Duration::from_secs(5);

/// Completes work items until the task is aborted, each after `delay`. Leaves alone what a person has opened or taken.
pub async fn complete_work_items(environment: Arc<Environment>, delay: Duration, opened: Arc<Opened>) {
    // Each gateway also has the work items of its own building.
    let mut desks: JoinSet<()> = (0..SITES.len()).map(|gateway| work_at(environment.clone(), gateway, delay, opened.clone())).collect();
    desks.join_next().await;
}

async fn work_at(environment: Arc<Environment>, gateway: usize, delay: Duration, opened: Arc<Opened>) {
    let mut completed: HashMap<WorkItemId, Instant> = HashMap::new();
    let mut seen: HashMap<WorkItemId, Instant> = HashMap::new();
    loop {
        let query = WorkItemQuery { limit: Some(PAGE_LEN_MAX), ..WorkItemQuery::default() };
        if let Ok(page) = environment.api.at(gateway).call(ListWorkItems { query }).await {
            let items = page.data;
            completed.retain(|id, _| items.iter().any(|item| item.id == *id));
            seen.retain(|id, _| items.iter().any(|item| item.id == *id));
            // Reception leaves a visitor to the host.
            let is_of_host = |item: &WorkItemRow| item.to.starts_with("user:");
            let is_spare =
                |item: &WorkItemRow| !is_of_host(item) && items.iter().any(|other| other.instance == item.instance && is_of_host(other));
            // The work on an entry of a register is left to the person who tries the demo.
            let is_about_entry = |item: &WorkItemRow| !item.show.is_empty() || !item.ask.is_empty() || !item.checks.is_empty();
            for item in items.iter().filter(|item| !is_spare(item) && !is_about_entry(item) && item.claimed_by.is_none()) {
                let id = &item.id;
                // People need more time to see what an alarm looks like.
                let delay = if item.data["alarm"].is_string() { delay * 10 } else { delay };
                let is_new = seen.entry(id.clone()).or_insert_with(Instant::now).elapsed() < delay;
                if is_new || completed.get(id).is_some_and(|at| at.elapsed() < RETRY_AFTER) {
                    continue;
                }
                completed.insert(id.clone(), Instant::now());
                let (environment, item, opened) = (environment.clone(), item.clone(), opened.clone());
                // The same question also goes to reception.
                let of_instance =
                    items.iter().filter(|other| other.id == item.id || item.instance.is_some() && other.instance == item.instance);
                let ids: Vec<String> = of_instance.map(|other| other.id.to_string()).collect();
                tokio::spawn(async move {
                    if !opened.has(&environment.api, &ids, item.instance.as_ref().map(|instance| instance.as_str())).await {
                        complete(&environment, gateway, &item).await;
                    }
                });
            }
        }
        tokio::time::sleep(POLL_INTERVAL.max(delay / 10)).await;
    }
}

pub async fn complete(environment: &Environment, gateway: usize, item: &WorkItemRow) {
    let until = Instant::now() + Duration::from_secs(10);
    let (count, body) = if item.kind == "approval" {
        let choice = item.choices.iter().flatten().next().map_or("approve", String::as_str);
        (item.quorum.unwrap_or(1), WorkItemCompletion { choice: Some(choice.into()), ..WorkItemCompletion::default() })
    } else {
        let answers = form_values(item.form.as_ref().unwrap_or(&Value::Null));
        (1, WorkItemCompletion { answers: Some(answers), ..WorkItemCompletion::default() })
    };
    for person in assignees(&item.to, count) {
        let completed = async {
            let client = environment.api.at_as(gateway, &person, until).await?;
            anyhow::Ok(client.call(CompleteWorkItem { id: item.id.clone(), body: body.clone() }).await?)
        };
        if let Err(error) = completed.await {
            tracing::debug!(%error, "cannot complete a work item");
        }
    }
}

/// Ids of the people who can complete a work item for `user:…` or `role:…`, from `config/people.yaml`.
fn assignees(to: &str, count: u32) -> Vec<String> {
    if let Some(person) = to.strip_prefix("user:") {
        return vec![person.to_owned()];
    }
    let role = to.trim_start_matches("role:");
    let count = usize::try_from(count).unwrap_or(1);
    people()
        .into_iter()
        .filter(|person| person.roles.iter().any(|has| &**has == role))
        .map(|person| person.id.to_string())
        .take(count)
        .collect()
}

/// Generates a value of the right type for each field of a form: a JSON Schema, or `{field: type}`.
fn form_values(form: &Value) -> Value {
    let fields = form["properties"].as_object().or_else(|| form.as_object());
    let mut out = serde_json::Map::new();
    for (name, kind) in fields.into_iter().flatten() {
        let kind = kind["type"].as_str().or_else(|| kind.as_str());
        out.insert(
            name.clone(),
            match kind {
                Some("boolean") => json!(true),
                Some("integer" | "number") => json!(1),
                Some("string") => json!("1234"),
                _ => continue,
            },
        );
    }
    Value::Object(out)
}
