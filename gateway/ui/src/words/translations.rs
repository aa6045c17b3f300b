//! The texts of the web interface, as Fluent catalogues in `gateway/ui/assets/words`: a folder for each language, with a file for each subject.

use crate::assets;
use crate::visits::visitor_languages;
use fluent_bundle::concurrent::FluentBundle;
use fluent_bundle::{FluentArgs, FluentResource};
use spalla_api::ApiError;
use spalla_api::ErrorCode;
use std::collections::BTreeMap;
use std::sync::{LazyLock, OnceLock};

pub use crate::visits::visitor_languages::LANGUAGES;

/// How details of steps begin (see `diagram::describe`), and the name of their message. The first match counts.
const LINES: [(&str, &str); 25] = [
    ("asks ", "asks"),
    ("task for ", "task-for"),
    ("waits for: ", "waits-for"),
    ("waits ", "waits"),
    ("until a condition is met", "until-condition"),
    ("announces: ", "announces"),
    ("runs ", "runs"),
    ("starts ", "starts"),
    ("reason: ", "reason"),
    ("creates a ", "creates"),
    ("cancels the pass", "cancels-pass"),
    ("allows the pass to open doors", "allows-doors"),
    ("allows the pass to open: ", "allows"),
    ("removes access rights", "removes-access"),
    ("reserves one of: ", "reserves"),
    ("releases all reservations", "releases-all"),
    ("releases: ", "releases"),
    ("notifies ", "notifies"),
    ("message: ", "message"),
    ("finds devices", "finds-devices"),
    ("reads ", "reads"),
    ("searches ", "searches"),
    ("adds a row to ", "adds-row"),
    ("queries ", "queries"),
    ("sends to ", "sends-to"),
];

/// All files of a language, as one text.
pub fn catalogue(language: &str) -> String {
    read_files(&format!("words/{language}/"))
}

fn read_files(prefix: &str) -> String {
    assets::list(prefix).filter_map(|path| assets::text(&path)).collect::<Vec<_>>().join("\n")
}

/// A language is read when it is first needed, because its messages take megabytes.
pub struct Words {
    /// The beginning of the names of its files.
    subject: &'static str,
    bundles: BTreeMap<&'static str, OnceLock<FluentBundle<FluentResource>>>,
}

impl Words {
    pub fn load() -> Self {
        Self::about("")
    }

    /// Only the messages of one file.
    pub fn about(subject: &'static str) -> Self {
        Self { subject, bundles: LANGUAGES.into_iter().map(|(code, _)| (code, OnceLock::new())).collect() }
    }

    /// Messages with mistakes are left out; a test finds them.
    fn read_bundle(&self, language: &str) -> FluentBundle<FluentResource> {
        let text = read_files(&format!("words/{language}/{}", self.subject));
        let resource = FluentResource::try_new(text).unwrap_or_else(|(resource, _)| resource);
        let mut bundle = FluentBundle::new_concurrent(language.parse().into_iter().collect());
        // The marks around values would appear in copied texts.
        bundle.set_use_isolating(false);
        bundle.add_resource_overriding(resource);
        bundle
    }

    /// The message `key`, or the key itself if no catalogue has it.
    pub fn get(&self, language: &str, key: &str, arguments: &FluentArgs) -> String {
        if let Some(text) = visitor_languages::message(language, key, arguments) {
            return text;
        }
        let known = [language, "en"].into_iter().filter_map(|code| Some(self.bundles.get(code)?.get_or_init(|| self.read_bundle(code))));
        let mut texts = known.filter_map(|bundle| {
            let pattern = bundle.get_message(key)?.value()?;
            Some(bundle.format_pattern(pattern, Some(arguments), &mut Vec::new()).into_owned())
        });
        texts.next().unwrap_or_else(|| key.to_owned())
    }

    /// The title of a step of a flow, which is the name of its task in words. Companies name their tasks in their own language, so only the steps of
    /// the flows in `config/flows` have messages.
    pub fn step(&self, language: &str, title: &str) -> String {
        let key = format!("step-{}", title.to_lowercase().replace(' ', "-"));
        match self.get(language, &key, &FluentArgs::new()) {
            missing if missing == key => title.to_owned(),
            text => text,
        }
    }

    /// A title, summary or label of a ready flow. `words/library.LANGUAGE.json` has the translations by their English text, so that they need no
    /// new version of the flow. It also has the texts of flows that have left the library, because meshes still run them. Texts of other
    /// flows stay as they are.
    pub fn library_text(&self, language: &str, text: &str) -> String {
        LIBRARY_TEXTS.get(language).and_then(|texts| texts.get(text)).map_or(text, String::as_str).to_owned()
    }

    /// A usual reason is stored in the language of whoever has tapped it. A typed one stays as it is.
    pub fn reason(&self, language: &str, text: &str) -> String {
        USUAL_REASONS.get(text).map_or_else(|| text.to_owned(), |key| self.get(language, key, &FluentArgs::new()))
    }

    /// A detail of a step.
    pub fn step_line(&self, language: &str, line: &str) -> String {
        let known = LINES.into_iter().find_map(|(start, name)| Some((line.strip_prefix(start)?, name)));
        let Some((value, name)) = known.filter(|_| language != "en") else { return line.to_owned() };
        let value = self.value(language, value).or_else(|| self.duration(language, value)).unwrap_or_else(|| value.to_owned());
        self.get(language, &format!("line-{name}"), &FluentArgs::from_iter([("value", value)]))
    }

    /// `1 hour 10 minutes`
    fn duration(&self, language: &str, text: &str) -> Option<String> {
        let unit = |word: &str| {
            let key = format!("unit-{word}");
            Some(self.get(language, &key, &FluentArgs::new())).filter(|found| *found != key)
        };
        let words = text.split(' ').map(|word| if word.parse::<u32>().is_ok() { Some(word.to_owned()) } else { unit(word) });
        words.collect::<Option<Vec<_>>>().map(|words| words.join(" "))
    }

    /// The result of a step: `Anna Host: approve`, or one value.
    pub fn step_result(&self, language: &str, result: &str) -> String {
        let (who, value) = result.rsplit_once(": ").map_or(("", result), |(who, value)| (who, value));
        match self.value(language, value).filter(|_| language != "en") {
            Some(value) if who.is_empty() => value,
            Some(value) => format!("{who}: {value}"),
            None => result.to_owned(),
        }
    }

    /// A choice that people have, as the text of a button.
    pub fn choice(&self, language: &str, choice: &str) -> String {
        self.value(language, choice).unwrap_or_else(|| spalla_shared::diagram::sentence_case(choice))
    }

    /// A word that the flows in `config/flows` use for choices, recipients and events.
    fn value(&self, language: &str, text: &str) -> Option<String> {
        let key = format!("value-{}", text.to_lowercase().replace(' ', "-"));
        Some(self.get(language, &key, &FluentArgs::new())).filter(|found| *found != key)
    }

    /// The actions of records whose sentences contain a word.
    pub fn actions(language: &str, word: &str) -> Vec<String> {
        let (text, word) = (catalogue(language), word.to_lowercase());
        let is_said =
            |sentence: &str| sentence.split('{').any(|part| part.rsplit('}').next().unwrap_or(part).to_lowercase().contains(&word));
        let messages = text.lines().filter_map(|line| line.strip_prefix("record-")?.split_once(" = "));
        let keys = messages.filter(|(_, sentence)| is_said(sentence)).map(|(key, _)| key);
        // `work-item-created` is `work-item.created`: one of the hyphens is a dot, and only one of these actions exists.
        let spellings = |key: &str| {
            let spellings: Vec<String> = key.match_indices('-').map(|(at, _)| format!("{}.{}", &key[..at], &key[at + 1..])).collect();
            if spellings.is_empty() { vec![key.to_owned()] } else { spellings }
        };
        keys.flat_map(spellings).collect()
    }
}

static LIBRARY_TEXTS: LazyLock<BTreeMap<&str, BTreeMap<String, String>>> = LazyLock::new(|| {
    let texts = |code: &str| serde_json::from_str(&assets::text(&format!("words/library.{code}.json"))?).ok();
    LANGUAGES.into_iter().filter_map(|(code, _)| Some((code, texts(code)?))).collect()
});

/// The keys of the messages `reason-…`, by their text in each language.
static USUAL_REASONS: LazyLock<BTreeMap<String, String>> = LazyLock::new(|| {
    let all = LANGUAGES.map(|(code, _)| catalogue(code)).join("\n");
    let messages = all.lines().filter(|line| line.starts_with("reason-")).filter_map(|line| line.split_once(" = "));
    messages.map(|(key, text)| (text.to_owned(), key.to_owned())).collect()
});

pub(crate) static WORDS: LazyLock<Words> = LazyLock::new(Words::load);

/// A message outside a template.
pub fn text(language: &str, key: &str, arguments: &[(&str, String)]) -> String {
    WORDS.get(language, key, &arguments.iter().map(|(name, value)| (*name, value.as_str())).collect())
}

/// A message with singular and plural, by `$count`.
pub fn counted(language: &str, key: &str, count: u64) -> String {
    WORDS.get(language, key, &FluentArgs::from_iter([("count", count)]))
}

/// The sentence of the API for people. It is English, so other languages have a more general one for each code; where the details matter, they
/// follow in brackets.
pub fn refusal(language: &str, error: &ApiError) -> String {
    let code = error.code;
    let message = error.message.clone();
    let key = format!("api-{}", code.name());
    // These messages are for engineers, in every language.
    let is_technical =
        matches!(code, ErrorCode::NoQuorum | ErrorCode::Halted | ErrorCode::Stopping | ErrorCode::Busy | ErrorCode::UnknownOutcome)
            || error.is_missing_role;
    match WORDS.get(language, &key, &FluentArgs::new()) {
        _ if language == "en" && !is_technical => message,
        missing if missing == key => message,
        general if matches!(code, ErrorCode::Conflict | ErrorCode::Limit) => format!("{general} ({message})"),
        general => general,
    }
}

/// Subject and text of the mail with a login link, which follows the text. `None`: there are no texts in this language.
pub fn login_letter(language: &str, organisation: &str, person: &str, days: u64) -> Option<(String, String)> {
    let mut values = FluentArgs::from_iter([("organisation", organisation), ("person", person)]);
    values.set("days", days);
    let text = |key| WORDS.get(language, key, &values);
    LANGUAGES.iter().any(|(code, _)| *code == language).then(|| (text("login-mail-subject"), text("login-mail-text")))
}

/// The language of the first entry of `Accept-Language` that is `offered`.
pub fn preferred(accepted: &str, offered: &[(&'static str, &'static str)]) -> &'static str {
    let wanted = accepted.split(',').filter_map(|entry| entry.split([';', '-']).next()).map(str::trim);
    let mut supported = wanted.filter_map(|wanted| offered.iter().find(|(code, _)| code.eq_ignore_ascii_case(wanted)));
    supported.next().map_or("en", |(code, _)| code)
}

/// The first region that `Accept-Language` names for `language`, such as `US`.
pub fn region(accepted: &str, language: &str) -> Option<String> {
    let tags = accepted.split(',').filter_map(|entry| entry.split(';').next()?.trim().split_once('-'));
    let mut regions = tags.filter(|(own, _)| own.eq_ignore_ascii_case(language)).map(|(_, region)| region);
    regions.find(|region| region.len() == 2 && region.bytes().all(|letter| letter.is_ascii_alphabetic())).map(str::to_ascii_uppercase)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    fn keys(code: &str) -> BTreeSet<String> {
        let text = catalogue(code);
        if let Err((_, errors)) = FluentResource::try_new(text.clone()) {
            panic!("words/{code}: {errors:?}");
        }
        let entries: Vec<String> = text
            .lines()
            .filter(|line| line.starts_with(|first: char| first.is_ascii_lowercase()))
            .map(|line| line.split(' ').next().unwrap().into())
            .collect();
        let mut unique = BTreeSet::new();
        let repeated: Vec<String> = entries.into_iter().filter(|key| !unique.insert(key.clone())).collect();
        assert!(repeated.is_empty(), "words/{code} has these messages twice: {repeated:?}");
        unique
    }

    #[test]
    fn every_language_has_every_message() {
        let english = keys("en");
        for (code, _) in LANGUAGES {
            let missing: Vec<_> = english.symmetric_difference(&keys(code)).cloned().collect();
            assert!(missing.is_empty(), "words/{code} and words/en differ in {missing:?}");
        }
    }

    /// A pass is a "Pass", a badge or card a "Karte", and a passport a "Reisepass".
    #[test]
    fn ausweis_is_only_an_identity_document() {
        let says_ausweis = |german: &str| german.to_lowercase().contains("ausweis");
        let assert_document = |english: &str, german: &str| {
            let is_document = ["ID", "document", "Document", "dentity"].into_iter().any(|word| english.contains(word));
            let count = |word: &str| german.to_lowercase().matches(word).count();
            let is_only_document = !english.contains("badge") || count("ausweis") == count("ausweisdokument");
            assert!(is_document && is_only_document, "`{german}` says Ausweis, but the English text is `{english}`");
        };
        let words = Words::load();
        for key in keys("de") {
            let [english, german] = ["en", "de"].map(|code| words.get(code, &key, &FluentArgs::new()));
            if says_ausweis(&german) {
                assert_document(&english, &german);
            }
        }
        for path in ["words/library.de.json", "words/questions.de.json"] {
            let texts: BTreeMap<String, String> = serde_json::from_str(&assets::text(path).unwrap()).unwrap();
            for (english, german) in texts.iter().filter(|(_, german)| says_ausweis(german)) {
                assert_document(english, german);
            }
        }
    }

    /// Finds `t("key"` and `t('key'` in templates. Keys that are built from values end with a dash there, and must have a message.
    #[test]
    fn every_message_in_a_template_exists() {
        let english = keys("en");
        for path in assets::list("pages/").chain(assets::list("parts/")) {
            let text = assets::text(&path).unwrap();
            for quote in ['"', '\''] {
                let start = format!("t({quote}");
                for (at, _) in text
                    .match_indices(&start)
                    .filter(|(at, _)| !text[..*at].ends_with(|before: char| before.is_alphanumeric() || before == '_'))
                {
                    let key = text[at + start.len()..].split(quote).next().unwrap();
                    let known = english.contains(key) || key.ends_with('-') && english.iter().any(|known| known.starts_with(key));
                    assert!(known, "{path} uses the message `{key}`, which words/en does not have");
                }
            }
        }
    }

    #[test]
    fn flows_that_have_left_the_library_keep_their_german_titles() {
        let config = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/baseline/3/config");
        let examples = ["connection-lost", "door-open", "goods-gate", "sensor-limit"].map(|name| format!("flows/{name}.yaml"));
        let processes = ["cold-chain", "delivery", "employee", "employee-change"].map(|name| format!("library/flows/{name}.yaml"));
        let words = Words::load();
        for file in examples.into_iter().chain(processes) {
            let text = std::fs::read_to_string(config.join(&file)).unwrap();
            let title = spalla_shared::flow::check(&text).unwrap().plan.title;
            assert_ne!(words.library_text("de", &title), *title, "{file}");
        }
    }

    #[test]
    fn steps_of_flows_are_in_the_language_of_the_page() {
        let words = Words::load();
        assert_eq!(words.step("de", "Ask host"), "Gastgeber fragen");
        assert_eq!(words.step("de", "Frage Empfang"), "Frage Empfang");
        assert_eq!(words.step_line("de", "waits for: passed at turnstile 1"), "wartet auf: passed at turnstile 1");
        assert_eq!(words.step_line("en", "waits 10 minutes"), "waits 10 minutes");
        assert_eq!(words.step_line("de", "waits 1 hour 10 minutes"), "wartet 1 Stunde 10 Minuten");
        assert_eq!(words.step_line("de", "asks the host"), "fragt den Gastgeber");
        assert_eq!(words.step_result("de", "Anna Host: approve"), "Anna Host: Zustimmen");
        assert_eq!(words.step_result("de", "Anna Host: maybe"), "Anna Host: maybe");
        assert_eq!((words.choice("de", "reject").as_str(), words.choice("en", "needs a part").as_str()), ("Ablehnen", "Needs a part"));
        assert_eq!(words.step_line("de", "“Admit Vera?”"), "“Admit Vera?”");
        for (_, name) in LINES {
            assert!(keys("de").contains(&format!("line-{name}")), "{name}");
        }
    }

    #[test]
    fn records_are_found_by_the_words_of_their_sentences() {
        assert!(Words::actions("en", "Granted").contains(&"access.granted".to_owned()));
        assert!(Words::actions("de", "Rückfrage").iter().all(|action| action.contains('.')));
        assert_eq!(Words::actions("en", "holder"), [""; 0], "names of values are not part of a sentence");
    }

    #[test]
    fn errors_of_the_api_are_in_the_language_of_the_page() {
        let shown = |language, code| refusal(language, &ApiError::new(code, "unit `a` is leased"));
        assert_eq!(shown("en", ErrorCode::Conflict), "unit `a` is leased");
        assert!(
            shown("de", ErrorCode::Conflict).starts_with("Inzwischen")
                && shown("de", ErrorCode::Conflict).ends_with("(unit `a` is leased)")
        );
        assert_eq!(shown("de", ErrorCode::Invalid), "unit `a` is leased");
    }

    #[test]
    fn a_missing_role_is_explained_without_the_list_of_roles() {
        let error = ApiError::new(ErrorCode::Forbidden, "for engineers");
        assert_eq!(refusal("en", &error), "for engineers");
        assert_eq!(refusal("en", &ApiError { is_missing_role: true, ..error }), text("en", "api-forbidden", &[]));
    }

    #[test]
    fn usual_reasons_are_in_the_language_of_the_reader() {
        let shown = [("de", "Intruder"), ("en", "Eindringling"), ("de", "Intruder in B")].map(|(code, text)| WORDS.reason(code, text));
        assert_eq!(shown, ["Eindringling", "Intruder", "Intruder in B"]);
    }

    #[test]
    fn the_language_follows_the_browser() {
        assert_eq!(preferred("de-CH,de;q=0.9,en;q=0.8", &LANGUAGES), "de");
        assert_eq!(preferred("fr, en;q=0.5", &LANGUAGES), "en");
        assert_eq!(preferred("", &LANGUAGES), "en");
        assert_eq!(region("de-CH, en, en-us;q=0.8, en-GB;q=0.5", "en").as_deref(), Some("US"));
        assert_eq!(region("de-CH, en;q=0.5, en-001", "en"), None);
        let words = Words::load();
        assert_ne!(words.get("de", "login-title", &FluentArgs::new()), words.get("en", "login-title", &FluentArgs::new()));
    }
}
