//! Languages that an operator adds for visitors, without a build: `fr.ftl` in the folder `languages` beside the configuration file.
//!
//! They are offered on the tablet and on a visitor's own pages, never on those of the staff. What a file leaves out is shown in English.

use crate::{Ui, assets};
use axum::Router;
use axum::http::header;
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use fluent_bundle::concurrent::FluentBundle;
use fluent_bundle::{FluentArgs, FluentResource};
use spalla_shared::text_file::decode_unicode;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

/// Languages with a catalogue in the program, best known first. English is complete; the others fall back to it.
pub const LANGUAGES: [(&str, &str); 2] = [("en", "English"), ("de", "Deutsch")];

const FOLDER: &str = "languages";
/// Their buttons share a few lines on the tablet.
const LANGUAGES_MAX: usize = 20;
/// Bytes. More than twice all texts of the staff's pages.
const FILE_LEN_MAX: u64 = 1024 * 1024;
/// The message with the name of the language, in that language.
const NAME_KEY: &str = "language-name";
/// How the addresses of visitors' pages begin.
const PAGES: [&str; 3] = ["/kiosk", "/guest/", "/pass/"];
/// How the keys of the messages begin that visitors read.
const KEYS: &str = "cancel date- elsewhere-own-pass guest- guidance- guide- kiosk- month- offline optional pass- refused- safe- \
    scan-not-yet value-qr-code visit-badge-visitor visit-building visit-check-in visit-dates visit-host visit-room \
    visit-space visit-when visitor- weekday- mail-agreement mail-calendar mail-cancellation mail-car-park \
    mail-change mail-code mail-invitation mail-link- mail-pass";

static ADDED: OnceLock<Vec<Language>> = OnceLock::new();

struct Language {
    code: String,
    name: String,
    messages: FluentBundle<FluentResource>,
}

pub fn routes() -> Router<Ui> {
    Router::new().route("/ui/visitors.ftl", get(download_sample))
}

/// Reads the files, once. A bad one is logged and left out, because it must not keep a gateway with doors from starting.
pub fn add_languages(config_file: &Path) {
    let folder = config_file.with_file_name(FOLDER);
    let entries = match folder.read_dir() {
        Ok(entries) => entries,
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => return,
        Err(error) => return tracing::error!(folder = %folder.display(), %error, "cannot read the languages for visitors"),
    };
    let mut files: Vec<PathBuf> = entries.flatten().map(|entry| entry.path()).collect();
    files.retain(|file| file.extension().is_some_and(|ending| ending == "ftl"));
    files.sort();
    let mut added = Vec::new();
    for file in files {
        let language =
            if added.len() < LANGUAGES_MAX { read(&file) } else { Err(format!("the folder has more than {LANGUAGES_MAX} files")) };
        match language {
            Ok(language) => {
                tracing::info!(language = %language.code, "language for visitors added");
                added.push(language);
            }
            Err(problem) => tracing::error!(file = %file.display(), %problem, "language for visitors not added; correct it and restart"),
        }
    }
    ADDED.get_or_init(|| added);
}

/// Codes and names of the languages of the page at `path`.
pub fn offered_at(path: &str) -> Vec<(&'static str, &'static str)> {
    let mut offered = LANGUAGES.to_vec();
    if PAGES.into_iter().any(|start| path.starts_with(start)) {
        offered.extend(ADDED.get().into_iter().flatten().map(|language| (language.code.as_str(), language.name.as_str())));
    }
    offered
}

/// `None`: no such language was added, or its file has no usable message `key`.
pub fn message(code: &str, key: &str, arguments: &FluentArgs) -> Option<String> {
    let language = ADDED.get()?.iter().find(|language| language.code == code)?;
    write(&language.messages, key, arguments)
}

/// `None` also if the message asks for a value that it does not get.
fn write(messages: &FluentBundle<FluentResource>, key: &str, arguments: &FluentArgs) -> Option<String> {
    let pattern = messages.get_message(key)?.value()?;
    let mut errors = Vec::new();
    let text = messages.format_pattern(pattern, Some(arguments), &mut errors).into_owned();
    errors.is_empty().then_some(text)
}

fn read(file: &Path) -> Result<Language, String> {
    if file.metadata().is_ok_and(|about| about.len() > FILE_LEN_MAX) {
        return Err(format!("it has more than {} KiB", FILE_LEN_MAX / 1024));
    }
    let text = std::fs::read(file).and_then(decode_unicode).map_err(|error| format!("it cannot be read: {error}"))?;
    parse(file.file_stem().and_then(|stem| stem.to_str()).unwrap_or_default(), &text)
}

fn parse(code: &str, text: &str) -> Result<Language, String> {
    if !(2..=3).contains(&code.len()) || !code.bytes().all(|letter| letter.is_ascii_lowercase()) {
        return Err("its name must be the code of a language in small letters, such as `fr.ftl`".into());
    }
    if LANGUAGES.iter().any(|(own, _)| *own == code) {
        return Err(format!("`{code}` is part of the program, and cannot be replaced"));
    }
    let resource = FluentResource::try_new(text.to_owned()).map_err(|(_, errors)| {
        let places = errors.iter().map(|error| {
            let line = text.bytes().take(error.pos.start).filter(|byte| *byte == b'\n').count() + 1;
            format!("line {line}: {error}")
        });
        places.collect::<Vec<_>>().join("; ")
    })?;
    let mut messages = FluentBundle::new_concurrent(code.parse().into_iter().collect());
    // The marks around values would appear in copied texts.
    messages.set_use_isolating(false);
    messages.add_resource_overriding(resource);
    let name = write(&messages, NAME_KEY, &FluentArgs::new());
    let name = name.ok_or_else(|| format!("it lacks the name of the language, such as `{NAME_KEY} = Français`"))?;
    Ok(Language { code: code.to_owned(), name, messages })
}

async fn download_sample() -> Response {
    ([(header::CONTENT_TYPE, "text/plain; charset=utf-8"), (header::CONTENT_DISPOSITION, "attachment")], sample()).into_response()
}

/// The English messages that visitors read, as a file to translate.
fn sample() -> String {
    let mut text = format!("{NAME_KEY} = English\n");
    let mut is_wanted = false;
    let files: Vec<String> = assets::list("words/en/").filter_map(|path| assets::text(&path)).collect();
    for line in files.iter().flat_map(|file| file.lines()) {
        let continues_message = line.starts_with([' ', '}']);
        if !continues_message {
            is_wanted = KEYS.split(' ').any(|start| line.starts_with(start));
        }
        if is_wanted {
            text.extend([line, "\n"]);
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_bad_file_is_refused_with_its_reason() {
        for (code, text, reason) in [
            ("French", "language-name = Français\n", "such as `fr.ftl`"),
            ("de", "language-name = Deutsch\n", "cannot be replaced"),
            ("fr", "kiosk-title = Bienvenue\n", "lacks the name"),
            ("fr", "language-name = Français\n\nkiosk-title: Bienvenue\n", "line 3: "),
        ] {
            let problem = parse(code, text).err().unwrap();
            assert!(problem.contains(reason), "{problem}");
        }
    }

    #[test]
    fn a_message_that_is_missing_or_names_an_unknown_value_is_left_to_english() {
        let french = parse("fr", "language-name = Français\r\ngood = Bonjour { $name }\r\nbad = Bonjour { $nom }\r\n").unwrap();
        let arguments = FluentArgs::from_iter([("name", "Mei")]);
        let written = ["good", "bad", "missing"].map(|key| write(&french.messages, key, &arguments));
        assert_eq!(written, [Some("Bonjour Mei".to_owned()), None, None]);
        assert_eq!(french.name, "Français");
    }

    #[test]
    fn the_sample_has_the_messages_of_the_pages_of_visitors() {
        let sample = parse("fr", &sample()).unwrap();
        for path in ["pages/kiosk.html", "pages/kiosk_visit.html", "pages/guest.html", "pages/phone_pass.html", "parts/kiosk.html"] {
            let template = assets::text(path).unwrap();
            for key in template.split(" t(\"").skip(1).filter_map(|rest| rest.split('"').next()) {
                assert!(key.ends_with('-') || sample.messages.has_message(key), "{path} uses `{key}`; add it to `KEYS`");
            }
        }
    }
}
