//! The requests before the actual one of a call. Pure: the gateway sends them.
//!
//! ```text
//! for each: response -> `errors` -> `keep` adds to `$prepared` -> `done`: the result -> `refuses`: an error -> the next request
//! ```
//! After any failure they start again from the first, so each must be harmless to repeat.

use super::compile::{Checker, REQUEST_VARIABLES, RESPONSE_VARIABLES};
use super::request::evaluate;
use super::{Answer, CallContext, CompiledOperation, CompiledPreparation, ErrorRule, Failure, RequestTemplate};
use crate::json_pointer::join;
use crate::value::Value;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

const KEPT_VARIABLES: [&str; 4] = ["call", "parameters", "prepared", "with"];

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Preparation {
    pub request: RequestTemplate,
    /// Expression over `{status, headers, body}` that returns an object. Later requests of the call read its fields in `$prepared`.
    pub keep: Arc<str>,
    /// Expression over what was kept: the result of the call if nothing is left to do, and otherwise null.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub done: Option<Arc<str>>,
    /// Rules over what was kept. The first that fits ends the call with its error.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub refuses: Vec<ErrorRule>,
}

/// How a call continues after a preparing request.
#[derive(Clone, Debug, PartialEq)]
pub enum Prepared {
    Continue,
    /// Nothing is left to do. This is the result.
    Done(Value),
    /// The call ends with an error of this type.
    Refused {
        kind: Arc<str>,
        explanation: String,
    },
}

impl CompiledOperation {
    /// Takes the response to a preparing request, and adds what it keeps to `call.prepared`.
    pub fn keep(&self, preparation: &CompiledPreparation, answer: &Answer, call: &mut CallContext) -> Result<Prepared, Failure> {
        self.check_common_errors(answer, call)?;
        let answer = preparation.request.decode(answer).map_err(Failure::Unreadable)?;
        let variables = call.response_variables(&answer);
        self.check_errors(&answer, &variables)?;
        if let Some(keep) = &preparation.keep {
            let kept = evaluate("keep", keep, &answer.to_value(), &variables).map_err(Failure::Unreadable)?;
            call.prepared = merged(&call.prepared, kept);
        }
        self.decide(preparation, call).map_err(Failure::Unreadable)
    }

    fn decide(&self, preparation: &CompiledPreparation, call: &CallContext) -> Result<Prepared, String> {
        let variables = call.response_variables(&Answer::default());
        if let Some(done) = &preparation.done {
            let result = evaluate("done", done, &call.prepared, &variables)?;
            if result.is_truthy() {
                return self.checked(result).map(Prepared::Done);
            }
        }
        for refusal in &preparation.refuses {
            if evaluate("when", &refusal.when, &call.prepared, &variables)?.is_truthy() {
                let kind = refusal.rule.kind.clone().unwrap_or_default();
                let explanation = refusal.explain(&call.prepared, &variables).or_else(|| refusal.rule.message.as_deref().map(Into::into));
                return Ok(Prepared::Refused { explanation: explanation.unwrap_or_else(|| kind.to_string()), kind });
            }
        }
        Ok(Prepared::Continue)
    }
}

fn merged(earlier: &Value, kept: Value) -> Value {
    match (earlier.as_object(), kept.as_object()) {
        (Some(earlier), Some(added)) => {
            let mut all = earlier.clone();
            all.extend(added.clone());
            Value::Object(Arc::new(all))
        }
        _ => kept,
    }
}

impl Checker {
    /// `at`: the operation.
    pub(super) fn preparations(&mut self, at: &str, preparations: &[Preparation]) -> Vec<CompiledPreparation> {
        let compile = |(index, preparation): (usize, &Preparation)| {
            let at = if preparations.len() == 1 { join(at, "prepare") } else { format!("{at}/prepare/{index}") };
            // Nothing is prepared before the first.
            let variables = if index == 0 { &REQUEST_VARIABLES[..2] } else { &REQUEST_VARIABLES[..] };
            if preparation.refuses.iter().any(|rule| rule.means.is_some()) {
                self.report(&join(&at, "refuses"), "a refusal ends the call; replace `means` with `type`".into());
            }
            CompiledPreparation {
                request: self.request(&join(&at, "request"), &preparation.request, variables),
                keep: self.expression(&join(&at, "keep"), Some(&preparation.keep), &RESPONSE_VARIABLES),
                done: self.expression(&join(&at, "done"), preparation.done.as_ref(), &KEPT_VARIABLES),
                refuses: self.rules(&join(&at, "refuses"), &preparation.refuses, &KEPT_VARIABLES),
            }
        };
        preparations.iter().enumerate().map(compile).collect()
    }
}
