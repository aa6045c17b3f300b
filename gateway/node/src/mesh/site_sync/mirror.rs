//! Splits what a site group lacks, and what it must delete, into commands that fit into log entries.

use spalla_engine::State;
use spalla_engine::command::SiteCommand;
use spalla_engine::declare::placement::{deleted_resources, missing_resources, site_flows};
use spalla_engine::mesh::mirror_lag::has_same_access;
use spalla_shared::envelope;
use spalla_shared::erasure::Erasure;
use spalla_shared::flow::plan::FlowKey;
use spalla_shared::resource::{Person, Resource, ResourceKind, Variant};
use std::collections::BTreeSet;
use std::sync::Arc;

/// Largest command, bytes: well below the limit of one log entry.
const COMMAND_SIZE_MAX: usize = 256 * 1024;
const COMMAND_LEN_MAX: usize = 200;
/// People in a command that has nothing else. A card that arrives meanwhile waits until they are applied. With fewer, no snapshot
/// would follow an import.
const PEOPLE_LEN_MAX: usize = spalla_consensus::BULK_RECORDS_MIN;
/// Deletions in the last command. Their names fit into a log entry beside its resources.
const LAST_DELETIONS_MAX: usize = 1_000;
/// Erasures in a command, times the people of the site. Each erasure searches the whole state, and cards wait for the command.
const SEARCHED_PEOPLE_MAX: usize = 2_000;

/// The erasures that the site lacks. They must be applied before [`mirror_commands`] compares the states: the deletion of a person would
/// put the id into the log again, and somebody who was declared anew would be missing. `erased`: the pseudonyms that the site has;
/// `people`: the number of its people.
pub fn erasure_commands(mesh: &State, erased: &BTreeSet<Arc<str>>, people: usize) -> Vec<SiteCommand> {
    let missing: Vec<Erasure> = mesh.erasures.values().filter(|known| !erased.contains(&known.pseudonym)).cloned().collect();
    let command = |erasures: &[Erasure]| SiteCommand::Mirror {
        resources: Vec::new(),
        semantics: mesh.semantics,
        flows: None,
        upto: None,
        deleted: Vec::new(),
        erasures: erasures.to_vec(),
    };
    missing.chunks((SEARCHED_PEOPLE_MAX / people.max(1)).clamp(1, COMMAND_LEN_MAX)).map(command).collect()
}

/// The commands in the order in which they must be applied; the last one marks the end. It also has the deletions: between a denial
/// and the one that replaces it, a door must not be without both.
pub fn mirror_commands(mesh: &State, site: &State) -> Vec<SiteCommand> {
    let Some(id) = site.group.site() else { return Vec::new() };
    let mut commands = Vec::new();
    let (mut resources, mut size) = (Vec::new(), 0);
    let mut missing = missing_resources(mesh, site);
    let has_only_people = missing.iter().all(|resource| matches!(resource, Resource::Person(_)));
    if has_only_people {
        // A leaver must not wait for the new telephone numbers of everybody else.
        missing.sort_by_cached_key(|resource| !changes_access(site, resource));
    }
    let len_max = if has_only_people { PEOPLE_LEN_MAX } else { COMMAND_LEN_MAX };
    for resource in missing {
        let len = envelope::encode(&resource).len();
        if !resources.is_empty() && (size + len > COMMAND_SIZE_MAX || resources.len() >= len_max) {
            commands.push(SiteCommand::Mirror {
                resources: std::mem::take(&mut resources),
                semantics: mesh.semantics,
                flows: None,
                upto: None,
                deleted: Vec::new(),
                erasures: Vec::new(),
            });
            size = 0;
        }
        size += len;
        resources.push(resource);
    }
    let declared = site_flows(mesh, &id);
    let present: Vec<(FlowKey, bool)> = site.flows.iter().map(|(key, flow)| (key.clone(), flow.enabled)).collect();
    let mirrored = site.mesh_mirror.as_ref().map_or(0, |mirror| mirror.mirrored_index);
    let flows = (declared != present).then_some(declared);
    let mut earlier = deleted_resources(mesh, site);
    // If they do not all fit, people and their badges go first: without them, no door opens for more.
    earlier.sort_by_key(|resource| (resource.kind != ResourceKind::Person, resource.kind != ResourceKind::Badge));
    let deleted = earlier.split_off(earlier.len().saturating_sub(LAST_DELETIONS_MAX));
    for deleted in earlier.chunks(COMMAND_LEN_MAX) {
        let deleted = deleted.to_vec();
        commands.push(SiteCommand::Mirror {
            resources: Vec::new(),
            semantics: mesh.semantics,
            flows: None,
            upto: None,
            deleted,
            erasures: Vec::new(),
        });
    }
    let upto = Some(mesh.declared_index.max(mirrored));
    commands.push(SiteCommand::Mirror { resources, semantics: mesh.semantics, flows, upto, deleted, erasures: Vec::new() });
    commands
}

/// False only for a new person, and for a new name or new contact data.
pub fn changes_access(site: &State, resource: &Resource) -> bool {
    Person::of(resource).is_none_or(|person| site.people.get(&person.id).is_some_and(|known| !has_same_access(known, person)))
}

/// Whether the commands would change nothing.
pub fn are_no_ops(commands: &[SiteCommand]) -> bool {
    let is_no_op = |command: &SiteCommand| matches!(command, SiteCommand::Mirror { resources, flows: None, deleted, erasures, .. } if resources.is_empty() && deleted.is_empty() && erasures.is_empty());
    commands.iter().all(is_no_op)
}

#[cfg(test)]
mod tests;
