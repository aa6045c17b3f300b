//! Plays the actions of stories.

use super::format::{self, Action, Call, Part, Request, Saved, fill, holds};
use crate::assets;
use crate::company::cold_store;
use crate::company::opened::Opened;
use crate::devices::device::Device;
use crate::mesh::environment::{Environment, SITES};
use crate::mesh::faults;
use anyhow::{Context, Result, anyhow};
use axum::http::{Method, StatusCode};
use bytes::Bytes;
use futures::future::{BoxFuture, try_join_all};
use serde_json::{Value, json};
use spalla_api::Outgoing;
use spalla_api::content::Raw;
use spalla_shared::id::DeviceId;
use spalla_shared::time::Timestamp;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// How long an action is repeated. It covers an election and the reconnection of a building on a busy machine.
const WAIT_TIME_MAX: Duration = Duration::from_secs(60);
const REQUEST_TIME_MAX: Duration = Duration::from_secs(30);
/// The delay before an action is repeated grows with the time that it has waited, within these limits.
const REPEAT_DELAY_MIN: Duration = Duration::from_millis(20);
const REPEAT_DELAY_MAX: Duration = Duration::from_millis(500);
/// The door of the stairs at its controller.
const STAIRS_DOOR: u64 = 1;

pub struct Player {
    pub environment: Arc<Environment>,
    pub opened: Arc<Opened>,
    /// The card readers of the company, which the environment does not have.
    pub readers: Vec<Device>,
}

impl Player {
    /// Plays a file of `assets/stories/parts`.
    pub async fn play_part(&self, name: &str, saved: &mut Saved) -> Result<()> {
        let part: Part = format::read(&format!("parts/{name}"))?;
        self.play(&part.actions, saved).await
    }

    /// What is saved before the first action: an id for this run, and where the other systems and the mailbox are.
    pub fn begin(&self) -> Saved {
        Saved::from_iter([
            ("run".to_owned(), json!(new_id())),
            ("services".to_owned(), json!(self.environment.services)),
            ("mail_port".to_owned(), json!(self.environment.mailbox.port)),
        ])
    }

    pub(super) fn play<'a>(&'a self, actions: &'a [Action], saved: &'a mut Saved) -> BoxFuture<'a, Result<()>> {
        Box::pin(async move {
            for action in actions {
                if let Some(condition) = &action.condition
                    && !holds(condition, saved)?
                {
                    continue;
                }
                let played = match &action.each {
                    Some(list) => self.play_each(action, list, saved).await,
                    None => self.play_until(action, saved).await,
                };
                if !action.may_fail {
                    played?;
                }
            }
            Ok(())
        })
    }

    async fn play_each(&self, action: &Action, list: &Value, saved: &mut Saved) -> Result<()> {
        let items: Vec<Saved> = serde_json::from_value(fill(list, saved)?).with_context(|| format!("each: {list}"))?;
        let mut together = Vec::new();
        for item in items {
            if action.at_once {
                let mut own = saved.clone();
                own.extend(item);
                together.push(async move { self.play_until(action, &mut own).await });
            } else {
                saved.extend(item);
                self.play_until(action, saved).await?;
            }
        }
        try_join_all(together).await?;
        Ok(())
    }

    async fn play_until(&self, action: &Action, saved: &mut Saved) -> Result<()> {
        let Some(condition) = &action.until else { return self.play_once(action, saved).await };
        let since = Instant::now();
        loop {
            let played = self.play_once(action, saved).await;
            let problem = match played.and_then(|()| holds(condition, saved)) {
                Ok(true) => return Ok(()),
                Ok(false) => anyhow!("waited in vain for {condition}"),
                Err(error) => error,
            };
            if since.elapsed() > WAIT_TIME_MAX {
                return Err(problem);
            }
            sleep((since.elapsed() / 4).clamp(REPEAT_DELAY_MIN, REPEAT_DELAY_MAX)).await;
        }
    }

    async fn play_once(&self, action: &Action, saved: &mut Saved) -> Result<()> {
        if !action.call.is_empty() {
            let filled = fill(&Value::Object(action.call.clone()), saved)?;
            let call: Call = serde_json::from_value(filled.clone()).with_context(|| format!("invalid action {filled}"))?;
            let result = self.call(call, saved).await?;
            if let Some(name) = &action.save {
                saved.insert(name.clone(), result);
            }
        }
        self.play(&action.actions, saved).await
    }

    async fn call(&self, call: Call, saved: &mut Saved) -> Result<Value> {
        match call {
            Call::Request(request) => return self.request(request).await,
            Call::System { path, body } => return self.ask_system(&path, body).await,
            Call::Stairs(pass) => return Ok(json!(self.environment.stairs.present(STAIRS_DOOR, &pass))),
            Call::File(path) => return Ok(json!(assets::text(&path)?)),
            Call::ColdStore { until, door_closed_at } => {
                let until = to_timestamp(until).min(Timestamp(jiff::Timestamp::now().as_millisecond()));
                let door_closed_at = door_closed_at.map(to_timestamp);
                cold_store::record(&self.environment, until, door_closed_at).await?;
                return Ok(json!(cold_store::temperature(until, door_closed_at)));
            }
            Call::Event { device, name, mut data } => {
                let id = json!(new_id());
                data.insert("id".into(), id.clone());
                self.device(&device)?.event(&name, Value::Object(data)).await;
                if let Some(sent) = saved.get_mut("sent").and_then(Value::as_array_mut) {
                    sent.push(id);
                }
            }
            Call::State { device, property, value } => self.device(&device)?.state(&property, value).await,
            Call::Fault(fault) => faults::cause(&self.environment, &fault).await?,
            Call::Keep(path) => self.opened.page(&path),
            Call::Set(fields) => saved.extend(fields),
            Call::Play(name) => self.play_part(&name, saved).await?,
            Call::Clock(seconds) => self.environment.move_clock(to_timestamp(seconds)).await?,
        }
        Ok(Value::Null)
    }

    async fn request(&self, request: Request) -> Result<Value> {
        let api = &self.environment.api;
        let gateway = SITES.iter().position(|site| *site == request.at).with_context(|| format!("no gateway at {}", request.at))?;
        let client = match &request.person {
            Some(person) => api.at_as(gateway, person, Instant::now() + REQUEST_TIME_MAX).await?,
            None => api.at(gateway).clone(),
        };
        let method = match (&request.method, &request.body) {
            (Some(method), _) => Method::from_bytes(method.as_bytes())?,
            (None, Some(_)) => Method::POST,
            (None, None) => Method::GET,
        };
        let body = match (&request.upload, request.body) {
            (Some(file), _) => Some(("application/octet-stream", Bytes::from(assets::bytes(file)?))),
            (None, Some(Value::String(text))) => Some(("application/yaml", Bytes::from(text))),
            (None, Some(other)) => Some(("application/json", Bytes::from(other.to_string()))),
            (None, None) => None,
        };
        let client = client.with_timeout(REQUEST_TIME_MAX);
        let response = match client.send(Outgoing { method, target: format!("/api/v1{}", request.path), body }).await {
            Ok(response) => response,
            Err(error) => {
                // Sessions expire while the clock of the history jumps.
                if error.status == StatusCode::UNAUTHORIZED {
                    api.forget_sessions();
                }
                return Err(anyhow!("{}: {error}", request.path));
            }
        };
        let bytes = Raw(response).bytes().await?;
        if bytes.is_empty() {
            return Ok(Value::Null);
        }
        Ok(serde_json::from_slice(&bytes)?)
    }

    async fn ask_system(&self, path: &str, body: Option<Value>) -> Result<Value> {
        let http = self.environment.api.http();
        let address = format!("{}{path}", self.environment.services);
        let request = match body {
            Some(body) => http.post(address).json(&body),
            None => http.get(address),
        };
        Ok(request.send().await?.error_for_status()?.json().await?)
    }

    fn device(&self, id: &str) -> Result<&Device> {
        let reader = self.readers.iter().find(|reader| reader.id.as_str() == id);
        reader.or(self.environment.devices.get(&DeviceId::new(id))).with_context(|| format!("the demo has no device {id}"))
    }
}

fn to_timestamp(unix_seconds: f64) -> Timestamp {
    Timestamp((unix_seconds * 1_000.0) as i64)
}

fn new_id() -> String {
    format!("{:016x}", rand::random::<u64>())
}
