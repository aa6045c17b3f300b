//! The flows of a building use its own pools without the mesh group, and share the others with all buildings.

use super::harness::Harness;
use crate::command::{Command, SiteCommand};
use crate::declare::placement::missing_resources;
use crate::declare::validation;
use crate::mesh::relay_tests::GroupPair;
use spalla_shared::id::{Actor, InstanceId};
use spalla_shared::resource;
use spalla_shared::semantics::VERSION;

const OWN: &str = "{ kind: pool, name: own, site: hq, units: [ { name: a } ] }";
const SHARED: &str = "{ kind: pool, name: shared, units: [ { name: a } ] }";
const HOLD: &str = "
do:
  - get: { call: resource.allocate, timeout: { after: { minutes: 1 } }, with: { pool: '${ .pool }' } }
  - hold: { listen: { to: { one: { with: { type: done } } } }, output: { as: $input } }
  - give: { if: $workflow.input.releases == true, call: resource.release, with: { pool: '${ .pool }' } }
  - stay: { if: $workflow.input.releases == true, wait: { days: 1 } }
";

fn groups() -> GroupPair {
    let flow = |name: &str, scope: &str| {
        format!(
            "document: {{ dsl: '1.0.3', namespace: test, name: {name}, version: '1.0.0', metadata: {{ spalla/scope: {scope} }} }}{HOLD}"
        )
    };
    let mut pair = GroupPair::new(&[flow("here", "site"), flow("anywhere", "mesh")]);
    declare(&mut pair, &format!("{OWN}\n---\n{SHARED}")).unwrap();
    pair
}

pub(super) fn declare(pair: &mut GroupPair, text: &str) -> Result<(), crate::Rejection> {
    pair.mesh.apply(validation::deploy(&pair.mesh.state, resource::read(text).unwrap(), Actor::system())?).reply?;
    let resources = missing_resources(&pair.mesh.state, &pair.site.state);
    let mirror = SiteCommand::Mirror { resources, semantics: VERSION, flows: None, upto: None, deleted: Vec::new(), erasures: Vec::new() };
    pair.site.apply(Command::Site(mirror)).reply.map(drop)
}

fn holders(group: &Harness, pool: &str) -> Vec<InstanceId> {
    group.state.pools[pool].leases.values().map(|lease| InstanceId::new(&lease.holder)).collect()
}

#[test]
fn only_its_building_leases_the_units_of_a_pool_with_a_site() {
    let mut pair = groups();
    let here = pair.site.start_named("here", r#"{"pool":"own"}"#);
    assert_eq!(holders(&pair.site, "own"), [here]);
    let anywhere = pair.mesh.start_named("anywhere", r#"{"pool":"own"}"#);
    assert!(holders(&pair.mesh, "own").is_empty() && pair.mesh.instance(&anywhere).incident.is_some());

    assert!(declare(&mut pair, &OWN.replace("hq", "plant")).unwrap_err().message.contains("belongs to `hq`"));
    declare(&mut pair, &OWN.replace("name: a", "name: b")).expect("a lease at the site does not stop its declarations");
    pair.mesh.start_named("anywhere", r#"{"pool":"shared"}"#);
    assert!(declare(&mut pair, &SHARED.replace("units", "site: hq, units")).unwrap_err().message.contains("are leased"));
}

#[test]
fn a_unit_of_a_shared_pool_has_one_holder_in_all_groups_and_comes_back() {
    for releases in [false, true] {
        let mut pair = groups();
        let first = pair.mesh.start_named("anywhere", r#"{"pool":"shared"}"#);
        let second = pair.site.start_named("here", &format!(r#"{{"pool":"shared","releases":{releases}}}"#));
        pair.relay();
        assert_eq!(holders(&pair.mesh, "shared"), [first]);
        pair.mesh.event("1", "done", "{}");
        pair.relay();
        assert_eq!(holders(&pair.mesh, "shared"), std::slice::from_ref(&second));
        pair.site.event("2", "done", "{}");
        pair.relay();
        assert!(holders(&pair.mesh, "shared").is_empty());
        assert_eq!(pair.site.ended(&second).is_none(), releases);
    }
}

#[test]
fn a_request_that_has_timed_out_while_the_building_was_cut_off_keeps_no_unit() {
    let mut pair = groups();
    let waiting = pair.site.start_named("here", r#"{"pool":"shared"}"#);
    pair.advance(120_000);
    pair.relay();
    assert!(holders(&pair.mesh, "shared").is_empty() && pair.mesh.state.pools["shared"].queue.is_empty());
    assert!(pair.site.instance(&waiting).incident.is_some());
}
