//! Who was admitted or refused at doors, by gateways or by controllers, from the audit trails on this gateway.
//!
//! The trail of this gateway's building is complete also while the building is cut off. That of the mesh repeats the decisions of all
//! buildings when they arrive, and has those that the mesh made itself. A page merges both and leaves out the repetitions.

use super::entitlements::{instant, name_visitors};
use super::titles;
use crate::api::{App, Routes, pagination};
use crate::auth::Principal;
use spalla_api::access::answers::{ListPassages, PassageQuery, PassageRow};
use spalla_api::stored_sentences::read_opening_note;
use spalla_api::{ApiError, PAGE_LEN_MAX, Page};
use spalla_engine::State;
use spalla_engine::core::permission::{Place, Sites};
use spalla_engine::people::badges::lookup;
use spalla_history::{AuditFilter, AuditRow, DecisionFilter};
use spalla_shared::audit::{AccessData, AuditAction, AuditCategory, EffectData};
use spalla_shared::id::{DeviceId, GroupId, InstanceId, SiteId};
use spalla_shared::resource::BadgeKind;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use spalla_shared::verb::Verb;
use std::collections::VecDeque;

/// The result of an opening is looked for among this many results of the door's commands after the decision.
const RESULTS_MAX: u32 = 16;
/// One request with a search reads this many full pages, so that a rare name does not occupy the history for long.
const SEARCHED_PAGES_MAX: usize = 10;

pub fn routes() -> Routes {
    Routes::default().serve(list)
}

/// What one trail has for a page.
#[derive(Default)]
struct Trail {
    /// Newest first.
    rows: VecDeque<AuditRow>,
    has_more: bool,
    /// The next page has the records before this one.
    before_seq: Option<u64>,
}

async fn list(app: App, principal: Principal, ListPassages { query }: ListPassages) -> Result<Page<PassageRow>, ApiError> {
    find(&app, &principal, &query).await
}

/// Records have ids and no names, so a search reads the passages.
pub(super) async fn find(app: &App, principal: &Principal, query: &PassageQuery) -> Result<Page<PassageRow>, ApiError> {
    let Some(search) = query.search.as_deref() else { return read_page(app, principal, query).await };
    let is_wanted = |row: &PassageRow| row.person.as_ref().is_some_and(|person| titles::position(person, Some(search)).is_some());
    let limit = pagination::limit(query.limit);
    let mut query = PassageQuery { count: Some(false), limit: Some(PAGE_LEN_MAX), ..query.clone() };
    let mut rows = Vec::new();
    for _ in 0..SEARCHED_PAGES_MAX {
        let mut page = read_page(app, principal, &query).await?;
        let last = page.data.iter().enumerate().filter(|(_, row)| is_wanted(row)).nth(limit - rows.len() - 1).map(|(index, _)| index);
        if let Some(last) = last {
            // The next page begins after the last row that fits.
            page = read_page(app, principal, &PassageQuery { limit: Some(last + 1), ..query.clone() }).await?;
        }
        rows.extend(page.data.into_iter().filter(is_wanted));
        query.after = page.next;
        if query.after.is_none() || rows.len() >= limit {
            break;
        }
    }
    let total = rows.len();
    Ok(pagination::page(app, rows, total, query.after))
}

async fn read_page(app: &App, principal: &Principal, query: &PassageQuery) -> Result<Page<PassageRow>, ApiError> {
    let (limit, cursors) = (pagination::limit(query.limit), cursors(query.after.as_deref())?);
    let mut wanted = filter(app, principal, query)?;
    let own = GroupId::of_site(&app.config.site);
    let mut filters = [None, None];
    let oldest = AuditFilter { group: Some(own.clone()), after_seq: Some(0), limit: 1, ..AuditFilter::default() };
    // A gateway that has replaced another one has the earlier decisions only in the trail of the mesh.
    if let Some(oldest) = app.history.audit(oldest).await.map_err(ApiError::internal)?.rows.first() {
        filters[0] = Some((own.clone(), wanted.clone()));
        wanted.without_copies = Some((own, oldest.at));
    }
    filters[1] = Some((GroupId::mesh(), wanted));
    let (mut trails, mut total) = ([Trail::default(), Trail::default()], 0);
    for ((trail, filter), before_seq) in trails.iter_mut().zip(filters).zip(cursors) {
        let Some((group, decisions)) = filter else { continue };
        let (group, decisions, subject) = (Some(group), Some(decisions), query.door.clone());
        let filter = AuditFilter { group, subject, decisions, before_seq, limit: limit as u32, ..AuditFilter::default() };
        let (found, count) = match query.count {
            Some(false) => (app.history.audit(filter).await.map_err(ApiError::internal)?, 0),
            _ => app.history.audit_and_total(filter).await.map_err(ApiError::internal)?,
        };
        *trail = Trail { rows: found.rows.into(), has_more: found.next.is_some(), before_seq };
        total += count;
    }
    let (records, next) = merge(trails, limit);
    let mut rows: Vec<PassageRow> = {
        let mesh = app.group.state().read();
        // A number is enough to copy a simple card.
        let sees_numbers = principal.decide(&mesh, Verb::People, &Place::Everywhere).is_ok();
        records
            .iter()
            .map(|record| PassageRow { number: number(app, &mesh, record).filter(|_| sees_numbers), ..row(&mesh, record) })
            .collect()
    };
    for (passage, record) in rows.iter_mut().zip(&records) {
        if record.known_action() == Some(AuditAction::Note) {
            describe_opening_by_hand(app, record, passage).await?;
        }
    }
    let (opened, filters): (Vec<usize>, Vec<AuditFilter>) =
        records.iter().enumerate().filter_map(|(index, record)| Some((index, results_of_opening(record)?))).unzip();
    for (index, results) in opened.into_iter().zip(app.history.audit_each(filters).await.map_err(ApiError::internal)?) {
        let decision = &records[index];
        rows[index].opening_problem = results.iter().find_map(|result| problem_of_entry(result.fields(), &decision.group, decision.index));
    }
    name_visitors(app, principal, rows.iter_mut().filter_map(|row| row.person.as_mut()).collect());
    let total = total.max(rows.len());
    Ok(pagination::page(app, rows, total, next))
}

fn filter(app: &App, principal: &Principal, query: &PassageQuery) -> Result<DecisionFilter, ApiError> {
    let mesh = app.group.state().read();
    let of_door = query.door.as_ref().map(|door| DeviceId::new(door).site());
    let site = query.site.as_ref().map(SiteId::new).or_else(|| of_door.clone());
    for place in site.iter().chain(&of_door).cloned().map(Place::Site) {
        if principal.decide(&mesh, Verb::Audit, &place).is_err() {
            principal.require_in(app, &mesh, Verb::Open, &place)?;
        }
    }
    let sites = match (&site, principal.sites(&mesh, Verb::Open).or(principal.sites(&mesh, Verb::Audit))) {
        (Some(site), _) => Some(vec![site.clone()]),
        (None, Sites::Some(sites)) => Some(sites.into_iter().collect()),
        (None, Sites::All) => None,
    };
    let time = |name: &str, text: &Option<String>| text.as_deref().map(|text| instant(&mesh, name, text, site.as_ref())).transpose();
    Ok(DecisionFilter {
        is_granted: query.granted,
        sites,
        holder: query.person.clone(),
        badge: query.badge.clone(),
        number_ids: query.card.as_deref().map(number_ids).transpose()?,
        from: time("from", &query.from)?,
        until: time("until", &query.until)?,
        without_copies: None,
    })
}

/// Records have no numbers, only the ids that follow from them.
fn number_ids(number: &str) -> Result<Vec<String>, ApiError> {
    let ids = [BadgeKind::Card, BadgeKind::Plate].into_iter().filter_map(|kind| kind.id_of(number.trim()));
    let ids: Vec<String> = ids.map(|id| id.to_string()).collect();
    if ids.is_empty() {
        return Err(ApiError::invalid(format!(
            "invalid `card` `{number}`; write the number of a card, such as 123-4567, or a number plate"
        )));
    }
    Ok(ids)
}

/// A position in each trail, separated by a dot. An empty one is before its newest record.
fn cursors(after: Option<&str>) -> Result<[Option<u64>; 2], ApiError> {
    let Some(after) = after else { return Ok([None, None]) };
    let cursor = |text: &str| if text.is_empty() { Some(None) } else { text.parse::<u64>().ok().map(Some) };
    let cursors = after.split_once('.').and_then(|(own, mesh)| Some([cursor(own)?, cursor(mesh)?]));
    cursors.ok_or_else(|| ApiError::invalid(format!("invalid `after` `{after}`; use `next` of the previous page")))
}

/// The newest `limit` records, and the `after` of the next page.
fn merge(mut trails: [Trail; 2], limit: usize) -> (Vec<AuditRow>, Option<String>) {
    let mut records = Vec::new();
    while records.len() < limit {
        let Some(trail) = trails.iter_mut().max_by_key(|trail| trail.rows.front().map(decided_at)) else { break };
        let Some(record) = trail.rows.pop_front() else { break };
        trail.before_seq = Some(record.seq);
        records.push(record);
    }
    let has_more = trails.iter().any(|trail| trail.has_more || !trail.rows.is_empty());
    let [own, mesh] = trails.map(|trail| trail.before_seq.map(|seq| seq.to_string()).unwrap_or_default());
    (records, has_more.then(|| format!("{own}.{mesh}")))
}

/// A repetition is written when it arrives, which can be days later. As in [`DecisionFilter`].
fn decided_at(record: &AuditRow) -> Timestamp {
    AccessData::read(record.fields()).happened_at().unwrap_or(record.at)
}

fn row(mesh: &State, record: &AuditRow) -> PassageRow {
    let data = AccessData::read(record.fields());
    let action = record.known_action();
    let text = |text: Option<&str>| text.filter(|text| !text.is_empty()).map(str::to_owned);
    let door = DeviceId::new(&record.subject);
    PassageRow {
        at: decided_at(record).into(),
        granted: matches!(action, Some(AuditAction::AccessGranted | AuditAction::AccessAdmitted)),
        is_exit: data.direction.is_some_and(|direction| direction.eq_ignore_ascii_case("out")),
        by_controller: matches!(action, Some(AuditAction::AccessAdmitted | AuditAction::AccessRefused)),
        site: titles::site(mesh, &door.site()),
        door: titles::door(mesh, &door),
        person: text(data.holder.id())
            .or_else(|| text(data.person.id()))
            .map(|holder| titles::person(mesh, holder.strip_prefix("user:").unwrap_or(&holder))),
        badge: [data.badge, data.credential_id, data.number_id].iter().find_map(|id| text(id.as_deref())),
        is_spare: data.is_spare,
        number: None,
        opened_for: None,
        opening_problem: None,
        reason: text(data.reason.as_deref()).or_else(|| text(data.warning.as_deref())),
        rule: text(data.rule.as_deref()).map(|name| titles::rule(mesh, &name)),
    }
}

/// Whoever has started the flow of the note has opened the door.
async fn describe_opening_by_hand(app: &App, note: &AuditRow, passage: &mut PassageRow) -> Result<(), ApiError> {
    let opening = read_opening_note(note.fields().get("text").and_then(Value::as_str).unwrap_or_default());
    passage.granted = true;
    passage.opened_for = Some(opening.reason.to_owned());
    passage.opening_problem = (!opening.is_confirmed).then(|| "unknown-outcome".to_owned());
    let id = InstanceId::new(note.actor.as_str().trim_start_matches("flow:"));
    let instance = app.history.instance(id).await.map_err(ApiError::internal)?;
    let by = instance.as_ref().map(|instance| instance.started_by.as_str());
    let person = by.and_then(|by| by.strip_prefix("user:").or_else(|| by.starts_with("cloud:").then_some(by)));
    passage.person = person.map(|person| titles::person(&app.group.state().read(), person));
    Ok(())
}

/// The trail of the mesh repeats the decisions of buildings, but not the results of their commands.
fn results_of_opening(decision: &AuditRow) -> Option<AuditFilter> {
    if decision.known_action() != Some(AuditAction::AccessGranted) || AccessData::read(decision.fields()).decided_by.is_some() {
        return None;
    }
    Some(AuditFilter {
        group: Some(decision.group.clone()),
        subject: Some(decision.subject.clone()),
        action: Some(AuditCategory::Effect.as_str().to_owned()),
        after_seq: Some(decision.seq),
        limit: RESULTS_MAX,
        ..AuditFilter::default()
    })
}

/// The key of a command names the log entry that issued it. A flow can issue commands in the entry of a decision, too.
fn problem_of_entry(result: &Value, group: &GroupId, index: u64) -> Option<String> {
    let result = EffectData::read(result);
    let is_of_entry = result.key?.starts_with(&format!("{group}.{index}-")) && result.instance.is_none();
    if is_of_entry { result.problem.as_deref().map(str::to_owned) } else { None }
}

fn number(app: &App, mesh: &State, record: &AuditRow) -> Option<String> {
    let data = AccessData::read(record.fields());
    let id = data.number_id.as_deref().or(data.badge.as_deref())?;
    let listed = lookup::listing(mesh, id).flat_map(|person| &person.cards).find(|card| BadgeKind::Card.id_of(card).as_deref() == Some(id));
    let known = listed.or_else(|| mesh.declared_badge(id)?.number());
    known.map(ToString::to_string).or_else(|| app.devices.cards.number_of(id))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_passage_has_only_the_problem_of_its_own_command() {
        let group = GroupId::of_site(&SiteId::new("hq"));
        for (result, expected) in [
            (serde_json::json!({ "key": "site:hq.7-0", "problem": "refused" }), Some("refused")),
            (serde_json::json!({ "key": "site:hq.7-0" }), None),
            (serde_json::json!({ "key": "site:hq.71-0", "problem": "refused" }), None),
            (serde_json::json!({ "key": "site:hq.7-1", "problem": "refused", "instance": "run" }), None),
        ] {
            assert_eq!(problem_of_entry(&Value::from(&result), &group, 7).as_deref(), expected, "{result}");
        }
    }
}
