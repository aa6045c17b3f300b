//! What a gateway leaves out or puts off, and that it makes up for it.

use super::world::World;
use crate::core::context::ApplyContext;
use crate::core::relay::enqueue;
use crate::declare::validation;
use crate::state::relay::RelayPayload;
use spalla_shared::event::Event;
use spalla_shared::id::{Actor, GroupId};
use spalla_shared::resource;
use spalla_shared::value::Value;

fn declare(world: &mut World, text: &str) {
    let mesh = &mut world.mesh.harness;
    mesh.apply(validation::deploy(&mesh.state, resource::read(text).unwrap(), Actor::system()).unwrap()).reply.unwrap();
    world.settle();
}

fn wait_at_first_site(world: &mut World, millis: u64) {
    let site = &mut world.sites[0].group.harness;
    site.at = site.at.max(site.state.clock).plus(millis);
    site.state.clock = site.at;
    world.settle();
}

#[test]
fn after_a_change_of_people_only_they_are_compared_and_everything_within_an_hour() {
    let mut world = World::new(0, |_| ());
    declare(&mut world, "{ kind: access-group, name: staff }");
    // Only a comparison of all kinds finds this loss.
    let lost = std::mem::take(&mut world.sites[0].group.harness.state.access_rules);
    assert!(!lost.is_empty());
    declare(&mut world, "{ kind: person, id: anna }");
    declare(&mut world, "{ kind: badge, holder: anna, card: '4711' }");
    let site = &world.sites[0].group.harness.state;
    assert_eq!((site.people.len(), site.badges.declared.len(), site.access_rules.is_empty()), (1, 1, true));
    wait_at_first_site(&mut world, 3_600_000);
    assert!(!world.sites[0].group.harness.state.access_rules.is_empty());
}

#[test]
fn groups_with_many_people_compare_only_those_who_differ() {
    let mut world = World::new(0, |_| ());
    world.settle();
    let people: Vec<String> = (0..200).map(|number| format!("{{ kind: person, id: one-of-many-{number} }}")).collect();
    declare(&mut world, &people.join("\n---\n"));
    let mut mesh = world.mesh.harness.state.people.clone();
    let site = &world.sites[0].group.harness.state.people;
    mesh.remove("one-of-many-7");
    mesh.change_all(|person| &*person.id == "one-of-many-150", |person| person.name = "Anna".into());
    assert_eq!(mesh.unshared_with(site).map(|person| &*person.id).collect::<Vec<_>>(), ["one-of-many-150"]);
    assert_eq!(site.unshared_with(&mesh).map(|person| &*person.id).collect::<Vec<_>>(), ["one-of-many-150", "one-of-many-7"]);
}

#[test]
fn events_of_a_site_are_delivered_at_once_and_acknowledged_together() {
    let mut world = World::new(0, |_| ());
    world.settle();
    let before = world.sites[0].group.harness.state.applied;
    for number in 0..3 {
        let site = &mut world.sites[0].group.harness;
        let event = Event {
            id: number.to_string().into(),
            source: "/test".into(),
            kind: "test.done".into(),
            subject: None,
            time: site.at,
            data: Value::Null,
            extensions: Default::default(),
        };
        let now = site.state.clock;
        assert!(enqueue(&mut ApplyContext::new(&mut site.state, before, now), &GroupId::mesh(), RelayPayload::FlowEvent { event }));
        world.settle();
        let site = &world.sites[0].group.harness.state;
        assert_eq!(world.mesh.harness.state.relay.received[&site.group], site.relay.outboxes[&GroupId::mesh()].newest_seq);
        assert_eq!(site.applied, before);
    }
    wait_at_first_site(&mut world, 2_000);
    let site = &world.sites[0].group.harness.state;
    assert_eq!((site.applied, site.relay_backlog().pending), (before + 1, 0));
}
