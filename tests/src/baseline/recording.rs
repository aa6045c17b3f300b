//! `recording.json` of a baseline: what the released program returned for its data, and what tests need to continue with it.

use crate::api::Api;
use crate::wait::STEP_TIMEOUT;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use spalla_shared::time::Timestamp;
use std::collections::BTreeMap;
use std::path::Path;
use std::time::{Duration, Instant};

const FILE_NAME: &str = "recording.json";
const POLL_INTERVAL: Duration = Duration::from_millis(100);

#[derive(Default, Serialize, Deserialize)]
pub struct Recording {
    /// By the clock of the machine that wrote the data.
    pub stopped_at: Timestamp,
    /// Ids of instances, by their part in the data.
    pub instances: BTreeMap<String, String>,
    /// Ids of visits, where they are not those of their instances.
    #[serde(default)]
    pub visits: BTreeMap<String, String>,
    /// What the entrance decided about each card: `granted`, or the reason of the denial.
    #[serde(default)]
    pub cards: BTreeMap<String, String>,
    /// Ids of the entries of registers, by their part in the data.
    #[serde(default)]
    pub entries: BTreeMap<String, String>,
    /// Uploaded pictures and attachments, by the path that returns them.
    #[serde(default, alias = "pictures")]
    pub files: BTreeMap<String, String>,
    /// QR codes, tokens and passwords that the program created.
    pub secrets: BTreeMap<String, String>,
    pub gateway: Responses,
    pub control_plane: Responses,
}

impl Recording {
    pub fn read(baseline: &Path) -> Self {
        let mut recording: Self = serde_json::from_slice(&std::fs::read(baseline.join(FILE_NAME)).expect("a recording")).expect("JSON");
        recording.gateway.0.values_mut().for_each(super::second_names::remove_from_json);
        recording
    }

    pub fn write(&self, baseline: &Path) {
        std::fs::write(baseline.join(FILE_NAME), serde_json::to_string_pretty(self).expect("JSON") + "\n").expect("written");
    }
}

/// The `data` of responses to GET requests, by path.
#[derive(Default, Serialize, Deserialize)]
pub struct Responses(pub BTreeMap<String, Value>);

impl Responses {
    /// `changing`: names of fields that describe the moment, and not the stored data.
    pub async fn record(&mut self, api: &Api, path: &str, changing: &[&str]) {
        let response = api.get(path).await;
        assert_eq!(response.status, 200, "GET {path}: {}", response.text);
        let mut data = response.data().clone();
        assert!(!data.is_null() && data.as_array().is_none_or(|items| !items.is_empty()), "GET {path} returns nothing");
        remove_fields(&mut data, changing);
        self.0.insert(path.into(), data);
    }

    /// Waits until each response contains the recorded one: groups and the history become available shortly after the start.
    pub async fn wait_contained(&self, api: &Api) {
        let deadline = Instant::now() + STEP_TIMEOUT;
        let mut differences = Vec::new();
        for (path, recorded) in &self.0 {
            while let Some(difference) = find_missing(recorded, api.get(path).await.data()) {
                if Instant::now() > deadline {
                    differences.push(format!("GET {path}: data{difference}"));
                    break;
                }
                tokio::time::sleep(POLL_INTERVAL).await;
            }
        }
        assert!(differences.is_empty(), "responses lack what the release returned:\n{}", differences.join("\n"));
    }
}

fn remove_fields(value: &mut Value, names: &[&str]) {
    match value {
        Value::Object(fields) => {
            fields.retain(|name, _| !names.contains(&name.as_str()));
            fields.values_mut().for_each(|field| remove_fields(field, names));
        }
        Value::Array(items) => items.iter_mut().for_each(|item| remove_fields(item, names)),
        _ => {}
    }
}

/// The first part of `old` that `new` does not contain. `new` may have further fields and items.
pub fn find_missing(old: &Value, new: &Value) -> Option<String> {
    match (old, new) {
        (Value::Object(old), Value::Object(new)) => old.iter().find_map(|(name, old)| match new.get(name) {
            Some(new) => Some(format!(".{name}{}", find_missing(old, new)?)),
            None => Some(format!(".{name} is missing")),
        }),
        (Value::Array(old), Value::Array(new)) => {
            let (at, item) = old.iter().enumerate().find(|(_, old)| new.iter().all(|new| find_missing(old, new).is_some()))?;
            let at_same_place = new.get(at).and_then(|new| find_missing(item, new));
            Some(format!("[{at}]{}", at_same_place.unwrap_or_else(|| format!(" is missing: {item}"))))
        }
        _ => (old != new).then(|| format!(" was {old}, and is {new}")),
    }
}
