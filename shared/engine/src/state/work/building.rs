//! The building to which an instance or a work item belongs. Permissions and roles are checked against it.

use super::work_item::WorkItem;
use crate::state::State;
use spalla_shared::health::Problem;
use spalla_shared::id::{InstanceId, SiteId, WorkItemId};

impl State {
    /// The site of this group, of the visit that the instance handles, `$site`, the only site of its flow, that of the instance that
    /// waits for it, or the only one within its reach. `None`: it belongs to the whole mesh.
    pub fn building_of_instance(&self, id: &InstanceId) -> Option<SiteId> {
        let own = |id: &InstanceId| {
            let of_visit = || self.visit_of_instance(id)?.1.site.clone();
            let of_flow = || match self.plans.get(&self.instances.get(id)?.flow)?.sites.as_slice() {
                [only] => Some(SiteId::new(only)),
                _ => None,
            };
            of_visit().or_else(|| self.instances.get(id)?.site.clone()).or_else(of_flow)
        };
        let mut with_parents = std::iter::successors(Some(id), |id| self.instances.get(*id)?.parent.as_ref()?.instance());
        let of_reach = || self.instances.get(id)?.lineage.reach.sites().filter(|sites| sites.len() == 1)?.first().cloned();
        self.group.site().or_else(|| with_parents.find_map(own)).or_else(of_reach).or_else(|| self.only_site())
    }

    /// Whether instances and their records keep `site` as their building. In a site group, the group names it.
    pub(crate) fn keeps_building(&self, site: &SiteId) -> bool {
        self.rules().instances_keep_their_building() && self.group.site().is_none() && self.has_site(site)
    }

    /// `None`: it belongs to the whole mesh, as a change of rules does.
    pub fn building_of_work_item(&self, item: &WorkItem) -> Option<SiteId> {
        match item.owner.instance() {
            Some(instance) => self.building_of_instance(instance),
            None => {
                let of_plan = || item.data.get(crate::state::emergency::SITE_OF_WORK_ITEM)?.as_str().map(SiteId::new);
                self.group.site().or_else(of_plan).or_else(|| self.problem_of_work_item(&item.id)?.site.clone())
            }
        }
    }

    pub fn problem_of_work_item(&self, id: &WorkItemId) -> Option<&Problem> {
        self.raised_problems.values().find(|problem| problem.work_item.as_ref() == Some(id))
    }
}
