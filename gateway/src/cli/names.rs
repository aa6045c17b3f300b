//! Lets people type the name of a person, a device or a building where a command takes an id.
//!
//! Only a whole name counts, in upper or lower case, and an id always wins. Any other text stays as it is, and so does every text if the
//! gateway refuses the lookup: the command itself then reports what is wrong.

use crate::cli::client::Client;
use crate::cli::error::usage_error;
use anyhow::{Result, bail};
use spalla_api::devices::list::{DeviceQuery, ListDevices};
use spalla_api::people::list::{ListPeople, PersonQuery};
use spalla_api::people::sessions::WhoAmI;

struct Candidate {
    id: String,
    name: String,
}

pub async fn resolve_person(client: &Client, text: &mut String) -> Result<()> {
    let page = |limit, after| ListPeople { query: PersonQuery { called: Some(text.clone()), limit, after, ..PersonQuery::default() } };
    let people = client.all(page).await.map(|people| people.data).unwrap_or_default();
    let candidates = people.into_iter().map(|person| Candidate { id: person.id, name: person.name });
    choose(text, candidates.collect())
}

pub async fn resolve_device(client: &Client, text: &mut String) -> Result<()> {
    let page = |limit, after| ListDevices { query: DeviceQuery { search: Some(text.clone()), limit, after, ..DeviceQuery::default() } };
    let devices = client.all(page).await.map(|devices| devices.data).unwrap_or_default();
    let candidates = devices.into_iter().map(|device| Candidate { id: device.id.to_string(), name: device.title });
    choose(text, candidates.collect())
}

pub async fn resolve_site(client: &Client, text: &mut String) -> Result<()> {
    let sites = client.call(WhoAmI {}).await.map(|me| me.data.sites).unwrap_or_default();
    let candidates = sites.into_iter().map(|site| Candidate { id: site.name, name: site.title.unwrap_or_default() });
    choose(text, candidates.collect())
}

/// Replaces `text` with the id of the one candidate who has it as their name.
fn choose(text: &mut String, candidates: Vec<Candidate>) -> Result<()> {
    if text.is_empty() || candidates.iter().any(|candidate| candidate.id == *text) {
        return Ok(());
    }
    let wanted = text.to_lowercase();
    let ids: Vec<String> = candidates.into_iter().filter(|one| one.name.to_lowercase() == wanted).map(|one| one.id).collect();
    match ids.as_slice() {
        [] => {}
        [id] => text.clone_from(id),
        _ => bail!(usage_error(format!("several have the name `{text}`; use one of the ids {}", ids.join(", ")))),
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn resolve(text: &str) -> Result<String> {
        let known = [("mei", "Mei Chen"), ("4711", "Jo Park"), ("4712", "Jo Park"), ("lee", "Mei")];
        let mut text = text.to_owned();
        choose(&mut text, known.into_iter().map(|(id, name)| Candidate { id: id.into(), name: name.into() }).collect())?;
        Ok(text)
    }

    #[test]
    fn only_a_whole_name_of_one_becomes_an_id() {
        for (typed, id) in [("MEI chen", "mei"), ("mei", "mei"), ("Chen", "Chen"), ("", "")] {
            assert_eq!(resolve(typed).unwrap(), id);
        }
        assert!(resolve("Jo Park").unwrap_err().to_string().ends_with("4711, 4712"));
    }
}
