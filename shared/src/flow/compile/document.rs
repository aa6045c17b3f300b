//! Compiles the top level of a flow document: its identity, its schedule and the `spalla/…` keys of its metadata.

use super::super::diagnostic::Diagnostic;
use super::super::dsl::Dsl;
use super::super::input_kinds;
use super::super::plan::{FlowKey, ListenRead, Plan, Schedule, Scope};
use super::super::settings::SettingKind;
use super::door_tasks::{find_button_role, find_default_permission};
use super::events::Consumer;
use super::implied_effects::find_implied_effects;
use super::process;
use super::template::has_expression;
use super::{Compiler, hash};
use crate::flow::button::ButtonRole;
use crate::flow::effects::{self, Effects};
use crate::json_pointer::join;
use crate::semantics::{BASELINE, OPEN_WORKFLOW, SETTINGS, newest_feature};
use crate::suggest;
use crate::topic::is_level;
use crate::value::{Object, Value};
use crate::verb::Verb;
use std::sync::Arc;

/// Default of `spalla/event-ttl`.
pub const EVENT_TTL_DEFAULT_MS: u64 = 5 * 60_000;
/// Maximum of `spalla/event-ttl`. Every replica keeps the retained events in its state.
const EVENT_TTL_MAX_MS: u64 = 24 * 3_600_000;
/// Minimum of `spalla/start-within`. With less, the election of a leader would skip starts.
const START_WINDOW_MIN_MS: u64 = 10_000;
/// Minimum of `schedule.every`. A shorter interval would start instances faster than they end.
const SCHEDULE_EVERY_MIN_MS: u64 = 1_000;

/// Versions of the DSL before 1.0.0. Flows of the official SDKs still have them.
const PRERELEASES: [&str; 5] = ["1.0.0-alpha1", "1.0.0-alpha2", "1.0.0-alpha3", "1.0.0-alpha4", "1.0.0-alpha5"];

const METADATA: [&str; 13] = [
    "spalla/scope",
    "spalla/sites",
    "spalla/time-zone",
    "spalla/priority",
    "spalla/permission",
    "spalla/singleton",
    "spalla/business-key",
    process::KEY,
    "spalla/event-ttl",
    "spalla/start-within",
    "spalla/settings",
    input_kinds::KEY,
    effects::KEY,
];
/// Values of `spalla/permission`.
const START_PERMISSIONS: [Verb; 3] = [Verb::Start, Verb::Open, Verb::Lockdown];

impl Compiler {
    pub(super) fn document(&mut self, value: &Value) -> Option<Plan> {
        let keys = ["document", "input", "use", "do", "timeout", "output", "schedule", "evaluate"];
        let fields = self.object(value, "", "the flow", &keys)?;
        let document = self.required(fields, "document", "", "the flow").cloned().unwrap_or_default();
        let key = self.identity(&document);
        self.key = key.clone();
        if let Some(settings) = document.get("metadata").and_then(|metadata| metadata.get("spalla/settings")) {
            self.read_settings(settings);
        }
        let register = self.read_register(&document);
        self.check_evaluate(fields.get("evaluate"));
        if let Some(definitions) = fields.get("use") {
            self.read_definitions(definitions);
        }
        let root = self.required(fields, "do", "", "the flow").map(|tasks| self.task_list(tasks, "/do", "`do`")).unwrap_or_default();
        let extensions = self.extensions(fields.get("use").and_then(|definitions| definitions.get("extensions")));
        let input = self.input_spec(fields, "");
        let output = self.output_spec(fields, "");
        let timeout = self.timeout(fields, "");
        self.warn_about_unused_definitions();
        let schedule = fields.get("schedule").and_then(|schedule| self.schedule(schedule));
        let schedule_read = fields.get("schedule").map_or(ListenRead::Envelope, |schedule| self.schedule_read(schedule));
        let metadata = document.get("metadata").and_then(Value::as_object).cloned().unwrap_or_default();
        let at = |key| join("/document/metadata", key);
        let scope = self.scope_of(&metadata, &at("spalla/scope"));
        let sites = self.sites(&metadata, scope, &at("spalla/sites"));
        let time_zone = metadata.get("spalla/time-zone").and_then(|site| self.text(site, &at("spalla/time-zone"), "`spalla/time-zone`"));
        let life_safety = self.priority(&metadata, &at("spalla/priority"));
        let stated = metadata.get(effects::KEY).map(|names| self.effects(names, life_safety, &at(effects::KEY)));
        let stated_permission = self.permission(&metadata, &at("spalla/permission"));
        let singleton = metadata.get("spalla/singleton").and_then(|key| self.expression(key, &at("spalla/singleton")));
        let business_key = metadata.get("spalla/business-key").and_then(|key| self.expression(key, &at("spalla/business-key")));
        let event_ttl_ms = self.event_ttl(&metadata, &at("spalla/event-ttl"));
        let start_within_ms = self.start_window(&metadata, schedule.as_ref(), &at("spalla/start-within"));
        self.check_input_kinds(&metadata, input.schema.as_deref(), &at(input_kinds::KEY));
        let tasks = std::mem::take(&mut self.tasks).into_iter().collect::<Option<Vec<_>>>();
        let process = self.process(register, tasks.as_deref().unwrap_or_default(), scope);
        let key = key?;
        let title = document.get("title").and_then(Value::as_str).unwrap_or(&key.name).into();
        let mut plan = Plan {
            key,
            title,
            hash: hash(value),
            semantics: self.semantics.max(newest_feature("flow", "", value)).max(if self.uses_settings { SETTINGS } else { BASELINE }),
            dsl: self.dsl,
            scope,
            sites,
            time_zone,
            life_safety,
            effects: Effects::default(),
            button_role: ButtonRole::default(),
            permission: Verb::Start,
            stated_permission,
            singleton,
            business_key,
            process,
            event_ttl_ms,
            start_within_ms,
            settings: std::mem::take(&mut self.settings),
            uses_settings: self.uses_settings,
            input,
            output,
            timeout,
            schedule,
            schedule_read,
            secrets: std::mem::take(&mut self.definitions.secrets),
            tasks: tasks?,
            root,
            extensions,
            unattended: false,
        };
        let form = document.get("tags").and_then(|tags| tags.get("form")).and_then(Value::as_str);
        plan.effects = stated.unwrap_or_else(|| find_implied_effects(&plan, form));
        plan.button_role = find_button_role(&plan, form);
        plan.permission = stated_permission.unwrap_or_else(|| find_default_permission(&plan));
        Some(plan)
    }

    fn identity(&mut self, document: &Value) -> Option<FlowKey> {
        if document.is_null() {
            return None;
        }
        let keys = ["dsl", "namespace", "name", "version", "title", "summary", "tags", "metadata"];
        let fields = self.object(document, "/document", "`document`", &keys)?;
        let mut part = |key: &str| {
            let value = self.required(fields, key, "/document", "`document`")?;
            self.text(value, &join("/document", key), &format!("`{key}`"))
        };
        let (dsl, namespace, name, version) = (part("dsl"), part("namespace"), part("name"), part("version"));
        if let Some(dsl) = dsl.as_ref().filter(|dsl| PRERELEASES.contains(&&***dsl)) {
            let message = format!("`{dsl}` is a prerelease of the DSL; the flow is checked as 1.0.0");
            self.diagnostics.push(Diagnostic::warning("prerelease-dsl", "/document/dsl", message).suggest("write `dsl: '1.0.0'`"));
        } else if let Some(dsl) = dsl {
            match Dsl::parse(&dsl) {
                Some(known) => self.dsl = known,
                None => {
                    let message = format!("unsupported version `{dsl}` of the Open Workflow Specification");
                    self.error("unsupported", "/document/dsl", message, "write `dsl: '1.1.0'`, or a version from 1.0.0 to 1.0.4");
                }
            }
        }
        for (key, text) in [("namespace", &namespace), ("name", &name)] {
            if let Some(text) = text.as_ref().filter(|text| !is_label(text)) {
                let hint = "use at most 63 characters: lower-case letters, digits and `-`";
                self.error("bad-value", &join("/document", key), format!("`{text}` is not a valid {key}"), hint);
            }
        }
        if let Some(version) = version.as_ref().filter(|version| !is_semantic(version)) {
            self.error(
                "bad-value",
                "/document/version",
                format!("`{version}` is not a semantic version"),
                "write three numbers, e.g. `1.0.0`",
            );
        }
        for key in ["title", "summary"] {
            if let Some(text) = fields.get(key) {
                self.text(text, &join("/document", key), &format!("`{key}`"));
            }
        }
        for key in ["tags", "metadata"] {
            if fields.get(key).is_some_and(|value| value.as_object().is_none()) {
                self.error("bad-type", &join("/document", key), format!("`{key}` must be a mapping"), "");
            }
        }
        self.check_metadata_keys(fields.get("metadata"));
        Some(FlowKey { namespace: namespace?, name: name?, version: version? })
    }

    /// Rejects unknown `spalla/…` keys: a misspelled one would silently change how the flow runs. Other keys are not checked.
    fn check_metadata_keys(&mut self, metadata: Option<&Value>) {
        for key in metadata.and_then(Value::as_object).into_iter().flat_map(Object::keys) {
            if key.starts_with("spalla/") && !METADATA.contains(&&**key) {
                let hint = suggest::hint(key, METADATA).unwrap_or_default();
                self.error_on_key("unknown-key", &join("/document/metadata", key), format!("unknown key `{key}`"), hint);
            }
        }
    }

    /// A misspelled field or kind would let people start the flow for others.
    fn check_input_kinds(&mut self, metadata: &Object, schema: Option<&Value>, pointer: &str) {
        let Some(declared) = metadata.get(input_kinds::KEY) else { return };
        let Some(fields) = declared.as_object() else {
            self.error("bad-type", pointer, "`spalla/input` must be a mapping", "write `spalla/input: { person: requester }`");
            return;
        };
        for (field, kind) in fields.iter() {
            let here = join(pointer, field);
            self.one_of(kind, &here, "the kind of a field", &input_kinds::names());
            if schema.and_then(|schema| schema.get("properties")?.get(field)).is_none() {
                self.error_on_key("unknown-key", &here, format!("the input has no field `{field}`"), "declare it in `input.schema`");
            }
        }
    }

    fn scope_of(&mut self, metadata: &Object, pointer: &str) -> Scope {
        match metadata.get("spalla/scope").map(|scope| self.one_of(scope, pointer, "`spalla/scope`", &["mesh", "site"])) {
            Some(Some("site")) => Scope::Site,
            _ => Scope::Mesh,
        }
    }

    fn sites(&mut self, metadata: &Object, scope: Scope, pointer: &str) -> Vec<Arc<str>> {
        let Some(value) = metadata.get("spalla/sites") else { return Vec::new() };
        if scope != Scope::Site {
            self.error_on_key("bad-value", pointer, "`spalla/sites` requires `spalla/scope: site`", "add `spalla/scope: site`");
        }
        let items = value.as_array().unwrap_or_default();
        let sites: Vec<Arc<str>> = items.iter().filter_map(Value::as_str).filter(|site| is_level(site)).map(Arc::from).collect();
        if sites.is_empty() || sites.len() != items.len() {
            self.error(
                "bad-value",
                pointer,
                "`spalla/sites` must be a list of site ids",
                "write e.g. `[hq, plant]`, or remove the key to run the flow at all sites",
            );
        }
        sites
    }

    fn priority(&mut self, metadata: &Object, pointer: &str) -> bool {
        let words = ["normal", "life-safety"];
        let priority = metadata.get("spalla/priority").and_then(|value| self.one_of(value, pointer, "`spalla/priority`", &words));
        priority == Some("life-safety")
    }

    fn effects(&mut self, value: &Value, life_safety: bool, pointer: &str) -> Effects {
        let Some(items) = value.as_array() else {
            self.error("bad-type", pointer, "`spalla/effects` must be a list", "write `spalla/effects: [ alarm ]`, or `[]` for none");
            return Effects::default();
        };
        let mut names = Vec::new();
        for (index, item) in items.iter().enumerate() {
            let here = join(pointer, index);
            let Some(name) = self.one_of(item, &here, "an effect", &effects::NAMES) else { continue };
            if name != effects::ALARM && !life_safety {
                let message = format!("the effect `{name}` requires `spalla/priority: life-safety`");
                self.error("bad-value", &here, message, "add `spalla/priority: life-safety`");
            }
            names.push(name);
        }
        Effects::stated(&names)
    }

    fn permission(&mut self, metadata: &Object, pointer: &str) -> Option<Verb> {
        let words = START_PERMISSIONS.map(Verb::as_str);
        let permission = metadata.get("spalla/permission").and_then(|value| self.one_of(value, pointer, "`spalla/permission`", &words));
        permission.and_then(Verb::parse)
    }

    fn event_ttl(&mut self, metadata: &Object, pointer: &str) -> u64 {
        let Some(value) = metadata.get("spalla/event-ttl") else { return EVENT_TTL_DEFAULT_MS };
        let millis = self.duration_ms(value, pointer).unwrap_or(EVENT_TTL_DEFAULT_MS);
        if millis > EVENT_TTL_MAX_MS {
            self.error("bad-value", pointer, "`spalla/event-ttl` can be at most one day", "write `PT24H` or less");
        }
        millis
    }

    fn start_window(&mut self, metadata: &Object, schedule: Option<&Schedule>, pointer: &str) -> Option<u64> {
        let millis = self.duration_ms(metadata.get("spalla/start-within")?, pointer)?;
        if matches!(schedule, None | Some(Schedule::On(_))) {
            let message = "`spalla/start-within` needs a schedule that starts the flow at a time";
            self.error("bad-value", pointer, message, "add a `schedule` with `cron`, `every` or `after`, or remove the key");
        } else if millis < START_WINDOW_MIN_MS {
            self.error("bad-value", pointer, "`spalla/start-within` must be at least 10 seconds", "write `PT10S` or more");
        }
        Some(millis)
    }

    fn check_evaluate(&mut self, value: Option<&Value>) {
        let Some(fields) = value.and_then(|value| self.object(value, "/evaluate", "`evaluate`", &["language", "mode"])) else { return };
        for (key, only) in [("language", "jq"), ("mode", "strict")] {
            if let Some(value) = fields.get(key).filter(|value| value.as_str() != Some(only)) {
                let message = format!("`{key}: {}` is not supported: only `{only}` is", value.as_str().unwrap_or("?"));
                self.error("unsupported", &join("/evaluate", key), message, "remove `evaluate`");
            }
        }
    }

    fn schedule(&mut self, value: &Value) -> Option<Schedule> {
        let fields = self.object(value, "/schedule", "`schedule`", &["on", "cron", "every", "after", "read"])?;
        let mut all = fields.iter().filter(|(key, _)| &***key != "read");
        let (Some((kind, value)), None) = (all.next(), all.next()) else {
            self.error_on_key("bad-value", "/schedule", "`schedule` must contain exactly one of `on`, `cron`, `every`, `after`", "");
            return None;
        };
        let pointer = join("/schedule", kind);
        match &**kind {
            "on" => self.consume(value, &pointer, Consumer::Schedule).map(Schedule::On),
            "cron" if has_expression(value) => self.daily(value, &pointer).map(Schedule::Daily),
            "cron" => self.cron(value, &pointer).map(Schedule::Cron),
            "every" => {
                let millis = self.duration_ms(value, &pointer)?;
                if millis < SCHEDULE_EVERY_MIN_MS {
                    self.error("bad-duration", &pointer, "the interval is shorter than one second", "write `{ seconds: 1 }` or more");
                }
                Some(Schedule::Every { millis })
            }
            "after" => self.duration_ms(value, &pointer).map(|millis| Schedule::After { millis }),
            _ => None,
        }
    }

    /// Without `read`, the flow gets whole events. The reference of the specification names `data` as the default, but its examples
    /// read `$workflow.input[0].data`, as all flows of earlier versions do.
    fn schedule_read(&mut self, schedule: &Value) -> ListenRead {
        let has_events = schedule.get("on").is_some();
        let Some(read) = schedule.get("read") else {
            if has_events && self.dsl >= Dsl::V1_0_4 {
                let message = "without `read`, the input has whole events; other runtimes may pass only their data";
                let warning = Diagnostic::warning("unstated-read", "/schedule", message).on_key();
                self.diagnostics.push(warning.suggest("add `read: envelope`, or `read: data`"));
            }
            return ListenRead::Envelope;
        };
        self.semantics = self.semantics.max(OPEN_WORKFLOW);
        if !has_events {
            self.error_on_key("bad-value", "/schedule/read", "`read` can be used with `on` only", "remove `read`");
        }
        self.event_part(read, "/schedule/read")
    }

    /// The name of the setting with the times. Any other expression could give a schedule that never starts, with no one to tell.
    fn daily(&mut self, value: &Value, pointer: &str) -> Option<Arc<str>> {
        let expression = self.expression(value, pointer)?;
        let setting = expression.source().strip_prefix("$settings.").and_then(|name| self.settings.get(name));
        let name = setting.filter(|setting| setting.kind == SettingKind::Time).map(|setting| setting.name.clone());
        if name.is_none() {
            let hint = "write `${ $settings.NAME }`, where the setting is a time or a list of times (`format: time`)";
            self.error("bad-expression", pointer, "this expression cannot be a schedule", hint);
        }
        name
    }

    fn cron(&mut self, value: &Value, pointer: &str) -> Option<Arc<str>> {
        let text = self.text(value, pointer, "`cron`")?;
        if let Err(error) = crate::cron::parse(&text) {
            self.error(
                "bad-value",
                pointer,
                format!("`{text}` is not a valid cron expression: {error}"),
                "write e.g. '0 6 * * 1-5' (in the time zone of the site)",
            );
            return None;
        }
        Some(text)
    }
}

/// Whether `text` is a valid DNS label. Names of flows become part of topics, paths and file names.
fn is_label(text: &str) -> bool {
    let inner = |b: u8| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'-';
    (1..=63).contains(&text.len()) && text.bytes().all(inner) && !text.starts_with('-') && !text.ends_with('-')
}

pub(super) fn is_semantic(text: &str) -> bool {
    let core = text.split(['-', '+']).next().unwrap_or_default();
    let numbers: Vec<&str> = core.split('.').collect();
    let number = |part: &&str| !part.is_empty() && part.len() <= 9 && part.bytes().all(|b| b.is_ascii_digit());
    let rest = text.get(core.len()..).unwrap_or_default();
    let rest_fits =
        rest.is_empty() || (rest.len() > 1 && rest.bytes().all(|b| b.is_ascii_alphanumeric() || matches!(b, b'.' | b'-' | b'+')));
    numbers.len() == 3 && numbers.iter().all(number) && rest_fits
}
