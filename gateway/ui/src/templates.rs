//! Renders the templates in `gateway/ui/assets/pages` and `parts`. Values are escaped for HTML. An undefined variable is an error, so that a
//! renamed field of the API fails a test and does not leave a gap on a page.

use crate::assets;
use crate::words::reader::{language, site_name};
use crate::words::times::Calendar;
use crate::words::translations::Words;
use crate::words::{look_alikes, right_to_left, times};
use fluent_bundle::{FluentArgs, FluentValue};
use minijinja::value::{Kwargs, ValueKind};
use minijinja::{Environment, Error, ErrorKind, State, UndefinedBehavior, Value};
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::sync::{Arc, LazyLock};
use std::time::{Duration, Instant, SystemTime};

/// A development build looks for edited files at most this often.
const EDIT_CHECK_INTERVAL: Duration = Duration::from_secs(1);

static TEMPLATES: LazyLock<Environment<'static>> = LazyLock::new(load);

pub fn render(name: &str, context: Value) -> Result<String, Error> {
    if cfg!(debug_assertions) { recent().get_template(name)?.render(context) } else { TEMPLATES.get_template(name)?.render(context) }
}

/// Reads the files again after an edit, so that it is visible without a restart.
fn recent() -> Arc<Environment<'static>> {
    struct Loaded {
        checked_at: Instant,
        edited: SystemTime,
        templates: Arc<Environment<'static>>,
    }
    static LOADED: Mutex<Option<Loaded>> = Mutex::new(None);
    let mut loaded = LOADED.lock();
    if let Some(known) = loaded.as_ref().filter(|known| known.checked_at.elapsed() < EDIT_CHECK_INTERVAL) {
        return known.templates.clone();
    }
    let edited = assets::last_edit();
    let templates = loaded.take().filter(|known| known.edited == edited).map_or_else(|| Arc::new(load()), |known| known.templates);
    *loaded = Some(Loaded { checked_at: Instant::now(), edited, templates: templates.clone() });
    templates
}

fn load() -> Environment<'static> {
    let mut environment = Environment::new();
    environment.set_loader(|name| Ok(assets::text(name).map(|template| right_to_left::add_filters(&template))));
    environment.add_filter("isolated", right_to_left::isolated);
    environment.add_filter("differences", look_alikes::differences);
    environment.set_undefined_behavior(UndefinedBehavior::SemiStrict);
    environment.set_recursion_limit(64);
    let words = Arc::new(Words::load());
    let translated = words.clone();
    environment.add_function("t", move |state: &State, key: &str, values: Kwargs| translate(&translated, state, key, &values));
    environment.add_function("icon", icon);
    environment.add_filter("time", |state: &State, at: Value| calendar(state).time(&at));
    environment.add_filter("date", |state: &State, at: Value| calendar(state).date(&at));
    environment.add_filter("day_time", |state: &State, at: Value| calendar(state).day_time(&at));
    environment.add_filter("time_at", time_at);
    environment.add_filter("form_time", |state: &State, at: Value| times::form_time(&at, &zone(state)));
    environment.add_filter("time_span", |state: &State, millis: Option<u64>| {
        millis.map(|millis| times::span(&language(state), millis)).unwrap_or_default()
    });
    environment.add_filter("time_since", |state: &State, at: Value, end: Option<Value>| times::since(&language(state), &at, end.as_ref()));
    environment.add_filter("iso", |at: Value| times::iso(&at));
    environment.add_function("period", |state: &State, from: Value, until: Value, is_daily: Value| {
        calendar(state).period(&from, &until, is_daily.is_true())
    });
    // The message for a code, if there is one; else the text as it is.
    let of_codes = words.clone();
    environment.add_filter("known", move |state: &State, code: &str, prefix: &str| {
        let key = format!("{prefix}{code}");
        Some(of_codes.get(&language(state), &key, &FluentArgs::new())).filter(|text| *text != key).unwrap_or_else(|| code.to_owned())
    });
    // Makes a double click one action.
    environment.add_function("random_key", || format!("{:032x}", rand::random::<u128>()));
    let of_steps = words.clone();
    environment.add_filter("step", move |state: &State, title: &str| of_steps.step(&language(state), title));
    let of_lines = words.clone();
    environment.add_filter("step_line", move |state: &State, line: &str| of_lines.step_line(&language(state), line));
    let of_results = words.clone();
    environment.add_filter("step_result", move |state: &State, result: &str| of_results.step_result(&language(state), result));
    let of_library = words.clone();
    environment.add_filter("library_text", move |state: &State, text: &str| of_library.library_text(&language(state), text));
    let of_reasons = words.clone();
    environment.add_filter("reason", move |state: &State, given: Value| {
        let text = given.as_str().map(|text| of_reasons.reason(&language(state), text));
        text.map_or(given, Value::from)
    });
    let of_choices = words.clone();
    environment.add_filter("choice", move |state: &State, choice: &str| of_choices.choice(&language(state), choice));
    let of_actors = words.clone();
    environment.add_filter("person", move |state: &State, name: &str| of_actors.person(&language(state), name));
    let of_names = words.clone();
    environment.add_filter("name_in_record", move |state: &State, text: &str, names: Value| {
        of_names.name_in_record(&language(state), text, &names)
    });
    environment.add_filter("sentence", move |state: &State, record: Value, names: Value| words.sentence(&language(state), &record, &names));
    environment.add_filter("detail", |state: &State, value: Value| detail(&value, &calendar(state)));
    environment.add_filter("work_text", |state: &State, title: &str| {
        calendar(state).rewrite(&crate::work::work_titles::translate(&language(state), title))
    });
    environment.add_filter("field_text", |state: &State, text: &str| calendar(state).rewrite(text));
    environment.add_filter("problem_text", |state: &State, problem: Value| write_problem(state, &problem).map(|(text, _)| text));
    environment.add_filter("problem_step", |state: &State, problem: Value| write_problem(state, &problem).map(|(_, step)| step));
    environment.add_filter("id_in", spalla_api::records::names::id_in);
    environment.add_filter("segment", |text: &str| crate::segment(text));
    environment.add_filter("plain", |text: Value| plain(&text.to_string()));
    environment.add_filter("skip_reason", |problem: &str| spalla_api::stored_sentences::read_skip_reason(problem));
    environment.add_test("comparable", spalla_api::names::is_comparable);
    environment.add_test("found_by", |text: &str, typed: &str| spalla_api::names::Search::new(typed).finds(text));
    environment.add_filter("initials", initials);
    environment.add_filter("site_name", site_name);
    environment.add_filter("role_name", role_name);
    environment.add_filter("words", spalla_shared::diagram::sentence_case);
    environment
}

/// `problem`: a row of the list of problems, or `data.problem` of a work item.
fn write_problem(state: &State, problem: &Value) -> Result<(String, String), Error> {
    let problem = serde_json::to_value(problem).and_then(serde_json::from_value::<spalla_shared::health::Problem>);
    let problem = problem.map_err(|error| Error::new(ErrorKind::InvalidOperation, format!("this is not a problem: {error}")))?;
    Ok(crate::words::problems::write(&language(state), &problem))
}

/// A value in the data of a record, as people read it: lists without brackets, and times as those of the building.
fn detail(value: &Value, calendar: &Calendar) -> String {
    let is_instant = |value: &Value| value.as_str().is_some_and(|text| text.parse::<jiff::Timestamp>().is_ok());
    match value.kind() {
        ValueKind::Seq => value.try_iter().into_iter().flatten().map(|part| detail(&part, calendar)).collect::<Vec<_>>().join(", "),
        ValueKind::String if is_instant(value) => calendar.day_time(value),
        ValueKind::String => calendar.rewrite(value.as_str().unwrap_or_default()),
        ValueKind::Map => {
            let part = |key: &Value| value.get_item(key).unwrap_or_default();
            let ends = ["from", "until"].map(|key| part(&Value::from(key)));
            if value.len() == Some(2) && ends.iter().all(is_instant) {
                return calendar.period(&ends[0], &ends[1], false);
            }
            let parts = value.try_iter().into_iter().flatten().map(|key| format!("{key}: {}", detail(&part(&key), calendar)));
            parts.collect::<Vec<_>>().join(", ")
        }
        _ => value.to_string(),
    }
}

/// `t("key", name=value)`: the text in the language of the page.
fn translate(words: &Words, state: &State, key: &str, values: &Kwargs) -> Result<String, Error> {
    let mut arguments = FluentArgs::new();
    for name in values.args() {
        let value: Value = values.get(name)?;
        let value = match i64::try_from(value.clone()) {
            Ok(number) if value.is_number() => FluentValue::from(number),
            _ if value.is_safe() => FluentValue::from(unescape(&value.to_string())),
            _ => FluentValue::from(value.to_string()),
        };
        arguments.set(name.to_owned(), value);
    }
    Ok(words.get(&language(state), key, &arguments))
}

/// The output of a macro is escaped already, and the text that it goes into will be.
fn unescape(html: &str) -> String {
    let entities = [("&lt;", "<"), ("&gt;", ">"), ("&quot;", "\""), ("&#x27;", "'"), ("&#x2f;", "/"), ("&amp;", "&")];
    entities.iter().fold(html.to_owned(), |text, (entity, sign)| text.replace(entity, sign))
}

/// `icon("door-open")`: a drawing of `vendor/lucide`, hidden from screen readers because a text is always next to it.
fn icon(name: &str) -> Result<Value, Error> {
    static DRAWN: Mutex<BTreeMap<String, Value>> = Mutex::new(BTreeMap::new());
    if let Some(known) = DRAWN.lock().get(name) {
        return Ok(known.clone());
    }
    let text = assets::text(&format!("vendor/lucide/{name}.svg"));
    let text = text
        .ok_or_else(|| Error::new(ErrorKind::InvalidOperation, format!("there is no icon `{name}` in gateway/ui/assets/vendor/lucide")))?;
    let shapes = text.split_once("<svg").and_then(|(_, tag)| tag.split_once('>')).map_or("", |(_, shapes)| shapes);
    // A list has hundreds of icons, so they have no line breaks, and their stroke is in the style sheet.
    let shapes = shapes.split_whitespace().collect::<Vec<_>>().join(" ").replace(" /> ", "/>");
    let tag = format!(r#"<svg aria-hidden="true" class="lucide lucide-{name}" width="24" height="24" viewBox="0 0 24 24">"#);
    let drawn = Value::from_safe_string(format!("{tag}{shapes}"));
    DRAWN.lock().insert(name.to_owned(), drawn.clone());
    Ok(drawn)
}

/// The time zone of the building that the page is about.
fn zone(state: &State) -> String {
    state.lookup("zone").map(|zone| zone.to_string()).unwrap_or_default()
}

fn calendar(state: &State) -> Calendar {
    calendar_in(state, &zone(state))
}

/// What a template shows with `is_lasting` is printed or saved. With `names_zone`, each time has its zone.
fn calendar_in(state: &State, zone: &str) -> Calendar {
    let locale = state.lookup("locale").and_then(|locale| locale.as_str().map(str::to_owned));
    let is_set = |name: &str| state.lookup(name).is_some_and(|value| value.is_true());
    let calendar = Calendar::new(&locale.unwrap_or_else(|| language(state)), zone);
    let calendar = if is_set("names_zone") { calendar.naming_zone() } else { calendar };
    if is_set("is_lasting") { calendar.lasting() } else { calendar }
}

/// A time in the zone of the building `site`, which need not be that of the page.
fn time_at(state: &State, at: Value, site: Value) -> String {
    let sites = state.lookup("me").and_then(|me| me.get_attr("sites").ok()).unwrap_or_default();
    let known = sites.try_iter().into_iter().flatten().find(|known| known.get_attr("name").is_ok_and(|name| name == site));
    let (own, of_page) = (known.and_then(|known| known.get_attr("time_zone").ok()).unwrap_or_default(), zone(state));
    calendar_in(state, own.as_str().unwrap_or(&of_page)).day_time_beside(&at, &of_page)
}

/// `guard`, `role:guard` or `guard@hq` as the titles of the role and its building.
fn role_name(state: &State, text: &str, sites: Value) -> String {
    let is_site =
        |name: &str| sites.try_iter().into_iter().flatten().any(|site| site.get_attr("name").is_ok_and(|own| own.as_str() == Some(name)));
    let titles = state.lookup("me").and_then(|me| me.get_attr("role_titles").ok()).unwrap_or_default();
    let title = |role: &str| {
        let key = format!("default-role-{role}");
        let default = || Some(crate::words::translations::text(&language(state), &key, &[])).filter(|text| *text != key);
        let declared = titles.get_attr(role).ok().and_then(|title| title.as_str().map(str::to_owned));
        declared
            .or_else(default)
            .unwrap_or_else(|| if role.contains('@') { role.into() } else { spalla_shared::diagram::sentence_case(role) })
    };
    let text = spalla_shared::recipient::role_of(text).unwrap_or(text);
    match text.rsplit_once('@') {
        Some((role, site)) if is_site(site) => format!("{} ({})", title(role), site_name(site, sites.clone())),
        _ => title(text),
    }
}

/// A message of the API for people: it marks names with backticks.
fn plain(message: &str) -> String {
    let parts: Vec<&str> = message.split('`').collect();
    let is_quoted = |index: usize| index % 2 == 1 && index + 1 < parts.len();
    parts.iter().enumerate().map(|(index, part)| if is_quoted(index) { format!("“{part}”") } else { (*part).to_owned() }).collect()
}

/// The first letters of the first and last word of a name.
fn initials(name: &str) -> String {
    // Without titles such as "Dr.".
    let words = name.split_whitespace().skip_while(|word| word.len() > 2 && word.ends_with('.') && *word != name);
    let words: Vec<&str> = words.filter(|word| word.starts_with(char::is_alphanumeric)).collect();
    let letters = [words.first(), words.last().filter(|_| words.len() > 1)];
    letters.into_iter().flatten().filter_map(|word| word.chars().next()).flat_map(char::to_uppercase).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use minijinja::value::Serde;
    use spalla_api::people::sessions::KnownSite;

    #[test]
    fn no_part_of_the_frame_replaces_a_variable_of_a_page() {
        let frame = crate::assets::text("parts/frame.html").unwrap();
        assert_eq!(frame.matches("{% include ").count(), frame.matches("{% with %}{% include ").count());
    }

    /// Gateways in tests listen on loopback, so they announce no address.
    #[test]
    fn a_page_leads_to_the_gateway_of_another_building() {
        let gateway = Some("https://depot.example.com".into());
        let depot = KnownSite {
            name: "depot".into(),
            title: None,
            time_zone: None,
            is_local: false,
            is_witness: false,
            is_off_limits: false,
            lacks_gateway: false,
            has_plans_to_start: false,
            gateway,
        };
        let template = r#"{% import "parts/doors.html" as part %}{{ part.elsewhere(depot, "/doors") }}"#;
        let shown = load().render_str(template, Value::from(Serde(serde_json::json!({ "depot": depot })))).unwrap();
        assert!(shown.replace("&#x2f;", "/").contains("href=\"https://depot.example.com/doors?site=depot\""), "{shown}");
    }

    #[test]
    fn the_output_of_a_macro_is_escaped_once_in_a_text() {
        let template = r#"{% macro own() %}{{ name }}{% endmacro %}{{ t("visit-to", host=own()) }}|{{ t("visit-to", host=name) }}"#;
        let values = serde_json::json!({ "language": "en", "name": "O'Brien <b> &amp; \"A/B\"" });
        let shown = load().render_named_str("page.html", template, Value::from(Serde(values))).unwrap();
        let (through_macro, direct) = shown.split_once('|').unwrap();
        assert_eq!(through_macro, direct);
        assert!(direct.contains("&lt;b&gt;"), "{direct}");
    }

    #[test]
    fn names_in_messages_get_quotation_marks() {
        assert_eq!(plain("`a` is used by `b`; a stray ` goes"), "“a” is used by “b”; a stray  goes");
    }

    #[test]
    fn values_of_records_are_shown_without_brackets_and_in_the_time_of_the_building() {
        let shown = |value: Value| detail(&value, &Calendar::new("en", "Europe/Berlin").lasting());
        assert_eq!(shown(Value::from(vec!["hq/door-1", "hq/door-2"])), "hq/door-1, hq/door-2");
        assert_eq!(shown(Value::from("2026-07-01T22:30:00Z")), "Thu 2 Jul 2026, 00:30");
        let slot = serde_json::json!([{ "slot": { "from": "2026-07-01T06:00:00Z", "until": "2026-07-01T07:00:00Z" } }, "2026-07-02"]);
        assert_eq!(shown(Value::from(Serde(slot))), "slot: Wed 1 Jul 2026, 08:00 – 09:00, 2 Jul 2026");
        assert_eq!((shown(Value::from("10:30")), shown(Value::from(3))), ("10:30".into(), "3".into()));
    }
}
