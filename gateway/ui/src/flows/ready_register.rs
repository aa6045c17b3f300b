//! The copy of a ready flow can bring its register from the library. People find a process by the title of its register, so a copy with a
//! title of its own gives that to the register.

use crate::client::Client;
use crate::error::ApiRefusal;
use crate::flows::flow_text;
use crate::settings;
use serde_json::json;
use spalla_api::content::Yaml;
use spalla_api::resources::apply::{ApplyQuery, ApplyResources};
use spalla_api::resources::library::{LibraryQuery, ListLibrary};
use spalla_shared::yaml;

/// The name of the register of the draft `text`, if the mesh does not have it yet.
pub async fn find_missing(client: &Client, text: &str) -> Option<String> {
    let name = flow_text::register(text)?;
    let declared = settings::document(client, "register", &name).await;
    declared.is_err_and(|refusal| refusal.status == 404).then_some(name)
}

/// Gives the register `name` the title of the flow `text`, unless that is still the title of a ready flow.
pub async fn take_title(client: &Client, name: &str, text: &str) -> Result<(), ApiRefusal> {
    let Some(title) = flow_text::head(text, "title") else { return Ok(()) };
    let query = LibraryQuery { kind: Some("flow".into()), ..LibraryQuery::default() };
    if client.call(ListLibrary { query }).await?.data.iter().any(|ready| ready.title == title) {
        return Ok(());
    }
    let mut register = settings::document(client, "register", name).await?;
    register["title"] = json!(title);
    client.call(ApplyResources { query: ApplyQuery::default(), body: Yaml(yaml::text(&register)) }).await?;
    Ok(())
}
