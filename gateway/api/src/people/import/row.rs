//! The person that one row describes. What the row does not state stays as it is.

use crate::access::pins::is_pin;
use crate::lists::{Row, mailbox};
use crate::people::card_list::{self, Damage, MangledCard};
use crate::resources::apply::DeclaredPerson;
use spalla_shared::names::{full_names_agree, in_spoken_order, share_a_word};
use spalla_shared::resource::{BadgeKind, Person};
use std::collections::{BTreeMap, HashMap, HashSet};
use std::fmt;
use std::sync::Arc;

const TOTALS: [&str; 7] = ["total", "totals", "subtotal", "sum", "summe", "gesamt", "ergebnis"];
/// An address that occurs more often is a placeholder, or that of an agency.
const SHARED_NAMES_MAX: usize = 4;
const YES: &str = "yes y true 1 x active enabled employed ja j wahr aktiv";
const NO: &str = "no n false 0 inactive disabled deactivated suspended left terminated retired nein falsch inaktiv ausgeschieden \
    ausgetreten gesperrt";
const BLOCKED: &str = "yes y true 1 x ja j wahr blocked disabled suspended inactive gesperrt inaktiv";
const NOT_BLOCKED: &str = "no n false 0 nein falsch active aktiv";

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RowProblem {
    NoId,
    BadId(String),
    BadAddress(String),
    /// Several people have this address, or somebody with another name.
    SharedAddress(String),
    /// That of a leaver with another name.
    FormerAddress(String),
    /// The id of a known person who has the number or the address of the row, but another name.
    MaybeKnown(String),
    NoFacilityCode,
    Card(MangledCard),
    /// A remark in the column for cards.
    NotACard(String),
    /// A spreadsheet has made a number with an exponent, or an error, of this text.
    Damaged(String),
    /// Neither yes nor no.
    BadStatus(String),
    BadDay(String),
    /// Without its text, which is a secret.
    BadPin,
    UnknownRole(String),
    UnknownGroup(String),
    Total,
    /// Hidden or struck through, and what that means was not chosen.
    Marked,
    Unclear,
    /// The number of the other row.
    Twice(usize),
    /// The message of the gateway.
    Refused(String),
}

impl fmt::Display for RowProblem {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NoId => write!(out, "the employee number, user id or e-mail address is missing"),
            Self::BadId(id) => write!(out, "`{id}` is not an e-mail address, user id or employee number"),
            Self::BadAddress(text) => write!(out, "`{text}` is not an e-mail address; correct it, or leave the cell empty"),
            Self::SharedAddress(id) => write!(out, "somebody else has the address `{id}` too; write the user id instead"),
            Self::FormerAddress(id) => {
                write!(out, "`{id}` has left, and has another name; delete that person first, or correct their name")
            }
            Self::MaybeKnown(id) => {
                write!(out, "`{id}` has this number or address, but another name; correct the name of that person, or this row")
            }
            Self::NoFacilityCode => write!(out, "the card has no facility code, although others in the list have one"),
            Self::Card(card) => write!(out, "{card}"),
            Self::NotACard(text) => write!(out, "`{text}` is not a card number; move remarks to another column"),
            Self::Damaged(text) => write!(out, "a spreadsheet has turned a cell into `{text}`; format it as text, and enter it again"),
            Self::BadStatus(text) => {
                write!(out, "the status `{text}` is neither yes nor no; choose with --status '{text}=yes' or '{text}=no'")
            }
            Self::BadDay(text) => write!(out, "`{text}` is not a clear last day; write it as 2027-03-31, or `unlimited`"),
            Self::BadPin => {
                write!(out, "the PIN must have 4 to 12 digits; if a spreadsheet has dropped its zeros, format the column as text")
            }
            Self::UnknownRole(role) => write!(out, "there is no role `{role}`"),
            Self::UnknownGroup(group) => write!(out, "there is no access group `{group}`; declare it first"),
            Self::Total => write!(out, "this looks like a total or a note; remove the row, or enter the key and the name of a person"),
            Self::Unclear => {
                write!(out, "conditional formatting may strike it through; remove that rule, or confirm with --marked-rows read")
            }
            Self::Marked => write!(out, "it is hidden or struck through; choose with --marked-rows skip, read or deactivate"),
            Self::Twice(first) => write!(out, "this person is also in row {first}; remove one of them"),
            Self::Refused(message) => write!(out, "{message}"),
        }
    }
}

/// The names of roles or access groups, by what people write for them.
#[derive(Debug, Default)]
pub struct Names(HashMap<String, String>);

impl Names {
    /// From names with their titles. A name takes precedence over a title.
    pub fn new(all: impl IntoIterator<Item = (String, String)>) -> Self {
        let all: Vec<_> = all.into_iter().collect();
        let titles = all.iter().map(|(name, title)| (title.to_lowercase(), name.clone()));
        let names = |key: fn(&str) -> String| all.iter().map(move |(name, _)| (key(name), name.clone()));
        Self(titles.chain(names(str::to_lowercase)).chain(names(str::to_owned)).collect())
    }

    /// The name for each entry of a cell. The error is an entry that names nothing. `held` stay as they are.
    pub(super) fn resolve(&self, cell: &str, held: &[String]) -> impl Iterator<Item = Result<String, String>> {
        cell.split([',', ';', '\n']).map(str::trim).filter(|entry| !entry.is_empty()).map(move |entry| {
            let name = |text: &str| self.0.get(text).or_else(|| self.0.get(&text.trim_end_matches('.').to_lowercase())).cloned();
            let in_building = || entry.rsplit_once('@').and_then(|(role, site)| Some(format!("{}@{site}", name(role)?)));
            held.iter().find(|own| *own == entry).cloned().or_else(|| name(entry)).or_else(in_building).ok_or_else(|| entry.to_owned())
        })
    }
}

pub(super) struct Reader<'a> {
    /// By their id, their address and their name at an identity provider, in lower case.
    known: HashMap<String, Vec<&'a DeclaredPerson>>,
    /// By the [`number_key`] of their employee number, which is their id unless they were known before.
    numbered: HashMap<String, Vec<&'a DeclaredPerson>>,
    /// The keys of all rows, in lower case.
    listed: HashSet<String>,
    /// The number of rows with each address, in lower case.
    address_counts: HashMap<String, usize>,
    statuses: &'a BTreeMap<String, bool>,
    /// By the ids of their cards.
    holders: HashMap<Arc<str>, Vec<&'a DeclaredPerson>>,
    /// The list has numbers with more digits than a spreadsheet keeps, so zeros at the end of another one are real.
    has_long_numbers: bool,
    has_addresses: bool,
    has_names: bool,
    has_facility_codes: bool,
    pin_len_max: usize,
}

impl<'a> Reader<'a> {
    pub fn new<'s>(people: &'a [DeclaredPerson], rows: impl Iterator<Item = Row<'s>>, statuses: &'a BTreeMap<String, bool>) -> Self {
        let mut reader = Self {
            known: HashMap::new(),
            numbered: HashMap::new(),
            listed: HashSet::new(),
            address_counts: HashMap::new(),
            statuses,
            holders: HashMap::new(),
            has_long_numbers: false,
            has_addresses: false,
            has_names: false,
            has_facility_codes: false,
            pin_len_max: 0,
        };
        for person in people {
            if let Some(number) = employee_number(person) {
                reader.numbered.entry(number_key(number)).or_default().push(person);
            }
            let others = ["email", "user-name"].into_iter().filter_map(|key| person.contact.as_ref()?.get(key));
            for name in std::iter::once(&person.id).chain(others) {
                reader.known.entry(name.to_lowercase()).or_default().push(person);
            }
            for card in person.cards.iter().filter_map(|card| BadgeKind::Card.id_of(card)) {
                reader.holders.entry(card).or_default().push(person);
            }
        }
        for row in rows {
            let cards = row.cell("cards").filter(|_| !row.numeric.contains(&"cards")).and_then(|cell| card_list::split(cell, &[]).ok());
            reader.has_long_numbers |= cards.iter().flatten().any(|card| card_list::keeps_all_digits(card) == Some(true));
            reader.has_addresses |= row.cell("id").is_some_and(|id| id.contains('@'));
            reader.has_names |= row.name().is_some();
            reader.has_facility_codes |= row.cell("facility_code").is_some();
            reader.pin_len_max = reader.pin_len_max.max(row.cell("pin").map_or(0, str::len));
            if let Some(cell) = row.cell("email") {
                *reader.address_counts.entry(mailbox(cell).1.to_lowercase()).or_default() += 1;
            }
            reader.listed.extend(row.cell("id").map(str::to_lowercase));
        }
        reader
    }

    /// The person without the roles and access groups of the row, and what they were before.
    pub fn person(&self, row: &Row) -> Result<(DeclaredPerson, Option<&'a DeclaredPerson>), RowProblem> {
        if let Some((_, cell)) = row.cells.iter().find(|(field, cell)| !matches!(**field, "cards" | "pin") && is_damaged(cell)) {
            return Err(RowProblem::Damaged((*cell).into()));
        }
        let (shown_name, id) = mailbox(row.cell("id").or(row.cell("email")).ok_or(RowProblem::NoId)?);
        // A program that takes employee numbers for amounts writes `101.0`.
        let id = id.strip_suffix(".0").filter(|digits| is_number(digits)).unwrap_or(id);
        let name = row.name().map(|name| in_spoken_order(&name));
        let stated_name = name.as_deref().or(shown_name).unwrap_or_default();
        let address = row.cell("email").map(|cell| mailbox(cell).1);
        let by_key = match self.find(id, stated_name)? {
            None => self.find_by_number(id, stated_name)?,
            found => found,
        };
        let before = match (by_key, address) {
            (None, Some(address)) => self.find_by_address(address, stated_name)?,
            _ => by_key,
        };
        let mut person = match before {
            Some(before) => unchanged(before),
            None => {
                let name = shown_name.map(in_spoken_order).unwrap_or_default();
                DeclaredPerson { id: self.new_id(id, row)?, name, ..DeclaredPerson::default() }
            }
        };
        if by_key.is_none() && before.is_some() && !id.contains('@') {
            person.contact.get_or_insert_default().insert(Person::EMPLOYEE_NUMBER.into(), self.new_id(id, row)?);
        }
        if let Some(address) = address {
            set_address(&mut person, address)?;
        }
        person.name = name.unwrap_or(person.name);
        person.department = row.line("department");
        let contact = ["phone", "plate"].into_iter().filter_map(|key| Some((key.to_owned(), row.line(key)?)));
        person.contact.get_or_insert_default().extend(contact);
        if let Some(cell) = row.cell("cards") {
            if self.has_facility_codes && row.cell("facility_code").is_none() {
                return Err(RowProblem::NoFacilityCode);
            }
            let joined = row.cell("facility_code").map(|facility| with_facility(cell, facility)).transpose()?;
            person.cards = self.cards(joined.as_deref().unwrap_or(cell), row.numeric.contains(&"cards"), &person.cards)?;
        }
        if let Some(cell) = row.cell("active") {
            person.active = Some(has_access(self.statuses, cell).ok_or_else(|| RowProblem::BadStatus(cell.into()))?);
        }
        if let Some(cell) = row.cell("blocked") {
            let found = [(NOT_BLOCKED, true), (BLOCKED, false)].into_iter().find(|(words, _)| is_among(words, cell));
            person.active = Some(found.ok_or_else(|| RowProblem::BadStatus(cell.into()))?.1 && person.active != Some(false));
        }
        // A new employee with the address of a leaver must not get their cards.
        if person.active == Some(true)
            && before.is_some_and(|known| known.active == Some(false) && !full_names_agree(&known.name, &person.name))
        {
            return Err(RowProblem::FormerAddress(person.id));
        }
        Ok((person, before))
    }

    /// An address alone is not enough: contractors often have that of their manager, and an id can be a former address that is now the
    /// login name of somebody else.
    fn find(&self, id: &str, name: &str) -> Result<Option<&'a DeclaredPerson>, RowProblem> {
        let lower = id.to_lowercase();
        let Some(people) = self.known.get(&lower) else { return Ok(None) };
        let people = || people.iter().copied();
        let logs_in = |one: &DeclaredPerson| {
            one.contact.as_ref().and_then(|contact| contact.get("user-name")).is_some_and(|own| own.to_lowercase() == lower)
        };
        let by_id = people().find(|one| one.id == id).or_else(|| people().find(|one| one.id.to_lowercase() == lower));
        if by_id.is_some_and(|owner| people().all(|one| one.id == owner.id || !logs_in(one))) {
            return Ok(by_id);
        }
        let mut agreeing = people().filter(|one| full_names_agree(&one.name, name));
        match agreeing.next() {
            Some(first) if agreeing.all(|one| one.id == first.id) => Ok(Some(first)),
            _ => Err(RowProblem::SharedAddress(lower.clone())),
        }
    }

    /// A workbook that holds a PIN as a number has dropped its leading zeros.
    pub fn pin<'s>(&self, row: &Row<'s>) -> Result<Option<&'s str>, RowProblem> {
        let is_shortened = |pin: &str| row.numeric.contains(&"pin") && pin.len() < self.pin_len_max;
        match row.cell("pin") {
            Some(pin) if !is_pin(pin) || is_shortened(pin) => Err(RowProblem::BadPin),
            pin => Ok(pin),
        }
    }

    /// A name that has nothing in common means that the number was given again, or that its zeros matter.
    fn find_by_number(&self, number: &str, name: &str) -> Result<Option<&'a DeclaredPerson>, RowProblem> {
        match self.numbered.get(&number_key(number)).map(Vec::as_slice) {
            Some([only]) if full_names_agree(&only.name, name) || share_a_word(&only.name, name) => Ok(Some(*only)),
            Some([first, ..]) => Err(RowProblem::MaybeKnown(first.id.clone())),
            _ => Ok(None),
        }
    }

    /// Somebody who was entered by hand, or imported before the list had employee numbers. Another number means another person. A second
    /// entry for somebody who has changed their name would leave the first one active when they leave.
    fn find_by_address(&self, address: &str, name: &str) -> Result<Option<&'a DeclaredPerson>, RowProblem> {
        let address = address.to_lowercase();
        let is_free = |one: &&DeclaredPerson| employee_number(one).is_none() && !self.listed.contains(&one.id.to_lowercase());
        let free: Vec<&'a DeclaredPerson> = self.known.get(&address).into_iter().flatten().copied().filter(is_free).collect();
        let mut agreeing = free.iter().copied().filter(|one| full_names_agree(&one.name, name));
        // Several rows have the address of a manager or an agency.
        let is_shared = self.address_counts.get(&address).is_some_and(|count| *count > 1);
        match (agreeing.next(), free.first()) {
            (Some(first), _) if agreeing.all(|one| one.id == first.id) => Ok(Some(first)),
            (Some(_), _) => Err(RowProblem::SharedAddress(address)),
            (None, Some(other)) if !is_shared => Err(RowProblem::MaybeKnown(other.id.clone())),
            (None, _) => Ok(None),
        }
    }

    /// The entries that are the same human, including this one: the id differs only in case, or an address and the full name agree.
    pub fn entries_of(&self, person: &DeclaredPerson) -> Vec<&'a DeclaredPerson> {
        let names = std::iter::once(&person.id).chain(person.contact.as_ref().and_then(|contact| contact.get("email")));
        let sharing = names.filter_map(|name| self.known.get(&name.to_lowercase())).filter(|all| all.len() <= SHARED_NAMES_MAX);
        sharing.flatten().copied().filter(|other| other.id.eq_ignore_ascii_case(&person.id) || are_namesakes(person, other)).collect()
    }

    /// The entries with the full name and a card of this person.
    pub fn namesakes_with_card(&self, person: &DeclaredPerson) -> Vec<&'a DeclaredPerson> {
        person.cards.iter().flat_map(|card| self.holders_of(card)).copied().filter(|other| are_namesakes(person, other)).collect()
    }

    /// The mesh gives a leaver no card that has passed to somebody else.
    pub fn drop_passed_cards(&self, leaver: &mut DeclaredPerson) {
        leaver.cards.retain(|card| self.holders_of(card).is_empty() || self.holders_of(card).iter().any(|holder| holder.id == leaver.id));
    }

    fn holders_of(&self, card: &str) -> &[&'a DeclaredPerson] {
        BadgeKind::Card.id_of(card).and_then(|id| self.holders.get(&id)).map_or(&[], Vec::as_slice)
    }

    fn new_id(&self, text: &str, row: &Row) -> Result<String, RowProblem> {
        let id = text.to_lowercase();
        // Below a list, the sum of all card numbers would become a card.
        let is_described =
            row.name().is_some_and(|name| name.contains(char::is_alphabetic)) || row.cell("roles").or(row.cell("active")).is_some();
        let is_unlike_others = (self.has_addresses && !id.contains('@')) || (self.has_names && is_number(&id));
        let is_called_total =
            row.name().is_some_and(|name| TOTALS.contains(&name.to_lowercase().trim_start_matches("grand ").trim_end_matches(':')));
        if id.split([' ', ':']).any(|word| TOTALS.contains(&word)) || is_called_total || (is_unlike_others && !is_described) {
            return Err(RowProblem::Total);
        }
        let is_bad = id.contains(|c: char| c.is_whitespace() || ":;,<>()[]\"".contains(c)) || id.matches('@').count() > 1;
        if is_bad || ["", "n/a", "null", "none"].contains(&&*id) { Err(RowProblem::BadId(id)) } else { Ok(id) }
    }

    fn cards(&self, cell: &str, is_numeric: bool, held: &[String]) -> Result<Vec<String>, RowProblem> {
        let cards = card_list::split(cell, held).map_err(RowProblem::Card)?;
        for card in cards.iter().filter(|card| !held.contains(card)) {
            if card_list::keeps_all_digits(card).is_some_and(|keeps| is_numeric || !(keeps || self.has_long_numbers)) {
                return Err(RowProblem::Card(MangledCard { text: card.clone(), damage: Damage::Rounded }));
            }
            if is_remark(card) {
                return Err(RowProblem::NotACard(card.clone()));
            }
        }
        // A spreadsheet drops leading zeros, which leaves the card the same.
        let as_held =
            |card: &str| held.iter().find(|own| BadgeKind::Card.id_of(own).is_some_and(|id| BadgeKind::Card.id_of(card) == Some(id)));
        Ok(cards.iter().map(|card| as_held(card).unwrap_or(card).clone()).collect())
    }
}

/// Left out, these fields stay as they are, also if they change while the import waits for approval.
pub(super) fn unchanged(person: &DeclaredPerson) -> DeclaredPerson {
    DeclaredPerson { active: None, department: None, access_groups: None, valid_until: None, attributes: None, ..person.clone() }
}

/// `None`: neither the company nor usage gives the word a meaning.
pub(super) fn has_access(statuses: &BTreeMap<String, bool>, word: &str) -> Option<bool> {
    let usual = || [(YES, true), (NO, false)].into_iter().find(|(words, _)| is_among(words, word)).map(|(_, has_access)| has_access);
    statuses.get(&word.to_lowercase()).copied().or_else(usual)
}

/// The cards of a cell as `123-4567`.
fn with_facility(cell: &str, facility: &str) -> Result<String, RowProblem> {
    let numbers = card_list::split(cell, &[]).map_err(RowProblem::Card)?;
    let card = |number: &String| {
        let card = format!("{facility}-{number}");
        if is_number(facility) && is_number(number) && number != "0" { Ok(card) } else { Err(RowProblem::NotACard(card)) }
    };
    Ok(numbers.iter().map(card).collect::<Result<Vec<_>, _>>()?.join("; "))
}

fn set_address(person: &mut DeclaredPerson, address: &str) -> Result<(), RowProblem> {
    let has_parts = matches!(address.split('@').collect::<Vec<_>>()[..], [local, domain] if !local.is_empty() && !domain.is_empty());
    if !has_parts || address.contains(|c: char| c.is_whitespace() || ",;<>".contains(c)) {
        return Err(RowProblem::BadAddress(address.into()));
    }
    let contact = person.contact.get_or_insert_default();
    if !contact.get("email").unwrap_or(&person.id).eq_ignore_ascii_case(address) {
        contact.insert("email".into(), address.into());
    }
    Ok(())
}

fn employee_number(person: &DeclaredPerson) -> Option<&str> {
    let stated = person.contact.as_ref().and_then(|contact| contact.get(Person::EMPLOYEE_NUMBER));
    stated.or(is_number(&person.id).then_some(&person.id)).map(String::as_str)
}

/// A spreadsheet drops leading zeros, which leaves the person the same.
fn number_key(number: &str) -> String {
    if is_number(number) { number.trim_start_matches('0').into() } else { number.to_lowercase() }
}

fn is_number(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

fn is_among(words: &str, cell: &str) -> bool {
    words.split(' ').any(|word| cell.eq_ignore_ascii_case(word))
}

fn are_namesakes(one: &DeclaredPerson, other: &DeclaredPerson) -> bool {
    [one, other].iter().all(|person| person.name.contains(char::is_alphabetic)) && full_names_agree(&one.name, &other.name)
}

/// `lost`, `4711 (old)`, or the `0` that a formula gives for an empty cell.
fn is_remark(card: &str) -> bool {
    let is_hexadecimal = card.chars().all(|c| c.is_ascii_hexdigit() || " -:".contains(c));
    let has_digit = card.contains(|c: char| c.is_ascii_digit());
    card == "0" || !is_hexadecimal && (!has_digit || card.contains([' ', '(', '?', '~']))
}

/// `4,91701E+12`, `#N/A`, `#REF!`, `#NAME?`
pub(super) fn is_damaged(cell: &str) -> bool {
    let is_error = cell.starts_with('#') && (cell.ends_with(['!', '?']) || ["#N/A", "#NV"].contains(&cell));
    is_error || cell.contains("E+") && cell.replace(',', ".").parse::<f64>().is_ok()
}
