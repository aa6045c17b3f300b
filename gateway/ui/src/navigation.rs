//! The sections of the web interface and their pages. The frame draws the menu and the tabs of a section from this table.
//!
//! A role is offered the pages that it works in. That grants nothing and forbids nothing: the API decides what an address shows.

use crate::emergencies::emergency_list::list;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use spalla_shared::verb::Verb::{
    self, Approve, Audit, Connections, Devices, Export, Flows, Invite, Lockdown, Mesh, Muster, Open, Passes, People, Start, View, Watchlist,
};

/// An entry of the menu. It leads to the first of its pages that the reader is offered.
pub struct Section {
    /// The key of its words.
    pub title: &'static str,
    pub symbol: &'static str,
    pub pages: &'static [Page],
}

/// A tab of a section. It is also the current one on the pages below its address.
pub struct Page {
    pub address: &'static str,
    /// The key of its words.
    pub title: &'static str,
    /// Further paths that belong to it.
    also: &'static [&'static str],
    is_for: fn(&Reader<'_>) -> bool,
}

pub const SECTIONS: &[Section] = &[
    Section {
        title: "nav-home",
        symbol: "building-2",
        pages: &[Page {
            address: "/buildings",
            title: "nav-home",
            also: &[],
            is_for: |reader| reader.works_with(&[Mesh, Devices, Open, People, Connections]) || reader.only_watches(),
        }],
    },
    Section {
        title: "nav-visits",
        symbol: "users",
        pages: &[Page {
            address: "/visits",
            title: "nav-visits",
            also: &["/scan", "/spare-cards", "/id-check"],
            is_for: |reader| {
                // Authors start flows to try them out.
                let receives = reader.works_with(&[Start]) && !reader.may(Flows);
                receives || reader.may(Invite) || reader.works_with(&[Passes, Export]) || reader.only_watches()
            },
        }],
    },
    Section {
        title: "nav-security",
        symbol: "shield-check",
        pages: &[
            Page {
                address: "/doors",
                title: "doors-title",
                also: &["/alarms", "/floors", "/emergency"],
                is_for: |reader| reader.works_with(&[Open, Lockdown, Devices]) || reader.only_watches(),
            },
            Page {
                address: "/muster",
                title: "nav-muster",
                also: &[],
                is_for: |reader| reader.works_with(&[Muster, Open, Lockdown, Passes, Audit]) || reader.only_watches(),
            },
            Page { address: "/blocks", title: "blocks-title", also: &["/watch-list"], is_for: |reader| reader.works_with(&[Lockdown]) },
            Page {
                address: "/watch-list",
                title: "watch-title",
                also: &[],
                is_for: |reader| reader.may(Watchlist) && !reader.works_with(&[Lockdown]),
            },
        ],
    },
    Section {
        title: "nav-inbox",
        symbol: "inbox",
        pages: &[
            Page { address: "/my-work", title: "work-title", also: &[], is_for: |reader| reader.may(Approve) },
            Page { address: "/my-work?all=yes", title: "work-all", also: &[], is_for: |reader| reader.works_with(&[Approve]) },
            Page { address: "/requests", title: "nav-requests", also: &[], is_for: |reader| reader.may(Approve) && !reader.is_remote() },
            Page { address: "/duty", title: "duty-title", also: &[], is_for: |reader| reader.works_with(&[Approve]) },
        ],
    },
    Section {
        title: "nav-registers",
        symbol: "layout-grid",
        pages: &[
            Page { address: "/registers", title: "nav-overview", also: &["/entries"], is_for: |reader| reader.0["has_registers"] == true },
            Page { address: "/flows", title: "nav-flows", also: &[], is_for: |reader| reader.may(Flows) },
            Page { address: "/pools", title: "nav-pools", also: &[], is_for: |reader| reader.0["has_pools"] == true },
            Page { address: "/monitors", title: "resources-monitors", also: &[], is_for: |reader| reader.works_with(&[Devices, Export]) },
        ],
    },
    Section {
        title: "nav-people",
        symbol: "key-round",
        pages: &[
            Page { address: "/people", title: "nav-people", also: &["/erasure"], is_for: |reader| reader.may(People) },
            Page { address: "/access", title: "access-tab-rules", also: &[], is_for: sees_access },
            Page { address: "/access/groups", title: "access-tab-groups", also: &["/access/new-group"], is_for: sees_access },
            Page { address: "/access/schedules", title: "access-tab-schedules", also: &["/access/new-schedule"], is_for: sees_access },
            Page { address: "/access/holidays", title: "access-tab-holidays", also: &["/access/new-calendar"], is_for: sees_access },
        ],
    },
    Section {
        title: "nav-audit",
        symbol: "history",
        pages: &[
            Page { address: "/audit", title: "nav-audit", also: &["/audit/passages"], is_for: |reader| reader.may(Audit) },
            Page {
                address: "/audit/passages",
                title: "nav-audit",
                also: &[],
                is_for: |reader| reader.works_with(&[Open]) && !reader.may(Audit),
            },
            Page { address: "/reports", title: "nav-reports", also: &[], is_for: |reader| reader.may(Audit) && !reader.is_remote() },
        ],
    },
    Section {
        title: "nav-administration",
        symbol: "settings",
        pages: &[
            Page {
                address: "/devices",
                title: "nav-devices",
                also: &["/doors/new", "/doors/import"],
                is_for: |reader| reader.may(Devices),
            },
            Page { address: "/connections", title: "nav-connections", also: &[], is_for: |reader| reader.may(Connections) },
            Page {
                address: "/settings",
                title: "nav-settings",
                also: &["/setup"],
                is_for: |reader| reader.may(People) || reader.works_with(&[Devices, Flows, Mesh]),
            },
        ],
    },
];

fn sees_access(reader: &Reader<'_>) -> bool {
    reader.works_with(&[People, Audit])
}

impl Section {
    /// `me`: the answer of `/api/v1/whoami`.
    pub fn offered_to(&self, me: &Value) -> Vec<&'static Page> {
        self.pages.iter().filter(|page| (page.is_for)(&Reader(me))).collect()
    }
}

/// What the frame draws.
#[derive(Default, Serialize)]
pub struct Navigation {
    entries: Vec<Link>,
    /// The pages of the current section, if the reader has several.
    tabs: Vec<Link>,
    /// The pages of all sections, for the search.
    pages: Vec<Link>,
}

#[derive(Serialize)]
struct Link {
    address: String,
    title: String,
    symbol: String,
    is_current: bool,
}

impl Navigation {
    /// `address`: path and query of the page that is shown.
    pub fn new(me: &Value, address: &str) -> Self {
        if let Ok(entries) = Vec::<(String, String, String, bool)>::deserialize(&me["navigation"]) {
            return Self::of_control_plane(entries, address);
        }
        let pages = SECTIONS.iter().flat_map(|section| section.pages);
        // Of two pages with the same claim, the one that is offered.
        let best = pages.filter_map(|page| Some((page.claim(address)?, (page.is_for)(&Reader(me)), page.address))).max();
        let is_current = |page: &Page| best.is_some_and(|(_, _, current)| current == page.address);
        let mut navigation = Self::default();
        for section in SECTIONS {
            let offered = section.offered_to(me);
            let Some(first) = offered.first() else { continue };
            let link = |page: &Page, title: &str, is_current: bool| Link {
                address: page.address.into(),
                title: title.into(),
                symbol: section.symbol.into(),
                is_current,
            };
            let is_open = section.pages.iter().any(is_current);
            navigation.entries.push(link(first, section.title, is_open));
            let links = || offered.iter().map(|page| link(page, page.title, is_current(page)));
            navigation.pages.extend(links());
            if is_open && offered.len() > 1 {
                navigation.tabs = links().collect();
            }
        }
        navigation
    }

    /// A control plane brings its own entries: address, symbol, title, and whether it is offered. They have no tabs.
    fn of_control_plane(entries: Vec<(String, String, String, bool)>, shown: &str) -> Self {
        let shown = if is_below(shown, "/lockdowns") { "/fleet" } else { shown };
        let offered = entries.into_iter().filter(|(_, _, _, is_offered)| *is_offered);
        let entries = offered.map(|(address, symbol, title, _)| Link { is_current: is_below(shown, &address), address, title, symbol });
        Self { entries: entries.collect(), ..Self::default() }
    }
}

impl Page {
    /// The length of the longest of its addresses that `shown` is below: `/access/groups` has a better claim than `/access`.
    fn claim(&self, shown: &str) -> Option<usize> {
        let own = std::iter::once(self.address).chain(self.also.iter().copied());
        own.filter(|own| is_below(shown, own)).map(str::len).max()
    }
}

/// Whether `shown` has the path of `own` or one below it, and the parameter of `own` if that has one.
fn is_below(shown: &str, own: &str) -> bool {
    let (path, query) = shown.split_once('?').unwrap_or((shown, ""));
    let (own_path, parameter) = own.split_once('?').unwrap_or((own, ""));
    let has_path = path.strip_prefix(own_path).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'));
    has_path && (parameter.is_empty() || query.split('&').any(|given| given == parameter))
}

/// The answer of `/api/v1/whoami`.
struct Reader<'a>(&'a Value);

impl Reader<'_> {
    fn may(&self, verb: Verb) -> bool {
        list(self.0, "permissions").iter().any(|given| given.as_str() == Some(verb.as_str()))
    }

    /// They see the buildings, and have one of these permissions.
    fn works_with(&self, verbs: &[Verb]) -> bool {
        self.may(View) && verbs.iter().any(|verb| self.may(*verb))
    }

    /// A display, or a control centre that is allowed only a part of its work here.
    fn only_watches(&self) -> bool {
        self.may(View) && (list(self.0, "permissions").len() == 1 || self.is_remote())
    }

    /// They have come through a control plane.
    fn is_remote(&self) -> bool {
        !self.0["control_plane"].is_null()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn current(links: &[Link]) -> Vec<&str> {
        links.iter().filter(|link| link.is_current).map(|link| link.address.as_str()).collect()
    }

    #[test]
    fn a_page_belongs_to_the_tab_with_the_closest_address() {
        let me = json!({ "permissions": Verb::ALL, "has_registers": true });
        for (shown, entry, tab) in [
            ("/alarms/7?site=hq", "/doors", "/doors"),
            ("/doors/new", "/devices", "/devices"),
            ("/access/groups/night", "/people", "/access/groups"),
            ("/my-work?after=7&all=yes", "/my-work", "/my-work?all=yes"),
            ("/my-work/7", "/my-work", "/my-work"),
            ("/watch-list", "/doors", "/blocks"),
            ("/entries/7", "/registers", "/registers"),
        ] {
            let navigation = Navigation::new(&me, shown);
            assert_eq!((current(&navigation.entries), current(&navigation.tabs)), (vec![entry], vec![tab]), "{shown}");
        }
        assert!(current(&Navigation::new(&me, "/doorstep").entries).is_empty());
    }

    #[test]
    fn each_entry_and_tab_has_words() {
        let titles = SECTIONS.iter().flat_map(|section| section.pages.iter().map(|page| page.title).chain([section.title]));
        for title in titles {
            assert_ne!(crate::words::translations::text("en", title, &[]), title);
        }
    }
}
