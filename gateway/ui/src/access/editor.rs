//! What the forms for rules, schedules and calendars share. None of them overwrites what somebody else has saved meanwhile.
//!
//! ```text
//! typed fields -> document -> errors at the fields | what would change -> the same document again -> saved
//! ```

use crate::client::Client;
use crate::error::ApiRefusal;
use crate::forms::given;
use crate::{PageError, settings};
use axum::response::{IntoResponse, Redirect, Response};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use spalla_api::ErrorCode;
use spalla_api::access::answers::{AccessPreview, AccessPreviewQuery, PreviewAccess};
use spalla_api::access::rules::{TitleQuery, Titled};
use spalla_api::content::Yaml;
use spalla_api::people::list::{ListPeople, PersonQuery};
use spalla_api::resources::declarations::ShowResource;
use std::collections::BTreeMap;

/// People who are named in a preview. It counts all.
const PREVIEW_LEN: usize = 50;
/// Characters of a name that come from the title.
const STEM_LEN_MAX: usize = 50;

/// The query of a list.
#[derive(Default, Deserialize)]
#[serde(default)]
pub struct Search {
    pub search: String,
    pub after: Option<String>,
}

impl Search {
    pub fn query(&self) -> TitleQuery {
        TitleQuery { search: given(&self.search), limit: None, after: self.after.clone() }
    }
}

/// A request for a part of a list that a form needs whole.
pub fn whole(after: Option<String>) -> TitleQuery {
    TitleQuery { search: None, limit: Some(crate::client::ROWS_PER_REQUEST), after }
}

/// What a browser has sent. Check boxes repeat their name.
#[derive(Deserialize)]
#[serde(transparent)]
pub struct Typed(Vec<(String, String)>);

impl Typed {
    pub fn text(&self, name: &str) -> String {
        self.all(name).into_iter().next().unwrap_or_default()
    }

    pub fn all(&self, name: &str) -> Vec<String> {
        self.0.iter().filter(|(own, _)| own == name).map(|(_, text)| text.trim().to_owned()).filter(|text| !text.is_empty()).collect()
    }

    /// The numbers of the rows that have the field `name.NUMBER`.
    pub fn rows(&self, name: &str, len_max: usize) -> Vec<usize> {
        self.0.iter().filter_map(|(own, _)| own.strip_prefix(name)?.strip_prefix('.')?.parse().ok()).take(len_max).collect()
    }
}

/// The state of a form apart from its fields.
#[derive(Default, Serialize)]
pub struct Editor {
    /// `None`: a new resource.
    pub name: Option<String>,
    /// Of the resource when the form was opened.
    pub version: String,
    /// By field: the key of a message.
    why: BTreeMap<String, &'static str>,
    /// The first typed name that did not mean one person.
    #[serde(skip)]
    pub unclear_name: String,
    problem: Option<Value>,
    preview: Option<AccessPreview>,
    /// Digest of the document that `preview` is for.
    previewed: String,
}

impl Editor {
    pub async fn open<T: DeserializeOwned>(client: &Client, kind: &str, name: &str) -> Result<(Self, T), PageError> {
        let mut found = client.call(ShowResource { kind: kind.into(), name: name.into() }).await?;
        found.document.data.as_object_mut().map(|fields| fields.remove("kind"));
        let resource =
            T::deserialize(found.document.data).map_err(|error| PageError::Internal(format!("cannot read {kind} {name}: {error}")))?;
        Ok((Self { name: Some(name.into()), version: found.version.unwrap_or_default(), ..Self::default() }, resource))
    }

    pub fn resume(name: Option<String>, typed: &Typed) -> Self {
        Self { name, version: typed.text("version"), ..Self::default() }
    }

    pub fn refuse(&mut self, field: impl Into<String>, message: &'static str) {
        self.why.entry(field.into()).or_insert(message);
    }

    pub fn has_refusals(&self) -> bool {
        !self.why.is_empty()
    }

    /// Saves the document, which gets its kind, name and title here, and returns to the page `list`. `None`: the form is shown again, with
    /// its errors or with what would change. A rule always shows that first; other kinds only if somebody's access or the
    /// unlocking of a door changes.
    pub async fn submit(
        &mut self,
        client: &Client,
        typed: &Typed,
        (kind, mut document): (&str, Value),
        list: &str,
    ) -> Result<Option<Response>, PageError> {
        let title = typed.text("title");
        let name = self.name.clone().unwrap_or_else(|| name_of(&title));
        if title.is_empty() {
            self.refuse("title", "access-why-title");
        } else if self.name.is_none() && exists(client, kind, &name).await? {
            self.refuse("title", "access-why-title-taken");
        }
        if self.has_refusals() {
            return Ok(None);
        }
        (document["kind"], document["name"], document["title"]) = (json!(kind), json!(name), json!(title));
        let done = self.preview_or_save(client, typed, kind == "access-rule", Yaml::of(&document).0).await;
        self.finish(client, done, (kind, name), list).await
    }

    /// Returns to the page `list` after the resource was saved, and otherwise keeps the refusal for the form.
    pub async fn finish(
        &mut self,
        client: &Client,
        done: Result<Option<&'static str>, ApiRefusal>,
        (kind, name): (&str, String),
        list: &str,
    ) -> Result<Option<Response>, PageError> {
        match done {
            Ok(done) => Ok(done.map(|done| Redirect::to(&format!("{list}?done={done}")).into_response())),
            Err(refusal) if refusal.status == 401 => Err(refusal.into()),
            Err(refusal) => {
                self.problem = Some(refusal.problem());
                // Whoever has read that can decide to replace the other change.
                if refusal.code == ErrorCode::PreconditionFailed && self.name.is_some() {
                    self.version = client.call(ShowResource { kind: kind.into(), name }).await?.version.unwrap_or_default();
                    self.problem = Some(json!(crate::words::translations::text(&client.language, "access-changed-meanwhile", &[])));
                }
                Ok(None)
            }
        }
    }

    /// `text`: JSON, which is also YAML. Returns the notice after it was saved.
    pub async fn preview_or_save(
        &mut self,
        client: &Client,
        typed: &Typed,
        always: bool,
        text: String,
    ) -> Result<Option<&'static str>, ApiRefusal> {
        let digest = digest(&text);
        if typed.text("action") != "save" || typed.text("previewed") != digest {
            let query = AccessPreviewQuery { limit: Some(PREVIEW_LEN), ..AccessPreviewQuery::default() };
            let preview = client.call(PreviewAccess { query, body: Yaml(text.clone()) }).await?.data;
            if always || preview.total + preview.unlocked.total > 0 {
                (self.preview, self.previewed) = (Some(preview), digest);
                return Ok(None);
            }
        }
        self.save(&client.confirmed(), text).await.map(Some)
    }

    /// Returns the notice.
    pub async fn save(&self, client: &Client, text: String) -> Result<&'static str, ApiRefusal> {
        let result = client.apply_version(text, self.name.is_some().then_some(&*self.version)).await?;
        Ok(if settings::is_pending(&result) { "settings-pending" } else { "settings-applied" })
    }
}

pub async fn exists(client: &Client, kind: &str, name: &str) -> Result<bool, ApiRefusal> {
    match settings::document(client, kind, name).await {
        Err(refusal) if refusal.status == 404 => Ok(false),
        found => found.map(|_| true),
    }
}

/// The name of a new resource. Titles in other scripts are transliterated, and get a digest so that they differ.
pub fn name_of(title: &str) -> String {
    let (lower, stem) = transliterate(title);
    if !stem.is_empty() && stem.len() <= STEM_LEN_MAX && lower.is_ascii() {
        return stem;
    }
    let stem: String = stem.chars().take(STEM_LEN_MAX).collect();
    format!("{stem}-{}", digest(&lower).chars().take(8).collect::<String>()).trim_start_matches('-').to_owned()
}

/// For names that people type into devices and commands. Two titles can have the same one: see [`numbered_names`].
pub fn readable_name_of(title: &str) -> String {
    let stem: String = transliterate(title).1.chars().take(STEM_LEN_MAX).collect();
    if stem.is_empty() { name_of(title) } else { stem.trim_end_matches('-').to_owned() }
}

/// The names that a new resource can have, in the order of preference: `door`, `door-2`, `door-3` …
pub fn numbered_names(stem: &str) -> Vec<String> {
    const NUMBER_MAX: usize = 999;
    let numbered = (2..=NUMBER_MAX).map(|number| format!("{stem}-{number}"));
    std::iter::once(stem.to_owned()).chain(numbered).collect()
}

/// The first of [`numbered_names`] that no resource of this kind has.
pub async fn free_name(client: &Client, kind: &str, stem: &str) -> Result<String, ApiRefusal> {
    for name in numbered_names(stem) {
        if !exists(client, kind, &name).await? {
            return Ok(name);
        }
    }
    Err(ApiRefusal::new(spalla_api::ErrorCode::Conflict, crate::words::translations::text(&client.language, "form-why-taken", &[])))
}

/// The title in small letters, and its words in ASCII with hyphens between them.
fn transliterate(title: &str) -> (String, String) {
    let lower = title.to_lowercase().replace('ä', "ae").replace('ö', "oe").replace('ü', "ue").replace('ß', "ss");
    let ascii = any_ascii::any_ascii(&lower).to_lowercase();
    let words: Vec<&str> = ascii.split(|letter: char| !letter.is_ascii_alphanumeric()).filter(|word| !word.is_empty()).collect();
    (lower, words.join("-"))
}

pub fn digest(text: &str) -> String {
    Sha256::digest(text).iter().map(|byte| format!("{byte:02x}")).collect()
}

/// The one person whom a text means, or the key of a message.
pub async fn find_person(client: &Client, text: &str, only_active: bool) -> Result<Result<Titled, &'static str>, ApiRefusal> {
    let query = PersonQuery { called: Some(text.into()), active: only_active.then_some(true), limit: Some(2), ..PersonQuery::default() };
    let mut found = client.call(ListPeople { query }).await?.data;
    Ok(match (found.pop(), found.is_empty()) {
        (Some(person), true) => Ok(Titled { title: given(&person.name).unwrap_or_else(|| person.id.clone()), id: person.id }),
        (Some(_), false) => Err("refused-host-ambiguous"),
        (None, _) => Err("refused-host"),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_title_has_a_valid_name_of_its_own() {
        assert_eq!(name_of("  IT: Server room (24/7)"), "it-server-room-24-7");
        assert_eq!(name_of("Große Tür Süd"), "grosse-tuer-sued");
        assert!(name_of("Entrée").starts_with("entree-"));
        assert_eq!(["Entrée côté cour", "Вход", "Tor – Süd"].map(readable_name_of), ["entree-cote-cour", "vkhod", "tor-sued"]);
        let long = "night ".repeat(40);
        let names = ["Büro", "Bäro", "सफाई", "रात", "?", &long, &format!("{long}2")].map(name_of);
        assert_eq!(names.iter().collect::<std::collections::BTreeSet<_>>().len(), names.len());
        for name in names {
            let is_valid = name.chars().all(|letter| letter.is_ascii_lowercase() || letter.is_ascii_digit() || letter == '-');
            assert!(is_valid && !name.starts_with('-') && (1..=63).contains(&name.len()), "{name}");
        }
    }
}
