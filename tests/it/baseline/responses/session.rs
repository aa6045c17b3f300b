//! Runs the steps of a script with one program, on a copy of the gateway and the control plane of a baseline.

use super::output::{Body, Output};
use super::script::{Action, Step};
use reqwest::header::CONTENT_TYPE;
use serde_json::Value;
use spalla_tests::baseline::building::Building;
use spalla_tests::baseline::installation::Installation;
use spalla_tests::baseline::recording::Recording;
use spalla_tests::control_plane::ControlPlane;
use spalla_tests::wait::STEP_TIMEOUT;
use std::collections::BTreeMap;
use std::path::Path;

pub struct Session {
    /// Without its devices, the gateway would raise alarms after a minute, and outputs would depend on the speed of the machine.
    _building: Building,
    control_plane: ControlPlane,
    installation: Installation,
    /// Not the typed client: it would hide fields that its types have lost.
    http: reqwest::Client,
    variables: BTreeMap<String, String>,
}

impl Session {
    /// Starts `pause_ms` after the release has stopped.
    pub async fn start(program: &Path, baseline: &Path, pause_ms: u64) -> Self {
        let recording = Recording::read(baseline);
        let mut installation = Installation::of_baseline(program, baseline, recording.stopped_at.plus(pause_ms));
        let control_plane = installation.start_control_plane(&recording.secrets["control plane"]).await;
        installation.start_gateway(Some(&control_plane)).await;
        let building = Building::connect(&installation.node).await;
        let own = [
            ("gateway", installation.node.api.token.clone()),
            ("cloud", control_plane.api.token.clone()),
            ("cloud-url", control_plane.api.base.clone()),
            ("config", baseline.join("config").display().to_string()),
        ];
        let visits = recording.visits.into_iter().map(|(stage, id)| (format!("visit {stage}"), id));
        let recorded = recording.instances.into_iter().chain(visits).chain(recording.entries).chain(recording.secrets);
        let recorded = recorded.map(|(name, value)| (name.replace(' ', "-"), value));
        let variables = recorded.chain(own.map(|(name, value)| (name.to_owned(), value))).collect();
        // Without a pool: the gateway closes connections that are idle while commands run.
        let http = reqwest::Client::builder().timeout(STEP_TIMEOUT).pool_max_idle_per_host(0).no_proxy().build().expect("an HTTP client");
        Self { _building: building, control_plane, installation, http, variables }
    }

    pub async fn run(&mut self, step: &Step) -> Output {
        let output = match &step.action {
            Action::Request { caller, method, target, body } => self.request(caller, method, target, body.as_deref()).await,
            Action::Command { arguments } => self.command(arguments).await,
        };
        for (name, pointer) in &step.kept {
            // A missing value is reported as a difference of this step.
            let value = match if let Body::Json(json) = &output.body { json.pointer(pointer) } else { None } {
                Some(Value::String(path)) if path.starts_with('/') => path.rsplit('/').next().unwrap_or_default().to_owned(),
                Some(Value::String(text)) => text.clone(),
                other => other.unwrap_or(&Value::Null).to_string(),
            };
            self.variables.insert(name.clone(), value);
        }
        output
    }

    pub fn panics(&self) -> Vec<String> {
        self.installation.node.panics()
    }

    async fn request(&self, caller: &str, method: &str, target: &str, body: Option<&str>) -> Output {
        let base = if caller == "cloud" { &self.control_plane.api.base } else { &self.installation.node.api.base };
        let url = format!("{base}{}", self.expand(target, spalla_api::segment));
        let mut request = self.http.request(method.parse().expect("an HTTP method"), url);
        if caller != "anonymous" {
            request = request.bearer_auth(&self.variables[caller]);
        }
        if let Some(body) = body {
            // Endpoints that take YAML ignore the media type.
            request = request.header(CONTENT_TYPE, "application/json").body(self.expand(body, str::to_owned));
        }
        let response = request.send().await.unwrap_or_else(|error| panic!("no response to {method} {target}: {error:?}"));
        let status = response.status().as_u16();
        let media_type = response.headers().get(CONTENT_TYPE).and_then(|value| value.to_str().ok()).unwrap_or_default().to_owned();
        Output::of_response(status, &media_type, &response.text().await.expect("a body"))
    }

    async fn command(&self, arguments: &str) -> Output {
        let arguments: Vec<String> = arguments.split(' ').map(|argument| self.expand(argument, str::to_owned)).collect();
        let ended = self.installation.node.cli_async(&arguments.iter().map(String::as_str).collect::<Vec<_>>()).await;
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).replace(&self.variables["config"], "${config}");
        Output::of_command(ended.status.code().unwrap_or(-1), &text(&ended.stdout), &text(&ended.stderr))
    }

    fn expand(&self, text: &str, encode: fn(&str) -> String) -> String {
        self.variables.iter().fold(text.to_owned(), |text, (name, value)| text.replace(&format!("${{{name}}}"), &encode(value)))
    }
}
