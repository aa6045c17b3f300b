//! What gateways ask about visits, the watch list and badge printers.

use crate::state::State;
use crate::state::ended_visits::EndedVisits;
use crate::state::journey::{Awaited, Step, StepKind};
use crate::state::visit::Visit;
use crate::state::watch_list::WatchEntry;
use spalla_shared::id::{CredentialId, InstanceId, SiteId};
use spalla_shared::resource::{KindOfVisit, Printer};
use std::sync::Arc;

impl State {
    pub fn visit(&self, id: &InstanceId) -> Option<&Visit> {
        self.visits.get(id)
    }

    pub fn visit_kind(&self, name: &str) -> Option<&KindOfVisit> {
        self.visit_kinds.get(name).map(AsRef::as_ref)
    }

    pub fn kind_of_visit(&self, visit: &Visit) -> Option<&KindOfVisit> {
        self.visit_kind(visit.journey.as_ref()?.visit_kind.as_deref()?)
    }

    pub fn all_visit_kinds(&self) -> impl Iterator<Item = &KindOfVisit> {
        self.visit_kinds.values().map(AsRef::as_ref)
    }

    pub fn has_visit(&self, id: &InstanceId) -> bool {
        self.visits.contains_key(id)
    }

    /// The stubs of the visits that have left the state.
    pub fn ended_visits(&self) -> &EndedVisits {
        &self.ended_visits
    }

    /// Visits that have ended are included, until they leave the state.
    pub fn visits_by_id(&self) -> impl Iterator<Item = (&InstanceId, &Visit)> {
        self.visits.iter()
    }

    /// The visit that names this credential. Unlike [`Self::visit_of_pass`], it also finds a visit that its flow keeps by itself.
    pub fn find_visit_with_credential(&self, id: &CredentialId) -> Option<(&InstanceId, &Visit)> {
        self.visits.iter().find(|(_, visit)| visit.credential.as_deref() == Some(id.as_str()))
    }

    /// Whether the flow of a visit waits for a step of this kind, and so will act on it.
    pub fn awaits_visit_step(&self, instance: &InstanceId, wanted: StepKind) -> bool {
        let mut awaited = self.visit_waits.get(instance).into_iter().flatten().flat_map(|(_, awaited)| awaited);
        awaited.any(|awaited| matches!(awaited, Awaited::Step { kind, .. } if *kind == wanted))
    }

    /// An entry of the watch list, after its id.
    pub fn watch_entry(&self, id: &str) -> Option<(&Arc<str>, &WatchEntry)> {
        self.watch_list.get_key_value(id)
    }

    pub fn watch_entries(&self) -> impl ExactSizeIterator<Item = (&Arc<str>, &WatchEntry)> {
        self.watch_list.iter()
    }

    pub fn printer(&self, name: &str) -> Option<&Printer> {
        self.printers.get(name)
    }

    pub fn printers_at<'a>(&'a self, site: &SiteId) -> impl Iterator<Item = &'a Printer> {
        self.printers.values().filter(move |printer| *printer.site == *site.as_str())
    }
}

impl Step {
    /// For a step about a message: its code, such as `question`, and its recipient, which is `visitor`, `user:…` or `role:…`.
    pub fn message(&self) -> Option<(&str, &str)> {
        self.subject.as_deref()?.split_once(' ')
    }
}
