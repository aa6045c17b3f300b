//! What the mesh holds about a person, and its erasure (articles 15 and 17 of the GDPR). The engine's plan decides who is meant, and by
//! which texts they are found.

use crate::api::access::visits::whole;
use crate::api::records::audit::record_export;
use crate::api::resources::apply::declared_person;
use crate::api::{App, Routes, propose};
use crate::auth::Principal;
use serde_json::json;
use spalla_api::people::personal_data::{
    ErasePerson, ErasedPerson, ErasureObstacle, ErasurePreview, ErasureSubject, ExportPersonalData, Identifiers, PersonalData,
    PersonalHistory, PersonalInstance, PersonalLastPassage, PersonalLogin, PersonalTraceLine, PersonalVisit, PreviewErasure, SharedText,
};
use spalla_api::{ApiError, Data, ErrorCode};
use spalla_broker::blocking;
use spalla_engine::core::permission::Place;
use spalla_engine::erasure::plan::{self, Obstacle, Plan};
use spalla_engine::erasure::subject::{Groups, Subject, SubjectKind};
use spalla_engine::{Command, State};
use spalla_history::{AuditFilter, NamingRow};
use spalla_shared::erasure::{Erasure, IDENTIFIERS_MAX};
use spalla_shared::id::InstanceId;
use spalla_shared::verb::Verb;
use std::collections::BTreeSet;
use std::sync::Arc;

/// Records of the history in one answer.
const RECORDS_MAX: usize = 10_000;

pub fn routes() -> Routes {
    Routes::default().serve(export).serve(preview).serve(erase)
}

async fn export(
    app: App,
    principal: Principal,
    ExportPersonalData { person, query: also }: ExportPersonalData,
) -> Result<Data<PersonalData>, ApiError> {
    principal.require(&app, Verb::Export, &Place::Everywhere)?;
    // A gateway that has not received an erasure yet would hand out the data, and record the id again.
    propose(&app, Command::TimersDue).await?;
    let mut plan = plan_of(&app, &principal, &person, &also).await?;
    if let [only] = plan.matches.as_slice() {
        let id = only.id.clone();
        plan = plan_of(&app, &principal, &id, &also).await?;
    }
    let Plan { subject: Some(subject), erasure: mut identity, .. } = plan else {
        let matches: Vec<&str> = plan.matches.iter().map(|found| &*found.id).collect();
        return Err(ApiError::new(
            ErrorCode::Conflict,
            format!("several people match `{person}`; name one of them: {}", matches.join(", ")),
        ));
    };
    // Who checks an erasure must not write the name into the audit trail again.
    let recorded = if subject.is_known() { &*subject.id } else { "unknown" };
    record_export(&app, &principal, &AuditFilter { person: Some(recorded.into()), ..AuditFilter::default() }).await?;
    identity.at = app.group.now();
    let (person, history) = (subject.id.to_string(), app.history_file.clone());
    let found = with_groups(&app, move |groups| {
        let own = groups.kept_visits().filter(|(id, visit)| subject.visits.contains(id) || visit.host.as_ref() == Some(&subject.id));
        let visits: BTreeSet<InstanceId> = own.map(|(id, _)| id).collect();
        let passes = groups.all().flat_map(|state| state.all_credentials()).filter(|pass| identity.is_person(&pass.holder));
        let passes: Vec<_> = passes.map(|pass| json!(pass)).collect();
        let items = groups.all().flat_map(|state| state.open_work_items()).filter(|item| identity.is_named_in(*item));
        let work_items: Vec<_> = items.map(|item| json!(item)).collect();
        let running = plan::running_instances(groups, &subject.visits, &identity);
        let running: Vec<_> = running.into_iter().map(|(id, flow)| PersonalInstance { id, flow }).collect();
        history.find_person(&identity, RECORDS_MAX).map(|records| (visits, passes, work_items, running, records))
    });
    let (visits, passes, work_items, running, records) = found.await?.map_err(ApiError::internal)?;
    let visits = whole::read(&app, &Vec::from_iter(visits)).await;
    let sites_elsewhere = app.sites_elsewhere(|_| true);
    let is_complete = records.len() < RECORDS_MAX && sites_elsewhere.is_empty() && !visits.iter().any(|found| found.lacks_details);
    let visits = visits.into_iter().map(|found| PersonalVisit { id: found.id, visit: json!(found.visit) }).collect();
    let (mut audit, mut instances, mut traces) = (Vec::new(), Vec::new(), Vec::new());
    for record in records {
        match record {
            NamingRow::Audit(row) => audit.push(json!(row)),
            NamingRow::Instance(row) => instances.push(json!(row)),
            NamingRow::Task { group, row } => traces.push(PersonalTraceLine { group, line: json!(row.line), instance: row.instance }),
        }
    }
    let photo = super::photos::read(&app, &person).await.map(|photo| photo.encode());
    let state = app.group.state().read();
    let login = state.account_of(person.as_str()).map(|account| PersonalLogin {
        has_password: account.password_hash.is_some(),
        passkeys: account.passkeys.iter().map(|passkey| passkey.name.to_string()).collect(),
        identity_provider: account.provider.as_ref().map(|link| link.subject.to_string()),
        push_devices: account.push_devices().iter().map(|device| device.name.to_string()).collect(),
        channels: account.reach.as_ref().and_then(|reach| Some(reach.channels.as_ref()?.iter().map(|one| one.as_str().into()).collect())),
        language: account.reach.as_ref().and_then(|reach| reach.language.as_deref()).map(Into::into),
    });
    let last_seen = state.last_passage_of(person.as_str()).map(|seen| PersonalLastPassage {
        inside: seen.inside,
        site: seen.site.clone(),
        zone: seen.zone.as_deref().map(str::to_owned),
        device: seen.device.clone(),
        at: seen.at,
    });
    let badges = crate::api::access::badges::rows(&state, &person, state.time_of_day());
    let person = state.person(person.as_str()).map(|person| declared_person(person, true));
    let history = PersonalHistory { instances, traces, audit };
    Ok(Data {
        data: PersonalData {
            person,
            photo,
            badges,
            login,
            last_seen,
            passes,
            visits,
            work_items,
            running,
            history,
            complete: is_complete,
            sites_elsewhere,
        },
    })
}

async fn preview(
    app: App,
    principal: Principal,
    PreviewErasure { person, query }: PreviewErasure,
) -> Result<Data<ErasurePreview>, ApiError> {
    Ok(Data { data: preview_of(&app, &plan_of(&app, &principal, &person, &query).await?) })
}

async fn erase(app: App, principal: Principal, ErasePerson { person, body }: ErasePerson) -> Result<Data<ErasedPerson>, ApiError> {
    let plan = plan_of(&app, &principal, &person, &body).await?;
    let erased = preview_of(&app, &plan);
    let erasure = plan.into_erasure(&app.group.state().read()).map_err(|obstacle| ApiError::new(ErrorCode::Conflict, obstacle.message))?;
    let pseudonym = erasure.pseudonym.to_string();
    let receipt = app.group.propose(Command::Erase { erasure, by: principal.actor.clone() }).await?;
    receipt.reply?;
    Ok(Data { data: ErasedPerson { pseudonym, index: receipt.index, erased } })
}

/// With a new pseudonym.
async fn plan_of(app: &App, principal: &Principal, person: &str, Identifiers { also }: &Identifiers) -> Result<Plan, ApiError> {
    let also: Vec<String> = also.split(';').map(str::trim).filter(|text| !text.is_empty()).map(str::to_owned).collect();
    if person.trim().is_empty() || also.len() > IDENTIFIERS_MAX {
        return Err(ApiError::invalid(format!("name a person, and at most {IDENTIFIERS_MAX} other names and addresses")));
    }
    let pseudonym = format!("erased-{}", hex::encode(rand::random::<[u8; 4]>()));
    let now = app.group.now();
    let salt = app.group.state().read().erasure_salt(now).unwrap_or_else(|| hex::encode(rand::random::<[u8; 16]>()).into());
    let erasure = Erasure::empty(pseudonym, salt, now);
    let (person, by) = (person.trim().to_owned(), principal.actor.clone());
    with_groups(app, move |groups| plan::plan(groups, &person, &Vec::from_iter(also.iter().map(String::as_str)), &by, erasure)).await
}

/// Reads copies of the states on another thread: it searches all of them.
async fn with_groups<T: Send + 'static>(app: &App, read: impl FnOnce(Groups) -> T + Send + 'static) -> Result<T, ApiError> {
    let (mesh, groups) = (app.group.clone(), app.local_groups());
    let found = blocking::spawn(move || {
        let sites = groups.iter().filter(|group| group.id() != mesh.id());
        let sites: Vec<State> = sites.map(|group| group.state().read().snapshot()).collect();
        let mesh = mesh.state().read().snapshot();
        read(Groups { mesh: &mesh, sites: &sites })
    });
    found.await.map_err(ApiError::internal)
}

fn preview_of(app: &App, plan: &Plan) -> ErasurePreview {
    let obstacle = |Obstacle { kind, names, message }: Obstacle| ErasureObstacle { kind: kind.into(), names, message };
    ErasurePreview {
        subject: plan.subject.as_ref().map(subject_row),
        matches: plan.matches.iter().map(subject_row).collect(),
        replaced: plan.replaced.iter().map(ToString::to_string).collect(),
        shared: plan.shared.iter().map(|(text, with)| SharedText { text: text.to_string(), with: with.clone() }).collect(),
        remaining: plan.remaining.clone(),
        obstacles: plan.obstacles.iter().cloned().map(obstacle).collect(),
        sites_elsewhere: app.sites_elsewhere(|_| true),
    }
}

fn subject_row(subject: &Subject) -> ErasureSubject {
    let texts = |texts: &BTreeSet<Arc<str>>| texts.iter().map(ToString::to_string).collect();
    let kind = match subject.kind {
        SubjectKind::Person => "person",
        SubjectKind::Visitor => "visitor",
        SubjectKind::Former => "former",
        SubjectKind::Unknown => "unknown",
    };
    ErasureSubject {
        id: subject.id.to_string(),
        kind: kind.into(),
        names: texts(&subject.names),
        details: texts(&subject.details),
        is_active: subject.is_active,
        visits: subject.visits.len(),
        last_visit_at: subject.last_visit_at,
    }
}
