//! What the systems of the library's connectors are for.

/// The connectors of the library, by what their systems are for.
pub const CATEGORIES: [(&str, &[&str]); 8] = [
    ("doors", &["biostar", "gallagher", "hikvision", "kisi", "uhppote", "unifi-access", "zkteco"]),
    ("calendars", &["caldav", "google-calendar", "microsoft-calendar"]),
    ("people", &["active-directory", "bamboohr", "ldap", "scim", "successfactors", "workday"]),
    ("chat", &["matrix", "slack", "slack-direct", "teams", "teams-direct", "twilio", "whatsapp"]),
    ("tickets", &["jira", "roundup", "servicenow", "zammad", "zendesk"]),
    ("business", &["dataverse", "erpnext", "google-sheets", "odata", "odoo", "s4hana", "snipeit", "tryton"]),
    ("time", &["deputy", "ukg"]),
    ("vehicles", &["geotab", "samsara", "traccar"]),
];
pub const OTHER: &str = "other";

pub fn category(connector: &str) -> &'static str {
    CATEGORIES.iter().find(|(_, connectors)| connectors.contains(&connector)).map_or(OTHER, |(name, _)| name)
}

/// The name by which the ready flows call a connection with this connector.
pub fn usual_name(connector: &str) -> &str {
    match category(connector) {
        "calendars" => "calendar",
        "people" => "hrms",
        "tickets" => "tickets",
        _ => connector,
    }
}
