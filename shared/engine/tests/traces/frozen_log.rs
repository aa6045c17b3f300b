//! Encoded log entries that a release wrote, and the text of their results.
//!
//! A replay uses only what a gateway uses for its own log: the decoder, `apply` and snapshots. The text is frozen with the entries, so the
//! format of [`FrozenLog`] and of its results never changes.

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use spalla_engine::record::RecordBody;
use spalla_engine::{ApplyOutput, Entry, State, apply};
use spalla_shared::envelope;
use spalla_shared::id::GroupId;
use spalla_shared::semantics::VERSION;
use spalla_shared::unicode::Letter;
use std::collections::BTreeMap;
use std::fmt::Write;
use std::path::Path;

#[derive(Serialize, Deserialize)]
pub struct FrozenLog {
    /// The groups before the first entry.
    pub snapshots: Vec<State>,
    /// The entries that all cases begin with.
    pub setup: Vec<(GroupId, Entry)>,
    pub cases: Vec<Case>,
}

#[derive(Serialize, Deserialize)]
pub struct Case {
    pub title: String,
    pub entries: Vec<(GroupId, Entry)>,
}

pub type Groups = BTreeMap<GroupId, State>;

impl FrozenLog {
    pub fn read(file: &Path) -> Self {
        envelope::decode(&std::fs::read(file).unwrap()).unwrap_or_else(|error| panic!("{}: {error}", file.display()))
    }

    pub fn entries(&self) -> impl Iterator<Item = &Entry> {
        self.setup.iter().chain(self.cases.iter().flat_map(|case| &case.entries)).map(|(_, entry)| entry)
    }

    /// The groups before the first entry.
    pub fn groups(&self) -> Groups {
        self.snapshots.iter().map(|state| (state.group.clone(), restored(state))).collect()
    }

    /// Applies all entries and returns their results. The first case continues from snapshots after half of its entries.
    pub fn replay(&self) -> String {
        let mut text = String::new();
        let mut initial = self.groups();
        apply_all(&mut initial, &self.setup, &mut text);
        for (number, case) in self.cases.iter().enumerate() {
            writeln!(text, "# {}", case.title).unwrap();
            let mut groups = initial.clone();
            let (first, second) = case.entries.split_at(case.entries.len() / 2);
            apply_all(&mut groups, first, &mut text);
            if number == 0 {
                for state in groups.values_mut() {
                    writeln!(text, "{} has the digest {}", state.group, state.digest()).unwrap();
                    *state = restored(state);
                }
            }
            apply_all(&mut groups, second, &mut text);
            for (group, state) in &groups {
                writeln!(text, "{group} ends under semantics {} with the digest {}", state.semantics, state.digest()).unwrap();
            }
        }
        text
    }
}

fn restored(state: &State) -> State {
    let mut state = State::from_bytes(&state.to_bytes()).unwrap();
    state.rebuild_plans(VERSION).unwrap();
    state
}

fn apply_all(groups: &mut Groups, entries: &[(GroupId, Entry)], text: &mut String) {
    for (group, entry) in entries {
        let state = groups.get_mut(group).expect("a group with a snapshot");
        let applied = apply(state, entry);
        print(group, entry, &applied, text);
    }
}

/// Prints the reply, the effects and the records for people; the hash also covers their other fields, and the traces of tasks.
fn print(group: &GroupId, entry: &Entry, applied: &ApplyOutput, text: &mut String) {
    let command = format!("{:?}", entry.command);
    let name = command.split(|letter: char| !letter.is_letter_or_digit()).next().unwrap_or_default();
    writeln!(text, "{group} {} {name} {}", entry.index, json(&applied.reply)).unwrap();
    for record in &applied.records {
        let line = match &record.body {
            RecordBody::Audit(link) if &*link.action == "resource.deployed" => continue,
            RecordBody::Audit(link) => format!("audit {} {} {}", link.action, link.subject, link.data),
            RecordBody::InstanceEnded { instance, status, output, .. } => format!("ended {instance} {} {output}", json(status)),
            RecordBody::Task(task) if ["faulted", "incident"].contains(&&*task.event) => {
                format!("{} {} {}", task.event, task.name, task.data)
            }
            _ => continue,
        };
        writeln!(text, "  {line}").unwrap();
    }
    for effect in &applied.effects {
        writeln!(text, "  effect {}", json(&effect.request)).unwrap();
    }
    if !applied.records.is_empty() || !applied.effects.is_empty() {
        let hash = Sha256::digest(json(&(&applied.records, &applied.effects)));
        writeln!(text, "  hash of {} records and {} effects {}", applied.records.len(), applied.effects.len(), hex::encode(&hash[..8]))
            .unwrap();
    }
}

fn json(value: &impl Serialize) -> String {
    serde_json::to_string(value).unwrap()
}
