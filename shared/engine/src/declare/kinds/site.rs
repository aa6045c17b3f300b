//! Sites: buildings with their time zones.

use super::{AfterDeploy, Deployable, Export, Index, Kind, Mirror, Permission, Placement, Stage, check_declared, replace};
use crate::core::context::ApplyContext;
use crate::core::permission::Place;
use crate::declare::flow_text::any_text;
use crate::flows::schedule;
use crate::state::State;
use crate::state::visit::VisitState;
use spalla_shared::flow::plan::Plan;
use spalla_shared::id::{Actor, SiteId};
use spalla_shared::resource::{Device, HolidayCalendar, Resource, ResourceKey, ResourceKind, Site};
use spalla_shared::semantics::{BASELINE, STORED_FILES};
use spalla_shared::time::Timestamp;
use spalla_shared::topic::is_level;
use spalla_shared::value::Value;
use spalla_shared::verb::Verb;
use spalla_shared::{suggest, time_zone};
use std::borrow::Cow;
use std::collections::BTreeSet;
use std::sync::Arc;

/// Gateways of release 0.1.0 refuse to declare a site with more floors again.
const RELEASED_FLOORS_MAX: usize = 6;

impl Deployable for Site {
    fn stage(&self) -> Stage {
        Stage::Definitions
    }

    fn permissions_to_declare(&self, state: &State) -> Vec<Permission> {
        let verbs = [Verb::Devices].into_iter().chain(changes_calendar(self, state).then_some(Verb::People));
        verbs.map(|verb| Permission::Verb(verb, Place::Site(SiteId::new(&self.name)))).collect()
    }

    fn check_alone(&self) -> Result<u32, String> {
        if !is_level(&self.name) {
            return Err("a site needs a name without `/`, `+`, `#` and `$`, of at most 128 bytes".into());
        }
        time_zone::resolve(&self.time_zone, Timestamp::default()).map_err(|unknown| unknown.to_string())?;
        let is_tall = self.floors.as_ref().is_some_and(|floors| floors.len() > RELEASED_FLOORS_MAX);
        Ok(if is_tall || self.files().next().is_some() { STORED_FILES } else { BASELINE })
    }

    fn check(&self, after: &AfterDeploy) -> Result<(), String> {
        self.calendar().into_iter().try_for_each(|name| check_declared::<HolidayCalendar>(after, "holiday_calendar", name))?;
        let mut places = self.floors.iter().flatten().flat_map(|floor| floor.places.keys().map(move |device| (floor, device)));
        let unknown = places.find(|(_, device)| device.site().as_str() != &*self.name || after.get::<Device>(device.as_str()).is_none());
        unknown.map_or(Ok(()), |(floor, device)| {
            Err(format!("the floor `{}` has a place for `{device}`, which is not a declared device of this site", floor.title))
        })
    }

    /// Adds the rules of the time zone: replicas never use a time zone database.
    fn complete(&self, now: Timestamp) -> Result<Option<Resource>, String> {
        let rules = time_zone::resolve(&self.time_zone, now).map_err(|unknown| unknown.to_string())?;
        Ok(Some(Resource::Site(Self { rules: Arc::new(rules), ..self.clone() })))
    }

    fn declare(&self, context: &mut ApplyContext, _: &Actor) -> bool {
        // Plans and addresses that people entered are not in the file that declares the site.
        let floors = self.floors.clone().or_else(|| context.state.sites.get(&self.name)?.floors.clone());
        let address = self.address.clone().or_else(|| context.state.sites.get(&self.name)?.address.clone());
        let holiday_calendar = self.holiday_calendar.clone().or_else(|| context.state.sites.get(&self.name)?.holiday_calendar.clone());
        let changed = replace(&mut context.state.sites, &self.name, Arc::new(Self { address, floors, holiday_calendar, ..self.clone() }));
        if changed {
            schedule::remove_cron_timers(context.state, context.now);
        }
        changed
    }

    fn audit_detail(&self) -> Value {
        let calendar = self.holiday_calendar.clone().map(|name| ("holiday_calendar", Value::String(name)));
        Value::object([("time_zone", Value::String(self.time_zone.clone()))].into_iter().chain(calendar))
    }

    fn named_sites(&self) -> Vec<Arc<str>> {
        vec![self.name.clone()]
    }
}

impl Kind for Site {
    /// Flows can ask for the time at another site.
    const PLACEMENT: Placement<Self> = Placement::AllSites;
    const IS_IN_FLOW_TESTS: bool = true;
    const EXPORT: Export = Export { internal_keys: &["rules"], kept_keys: &["address", "floors", "holiday_calendar"], ..Export::PLAIN };

    fn all(state: &State) -> impl Iterator<Item = &Self> {
        state.sites.values().map(AsRef::as_ref)
    }

    fn find<'a>(state: &'a State, name: &str) -> Option<&'a Self> {
        state.sites.get(name).map(AsRef::as_ref)
    }

    fn permission_to_read(name: &str) -> Option<(Verb, Place)> {
        Some((Verb::View, Place::Site(SiteId::new(name))))
    }

    fn is_shown_to_reviewers(_: &str) -> bool {
        true
    }

    /// Without the floor plans, which only pages need.
    fn copy_for_site(&self, mirror: &Mirror) -> Cow<'_, Self> {
        // A site that was deleted and declared again has no address, but a declaration without one would keep that of the copy.
        let had_address = mirror.site.sites.get(&self.name).is_some_and(|known| known.address.is_some());
        let had_calendar = mirror.site.sites.get(&self.name).is_some_and(|known| known.holiday_calendar.is_some());
        let holiday_calendar = self.holiday_calendar.clone().or_else(|| had_calendar.then(|| "".into()));
        let address = self.address.clone().or_else(|| had_address.then(|| "".into()));
        Cow::Owned(Self { floors: None, address, holiday_calendar, ..self.clone() })
    }

    /// A device with a place on a floor can be deleted; it loses the place.
    fn references_to(&self, target: &ResourceKey) -> Vec<String> {
        let follows_it = target.kind == ResourceKind::HolidayCalendar && self.calendar() == Some(&*target.name);
        Vec::from_iter(
            follows_it.then(|| format!("site {} follows it; give the site another `holiday_calendar`, or an empty one", self.name)),
        )
    }

    fn is_named_by_flow(&self, document: &Value, _: Option<&Plan>) -> bool {
        any_text(document, &|key, text| matches!(key, "spalla/time-zone" | "spalla/sites") && *text == *self.name)
    }

    fn other_users(&self, state: &State) -> Vec<String> {
        let is_here = |site: &SiteId| *site.as_str() == *self.name;
        let members = state.roster.members.iter().filter(|(_, member)| is_here(&member.site)).map(|(node, _)| *node);
        let running = state.nodes.iter().filter(|(_, node)| is_here(&node.site)).map(|(node, _)| *node);
        let gateways: BTreeSet<_> = members.chain(running).collect();
        let gateways = gateways.into_iter().map(|node| format!("gateway {node} is there; remove it from the mesh first"));
        let visits = state.open_journeys().filter(|(_, visit, _)| visit.site.as_ref().is_some_and(is_here));
        let booked = visits.filter(|(_, visit, _)| visit.state == VisitState::Expected).count();
        gateways.chain((booked > 0).then(|| format!("visits are booked there ({booked}); cancel them first"))).collect()
    }

    fn remove(context: &mut ApplyContext, name: &Arc<str>, _: &Actor) -> bool {
        let was_declared = context.state.sites.remove(name).is_some();
        schedule::remove_cron_timers(context.state, context.now);
        was_declared
    }
}

/// The calendar decides on which days access rules open its doors.
fn changes_calendar(site: &Site, state: &State) -> bool {
    site.holiday_calendar.is_some() && site.calendar() != Site::find(state, &site.name).and_then(Site::calendar)
}

/// Checks that the value of `key` is a declared site, or one with a gateway.
pub(super) fn check_exists(after: &AfterDeploy, key: &str, site: &str) -> Result<(), String> {
    let KnownSites(sites) = &*after.index::<KnownSites>();
    if sites.contains(site) {
        return Ok(());
    }
    let hint = suggest::hint(site, sites.iter().map(AsRef::as_ref));
    let hint = hint.unwrap_or_else(|| "use the site of a gateway, as in `spalla mesh status`".into());
    Err(format!("`{key}` names `{site}`, which does not exist; {hint}"))
}

struct KnownSites(BTreeSet<Arc<str>>);

impl Index for KnownSites {
    fn build(after: &AfterDeploy) -> Self {
        let with_gateway = after.state.nodes.values().map(|node| node.site.as_str().into());
        Self(after.all::<Site>().map(|site| site.name.clone()).chain(with_gateway).collect())
    }
}
