//! A tag or a choice that makes the gateways do something, in a flow that does not state its effects.

use super::super::diagnostic::Diagnostic;
use super::super::effects::{ALARM, ALL_CLEAR, EVACUATION, KEY};
use super::super::plan::{Call, Plan, TaskKind, Template};

const TAG: &str = "/document/tags/form";

/// A warning for each such word.
pub fn find_hidden_effects(plan: &Plan) -> Vec<Diagnostic> {
    let effects = plan.effects;
    if effects.is_stated {
        return Vec::new();
    }
    let mut found: Vec<(String, &str)> = Vec::new();
    let mut names = Vec::new();
    if effects.lockdown {
        found.push((
            TAG.into(),
            "the tag `form: lockdown` locks the whole building down as soon as this flow starts, whatever its tasks do",
        ));
    }
    if effects.alarm {
        found.push((TAG.into(), "the tag `form: alarm` gives the approvals of this flow to the operators if no one has their role"));
        names.push(ALARM);
    }
    if effects.evacuation {
        found.push((TAG.into(), "the tag `form: evacuation` releases the doors of the buildings in `$context.buildings`"));
        names.push(EVACUATION);
    }
    let all_clears: Vec<_> = plan.tasks.iter().filter(|task| effects.all_clear && offers_all_clear(&task.kind)).collect();
    for task in &all_clears {
        let message = "the choice `all-clear` lowers the quorum to the people who have the role, and asks the operators if no one has it";
        found.push((format!("{}/with/choices", task.reference), message));
    }
    if !all_clears.is_empty() {
        names.push(ALL_CLEAR);
    }
    let fix = if effects.lockdown {
        format!("add `{KEY}: [{}]` to the metadata, and call `access.lockdown` where the doors are to be locked", names.join(", "))
    } else {
        format!("add `{KEY}: [{}]` to the metadata, and leave out of that list what you do not want", names.join(", "))
    };
    found.into_iter().map(|(pointer, message)| Diagnostic::warning("hidden-effect", pointer, message).suggest(fix.clone())).collect()
}

fn offers_all_clear(kind: &TaskKind) -> bool {
    let TaskKind::Call(Call::Function { function, with }) = kind else { return false };
    if &**function != "human.approval" {
        return false;
    }
    match with {
        Template::Object(fields) => fields.iter().any(|(name, field)| &**name == "choices" && mentions_all_clear(field)),
        Template::Literal(value) => value.get("choices").is_some_and(|choices| mentions_all_clear(&Template::Literal(choices.clone()))),
        Template::Expression(_) | Template::Array(_) => mentions_all_clear(with),
    }
}

fn mentions_all_clear(choices: &Template) -> bool {
    match choices {
        Template::Literal(value) => match value.as_array() {
            Some([only]) => only.as_str() == Some(ALL_CLEAR),
            _ => value.as_str() == Some(ALL_CLEAR),
        },
        Template::Expression(expression) => expression.source().contains(ALL_CLEAR),
        Template::Array(items) => items.iter().any(mentions_all_clear),
        Template::Object(_) => false,
    }
}
