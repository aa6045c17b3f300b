//! The photos of people. The declaration of a person names the file, so it is deleted with them.

use crate::api::resources::pictures;
use crate::api::{App, Routes};
use crate::auth::Principal;
use crate::declare::deploy;
use spalla_api::content::{File, Raw};
use spalla_api::people::photos::{PHOTO_SIZE_MAX, PersonPhoto, RemovePersonPhoto, SetPersonPhoto, ShowPersonPhoto};
use spalla_api::{ApiError, Data};
use spalla_engine::State;
use spalla_shared::resource::{FileId, Person, Picture, Resource};

pub fn routes() -> Routes {
    Routes::default().serve(show).serve(set).serve(remove)
}

/// `None` also if no reachable gateway has the file.
pub(super) async fn read(app: &App, person: &str) -> Option<Picture> {
    let file = app.group.state().read().person(person)?.photo()?;
    as_photo(app.files.get(&file).await?)
}

async fn show(app: App, ShowPersonPhoto { person }: ShowPersonPhoto) -> Result<Raw, ApiError> {
    let photo = read(&app, &person).await.ok_or_else(|| ApiError::not_found(format!("there is no photo of `{person}`")))?;
    Ok(Raw(pictures::response(photo, false)))
}

async fn set(
    app: App,
    principal: Principal,
    SetPersonPhoto { person, body: File(file) }: SetPersonPhoto,
) -> Result<Data<PersonPhoto>, ApiError> {
    if file.len() > PHOTO_SIZE_MAX {
        return Err(ApiError::invalid(format!("the photo is larger than {} MiB; make it smaller", PHOTO_SIZE_MAX >> 20)));
    }
    as_photo(file.to_vec()).ok_or_else(|| ApiError::invalid("the photo is not a picture; use JPEG, PNG or WebP"))?;
    let id = app.files.put(file).await.map_err(|error| ApiError::internal(format!("cannot store the photo: {error}")))?;
    declare(&app, &principal, &person, Some(id)).await
}

async fn remove(app: App, principal: Principal, RemovePersonPhoto { person }: RemovePersonPhoto) -> Result<Data<PersonPhoto>, ApiError> {
    declare(&app, &principal, &person, None).await
}

async fn declare(app: &App, principal: &Principal, id: &str, photo: Option<FileId>) -> Result<Data<PersonPhoto>, ApiError> {
    let changed = |state: &State| {
        let known = state.person(id).ok_or_else(|| ApiError::not_found(format!("there is no person `{id}`")))?;
        let photo_file = Some(photo.map(|file| file.to_string()).unwrap_or_default().into());
        // Stating the status would repeat a deactivation in the name of the caller.
        Ok::<_, ApiError>((vec![Resource::Person(Person { active: None, photo_file, ..known.clone() })], ()))
    };
    deploy::update(&app.group, &principal.actor, changed).await?;
    Ok(Data { data: PersonPhoto { has_photo: photo.is_some() } })
}

fn as_photo(file: Vec<u8>) -> Option<Picture> {
    Picture::from_file(file).filter(|picture| !picture.media_type.contains("svg"))
}
