//! What can be changed with a form: its kind of resource, its addresses, and how its document differs from what the form shows.

use super::field::set;
use super::{emergency_plan, monitor, register, visit_kind};
use crate::segment;
use serde::Serialize;
use serde_json::{Map, Value, json};
use spalla_shared::resource::{Area, IdentityProvider};
use spalla_shared::verb::Verb;

#[derive(Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Subject {
    Areas,
    Rooms,
    Parking,
    Printers,
    Monitors,
    Registers,
    VisitKinds,
    EmergencyPlans,
    Roles,
    Policies,
    Webhooks,
    Clients,
    Connections,
    SingleSignOn,
    Backups,
}

impl Subject {
    /// Those with a list under `/settings`.
    pub const LISTED: [Self; 11] = [
        Self::Areas,
        Self::Rooms,
        Self::Parking,
        Self::Printers,
        Self::Registers,
        Self::VisitKinds,
        Self::EmergencyPlans,
        Self::Roles,
        Self::Policies,
        Self::Webhooks,
        Self::Clients,
    ];

    pub fn kind(self) -> &'static str {
        match self {
            Self::Areas | Self::Rooms => "area",
            Self::Parking => "pool",
            Self::Printers => "printer",
            Self::Monitors => "monitor",
            Self::Registers => "register",
            Self::VisitKinds => "visit-kind",
            Self::EmergencyPlans => "emergency-plan",
            Self::Roles => "role",
            Self::Policies => "policy",
            Self::Webhooks => "webhook",
            Self::Clients => "client",
            Self::Connections => "connection",
            Self::SingleSignOn | Self::Backups => "organisation",
        }
    }

    /// To add one.
    pub fn permissions(self) -> &'static [Verb] {
        match self {
            Self::Areas | Self::Rooms | Self::Parking | Self::Printers | Self::Monitors => &[Verb::Devices],
            Self::Registers | Self::VisitKinds => &[Verb::Flows],
            Self::EmergencyPlans => &[Verb::Flows, Verb::Open, Verb::Lockdown],
            Self::Roles | Self::Policies => &[Verb::People],
            Self::Webhooks | Self::Clients | Self::Connections => &[Verb::Connections],
            Self::SingleSignOn | Self::Backups => &[Verb::Mesh],
        }
    }

    /// The key of the organisation that its form is about.
    pub fn part(self) -> Option<&'static str> {
        match self {
            Self::SingleSignOn => Some("single_sign_on"),
            Self::Backups => Some("backups"),
            _ => None,
        }
    }

    /// The address of its list, or of its only form.
    pub fn address(self) -> String {
        let folder = if matches!(self, Self::Connections | Self::Monitors) { "" } else { "/settings" };
        format!("{folder}/{}", json!(self).as_str().unwrap_or_default())
    }

    /// The address of a form. `None`: for a new resource.
    pub fn form_address(self, name: Option<&str>) -> String {
        match name.map(segment) {
            _ if self.part().is_some() => self.address(),
            None => format!("{}/new", self.address()),
            Some(name) if self == Self::Connections => format!("/connections/{name}/edit"),
            Some(name) => format!("{}/edit?name={name}", self.address()),
        }
    }

    /// Whether a resource of its kind belongs into its list.
    pub fn includes(self, name: &str) -> bool {
        self.kind() != "area" || name.starts_with(Area::ROOM_PREFIX) == (self == Self::Rooms)
    }

    /// The name under which the mesh stores the secret of a resource.
    pub fn secret(self, name: &str) -> Option<String> {
        match self {
            Self::Connections | Self::Webhooks => Some(format!("{}/{name}", self.kind())),
            Self::SingleSignOn => Some(IdentityProvider::SECRET.into()),
            _ => None,
        }
    }

    /// Objects that are left out if all their fields are empty.
    pub fn optional_objects(self) -> &'static [&'static str] {
        match self {
            Self::Areas | Self::Rooms => &["/anti_passback"],
            Self::Monitors => &["/keep"],
            Self::Policies => &["/require/approval", "/require/quiet_hours"],
            _ => &[],
        }
    }

    /// A declared document, as the fields of the form read it.
    pub fn unfold(self, document: Value) -> Value {
        let mut form = self.part().map(|part| document[part].clone()).unwrap_or(document);
        match self {
            Self::Monitors => monitor::unfold(&mut form),
            Self::Registers => register::unfold(&mut form),
            Self::VisitKinds => visit_kind::unfold(&mut form),
            Self::EmergencyPlans => emergency_plan::unfold(&mut form),
            _ => {}
        }
        if matches!(self, Self::Connections | Self::SingleSignOn) {
            let rows =
                form["roles"].as_object().into_iter().flatten().flat_map(|(group, roles)| {
                    roles.as_array().into_iter().flatten().map(move |role| json!({ "group": group, "role": role }))
                });
            form["roles"] = rows.collect();
        }
        if let Some(headers) = form["headers"].as_object().filter(|_| self == Self::Connections) {
            form["headers"] = headers.iter().map(|(name, value)| json!({ "header_name": name, "header_value": value })).collect();
        }
        if let Some(channels) = form["channels"].as_object().filter(|_| self == Self::Connections) {
            form["chat_roles"] = channels.keys().cloned().collect();
        }
        let authentication = form["authentication"].as_object().and_then(|schemes| schemes.iter().next());
        if let Some((scheme, mut proof)) = authentication.map(|(scheme, proof)| (json!(scheme), proof.clone())) {
            if let Some(header) = proof.as_object_mut().and_then(|proof| proof.remove("name")) {
                proof["header"] = header;
            }
            proof["scheme"] = scheme;
            form["authentication"] = proof;
        }
        form
    }

    /// The opposite of [`Self::unfold`], as `apply` accepts it.
    pub fn fold(self, mut form: Value, name: &str) -> Value {
        match self {
            Self::Monitors => monitor::fold(&mut form),
            Self::Registers => register::fold(&mut form),
            Self::VisitKinds => visit_kind::fold(&mut form),
            Self::EmergencyPlans => emergency_plan::fold(&mut form),
            _ => {}
        }
        if let Some(rows) = form["roles"].as_array() {
            let mut groups = Map::new();
            for row in rows {
                let roles = groups.entry(row["group"].as_str().unwrap_or_default()).or_insert_with(|| json!([]));
                roles.as_array_mut().into_iter().for_each(|roles| roles.extend(row.get("role").cloned()));
            }
            form["roles"] = Value::Object(groups);
        }
        if self == Self::Connections {
            set(&mut form, "/login", None);
            // A role keeps a channel of its own. A new one gets that of the parameters.
            let roles = form["chat_roles"].as_array().into_iter().flatten().filter_map(Value::as_str);
            let channel = |role: &str| form["channels"].get(role).cloned().unwrap_or_else(|| json!({}));
            let channels: Map<String, Value> = roles.map(|role| (role.to_owned(), channel(role))).collect();
            if !channels.is_empty() || form["channels"].is_object() {
                form["channels"] = channels.into();
            }
            set(&mut form, "/chat_roles", None);
            if let Some(rows) = form["headers"].as_array() {
                let text = |row: &Value, key: &str| row[key].as_str().unwrap_or_default().to_owned();
                form["headers"] = rows.iter().map(|row| (text(row, "header_name"), text(row, "header_value"))).collect();
            }
        }
        // A host also admits a visitor with “I am coming”.
        let approval = &form["require"]["approval"];
        let asks_hosts = approval["by"].as_array().is_some_and(|by| by.contains(&json!("role:host")));
        if asks_hosts
            && form["applies_to"]["actions"] != json!(["change"])
            && (approval["choices"].is_null() || approval["choices"] == json!(["approve"]))
        {
            set(&mut form, "/require/approval/choices", Some(json!(["approve", "coming"])));
        }
        if self == Self::Webhooks {
            let mut proof = form["authentication"].take();
            let scheme = proof["scheme"].as_str().unwrap_or_default().to_owned();
            let file = proof.get("use").cloned().unwrap_or_else(|| json!(name));
            set(&mut proof, "/scheme", None);
            proof["use"] = file.clone();
            let proof = match scheme.as_str() {
                "hmac" => proof,
                "header" | "query" => json!({ "use": file, "name": proof["header"] }),
                _ => json!({ "use": file }),
            };
            form["authentication"] = json!({ scheme: proof });
        }
        if self == Self::Roles && form["allows"].is_null() {
            form["allows"] = json!([]);
        }
        if let Some(part) = self.part() {
            // `apply` keeps the other settings of the organisation.
            return json!({ "kind": self.kind(), part: form });
        }
        (form["kind"], form["name"]) = (json!(self.kind()), json!(name));
        form
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_document_is_the_same_after_its_form() {
        let webhook = |authentication: Value| json!({ "kind": "webhook", "name": "a", "authentication": authentication });
        for (subject, document) in [
            (Subject::Webhooks, webhook(json!({ "header": { "use": "file", "name": "x-key" } }))),
            (Subject::Webhooks, webhook(json!({ "hmac": { "use": "file", "header": "x-signature", "max_age_s": 9 } }))),
            (Subject::Connections, json!({ "kind": "connection", "name": "a", "roles": { "it": ["guard", "host"] }, "channels": {} })),
            (Subject::Connections, json!({ "kind": "connection", "name": "a", "roles": {}, "headers": { "sap-client": "100" } })),
            (
                Subject::VisitKinds,
                json!({ "kind": "visit-kind", "name": "a", "heads_per": "bed", "fields": [{ "name": "bed", "type": "text", "required": true }] }),
            ),
            (Subject::SingleSignOn, json!({ "kind": "organisation", "single_sign_on": { "issuer": "a", "roles": { "it": ["guard"] } } })),
        ] {
            assert_eq!(subject.fold(subject.unfold(document.clone()), "a"), document);
        }
    }
}
