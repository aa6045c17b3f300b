//! Renders the Jinja templates of Home Assistant discovery: the subset of the language that devices announce.
//! Fuel limits the steps and the output of each rendering.
//!
//! Runs on the gateway only, never inside `apply`.

use super::home_assistant_words;
use minijinja::value::Serde;
use minijinja::{Environment, UndefinedBehavior, Value};
use spalla_shared::device::convention::TemplateRenderer;
use spalla_shared::device::{Profile, parse_payload};
use std::sync::LazyLock;

/// Longest template, bytes.
const SOURCE_MAX: usize = 4 * 1024;
/// Longest payload that is passed to a template, bytes: templates are meant for small readings.
const VALUE_MAX: usize = 16 * 1024;
/// Fuel of one rendering: one unit per step and one per 64 bytes of output. Real templates need a few dozen.
const FUEL: u64 = 2_000;

/// Statements that only the templates of our own pages may use.
const FORBIDDEN: [&str; 7] = ["macro", "call", "import", "from", "include", "extends", "block"];

pub struct Jinja;

static ENVIRONMENT: LazyLock<Environment> = LazyLock::new(|| {
    let mut environment = Environment::new();
    environment.set_fuel(Some(FUEL));
    environment.set_undefined_behavior(UndefinedBehavior::Lenient);
    environment.set_recursion_limit(32);
    environment.set_auto_escape_callback(|_| minijinja::AutoEscape::None);
    environment.remove_global("debug");
    home_assistant_words::add_to(&mut environment);
    // Home Assistant aborts on a missing value; here the result is empty, which the caller ignores.
    environment.add_filter("is_defined", |value: Value| value);
    environment.add_filter("to_json", to_json);
    environment.add_filter("tojson", to_json);
    environment.add_filter("from_json", |text: &str| from_json(text).unwrap_or(Value::from(())));
    environment
});

/// Text that is not JSON has no value. JSON with mistakes has the values that can be read.
fn from_json(text: &str) -> Option<Value> {
    let payload = parse_payload(text.as_bytes()).ok()?;
    let is_json = text.trim_start().starts_with(['{', '[']) || serde_json::from_str::<serde::de::IgnoredAny>(text).is_ok();
    is_json.then(|| Value::from(Serde(payload.value)))
}

fn to_json(value: Value) -> String {
    serde_json::to_string(&value).unwrap_or_default()
}

impl TemplateRenderer for Jinja {
    fn render(&self, template: &str, value: &str) -> Result<String, String> {
        check(template)?;
        ENVIRONMENT.render_str(template, context(value)?).map_err(|error| error.to_string())
    }

    fn evaluate(&self, template: &str, value: &str) -> Result<Option<spalla_shared::value::Value>, String> {
        let Some(expression) = single_expression(template) else {
            return self.render(template, value).map(|text| (!text.trim().is_empty()).then(|| text.into()));
        };
        check(template)?;
        let expression = ENVIRONMENT.compile_expression(expression).map_err(|error| error.to_string())?;
        let result = expression.eval(context(value)?).map_err(|error| error.to_string())?;
        if result.is_undefined() {
            return Ok(None);
        }
        let json = serde_json::to_string(&result).map_err(|error| error.to_string())?;
        // As text, whose reader limits the nesting.
        spalla_shared::value::Value::from_json(&json).map(Some)
    }
}

/// The expression of a template that consists of one: `{{ value_json.uid }}`. Its result keeps its type.
fn single_expression(template: &str) -> Option<&str> {
    let inner = template.trim().strip_prefix("{{")?.strip_suffix("}}")?;
    let is_single = !["{{", "}}", "{%", "{#"].iter().any(|other| inner.contains(other));
    is_single.then(|| inner.trim_matches('-').trim())
}

/// `action` is the name of `value` in the templates of alarm panels.
fn context(value: &str) -> Result<Value, String> {
    if value.len() > VALUE_MAX {
        return Err(format!("the payload has {} bytes; templates accept at most {VALUE_MAX}", value.len()));
    }
    let json = from_json(value).unwrap_or(Value::UNDEFINED);
    Ok(minijinja::context! { value => value, action => value, value_json => json })
}

/// Checks that the template is valid and uses supported features only.
pub fn check(template: &str) -> Result<(), String> {
    if template.len() > SOURCE_MAX {
        return Err(format!("the template has {} bytes; at most {SOURCE_MAX} are allowed", template.len()));
    }
    let statements = template.split("{%").skip(1).filter_map(|rest| rest.trim_start_matches(['-', '+']).split_whitespace().next());
    if let Some(statement) = statements.into_iter().find(|statement| FORBIDDEN.contains(statement)) {
        return Err(format!("`{statement}` is not supported in the templates of devices"));
    }
    ENVIRONMENT.template_from_str(template).map(drop).map_err(|error| error.to_string())
}

/// Checks all templates of a profile; the error names the first invalid one.
pub fn check_profile(profile: &Profile) -> Result<(), String> {
    templates(profile).into_iter().try_for_each(|(name, template)| {
        check(template).map_err(|problem| format!("profile `{}`, template of `{name}`: {problem}", profile.name))
    })
}

/// A sentence for each template that is valid, but fails when it reaches a word that only Home Assistant has.
pub fn findings(profile: &Profile) -> Vec<String> {
    let finding = |(name, template)| {
        let word = home_assistant_words::first_unknown(&ENVIRONMENT, template)?;
        Some(format!("`{name}` cannot work: its template uses `{word}`, which is not supported; change the template at the device"))
    };
    templates(profile).into_iter().filter_map(finding).collect()
}

/// Each with the name of what it belongs to.
fn templates(profile: &Profile) -> Vec<(&str, &str)> {
    let Some(convention) = &profile.convention else { return Vec::new() };
    let of_state = convention.state.iter().flat_map(|(name, all)| all.iter().map(move |from| (&**name, &from.template)));
    let of_events = convention.events.iter().flat_map(|(name, all)| all.iter().map(move |from| (&**name, &from.template)));
    let of_commands = convention.commands.iter().map(|(name, to)| (&**name, &to.publish.template));
    let of_availability = convention.availability.iter().map(|from| ("availability", &from.template));
    let all = of_state.chain(of_events).chain(of_commands).chain(of_availability);
    all.filter_map(|(name, template)| Some((name, template.as_deref()?))).collect()
}

#[cfg(test)]
mod unit_tests {
    use super::*;

    #[test]
    fn announced_templates_are_rendered() {
        for (template, value, expected) in [
            ("{{ value_json.temperature }}", r#"{"temperature":23.2}"#, "23.2"),
            ("{{ value_json['hum'] | float | round(1) }}", r#"{"hum":"43.74"}"#, "43.7"),
            ("{{ value | int * 10 }}", "7", "70"),
            ("{{ value | replace('_', ' ') | title }}", "not_locked", "Not Locked"),
            ("{{ value.split(',')[0].upper() }}", "open,7", "OPEN"),
            ("{{ value_json.get('door', 'shut') }}", "{}", "shut"),
            ("{{ iif(value_json.a, 'a', 'b') }}{{ value_json.b | iif('a', 'b', 'c') }}", r#"{"a":true,"b":null}"#, "ac"),
            ("{{ 'S710=' + (value | string) }}", "19.5", "S710=19.5"),
            ("{{ float(value) / 100 }} {{ 'x' | float(0) }} {{ max(1, 2) }}", "3853", "38.53 0 2"),
            ("{{ value | int | bitwise_and(6) }} {{ value | multiply(0.5) }}", "7", "6 3.5"),
            (r"{{ value | regex_replace('(.)-', '\\1$') }} {{ value | regex_findall_index('-(.)') }}", "a-b", "a$b b"),
            ("{{ value_json['28-40'].t if value_json['28-40'] is defined else -55 }}", "{}", "-55"),
            ("{{ 'ON' if value_json.state == 'open' else 'OFF' }}", r#"{"state":"open"}"#, "ON"),
            ("{% if value_json.a is defined %}{{ value_json.a }}{% else %}none{% endif %}", "{}", "none"),
            ("{{ value_json.P3 | is_defined }}", r#"{"P3":412}"#, "412"),
            ("{% for v in ['off', 'False', '0', 0, 'ON', 2] %}{{ 1 if v | bool else 0 }}{% endfor %}", "", "000011"),
            ("{{ 'open' if value | bool(false) else 'shut' }} {{ bool(value, 'none') }}", "unknown", "shut none"),
            ("{{ value_json.missing | is_defined }}", "{}", ""),
            (r#"{"state": "{{ value }}"}"#, "LOCK", r#"{"state": "LOCK"}"#),
        ] {
            assert_eq!(Jinja.render(template, value).as_deref(), Ok(expected), "{template}");
            assert_eq!(home_assistant_words::first_unknown(&ENVIRONMENT, template), None, "{template}");
        }
        assert!(Jinja.render("{{ value | bool }}", "unknown").is_err());
        // An empty string would count as a value.
        assert!(Jinja.render("{{ value_json.x }}", "no JSON").is_err());
    }

    #[test]
    fn unknown_words_are_found_without_a_message() {
        for (template, expected) in [
            ("{{ value_json.a.b | timestamp_custom('%H') }}", Some("timestamp_custom")),
            ("{% if value == 'x' %}{{ states('sun.sun') }}{% endif %}", Some("states")),
            ("{{ value.zfill(3) }}", Some("zfill")),
            ("{{ value is not datetime }}", Some("datetime")),
            ("a | b is c {{ 'x | y.z()' }}", None),
        ] {
            assert_eq!(home_assistant_words::first_unknown(&ENVIRONMENT, template).as_deref(), expected, "{template}");
        }
    }

    #[test]
    fn values_keep_their_type() {
        use spalla_shared::value::Value;
        for (template, payload, expected) in [
            ("{{ value_json.uid }}", r#"{"uid":"12E00003"}"#, Some(Value::from("12E00003"))),
            ("{{ value_json.uid }}", r#"{"uid":"0042"}"#, Some(Value::from("0042"))),
            ("{{ value_json.uid }}", r#"{"uid":12345678901234567890}"#, Some(Value::from("12345678901234567890"))),
            ("{{ value_json.t }}", r#"{"t":21.5}"#, Some(Value::Float(21.5))),
            ("{{ value_json.t | int }}", r#"{"t":"21"}"#, Some(Value::Int(21))),
            ("{{ value_json.open }}", r#"{"t":nan,"open":true}"#, Some(Value::Bool(true))),
            ("{{ value_json.missing }}", r#"{"t":1}"#, None),
            ("{{ value_json.t }}", r#"{"t":null}"#, Some(Value::Null)),
            ("{% if value_json.a %}1{% endif %}", r#"{"a":true}"#, Some(Value::from("1"))),
        ] {
            assert_eq!(Jinja.evaluate(template, payload), Ok(expected), "{template} {payload}");
        }
    }

    #[test]
    fn unbounded_templates_run_out_of_fuel() {
        let doubling = format!("{{% set x = value %}}{}{{{{ x }}}}", "{% set x = x ~ x %}".repeat(64));
        let escaping = format!("{{{{ value{} }}}}", " | to_json".repeat(200));
        for template in [
            &*doubling,
            &escaping,
            "{% for a in value %}{% for b in value %}{% for c in value %}{{ value }}{% endfor %}{% endfor %}{% endfor %}",
            "{{ value * 999999999 }}",
            "{{ value | replace('', value) | replace('', value) }}",
            "{{ value.replace('', value).replace('', value) }}",
            "{{ value.join(value.join(value)) }}",
            "{{ value | regex_replace('', value) }}",
            "{{ '%999999999d' | format(1) }}",
            "{{ [value] * 999999999 }}",
            "{{ 9 ** 999999999 }}",
        ] {
            assert!(Jinja.render(template, &"\"".repeat(1_000)).is_err(), "{template}");
        }
        assert!(Jinja.render("{{ value }}", &"a".repeat(VALUE_MAX + 1)).is_err());
    }

    #[test]
    fn invalid_and_unsupported_templates_are_rejected() {
        let deep = format!("{{{{ {}1{} }}}}", "(".repeat(1_500), ")".repeat(1_500));
        for template in [
            "{%- macro m() %}{{ m() }}{% endmacro %}",
            "{% include 'secret' %}",
            "{% for x in value %}",
            "{{ states('sun.sun') }}",
            "{{ value.",
            &deep,
            &"x".repeat(SOURCE_MAX + 1),
        ] {
            assert!(check(template).is_err() || Jinja.render(template, "a").is_err(), "{template}");
        }
    }
}
