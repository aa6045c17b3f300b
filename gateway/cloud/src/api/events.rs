//! Events and alarms of all buildings.

use super::{Answer, App, Routes, Session, data, page_len, rows};
use crate::endpoints::Done;
use crate::endpoints::events::{
    AcknowledgeAlarm, EventList, EventRow, ListAlarms, ListEvents, ListOpenAlarms, OpenAlarmList, OpenAlarmRow,
};
use crate::store::{EventFilter, ShownAlarm, StoredEvent};
use spalla_api::ApiError;
use spalla_broker::clock::wall_now;

pub fn routes() -> Routes {
    Routes::default().serve(alarms).serve(open_alarms).serve(acknowledge).serve(events)
}

async fn alarms(app: App, Session { operator, .. }: Session, ListAlarms { query }: ListAlarms) -> Result<EventList, ApiError> {
    let filter = EventFilter { alarms_only: true, before: query.after, limit: page_len(query.limit), ..EventFilter::default() };
    let page = app.control_plane.store.events(&operator.name, filter).await?;
    Ok(EventList { data: rows(page.events), next: page.next })
}

async fn open_alarms(
    app: App,
    Session { operator, .. }: Session,
    ListOpenAlarms { query }: ListOpenAlarms,
) -> Result<OpenAlarmList, ApiError> {
    let open = app.control_plane.store.open_alarms(&operator.name, page_len(query.limit), wall_now()).await?;
    Ok(OpenAlarmList { data: rows(open.shown), total: open.total })
}

async fn acknowledge(app: App, Session { operator, .. }: Session, AcknowledgeAlarm { id }: AcknowledgeAlarm) -> Answer<Done> {
    if !app.control_plane.store.acknowledge_alarm(id, &operator.name, wall_now()).await? {
        let message = format!("there is no open alarm {id} that you may acknowledge; another operator may have done it");
        return Err(ApiError::not_found(message));
    }
    data(Done {})
}

async fn events(app: App, Session { operator, .. }: Session, ListEvents { query }: ListEvents) -> Result<EventList, ApiError> {
    let limit = page_len(query.limit);
    let (text, building, before) = (query.search.trim().to_owned(), query.building, query.after.or(query.before));
    let filter = EventFilter { text, building, before, limit, alarms_only: false, originals_only: query.originals };
    let page = app.control_plane.store.events(&operator.name, filter).await?;
    Ok(EventList { data: rows(page.events), next: page.next })
}

impl From<ShownAlarm> for OpenAlarmRow {
    fn from(stored: ShownAlarm) -> Self {
        let ShownAlarm { event, site_title, alarm } = stored;
        Self { event: event.into(), site_title, alarm }
    }
}

impl From<StoredEvent> for EventRow {
    fn from(stored: StoredEvent) -> Self {
        let StoredEvent { id, organisation, mesh, site, at, class, kind, subject, event, acknowledged_at, acknowledged_by } = stored;
        Self {
            id,
            organisation,
            mesh,
            site,
            at: at.0,
            class,
            kind,
            subject,
            event,
            acknowledged_at: acknowledged_at.map(|at| at.0),
            acknowledged_by,
        }
    }
}
