//! A resource in its form. Saving changes only the keys that the form shows, and only the version with which it was opened.
//!
//! ```text
//! declared document + typed fields -> errors at the fields | apply -> waits for approval | saved -> its secret is stored
//! ```

use super::field::{Reasons, set};
use super::layout::{self, Layout};
use super::subject::Subject;
use super::{emergency_plan, lookups, plan_preview, register};
use crate::access::editor::{Typed, exists, free_name, name_of, readable_name_of};
use crate::client::Client;
use crate::error::ApiRefusal;
use crate::forms::given;
use crate::people::person_roles;
use crate::words::translations;
use crate::{PageError, connector_categories, segment, settings};
use axum::response::{IntoResponse, Redirect, Response};
use serde_json::{Value, json};
use spalla_api::ErrorCode;
use spalla_api::content::Yaml;
use spalla_api::mesh::backup::ListBackups;
use spalla_api::people::single_sign_on::ShowSignOnClient;
use spalla_api::resources::declarations::ShowResource;
use spalla_api::systems::connections::{FeedRunQuery, RunFeed};
use spalla_api::systems::secrets::{NewSecret, SetSecret, ShowSecret};
use spalla_shared::resource::{Area, Organisation};

pub struct Draft {
    subject: Subject,
    /// `None`: a new resource.
    name: Option<String>,
    /// Of the resource. Empty: it is not declared.
    version: String,
    /// See [`Subject::unfold`].
    form: Value,
    /// The form shows what is declared, and not only its defaults.
    is_saved: bool,
    /// The form was sent, and comes back open.
    is_posted: bool,
    /// `Some`: the tab with the YAML is open.
    text: Option<String>,
    reasons: Reasons,
    problem: Option<Value>,
    /// Of an emergency plan.
    preview: Option<Value>,
}

impl Draft {
    /// `form`: what it begins with.
    pub fn new(subject: Subject, form: Value) -> Self {
        let version = String::new();
        let reasons = Reasons::new();
        Self { subject, name: None, version, form, is_saved: false, is_posted: false, text: None, reasons, problem: None, preview: None }
    }

    /// Also opens what needs no declaration: a default role, and the settings of the organisation.
    pub async fn open(client: &Client, subject: Subject, name: &str) -> Result<Self, ApiRefusal> {
        let name = if subject.part().is_some() { Organisation::NAME } else { name };
        let mut draft = Self { name: Some(name.into()), ..Self::new(subject, layout::defaults(subject, "")) };
        match client.call(ShowResource { kind: subject.kind().into(), name: name.into() }).await {
            Ok(found) => {
                draft.version = found.version.unwrap_or_default();
                draft.is_saved = subject.part().is_none_or(|part| found.document.data[part].is_object());
                if draft.is_saved {
                    draft.form = subject.unfold(found.document.data);
                }
            }
            Err(refusal) if refusal.status == 404 && subject == Subject::Roles => {
                draft.form = json!(person_roles::declared(client).await?.into_iter().find(|role| role.name == name).ok_or(refusal)?);
            }
            Err(refusal) if refusal.status == 404 && subject.part().is_some() => {}
            Err(refusal) => return Err(refusal),
        }
        Ok(draft)
    }

    /// A connection gets this login of its connector, unless it has it already.
    #[must_use]
    pub fn with_login(mut self, login: &str) -> Self {
        if !login.is_empty() && self.form["secrets"][login].is_null() {
            set(&mut self.form, "/secrets", None);
            self.form["login"] = json!(login);
        }
        self
    }

    fn has_new_login(&self) -> bool {
        self.name.is_none() || self.subject == Subject::Connections && self.form["login"].is_string()
    }

    pub async fn show(mut self, client: &Client, as_yaml: bool) -> Result<Response, PageError> {
        if as_yaml {
            let name =
                self.name.clone().unwrap_or_else(|| self.name_from(self.form["name"].as_str().or(self.usual_name()).unwrap_or("new")));
            self.text = Some(spalla_shared::yaml::text(&self.subject.fold(self.form.clone(), &name)));
        }
        if self.is_saved && self.subject.part().is_none() && self.subject != Subject::Connections {
            self.form["title"] = json!(lookups::shown_title(&self.form));
        }
        let layout = Layout::of(client, self.subject, &self.form, self.name.is_none()).await?;
        if let Some(name) = self.name.as_deref()
            && self.subject == Subject::EmergencyPlans
            && !as_yaml
        {
            self.preview = plan_preview::read(client, &self.subject.fold(self.form.clone(), name)).await.ok();
        }
        self.page(client, &layout).await
    }

    /// Saves what was typed, or shows the form again with the reason.
    pub async fn submit(mut self, client: &Client, typed: &Typed) -> Result<Response, PageError> {
        let mut layout = Layout::of(client, self.subject, &self.form, self.name.is_none()).await?;
        self.version = typed.text("version");
        self.is_posted = true;
        let saved = if typed.text("tab") == "yaml" {
            self.text = Some(typed.text("text"));
            self.save_text(client, typed.text("text")).await
        } else {
            self.write(&layout, typed);
            self.save_fields(client, &layout, typed).await
        };
        match saved {
            Ok(Some(address)) => return Ok(Redirect::to(&address).into_response()),
            Ok(None) => {}
            Err(refusal) if refusal.status == 401 => return Err(refusal.into()),
            Err(refusal) => self.explain(client, &layout, &refusal).await,
        }
        if self.subject == Subject::Connections {
            // It may exist by now.
            layout = Layout::of(client, self.subject, &self.form, self.name.is_none()).await?;
        }
        self.page(client, &layout).await
    }

    fn write(&mut self, layout: &Layout, typed: &Typed) {
        layout.fields().for_each(|field| field.write(&mut self.form, typed));
        for object in self.subject.optional_objects() {
            if !layout.fields().any(|field| field.pointer.starts_with(object) && field.is_filled(&self.form)) {
                set(&mut self.form, object, None);
            }
        }
    }

    /// Returns the address of the next page.
    async fn save_text(&mut self, client: &Client, text: String) -> Result<Option<String>, ApiRefusal> {
        let done = if self.apply(client, text).await? { "settings-applied" } else { "settings-pending" };
        Ok(Some(format!("{}?done={done}", self.subject.address())))
    }

    /// Whether it is saved under another name than it was opened with.
    fn is_copy(&self, name: &str) -> bool {
        self.name.as_deref().is_some_and(|opened| opened != name)
    }

    /// Returns the address of the next page. `None`: a field was refused, or only a preview was asked for.
    async fn save_fields(&mut self, client: &Client, layout: &Layout, typed: &Typed) -> Result<Option<String>, ApiRefusal> {
        let (subject, is_new) = (self.subject, self.name.is_none());
        let name = match &self.name {
            Some(name) if subject == Subject::EmergencyPlans => emergency_plan::name_at_site(&self.form, name),
            Some(name) => name.clone(),
            None if subject == Subject::Connections => self.choose_connection_name(client, typed).await?,
            None => self.name_from(&typed.text("title")),
        };
        let mut secret = self.check(client, layout, typed, &name).await?;
        if !self.reasons.is_empty() {
            return Ok(None);
        }
        let mut document = subject.fold(self.form.clone(), &name);
        if subject == Subject::EmergencyPlans && !typed.text("preview").is_empty() {
            self.preview = Some(plan_preview::read(client, &document).await?);
            return Ok(None);
        }
        // The plan for every building stays, and the building gets one of its own.
        if self.is_copy(&name) {
            self.version.clear();
        }
        if let Some(slot) = layout.connector.as_ref().and_then(|connector| connector.secret_slot.as_ref())
            && document["secrets"][slot].is_null()
        {
            document["secrets"][slot] = json!(name);
        }
        // Feeds begin to read at once, and may need an approval, which a secret cannot wait for.
        if is_new && secret.is_some() && document["feeds"].is_array() {
            client.apply(Yaml::of(&document).0, true).await?;
            let mut without_feeds = document.clone();
            set(&mut without_feeds, "/feeds", None);
            if self.apply(client, Yaml::of(&without_feeds).0).await? {
                self.store(client, &name, secret.take()).await?;
            }
        }
        if !self.apply(client, Yaml::of(&document).0).await? {
            let done = if secret.is_some() { "secret-after-approval" } else { "settings-pending" };
            return Ok(Some(format!("{}?done={done}", subject.address())));
        }
        let feeds = document["feeds"].as_array().filter(|_| secret.is_some());
        self.store(client, &name, secret).await?;
        for feed in feeds.into_iter().flatten().filter_map(Value::as_str) {
            client.call(RunFeed { name: name.clone(), feed: feed.into(), query: FeedRunQuery::default() }).await?;
        }
        Ok(Some(match subject {
            Subject::Connections => {
                format!("/connections/{}?done={}", segment(&name), if is_new { "connection-added" } else { "settings-applied" })
            }
            _ => format!("{}?done=settings-applied", subject.address()),
        }))
    }

    /// Finds what the form itself can refuse. Returns the secret, if one was typed.
    async fn check(&mut self, client: &Client, layout: &Layout, typed: &Typed, name: &str) -> Result<Option<Value>, ApiRefusal> {
        let missing = layout.fields().filter(|field| field.is_missing(&self.form));
        let mut refused: Vec<(String, &str)> = missing.map(|field| (field.name.clone(), "form-why-required")).collect();
        if self.subject == Subject::Webhooks
            && ["hmac", "header", "query"].contains(&&*typed.text("scheme"))
            && typed.text("header").is_empty()
        {
            refused.push(("header".into(), "form-why-required"));
        }
        if self.subject == Subject::Registers {
            refused.extend(register::mistake(&self.form).map(|key| ("fields".into(), key)));
        }
        if self.subject == Subject::EmergencyPlans {
            refused.extend(emergency_plan::mistakes(&self.form).into_iter().map(|(field, key)| (field.into(), key)));
            if self.is_copy(name) && exists(client, self.subject.kind(), name).await? {
                refused.push(("site".into(), "plan-why-has-own"));
            }
        }
        // A default role is not declared, but a new one must not replace it.
        if self.subject == Subject::Roles
            && self.name.is_none()
            && person_roles::declared(client).await?.iter().any(|role| role.name == name)
        {
            refused.push(("title".into(), "form-why-taken"));
        }
        let mut secret = None;
        if let Some(login) = layout.login {
            match login.content(typed) {
                Ok(None) if self.has_new_login() && typed.text("secret").is_empty() => {
                    refused.push((login.first_field(), "form-why-required"))
                }
                Ok(content) => secret = content,
                Err(refusal) => refused.push(refusal),
            }
        }
        self.reasons.extend(refused.into_iter().map(|(field, key)| (field, translations::text(&client.language, key, &[]))));
        Ok(secret)
    }

    /// False: it waits for an approval.
    async fn apply(&self, client: &Client, text: String) -> Result<bool, ApiRefusal> {
        let applied = client.apply_version(text, Some(&*self.version).filter(|version| !version.is_empty())).await?;
        Ok(!settings::is_pending(&applied))
    }

    /// Stores the secret of the resource that was just saved. If that fails, the form continues with this resource.
    async fn store(&mut self, client: &Client, name: &str, content: Option<Value>) -> Result<(), ApiRefusal> {
        let Some((secret, content)) = self.subject.secret(name).zip(content) else { return Ok(()) };
        (self.name, self.is_saved) = (Some(name.into()), true);
        self.version = settings::version(client, self.subject.kind(), name).await;
        let stored = client.call(SetSecret { name: secret, body: NewSecret { content } }).await;
        stored.map(drop).map_err(|refusal| ApiRefusal {
            message: translations::text(&client.language, "form-secret-not-stored", &[("why", refusal.message.clone())]),
            ..refusal
        })
    }

    /// Puts a refusal of the API at its field, if it has one.
    async fn explain(&mut self, client: &Client, layout: &Layout, refusal: &ApiRefusal) {
        let text = |key| translations::text(&client.language, key, &[]);
        if refusal.code == ErrorCode::PreconditionFailed {
            match &self.name {
                // Whoever has read that can decide to replace the other change.
                Some(name) => {
                    self.version = settings::version(client, self.subject.kind(), name).await;
                    self.problem = Some(json!(text("access-changed-meanwhile")));
                }
                None if self.text.is_some() => self.problem = Some(json!(text("form-why-taken"))),
                None => drop(self.reasons.insert("title".into(), text("form-why-taken"))),
            }
            return;
        }
        let part = self.subject.part().map(|part| format!("/{part}")).unwrap_or_default();
        for error in refusal.details.as_array().into_iter().flatten().filter(|_| self.text.is_none()) {
            let pointer = format!("{}/", error["pointer"].as_str().and_then(|pointer| pointer.strip_prefix(&part)).unwrap_or_default());
            let field = layout.fields().find(|field| pointer.starts_with(&format!("{}/", field.pointer)));
            let message = [&error["message"], &error["suggestion"]].into_iter().filter_map(Value::as_str).collect::<Vec<_>>().join("; ");
            match field {
                Some(field) => drop(self.reasons.insert(field.name.clone(), quoted(&message))),
                None => self.problem = Some(json!({ "message": quoted(&message), "code": refusal.code.name() })),
            }
        }
        if self.reasons.is_empty() && self.problem.is_none() {
            self.problem = Some(json!({ "message": quoted(&refusal.message), "code": refusal.code.name() }));
        }
    }

    /// The name that was posted; else the one that the ready flows call, while it is free; else one from the title.
    async fn choose_connection_name(&self, client: &Client, typed: &Typed) -> Result<String, ApiRefusal> {
        if let Some(posted) = given(&typed.text("name")) {
            return Ok(posted);
        }
        let usual = self.usual_name().unwrap_or_default();
        let stem = match given(&typed.text("title")) {
            Some(title) if exists(client, "connection", usual).await? => readable_name_of(&title),
            _ => usual.to_owned(),
        };
        free_name(client, "connection", &stem).await
    }

    /// Of a connection.
    fn usual_name(&self) -> Option<&str> {
        self.form["connector"].as_str().map(connector_categories::usual_name)
    }

    fn name_from(&self, title: &str) -> String {
        match self.subject {
            Subject::Rooms => format!("{}{}", Area::ROOM_PREFIX, name_of(title)),
            Subject::Monitors => format!("{}/{}", super::monitor::site_of(&self.form), name_of(title)),
            Subject::EmergencyPlans => emergency_plan::name_at_site(&self.form, &name_of(title)),
            _ => name_of(title),
        }
    }

    async fn page(&self, client: &Client, layout: &Layout) -> Result<Response, PageError> {
        let Self { subject, name, form, reasons, .. } = self;
        let may_change = settings::may_change(client, subject.kind(), name.as_deref(), subject.permissions()).await?;
        // Whoever may not change a plan for all buildings can still save it as that of their own.
        let can_be_copied = *subject == Subject::EmergencyPlans && name.as_deref().is_some_and(|name| !name.contains('/'));
        let may_save = may_change || (can_be_copied && settings::may_change(client, subject.kind(), None, subject.permissions()).await?);
        let sections = layout.sections.iter().filter(|(_, fields)| !fields.is_empty()).map(|(section, fields)| {
            json!({ "name": section, "fields": fields.iter().map(|field| field.show(form, reasons)).collect::<Vec<_>>() })
        });
        let mut values = json!({
            "subject": subject, "kind": subject.kind(), "list": subject.address(), "action": subject.form_address(name.as_deref()),
            "name": name, "version": self.version, "is_saved": self.is_saved, "is_part": subject.part().is_some(), "form": form,
            "title": lookups::shown_title(form), "sections": sections.collect::<Vec<_>>(), "text": self.text, "reasons": reasons,
            "problem": self.problem, "connector": layout.connector, "may_save": may_save, "secret": null,
            "preview": self.preview, "may_delete": may_change, "is_posted": self.is_posted,
            "login": layout.login.map(|login| json!({ "name": login.name(), "fields": login.fields() })),
        });
        if let Some(name) = name
            .as_deref()
            .and_then(|name| subject.secret(name))
            .filter(|_| self.is_saved && layout.login.is_some() && !self.has_new_login())
        {
            values["secret"] = json!(client.call_if_found(ShowSecret { name }).await?.map(|found| found.data));
        }
        match subject {
            Subject::SingleSignOn => values["client"] = json!(client.call(ShowSignOnClient {}).await?.data),
            Subject::Backups => values["gateways"] = json!(client.call(ListBackups {}).await?.data),
            _ => {}
        }
        client.page("pages/resource_form.html", values).await
    }
}

/// A message of the API with quotation marks instead of backticks.
fn quoted(message: &str) -> String {
    message.split('`').enumerate().map(|(number, part)| if number % 2 == 1 { format!("“{part}”") } else { part.to_owned() }).collect()
}
