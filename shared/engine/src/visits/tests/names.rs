//! Names that only sound alike, wherever a name says who a visitor is.

use super::*;
use crate::visits::recognition::visits_for;
use spalla_shared::names::full_names_agree;
use spalla_shared::semantics::VERSION;

const SOUND_ALIKE: [[&str; 2]; 3] = [["李丽", "李力"], ["Michael Novak", "Michal Novak"], ["Lê Hùng", "Lê Hưng"]];
const WRITTEN_ALIKE: [[&str; 2]; 2] = [["陈伟", "陈 伟"], ["Jürgen Weiß", "WEISS, Ju\u{308}rgen"]];

/// For each way in which visitors are compared: whether it takes the second name for the first.
fn taken_for([first, second]: [&str; 2], semantics: u32) -> [bool; 4] {
    let mut groups = groups();
    groups.mesh.state.semantics = semantics;
    groups.site.state.semantics = semantics;
    let now = groups.mesh.at;
    let of_company = |name: &str| {
        let mut booking = booking(name, VisitKind::Invited, now, HOUR);
        booking.visitor.company = Some("Qingshan".into());
        booking
    };
    let invitation = VisitCommand::Invite { id: "first".into(), booking: of_company(first), repeats: Vec::new(), by: Actor::system() };
    apply(&mut groups.mesh, invitation).unwrap();
    groups.relay();
    let is_returning = known_visitor(&groups.mesh.state, &of_company(second).visitor, None).is_some();
    let is_booked = !visits_for(&groups.mesh.state, &of_company(second)).0.is_empty();
    let is_invited = invite(&mut groups.mesh, "second", second).is_err();
    walk_in(&mut groups.site, "typed", second).unwrap();
    [is_returning, is_booked, is_invited, visit(&groups.site, "first").0.arrived_at.is_some()]
}

#[test]
fn a_visitor_is_taken_only_for_one_whose_name_has_the_same_characters() {
    for names in SOUND_ALIKE {
        assert_eq!(taken_for(names, VERSION), [false; 4], "{names:?}");
        assert_eq!(taken_for(names, 3), [true; 4], "an old log replays as it ran: {names:?}");
        assert!(!full_names_agree(names[0], names[1]), "{names:?}");
    }
    for names in WRITTEN_ALIKE {
        assert_eq!(taken_for(names, VERSION), [true; 4], "{names:?}");
    }
}
