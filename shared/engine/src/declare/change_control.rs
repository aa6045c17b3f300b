//! Which changes need the approval of other people.
//!
//! ```text
//! change -> its gains -> policies for `change`, by the kind of gain  -> approvals
//!                     -> policies for `grant`, by the doors of gains -> approvals
//! ```
//! The gateway asks here to choose between a direct command and a proposal. `apply` asks again for each direct command, so that a route which
//! forgets to ask is refused.

use super::gains;
use crate::command::{Command, IdentityCommand, SecretCommand};
use crate::core::permission;
use crate::doors::rules::policies;
use crate::people::identity::humans_behind;
use crate::state::gain::{Gain, GainKind, Named};
use crate::state::identity::TokenChange;
use crate::state::pending_change::{Change, RequiredApproval};
use crate::{Rejection, State};
use spalla_shared::id::{Actor, AreaName, DeviceId, RoleName, SiteId};
use spalla_shared::resource::policy::{ChangeKind, PolicyAction, PolicyMode};
use spalla_shared::resource::{Area, Policy, Variant};
use std::collections::{BTreeMap, BTreeSet};

/// Who approves a change for a policy that accepts the approval of anyone.
const DEFAULT_APPROVER: &str = "role:operator";

/// The approvals that policies in the mode `mode` require for the change, whoever proposes it. Empty: it needs none.
pub fn required_approvals(state: &State, change: &Change, mode: PolicyMode) -> Vec<RequiredApproval> {
    if !is_controlled(state, mode) {
        return Vec::new();
    }
    let gains = gains::of(state, change);
    sorted([for_changes(state, mode, &gains), for_doors(state, mode, change, &gains)])
}

/// The approvals that the change needs if `by` proposes it. The daily business of a directory needs none: see [`is_ordinary`].
pub fn approvals_for(state: &State, change: &Change, by: &Actor) -> Vec<RequiredApproval> {
    let mode = PolicyMode::Enforce;
    if !is_controlled(state, mode) || !is_directory(state, by) || !change.has_only_people() {
        return required_approvals(state, change, mode);
    }
    let (gains, humans) = (gains::of(state, change), humans_behind(state, by));
    let connection = by.as_str().strip_prefix("connection:").and_then(|name| state.connections.get(name));
    // Many people get the same role.
    let mut roles: BTreeMap<RoleName, bool> = BTreeMap::new();
    let mut is_ordinary_role = |role: &RoleName| {
        let is_mapped = || connection.is_some_and(|connection| connection.roles.values().flatten().any(|mapped| mapped == role));
        *roles.entry(role.clone()).or_insert_with(|| is_mapped() || gains::is_ordinary_role(state, role))
    };
    let is_own = |gain: &Gain| matches!(&gain.subject, Named::Person(id) if humans.contains(id));
    let is_feed = connection.is_some();
    let others: Vec<Gain> =
        gains.iter().filter(|gain| is_own(gain) || !is_ordinary(gain, is_feed, &mut is_ordinary_role)).cloned().collect();
    // Those who guard doors have approved a connection, but not a token.
    sorted([for_changes(state, mode, &others), if is_feed { Vec::new() } else { for_doors(state, mode, change, &gains) }])
}

/// Whether `by` is a feed, or a service token such as that of an identity provider.
pub(super) fn is_directory(state: &State, by: &Actor) -> bool {
    let token = by.as_str().strip_prefix("token:").and_then(|name| state.identity.token_named(name));
    by.as_str().starts_with("connection:") || token.is_some_and(|(_, token)| state.identity.kind_of(token).owner().is_none())
}

/// What every joiner and mover gets. The approval of the token or the connection covers it.
fn is_ordinary(gain: &Gain, is_feed: bool, is_ordinary_role: &mut dyn FnMut(&RoleName) -> bool) -> bool {
    match gain.kind {
        GainKind::Entry | GainKind::Badge => true,
        GainKind::Address => is_feed,
        GainKind::Roles | GainKind::Return => gain.objects.iter().all(|role| matches!(role, Named::Role(role) if is_ordinary_role(role))),
        _ => false,
    }
}

/// Whether an enforced policy asks for approvals of changes of this kind.
pub fn is_enforced(state: &State, kind: ChangeKind) -> bool {
    policies_for_changes(state, PolicyMode::Enforce).any(|policy| kinds_of(policy).contains(&kind))
}

/// Rejected with `forbidden` if the command makes a change at once that needs approvals. What the gateways declare by themselves needs none:
/// default flows, and the rules of time zones.
pub fn check_direct(state: &State, command: &Command) -> Result<(), Rejection> {
    let applies = |by: &Actor| state.group.site().is_none() && *by != Actor::system() && is_controlled(state, PolicyMode::Enforce);
    // A stale command is rejected as such, and its gateway then decides again.
    let applies_at = |by: &Actor, declared_index: u64| declared_index == state.declared_index && applies(by);
    let (change, by) = match command {
        Command::Deploy { resources, checked, by } | Command::Secret(SecretCommand::Declare { resources, checked, by, .. })
            if applies_at(by, checked.declared_index) =>
        {
            (Change::Resources(resources.clone()), by)
        }
        Command::Delete { resource, checked, by } if applies_at(by, checked.declared_index) => (Change::Deletion(resource.clone()), by),
        Command::GroupMembers { change, checked, by } if applies_at(by, checked.declared_index) => (Change::Members(change.clone()), by),
        Command::Flow { flow, action, by } if applies(by) => (Change::Flow { flow: flow.clone(), action: *action }, by),
        Command::Identity(IdentityCommand::ChangeApiToken { change, by }) if applies(by) => (Change::Token(change.clone()), by),
        Command::Identity(IdentityCommand::AddApiToken { hash, token }) if applies(&token.by) => {
            (Change::Token(TokenChange::Add { hash: hash.clone(), token: token.clone() }), &token.by)
        }
        _ => return Ok(()),
    };
    let Some(RequiredApproval { policy, to, .. }) = approvals_for(state, &change, by).into_iter().next() else { return Ok(()) };
    let message = format!(
        "nothing was changed: somebody could do more afterwards, so this needs an approval by {to} (policy `{policy}`); propose it with \
         `spalla apply`, or on the page Settings"
    );
    Err(Rejection::new("forbidden", message))
}

/// Rejected with `forbidden` for the token file of a gateway: whoever reads it could propose a change with it, and approve it as a person.
pub fn check_proposer(by: &Actor) -> Result<(), Rejection> {
    if !by.as_str().starts_with("local:") {
        return Ok(());
    }
    let message = "this change needs the approval of another person: log in with `spalla login` first, so that it is clear who proposes it; \
                   in an emergency, use `spalla apply --override REASON`";
    Err(Rejection::new("forbidden", message))
}

fn is_controlled(state: &State, mode: PolicyMode) -> bool {
    policies_for_changes(state, mode).chain(policies::for_rules(state, mode)).any(|policy| policy.require.approval.is_some())
}

fn policies_for_changes(state: &State, mode: PolicyMode) -> impl Iterator<Item = &Policy> {
    policies::in_mode(state, mode).filter(|policy| policy.applies_to.actions.contains(&PolicyAction::Change))
}

fn kinds_of(policy: &Policy) -> &[ChangeKind] {
    match &policy.applies_to.changes[..] {
        [] => &[ChangeKind::LifeSafety, ChangeKind::Policies, ChangeKind::Permissions],
        named => named,
    }
}

fn for_changes(state: &State, mode: PolicyMode, gains: &[Gain]) -> Vec<RequiredApproval> {
    let covers = |policy: &&Policy| kinds_of(policy).iter().any(|kind| gains.iter().any(|gain| gain.kind.is_covered_by(*kind)));
    policies_for_changes(state, mode).filter(covers).filter_map(approval_of).collect()
}

/// The filters `holders` and `when` are not considered: a rule also applies to the people of tomorrow.
fn for_doors(state: &State, mode: PolicyMode, change: &Change, gains: &[Gain]) -> Vec<RequiredApproval> {
    let asking = || policies::for_rules(state, mode).filter(|policy| policy.require.approval.is_some());
    if asking().next().is_none() {
        return Vec::new();
    }
    let of_rules = gains::doors_of_rules(state, change, gains);
    let unchecked = gains.iter().filter(|gain| !matches!(gain.kind, GainKind::NewArea | GainKind::FlowSettings));
    let doors = of_rules.values().chain(unchecked.map(|gain| &gain.doors)).flatten();
    let mut areas: BTreeMap<&DeviceId, Vec<&AreaName>> = doors.map(|door| (door, Vec::new())).collect();
    // The areas of today count too: the same change could take the door out of the protected one.
    let declared = if let Change::Resources(resources) = change { &resources[..] } else { &[] };
    for area in state.areas.values().chain(declared.iter().filter_map(Area::of)) {
        for door in &area.doors {
            areas.get_mut(door).into_iter().for_each(|names| names.push(&area.name));
        }
    }
    let mut approvals = Vec::new();
    for policy in asking() {
        let guarded = areas.iter().filter(|(door, areas)| policies::selects(&policy.applies_to, door, areas.iter().copied()));
        let sites: BTreeSet<SiteId> = guarded.map(|(door, _)| door.site()).collect();
        approvals
            .extend(approval_of(policy).filter(|_| !sites.is_empty()).into_iter().flat_map(|approval| at_sites(state, approval, &sites)));
    }
    approvals
}

/// A change belongs to no building, so those who have the role only where its doors are must be asked as `guard@hq`. One person who has it
/// everywhere can answer for several buildings at once.
fn at_sites(state: &State, approval: RequiredApproval, sites: &BTreeSet<SiteId>) -> Vec<RequiredApproval> {
    let to = approval.to.clone();
    let Some(role) = to.strip_prefix("role:").filter(|_| state.rules().has_roles_for_sites()) else { return vec![approval] };
    let holders = state.people.values().filter(|person| person.is_active() && person.roles.iter().any(|own| own.starts_with(role)));
    let (everywhere, others): (Vec<_>, Vec<_>) = holders.partition(|person| permission::holds(state, person, role, None));
    let has_local = others.iter().any(|person| sites.iter().any(|site| permission::holds(state, person, role, Some(site))));
    if !has_local || sites.len() > 1 && !everywhere.is_empty() {
        return vec![approval];
    }
    sites.iter().map(|site| RequiredApproval { to: format!("{to}@{site}").into(), ..approval.clone() }).collect()
}

fn approval_of(policy: &Policy) -> Option<RequiredApproval> {
    let approval = policy.require.approval.as_ref()?;
    // A work item has one addressee.
    let to = approval.by.first().cloned().unwrap_or_else(|| DEFAULT_APPROVER.into());
    Some(RequiredApproval { policy: policy.name.clone(), to, people: approval.people })
}

fn sorted(approvals: [Vec<RequiredApproval>; 2]) -> Vec<RequiredApproval> {
    approvals.into_iter().flatten().collect::<BTreeSet<_>>().into_iter().collect()
}
