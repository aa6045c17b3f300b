//! Moves the large pictures of declared floors into files, so that only their ids enter the log.

use crate::api::App;
use bytes::Bytes;
use spalla_api::ApiError;
use spalla_shared::resource::{FileId, Picture, Resource};

/// A shorter picture stays in the declaration, bytes. With 100 of them, a site still fits into one log entry.
const INLINE_LEN_MAX: usize = 4 * 1024;

/// What must be stored before the resources are declared.
#[derive(Default)]
pub struct FloorPictures {
    moved: Vec<Bytes>,
    /// Files that the resources name, each with a description of its floor.
    named: Vec<(FileId, String)>,
}

impl FloorPictures {
    /// Replaces the large pictures in `resources` by their ids.
    pub fn take(resources: &mut [Resource]) -> Result<Self, ApiError> {
        let mut pictures = Self::default();
        for resource in resources {
            let Resource::Site(site) = resource else { continue };
            for floor in site.floors.iter_mut().flatten() {
                let about = format!("site {}: the picture of the floor `{}`", site.name, floor.title);
                if let Some(id) = floor.file() {
                    pictures.named.push((id, about));
                } else if floor.picture.len() > INLINE_LEN_MAX {
                    let picture = Picture::decode(&floor.picture).and_then(|picture| Picture::from_file(picture.bytes));
                    let picture =
                        picture.ok_or_else(|| ApiError::invalid(format!("{about} is not SVG, or PNG, JPEG or WebP in base64")))?;
                    floor.picture = FileId::of(&picture.bytes).to_string().into();
                    pictures.moved.push(picture.bytes.into());
                }
            }
        }
        Ok(pictures)
    }

    /// Fails if a floor names a file that the mesh does not have. One that is in use already may be out of reach for now.
    pub async fn check(&self, app: &App) -> Result<(), ApiError> {
        if self.named.is_empty() {
            return Ok(());
        }
        let used = app.group.state().read().files_in_use();
        for (id, about) in self.named.iter().filter(|(id, _)| !used.contains(id)) {
            if app.files.get(id).await.is_none() {
                return Err(ApiError::invalid(format!("{about} is a file that no reachable gateway has; upload the picture again")));
            }
        }
        Ok(())
    }

    pub async fn store(self, app: &App) -> Result<(), ApiError> {
        let stored = futures::future::try_join_all(self.moved.into_iter().map(|content| app.files.put(content))).await;
        stored.map(drop).map_err(|error| ApiError::internal(format!("cannot store the picture of a floor: {error}")))
    }
}
