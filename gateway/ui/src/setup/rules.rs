//! The first access rule: everybody, at these doors, during these hours. It is declared together with its schedule.

use super::steps::{self, Step};
use crate::access::editor::{Typed, name_of};
use crate::access::person_doors::all_doors;
use crate::client::Client;
use crate::{PageError, Ui, settings};
use axum::Router;
use axum::extract::Form;
use axum::response::Response;
use axum::routing::get;
use serde::Serialize;
use serde_json::{Value, json};
use spalla_api::ErrorCode;
use spalla_api::content::Yaml;
use spalla_shared::resource::TimeOfDay;
use std::collections::BTreeMap;

pub fn routes() -> Router<Ui> {
    Router::new().route("/setup/rules", get(show).post(save))
}

#[derive(Serialize)]
struct RuleForm {
    title: String,
    doors: Vec<String>,
    days: Vec<String>,
    from: String,
    until: String,
}

async fn show(client: Client) -> Result<Response, PageError> {
    let form = RuleForm {
        title: crate::words::translations::text(&client.language, "setup-rules-staff", &[]),
        // No door is open to everybody because somebody has overlooked a tick.
        doors: Vec::new(),
        days: ["mon", "tue", "wed", "thu", "fri"].map(String::from).to_vec(),
        from: "07:00".into(),
        until: "20:00".into(),
    };
    page(&client, &form, &BTreeMap::new(), Value::Null).await
}

async fn page(client: &Client, form: &RuleForm, why: &BTreeMap<&str, &str>, problem: Value) -> Result<Response, PageError> {
    let progress = steps::progress(client).await?;
    let values = json!({ "form": form, "why": why, "problem": problem, "buildings": all_doors(client, &form.doors).await? });
    steps::page(client, &progress, Step::Rules, "pages/setup_rules.html", values).await
}

async fn save(client: Client, Form(typed): Form<Typed>) -> Result<Response, PageError> {
    let form = RuleForm {
        title: typed.text("title"),
        doors: typed.all("doors"),
        days: typed.all("days"),
        from: typed.text("from"),
        until: typed.text("until"),
    };
    let mut why = form.check();
    if !why.is_empty() {
        return page(&client, &form, &why, Value::Null).await;
    }
    match client.apply_version(form.documents(), None).await {
        Ok(result) => {
            steps::onward(&client, Step::Rules, if settings::is_pending(&result) { "settings-pending" } else { "settings-applied" }).await
        }
        Err(refusal) if refusal.code == ErrorCode::PreconditionFailed => {
            why.insert("title", "access-why-title-taken");
            page(&client, &form, &why, Value::Null).await
        }
        Err(refusal) => page(&client, &form, &why, steps::problem(refusal)?).await,
    }
}

impl RuleForm {
    /// By field: the key of a message.
    fn check(&self) -> BTreeMap<&'static str, &'static str> {
        let is_no_time = |text: &String| TimeOfDay::try_from(text.clone()).is_err();
        let checks = [
            (self.title.is_empty(), "title", "access-why-title"),
            (self.doors.is_empty(), "doors", "setup-why-doors"),
            (self.days.is_empty(), "days", "access-why-no-days"),
            (self.from == self.until && self.from != "00:00", "until", "access-why-same-time"),
            (is_no_time(&self.from), "from", "access-why-time"),
            (is_no_time(&self.until), "until", "access-why-time"),
        ];
        checks.into_iter().filter(|(fails, ..)| *fails).map(|(_, field, message)| (field, message)).collect()
    }

    fn documents(&self) -> String {
        let (name, until) = (name_of(&self.title), if self.until == "00:00" { "24:00" } else { &self.until });
        let hours = json!([{ "days": self.days, "from": self.from, "until": until }]);
        let schedule = json!({ "kind": "schedule", "name": name, "title": self.title, "hours": hours });
        let rule =
            json!({ "kind": "access-rule", "name": name, "title": self.title, "everybody": true, "doors": self.doors, "schedule": name });
        [Yaml::of(&schedule).0, Yaml::of(&rule).0].join("\n---\n")
    }
}
