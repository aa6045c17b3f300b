//! The copy of the declarations: splits what a site group lacks, and what it must delete, into commands that fit into log entries.

use super::pace::{Pace, changes_access};
use super::plan::{Groups, Milestone, Plan, Proposal, Replica};
use super::table::Side;
use crate::command::SiteCommand;
use crate::core::semantics;
use crate::declare::deploy::RESOURCES_MAX;
use crate::declare::placement::{deleted_among, missing_among, site_flows};
use crate::legacy::Rules;
use crate::{Command, State};
use spalla_shared::envelope;
use spalla_shared::erasure::Erasure;
use spalla_shared::flow::plan::FlowKey;
use spalla_shared::resource::{Resource, ResourceKind};
use spalla_shared::time::Timestamp;

/// Largest command, bytes: well below the limit of one log entry.
const COMMAND_SIZE_MAX: usize = 256 * 1024;
const COMMAND_LEN_MAX: usize = 200;
/// People in a command that has nothing else. A card that arrives meanwhile waits until they are applied. With fewer, no snapshot
/// would follow an import.
pub const PEOPLE_LEN_MAX: usize = 50;
/// Deletions in the last command. Their names fit into a log entry beside its resources.
const LAST_DELETIONS_MAX: usize = 1_000;
/// Erasures in a command, times the people of the site. Each erasure searches the whole state, and cards wait for the command.
const SEARCHED_PEOPLE_MAX: usize = 2_000;
/// How often all kinds are compared without a change. This deletes what was still in use at the site during the last comparison.
const FULL_COMPARISON_INTERVAL_MS: u64 = 60 * 60 * 1000;

/// The declarations of the mesh group at one time. What a site gets of them depends on the semantics version.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Version {
    declared_index: u64,
    semantics: u32,
}

impl Version {
    fn rules(self) -> Rules {
        Rules::of_version(self.semantics)
    }
}

/// Remembers which declarations a gateway has copied, so that they are compared only after a change.
#[derive(Default)]
pub(super) struct Comparison {
    ended_at: Option<Version>,
    /// By the clock of the site group.
    full_comparison_due: Timestamp,
    /// The mesh group when its erasures were copied. A comparison with a later state would take a later erasure for a deletion.
    snapshot: Option<Box<State>>,
}

impl Comparison {
    pub fn is_due(&self, groups: &Groups<impl Replica>) -> bool {
        let version = groups.mesh.read(|mesh| Version { declared_index: mesh.declared_index, semantics: mesh.semantics });
        let is_outdated = self.ended_at != Some(version) || self.full_comparison_due <= groups.site.now();
        // The site group must support all that the mesh group has accepted.
        is_outdated && groups.site.read(|site| semantics::require(site, version.semantics).is_ok())
    }

    pub fn has_ended_once(&self) -> bool {
        self.ended_at.is_some()
    }

    /// Also after a rejection, because the same declarations would be rejected again.
    pub fn end(&mut self, declared_index: u64, semantics: u32) {
        self.ended_at = Some(Version { declared_index, semantics });
    }

    pub fn discard_snapshot(&mut self) {
        self.snapshot = None;
    }

    pub fn plan_erasures(&mut self, groups: &Groups<impl Replica>) -> Plan {
        let mesh = self.snapshot.insert(Box::new(groups.mesh.read(State::snapshot)));
        let commands = groups.site.read(|site| erasure_commands(mesh, site));
        Plan::propose(Side::Site, commands.into_iter().map(Command::Site))
    }

    /// Plans nothing unless the same pass has copied the erasures.
    pub fn plan_declarations(&mut self, groups: &Groups<impl Replica>) -> Plan {
        let Some(mesh) = self.snapshot.take() else { return Plan::default() };
        let site = groups.site.read(State::snapshot);
        let mirrored = site.mesh_mirror.as_ref().map_or(0, |mirror| mirror.mirrored_index);
        // This gateway's replica of the mesh group may be older than that of the previous leader. What it lacks must stay at the site.
        if mesh.applied < mirrored {
            return Plan::default();
        }
        let milestone = Some(Milestone::Declarations { declared_index: mesh.declared_index, semantics: mesh.semantics });
        let commands = mirror_commands(self.select_kinds(&mesh, mirrored, groups.site.now()), &mesh, &site);
        if mesh.declared_index <= mirrored && are_no_ops(&commands) {
            return Plan { milestone, ..Plan::default() };
        }
        let pace = Pace::of(&mesh, &site, &commands);
        Plan { proposals: stage_resources(&mesh, commands), pace, milestone, has_more: false }
    }

    /// The kinds of which the mesh group can have changed a resource after its entry `mirrored`.
    fn select_kinds(&mut self, mesh: &State, mirrored: u64, now: Timestamp) -> &'static [ResourceKind] {
        let has_same_rules = self.ended_at.is_some_and(|version| version.rules() == mesh.rules());
        if !has_same_rules || mirrored < mesh.equipment_index || self.full_comparison_due <= now {
            self.full_comparison_due = now.plus(FULL_COMPARISON_INTERVAL_MS);
            &ResourceKind::ALL
        } else if mirrored < mesh.configured_index {
            &[ResourceKind::Person, ResourceKind::Badge]
        } else {
            &[ResourceKind::Person]
        }
    }
}

/// The erasures that the site lacks. They must be applied before [`mirror_commands`] compares the states: the deletion of a person would
/// put the id into the log again, and somebody who was declared anew would be missing.
fn erasure_commands(mesh: &State, site: &State) -> Vec<SiteCommand> {
    let missing: Vec<Erasure> = mesh.erasures.values().filter(|known| !site.erasures.contains_key(&known.pseudonym)).cloned().collect();
    let command = |erasures: &[Erasure]| SiteCommand::Mirror {
        resources: Vec::new(),
        semantics: mesh.semantics,
        flows: None,
        upto: None,
        deleted: Vec::new(),
        erasures: erasures.to_vec(),
    };
    missing.chunks((SEARCHED_PEOPLE_MAX / site.people.len().max(1)).clamp(1, COMMAND_LEN_MAX)).map(command).collect()
}

/// The commands in the order in which they must be applied; the last one marks the end. It also has the deletions: between a denial
/// and the one that replaces it, a door must not be without both.
fn mirror_commands(kinds: &[ResourceKind], mesh: &State, site: &State) -> Vec<SiteCommand> {
    let Some(id) = site.group.site() else { return Vec::new() };
    let mut commands = Vec::new();
    let (mut resources, mut size) = (Vec::new(), 0);
    let mut missing = missing_among(kinds, mesh, site);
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
    let mut earlier = deleted_among(kinds, mesh, site);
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

/// Whether the commands would change nothing.
fn are_no_ops(commands: &[SiteCommand]) -> bool {
    commands.iter().all(|command| {
        let SiteCommand::Mirror { resources, flows: None, deleted, erasures, .. } = command else { return false };
        resources.is_empty() && deleted.is_empty() && erasures.is_empty()
    })
}

/// Turns the resources of all commands into parts of the last one, so that the flows of the site never see a part of a deploy. The commands
/// stay as they are if only one has resources, if they change only people, if the group cannot stage them, or if there are too many: a new
/// site can need those of several deploys.
fn stage_resources(mesh: &State, mut commands: Vec<SiteCommand>) -> Vec<Proposal> {
    let len = |command: &SiteCommand| if let SiteCommand::Mirror { resources, .. } = command { resources.len() } else { 0 };
    let is_split = commands.iter().filter(|command| len(command) > 0).count() > 1 && !commands.iter().all(changes_only_people);
    let mut parts = Vec::new();
    if is_split && mesh.rules().allows_large_deploys() && commands.iter().map(len).sum::<usize>() <= RESOURCES_MAX {
        commands.retain_mut(|command| match command {
            SiteCommand::Mirror { resources, flows, upto, deleted, erasures, .. } if !resources.is_empty() => {
                parts.push(std::mem::take(resources));
                flows.is_some() || upto.is_some() || !deleted.is_empty() || !erasures.is_empty()
            }
            _ => true,
        });
    }
    let mut proposals: Vec<Proposal> = commands.into_iter().map(|command| Proposal::new(Side::Site, Command::Site(command))).collect();
    if let Some(last) = proposals.last_mut() {
        last.parts = parts;
    }
    proposals
}

/// While the rules stay, each person has either the old access or the new one. So doors need not wait for the end of an import.
fn changes_only_people(command: &SiteCommand) -> bool {
    let SiteCommand::Mirror { resources, flows: None, deleted, .. } = command else { return false };
    resources.iter().all(|resource| matches!(resource, Resource::Person(_))) && deleted.iter().all(|key| key.kind == ResourceKind::Person)
}

#[cfg(test)]
mod tests;
