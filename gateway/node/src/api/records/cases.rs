//! The visit, alarm or other run of a flow that each record belongs to, and its building.

use crate::api::App;
use crate::api::access::visits::rights::Rights;
use crate::auth::Principal;
use spalla_api::records::audit::{AuditCase, AuditContext, AuditRecord};
use spalla_api::records::names::id_in;
use spalla_engine::state::visit::Visit;
use spalla_history::{HistoryError, RecordRelations};
use spalla_shared::audit::AuditCategory;
use spalla_shared::id::{CredentialId, DeviceId, InstanceId, SiteId};
use spalla_shared::verb::Verb;
use std::collections::BTreeMap;

/// Sets `context` in each record. All are of one group.
pub(super) async fn add_to(app: &App, principal: &Principal, records: &mut [AuditRecord]) -> Result<(), HistoryError> {
    let Some(group) = records.first().map(|record| record.group.clone()) else { return Ok(()) };
    let relations = app.history.relations(group, records.iter().map(|record| record.seq).collect()).await?;
    let (rights, visits) = (Rights::of(app, principal), app.visits());
    let flows = flows(app);
    let (withdrawn, _) = visits.select_recent(|id, visit| (!visit.former_passes().is_empty()).then(|| (id.clone(), visit.clone())));
    let viewed = principal.sites(&app.group.state().read(), Verb::View);
    for (record, relations) in records.iter_mut().zip(relations) {
        let RecordRelations { instance, flow, business_key, site, question } = relations;
        let own = AuditCategory::Visit.contains(&record.action).then(|| InstanceId::new(&*record.subject));
        let pass =
            record.fields()["credentialId"].as_str().or(AuditCategory::Credential.contains(&record.action).then_some(&*record.subject));
        let visit: Option<(InstanceId, Visit)> = own
            .or_else(|| instance.clone())
            .and_then(|id| visits.of_instance(&id))
            .or_else(|| pass.map(CredentialId::new).and_then(|pass| visits.of_pass(&pass)))
            .or_else(|| withdrawn.iter().find(|(_, visit)| visit.former_passes().iter().any(|former| Some(&**former) == pass)).cloned());
        let mesh = app.group.state().read();
        let named = [id_in(&record.subject), id_in(record.actor.as_str())].map(DeviceId::new);
        let site = (record.group.site())
            .or_else(|| named.iter().find(|device| mesh.has_device(device)).map(DeviceId::site))
            .or_else(|| visit.as_ref()?.1.site.clone())
            .or_else(|| record.fields()["site"].as_str().map(SiteId::new))
            .or(site)
            .or_else(|| mesh.instance(instance.as_ref()?).and_then(|running| mesh.building_of_instance(&running.id)));
        let case = match (visit, instance, flow.and_then(|flow| flows.get(&flow))) {
            (Some((id, visit)), ..) => {
                let title = if rights.sees(&visit) { visit.visitor.name.to_string() } else { String::new() };
                Some(AuditCase { id: id.to_string(), kind: "visit".into(), title })
            }
            (None, Some(id), Some(Flow { is_alarm: true, .. })) => {
                let device = business_key.map(DeviceId::new).filter(|device| viewed.contains(Some(&device.site())));
                let title = device.and_then(|device| mesh.device_state(&device)).map(|known| known.device.title.to_string());
                Some(AuditCase { id: id.to_string(), kind: "alarm".into(), title: title.unwrap_or_default() })
            }
            (None, Some(id), flow) => {
                Some(AuditCase { id: id.to_string(), kind: "flow".into(), title: flow.map(|flow| flow.title.clone()).unwrap_or_default() })
            }
            (None, None, _) => None,
        };
        record.context = Some(AuditContext { site: site.map(|site| site.to_string()), case, question });
    }
    Ok(())
}

struct Flow {
    title: String,
    is_alarm: bool,
}

/// By `namespace/name`.
fn flows(app: &App) -> BTreeMap<String, Flow> {
    let mesh = app.group.state().read();
    let flows = mesh.flow_versions().map(|(key, flow)| {
        let title = mesh.plan(key).map(|plan| plan.title.to_string()).unwrap_or_default();
        (key.full_name(), Flow { title, is_alarm: flow.form() == Some("alarm") })
    });
    flows.collect()
}

/// The ids by which records name a case: its own, and for a visit those of its instance and its passes.
pub(super) fn ids(app: &App, case: &str) -> Vec<String> {
    let visit = app.visits().find(&InstanceId::new(case));
    let instance = visit.as_ref().and_then(|visit| visit.journey.as_ref()?.instance.as_ref()).map(ToString::to_string);
    let passes = visit.iter().flat_map(Visit::passes).map(ToString::to_string);
    [Some(case.to_owned()), instance].into_iter().flatten().chain(passes).collect()
}

/// The instances of the mesh group that run for a building. The history knows the building only of those that have ended.
pub(super) fn running_at(app: &App, site: &SiteId) -> Vec<InstanceId> {
    app.group.state().read().instances_at(site)
}
