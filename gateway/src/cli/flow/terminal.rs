//! Prompts at the terminal: the user answers function calls of devices and people, and sends events.

use spalla_engine::Outcome;
use spalla_engine::flow_test::function_call::FunctionCall;
use spalla_engine::flow_test::responses;
use spalla_shared::value::Value;
use tokio::sync::mpsc;

/// Buffered input lines.
const LINES_MAX: usize = 16;

/// A parsed input line.
pub enum Input {
    /// The result of the pending function call.
    Answer(Outcome),
    Event(Value),
}

/// Lines of standard input. Read on a separate thread, because reading a terminal blocks.
pub fn read_lines() -> mpsc::Receiver<String> {
    let (line_tx, line_rx) = mpsc::channel(LINES_MAX);
    let _ = std::thread::Builder::new().name("terminal".into()).spawn(move || {
        for line in std::io::stdin().lines() {
            let Ok(line) = line else { return };
            if line_tx.blocking_send(line).is_err() {
                return;
            }
        }
    });
    line_rx
}

/// Prints a function call and how to answer it.
pub fn prompt(call: &FunctionCall) {
    eprintln!("{} ({}) calls {} {}", call.task, call.reference, call.function, call.with);
    eprintln!("  {}", usage(call));
}

/// The accepted answers.
fn usage(call: &FunctionCall) -> String {
    let short = match &*call.function {
        "human.approval" => format!("type one of: {}", choices(call).unwrap_or_default().join(", ")),
        "human.task" => "type `done`, or `done {…}` with the values of the form".into(),
        "device.command" => "type `done`".into(),
        _ => return "type the result as JSON, or `error TYPE`".into(),
    };
    format!("{short}; or the result as JSON, or `error TYPE`")
}

/// The result that `done` stands for, if the function supports it.
fn parse_done(call: &FunctionCall, rest: &str) -> Option<Result<Value, String>> {
    let answers = match rest.trim() {
        "" => Value::empty_object(),
        text => match Value::from_json(text) {
            Ok(answers) => answers,
            Err(error) => return Some(Err(format!("the text after `done` is not valid JSON: {error}"))),
        },
    };
    match &*call.function {
        "human.task" => Some(Ok(Value::object([
            ("done", Value::Bool(true)),
            ("answers", answers),
            ("by", Value::from("user:you")),
            ("comment", Value::Null),
        ]))),
        "device.command" => Some(Ok(Value::object([("status", Value::from("done")), ("detail", Value::Null)]))),
        _ => None,
    }
}

/// Prints that the flow waits for an event, and how to send one.
pub fn prompt_event(kinds: &[String]) {
    let kinds = if kinds.is_empty() { "any type".to_owned() } else { kinds.join(", ") };
    eprintln!("the flow waits for an event of {kinds}; type `event {{\"type\": …, \"source\": …, \"data\": …}}`");
}

/// Parses an input line. The error explains the accepted input.
pub fn parse(line: &str, pending: Option<&FunctionCall>) -> Result<Input, String> {
    let line = line.trim();
    if let Some(event) = line.strip_prefix("event ") {
        return Value::from_json(event.trim()).map(Input::Event).map_err(|error| format!("the event is not valid JSON: {error}"));
    }
    let Some(call) = pending else { return Err("no answer is expected now; type `event {\"type\": …}` to send an event".into()) };
    if let Some(kind) = line.strip_prefix("error ") {
        let error = Value::object([("type", Value::from(kind.trim())), ("detail", Value::from("entered at the terminal"))]);
        return Ok(Input::Answer(Outcome::Failed { problem: responses::parse_problem(&error) }));
    }
    if let Some(output) = line.strip_prefix("done").and_then(|rest| parse_done(call, rest)) {
        return output.map(|output| Input::Answer(Outcome::Done { output }));
    }
    if choices(call).is_some_and(|choices| choices.iter().any(|choice| choice == line)) {
        let output = Value::object([("choice", Value::from(line)), ("by", Value::from("user:you")), ("comment", Value::Null)]);
        return Ok(Input::Answer(Outcome::Done { output }));
    }
    match Value::from_json(line) {
        Ok(output) => Ok(Input::Answer(Outcome::Done { output })),
        Err(_) if line.is_empty() => Err(usage(call)),
        Err(error) => Err(format!("not valid JSON: {error}; {}", usage(call))),
    }
}

fn choices(call: &FunctionCall) -> Option<Vec<String>> {
    if *call.function != *"human.approval" {
        return None;
    }
    match call.with.get("choices").and_then(Value::as_array) {
        Some(choices) => Some(choices.iter().filter_map(Value::as_str).map(str::to_owned).collect()),
        None => Some(vec!["approve".into(), "reject".into()]),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn input_line_is_an_answer_a_choice_an_error_or_an_event() {
        let call = FunctionCall { function: "human.approval".into(), task: "ask".into(), reference: "/do/0/ask".into(), with: Value::Null };
        let output = |line: &str| match parse(line, Some(&call)) {
            Ok(Input::Answer(Outcome::Done { output })) => output.to_json(),
            Ok(Input::Answer(Outcome::Failed { problem })) => problem.kind.to_string(),
            Ok(Input::Event(event)) => format!("event {event}"),
            Ok(Input::Answer(Outcome::Unknown { .. })) => "unknown".into(),
            Err(message) => message,
        };
        assert_eq!(output("approve"), r#"{"by":"user:you","choice":"approve","comment":null}"#);
        assert_eq!(output(r#"{"choice": "reject"}"#), r#"{"choice":"reject"}"#);
        assert_eq!(output("error refused"), "https://spalla.dev/errors/refused");
        assert_eq!(output(r#"event {"type": "x"}"#), r#"event {"type":"x"}"#);
        assert!(output("maybe").starts_with("not valid JSON"));
        assert!(parse("{}", None).is_err());
        // Standard errors use the URI of the specification; an empty line prints the accepted answers.
        assert_eq!(output("error timeout"), "https://serverlessworkflow.io/spec/1.0.0/errors/timeout");
        assert!(output("").starts_with("type one of: approve, reject"));
        let task = FunctionCall { function: "human.task".into(), ..call.clone() };
        let Ok(Input::Answer(Outcome::Done { output })) = parse(r#"done {"ok": true}"#, Some(&task)) else { panic!() };
        assert_eq!(output.to_json(), r#"{"answers":{"ok":true},"by":"user:you","comment":null,"done":true}"#);
        assert!(parse("done {", Some(&task)).is_err());
    }
}
