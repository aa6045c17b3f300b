//! How people and passes stand in other access control systems.

use super::titles;
use crate::api::{App, Routes, pagination, propose_to};
use crate::auth::Principal;
use spalla_api::stored_sentences::read_card_refusal;

use crate::provisioning::survey::{Groups, Survey};
use spalla_api::access::rules::Titled;
use spalla_api::access::systems::{
    AccessSystem, CompareAccessSystem, ListSystemRecordsOfPerson, RequestedComparison, ShowAccessSystem, SystemComparison, SystemPlace,
    SystemRecord, SystemRecordState,
};
use spalla_api::access::visits::guests::SystemCode;
use spalla_api::names::Search;
use spalla_api::{ApiError, Data, Read, Time};
use spalla_consensus::GroupRef;
use spalla_engine::command::LedgerCommand;
use spalla_engine::people::badges::lookup;
use spalla_engine::provisioning::standing::{Phase, Standing};
use spalla_engine::provisioning::system::doors_of;
use spalla_engine::provisioning::wanted::{Obstacle, has_ended_refused_card};
use spalla_engine::state::block::Revoked;
use spalla_engine::state::ledger::{Holder, Status};
use spalla_engine::state::visit::Visit;
use spalla_engine::{Command, State};
use spalla_shared::connector::Connection;
use spalla_shared::id::{CredentialId, DeviceId, GroupId, SiteId};
use spalla_shared::time::Timestamp;
use std::collections::{BTreeMap, BTreeSet};

pub fn routes() -> Routes {
    Routes::default().serve(show).serve(compare).serve(of_person)
}

/// A connection in a building that writes to it, or has done so.
struct Location {
    system: Titled,
    site: SiteId,
    /// `None`: this gateway has no current replica of the building's group.
    groups: Option<Groups>,
}

async fn show(app: App, ShowAccessSystem { name, query }: ShowAccessSystem) -> Result<Read<AccessSystem>, ApiError> {
    let mut shown = declared(&app.group.state().read(), &name).ok_or_else(|| missing(&name))?;
    let Some(Location { system, site, groups }) = locations(&app).into_iter().find(|location| location.system.id == name) else {
        return Ok(app.read(shown));
    };
    shown.site = Some(titles::site(&app.group.state().read(), &site));
    let Some((groups, mut survey)) = groups.as_ref().and_then(|groups| Some((groups, Survey::new(groups, &name)?))) else {
        return Ok(app.read(shown));
    };
    let (mut rows, everybody) = (Vec::new(), survey.everybody());
    let search = Search::new(&query.search.unwrap_or_default());
    let each = survey.for_each(everybody, |standing| {
        let Some(row) = row(groups, &system, &standing) else { return };
        *shown.counts.entry(row.state).or_default() += 1;
        let holder = row.holder.as_ref().map(|holder| format!("{} {}", holder.title, holder.id)).unwrap_or_default();
        let text = format!("{holder} {}", row.id.unwrap_or_default()).to_lowercase();
        if search.finds(&text) {
            let rank = if row.reason.as_deref() == Some("never-stored") { SystemRecordState::Removing } else { row.state };
            rows.push((format!("{} {text}", rank as u8), row));
        }
    });
    each.await;
    (shown.records, shown.next) = pagination::cut(rows, query.after.as_deref(), pagination::limit(query.limit))?;
    shown.is_known = true;
    if let Some(ledger) = groups.site.state().read().ledger_of(name.as_str()) {
        (shown.problem, shown.is_comparing) = (ledger.health.problem.as_deref().map(Into::into), ledger.request.is_some());
        shown.comparison = ledger.comparison.as_ref().map(|found| SystemComparison {
            at: Time(found.at),
            foreign: found.foreign,
            surplus: found.surplus,
            surplus_ids: found.surplus_ids.clone(),
            problem: found.problem.as_deref().map(Into::into),
        });
    }
    Ok(Read { data: shown, freshness: groups.site.state_freshness() })
}

async fn compare(
    app: App,
    principal: Principal,
    CompareAccessSystem { name, body }: CompareAccessSystem,
) -> Result<Data<RequestedComparison>, ApiError> {
    let location = locations(&app).into_iter().find(|location| location.system.id == name).ok_or_else(|| missing(&name))?;
    let command = Command::Ledger {
        connection: name.into(),
        command: LedgerCommand::Request { repair: body.repair, deleted: body.deleted, by: principal.actor },
    };
    let (receipt, _) = propose_to(&app.local_group(&GroupId::of_site(&location.site))?, command).await?;
    Ok(Data { data: RequestedComparison { index: receipt.index } })
}

async fn of_person(app: App, ListSystemRecordsOfPerson { person }: ListSystemRecordsOfPerson) -> Result<Read<Vec<SystemRecord>>, ApiError> {
    let records = PersonRecords::new(&app, &[person.as_str()].into());
    let holders = records.holders(&person).unwrap_or_default();
    Ok(app.read(records.locations.iter().flat_map(|location| location.rows(&holders)).collect()))
}

/// Finds the records of people and of their passes.
#[derive(Default)]
pub(super) struct PersonRecords {
    locations: Vec<Location>,
    /// The building and the title of each system that has doors, but gets no people. Spalla ends no access there.
    unmanaged: BTreeSet<(SiteId, String)>,
    /// By person.
    passes: BTreeMap<String, Vec<CredentialId>>,
}

impl PersonRecords {
    /// No system counts as having confirmed anything about other people.
    pub fn new(app: &App, people: &BTreeSet<&str>) -> Self {
        let locations = locations(app);
        let mut passes: BTreeMap<String, Vec<CredentialId>> = people.iter().map(|person| ((*person).to_owned(), Vec::new())).collect();
        for group in app.local_groups().iter().filter(|_| !locations.is_empty()) {
            for credential in group.state().read().all_credentials().filter(|credential| people.contains(lookup::person_of(credential))) {
                passes.entry(lookup::person_of(credential).to_owned()).or_default().push(credential.id.clone());
            }
        }
        let mesh = app.group.state().read();
        let unmanaged = mesh.unmanaged_doors().map(|(door, connection)| (door.site(), title(&mesh, connection).title));
        let unmanaged = unmanaged.collect();
        Self { locations, unmanaged, passes }
    }

    /// The titles of the systems that may still admit the person with what was taken away, by their building. `None`: a card without a
    /// holder, which any system can have in a record of its own.
    pub fn unconfirmed(&self, person: Option<&str>, revoked: &Revoked) -> BTreeMap<SiteId, Vec<&str>> {
        let is_open = |row: &SystemRecord| {
            matches!(row.state, SystemRecordState::Removing | SystemRecordState::Unknown)
                || matches!(row.reason.as_deref(), Some("never-stored" | "watched" | "changed" | "missing" | "refused" | "card-refused"))
        };
        let (holders, mut found) = (person.and_then(|person| self.holders(person)), BTreeMap::<SiteId, Vec<&str>>::new());
        let is_settled = |location: &Location| {
            location.has_applied(revoked)
                && location.knows_all_records()
                && holders.as_ref().is_some_and(|holders| !location.rows(holders).iter().any(is_open))
        };
        for location in self.locations.iter().filter(|location| !is_settled(location)) {
            found.entry(location.site.clone()).or_default().push(&location.system.title);
        }
        for (site, title) in &self.unmanaged {
            found.entry(site.clone()).or_default().push(title);
        }
        found
    }

    fn holders(&self, person: &str) -> Option<BTreeSet<Holder>> {
        Some(self.passes.get(person)?.iter().cloned().map(Holder::Pass).chain([Holder::Person(person.into())]).collect())
    }
}

pub(super) fn of_visit(app: &App, visit: &Visit) -> Vec<SystemRecord> {
    let Some(credential) = &visit.credential else { return Vec::new() };
    let holders = BTreeSet::from([Holder::Pass(CredentialId::new(credential))]);
    let here = locations(app).into_iter().filter(|location| visit.site.as_ref().is_none_or(|site| *site == location.site));
    // Hosts see visits too, and a problem can name the address of the system.
    let for_hosts = |row: SystemRecord| SystemRecord { detail: row.detail.filter(|_| row.reason.as_deref() == Some("no-level")), ..row };
    here.flat_map(|location| location.rows(&holders)).map(for_hosts).collect()
}

/// The titles of the doors that the pass of the visit may not open yet.
pub(super) fn unconfirmed_doors(app: &App, visit: &Visit) -> Vec<String> {
    crate::visits::unconfirmed_doors(&app.group, |door| app.local_group(&GroupId::of_site(&door.site())).ok(), visit)
}

/// The QR codes that systems in the building of a visit have made for its pass.
pub(super) async fn codes(app: &App, visit: &Visit) -> Vec<SystemCode> {
    let site = visit.site.as_ref().and_then(|site| app.local_group(&GroupId::of_site(site)).ok());
    let Some(site) = site else { return Vec::new() };
    crate::visits::system_codes(&app.system_codes, &app.connections, &Groups { site, mesh: app.group.clone() }, visit).await
}

impl Location {
    /// The building can confirm a revocation before its replica at this gateway has it. The old record looks correct there.
    fn has_applied(&self, revoked: &Revoked) -> bool {
        let Some(Groups { site, mesh }) = &self.groups else { return false };
        if let Revoked::Block(id) = revoked {
            return site.state().read().knows_block(id);
        }
        let needed = mesh.state().read().index_of_revocation(revoked);
        site.state().read().mirrored_index().is_some_and(|mirrored| needed <= mirrored)
    }

    /// A record with one of Spalla's ids that the ledger lacks was probably written before a loss of data, and can have anybody's card.
    fn knows_all_records(&self) -> bool {
        let Some(groups) = &self.groups else { return false };
        let site = groups.site.state().read();
        site.last_comparison_with(&self.system.id).is_some_and(|last| last.surplus == 0)
    }

    fn rows(&self, holders: &BTreeSet<Holder>) -> Vec<SystemRecord> {
        match self.groups.as_ref().and_then(|groups| Some((groups, Survey::new(groups, &self.system.id)?))) {
            Some((groups, mut survey)) => {
                holders.iter().filter_map(|holder| row(groups, &self.system, &survey.of(holder.clone()))).collect()
            }
            None => vec![empty_row(&self.system, SystemRecordState::Unknown)],
        }
    }
}

fn locations(app: &App) -> Vec<Location> {
    let mut found: Vec<(Titled, SiteId)> = {
        let mesh = app.group.state().read();
        mesh.all_connections().filter_map(|known| Some((title(&mesh, known), doors_of(&mesh, &known.name).next()?.site()))).collect()
    };
    for group in app.local_groups() {
        let state = group.state().read();
        for known in state.connections_with_ledger() {
            let is_new = |site: &SiteId| !found.iter().any(|(system, at)| *system.id == *known.name && at == site);
            let site = state.group_id().site().filter(is_new);
            found.extend(site.map(|site| (title(&state, known), site)));
        }
    }
    let locate = |(system, site): (Titled, SiteId)| {
        let group = app.local_group(&GroupId::of_site(&site)).ok().filter(|group| !group.state_freshness().stale);
        Location { system, site, groups: group.map(|site| Groups { site, mesh: app.group.clone() }) }
    };
    found.into_iter().map(locate).collect()
}

fn declared(mesh: &State, name: &str) -> Option<AccessSystem> {
    let connection = mesh.connection(name)?;
    let has_door_levels = mesh.connector(&connection.connector)?.access_capabilities()?.door_levels;
    let devices = mesh.all_devices().filter(|device| device.connection.as_deref() == Some(name));
    let doors: BTreeSet<&DeviceId> = devices.map(|device| &device.id).collect();
    let areas = mesh.all_areas().filter(|area| area.doors.iter().any(|door| doors.contains(door)));
    let place = |place: Titled, is_area| {
        let level = connection.access.as_ref().and_then(|access| access.levels.get(place.id.as_str())).map(ToString::to_string);
        let door = mesh.device_state(&DeviceId::new(place.id.as_str())).filter(|_| has_door_levels);
        let suggested_level = door.and_then(|door| door.device.system_door()).map(|(_, number)| number.to_string());
        SystemPlace { place, is_area, suggested_level, level }
    };
    let areas = areas.map(|area| place(titles::titled(&area.name, Some(&area.shown_title())), true));
    Some(AccessSystem {
        system: title(mesh, connection),
        site: doors.first().map(|door| titles::site(mesh, &door.site())),
        places: doors.iter().map(|door| place(titles::door(mesh, door), false)).chain(areas).collect(),
        is_set_up: connection.access.is_some(),
        is_known: false,
        problem: None,
        is_comparing: false,
        comparison: None,
        counts: BTreeMap::new(),
        records: Vec::new(),
        next: None,
    })
}

fn row(groups: &Groups, system: &Titled, standing: &Standing) -> Option<SystemRecord> {
    let is_in_doubt = is_in_doubt(groups, &system.id, standing);
    let state = match standing.phase()? {
        Phase::Removed if is_in_doubt => SystemRecordState::Removing,
        Phase::Confirmed if is_in_doubt => SystemRecordState::Pending,
        Phase::Removing => SystemRecordState::Removing,
        Phase::Failed => SystemRecordState::Failed,
        Phase::Drifted => SystemRecordState::Drifted,
        Phase::Pending => SystemRecordState::Pending,
        Phase::Confirmed => SystemRecordState::Confirmed,
        Phase::Removed => SystemRecordState::Removed,
    };
    let holder = [&groups.site, &groups.mesh].into_iter().find_map(|group| holder_in(group, &standing.holder));
    let site = groups.site.state().read();
    let problem = site.ledger_of(system.id.as_str()).and_then(|ledger| ledger.health.problem.as_deref());
    let known = standing.known.as_ref().map(|(_, known)| known);
    let (reason, detail) = match (standing.status(), &standing.wanted.obstacle) {
        (Some(Status::Failed(problem)), _) => match read_card_refusal(problem) {
            Some(problem) => (Some("card-refused"), Some(problem.to_owned())),
            None => (Some("refused"), Some(problem.to_string())),
        },
        (Some(Status::Changed(difference)), _) => (Some("changed"), Some(difference.as_str().to_owned())),
        _ if known.is_some_and(|known| known.status == Status::Missing) => (Some("missing"), None),
        _ if known.is_some_and(|known| has_ended_refused_card(&site, &system.id, known, standing.at)) => (Some("never-stored"), None),
        (_, Some(Obstacle::NoLevel(door))) => (Some("no-level"), Some(titles::door(&site, door).title)),
        (_, Some(Obstacle::TooShort)) => (Some("too-short"), None),
        (_, Some(Obstacle::NoNumber)) => (Some("no-number"), None),
        (_, Some(Obstacle::UnfitCard)) => (Some("unfit-card"), None),
        _ if standing.wanted.record.is_none()
            && known.is_some_and(|known| known.was_refused && matches!(known.holder, Holder::Person(_))) =>
        {
            (Some("never-stored"), None)
        }
        (status, _) if is_in_doubt && (problem.is_none() || status == Some(&Status::Confirmed)) => (Some("watched"), None),
        (Some(Status::Confirmed), None) => (None, None),
        (_, None) => problem.map(|problem| ("unreachable", problem.to_owned())).unzip(),
    };
    let confirmed = known.filter(|_| !is_in_doubt && standing.status() == Some(&Status::Confirmed));
    let (from, until) = confirmed.and_then(|known| known.sent.as_ref()).map(|sent| (Time(sent.from), Time(sent.until))).unzip();
    Some(SystemRecord {
        holder,
        is_pass: matches!(standing.holder, Holder::Pass(_)),
        id: standing.known.as_ref().map(|(id, _)| *id),
        reason: reason.map(Into::into),
        detail,
        confirmed_at: confirmed.map(|known| Time(known.changed_at)),
        from,
        until,
        ..empty_row(system, state)
    })
}

/// Whether an outdated write may still arrive, or may have undone a removal in a system that cannot be read.
fn is_in_doubt(groups: &Groups, connection: &str, standing: &Standing) -> bool {
    let Some((_, known)) = standing.known.as_ref().filter(|(_, known)| known.in_doubt_until != Timestamp::default()) else { return false };
    let site = groups.site.state().read();
    let comparison = site.last_comparison_with(connection);
    known.is_watched(standing.at) || known.is_removed() && comparison.is_none_or(|last| last.problem.is_some())
}

fn holder_in(group: &GroupRef, holder: &Holder) -> Option<Titled> {
    let state = group.state().read();
    match holder {
        Holder::Person(person) => state.has_person(person).then(|| titles::person(&state, person)),
        Holder::Pass(id) => {
            let visitor = state.kept_visit_of_pass(id).map(|visit| visit.visitor.name.to_string());
            let title = visitor.or_else(|| Some(titles::person(&state, lookup::person_of(state.credential(id)?)).title))?;
            Some(Titled { id: id.to_string(), title })
        }
        Holder::Erased(_) => None,
    }
}

fn empty_row(system: &Titled, state: SystemRecordState) -> SystemRecord {
    SystemRecord {
        system: system.clone(),
        holder: None,
        is_pass: false,
        id: None,
        state,
        reason: None,
        detail: None,
        confirmed_at: None,
        from: None,
        until: None,
    }
}

fn title(state: &State, connection: &Connection) -> Titled {
    let product = state.connector(&connection.connector).map(|connector| &*connector.title);
    titles::titled(&connection.name, Some(&*connection.title).filter(|title| !title.is_empty()).or(product))
}

fn missing(name: &str) -> ApiError {
    ApiError::not_found(format!("`{name}` is not an access control system with doors; list connections with `spalla connection list`"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::effects::test_support::LocalGroup;
    use spalla_engine::state::block::Lift;
    use spalla_shared::id::Actor;

    #[test]
    fn no_system_confirms_a_revocation_that_the_replica_of_its_building_lacks() {
        for revoked in [Revoked::Person("kai".into()), Revoked::Badge("card".into()), Revoked::Block("block".into())] {
            let hq = SiteId::new("hq");
            let (mesh, site) = (LocalGroup::new(1, &[]), LocalGroup::with_id(GroupId::of_site(&hq), 1, &[]));
            mesh.change(|state| (state.declared_index, state.revocations.forgotten_upto) = (7, 9));
            site.change(|state| state.mesh_mirror.get_or_insert_default().mirrored_index = 6);
            let groups = Some(Groups { site: site.clone(), mesh });
            let location = Location { system: titles::titled("lobby", None), site: hq, groups };
            assert!(!location.has_applied(&revoked), "{revoked:?}");
            site.change(|state| match &revoked {
                Revoked::Block(id) => drop(state.blocks.lifted.insert(id.clone(), Lift { by: Actor::system(), at: state.clock })),
                _ => state.mesh_mirror.get_or_insert_default().mirrored_index = 7,
            });
            assert!(location.has_applied(&revoked), "{revoked:?}");
        }
    }
}
