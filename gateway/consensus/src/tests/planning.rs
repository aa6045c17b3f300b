//! Changes of people get their plans at whichever gateway proposes them.

use super::cluster::{Cluster, within};
use crate::{Engine, Tuning};
use spalla_engine::Command;
use spalla_engine::state::person_change::{Field, PeopleChange, PersonEdit};
use spalla_engine::state::provenance::{Source, has_left};
use spalla_shared::id::{Actor, NodeId};
use spalla_shared::semantics::VERSION;

fn change(edit: PersonEdit) -> Command {
    Command::People { change: Box::new(PeopleChange { source: Source::Manual, edits: vec![edit] }), reason: "".into(), by: Actor::system() }
}

fn arrival(id: &str, address: &str) -> PersonEdit {
    let values = vec![(Field::Name, Some("Eva Ernst".into())), (Field::Contact("email".into()), Some(address.into()))];
    PersonEdit { is_new: true, values, ..PersonEdit::of(id) }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn plans_of_all_gateways_get_through_and_leavers_are_reviewed() {
    const EACH: usize = 10;
    let cluster = Cluster::start_with(3, Tuning::default(), Engine::new(VERSION)).await;
    let follower = cluster.other(cluster.leader().await);
    let node = NodeId(1);
    let up = Command::NodeUp { node, site: "hq".into(), boot: 1, version: "1".into(), api: None };
    for command in [up, Command::ReportSemantics { node, semantics: VERSION }, Command::EnableSemantics { version: VERSION }] {
        let receipt = cluster.propose(follower, command).await;
        receipt.reply.unwrap();
        cluster.agree(receipt.index).await;
    }

    let cluster = &cluster;
    let arrivals = (1..=3).map(|at| async move {
        for number in 0..EACH {
            let reply = cluster.propose(at, change(arrival(&format!("p{at}-{number}"), &format!("{number}@x")))).await.reply;
            // An attempt with an unknown outcome may have created the person.
            assert!(reply.as_ref().err().is_none_or(|rejection| &*rejection.code == "conflict"), "{reply:?}");
        }
    });
    futures::future::join_all(arrivals).await;

    // Each address has three entries of one human. The last day of the second human is over, which no plan covers.
    let expired = PersonEdit { values: vec![(Field::LastDay, Some("2001-01-01".into()))], ..PersonEdit::of("p1-1") };
    cluster.propose(follower, change(PersonEdit::deactivation("p1-0"))).await.reply.unwrap();
    let group = cluster.group(follower);
    cluster.propose(follower, change(expired)).await.reply.unwrap();
    let have_left = || ["p2-0", "p3-0", "p2-1", "p3-1"].iter().all(|id| has_left(&group.state().read(), id));
    let mut applied = group.applied();
    within(async {
        while !have_left() {
            applied.changed().await.unwrap();
        }
    })
    .await;
    let state = group.state().read();
    assert_eq!(state.people.values().filter(|person| person.is_active()).count(), 3 * (EACH - 2));
}
