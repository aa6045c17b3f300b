//! What a flow of a building ends opens nothing there at once, and nothing anywhere once the line is back.

use super::*;
use crate::people::badges::changes;
use crate::state::badge::IssuedNumber;

const FLOWS: &str = "---
document: { dsl: '1.0.3', namespace: test, name: end, version: '1.0.0', metadata: { spalla/scope: site } }
do: [ { endBadges: { call: credential.endBadges, with: { person: '${ .person }', state: '${ .state }' } } } ]
---
document: { dsl: '1.0.3', namespace: test, name: revoke, version: '1.0.0', metadata: { spalla/scope: site } }
do: [ { revoke: { call: credential.revoke, with: { credential: '${ .credential }' } } } ]
";
const ANNAS_CARD: &str = "kind: badge, holder: anna@example.com, card: '1001'";

fn run_cut_off(campus: &mut Campus, flow: &str, input: &str) {
    campus.is_connected = false;
    let instance = campus.sites[HQ].start_named(flow, input);
    campus.sites[HQ].completed(&instance);
}

/// Copies the declarations as a gateway does whose replica of the mesh group is `mesh`.
fn mirror(mesh: &State, site: &mut Harness) {
    let resources = missing_resources(mesh, &site.state);
    let upto = Some(mesh.declared_index);
    let command = SiteCommand::Mirror { resources, semantics: DOORS, flows: None, upto, deleted: Vec::new(), erasures: Vec::new() };
    site.apply(Command::Site(command)).reply.unwrap();
}

#[test]
fn no_older_declaration_brings_back_a_badge_that_a_building_has_ended() {
    for state in ["lost", "suspended", "expired"] {
        let denial = format!("badge-{state}");
        let mut campus = Campus::new(FLOWS);
        run_cut_off(&mut campus, "end", &format!(r#"{{"person":"anna@example.com","state":"{state}"}}"#));
        assert_eq!([HQ, PLANT].map(|site| campus.present(site, ANNA)), [&*denial, "granted"]);

        // The declarations arrive before the mesh group has heard of it.
        campus.declare(&format!("{{ {ANNAS_CARD}, state: active }}"));
        assert_eq!(campus.present(HQ, ANNA), denial);
        let outdated = campus.mesh.state.snapshot();
        campus.relay();
        mirror(&outdated, &mut campus.sites[HQ]);
        assert_eq!(campus.present(HQ, ANNA), denial, "the new leader of the site has an outdated replica");

        for site in [HQ, PLANT] {
            mirror(&campus.mesh.state, &mut campus.sites[site]);
            assert_eq!(campus.present(site, ANNA), denial);
        }
        assert!(campus.sites[HQ].state.relay.endings.is_empty());
    }
}

#[test]
fn a_badge_that_a_building_has_suspended_can_be_activated_again() {
    let mut campus = Campus::new(FLOWS);
    run_cut_off(&mut campus, "end", r#"{"person":"anna@example.com","state":"suspended"}"#);
    campus.relay();
    campus.declare(&format!("{{ {ANNAS_CARD}, state: active }}"));
    mirror(&campus.mesh.state, &mut campus.sites[HQ]);
    assert_eq!(campus.present(HQ, ANNA), "granted");
}

#[test]
fn a_building_ends_the_passes_and_cards_that_the_mesh_has_issued() {
    const ISSUED_CARD: &str = r#"{"card":"77","credentialId":"visitor","holder":"visitor","verified":true,"byNumber":true}"#;
    for (flow, input, shown) in [
        ("revoke", r#"{"credential":"visitor"}"#, VISITOR_PASS),
        ("revoke", r#"{"credential":"visitor"}"#, ISSUED_CARD),
        ("end", r#"{"person":"visitor","state":"lost"}"#, ISSUED_CARD),
    ] {
        let mut campus = Campus::new(FLOWS);
        let id = CredentialId::new("visitor");
        changes::set_number(&mut campus.mesh.state, &id, IssuedNumber::Card(BadgeKind::Card.id("77")));
        assert_eq!(campus.present(HQ, shown), "granted");
        run_cut_off(&mut campus, flow, input);
        assert_eq!(campus.present(HQ, shown), "revoked", "{flow} {shown}");
        campus.relay();
        assert!(campus.mesh.state.credentials[&id].revoked_at.is_some(), "{flow}");
    }
}
