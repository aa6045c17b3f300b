//! An operator has suspended the flow of a visit.

use super::*;
use crate::command::OperatorAction;

const DOOR: &str =
    concat!(include_str!("../../../../../config/profiles/turnstile.yaml"), "\n---\n{ kind: device, id: hq/door, profile: turnstile }");
/// Gives the pass again after each change.
const KEEPS_THE_PASS: &str = "
document: { dsl: '1.0.3', namespace: test, name: receive, version: '1.0.0', metadata: { spalla/scope: site } }
do:
  - open: { call: visit.open }
  - admit: { call: visit.record, with: { step: admitted } }
  - pass: { call: visit.pass, with: { entrance: [ hq/door ] } }
  - stay: { call: visit.wait, with: { for: [ change ], revision: '${ .revision }' }, then: pass }
";

#[test]
fn a_suspended_visit_still_obeys_the_watch_list() {
    let correct = |visitor: Visitor| VisitAction::Correct { visitor, host: Some("anna".into()) };
    let vera = Visitor { name: "Vera".into(), ..Visitor::default() };
    for (action, opens) in [
        (VisitAction::ScreenAgain, false),
        (correct(Visitor { name: "Mia".into(), ..vera.clone() }), false),
        (correct(Visitor { company: Some("Acme".into()), ..vera.clone() }), true),
    ] {
        let mut site = GroupPair::new(&[KEEPS_THE_PASS.into()]).site;
        site.apply(crate::declare::validation::deploy(&site.state, read(DOOR).unwrap(), Actor::system()).unwrap()).reply.unwrap();
        walk_in(&mut site, "v", "Vera").unwrap();
        let instance = visit(&site, "v").1.instance.clone().unwrap();
        assert_eq!(site.state.grants.len(), 1);
        site.operate(&instance, OperatorAction::Suspend).reply.unwrap();
        act(&mut site, "v", action.clone()).unwrap();
        assert_eq!((site.state.grants.len(), site.state.work_items.len()), (usize::from(opens), usize::from(!opens)), "{action:?}");
        site.operate(&instance, OperatorAction::Resume).reply.unwrap();
        assert_eq!(site.state.grants.len(), 1, "{action:?}");
    }
}
