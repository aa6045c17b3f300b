//! Who sees and changes which visit. Reception has all visits of its buildings, a host only their own.

use crate::api::App;
use crate::auth::Principal;
use crate::visits::Register;
use spalla_api::ApiError;
use spalla_engine::State;
use spalla_engine::core::permission::{Place, Sites};
use spalla_engine::state::visit::Visit;
use spalla_shared::id::{InstanceId, PersonId, SiteId};
use spalla_shared::verb::Verb;
use std::sync::Arc;

#[derive(Clone)]
pub struct Rights {
    person: Option<PersonId>,
    /// For the teams of the person.
    mesh: Option<Arc<State>>,
    view: Sites,
    start: Sites,
    invite: Sites,
    watch_list: Sites,
}

impl App {
    pub(in crate::api) fn visits(&self) -> Register {
        Register::new(self.group.clone(), self.local_groups(), &self.config.site)
    }
}

impl Rights {
    pub fn of(app: &App, principal: &Principal) -> Self {
        let state = app.group.state().read();
        let [view, start, invite, watch_list] =
            [Verb::View, Verb::Start, Verb::Invite, Verb::Watchlist].map(|verb| principal.sites(&state, verb));
        Self { person: principal.person().cloned(), mesh: Some(state), view, start, invite, watch_list }
    }

    /// Of somebody who only answers a question about a visit.
    pub fn none() -> Self {
        Self { person: None, mesh: None, view: Sites::none(), start: Sites::none(), invite: Sites::none(), watch_list: Sites::none() }
    }

    /// Sees the visits of other buildings no longer.
    pub fn limited_to(self, sites: Sites) -> Self {
        Self { view: self.view.and(sites.clone()), invite: self.invite.and(sites), ..self }
    }

    pub fn person(&self) -> Option<&PersonId> {
        self.person.as_ref()
    }

    pub fn is_host(&self, visit: &Visit) -> bool {
        let Some((person, mesh)) = self.person.as_ref().zip(self.mesh.as_ref()) else { return false };
        visit.host.as_ref() == Some(person) || visit.team().is_some_and(|team| mesh.is_recipient(person, team, visit.site.as_ref()))
    }

    fn hosts(&self, visit: &Visit) -> bool {
        self.is_host(visit) && self.invite.contains(visit.site.as_ref())
    }

    pub fn sees(&self, visit: &Visit) -> bool {
        self.is_staff(visit) || self.hosts(visit)
    }

    /// Sees the visit whoever its host is.
    pub fn is_staff(&self, visit: &Visit) -> bool {
        self.is_staff_at(visit.site.as_ref())
    }

    pub fn is_staff_at(&self, site: Option<&SiteId>) -> bool {
        self.view.contains(site)
    }

    /// Also sees how the visitor can be reached.
    pub fn changes(&self, visit: &Visit) -> bool {
        self.receives(visit) || self.hosts(visit)
    }

    /// Checks the visitor in, and their documents.
    pub fn receives(&self, visit: &Visit) -> bool {
        self.is_staff(visit) && self.start.contains(visit.site.as_ref())
    }

    pub fn sees_screening(&self, visit: &Visit) -> bool {
        self.watch_list.contains(visit.site.as_ref())
    }
}

/// The visit, if the caller sees it.
pub fn visible(app: &App, rights: &Rights, id: &InstanceId) -> Result<Visit, ApiError> {
    let found = app.visits().find(id).filter(|visit| rights.sees(visit));
    found.ok_or_else(|| not_found(id))
}

pub fn not_found(id: &InstanceId) -> ApiError {
    ApiError::not_found(format!("visit `{id}` does not exist, or it is no longer kept"))
}

/// The visit, if `may` holds for the caller.
pub fn permitted(app: &App, principal: &Principal, id: &InstanceId, may: fn(&Rights, &Visit) -> bool) -> Result<Visit, ApiError> {
    let rights = Rights::of(app, principal);
    let visit = visible(app, &rights, id)?;
    if !may(&rights, &visit) {
        for verb in [Verb::Start, Verb::View] {
            principal.require(app, verb, &place(&visit))?;
        }
    }
    Ok(visit)
}

pub fn place(visit: &Visit) -> Place {
    visit.site.clone().map_or(Place::Everywhere, Place::Site)
}
