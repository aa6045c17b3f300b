//! The routes as a table. A row names the facts that differ from an event that nothing needs, at a device of the gateway's own site.

use super::WithoutMesh::{Refuse, SiteSubstitutes};
use super::*;

const ROUTES: &[(&str, Route)] = &[
    ("", Route::Nowhere),
    // Flows.
    ("mesh-flow", Route::Mesh(Refuse)),
    ("site-flow", Route::Site),
    ("mesh-flow site-flow", Route::SideBySide),
    ("mesh-flow site-flow new-device", Route::SideBySide),
    ("mesh-flow site-flow no-forwarding", Route::Both(SiteSubstitutes)),
    ("mesh-flow site-flow no-forwarding new-device", Route::Both(Refuse)),
    // Cards and passes.
    ("card", Route::SiteDecides),
    ("card new-device", Route::SiteDecides),
    ("card other-site", Route::Mesh(Refuse)),
    ("card door-elsewhere", Route::Mesh(SiteSubstitutes)),
    ("card door-elsewhere site-flow", Route::Both(SiteSubstitutes)),
    ("card door-elsewhere own-credential", Route::SiteDecides),
    ("card old-site", Route::Mesh(SiteSubstitutes)),
    ("own-credential", Route::Nowhere),
    // Contacts of interlocks.
    ("mesh-interlock", Route::SiteDecides),
    ("site-interlock", Route::SiteDecides),
    ("contradiction", Route::SiteDecides),
    ("contradiction door-elsewhere", Route::Mesh(SiteSubstitutes)),
    // Exit buttons and alarms.
    ("watched", Route::Site),
    ("watched mesh-flow", Route::SiteDecides),
    ("watched mesh-flow door-elsewhere", Route::SideBySide),
    ("watched alarm", Route::SideBySide),
    ("site-flow alarm", Route::SideBySide),
    ("site-flow alarm door-elsewhere", Route::SideBySide),
    ("alarm", Route::Mesh(SiteSubstitutes)),
    ("alarm new-device", Route::Mesh(Refuse)),
    ("alarm other-site", Route::Mesh(Refuse)),
    // A new gateway, whose replica of the site group is empty.
    ("empty-site can-defer", Route::Later),
    ("empty-site can-defer card", Route::Later),
    ("empty-site can-defer alarm", Route::MeshNowAndSiteLater),
    ("empty-site has-leader", Route::Site),
    ("empty-site has-leader alarm", Route::Both(Refuse)),
    ("empty-site has-leader card", Route::Mesh(Refuse)),
    ("empty-site no-leader", Route::Nowhere),
    ("empty-site no-leader alarm", Route::Mesh(Refuse)),
];

fn facts(words: &str) -> Facts {
    let has = |word: &str| words.split(' ').any(|given| given == word);
    let concerns_door = has("card") || has("mesh-interlock");
    let doors_need_it = concerns_door || has("alarm");
    let mesh = MeshView {
        concerns_door,
        doors_need_it,
        is_needed: doors_need_it || has("mesh-flow"),
        leaves_door_to_site: !has("door-elsewhere"),
    };
    let site = SiteView {
        knows_device: !has("new-device") && !has("empty-site"),
        decides_doors: !has("old-site") && !has("empty-site"),
        can_forward: !has("no-forwarding") && !has("old-site") && !has("empty-site"),
        concerns_door: has("card") || has("site-interlock"),
        contradicts_interlock: has("contradiction"),
        is_watched: has("watched"),
        is_needed: has("watched") || has("site-flow"),
        has_issued_credential: has("own-credential"),
    };
    let loading = Loading { can_defer: has("can-defer"), site_has_leader: has("has-leader") };
    Facts {
        is_alarm: has("alarm"),
        is_access: has("card"),
        mesh,
        site: (!has("other-site")).then_some(site),
        loading: has("empty-site").then_some(loading),
    }
}

#[test]
fn each_event_takes_its_route() {
    for (words, expected) in ROUTES {
        assert_eq!(route(&facts(words)), *expected, "{words}");
    }
}
