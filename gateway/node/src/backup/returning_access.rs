//! Who gets access back by a restore: what the restored state allows, and the newest backup in the same folder no longer does.
//!
//! It is shown and not applied: a mistake that took access away can be the reason for the restore.

use super::{BackupError, BackupFile};
use spalla_consensus::offline_recovery;
use spalla_engine::State;
use spalla_engine::erasure::erase_before_restore;
use spalla_engine::state::block::BlockTarget;
use spalla_shared::erasure::Erasure;
use spalla_shared::id::GroupId;
use spalla_shared::resource::{BadgeState, Declaration, Resource, ResourceKind};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// What a restore needs to know of the state in a backup.
#[derive(Default)]
pub(super) struct Access {
    /// The connection and the name of each feed of people.
    pub feeds: Vec<(Arc<str>, Arc<str>)>,
    /// The active people by id, each with their name.
    people: BTreeMap<String, String>,
    /// What lets somebody in. Each has the id of its person, or else an empty one, and says what has happened if it is gone.
    allowed: BTreeSet<(String, String)>,
    /// What keeps somebody out.
    barred: BTreeSet<(String, String)>,
}

impl Access {
    /// `erasures`: the people whom the restore erases again. They get nothing back, and must not be named.
    pub async fn read(backup: &BackupFile, erasures: &[Erasure]) -> Result<Self, BackupError> {
        let mut access = Self::read_group(backup, &GroupId::mesh(), erasures.to_vec(), Self::of).await?;
        // A block begins in the group of a building, which may have been cut off.
        for entry in backup.manifest.groups.iter().filter(|entry| entry.group.site().is_some()) {
            access.barred.extend(Self::read_group(backup, &entry.group, erasures.to_vec(), Self::of_blocks).await?.barred);
        }
        Ok(access)
    }

    async fn read_group(backup: &BackupFile, group: &GroupId, erasures: Vec<Erasure>, of: fn(&State) -> Self) -> Result<Self, BackupError> {
        let fail = |error| BackupError::File { path: std::env::temp_dir(), error };
        let folder = tempfile::tempdir().map_err(fail)?;
        let part = folder.path().join("snapshot");
        backup.extract(group.as_str(), &part)?;
        let snapshot = spalla_compat::data::convert_snapshot(std::fs::read(&part).map_err(fail)?);
        let snapshot = snapshot.map_err(|error| BackupError::Refused(format!("{error:#}")))?;
        let read = move |mut state: State| {
            if !erasures.is_empty() {
                erase_before_restore(&mut state, &erasures);
            }
            of(&state)
        };
        Ok(offline_recovery::read_snapshot(group, snapshot.into(), read).await?)
    }

    fn of(state: &State) -> Self {
        let feeds = state.feeds_of_people().filter_map(|(key, _)| key.split_once('/'));
        let mut access =
            Self { feeds: feeds.map(|(connection, feed)| (connection.into(), feed.into())).collect(), ..Self::of_blocks(state) };
        for person in state.all_people().filter(|person| person.is_active()) {
            access.people.insert(person.id.to_string(), person.name.to_string());
            let roles = person.roles.iter().map(|role| format!("has lost the role {role}"));
            let groups = person.groups().map(|group| format!("has left the access group {group}"));
            let department = person.department().map(|department| format!("has left the department {department}"));
            let attributes = person.all_attributes().map(|(name, value)| format!("no longer has {value} as {name}"));
            let department = department.into_iter().chain(attributes);
            let cards = person.cards.iter().map(|card| format!("has lost the card {card}"));
            access.allowed.extend(roles.chain(groups).chain(department).chain(cards).map(|loss| (person.id.to_string(), loss)));
            if state.account_of(&person.id).is_some_and(|account| account.is_blocked) {
                access.barred.insert((person.id.to_string(), "has lost their login".into()));
            }
        }
        for resource in state.declared_of_kind(ResourceKind::Badge) {
            let Resource::Badge(badge) = resource else { continue };
            let ended = (badge.holder.to_string(), format!("has a badge that is no longer valid: {}", badge.resource_name()));
            if badge.state.is_none_or(|state| state == BadgeState::Active) {
                access.allowed.insert(ended);
            } else {
                access.barred.insert(ended);
            }
        }
        access.allowed.extend(state.api_tokens().map(|token| (String::new(), format!("the API token {} has ended", token.name))));
        access
    }

    fn of_blocks(state: &State) -> Self {
        let barred = state.all_blocks().map(|block| match &block.target {
            BlockTarget::Person(person) => (person.to_string(), "is blocked".to_owned()),
            BlockTarget::Medium(medium) => (String::new(), format!("{medium} is blocked")),
        });
        Self { barred: barred.collect(), ..Self::default() }
    }

    /// One sentence for each loss of access that `newer` has, and this one lacks.
    pub fn lost_in(&self, newer: &Self) -> Vec<String> {
        let has_left = |id: &String| self.people.contains_key(id) && !newer.people.contains_key(id);
        let leavers = self.people.keys().filter(|id| has_left(id)).map(|id| (id.clone(), "has left".to_owned()));
        let others = self.allowed.difference(&newer.allowed).chain(newer.barred.difference(&self.barred));
        let losses: BTreeSet<(String, String)> = others.filter(|(id, _)| !has_left(id)).cloned().chain(leavers).collect();
        let describe = |(id, loss): (String, String)| match self.people.get(&id).filter(|name| !name.is_empty()) {
            Some(name) => format!("{name} ({id}) {loss}"),
            None => format!("{id} {loss}").trim_start().to_owned(),
        };
        losses.into_iter().map(describe).collect()
    }
}
