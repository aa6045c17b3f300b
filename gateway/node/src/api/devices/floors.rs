//! Floor plans of a site: the places of its doors, and the pictures.

use crate::api::resources::pictures;
use crate::api::{App, Routes, pagination};
use spalla_api::content::{File, Raw};
use spalla_api::devices::floors::{FloorRow, ListFloors, ShowFloorPicture, UploadFloorPicture, UploadedPicture};
use spalla_api::{ApiError, Data, Page};
use spalla_shared::resource::{Floor, Picture};

fn floors(app: &App, site: &str) -> Vec<Floor> {
    app.group.state().read().declared_site(site).and_then(|site| site.floors.clone()).unwrap_or_default()
}

pub fn routes() -> Routes {
    Routes::default().serve(list).serve(picture).serve(upload)
}

async fn list(app: App, ListFloors { site, query }: ListFloors) -> Result<Page<FloorRow>, ApiError> {
    let row = |(number, floor): (usize, &Floor)| {
        let version = pictures::version(&floor.picture);
        let row = FloorRow {
            title: floor.title.to_string(),
            places: floor.places.clone(),
            picture: format!("/api/v1/sites/{site}/floors/{number}/picture?version={version}"),
        };
        // Keys are ordered as texts.
        (format!("{number:06}"), row)
    };
    let rows = floors(&app, &site).iter().enumerate().map(row).collect();
    pagination::whole_by_default(&app, rows, query.limit, query.after.as_deref())
}

async fn picture(app: App, ShowFloorPicture { site, number }: ShowFloorPicture) -> Result<Raw, ApiError> {
    let floor = floors(&app, &site).into_iter().nth(number).ok_or_else(|| ApiError::not_found(format!("{site} has no floor {number}")))?;
    let picture = match floor.file() {
        Some(id) => app.files.get(&id).await.and_then(Picture::from_file).ok_or_else(|| {
            ApiError::not_found("no reachable gateway has the picture of this floor; retry when all gateways are connected")
        })?,
        None => Picture::decode(&floor.picture).ok_or_else(|| ApiError::internal("the picture is not valid base64"))?,
    };
    Ok(Raw::new(pictures::response(picture, true)))
}

async fn upload(app: App, UploadFloorPicture { body: File(content), .. }: UploadFloorPicture) -> Result<Data<UploadedPicture>, ApiError> {
    let picture =
        Picture::from_file(content.into()).ok_or_else(|| ApiError::invalid("the file is not a picture; use SVG, PNG, JPEG or WebP"))?;
    let id = app.files.put(picture.bytes.into()).await.map_err(|error| ApiError::internal(format!("cannot store the picture: {error}")))?;
    Ok(Data { data: UploadedPicture { picture: id.to_string() } })
}
