//! Records of the audit trail as sentences: names in place of ids, and words in place of codes.

use crate::words::translations::Words;
use fluent_bundle::FluentArgs;
use minijinja::Value;
use minijinja::value::ValueKind;
use spalla_api::records::names::id_in;
use spalla_api::stored_sentences::{AcknowledgementNote, read_acknowledgement_note, read_device_answer};
use spalla_shared::audit::{AuditAction, AuditCategory};
use spalla_shared::diagram::sentence_case;
use spalla_shared::visit_step::StepKind;

/// Fields of the data that hold a code, which the message `recorded-CODE` puts into words.
const CODES: [&str; 5] = ["reason", "choice", "state", "type", "command"];

impl Words {
    /// The message `record-ACTION` with who, what, and all texts and numbers of the record's data. Other records show their action in
    /// words. `names`: what to show in place of ids.
    pub fn sentence(&self, language: &str, record: &Value, names: &Value) -> String {
        let raw = |name: &str| record.get_attr(name).map(|value| value.to_string()).unwrap_or_default();
        let (action, subject) = (raw("action"), self.name_in_record(language, &raw("subject"), names));
        let data = record.get_attr("data").unwrap_or_default();
        // After an erasure, the data is one level deeper.
        let is_erased = data.get_attr("erased").is_ok_and(|pseudonym| !pseudonym.is_undefined());
        let data = if is_erased { data.get_attr("data").unwrap_or_default() } else { data };
        let mut values = self.values(language, &data, names);
        values.set("who", self.name_in_record(language, &raw("actor"), names));
        values.set("what", subject.clone());
        let has_subject = !is_opaque(&raw("subject"));
        let field = |name: &str| data.get_attr(name).map(|value| value.to_string()).unwrap_or_default();
        let known = AuditAction::parse(&action);
        if AuditCategory::Effect.contains(&action)
            && matches!(field("command").as_str(), "open" | "unlock" | "unlock-long")
            && !field("problem").is_empty()
        {
            let key = match field("problem").as_str() {
                "refused" => "not-opened-refused",
                "device-offline" => "not-opened-offline",
                _ => "not-opened-unconfirmed",
            };
            let detail = field("detail");
            let answer = read_device_answer(&detail).filter(|answer| is_words(answer));
            values.set("answer", answer.unwrap_or_default().to_owned());
            return format!("{subject}: {}", self.get(language, if answer.is_some() { "not-opened-answer" } else { key }, &values));
        }
        if known == Some(AuditAction::Note)
            && let Some(text) = self.acknowledgement(language, &field("text"))
        {
            values.set("text", text);
        }
        match known {
            Some(AuditAction::VisitStep(StepKind::Corrected)) => values.set("about", self.visit_fields(language, &field("about"))),
            Some(AuditAction::VisitStep(StepKind::Signed)) => values.set("about", self.library_text(language, &field("about"))),
            _ => {}
        }
        let is_spare = data.get_attr("spare").is_ok_and(|spare| spare.is_true());
        let key = match known {
            Some(AuditAction::VisitStep(StepKind::Signed)) if !field("paper").is_empty() => "recorded-paper-signature".to_owned(),
            Some(AuditAction::AccessAdmitted) if field("direction") == "out" => "let-somebody-out".to_owned(),
            Some(AuditAction::ResourceDeployed) if is_spare && field("state") == "active" => "saved-spare-lent".to_owned(),
            Some(AuditAction::ResourceDeployed) if is_spare && field("holder").is_empty() => "saved-spare-stock".to_owned(),
            Some(AuditAction::ResourceDeployed) if raw("subject").starts_with("badge ") => {
                badge_message(&field("state"), &field("holder")).to_owned()
            }
            Some(AuditAction::Note) if !has_subject => "note-without-subject".to_owned(),
            Some(AuditAction::WorkItemVoted) if matches!(field("choice").as_str(), "approve" | "reject" | "acknowledge") => {
                format!("voted-{}", field("choice"))
            }
            _ => format!("record-{}", action.replace('.', "-")),
        };
        let is_named = name_of(&id_in(&raw("subject")), names).is_some();
        let sentence = match self.get(language, &key, &values) {
            missing if missing == key && !has_subject => sentence_case(&action.replace('.', " ")),
            missing if missing == key => format!("{}: {subject}", sentence_case(&action.replace('.', " "))),
            // An id says nothing, but a name does.
            sentence if is_named && !sentence.contains(&subject) => format!("{sentence}: {subject}"),
            sentence => sentence,
        };
        let via = data.get_attr("via").ok().filter(|_| AuditCategory::WorkItem.contains(&action));
        let key = match via.as_ref().and_then(Value::as_str) {
            Some("link") => "answered-via-link",
            Some("handed-link") => "answered-via-handed-link",
            _ => return sentence,
        };
        values.set("sentence", sentence);
        self.get(language, key, &values)
    }

    /// The labels of the fields of a visit, whose names are separated by spaces.
    fn visit_fields(&self, language: &str, names: &str) -> String {
        let key = |name: &str| if name == "host" { "visit-host".to_owned() } else { format!("visitor-{name}") };
        names.split_whitespace().map(|name| self.get(language, &key(name), &FluentArgs::new())).collect::<Vec<_>>().join(", ")
    }

    /// The note of the ready flow `alarm`, which has the code of the alarm, in words. What the guard has typed follows it.
    fn acknowledgement(&self, language: &str, note: &str) -> Option<String> {
        let AcknowledgementNote { alarm, comment } = read_acknowledgement_note(note)?;
        let key = format!("alarm-{alarm}");
        let kind = Some(self.get(language, &key, &FluentArgs::new())).filter(|words| *words != key).unwrap_or_else(|| sentence_case(alarm));
        Some(format!("{}{comment}", self.get(language, "note-alarm-acknowledged", &FluentArgs::from_iter([("kind", kind.as_str())]))))
    }

    /// An actor, a subject or a text in the data of a record, for people.
    pub fn name_in_record(&self, language: &str, text: &str, names: &Value) -> String {
        let id = id_in(text);
        if let Some(name) = name_of(&id, names) {
            return name;
        }
        let called = |kind: &str, name: &str| self.get(language, &format!("actor-{kind}"), &FluentArgs::from_iter([("name", name)]));
        match id.split_once(':') {
            Some((kind @ ("flow" | "token" | "cloud" | "node" | "local" | "group"), name)) if !name.contains(' ') => called(kind, name),
            Some(("link", address)) => address.to_owned(),
            Some(("role" | "duty", role)) => sentence_case(role.split('@').next().unwrap_or(role)),
            _ if id == "system" => called("system", ""),
            _ if is_opaque(&id) => called("unknown", ""),
            _ => id.split(' ').map(without_place).collect::<Vec<_>>().join(" "),
        }
    }

    /// Who did something. The API gives the name of a person, or else the actor.
    pub fn person(&self, language: &str, name: &str) -> String {
        match name.split_once(':') {
            Some(("user", id)) => id.to_owned(),
            Some(("flow" | "token" | "cloud" | "node" | "local", _)) => self.name_in_record(language, name, &Value::UNDEFINED),
            _ => name.to_owned(),
        }
    }

    fn values(&self, language: &str, data: &Value, names: &Value) -> FluentArgs<'static> {
        let mut values = FluentArgs::new();
        for name in data.try_iter().into_iter().flatten() {
            let value = data.get_item(&name).unwrap_or_default();
            let texts: Vec<String> = match value.kind() {
                ValueKind::Seq => value.try_iter().into_iter().flatten().map(|part| part.to_string()).collect(),
                ValueKind::None => vec![self.get(language, "actor-unknown", &FluentArgs::new())],
                _ => vec![value.to_string()],
            };
            let texts = texts.iter().map(|text| match name.as_str().unwrap_or_default() {
                // What somebody has typed stays as it is.
                "text" | "comment" | "visitor" | "version" => text.clone(),
                "holder" if is_opaque(text) && name_of(text, names).is_none() => self.get(language, "actor-visitor", &FluentArgs::new()),
                name if CODES.contains(&name) => self.code(language, &self.reason(language, text), name == "type"),
                _ => self.name_in_record(language, text, names),
            });
            values.set(name.to_string(), texts.collect::<Vec<_>>().join(", "));
        }
        // Visitors are known by their pass.
        if let Some(visitor) = data.get_attr("credentialId").ok().and_then(|pass| name_of(&pass.to_string(), names)) {
            values.set("holder", visitor);
        }
        values
    }

    /// `spalla.device.document-read` is `document read`, unless it has a message. A typed reason stays as it is.
    fn code(&self, language: &str, text: &str, is_event: bool) -> String {
        let code = if is_event { text.rsplit('.').next().unwrap_or(text) } else { text };
        let message = |key: String| Some(self.get(language, &key, &FluentArgs::new())).filter(|words| *words != key);
        let known = message(format!("recorded-{code}")).or_else(|| message(format!("passage-why-{code}")));
        known.unwrap_or_else(|| if code.contains(' ') { code.to_owned() } else { code.replace('-', " ") })
    }
}

/// The id of a badge is a hash, so the sentence names its holder. Only a lost card can lack one.
fn badge_message(state: &str, holder: &str) -> &'static str {
    match state {
        "lost" if holder.is_empty() => "saved-card-lost",
        "lost" => "saved-badge-lost",
        "suspended" => "saved-badge-suspended",
        "expired" => "saved-badge-expired",
        _ => "saved-badge",
    }
}

/// A device can also answer with nothing, or with JSON.
fn is_words(answer: &str) -> bool {
    answer != "null" && answer.starts_with(char::is_alphabetic)
}

fn name_of(id: &str, names: &Value) -> Option<String> {
    names.get_attr(id).ok().filter(|name| !name.is_undefined()).map(|name| name.to_string())
}

/// The id of an instance, a work item, a pass or a visitor, which tells a reader nothing.
fn is_opaque(text: &str) -> bool {
    let has_hash = text.split(|sign: char| !sign.is_ascii_hexdigit()).any(|digits| digits.len() >= 12);
    has_hash && !text.contains('@')
}

/// `hq/door-1` is `Door 1`, and `spalla/visitor:2.0.0` is `Visitor`: the page shows the building next to it.
fn without_place(word: &str) -> String {
    let is_name = |text: &str| !text.is_empty() && text.chars().all(|sign| sign.is_ascii_alphanumeric() || "-_".contains(sign));
    match word.split([':', '@']).next().and_then(|word| word.split_once('/')) {
        Some((place, name)) if is_name(place) && is_name(name) => sentence_case(name),
        _ => word.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use minijinja::value::Serde;
    use serde_json::json;

    #[test]
    fn records_are_sentences_with_names_and_without_ids() {
        const ID: &str = "8353d9edc2a732e1";
        let (words, flow) = (Words::load(), format!("flow:{ID}"));
        let names = Value::from(Serde(json!({ "hq/door-1": "Main entrance", "credential-7": "Vera Lind", "anna": "Anna Host" })));
        let pass = json!({ "holder": "visitor-7", "credentialId": "credential-7" });
        let ended = |command: &str, problem: &str| json!({ "command": command, "problem": problem });
        let jammed = json!({ "command": "unlock", "problem": "refused", "detail": "the device rejected the command: jammed" });
        let fire = json!({ "source": "/sites/hq/devices/panel", "type": "acme.device.fire-alarm" });
        for (action, actor, subject, data, expected) in [
            ("access.granted", "device:hq/reader-1", "hq/door-1", pass, "Main entrance granted access to Vera Lind"),
            (
                "effect.failed",
                "node:1",
                "hq/gate",
                ended("unlock", "refused"),
                "Gate: Did not open. The lock reported a fault, or the command was refused.",
            ),
            ("effect.expired", "system", "hq/gate", ended("open", "device-offline"), "Gate: Did not open. The door had no connection."),
            (
                "effect.unknown",
                "system",
                "hq/gate",
                ended("unlock", "unknown-outcome"),
                "Gate: May not have opened. The lock did not confirm it.",
            ),
            ("effect.failed", "node:1", "hq/gate", ended("lock", "refused"), "Failed: Gate"),
            ("access.denied", "system", "hq/gate", json!({ "reason": "wrong-door" }), "Gate stayed closed: wrong door"),
            ("access.admitted", "system", "hq/gate", json!({ "direction": "out" }), "Gate let somebody out"),
            ("access.admitted", "system", "hq/gate", json!({}), "Gate let somebody in"),
            (
                "resource.deployed",
                "user:anna",
                "badge card-8353d9edc2a732e1",
                json!({ "holder": "anna", "state": "lost" }),
                "Anna Host reported a badge of Anna Host lost",
            ),
            (
                "visit.corrected",
                "user:anna",
                ID,
                json!({ "visitor": "Vera", "about": "email host" }),
                "Anna Host corrected the visit of Vera: E-mail, Host",
            ),
            (
                "visit.signed",
                "user:anna",
                ID,
                json!({ "visitor": "Vera", "about": "Rules", "version": "1", "paper": true }),
                "Anna Host recorded that Vera signed “Rules”, version 1, on paper",
            ),
            ("event.received", "system", "", fire, "Panel: fire alarm"),
            ("work-item.voted", "user:anna", ID, json!({ "choice": "approve" }), "Anna Host approved"),
            ("work-item.voted", "user:anna", ID, json!({ "choice": "coming" }), "Anna Host answered: I am coming"),
            (
                "note",
                &*flow,
                "hq/gate",
                json!({ "text": "alarm “lost” acknowledged: Cable" }),
                "Gate: alarm “No connection” acknowledged: Cable",
            ),
            ("effect.failed", "node:1", "hq/gate", jammed, "Gate: Did not open. The lock reported “jammed”."),
            ("note", &*flow, ID, json!({ "text": "evacuation closed" }), "Noted: evacuation closed"),
            ("instance.started", "user:anna", ID, json!({ "flow": "spalla/visitor:1.0.0" }), "Anna Host started “Visitor”"),
            ("resource.deployed", "local:3", "device hq/door-1", json!({}), "Gateway 3 (command line) saved Main entrance"),
        ] {
            let record = Value::from(Serde(json!({ "action": action, "actor": actor, "subject": subject, "data": data })));
            assert_eq!(words.sentence("en", &record, &names), expected);
        }
    }
}
