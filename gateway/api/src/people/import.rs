//! People from a list, for the command line and the pages: the usual headings, and what an import would do.
//!
//! ```text
//! sheet, people of the mesh -> plan: who comes, changes and goes, or the problem of each row -> apply
//! ```

mod last_days;
pub mod mapping;
mod named_columns;
mod row;
#[cfg(test)]
mod tests;
mod warnings;

use crate::Access::Needs;
use crate::access::pins::{ExistingPin, ExistingPins, TAKEN_OVER_MAX, TakeOverPins};
use crate::content::{File, Yaml};
use crate::lists::{ListRemark, ListRemarkKind, Row, Sheet};
use crate::resources::apply::{AppliedResources, DeclaredPerson, DeclaredResources};
use crate::{Data, Scope, endpoints};
pub use row::{Names, RowProblem};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use spalla_shared::resource::{PeopleList, Person};
use spalla_shared::time::Timestamp;
use spalla_shared::verb::Verb;
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use utoipa::IntoParams;

endpoints! {
    /// Reads a list of people from a workbook (.xlsx), a CSV or a JSON file, and guesses what its columns mean. Changes nothing.
    ReadPeopleSheet {
        route: POST "/api/v1/people-sheets",
        query: PeopleSheetQuery,
        body: File,
        response: Data<Sheet>,
        errors: { 400: "The file cannot be read, has no rows, or has too many" },
        access: Needs(Verb::People, Scope::Mesh),
    }

    /// Saves what the columns and the status words of the company's list mean. Later imports of a list with the same key use it.
    SavePeopleList {
        route: PUT "/api/v1/people-list",
        body: PeopleList,
        response: Data<PeopleList>,
        errors: { 400: "It names an unknown field, or is too large" },
        access: Needs(Verb::People, Scope::Mesh),
    }
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
pub struct PeopleSheetQuery {
    /// Default: the first sheet with known headings.
    pub sheet: Option<String>,
}

/// Rows of an uploaded list. A page carries all of them from the preview to the import, in one form.
pub const SHEET_ROWS_MAX: usize = 5_000;
/// Bytes in all its cells, for the same reason.
pub const SHEET_TEXT_LEN_MAX: usize = 2 * 1024 * 1024;
/// Each field, and the headings that people give its column, the best one first.
pub const COLUMNS: [(&str, &str); 14] = [
    (
        "id",
        "Employee number|Employee No|Employee ID|Emp ID|Personnel number|Staff number|Staff ID|Worker ID|Associate ID|Personalnummer|\
         Personalnr|Emp No|Emp Number|Employee code|Personnel No|Pers.Nr.|File number|Email|Mail|Email address|E-Mail-Adresse|Work email|\
         Business email|Primary email|Work Contact: Work Email|User principal name|UPN|Id|User id|User|Login|User name",
    ),
    ("email", "Contact email"),
    ("name", "Full name|Vollständiger Name|Name|Display name|Employee name|Anzeigename|Payroll name|Legal name"),
    ("first_name", "First name|Given name|Vorname|Legal first name"),
    ("last_name", "Last name|Family name|Surname|Nachname|Familienname|Legal last name"),
    ("phone", "Phone|Mobile|Telephone|Phone number|Telefon|Handy|Mobil|Mobile phone|Work phone|Telephone number|Telefonnummer"),
    ("roles", "Roles|Role|Rolle|Rollen"),
    ("cards", "Cards|Card|Card number|Card No|Badge|Badge number|Badge No|Karte|Kartennummer|Kartennr"),
    ("plate", "Plate|Number plate|Licence plate|License plate|Kennzeichen|Kfz-Kennzeichen"),
    ("department", "Department|Dept|Abteilung|Home department description|Department description"),
    ("access_groups", "Access groups|Access group|Zutrittsgruppen|Zutrittsgruppe"),
    ("active", "Active|Aktiv|Is active|Account enabled|Enabled|Status|Employee status|Employment status|Position status|Worker status"),
    ("blocked", "Blocked|Disabled|Suspended|Inactive|Gesperrt|Inaktiv|Deaktiviert"),
    (
        "valid_until",
        "Valid until|Valid to|Gültig bis|Last day|End date|Termination date|Leaving date|Contract end|Austritt|Austrittsdatum|Term date|\
         Date of termination|Actual termination date|Last day of work|Employment end date|Contract ends|Contract end date|Vertragsende|\
         Letzter Arbeitstag",
    ),
];

/// What a hidden or struck row means. People mark leavers so, but a filter hides rows too.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MarkedRows {
    Skip,
    Read,
    Deactivate,
    /// They can end or reduce access, but give none.
    Restrict,
}

impl MarkedRows {
    pub fn parse(text: &str) -> Option<Self> {
        match text {
            "skip" => Some(Self::Skip),
            "read" => Some(Self::Read),
            "deactivate" => Some(Self::Deactivate),
            _ => None,
        }
    }
}

/// What the mesh has, and what the person who imports has chosen.
pub struct Import<'a> {
    pub declared: &'a DeclaredResources,
    pub roles: Names,
    pub groups: Names,
    /// Whoever imports a list must not lock themselves out.
    pub caller: Option<&'a str>,
    /// For new people whose row has none.
    pub usual_role: Option<&'a str>,
    /// Otherwise they are refused, so that a job title does not become a role.
    pub accepts_unknown_roles: bool,
    /// The list is complete: those who are missing have left.
    pub prunes: bool,
    /// `None`: such rows are refused.
    pub marked_rows: Option<MarkedRows>,
    /// The company's own words, as in [`PeopleList::statuses`]. They take precedence over the usual ones.
    pub statuses: &'a BTreeMap<String, bool>,
    /// Somebody reads the preview. Otherwise an empty cell keeps a last day, which may have been entered by hand.
    pub removes_last_days: bool,
    /// For days that are long past. When a recent last day ends, the mesh decides: see [`Plan::correct`].
    pub now: Timestamp,
}

#[derive(Debug, Default)]
pub struct Plan {
    /// In the order of the rows, then those who are pruned.
    pub people: Vec<Planned>,
    /// The ids of the active people who are not in the list, without operators, screens, the caller and the people of other systems.
    pub missing: Vec<String>,
    /// With any, nothing may be imported.
    pub problems: Vec<RefusedRow>,
    pub remarks: Vec<ListRemark>,
    /// By row. They are part of no document and no preview.
    pub pins: HashMap<usize, String>,
}

#[derive(Debug, Serialize)]
pub struct Planned {
    /// `None`: the person is not in the list.
    pub row: Option<usize>,
    pub person: DeclaredPerson,
    pub effect: Effect,
    /// The fields that change for a known person.
    pub changes: Vec<&'static str>,
    /// Not in the list, but another entry of somebody who leaves.
    pub is_second_entry: bool,
}

/// In the order in which a preview shows them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Effect {
    Goes,
    Changes,
    Comes,
    /// Not known yet, and has left already.
    Inactive,
    Stays,
}

#[derive(Debug)]
pub struct RefusedRow {
    pub row: Option<usize>,
    pub who: Option<String>,
    pub problem: RowProblem,
}

impl Import<'_> {
    pub fn plan(&self, sheet: &Sheet) -> Plan {
        let sheet = &*mapping::joined(sheet);
        let marked: HashSet<usize> = sheet.rows.iter().filter(|row| row.is_marked).map(|row| row.number).collect();
        let unclear: HashSet<usize> = sheet.rows.iter().filter(|row| row.is_unclear).map(|row| row.number).collect();
        let choice = |number: usize| match () {
            () if marked.contains(&number) => self.marked_rows,
            // Most of these people have not left.
            () if unclear.contains(&number) => self.marked_rows.filter(|choice| matches!(choice, MarkedRows::Read | MarkedRows::Restrict)),
            () => Some(MarkedRows::Read),
        };
        let chosen = || sheet.rows.iter().filter(|row| choice(row.number) != Some(MarkedRows::Skip));
        let rows = || chosen().filter_map(|cells| Some((cells, sheet.row(cells)?)));
        let reader = row::Reader::new(&self.declared.people, rows().map(|(_, row)| row), self.statuses);
        let (mut plan, mut listed) = (Plan { remarks: sheet.all_remarks(), ..Plan::default() }, HashMap::new());
        let (mut unknown_roles, mut deactivated, mut renamed) = (BTreeSet::new(), Vec::new(), Vec::new());
        let mut second_entries = Vec::new();
        let month_first = last_days::order_in(sheet);
        let (today, first_open_day) = (self.day_before(0), self.day_before(Person::LAST_SHIFT_HOURS_MAX));
        let mut kept_last_days = Vec::new();
        let kept_out: HashSet<&String> = self.declared.deactivated_elsewhere.iter().flatten().collect();
        for (cells, row) in rows() {
            let unchosen = if unclear.contains(&row.number) { RowProblem::Unclear } else { RowProblem::Marked };
            let planned = choice(row.number).ok_or(unchosen).and_then(|choice| {
                let (mut person, before) = reader.person(&row)?;
                if choice == MarkedRows::Deactivate {
                    person.active = Some(false);
                }
                let other = before.filter(|known| !spalla_shared::names::full_names_agree(&known.name, &person.name));
                renamed.extend(other.map(|known| format!("{} → {}", known.name, person.name)));
                if let Some(first) = listed.insert(person.id.clone(), row.number) {
                    return Err(RowProblem::Twice(first));
                }
                unknown_roles.extend(self.assign(&row, &mut person, before)?);
                if let Some(cell) = row.cell("valid_until") {
                    let day = last_days::earliest(cell, month_first).ok_or_else(|| RowProblem::BadDay(cell.into()))?;
                    person.valid_until = Some(day).filter(|day| !day.is_empty() || before.is_some_and(|known| known.valid_until.is_some()));
                } else if let Some(known) = before.filter(|known| has_notice(known))
                    && sheet.heading("valid_until").is_some()
                    && !has_left(&person)
                {
                    if choice == MarkedRows::Read && person.active == Some(true) && self.may_remove_last_day(sheet, known) {
                        person.valid_until = Some(String::new());
                    } else {
                        kept_last_days.push(format!("{} ({})", known.id, known.valid_until.as_deref().unwrap_or_default()));
                    }
                }
                let pin = reader.pin(&row)?;
                named_columns::read(sheet, cells, month_first, &mut person, before)?;
                if let Some(before) = before.filter(|_| choice == MarkedRows::Restrict) {
                    restrict(&mut person, before);
                }
                let is_past = |day: &String| !day.is_empty() && *day < today;
                let has_past_day = person.valid_until.as_ref().is_some_and(is_past);
                let is_over = has_past_day && person.valid_until.as_ref().is_some_and(|day| *day < first_open_day);
                let stays_over = person.valid_until.as_ref().or_else(|| before?.valid_until.as_ref()).is_some_and(is_past);
                person.active.take_if(|active| *active && (stays_over || kept_out.contains(&person.id)));
                let leaves = is_over || has_left(&person);
                if let Some(own) =
                    before.filter(|own| self.caller == Some(&own.id) && (own.roles != person.roles || leaves || has_past_day))
                {
                    (person.roles, person.active, person.valid_until) = (own.roles.clone(), None, None);
                    plan.remarks.extend(ListRemark::of(ListRemarkKind::OwnRow, [own.id.clone()]));
                }
                deactivated.extend(
                    before.filter(|before| has_left(before) && person.active.is_none() && !has_past_day).map(|before| before.id.clone()),
                );
                if leaves && self.caller != Some(&person.id) {
                    second_entries.extend(reader.namesakes_with_card(&person));
                }
                if person.active != Some(true) && before.is_some_and(has_left) {
                    reader.drop_passed_cards(&mut person);
                } else if choice == MarkedRows::Read {
                    plan.pins.extend(pin.map(|pin| (row.number, pin.to_owned())));
                }
                let goes = is_over && person.valid_until.is_some() && before.is_some_and(|before| !has_left(before));
                let planned = Planned::new(Some(row.number), person, before);
                let effect = match planned.effect {
                    Effect::Comes if leaves => Effect::Inactive,
                    _ if goes => Effect::Goes,
                    other => other,
                };
                Ok(Planned { effect, ..planned })
            });
            match planned {
                Ok(planned) if planned.effect == Effect::Comes && choice(row.number) == Some(MarkedRows::Restrict) => {}
                Ok(planned) => plan.people.push(planned),
                Err(problem) => {
                    plan.problems.push(RefusedRow { row: Some(row.number), who: row.line("id").or_else(|| row.name()), problem })
                }
            }
        }
        plan.remarks.extend(ListRemark::of(ListRemarkKind::UnknownRoles, unknown_roles));
        plan.remarks.extend(ListRemark::of(ListRemarkKind::StillDeactivated, deactivated.iter().cloned()));
        plan.remarks.extend(ListRemark::of(ListRemarkKind::OtherNames, renamed));
        plan.remarks.extend(ListRemark::of(ListRemarkKind::KeptLastDays, kept_last_days));
        plan.remarks.extend(without_status(sheet, &plan.people, &deactivated));
        plan.remarks.extend(warnings::later_starts(sheet, &plan.people, &today));
        plan.remarks.extend(warnings::overruled_systems(self.declared, &plan.people));
        plan.remarks.extend(warnings::similar_departments(self.declared, &plan.people));
        if plan.problems.is_empty() && !listed.is_empty() {
            second_entries
                .extend(plan.people.iter().filter(|one| one.effect == Effect::Goes).flat_map(|one| reader.entries_of(&one.person)));
            self.add_second_entries(&mut plan, &second_entries, &mut listed);
            self.add_missing(&mut plan, &listed);
        }
        plan
    }

    /// The date so many hours ago in the building where a day ends last; without buildings, in the time zone where it does.
    fn day_before(&self, hours: u8) -> String {
        let local_times = self.declared.sites.iter().filter_map(|site| site.local_time.as_deref());
        let earliest = local_times.filter_map(|time| Timestamp::parse_rfc3339(&format!("{time:.16}:00Z"))).map(|time| time.0).min();
        let local_ms = earliest.unwrap_or(self.now.0 - 12 * 3_600_000);
        format!("{:.10}", Timestamp(local_ms - i64::from(hours) * 3_600_000).to_rfc3339())
    }

    /// Not if the day can come from another system, or from a column that this list lacks.
    fn may_remove_last_day(&self, sheet: &Sheet, known: &DeclaredPerson) -> bool {
        let lacks_columns = sheet.remarks.iter().any(|remark| remark.kind == ListRemarkKind::MissingColumns);
        let is_of_system = self.declared.people_of_systems.iter().flatten().any(|id| *id == known.id);
        self.removes_last_days && !lacks_columns && !is_of_system
    }

    /// Sets the roles and access groups of the row. Returns the roles that do not exist.
    fn assign(&self, row: &Row, person: &mut DeclaredPerson, before: Option<&DeclaredPerson>) -> Result<Vec<String>, RowProblem> {
        if let Some(cell) = row.cell("access_groups") {
            let groups = self.groups.resolve(cell, &[]).collect::<Result<_, _>>();
            person.access_groups = Some(groups.map_err(RowProblem::UnknownGroup)?);
        }
        let Some(cell) = row.cell("roles") else {
            person.roles.extend(self.usual_role.filter(|_| before.is_none()).map(str::to_owned));
            return Ok(Vec::new());
        };
        let roles: Vec<_> = self.roles.resolve(cell, &person.roles).collect();
        let unknown: Vec<String> = roles.iter().filter_map(|role| role.clone().err()).collect();
        if let Some(role) = unknown.first().filter(|_| !self.accepts_unknown_roles) {
            return Err(RowProblem::UnknownRole(role.clone()));
        }
        person.roles = roles.into_iter().map(|(Ok(role) | Err(role))| role).collect();
        Ok(unknown)
    }

    /// Whoever leaves also loses the ids that the list does not have.
    fn add_second_entries(&self, plan: &mut Plan, entries: &[&DeclaredPerson], listed: &mut HashMap<String, usize>) {
        for &other in entries {
            if !has_left(other) && self.caller != Some(&other.id) && listed.insert(other.id.clone(), 0).is_none() {
                let planned = Planned::new(None, DeclaredPerson { active: Some(false), ..row::unchanged(other) }, Some(other));
                plan.people.push(Planned { is_second_entry: true, ..planned });
            }
        }
    }

    fn add_missing(&self, plan: &mut Plan, listed: &HashMap<String, usize>) {
        let spared: HashSet<&str> = self.declared.people_of_systems.iter().flatten().map(String::as_str).chain(self.caller).collect();
        let holds = |person: &DeclaredPerson, role: &str| person.roles.iter().any(|own| own.split('@').next() == Some(role));
        let is_screen =
            |one: &DeclaredPerson| one.roles.len() == 1 && one.cards.is_empty() && (holds(one, "kiosk") || holds(one, "display"));
        let is_missing =
            |one: &&DeclaredPerson| !(has_left(one) || listed.contains_key(&one.id) || spared.contains(&*one.id) || is_screen(one));
        let (operators, missing): (Vec<_>, Vec<_>) = self.declared.people.iter().filter(is_missing).partition(|one| holds(one, "operator"));
        plan.missing = missing.iter().map(|person| person.id.clone()).collect();
        if self.prunes {
            plan.remarks.extend(ListRemark::of(ListRemarkKind::MissingOperators, operators.iter().map(|person| person.id.clone())));
            let pruned = |before: &DeclaredPerson| DeclaredPerson { active: Some(false), ..row::unchanged(before) };
            plan.people.extend(missing.into_iter().map(|before| Planned::new(None, pruned(before), Some(before))));
        }
    }
}

impl Plan {
    /// The requests that give people the PINs of the list, once they are declared.
    pub fn pin_requests(&self) -> Vec<TakeOverPins> {
        let staying = self.people.iter().filter(|one| !matches!(one.effect, Effect::Goes | Effect::Inactive) && !has_left(&one.person));
        let pin_of = |one: &Planned| Some(ExistingPin { person: one.person.id.clone(), pin: self.pins.get(&one.row?)?.clone() });
        let pins: Vec<ExistingPin> = staying.filter_map(pin_of).collect();
        pins.chunks(TAKEN_OVER_MAX).map(|pins| TakeOverPins { body: ExistingPins { pins: pins.to_vec() } }).collect()
    }

    /// Corrects the plan with the response to its [`documents`]: only the mesh knows everybody whom a deactivation keeps out, and when a
    /// last shift ends.
    pub fn correct(&mut self, applied: &AppliedResources) {
        let kept_out: HashSet<&String> = applied.kept_deactivated.iter().collect();
        for one in self.people.iter_mut().filter(|one| kept_out.contains(&one.person.id)) {
            one.changes.retain(|field| *field != "active");
            if let Some(row) = one.row {
                self.pins.remove(&row);
            }
            one.effect = match one.effect {
                Effect::Comes => Effect::Inactive,
                Effect::Changes if one.changes.is_empty() => Effect::Stays,
                other => other,
            };
        }
        let ended: HashSet<&String> = applied.past_last_day.iter().collect();
        for one in self.people.iter_mut().filter(|one| ended.contains(&one.person.id)) {
            one.effect = if matches!(one.effect, Effect::Comes | Effect::Inactive) { Effect::Inactive } else { Effect::Goes };
        }
    }
}

impl Planned {
    fn new(row: Option<usize>, person: DeclaredPerson, before: Option<&DeclaredPerson>) -> Self {
        let Some(before) = before else { return Self { row, person, effect: Effect::Comes, changes: Vec::new(), is_second_entry: false } };
        let differ = |one: &[String], other: &[String]| BTreeSet::from_iter(one) != BTreeSet::from_iter(other);
        let contact =
            |key: &str| person.contact.as_ref().and_then(|all| all.get(key)) != before.contact.as_ref().and_then(|all| all.get(key));
        let groups = before.access_groups.as_deref().unwrap_or_default();
        let fields = [
            ("name", person.name != before.name),
            ("id", contact(Person::EMPLOYEE_NUMBER)),
            ("email", contact("email")),
            ("phone", contact("phone")),
            ("roles", differ(&person.roles, &before.roles)),
            ("cards", differ(&person.cards, &before.cards)),
            ("plate", contact("plate")),
            ("department", person.department.is_some() && person.department != before.department),
            ("access_groups", person.access_groups.as_ref().is_some_and(|new| differ(new, groups))),
            ("valid_until", person.valid_until.is_some() && person.valid_until != before.valid_until),
            ("attribute", person.attributes.is_some() && person.attributes != before.attributes),
            ("certificate", person.certificates != before.certificates),
            ("active", person.active == Some(has_left(before))),
        ];
        let changes: Vec<_> = fields.into_iter().filter_map(|(field, differs)| differs.then_some(field)).collect();
        let effect = match () {
            () if has_left(&person) && !has_left(before) => Effect::Goes,
            () if changes.is_empty() => Effect::Stays,
            () => Effect::Changes,
        };
        Self { row, person, effect, changes, is_second_entry: false }
    }
}

/// The request that declares these people.
pub fn documents(people: &[Planned]) -> Yaml {
    let document = |planned: &Planned| {
        let mut document = json!(planned.person);
        document["kind"] = json!("person");
        Yaml::of(&document).0
    };
    Yaml(people.iter().map(document).collect::<Vec<_>>().join("\n---\n"))
}

/// The rows that a refusal of [`documents`] is about. Its `details` name lines, of which each person and each separator has one.
pub fn refused_rows(people: &[Planned], details: &Value) -> Option<Vec<RefusedRow>> {
    let refused = |detail: &Value| {
        let planned = people.get(detail["line"].as_u64().filter(|line| *line > 0)? as usize / 2)?;
        let problem = RowProblem::Refused(detail["message"].as_str()?.into());
        Some(RefusedRow { row: planned.row, who: Some(planned.person.id.clone()), problem })
    };
    details.as_array().filter(|details| !details.is_empty())?.iter().map(refused).collect()
}

/// In a column of ticks, an empty cell can be meant as "no".
fn without_status(sheet: &Sheet, people: &[Planned], deactivated: &[String]) -> Option<ListRemark> {
    let rows = || sheet.rows.iter().filter_map(|row| sheet.row(row));
    rows().find(|row| matches!(row.cell("active"), Some("x" | "X")))?;
    let empty: HashSet<usize> = rows().filter(|row| row.cell("active").is_none()).map(|row| row.number).collect();
    let deactivated: HashSet<&String> = deactivated.iter().collect();
    let active =
        people.iter().filter(|one| !matches!(one.effect, Effect::Goes | Effect::Inactive) && !deactivated.contains(&one.person.id));
    ListRemark::of(
        ListRemarkKind::NoStatus,
        active.filter(|one| one.row.is_some_and(|row| empty.contains(&row))).map(|one| one.person.id.clone()),
    )
}

/// Takes back whatever would give the person more access than `before`.
fn restrict(person: &mut DeclaredPerson, before: &DeclaredPerson) {
    person.roles.retain(|role| before.roles.contains(role));
    person.cards.retain(|card| before.cards.contains(card));
    if let Some(groups) = &mut person.access_groups {
        groups.retain(|group| before.access_groups.as_ref().is_some_and(|held| held.contains(group)));
    }
    person.active.take_if(|active| *active);
    let end = before.valid_until.as_deref().filter(|day| !day.is_empty());
    person.valid_until.take_if(|day| day.is_empty() || end.is_some_and(|end| day.as_str() > end));
    // Rules admit by department, attributes and number plate, and policies by certificates.
    (person.department, person.attributes) = (None, None);
    person.certificates.clone_from(&before.certificates);
    person.contact.clone_from(&before.contact);
}

/// Whether the person is active, and has a last day.
fn has_notice(person: &DeclaredPerson) -> bool {
    !has_left(person) && person.valid_until.as_ref().is_some_and(|day| !day.is_empty())
}

fn has_left(person: &DeclaredPerson) -> bool {
    person.active == Some(false)
}
