//! Still pictures of cameras. A gateway of the camera's site reads the picture, because others often cannot reach the camera.

use crate::api::{App, Routes};
use axum::http::header;
use base64::Engine;
use base64::engine::general_purpose::STANDARD as BASE64;
use spalla_api::content::Raw;
use spalla_api::devices::cameras::ShowCameraStill;
use spalla_api::{ApiError, ErrorCode};
use spalla_shared::id::{DeviceId, NodeId, SiteId};
use spalla_shared::resource::Device;
use spalla_systems::http::{HttpClient, Still};
use spalla_systems::secrets::SecretFolder;
use std::sync::Arc;
use tokio::sync::Semaphore;

/// Pictures that a gateway reads at the same time.
const READS_MAX: usize = 8;

/// Reads pictures of the cameras that this gateway can reach.
#[derive(Clone)]
pub struct Cameras {
    http: HttpClient,
    secrets: SecretFolder,
    reads: Arc<Semaphore>,
}

impl Cameras {
    pub fn new(http: HttpClient, secrets: SecretFolder) -> Self {
        Self { http, secrets, reads: Arc::new(Semaphore::new(READS_MAX)) }
    }

    /// The current picture, or why there is none.
    pub async fn still(&self, camera: &Device) -> Result<Still, String> {
        let Some(url) = &camera.still_url else {
            return Err(format!("`{}` has no still picture; declare its address as `still_url`", camera.id));
        };
        let Ok(_read) = self.reads.try_acquire() else { return Err("too many pictures are being read; try again".into()) };
        let still = self.http.still(url, camera.still_secret.as_deref(), &self.secrets).await;
        still.map_err(|problem| problem.detail.unwrap_or(problem.title).to_string())
    }
}

pub fn routes() -> Routes {
    Routes::default().serve(still)
}

async fn still(app: App, ShowCameraStill { site, name }: ShowCameraStill) -> Result<Raw, ApiError> {
    response(read(&app, &DeviceId::new(format!("{site}/{name}"))).await?)
}

/// The current picture of a camera in any building.
pub(super) async fn read(app: &App, id: &DeviceId) -> Result<Still, ApiError> {
    let camera = app.group.state().read().device_state(id).map(|known| known.device.clone());
    let camera = camera.ok_or_else(|| ApiError::not_found(format!("there is no device `{id}`")))?;
    let still = if app.config.site == id.site() { app.devices.cameras.still(&camera).await } else { from_site(app, id).await };
    still.map_err(|reason| ApiError::new(ErrorCode::NoPicture, format!("{id}: {reason}")))
}

pub(super) fn response(still: Still) -> Result<Raw, ApiError> {
    let bytes = BASE64.decode(&still.picture).map_err(|error| ApiError::new(ErrorCode::NoPicture, error.to_string()))?;
    let headers = [
        (header::CONTENT_TYPE, still.content_type),
        (header::CACHE_CONTROL, "no-store".into()),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff".into()),
    ];
    Ok(Raw::new((headers, bytes)))
}

/// Asks the gateways of the camera's site, one after the other.
async fn from_site(app: &App, id: &DeviceId) -> Result<Still, String> {
    let site: SiteId = id.site();
    let gateways: Vec<NodeId> = {
        let state = app.group.state().read();
        state.started_gateways_at(&site).map(|(id, _)| *id).collect()
    };
    let mut reason = format!("no gateway of {site} answers");
    for gateway in gateways {
        match app.remote_devices.still(gateway, id).await {
            Ok(Ok(still)) => return Ok(still),
            Ok(Err(refused)) => reason = refused,
            Err(error) => tracing::debug!(%gateway, camera = %id, %error, "cannot ask for a picture"),
        }
    }
    Err(reason)
}
