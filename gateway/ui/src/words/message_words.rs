//! The words of the messages that have no mail of their own: emergencies, roll calls, the answers to a question, and the test.

use crate::words::translations::{WORDS, text as words};
use spalla_api::letters::EmergencyDraft;

/// The question to a host, whose answers say what happens to the visitor.
const HOST_CHOICES: [&str; 3] = ["approve", "coming", "reject"];

/// Title and text. A plan's own text replaces the order to leave, because it may say the opposite.
pub fn emergency(draft: &EmergencyDraft) -> (String, String) {
    let EmergencyDraft { language, text, muster_point, .. } = *draft;
    let place = draft.areas.iter().map(String::as_str).chain([draft.building]).collect::<Vec<_>>().join(", ");
    let must_leave = draft.is_fire && draft.is_inside && text.is_none();
    let arguments = [("title", WORDS.library_text(language, draft.title)), ("place", place)];
    if draft.has_ended && draft.is_after_fire {
        return (words(language, "message-wait", &arguments), words(language, "guidance-wait", &[]));
    }
    if draft.has_ended {
        let key = if draft.is_drill { "message-drill-over" } else { "message-over" };
        return (words(language, key, &arguments), words(language, "message-calm", &[]));
    }
    let must_stay_out = draft.is_after_fire && draft.is_inside;
    let key = match (must_leave, must_stay_out) {
        (true, _) => "message-fire",
        (false, true) => "message-stay-out",
        (false, false) => "message-emergency",
    };
    let news = words(language, key, &arguments);
    let title = match (draft.is_drill, draft.was_drill) {
        (true, _) => words(language, "message-drill", &[("news", news)]),
        (false, true) => words(language, "message-no-drill", &[("news", news)]),
        (false, false) => news,
    };
    let mut lines: Vec<String> = text.map(|text| WORDS.library_text(language, text)).into_iter().collect();
    if must_leave {
        lines.push(words(language, "message-no-lift", &[]));
    } else if draft.is_inside && text.is_none() {
        lines.push(words(language, "guidance-lockdown", &[]));
    }
    if must_stay_out {
        lines.insert(0, words(language, "guidance-if-inside", &[]));
    }
    lines.extend(muster_point.map(|point| words(language, "message-muster-point", &[("point", point.to_owned())])));
    (title, lines.join("\n"))
}

pub fn choices(language: &str, choices: &[&str]) -> Vec<String> {
    let title = |choice: &&str| {
        if choices == HOST_CHOICES { words(language, &format!("host-answer-{choice}"), &[]) } else { WORDS.choice(language, choice) }
    };
    choices.iter().map(title).collect()
}

pub fn roll_call(language: &str) -> [String; 3] {
    ["message-roll-call", "safe-yes", "safe-no"].map(|key| words(language, key, &[]))
}

pub fn test(language: &str) -> (String, String) {
    (words(language, "message-test-title", &[]), words(language, "message-test-text", &[]))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_people_in_a_fire_without_an_instruction_are_asked_to_leave() {
        let fire = EmergencyDraft {
            language: "en",
            title: "Fire",
            building: "Plant",
            areas: &[],
            text: None,
            muster_point: None,
            is_inside: true,
            is_fire: true,
            is_drill: false,
            was_drill: false,
            is_after_fire: false,
            has_ended: false,
        };
        let areas = ["Ward 3".to_owned()];
        for (draft, title, text) in [
            (
                EmergencyDraft { muster_point: Some("Car park"), ..fire },
                "Fire. Leave Plant now.",
                "Do not use the lifts.\nMuster point: Car park",
            ),
            (EmergencyDraft { is_drill: true, is_inside: false, ..fire }, "Drill: Fire: Plant", ""),
            (EmergencyDraft { was_drill: true, areas: &areas, text: Some("Stay."), ..fire }, "Not a drill: Fire: Ward 3, Plant", "Stay."),
            (
                EmergencyDraft { title: "Infant alarm", is_fire: false, ..fire },
                "Infant alarm: Plant",
                "Follow the instructions of the staff.",
            ),
            (
                EmergencyDraft { title: "Intruder", is_fire: false, is_after_fire: true, text: Some("Stay in your room."), ..fire },
                "Intruder. Do not go in: Plant",
                "If you are inside:\nStay in your room.",
            ),
            (
                EmergencyDraft { has_ended: true, is_after_fire: true, ..fire },
                "Wait outside: Plant",
                "Do not go back before the all-clear.",
            ),
            (
                EmergencyDraft { has_ended: true, text: Some("Run."), ..fire },
                "All clear: Plant",
                "No emergency is in force there any more.",
            ),
        ] {
            assert_eq!(emergency(&draft), (title.to_owned(), text.to_owned()));
        }
    }
}
