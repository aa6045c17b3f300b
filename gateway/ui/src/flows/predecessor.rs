//! A register has one flow, so a draft for the register of another flow takes the place of that one, and its settings.

use crate::client::Client;
use crate::error::ApiRefusal;
use crate::flows::{flow_text, versions};
use crate::settings;
use serde::Serialize;
use serde_json::{Value, json};
use spalla_api::flows::versions::{FlowRow, SwitchFlow};
use spalla_api::registers::list::ShowRegister;
use spalla_shared::flow::document;
use spalla_shared::id::SiteId;
use spalla_shared::resource::FlowSettings;
use spalla_shared::yaml;

#[derive(Serialize)]
pub struct Predecessor {
    /// `namespace/name`.
    pub name: String,
    title: String,
    #[serde(skip)]
    enabled_versions: Vec<FlowRow>,
}

impl Predecessor {
    /// The other flow that has the register of the draft `text`.
    pub async fn find(client: &Client, text: &str) -> Result<Option<Self>, ApiRefusal> {
        let Some(register) = flow_text::register(text) else { return Ok(None) };
        let register = client.call_optional(ShowRegister { name: register }).await.ok();
        let name = register.and_then(|register| register.data.flow);
        let Some(name) = name.filter(|name| flow_text::name(text).as_ref() != Some(name)) else { return Ok(None) };
        let mut versions = versions(client, &name).await?;
        let title = versions.first().and_then(|newest| newest.title.clone()).unwrap_or_else(|| name.clone());
        versions.retain(|version| version.enabled);
        Ok(Some(Self { name, title, enabled_versions: versions }))
    }

    /// The draft, followed by these settings under its name. In one deploy, the draft never starts where the predecessor was off, or for
    /// somebody who could not start that.
    pub async fn add_settings(&self, client: &Client, text: &str) -> Result<String, ApiRefusal> {
        let draft = document::read(text).map(|source| Value::from(&source.value)).unwrap_or_default();
        let declared = &draft["document"]["metadata"]["spalla/settings"]["properties"];
        let sites: Vec<SiteId> = client.me().await?.sites.iter().map(|site| SiteId::new(&site.name)).collect();
        let mut names = vec![FlowSettings::name_of(&self.name, None)];
        names.extend(sites.iter().map(|site| FlowSettings::name_of(&self.name, Some(site))));
        let mut documents = text.to_owned();
        for name in names {
            let mut copy = match settings::document(client, "settings", &name).await {
                Err(refusal) if refusal.status == 404 => continue,
                found => found?,
            };
            copy["flow"] = json!(flow_text::name(text));
            if let Some(values) = copy.get_mut("values").and_then(Value::as_object_mut) {
                values.retain(|name, _| declared.get(name).is_some());
            }
            documents.push_str("\n---\n");
            documents.push_str(&yaml::text(&copy));
        }
        Ok(documents)
    }

    /// Switches the versions that were enabled when it was found. `action`: `enable` or `disable`. False: that waits for an approval.
    pub async fn switch(&self, client: &Client, action: &str) -> Result<bool, ApiRefusal> {
        let mut is_done = true;
        // The oldest first, so that disabling never makes an older version the current one.
        for row in self.enabled_versions.iter().rev() {
            let request = SwitchFlow {
                namespace: row.namespace.clone(),
                name: row.name.clone(),
                version: row.version.clone(),
                action: action.into(),
            };
            is_done &= client.call(request).await?.data.pending.is_empty();
        }
        Ok(is_done)
    }
}
