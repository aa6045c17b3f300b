//! What a rollout can copy from a mesh, where it was set up with the forms of that mesh.

use serde::Serialize;
use serde_json::Value;
use spalla_api::devices::list::{DeviceQuery, ListDevices};
use spalla_api::flows::versions::{FlowQuery, ListFlows};
use spalla_api::people::list::{ListPeople, PersonQuery};
use spalla_api::people::sessions::WhoAmI;
use spalla_api::resources::declarations::{ListDocuments, ShowResource};
use spalla_api::{ErrorCode, PageQuery};
use spalla_shared::diagram::sentence_case;
use spalla_shared::verb::Verb;
use spalla_ui::client::Client;
use spalla_ui::{ApiRefusal, segment};

/// Those that are listed in full. No document has the password of a device, or the login of a connection.
const KINDS: [&str; 10] =
    ["role", "policy", "schedule", "holiday-calendar", "area", "access-group", "access-rule", "pool", "connection", "settings"];
/// Those that have lists of their own.
const OTHER_KINDS: [&str; 3] = ["flow", "person", "device"];
/// Documents in one response, which must fit into a message of the uplink.
const PAGE_LEN: usize = 50;

#[derive(Serialize)]
pub struct Offer {
    kind: &'static str,
    name: String,
    /// Empty: it has none.
    title: String,
}

pub struct Source<'a> {
    pub client: &'a Client,
    /// `organisation/mesh`
    pub id: &'a str,
}

impl Source<'_> {
    pub async fn offers(&self) -> Result<Vec<Offer>, ApiRefusal> {
        let mut flows = self.client.call_below(&self.prefix(), ListFlows { query: FlowQuery::default() }).await?.data;
        flows.sort_by_key(|flow| !flow.current);
        let title_of_flow =
            |name: &str| flows.iter().find(|flow| flow.flow.split(':').next() == Some(name)).and_then(|flow| flow.title.clone());
        let mut offers = Vec::new();
        // The mesh would record a refusal as an attempt of this operator.
        let sees_connections = self.client.call_below(&self.prefix(), WhoAmI {}).await?.data.permissions.contains(&Verb::Connections);
        for kind in KINDS.into_iter().filter(|kind| sees_connections || *kind != "connection") {
            // The settings for one building mean nothing in another mesh.
            for document in self.list(kind).await?.iter().filter(|document| document["site"].is_null()) {
                let name = document["name"].as_str().or(document["flow"].as_str()).unwrap_or_default();
                let title = document["title"].as_str().map(str::to_owned).or_else(|| title_of_flow(name));
                offers.push(Offer { kind, name: name.into(), title: title.unwrap_or_default() });
            }
        }
        let current = flows.into_iter().filter(|flow| flow.current);
        offers.extend(current.map(|flow| Offer { kind: "flow", name: flow.flow, title: flow.title.unwrap_or_default() }));
        Ok(offers)
    }

    /// The first people and devices whose names contain `search`, and whether there are more.
    pub async fn people_and_devices(&self, search: &str) -> Result<(Vec<Offer>, bool), ApiRefusal> {
        let (prefix, search, limit) = (self.prefix(), Some(search.trim().to_owned()), Some(PAGE_LEN));
        let me = self.client.call_below(&prefix, WhoAmI {}).await?.data;
        let query = DeviceQuery { search: search.clone(), limit, ..DeviceQuery::default() };
        let devices = self.client.call_below(&prefix, ListDevices { query }).await?;
        let (mut offers, mut has_more) = (Vec::new(), devices.next.is_some());
        for device in devices.data {
            let site = me.sites.iter().find(|site| site.name == device.site.as_str()).and_then(|site| site.title.as_deref());
            let name = device.id.to_string();
            let title = if device.title.is_empty() { sentence_case(name.rsplit('/').next().unwrap_or_default()) } else { device.title };
            offers.push(Offer { kind: "device", name, title: format!("{title} ({})", site.unwrap_or(device.site.as_str())) });
        }
        if me.permissions.contains(&Verb::People) {
            let people =
                self.client.call_below(&prefix, ListPeople { query: PersonQuery { search, limit, ..PersonQuery::default() } }).await?;
            has_more |= people.next.is_some();
            for person in people.data {
                offers.push(Offer { kind: "person", title: format!("{} ({})", person.name, person.id), name: person.id });
            }
        }
        Ok((offers, has_more))
    }

    /// `chosen`: each as `KIND NAME`.
    pub async fn documents(&self, chosen: &[&str]) -> Result<String, ApiRefusal> {
        let mut texts = Vec::new();
        for one in chosen {
            let Some((kind, name)) = one.split_once(' ').filter(|(kind, _)| OTHER_KINDS.contains(kind) || KINDS.contains(kind)) else {
                return Err(ApiRefusal::new(ErrorCode::Invalid, format!("`{one}` cannot be copied; choose from the list")));
            };
            let found = self.client.call_below(&self.prefix(), ShowResource { kind: kind.into(), name: name.into() }).await?;
            texts.push(spalla_shared::yaml::text(&found.document.data));
        }
        Ok(texts.join("---\n"))
    }

    async fn list(&self, kind: &str) -> Result<Vec<Value>, ApiRefusal> {
        let (mut all, mut after) = (Vec::new(), None);
        loop {
            let request = ListDocuments { kind: kind.into(), query: PageQuery { limit: Some(PAGE_LEN), after } };
            let page = match self.client.call_below(&self.prefix(), request).await {
                // The token of the mesh can be limited to some buildings.
                Err(refusal) if refusal.status == 403 && kind == "connection" => return Ok(all),
                page => page?,
            };
            all.extend(page.data);
            after = page.next;
            if after.is_none() {
                return Ok(all);
            }
        }
    }

    fn prefix(&self) -> String {
        let (organisation, mesh) = self.id.split_once('/').unwrap_or_default();
        format!("/meshes/{}/{}", segment(organisation), segment(mesh))
    }
}
