//! `call`: runs a function of the catalog, or sends an HTTP request.

use crate::core::caller::CallOutcome;
use crate::core::caller::Caller;
use crate::core::trace::value_or_size;
use crate::flows::interpreter::repair::Act;
use crate::flows::interpreter::{Cursor, Interpreter, PAYLOAD_SIZE_MAX, Step, check_size};
use crate::flows::policy::{self, Denial, Subject};
use crate::flows::reach;
use crate::flows::restore::{self, Repetition};
use crate::state::effect::{EffectClass, HttpRequest, Request};
use crate::state::instance::{NextStep, Wait};
use spalla_shared::device::OPENING_EXPIRY_MAX_MS;
use spalla_shared::flow::plan::{Authentication, AuthenticationScheme, Credentials, FunctionName, HttpCall, Template};
use spalla_shared::id::InstanceId;
use spalla_shared::problem::Problem;
use spalla_shared::resource::policy::PolicyAction;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use spalla_shared::{json_pointer, uri_template};
use std::sync::Arc;

/// Timeout of an HTTP request if no enclosing task has one. The specification defines none, but every wait must be bounded.
pub const HTTP_DEADLINE_MS: u64 = 30_000;

impl Interpreter<'_, '_> {
    pub fn call_function(&mut self, mut cursor: Cursor, function: &FunctionName, with: &Template, input: &Value) -> Step {
        let with = match self.evaluate_arguments(&cursor, with, input) {
            Ok(with) => with,
            Err(problem) => return cursor.fail(problem),
        };
        let call = match (self.instance(&cursor.id), cursor.top()) {
            (Some(instance), Some(frame)) => Caller {
                instance: cursor.id.clone(),
                flow: instance.flow.clone(),
                reference: frame.reference.clone(),
                name: frame.name.clone(),
                deadline: self.deadline(&cursor),
            },
            _ => return cursor.internal_error("a call without a task frame"),
        };
        self.trace(&cursor, "called", Value::object([("function", Value::String(function.clone())), ("with", value_or_size(&with))]));
        if let Some(problem) = self.held_after_restore(&cursor, function, || self.host.repetition(self.context.state, &call, function)) {
            return self.hold_task(cursor, problem);
        }
        if let Some(problem) = self.held_after_repair(&cursor, |this| this.act_of(&call, function)) {
            return self.hold_task(cursor, problem);
        }
        let owner = self.new_owner(&mut cursor);
        let (id, number) = (cursor.id.clone(), cursor.number);
        let wait_count = self.instance(&id).map_or(0, |instance| instance.wait_count);
        // Put the token back first: the function may inspect the instance, which must show the token as waiting.
        self.park(cursor, Wait::External("effect".into()));
        let started = self.host.call(self.context, owner.clone(), &call, function, &with);
        // A result within the same log entry is no wait. Otherwise a loop of such calls would never reach its limit.
        let is_answered = matches!(started, CallOutcome::Done(_)) || self.context.wakeups.iter().any(|(waiting, _)| *waiting == owner);
        let step = self.call_started(&id, number, started);
        if is_answered && let Some(instance) = self.instance_mut(&id) {
            instance.wait_count = wait_count;
        }
        step
    }

    fn act_of(&self, call: &Caller, function: &str) -> Act {
        match function {
            "device.command" => Act::Operates,
            "sheet.appendRow" => Act::Writes,
            _ if self.host.repetition(self.context.state, call, function) == Repetition::Harmless => Act::Nothing,
            _ => Act::Writes,
        }
    }

    fn held_after_restore(&self, cursor: &Cursor, name: &str, repetition: impl FnOnce() -> Repetition) -> Option<Problem> {
        self.instance(&cursor.id)?.lineage.doubt.as_ref()?;
        restore::hold(self.context.state, &cursor.id, cursor.top()?.task, name, repetition())
    }

    fn call_started(&mut self, id: &InstanceId, number: u32, started: CallOutcome) -> Step {
        let Some(mut cursor) = self.take_token(id, number) else { return Step::Parked };
        match started {
            CallOutcome::Done(Ok(value)) => Step::Continue(cursor, NextStep::Done { value }),
            CallOutcome::Done(Err(problem)) => cursor.fail(problem),
            CallOutcome::Waiting(what) => {
                cursor.token.wait = Wait::External(what.into());
                self.put_token(cursor);
                Step::Parked
            }
        }
    }

    /// In a flow test, the function is not run but returned as an effect, which the test answers. Only enclosing timeouts limit the wait.
    pub fn call_simulated(&mut self, mut cursor: Cursor, function: &FunctionName, with: &Template, input: &Value) -> Step {
        let with = match self.evaluate_arguments(&cursor, with, input) {
            Ok(with) => with,
            Err(problem) => return cursor.fail(problem),
        };
        let deadline = self.deadline(&cursor).unwrap_or(Timestamp::MAX);
        let owner = self.new_owner(&mut cursor);
        self.context.open_effect(owner, EffectClass::Neutral, deadline, Request::Function { function: function.clone(), with });
        self.park(cursor, Wait::External("effect".into()));
        Step::Parked
    }

    pub fn call_http(&mut self, mut cursor: Cursor, call: &HttpCall, input: &Value) -> Step {
        let request = match self.http_request(&cursor, call, input) {
            Ok(request) => request,
            Err(problem) => return cursor.fail(problem),
        };
        if let Some(frame) = cursor.top_mut() {
            frame.authorization = request.authentication.as_ref().map(|authentication| Box::new(authorization(authentication)));
        }
        // Without headers and body, which may contain secrets.
        let fields = [("function", Value::from("http")), ("method", Value::String(request.method.clone()))];
        self.trace(&cursor, "called", Value::object(fields.into_iter().chain([("uri", Value::String(request.uri.clone()))])));
        if let Some(problem) = self.held_after_restore(&cursor, &request.uri, || Repetition::of_http(&request)) {
            return self.hold_task(cursor, problem);
        }
        let act = match &*request.method {
            _ if request.opens => Act::Operates,
            "get" | "head" | "options" => Act::Nothing,
            _ => Act::Writes,
        };
        if let Some(problem) = self.held_after_repair(&cursor, |_| act) {
            return self.hold_task(cursor, problem);
        }
        let now = self.context.now;
        let (class, latest) = if call.opens {
            if let Err(problem) = reach::require_foreign_door(self.context, &cursor.id) {
                return cursor.fail(problem);
            }
            if self.instance(&cursor.id).is_some_and(|instance| instance.late) {
                let detail =
                    "the request is not sent: another group requested this flow while the link was down, and doors do not open late";
                return cursor.fail(Problem::spalla("historical", 409, detail));
            }
            (EffectClass::Opening, now.plus(OPENING_EXPIRY_MAX_MS))
        } else {
            (EffectClass::Neutral, Timestamp::MAX)
        };
        if let Err(denial) = self.check_http_policies(&cursor, &request) {
            return cursor.fail(denial.into());
        }
        let deadline = self.deadline(&cursor).unwrap_or_else(|| now.plus(HTTP_DEADLINE_MS)).min(latest);
        let owner = self.new_owner(&mut cursor);
        // Put the token back first: the key of the call derives from its task.
        self.park(cursor, Wait::External("effect".into()));
        self.context.open_effect(owner, class, deadline, Request::Http(request));
        Step::Parked
    }

    fn check_http_policies(&mut self, cursor: &Cursor, request: &HttpRequest) -> Result<(), Denial> {
        if self.context.state.policies.is_empty() {
            return Ok(());
        }
        let (Some(instance), Some(frame)) = (self.instance(&cursor.id), cursor.top()) else { return Ok(()) };
        let caller = Caller {
            instance: cursor.id.clone(),
            flow: instance.flow.clone(),
            reference: frame.reference.clone(),
            name: frame.name.clone(),
            deadline: None,
        };
        let arguments = Value::object([("method", Value::String(request.method.clone())), ("uri", Value::String(request.uri.clone()))]);
        if request.opens {
            let doors = [request.uri.clone()];
            let opened_doors = policy::opened_doors(self.context.state, &cursor.id, &doors);
            let subject = Subject { opened_doors, ..Subject::default() };
            policy::check(self.context, &caller, PolicyAction::Opening, &arguments, subject, false)?;
            policy::record_openings(self.context, &cursor.id, &doors);
        }
        if matches!(&*request.method, "get" | "head" | "options") {
            return Ok(());
        }
        policy::check(self.context, &caller, PolicyAction::Write, &arguments, Subject::default(), false)
    }

    fn http_request(&mut self, cursor: &Cursor, call: &HttpCall, input: &Value) -> Result<HttpRequest, Problem> {
        let endpoint = self.evaluate_template(cursor, &call.endpoint, input, &[])?;
        let uri = match endpoint.get("uri").unwrap_or(&endpoint) {
            Value::String(uri) => uri_template::expand(uri, input).map_err(|detail| Problem::standard("configuration", 400, detail))?,
            other => {
                return Err(Problem::standard("configuration", 400, format!("the endpoint must be a URI, not a {}", other.type_name())));
            }
        };
        let headers = self.evaluate_template(cursor, &call.headers, input, &[])?;
        let query = self.evaluate_template(cursor, &call.query, input, &[])?;
        let body = match &call.body {
            Some(body) => Some(self.evaluate_template(cursor, body, input, &[])?),
            None => None,
        };
        for (value, what) in [(Some(&headers), "headers"), (Some(&query), "query"), (body.as_ref(), "body")] {
            if let Some(value) = value {
                check_size(self.context.state.rules(), value, PAYLOAD_SIZE_MAX, what)?;
            }
        }
        let authentication = match &call.authentication {
            None => None,
            Some(Authentication { scheme, credentials }) => {
                let credentials = match credentials {
                    Credentials::Secret(name) => Credentials::Secret(name.clone()),
                    Credentials::Inline(properties) => Credentials::Inline(self.evaluate_arguments(cursor, properties, input)?),
                };
                Some(Authentication { scheme: *scheme, credentials })
            }
        };
        Ok(HttpRequest {
            method: call.method.clone(),
            uri: uri.into(),
            query: pairs(&query),
            headers: pairs(&headers),
            body,
            authentication,
            output: call.output,
            redirect: call.redirect,
            opens: call.opens,
        })
    }
}

/// The value of `$authorization`. A secret is represented by its name: its value never enters the log.
fn authorization(authentication: &Authentication<Value>) -> Value {
    let (scheme, parameter) = match authentication.scheme {
        AuthenticationScheme::Basic => ("Basic", "/username"),
        AuthenticationScheme::Bearer => ("Bearer", "/token"),
        AuthenticationScheme::Digest => ("Digest", "/username"),
        AuthenticationScheme::OAuth2 => ("Bearer", "/client/id"),
    };
    let parameter = match &authentication.credentials {
        Credentials::Secret(name) => Value::from(format!("secret:{name}")),
        Credentials::Inline(properties) => json_pointer::find(properties, parameter).cloned().unwrap_or_default(),
    };
    Value::object([("scheme", Value::from(scheme)), ("parameter", parameter)])
}

/// The fields of an object as name and text. An array yields one pair per item; null values are skipped.
fn pairs(fields: &Value) -> Vec<(Arc<str>, Arc<str>)> {
    let mut pairs = Vec::new();
    for (name, value) in fields.as_object().into_iter().flatten() {
        let items = value.as_array().unwrap_or(std::slice::from_ref(value));
        pairs.extend(items.iter().filter(|item| !item.is_null()).map(|item| (name.clone().into(), item.to_text())));
    }
    pairs
}
