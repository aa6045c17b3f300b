//! What a change that waits would do, for those who are asked to approve it: with names in place of ids, and as English sentences.

use crate::api::access::titles::{self, titled};
use spalla_api::access::rules::Titled;
use spalla_api::resources::pending_changes::{ChangeEffect, ChangeGain};
use spalla_engine::State;
use spalla_engine::core::permission;
use spalla_engine::declare::gains;
use spalla_engine::declare::proposal::{self, NAMED_MAX};
use spalla_engine::state::gain::{Gain, GainKind, Named};
use spalla_engine::state::pending_change::{Change, PendingChange};
use spalla_shared::id::{DeviceId, PersonId, SiteId};
use spalla_shared::resource::Resource;
use std::collections::{BTreeMap, BTreeSet};

/// Gains in a response. People with equal gains are one.
const GAINS_MAX: usize = 200;
/// Subjects, and doors, that one gain names.
const NAMES_MAX: usize = 50;

/// The titles of what is declared, and of what only the change declares.
struct Titles<'a> {
    state: &'a State,
    new: BTreeMap<Named, &'a str>,
}

pub(super) fn of(state: &State, pending: &PendingChange) -> ChangeEffect {
    let (change, titles) = (&pending.change, Titles::new(state, &pending.change));
    let found = if pending.is_in_effect { Vec::new() } else { gains::of(state, change) };
    let doors_of_rules = gains::doors_of_rules(state, change, &found);
    let members = gains::members_of_rules(state, &found);
    let mut equal: BTreeMap<_, Vec<&Gain>> = BTreeMap::new();
    for gain in &found {
        let is_of_person = matches!(gain.subject, Named::Person(_));
        equal
            .entry((rank(gain.kind), &gain.objects, &gain.rules, (!is_of_person).then_some((&gain.subject, &gain.doors))))
            .or_default()
            .push(gain);
    }
    let row = |equal: &Vec<&Gain>| {
        let (first, subjects) = (equal[0], equal.iter().map(|gain| &gain.subject).collect::<BTreeSet<_>>());
        let doors: BTreeSet<&DeviceId> =
            first.rules.iter().filter_map(|rule| doors_of_rules.get(rule)).flatten().chain(&first.doors).collect();
        let object = |named: &Named| {
            let ids = gains::key_of_members(named).filter(|_| first.kind == GainKind::Rule).and_then(|key| members.get(&key));
            ids.map_or_else(|| titles.of(named), |ids| titles.with_members(named, ids))
        };
        let mut row = ChangeGain {
            kind: first.kind.name().into(),
            text: String::new(),
            subjects: subjects.iter().take(NAMES_MAX).map(|subject| titles.of(subject)).collect(),
            subjects_total: subjects.len(),
            objects: first.objects.iter().map(object).collect(),
            doors: doors.iter().take(NAMES_MAX).map(|door| titles.of(&Named::Device((*door).clone()))).collect(),
            doors_total: doors.len(),
        };
        row.text = sentence(first.kind, &row);
        row
    };
    let proposer = pending.by.as_str().split_once(':').map_or(pending.by.as_str(), |(_, name)| name);
    ChangeEffect {
        gains: equal.values().take(GAINS_MAX).map(row).collect(),
        gains_total: equal.len(),
        is_outdated: proposal::check_current(state, pending).is_err(),
        names: names(state, change),
        proposer: if pending.by.as_str().starts_with("user:") { titles::person(state, proposer).title } else { proposer.into() },
    }
}

/// What the change is about: the first few names.
pub(in crate::api) fn names(state: &State, change: &Change) -> Vec<String> {
    let of_resource = |resource: &Resource| match (own_title(resource), resource) {
        (Some((_, title)), _) if !title.is_empty() => title.to_owned(),
        (_, Resource::Badge(badge)) => titles::person(state, &badge.holder).title,
        _ => resource.kind_and_name().1,
    };
    match change {
        Change::Resources(resources) => resources.iter().take(NAMED_MAX).map(of_resource).collect(),
        Change::Deletion(key) => vec![state.declared(key).as_ref().map_or_else(|| key.name.to_string(), of_resource)],
        Change::Members(change) => vec![titles::group(state, &change.group).title],
        Change::Flow { flow, .. } => vec![flow.full_name()],
        Change::Token(change) => vec![change.name().to_string()],
        Change::Person(change) => change.edits.iter().take(NAMED_MAX).map(|edit| titles::person(state, &edit.id).title).collect(),
    }
}

/// How many [`names`] leaves out.
pub(in crate::api) fn names_omitted(change: &Change) -> usize {
    match change {
        Change::Resources(resources) => resources.len().saturating_sub(NAMED_MAX),
        Change::Person(change) => change.edits.len().saturating_sub(NAMED_MAX),
        Change::Deletion(_) | Change::Members(_) | Change::Flow { .. } | Change::Token(_) => 0,
    }
}

/// What decides over all the rest comes first, so that many small gains cannot push it out of the response.
fn rank(kind: GainKind) -> (bool, usize) {
    (matches!(kind, GainKind::Entry | GainKind::Badge), GainKind::ALL.iter().rev().position(|other| *other == kind).unwrap_or_default())
}

fn own_title(resource: &Resource) -> Option<(Named, &str)> {
    Some(match resource {
        Resource::Person(person) => (Named::Person(person.id.clone()), &*person.name),
        Resource::AccessGroup(group) => (Named::Group(group.name.clone()), &*group.title),
        Resource::Role(role) => (Named::Role(role.name.clone()), &*role.title),
        Resource::AccessRule(rule) => (Named::Rule(rule.name.clone()), &*rule.title),
        Resource::Device(device) => (Named::Device(device.id.clone()), &*device.title),
        Resource::Client(client) => (Named::Client(client.name.clone()), &*client.title),
        Resource::Connection(connection) => (Named::Connection(connection.name.clone()), &*connection.title),
        Resource::Policy(policy) => (Named::Policy(policy.name.clone()), &*policy.title),
        _ => return None,
    })
}

impl<'a> Titles<'a> {
    fn new(state: &'a State, change: &'a Change) -> Self {
        let resources = if let Change::Resources(resources) = change { &resources[..] } else { &[] };
        Self { state, new: resources.iter().filter_map(own_title).collect() }
    }

    /// The title of today wins: a change must not pass the server room off as the cafeteria.
    fn of(&self, named: &Named) -> Titled {
        let state = self.state;
        let known = match named {
            Named::Person(id) => titles::person(state, id),
            Named::Group(name) => titles::group(state, name),
            Named::Role(name) => self.role(name),
            Named::Rule(name) => titles::rule(state, name),
            Named::Device(id) => titles::door(state, id),
            Named::Profile(name) => titled(name, state.profile(name).map(|profile| &*profile.title)),
            Named::Client(name) => titled(name, state.service_client(name).map(|client| &*client.title)),
            Named::Connection(name) => titled(name, state.connection(name).map(|connection| &*connection.title)),
            Named::Policy(name) => titled(name, state.policy(name).map(|policy| &*policy.title)),
            Named::Verb(verb) => titled(verb.as_str(), None),
            Named::Plain(name) => titled(name, None),
        };
        match self.new.get(named).filter(|new| known.title == known.id && !new.is_empty() && **new != known.id) {
            Some(new) => Titled { title: format!("{new} ({})", known.id), ..known },
            None => known,
        }
    }

    /// `Cleaners (7: Ann, Ben, Cem, Dora, Eve, …)`.
    fn with_members(&self, named: &Named, ids: &[&PersonId]) -> Titled {
        let known = self.of(named);
        let first = ids.iter().take(NAMED_MAX).map(|id| titles::person(self.state, id).title);
        let names: Vec<String> = first.chain((ids.len() > NAMED_MAX).then(|| "…".into())).collect();
        let members = if ids.is_empty() { "0".into() } else { format!("{}: {}", ids.len(), names.join(", ")) };
        Titled { title: format!("{} ({members})", known.title), ..known }
    }

    fn role(&self, name: &str) -> Titled {
        let (plain, site) = permission::known_assignment(self.state, name);
        let title = titled(plain, Some(&permission::role(self.state, plain).title)).title;
        let at_site = site.map(|site| format!("{title} ({})", titles::site(self.state, &SiteId::new(site)).title));
        Titled { id: name.into(), title: at_site.unwrap_or(title) }
    }
}

/// The pages have these sentences in each language, as the messages `gain-KIND`.
fn sentence(kind: GainKind, gain: &ChangeGain) -> String {
    let list = |names: &[Titled], total: usize| {
        let named = names.iter().map(|name| &*name.title).collect::<Vec<_>>().join(", ");
        if total > names.len() { format!("{named} and {} more", total - names.len()) } else { named }
    };
    let who = list(&gain.subjects, gain.subjects_total);
    let what = if gain.objects.is_empty() { "none".into() } else { list(&gain.objects, 0) };
    let text = match kind {
        GainKind::Rule => format!("The rule {who} admits more people, or at more doors or times. It applies to: {what}."),
        GainKind::RuleForAll => format!("The rule {who} admits everybody, at more doors or times than before."),
        GainKind::Denial => format!("The denial {who} stops fewer people, or at fewer doors or times."),
        GainKind::Entry => format!("{who} can open more doors."),
        GainKind::Badge => format!("A card, plate or PIN becomes valid for {who}."),
        GainKind::Return => format!("{who} had left and will have access again. Roles: {what}."),
        GainKind::LastDay => format!("{who} keeps access beyond their present last day."),
        GainKind::Roles => format!("New roles for {who}: {what}."),
        GainKind::Address => format!("Requests for approval by {who} go to another address: {what}."),
        GainKind::Certificate => format!("Certificates of {who} that a policy requires are new or last longer: {what}."),
        GainKind::Role => format!("The role {who} allows more, or in more buildings. Permissions: {what}."),
        GainKind::Token => format!("The service token {who} is created or renewed. Permissions: {what}."),
        GainKind::Source => {
            format!("The connection {who} reads people from another place or in another way. It gives cards, and roles: {what}.")
        }
        GainKind::SignOn => format!("People log in through {who}, which can then act as any of them. It gives the roles: {what}."),
        GainKind::Area => format!("The area {who} gets more doors, and so do passes for it."),
        GainKind::NewArea => format!("The area {who} is new, and flows can give passes for it."),
        GainKind::Unguarded => format!("A policy that names {who} no longer guards these doors."),
        GainKind::Passback => format!("The anti-passback rule or the interlock of {who} stops fewer people."),
        GainKind::Owner => format!("Who keeps access to {who} is decided by: {what}."),
        GainKind::Reader => format!("{who} opens a door that it did not open."),
        GainKind::Pin => format!("{who} no longer protects its door with a PIN."),
        GainKind::Demand => format!("{who} demands a PIN or a second person at fewer times."),
        GainKind::Exit => format!("{who} becomes an exit: it opens for every known badge, also in a lockdown."),
        GainKind::CardFormat => format!("{who} reads cards in another way, so other cards can count as yours."),
        GainKind::Codes => format!("Other reports of {who} count as a passage, an exit or an alarm: {what}."),
        GainKind::Wiring => format!("{who} sends or receives other messages, which can open doors."),
        GainKind::DeviceGroup => format!("{who} joins groups that flows and clients can use: {what}."),
        GainKind::Emergency => format!("With this change of {who}, doors may act differently in a fire or a lockdown."),
        GainKind::Unlocking => format!("{who} is unlocked for everybody at more times."),
        GainKind::Client => format!("The client {who} can report cards and exits in the name of devices."),
        GainKind::FlowSettings => format!("The flow {who} gives access, and these of its settings change: {what}."),
        GainKind::VisitKind => format!("The kind of visit “{who}” is new, or its doors, hours or conditions change."),
        GainKind::Starters => format!("Others may start the flow {who}. Named for it: {what}."),
        GainKind::Policy => format!("The policy {who} is added, changed or deleted."),
        GainKind::LifeSafety => format!("The life-safety flow {who} changes, or what starts it. No policy stops such a flow."),
    };
    if gain.doors.is_empty() { text } else { format!("{text} Doors: {}.", list(&gain.doors, gain.doors_total)) }
}
