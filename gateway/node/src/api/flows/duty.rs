//! Who is on duty.

use crate::api::sight::Sight;
use crate::api::{App, Routes, pagination};
use crate::auth::Principal;
use spalla_api::access::rules::Titled;
use spalla_api::flows::duty::{DutyRow, ListDuties};
use spalla_api::{ApiError, Page};
use spalla_engine::core::{duty, permission};
use spalla_shared::id::SiteId;
use spalla_shared::resource::Rota;

pub fn routes() -> Routes {
    Routes::default().serve(list)
}

async fn list(app: App, principal: Principal, ListDuties { query }: ListDuties) -> Result<Page<DutyRow>, ApiError> {
    let sight = Sight::of(&app, &principal);
    let log_time = app.group.now();
    let mesh = app.group.state().read();
    let now = mesh.time_of_day_at(log_time);
    let mut sites: Vec<Option<SiteId>> = mesh.declared_sites().map(|site| Some(SiteId::new(&site.name))).collect();
    if sites.is_empty() {
        sites.push(None);
    }
    let titled = |id: &str| Titled { id: id.to_owned(), title: mesh.person_name(id) };
    let row = |rota: &Rota, site: &Option<SiteId>| {
        let role = permission::known_assignment(&mesh, &rota.name).0;
        duty::rota_of(&mesh, role, site.as_ref()).filter(|applied| applied.name == rota.name)?;
        let to = format!("role:{role}");
        let skipped = rota.all_people().into_iter().filter(|id| !mesh.is_recipient(id, &to, site.as_ref()));
        let row = DutyRow {
            rota: rota.name.to_string(),
            role: role.to_owned(),
            site: site.clone(),
            people: duty::on_duty(&mesh, role, site.as_ref(), now).iter().map(|person| titled(&person.id)).collect(),
            skipped: skipped.map(|id| titled(id)).collect(),
        };
        Some((format!("{role}@{}", site.as_ref().map_or("", |site| site.as_str())), row))
    };
    sites.retain(|site| sight.views(site.as_ref()));
    let rows = mesh.all_rotas().flat_map(|rota| sites.iter().filter_map(|site| row(rota, site))).collect();
    pagination::whole_by_default(&app, rows, query.limit, query.after.as_deref())
}
