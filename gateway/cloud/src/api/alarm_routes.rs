//! Sends alarms that no operator has acknowledged to a mailbox or another system: a chat, a pager, or the next person.

use crate::api::{Answer, App, Routes, Session, data, rows};
use crate::endpoints::Done;
use crate::endpoints::alarm_routes::{AddAlarmRoute, AlarmRouteRow, ListAlarmRoutes, NewAlarmRoute, RemoveAlarmRoute};
use crate::store::{AlarmRoute, BUILDING_SILENT, MESH_SILENT, Notice, Role, Store};
use serde_json::json;
use spalla_api::ApiError;
use spalla_broker::clock::wall_now;
use spalla_engine::state::effect::{HttpRequest, Outcome};
use spalla_shared::flow::plan::HttpOutput;
use spalla_shared::topic::{NAME_RULE, is_name};
use spalla_shared::value::Value;
use spalla_systems::http::HttpClient;
use spalla_systems::mail::{Address, Letter, Mailer};
use spalla_systems::secrets::SecretFolder;
use std::time::Duration;
use tokio::time::Instant;

const INTERVAL: Duration = Duration::from_secs(5);
const REQUEST_TIME_MAX: Duration = Duration::from_secs(10);
const MAIL_SCHEME: &str = "mailto:";
/// A week.
const MINUTES_MAX: i64 = 7 * 24 * 60;

pub fn routes() -> Routes {
    Routes::default().serve(list).serve(add).serve(remove)
}

async fn list(app: App, session: Session, _: ListAlarmRoutes) -> Answer<Vec<AlarmRouteRow>> {
    // The addresses are often secrets.
    let mut routes = app.control_plane.store.alarm_routes(&session.operator.name).await?;
    routes.retain(|route| session.operator.has_role(Role::Administrator, &route.organisation));
    data(rows(routes))
}

async fn add(app: App, session: Session, AddAlarmRoute { body }: AddAlarmRoute) -> Answer<Done> {
    let NewAlarmRoute { organisation, label, after_minutes, url } = body;
    session.require(Role::Administrator, &organisation)?;
    if !is_name(&organisation) || !(label.is_empty() || is_name(&label)) {
        return Err(ApiError::invalid(format!("invalid organisation or label; {NAME_RULE}")));
    }
    if !(0..=MINUTES_MAX).contains(&after_minutes) {
        return Err(ApiError::invalid(format!("`after_minutes` must be 0 to {MINUTES_MAX}")));
    }
    if let Some(address) = url.strip_prefix(MAIL_SCHEME) {
        if address.parse::<Address>().is_err() {
            return Err(ApiError::invalid(format!("`{address}` is not an e-mail address; use e.g. mailto:duty@example.com")));
        }
        if !app.has_mail {
            return Err(ApiError::invalid("this control plane has no mail server; start it with `--mail FILE`, or use a web address"));
        }
    } else if !reqwest::Url::parse(&url).is_ok_and(|url| matches!(url.scheme(), "http" | "https")) {
        return Err(ApiError::invalid(format!("`{url}` is not a web address; use e.g. https://ntfy.example.com/alarms")));
    }
    let route = AlarmRoute { id: 0, organisation, label, after_minutes, url };
    app.control_plane.store.add_alarm_route(route, wall_now()).await?;
    data(Done {})
}

async fn remove(app: App, session: Session, RemoveAlarmRoute { id }: RemoveAlarmRoute) -> Answer<Done> {
    let store = &app.control_plane.store;
    let routes = store.alarm_routes(&session.operator.name).await?;
    let route = routes.iter().find(|route| route.id == id).ok_or_else(|| ApiError::not_found("there is no such route"))?;
    session.require(Role::Administrator, &route.organisation)?;
    store.remove_alarm_route(id).await?;
    data(Done {})
}

impl From<AlarmRoute> for AlarmRouteRow {
    fn from(stored: AlarmRoute) -> Self {
        let AlarmRoute { id, organisation, label, after_minutes, url } = stored;
        Self { id, organisation, label, after_minutes, url }
    }
}

/// Runs until the control plane ends.
pub async fn send(store: Store, http: HttpClient, mailer: Option<Mailer>) {
    loop {
        tokio::time::sleep(INTERVAL).await;
        let notices = match store.take_notices(wall_now()).await {
            Ok(notices) => notices,
            Err(error) => {
                tracing::warn!(%error, "cannot read which alarms to send");
                continue;
            }
        };
        futures::future::join_all(notices.iter().map(|notice| send_one(&store, &http, mailer.as_ref(), notice))).await;
    }
}

async fn send_one(store: &Store, http: &HttpClient, mailer: Option<&Mailer>, notice: &Notice) {
    let key = format!("alarm-{}-{}", notice.event, notice.route);
    let until = Instant::now() + REQUEST_TIME_MAX;
    let sent = match notice.url.strip_prefix(MAIL_SCHEME) {
        // Mail servers drop a message whose id they know, and SQLite uses the ids of deleted events again.
        Some(address) => send_mail(mailer, &format!("{key}-{}", notice.at.0), address, notice, until).await,
        None => match http.run(&request(notice), &key, &SecretFolder::new(None), until).await {
            Outcome::Done { .. } => Ok(()),
            outcome => Err(format!("{outcome:?}")),
        },
    };
    let Err(outcome) = sent else { return };
    // Without the address, which is often a secret.
    tracing::warn!(alarm = notice.event, route = notice.route, outcome, "cannot send an alarm; it will be retried");
    if let Err(error) = store.return_notice(notice).await {
        tracing::error!(%error, "an alarm was not sent");
    }
}

async fn send_mail(mailer: Option<&Mailer>, id: &str, address: &str, notice: &Notice, until: Instant) -> Result<(), String> {
    let mailer = mailer.ok_or("this process was started without --mail")?;
    let to = address.parse::<Address>().map_err(|error| error.to_string())?;
    let subject = describe(notice);
    let text = format!("{subject}\n\nRaised at {}. Acknowledge it on the page Buildings of the control plane.\n", notice.at.to_rfc3339());
    let letter = Letter { subject, text, ..Letter::default() };
    mailer.send_once(id, to, &letter, until).await.map(drop).map_err(|problem| format!("{problem:?}"))
}

fn describe(notice: &Notice) -> String {
    let Notice { organisation, mesh, site, kind, subject, at, .. } = notice;
    let site = site.as_deref().unwrap_or_default();
    let what = match (kind.as_str(), &notice.problem) {
        (_, Some(problem)) => format!("Problem in {organisation}/{mesh}: {problem}"),
        (MESH_SILENT, _) => format!("Alarm in {organisation}/{mesh}: the gateways of all buildings are silent"),
        (BUILDING_SILENT, _) => {
            format!("Alarm in {site} ({organisation}/{mesh}): the gateways of the building are silent")
        }
        _ => format!("Alarm in {site} ({organisation}/{mesh}): {subject} {}", kind.rsplit('.').next().unwrap_or(kind)),
    };
    format!("{what}, not acknowledged for {} min", wall_now().since(*at) / 60_000)
}

/// Chat systems show `text`.
fn request(notice: &Notice) -> HttpRequest {
    let Notice { organisation, mesh, site, kind, subject, at, .. } = notice;
    let site = site.as_deref().unwrap_or_default();
    let text = describe(notice);
    let alarm = json!({ "id": notice.event, "organisation": organisation, "mesh": mesh, "site": site, "type": kind, "subject": subject, "at": at.to_rfc3339() });
    HttpRequest {
        method: "POST".into(),
        uri: notice.url.as_str().into(),
        query: Vec::new(),
        headers: Vec::new(),
        body: Some(Value::from(&json!({ "text": text, "alarm": alarm }))),
        authentication: None,
        output: HttpOutput::Raw,
        redirect: false,
        opens: false,
    }
}
