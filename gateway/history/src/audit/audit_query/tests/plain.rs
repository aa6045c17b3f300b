//! What the filters mean, for the records of the samples. It shares no code with the queries.

use crate::queries::rows::{AuditFilter, AuditRow, DecisionFilter};
use serde_json::json;
use spalla_shared::search_text::folded;
use spalla_shared::time::Timestamp;

pub fn matches(filter: &AuditFilter, row: &AuditRow, all: &[AuditRow]) -> bool {
    let json = row.data.to_json();
    let actor = row.actor.as_str();
    let names = |kind: &str, id: &String| {
        let full = format!("{kind}:{id}");
        row.subject == *id || actor == full || json.contains(&json!(id).to_string()) || json.contains(&json!(full).to_string())
    };
    let names_site = |site: &str| {
        let is_subject = row.subject == site || row.subject.starts_with(&format!("{site}/"));
        is_subject || actor.starts_with(&format!("device:{site}/")) || json.contains(&format!("\"{site}/"))
    };
    let is_action =
        |action: &String| format!("{}.", row.action).starts_with(&format!("{action}.")) || filter.action_aliases.contains(&row.action);
    let own_has = |text: &String| folded(&format!("{actor} {} {} {json}", row.action, row.subject)).contains(&folded(text));
    let question_has = |text: &String| {
        question(row, all).is_some_and(|asked| folded(&format!("{} {}", field(asked, "text").unwrap(), asked.actor)).contains(text))
    };
    let is_in_case = |id: &String| {
        row.subject == *id || field(row, "credentialId") == Some(id) || instance(row, all).or_else(|| effect(row, all)).as_ref() == Some(id)
    };
    filter.actor.as_ref().is_none_or(|wanted| wanted == actor)
        && filter.action.as_ref().is_none_or(is_action)
        && filter.subject.as_ref().is_none_or(|subject| *subject == row.subject)
        && filter.person.as_ref().is_none_or(|id| names("user", id))
        && filter.device.as_ref().is_none_or(|id| names("device", id))
        && filter.site.as_deref().is_none_or(names_site)
        && filter.search.as_ref().is_none_or(own_has)
        && filter.terms.iter().all(|texts| texts.iter().any(|text| own_has(text) || question_has(text)))
        && filter.from.is_none_or(|from| from <= row.at)
        && filter.until.is_none_or(|until| row.at < until)
        && (!filter.is_brief || is_brief(row))
        && filter.building.as_ref().is_none_or(|(site, running)| {
            let is_running = instance(row, all).is_some_and(|id| running.contains(&id.into()));
            let is_source = row.subject.starts_with(&format!("/sites/{site}/"));
            names_site(site.as_str()) || is_source || field(row, "site") == Some(site.as_str()) || is_running
        })
        && (filter.case.is_empty() || filter.case.iter().any(is_in_case))
        && filter.decisions.as_ref().is_none_or(|decisions| is_decision(decisions, row))
}

fn field<'a>(row: &'a AuditRow, name: &str) -> Option<&'a str> {
    row.fields().get(name)?.as_str()
}

fn is_brief(row: &AuditRow) -> bool {
    match row.action.as_str() {
        "effect.done" | "person.added" | "work-item.completed" => false,
        "instance.started" => row.actor.as_str() == "user:anna",
        "event.received" => field(row, "type") == Some("spalla.device.forced"),
        _ => true,
    }
}

fn question<'a>(row: &AuditRow, all: &'a [AuditRow]) -> Option<&'a AuditRow> {
    if !row.action.starts_with("work-item.") {
        return None;
    }
    all.iter().find(|asked| asked.action == "work-item.created" && asked.subject == row.subject)
}

pub fn instance(row: &AuditRow, all: &[AuditRow]) -> Option<String> {
    let id = match row.action.as_str() {
        "instance.started" | "operator.retried" => Some(row.subject.trim_end_matches(" /do/0")),
        "note" => row.actor.as_str().strip_prefix("flow:"),
        _ => field(question(row, all).unwrap_or(row), "instance"),
    };
    id.map(str::to_owned)
}

/// The alarm that an event has started.
pub fn effect(row: &AuditRow, all: &[AuditRow]) -> Option<String> {
    if row.action != "event.received" {
        return None;
    }
    let alarm = all.iter().find(|later| later.index == row.index && field(later, "flow") == Some("spalla/alarm:2.0.0"));
    alarm.map(|alarm| alarm.subject.clone())
}

fn is_decision(filter: &DecisionFilter, row: &AuditRow) -> bool {
    let time = |name| field(row, name).and_then(Timestamp::parse_rfc3339);
    let decided_by = field(row, "decidedBy");
    let happened = time("at").or(decided_by.and(time("presentedAt"))).unwrap_or(row.at);
    let holder = field(row, "holder").or(field(row, "person"));
    let card = field(row, "numberId").or(field(row, "badge"));
    let is_refused = row.action == "access.denied" || row.action == "access.refused";
    (row.action.starts_with("access.") || field(row, "text") == Some("opened by hand"))
        && filter.is_granted != Some(is_refused)
        && filter.sites.as_ref().is_none_or(|sites| sites.iter().any(|site| row.subject.starts_with(&format!("{site}/"))))
        && filter.holder.as_deref().is_none_or(|id| holder == Some(id) || holder == Some(&format!("user:{id}")))
        && filter.badge.as_deref().is_none_or(|id| card == Some(id) || field(row, "credentialId") == Some(id))
        && filter.number_ids.as_ref().is_none_or(|ids| ids.iter().any(|id| card == Some(id)))
        && filter.from.is_none_or(|from| from <= happened)
        && filter.until.is_none_or(|until| happened < until)
        && filter.without_copies.as_ref().is_none_or(|(group, since)| {
            let decided_at = if field(row, "reason") == Some("historical") { row.at } else { time("presentedAt").unwrap_or(row.at) };
            decided_by != Some(group.as_str()) || decided_at < *since
        })
}
