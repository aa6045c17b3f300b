//! Who is deleted at the end of the retention period for leavers.

use super::leavers::{FEEDS, FOUR_EYES, declare, request, run_feed};
use super::{company, deploy, read, try_delete};
use crate::FeedChange;
use crate::people::leaver_expiry::is_expired;
use crate::state::person_change::{Field, PersonEdit};
use crate::state::provenance::Source;
use crate::tests::harness::Harness;
use spalla_shared::id::Actor;
use spalla_shared::resource::ResourceKind;
use spalla_shared::semantics::VERSION;
use spalla_shared::time::DAY_MS;

pub(super) fn mesh() -> Harness {
    let mut mesh = company(VERSION, &[]);
    mesh.check_replica = true;
    deploy(&mut mesh, &format!("{}\n{{ kind: organisation, leavers_kept_days: 30 }}", FEEDS.trim()));
    mesh
}

pub(super) fn dismiss(mesh: &mut Harness, source: Source, id: &str) {
    request(mesh, source, PersonEdit::deactivation(id)).unwrap();
}

/// After so many days, in which all buildings have confirmed all dismissals.
fn expired(mesh: &Harness, days: u64) -> String {
    let mut state = mesh.state.snapshot();
    state.revocations.unconfirmed.clear();
    let ids = state.people.keys().filter(|id| is_expired(&state, id, mesh.at.plus(days * DAY_MS)));
    ids.cloned().collect::<Vec<_>>().join(" ")
}

#[test]
fn the_period_begins_with_the_first_deactivation_since_the_last_return() {
    let mut mesh = mesh();
    for id in ["gina", "gus", "hana"] {
        dismiss(&mut mesh, Source::Manual, id);
    }
    mesh.at = mesh.at.plus(10 * DAY_MS);
    for id in ["gus", "hana"] {
        let version = Some(mesh.state.provenance.version(id));
        request(&mut mesh, Source::Manual, PersonEdit { active: Some(true), version, ..PersonEdit::of(id) }).unwrap();
    }
    run_feed(&mut mesh, "hrms", false, ["gina", "gus"].map(|id| FeedChange::Deleted { id: id.into() }).into());
    assert_eq!([19, 20, 29, 30, 3_000].map(|days| expired(&mesh, days)), ["", "gina", "gina", "gina gus", "gina gus"]);
    for settings in ["{ kind: organisation, leavers_kept_days: 0 }", "{ kind: organisation, title: Acme }"] {
        deploy(&mut mesh, settings);
        assert_eq!(expired(&mesh, 3_000), "", "{settings}");
    }
}

#[test]
fn a_leaver_whom_a_list_declares_again_is_kept_for_another_period() {
    let (mut mesh, row) = (mesh(), "{ kind: person, id: hana, active: false }");
    deploy(&mut mesh, row);
    mesh.at = mesh.at.plus(30 * DAY_MS);
    deploy(&mut mesh, row);
    assert_eq!(expired(&mesh, 0), "hana");
    try_delete(&mut mesh, ResourceKind::Person, "hana", &Actor::system()).unwrap();
    deploy(&mut mesh, row);
    assert_eq!([0, 29, 30].map(|days| expired(&mesh, days)), ["", "", "hana"]);
}

#[test]
fn a_leaver_stays_while_a_deletion_would_lose_something() {
    let mut mesh = mesh();
    deploy(&mut mesh, "{ kind: access-rule, name: ban, deny: true, people: [ gina ], areas: [ plant ] }");
    deploy(&mut mesh, "{ kind: access-rule, name: own, people: [ sven ], areas: [ plant ] }");
    let from_provider = PersonEdit { values: vec![(Field::Name, Some("Gus Provided".into()))], ..PersonEdit::of("gus") };
    request(&mut mesh, Source::Scim, from_provider).unwrap();
    for id in ["gina", "gus", "sven"] {
        dismiss(&mut mesh, Source::Manual, id);
    }
    deploy(&mut mesh, &format!("{FOUR_EYES}\n{{ kind: person, id: hana, roles: [ host ], active: false }}"));
    declare(&mut mesh, read("{ kind: person, id: hana, roles: [ host ], active: true }"), "user:olga").unwrap();
    assert_eq!((expired(&mesh, 30).as_str(), mesh.state.pending_changes.len()), ("sven", 1));
    assert!(!is_expired(&mesh.state, &"sven".into(), mesh.at.plus(30 * DAY_MS)), "no building has confirmed it");
    dismiss(&mut mesh, Source::Scim, "gus");
    assert_eq!(expired(&mesh, 30), "gus sven");
}
