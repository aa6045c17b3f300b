//! What the files in `assets/stories` contain. A text of the form `${ … }` is a jq expression, as in a flow. Its input has all that earlier
//! actions have saved, and `$now` is the time of the gateways in Unix seconds.

use crate::assets;
use anyhow::{Context, Result, anyhow};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};
use spalla_shared::expression::{Budget, Expression};
use spalla_shared::flow::document;
use spalla_shared::value::Value as JqValue;

/// What the actions of one story have saved, by name.
pub type Saved = Map<String, Value>;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Story {
    pub title: String,
    pub steps: Vec<Step>,
    /// Reads what has happened: after each step, and whenever the page asks.
    pub watch: Vec<Action>,
    /// What the page shows: `screens`, `strip` and `proof`.
    pub view: Value,
    /// Ends what is left of a story that is abandoned.
    pub abandon: Vec<Action>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Step {
    pub name: String,
    /// The words on its button.
    pub title: String,
    /// The sentence that is shown while this step is the next one.
    pub text: Value,
    #[serde(rename = "do")]
    pub actions: Vec<Action>,
    /// Holds if a person has done the step on one of the screens.
    #[serde(default)]
    pub done_if: Value,
}

/// A file in `assets/stories/parts`.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Part {
    #[serde(rename = "do")]
    pub actions: Vec<Action>,
}

/// Makes its call, then plays its own actions.
#[derive(Clone, Deserialize)]
pub struct Action {
    #[serde(rename = "if")]
    pub condition: Option<Value>,
    /// Plays the action once for each object of this list, whose fields are saved first.
    pub each: Option<Value>,
    /// Plays all of `each` at the same time. What they save is then dropped.
    #[serde(default)]
    pub at_once: bool,
    /// The name under which the result of the call is saved.
    pub save: Option<String>,
    /// Repeats the action, also after a failure, until this holds.
    pub until: Option<Value>,
    /// The next action is played also if this one fails.
    #[serde(default)]
    pub may_fail: bool,
    #[serde(default, rename = "do")]
    pub actions: Vec<Action>,
    /// A [`Call`] with expressions, or empty.
    #[serde(flatten)]
    pub call: Map<String, Value>,
}

#[derive(Deserialize)]
#[serde(rename_all = "lowercase", deny_unknown_fields)]
pub enum Call {
    /// To the API of a gateway.
    Request(Request),
    /// To the other systems. With a body, it is a POST.
    System { path: String, body: Option<Value> },
    /// A device reports an event. Its id is added to the saved list `sent`.
    Event { device: String, name: String, data: Map<String, Value> },
    /// A device reports a state or a reading.
    State { device: String, property: String, value: Value },
    /// Presents this pass to the access control system of the stairs. The result is whether that opens.
    Stairs(String),
    /// By its name in `mesh::faults`.
    Fault(String),
    /// Simulated staff leave alone what the page with this path is about.
    Keep(String),
    /// Saves each field.
    Set(Saved),
    /// The result is the text of this file in `assets`.
    File(String),
    /// Plays the [`Part`] with this name.
    Play(String),
    /// Moves a clock that is in the past forward to this time, in Unix seconds, and at most to the present.
    Clock(f64),
    /// The gateway of the cold store gets its readings from now until this time, in Unix seconds, and at most until the present. The
    /// result is the last one.
    #[serde(rename = "cold-store")]
    ColdStore { until: f64, door_closed_at: Option<f64> },
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Request {
    /// The site of the gateway.
    pub at: String,
    /// Without it, the request has the token of the gateway.
    #[serde(rename = "as")]
    pub person: Option<String>,
    /// By default GET, and POST with a body.
    pub method: Option<String>,
    /// After `/api/v1`.
    pub path: String,
    /// A text is sent as YAML.
    pub body: Option<Value>,
    /// A file in `assets` that is sent in place of a body.
    pub upload: Option<String>,
}

/// Reads `assets/stories/NAME.yaml`.
pub fn read<T: DeserializeOwned>(name: &str) -> Result<T> {
    let path = format!("stories/{name}.yaml");
    let read = document::read(&assets::text(&path)?).map_err(|problems| {
        let problems: Vec<String> = problems.iter().map(ToString::to_string).collect();
        anyhow!("{path}: {}", problems.join("; "))
    })?;
    serde_json::from_value(Value::from(&read.value)).with_context(|| path.clone())
}

/// Replaces each expression in `template` with its value.
pub fn fill(template: &Value, saved: &Saved) -> Result<Value> {
    let input = JqValue::object(saved.iter().map(|(name, value)| (name, JqValue::from(value))));
    let now = JqValue::from(spalla_broker::clock::wall_now().0 / 1_000);
    let variables = [("now", now)];
    replace_expressions(template, &|expression| {
        let value = expression.eval(&input, &variables, &mut Budget::per_evaluation());
        Ok(Value::from(&value.map_err(|error| anyhow!("{}: {error}", expression.source()))?))
    })
}

/// Whether the condition is neither false nor null.
pub fn holds(condition: &Value, saved: &Saved) -> Result<bool> {
    Ok(!matches!(fill(condition, saved)?, Value::Null | Value::Bool(false)))
}

fn replace_expressions(template: &Value, evaluate: &dyn Fn(Expression) -> Result<Value>) -> Result<Value> {
    match template {
        Value::String(text) => match text.trim().strip_prefix("${").and_then(|rest| rest.strip_suffix('}')) {
            Some(source) => evaluate(Expression::parse(source).map_err(|error| anyhow!("{source}: {error}"))?),
            None => Ok(template.clone()),
        },
        Value::Array(items) => items.iter().map(|item| replace_expressions(item, evaluate)).collect(),
        Value::Object(fields) => {
            let mut filled = Map::new();
            for (name, field) in fields {
                filled.insert(name.clone(), replace_expressions(field, evaluate)?);
            }
            Ok(Value::Object(filled))
        }
        _ => Ok(template.clone()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn all_stories_can_be_read_and_their_expressions_are_valid() {
        let files = assets::list("stories/");
        assert!(files.len() > 3, "{files:?}");
        for file in &files {
            let name = file.trim_start_matches("stories/").trim_end_matches(".yaml");
            if name.starts_with("parts/") {
                read::<Part>(name).unwrap();
            } else {
                read::<Story>(name).unwrap();
            }
            replace_expressions(&read::<Value>(name).unwrap(), &|_| Ok(Value::Null)).unwrap();
        }
    }

    #[test]
    fn expressions_are_filled_at_any_depth_and_other_texts_stay() {
        let saved = Saved::from_iter([("visit".to_owned(), json!({ "id": "7" }))]);
        let filled = fill(&json!({ "paths": ["${ \"/visits/\" + .visit.id }", ".visit"] }), &saved).unwrap();
        assert_eq!(filled, json!({ "paths": ["/visits/7", ".visit"] }));
        assert!(holds(&json!("${ .visit }"), &saved).unwrap());
        assert!(!holds(&json!("${ .lorry }"), &saved).unwrap());
    }
}
