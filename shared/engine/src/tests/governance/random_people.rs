//! Random changes of a few people whose ids, names, addresses and cards resemble each other, from every source.

use super::leavers::{FEEDS, FOUR_EYES, approve, declare, request, run_feed};
use super::{company, deploy, pick, read, try_delete};
use crate::state::person_change::{Field, PersonEdit};
use crate::state::provenance::Source;
use crate::tests::harness::{Harness, json};
use crate::{Command, FeedChange, FeedCommand};
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use spalla_shared::connector::FeedRecord;
use spalla_shared::id::Actor;
use spalla_shared::resource::ResourceKind;
use spalla_shared::time::DAY_MS;
use std::collections::BTreeSet;
use std::sync::Arc;

pub(super) const STEPS: usize = 80;
const IDS: [&str; 6] = ["e@x", "k@x", "n@x", "u1", "u2", "u3"];
const NAMES: [&str; 6] = ["Eva Ernst", "Eva Ernst", "Ernst, Eva", "Emil Ernst", "Kai Kaiser", ""];
const ADDRESSES: [&str; 3] = ["e@x", "k@x", "other@x"];
const CARDS: [&str; 4] = ["6", "7", "8", "9"];

/// Its choices do not depend on the state, so equal seeds make the same requests under each version.
pub(super) struct Sequence {
    random: StdRng,
    pub mesh: Harness,
}

impl Sequence {
    pub fn new(seed: u64, semantics: u32) -> Self {
        let mut mesh = company(semantics, &[]);
        deploy(&mut mesh, FEEDS);
        if seed % 4 == 3 {
            deploy(&mut mesh, FOUR_EYES);
        }
        Self { random: StdRng::seed_from_u64(seed), mesh }
    }

    /// Returns what was requested.
    pub fn step(&mut self) -> String {
        let id = pick(&mut self.random, &IDS);
        match self.random.random_range(0..16) {
            0..=2 => {
                let ids = BTreeSet::from([id, pick(&mut self.random, &IDS)]);
                let lines: Vec<String> = ids.into_iter().take(self.random.random_range(1..=2)).map(|id| self.person(id)).collect();
                drop(declare(&mut self.mesh, read(&lines.join("\n")), "user:olga"));
                lines.join(" ")
            }
            3 => {
                let card = pick(&mut self.random, &CARDS);
                let state = pick(&mut self.random, &["active", "suspended", "suspended"]);
                let badge = format!("{{ kind: badge, card: '{card}', holder: '{id}', state: {state} }}");
                drop(declare(&mut self.mesh, read(&badge), "user:olga"));
                badge
            }
            4..=7 => self.edit(id),
            8..=11 => {
                let connection = pick(&mut self.random, &["hrms", "hrms", "directory"]);
                let changes: Vec<FeedChange> =
                    (0..self.random.random_range(1..=3)).flat_map(|_| self.record(connection == "hrms")).collect();
                let text = format!("{connection}: {changes:?}");
                run_feed(&mut self.mesh, connection, self.random.random_bool(0.3), changes);
                text
            }
            12 => {
                let confirmation =
                    FeedCommand::ConfirmDeletions { connection: "hrms".into(), feed: "people".into(), by: Actor::user("olga") };
                self.mesh.apply(Command::Feed(confirmation));
                "confirm".into()
            }
            13 => {
                drop(try_delete(&mut self.mesh, ResourceKind::Person, id, &Actor::system()));
                format!("delete {id}")
            }
            14 => {
                // The ids of changes depend on the indexes of entries, which differ between the versions.
                let changes = self.mesh.state.pending_changes.values().enumerate();
                let first = changes.min_by_key(|(_, pending)| format!("{:?}", pending.change)).map(|(number, _)| number);
                drop(approve(&mut self.mesh, first.unwrap_or_default()));
                "approve".into()
            }
            _ => {
                self.mesh.advance(DAY_MS);
                "a day passes".into()
            }
        }
    }

    fn person(&mut self, id: &str) -> String {
        let [_, name, address, card] = self.row();
        let tomorrow = self.mesh.at.plus(DAY_MS).to_rfc3339();
        let last_day = format!(", valid_until: '{}'", &tomorrow[..10]);
        let rest = pick(&mut self.random, &["", "", ", active: true", ", active: false", &last_day]);
        format!("{{ kind: person, id: '{id}', name: '{name}', contact: {{ email: {address} }}, cards: [ '{card}' ]{rest} }}")
    }

    fn edit(&mut self, id: &str) -> String {
        let [_, name, address, card] = self.row();
        let values = [
            (Field::Name, Some(name).filter(|name| !name.is_empty())),
            (Field::Contact("email".into()), Some(address)),
            (Field::Card(card.into()), pick(&mut self.random, &[Some(card), None])),
        ];
        let is_new = !self.mesh.state.people.contains_key(id);
        let values = values.into_iter().filter(|_| self.random.random_bool(0.3) || is_new);
        let values = values.map(|(field, value)| (field, value.map(Arc::from))).collect();
        let active = pick(&mut self.random, &[None, Some(true), Some(false)]);
        let source = pick(&mut self.random, &[Source::Manual, Source::Scim]);
        let edit = PersonEdit { id: id.into(), is_new, version: Some(self.mesh.state.provenance.version(id)), active, values };
        let text = format!("{source:?}: {edit:?}");
        drop(request(&mut self.mesh, source, edit));
        text
    }

    fn record(&mut self, has_key: bool) -> Vec<FeedChange> {
        let [id, name, address, card] = self.row();
        let key = pick(&mut self.random, &["1", "2", "3", "4"]);
        let id = if has_key && self.random.random_bool(0.1) { "" } else { id };
        let is_employed = self.random.random_bool(0.7);
        let data = json(&format!(r#"{{"name":"{name}","contact":{{"email":"{address}"}},"cards":["{card}"]}}"#));
        let digest = FeedRecord::digest(&data);
        let change = match (has_key, is_employed) {
            (true, _) => FeedChange::Keyed { key: key.into(), id: id.into(), digest, data: is_employed.then_some(data) },
            (false, true) => FeedChange::Changed { id: id.into(), digest, data },
            (false, false) => FeedChange::Deleted { id: id.into() },
        };
        if is_employed { vec![change] } else { vec![change, FeedChange::Leaver { id: id.into(), name: name.into() }] }
    }

    /// An id, a name, an address and a card.
    fn row(&mut self) -> [&'static str; 4] {
        [&IDS[..], &NAMES, &ADDRESSES, &CARDS].map(|choices| pick(&mut self.random, choices))
    }
}
