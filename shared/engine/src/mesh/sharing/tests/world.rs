//! A mesh group and two site groups, each with a gateway that runs the lanes, and the faults that can happen to them.

use crate::State;
use crate::command::{CallsCommand, Command, InitialMember, MemberCommand};
use crate::declare::validation;
use crate::mesh::incarnation::INDEX_GAP;
use crate::mesh::sharing::table::{LANES, Side, Way};
use crate::mesh::sharing::{Groups, Link, Progress, Replica};
use crate::state::incarnation::Incarnation;
use crate::tests::harness::Harness;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use spalla_shared::id::{Actor, GroupId, NodeId, SiteId};
use spalla_shared::resource;
use spalla_shared::time::Timestamp;

pub const SITES: [&str; 2] = ["hq", "plant"];

const RESOURCES: &str = "
{ kind: pool, name: lockers, units: [ { name: a } ] }
---
document: { dsl: '1.0.3', namespace: test, name: note, version: '1.0.0' }
do: [ { note: { set: { from: '${ .from }', number: '${ .number }' } } } ]
---
document: { dsl: '1.0.3', namespace: test, name: note-at-site, version: '1.0.0', metadata: { spalla/scope: site } }
do: [ { note: { set: { from: '${ .from }', number: '${ .number }' } } } ]
---
document: { dsl: '1.0.3', namespace: test, name: lock, version: '1.0.0', metadata: { spalla/scope: site } }
do: [ { lock: { call: access.lockdown, with: { site: '${ .site }' } } } ]
---
document: { dsl: '1.0.3', namespace: test, name: unlock, version: '1.0.0', metadata: { spalla/scope: site } }
do: [ { unlock: { call: access.endLockdown, with: { site: '${ .site }' } } } ]
---
document: { dsl: '1.0.3', namespace: test, name: receive, version: '1.0.0', metadata: { spalla/scope: site } }
do:
  - open: { call: visit.open }
  - stay: { call: visit.wait, with: { for: [ end ] } }
";

impl Replica for &State {
    fn read<T>(&self, query: impl FnOnce(&State) -> T) -> T {
        query(self)
    }

    fn now(&self) -> Timestamp {
        self.clock
    }
}

pub struct World {
    pub random: StdRng,
    pub mesh: Group,
    pub sites: Vec<Site>,
    /// How often a group has lost data.
    pub restores: u64,
    seed: u64,
    check: fn(&Commit),
}

pub struct Group {
    pub harness: Harness,
    /// Earlier states of this incarnation, each with the number of records up to it.
    past: Vec<(State, usize)>,
}

pub struct Site {
    pub id: SiteId,
    pub group: Group,
    /// Of its leader, for each lane.
    progress: [Progress; 2],
    /// The leader's replica of the mesh group, while that is outdated.
    outdated_replica: Option<State>,
}

/// A proposal that a group has committed.
pub struct Commit<'a> {
    pub seed: u64,
    pub way: Way,
    /// The state of the target.
    pub before: &'a State,
    pub after: &'a State,
    pub mesh: &'a State,
    /// The mesh group as the gateway sees it.
    pub replica: &'a State,
    pub site: &'a State,
}

impl World {
    /// `check` is called for each proposal of a gateway that is committed.
    pub fn new(seed: u64, check: fn(&Commit)) -> Self {
        let mut mesh = Group::new(GroupId::mesh());
        let founder =
            |(node, site): (u64, &str)| InitialMember { node: NodeId(node), site: site.into(), address: format!("h{node}:1").into() };
        let gateways = (1..).zip(SITES).map(founder).collect();
        mesh.harness.apply(Command::Member(MemberCommand::AddInitialMembers { gateways })).reply.unwrap();
        start_gateways(&mut mesh.harness);
        let deploy = validation::deploy(&mesh.harness.state, resource::read(RESOURCES).unwrap(), Actor::system()).unwrap();
        mesh.harness.apply(deploy).reply.unwrap();
        let sites = SITES.map(SiteId::new).map(|id| {
            let group = Group::new(GroupId::of_site(&id));
            Site { id, group, progress: Default::default(), outdated_replica: None }
        });
        Self { random: StdRng::seed_from_u64(seed), mesh, sites: sites.into(), restores: 0, seed, check }
    }

    pub fn harnesses(&self) -> impl Iterator<Item = &Harness> {
        std::iter::once(&self.mesh.harness).chain(self.sites.iter().map(|site| &site.group.harness))
    }

    pub fn states(&self) -> impl Iterator<Item = &State> {
        self.harnesses().map(|harness| &harness.state)
    }

    pub fn random_group(&mut self) -> &mut Harness {
        match self.sites.get_mut(self.random.random_range(0..=SITES.len())) {
            Some(site) => &mut site.group.harness,
            None => &mut self.mesh.harness,
        }
    }

    /// Lets a second pass. Then one fault may happen, and some lanes run, with a loss of proposals.
    pub fn disturb(&mut self) {
        self.mesh.advance();
        self.sites.iter_mut().for_each(|site| site.group.advance());
        let site = self.random.random_range(0..SITES.len());
        match self.random.random_range(0..50) {
            0 => self.restore_mesh(),
            1 => self.restore_site(site),
            2..=9 => self.replace_gateway(site),
            10..=24 => self.sites[site].outdated_replica = None,
            _ => {}
        }
        for _ in 0..self.random.random_range(0..3) {
            let site = self.random.random_range(0..SITES.len());
            let lane = self.random.random_range(0..LANES.len());
            let is_reachable = self.random.random_bool(0.8);
            self.run_pass(site, lane, is_reachable, 0.2);
        }
    }

    /// Ends all faults, and runs the lanes until they propose nothing more.
    pub fn settle(&mut self) {
        self.sites.iter_mut().for_each(|site| site.outdated_replica = None);
        for _ in 0..20 {
            let before: Vec<u64> = self.states().map(|state| state.applied).collect();
            for site in 0..SITES.len() {
                (0..LANES.len()).for_each(|lane| self.run_pass(site, lane, true, 0.0));
            }
            if self.states().map(|state| state.applied).eq(before) {
                return;
            }
        }
        panic!("seed {}: the gateways never stop proposing", self.seed);
    }

    /// Another gateway leads the site group. Its replica of the mesh group is older than that of the previous one.
    fn replace_gateway(&mut self, site: usize) {
        let past = &self.mesh.past;
        let (replica, _) = &past[self.random.random_range(past.len().saturating_sub(15)..past.len())];
        self.sites[site].outdated_replica = Some(replica.snapshot());
        self.sites[site].progress = Default::default();
    }

    /// The mesh group continues from an earlier state. Each site group starts a new incarnation.
    fn restore_mesh(&mut self) {
        self.mesh.go_back(&mut self.random);
        let mesh = &mut self.mesh.harness;
        mesh.state.applied += INDEX_GAP;
        mesh.apply(Command::Calls(CallsCommand::Restored)).reply.unwrap();
        let recover = MemberCommand::Recover {
            node: NodeId(1),
            site: "hq".into(),
            address: "h1:1".into(),
            reason: "test".into(),
            by: Actor::system(),
        };
        mesh.apply(Command::Member(recover)).reply.unwrap();
        start_gateways(mesh);
        (0..SITES.len()).for_each(|site| self.restore_site(site));
        self.mesh.advance();
    }

    /// The site group continues from an earlier state, or from an empty one.
    fn restore_site(&mut self, site: usize) {
        self.restores += 1;
        let site = &mut self.sites[site];
        if self.random.random_bool(0.3) {
            let at = site.group.harness.at;
            site.group = Group::new(GroupId::of_site(&site.id));
            site.group.harness.at = at;
        } else {
            site.group.go_back(&mut self.random);
        }
        let incarnation = Incarnation { number: self.restores, node: NodeId(1) };
        let mesh = &mut self.mesh.harness;
        mesh.apply(Command::Member(MemberCommand::StartIncarnation { site: site.id.clone(), incarnation })).reply.unwrap();
        let state = &mut site.group.harness.state;
        state.applied = state.start_incarnation(self.restores, &mesh.state);
        site.progress = Default::default();
        site.outdated_replica = None;
    }

    /// `loss`: the probability that a proposal fails. Half of those are committed all the same.
    fn run_pass(&mut self, site: usize, lane: usize, is_reachable: bool, loss: f64) {
        let Site { id, group, progress, outdated_replica } = &mut self.sites[site];
        let mesh = &mut self.mesh.harness;
        let site = &mut group.harness;
        let progress = &mut progress[lane];
        progress.begin_pass(Link { is_reachable, is_current: is_reachable && outdated_replica.is_none(), lease_ms: 3_600_000 });
        for &transfer in LANES[lane] {
            if !progress.is_due(transfer, &replicas(id, outdated_replica.as_ref().unwrap_or(&mesh.state), &site.state)) {
                continue;
            }
            for _ in 0..transfer.rounds_max() {
                let plan = progress.plan(transfer, &replicas(id, outdated_replica.as_ref().unwrap_or(&mesh.state), &site.state));
                let mut last_index = 0;
                for proposal in plan.proposals {
                    assert!(proposal.parts.is_empty(), "these deploys need no staging");
                    assert!(is_reachable || proposal.to == Side::Site, "an isolated site would wait for the mesh group");
                    let is_lost = self.random.random_bool(loss);
                    if is_lost && self.random.random_bool(0.5) {
                        return;
                    }
                    let target = if proposal.to == Side::Mesh { &mut *mesh } else { &mut *site };
                    let before = target.state.snapshot();
                    let reply = target.apply(proposal.command).reply;
                    assert!(reply.is_ok(), "seed {}, {transfer:?}: {reply:?}", self.seed);
                    let after = if proposal.to == Side::Mesh { &mesh.state } else { &site.state };
                    last_index = after.applied;
                    let replica = outdated_replica.as_ref().unwrap_or(&mesh.state);
                    let way = transfer.way;
                    (self.check)(&Commit { seed: self.seed, way, before: &before, after, mesh: &mesh.state, replica, site: &site.state });
                    if is_lost {
                        return;
                    }
                }
                if let Some(milestone) = plan.milestone {
                    progress.record(milestone, last_index);
                }
                if !plan.has_more {
                    break;
                }
            }
        }
    }
}

fn replicas<'a>(site_id: &SiteId, mesh: &'a State, site: &'a State) -> Groups<&'a State> {
    Groups { site_id: site_id.clone(), mesh, site }
}

/// After a restore, the gateway of the second site has a new id.
fn start_gateways(mesh: &mut Harness) {
    let second = mesh.state.roster.newest_id.0 + 1;
    for (node, site) in [1, second].into_iter().zip(SITES) {
        let boot = mesh.state.applied;
        mesh.apply(Command::NodeUp { node: NodeId(node), site: site.into(), boot, version: "1".into(), api: None }).reply.unwrap();
    }
}

impl Group {
    fn new(id: GroupId) -> Self {
        Self { harness: Harness { check_replica: false, ..Harness::of(State::new(id), &[]) }, past: Vec::new() }
    }

    fn advance(&mut self) {
        self.harness.advance(1_000);
        self.past.push((self.harness.state.snapshot(), self.harness.records.len()));
    }

    fn go_back(&mut self, random: &mut StdRng) {
        let (state, records) = self.past.swap_remove(random.random_range(0..self.past.len()));
        self.harness.state = state;
        self.harness.records.truncate(records);
        self.past.clear();
    }
}
