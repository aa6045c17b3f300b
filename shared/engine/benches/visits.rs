//! What the visits that the mesh group keeps cost a company with 1,000 a day: `cargo bench -p spalla-engine --bench visits`.
//!
//! Memory is requested bytes, without the allocator's overhead. Asserts no time, because results depend on the machine.

// Benchmarks read the clock.
#![allow(clippy::disallowed_methods)]

#[path = "group/mod.rs"]
mod group;

use group::{Group, START};
use peak_alloc::PeakAlloc;
use spalla_engine::state::journey::{Journey, Step, StepKind};
use spalla_engine::state::visit::name_key;
use spalla_engine::state::visit::{Visit, VisitState, Visitor};
use spalla_engine::visits::recognition::known_visitor;
use spalla_engine::{Command, State};
use spalla_shared::envelope;
use spalla_shared::erasure::Erasure;
use spalla_shared::id::{Actor, InstanceId};
use spalla_shared::semantics::VERSION;
use spalla_shared::time::Timestamp;
use std::time::Instant;

#[global_allocator]
static ALLOCATOR: PeakAlloc = PeakAlloc;

const VISITS: u64 = 90_000;

fn id(number: u64) -> String {
    format!("{:016x}", number.wrapping_mul(0x9e37_79b9_7f4a_7c15))
}

fn ended_visit(number: u64) -> Visit {
    let (at, host, instance) = (Timestamp(START), format!("person-{}@example.com", number % 20_000), id(VISITS + number));
    let (flow, desk, door) = (Actor::new(format!("flow:{instance}")), Actor::user("rita"), Actor::device(&"hq/entrance".into()));
    let step =
        |kind: StepKind, by: &Actor, subject: Option<&str>| Step { subject: subject.map(Into::into), ..Step::new(kind, at, by.clone()) };
    let steps = vec![
        step(StepKind::Invited, &Actor::user(&host), None),
        step(StepKind::Arrived, &desk, Some("staff")),
        step(StepKind::Admitted, &flow, None),
        step(StepKind::PassIssued, &flow, Some("building")),
        step(StepKind::DoorDenied, &door, Some("hq/entrance")),
        step(StepKind::Left, &door, Some("hq/entrance")),
        step(StepKind::CheckedOut, &desk, None),
    ];
    let (name, email) = (format!("Guest {number}"), format!("guest-{number}@example.org"));
    let (visitor_id, instance) = (format!("visitor-{}", id(number)).into(), Some(InstanceId::new(instance)));
    Visit {
        state: VisitState::Gone,
        site: Some("hq".into()),
        host: Some(host.into()),
        credential: Some(id(2 * VISITS + number).into()),
        journey: Some(Box::new(Journey { visitor_id, instance, name_key: name_key(&name).into(), steps, ..Journey::default() })),
        visitor: Visitor { name: name.into(), email: Some(email.into()), ..Visitor::default() },
        ..Visit::new(at)
    }
}

fn measure<T>(name: &str, work: impl FnOnce() -> T) -> T {
    let (begun, before) = (Instant::now(), ALLOCATOR.current_usage());
    let result = work();
    println!("{name:<24} {:>6} ms {:>5} MiB more", begun.elapsed().as_millis(), ALLOCATOR.current_usage().saturating_sub(before) >> 20);
    result
}

fn main() {
    let mut group = Group::new(&[]);
    group.state.semantics = VERSION;
    (0..VISITS).for_each(|number| group.state.visits.insert(InstanceId::new(id(number)), ended_visit(number)));
    let snapshot = measure("encode the state", || envelope::encode(&group.state).into_boxed_slice());
    group.state = measure("decode and index it", || {
        let mut state: State = envelope::decode(&snapshot).expect("a state");
        state.rebuild_plans(VERSION).expect("a supported state");
        state
    });
    let visitor = ended_visit(7).visitor;
    measure("recognise 1,000 visitors", || assert!((0..1_000).all(|_| known_visitor(&group.state, &visitor, None).is_some())));
    for number in 0..3 {
        drop(measure("copy it", || group.state.snapshot()));
        let host = format!("person-{number}@example.com");
        let mut erasure = Erasure::new(format!("erased-{number}"), id(number), Timestamp(START), &host, ["Vera Vogel", "1000001"]);
        erasure.add_id(&host);
        measure("erase a host", || group.apply(Command::Erase { erasure, by: Actor::system() }));
        assert!(group.state.visits.values().all(|visit| visit.host.as_deref() != Some(&host)));
    }
}
