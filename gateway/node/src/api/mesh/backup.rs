//! Download of a mesh backup, created from the data of this gateway, and the results of scheduled backups.

use crate::api::{App, Routes};
use crate::backup::{self, BackupError};
use axum::body::{Body, Bytes};
use axum::http::header;
use spalla_api::content::Raw;
use spalla_api::mesh::backup::{DownloadBackup, GatewayBackups, ListBackups};
use spalla_api::{ApiError, ErrorCode, Read};
use std::sync::Arc;
use tokio::io::AsyncReadExt;

const CHUNK_LEN: usize = 64 * 1024;

pub fn routes() -> Routes {
    Routes::default().serve(download).serve(list)
}

async fn list(app: App, _: ListBackups) -> Result<Read<Vec<GatewayBackups>>, ApiError> {
    let members = app.members.status().await.members;
    let schedule = app.group.state().read().declared_organisation().and_then(|organisation| organisation.backups.clone());
    let gateways = members.into_iter().map(|member| GatewayBackups {
        node: member.node,
        is_scheduled: schedule.as_ref().is_some_and(|schedule| schedule.applies_at(member.site.as_str())),
        site: member.site,
        backups: member.node_status.and_then(|reported| reported.backups),
    });
    Ok(app.read(gateways.collect()))
}

async fn download(app: App, _: DownloadBackup) -> Result<Raw, ApiError> {
    // A backup needs as much disk space as the data itself.
    let Ok(permit) = app.backups.clone().try_acquire_owned().map(Arc::new) else {
        return Err(ApiError::new(ErrorCode::Busy, "another backup is in progress on this gateway; retry when it is complete"));
    };
    let mesh = app
        .members
        .mesh
        .upgrade()
        .ok_or_else(|| ApiError::new(ErrorCode::Stopping, "this gateway is shutting down; use another gateway"))?;
    let created = backup::create(&app.config, &mesh, &app.history_file, &permit).await;
    let (folder, path) = created.map_err(|error| match error {
        BackupError::NoSpace { .. } => ApiError::new(ErrorCode::NoSpace, error.to_string()),
        other => ApiError::internal(other),
    })?;
    drop(mesh);
    let file = tokio::fs::File::open(&path).await.map_err(ApiError::internal)?;
    let len = file.metadata().await.map_err(ApiError::internal)?.len();
    // The temporary folder is deleted when the stream ends or the client disconnects.
    let chunks = futures::stream::try_unfold((file, folder, permit), |(mut file, folder, permit)| async move {
        let mut chunk = vec![0; CHUNK_LEN];
        let read = file.read(&mut chunk).await?;
        chunk.truncate(read);
        Ok::<_, std::io::Error>((read > 0).then(|| (Bytes::from(chunk), (file, folder, permit))))
    });
    let headers = [(header::CONTENT_TYPE, "application/octet-stream".to_owned()), (header::CONTENT_LENGTH, len.to_string())];
    Ok(Raw::new((headers, Body::from_stream(chunks))))
}
