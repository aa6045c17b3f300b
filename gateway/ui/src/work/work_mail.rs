//! The words of the mail about a work item.

use crate::templates;
use crate::words::problems;
use crate::words::times::Calendar;
use crate::words::translations::{WORDS, text as words};
use crate::work::work_titles;
use minijinja::value::Serde;
use serde_json::json;
use spalla_api::letters::WorkDraft;

/// Characters of the title in the subject.
const SUBJECT_LEN_MAX: usize = 120;

pub fn write(draft: &WorkDraft) -> (String, String, String) {
    let WorkDraft { language, organisation, building, link, .. } = *draft;
    let say = |key: &str| words(language, key, &[]);
    let (title, hint, open) = match draft.problem.map(|problem| problems::write(language, problem)) {
        Some((text, _)) if draft.is_over => (text, say("work-mail-over-hint"), say("need-show")),
        Some((text, next_step)) => (text, next_step, say("need-show")),
        None if draft.is_refused => (WORDS.library_text(language, draft.title), say("work-mail-refused-hint"), say("need-show")),
        None if draft.is_change => (say("work-mail-change"), say("work-mail-hint"), say("work-mail-link")),
        None => (work_titles::translate(language, draft.title), say("work-mail-hint"), say("work-mail-link")),
    };
    let calendar = Calendar::of_building(language, draft.time_zone);
    let title = calendar.rewrite(&title);
    let title = match draft.late_minutes {
        Some(minutes) => format!("{title} ({})", words(language, "alarm-late-by", &[("minutes", minutes.to_string())])),
        None => title,
    };
    let (subject, heading) =
        if draft.is_over { ("work-mail-over-subject", "work-mail-over-heading") } else { ("work-mail-subject", "work-mail-heading") };
    let subject = if draft.is_overdue { "work-mail-overdue-subject" } else { subject };
    let subject = if draft.is_refused { "work-mail-refused-subject" } else { subject };
    let subject = match draft.alarm_at {
        Some(at) => {
            let title = [shortened(&title)].into_iter().chain(building.map(str::to_owned)).collect::<Vec<_>>().join(", ");
            let key = if draft.is_overdue { "message-alarm-overdue" } else { "message-alarm" };
            words(language, key, &[("time", calendar.time(&at.into())), ("title", title)])
        }
        None => words(language, subject, &[("title", shortened(&title))]),
    };
    let facts: Vec<(String, &str)> = building.map(|building| (say("visit-building"), building)).into_iter().collect();
    let place: String = facts.iter().map(|(label, value)| format!("{label}: {value}\n\n")).collect::<Vec<_>>().concat();
    let text = format!("{open}:\n{link}\n\n{title}\n\n{place}{hint}\n");
    let values = json!({
        "language": language, "subject": say(heading), "organisation": organisation, "paragraphs": [title], "facts": facts,
        "hints": [hint], "link": { "url": link, "title": open }, "picture": null,
    });
    let html = templates::render("parts/mail.html", minijinja::Value::from(Serde(values))).unwrap_or_else(|error| {
        tracing::error!(%error, "cannot write a message as HTML");
        String::new()
    });
    (subject, text, html)
}

/// One line, which ends with a whole word.
fn shortened(title: &str) -> String {
    let line = title.split_whitespace().collect::<Vec<_>>().join(" ");
    let start: String = line.chars().take(SUBJECT_LEN_MAX).collect();
    if start == line { line } else { format!("{}…", start.rsplit_once(' ').map_or(start.as_str(), |(whole, _)| whole)) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_subject_ends_between_words() {
        assert_eq!(shortened("Check\n the login"), "Check the login");
        assert!(shortened(&"Schlüssels ".repeat(20)).ends_with(" Schlüssels…"));
    }
}
