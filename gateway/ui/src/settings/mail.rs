//! The mail server of the mesh, and a test message. No page contains the password, not even one that shows a refused form.

use crate::client::Client;
use crate::{PageError, Ui};
use axum::Router;
use axum::extract::Form;
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use spalla_api::systems::mail::{Delivery, NewMailServer, RemoveMailServer, SendTestMail, SetMailServer, ShowMail, TestMail};
use spalla_shared::resource::{MailEncryption, MailProvider};

pub fn routes() -> Router<Ui> {
    Router::new()
        .route("/settings/mail", get(show).post(save))
        .route("/settings/mail/test", post(send_test))
        .route("/settings/mail/remove", post(remove))
}

#[derive(Default, Deserialize, Serialize)]
#[serde(default)]
pub struct ServerForm {
    provider: MailProvider,
    host: String,
    /// Empty: the usual one.
    port: String,
    encryption: MailEncryption,
    sender: String,
    user: String,
    #[serde(skip_serializing)]
    password: String,
    greeting: String,
    certificate_authority: String,
    tenant: String,
    application: String,
    #[serde(skip_serializing)]
    client_secret: String,
    #[serde(skip_serializing)]
    key_file: String,
}

impl ServerForm {
    pub fn into_server(self) -> NewMailServer {
        // What is not a port is refused like port 0.
        let port = Some(self.port.trim()).filter(|port| !port.is_empty()).map(|port| port.parse::<u16>().unwrap_or(0));
        let common = NewMailServer { provider: self.provider, sender: self.sender, ..NewMailServer::default() };
        match self.provider {
            MailProvider::Smtp => NewMailServer {
                host: self.host,
                port,
                encryption: self.encryption,
                user: Some(self.user),
                password: Some(self.password),
                greeting: Some(self.greeting),
                certificate_authority: Some(self.certificate_authority),
                ..common
            },
            MailProvider::Microsoft => {
                NewMailServer { tenant: Some(self.tenant), user: Some(self.application), password: Some(self.client_secret), ..common }
            }
            MailProvider::Google => NewMailServer { password: Some(self.key_file), ..common },
        }
    }
}

/// What a form has led to.
#[derive(Default, Serialize)]
struct Outcome {
    /// What was typed, if it was refused.
    form: Option<Value>,
    problem: Option<Value>,
    /// The response to a test message.
    delivery: Option<Delivery>,
}

async fn show(client: Client) -> Result<Response, PageError> {
    page(&client, Outcome::default()).await
}

async fn page(client: &Client, outcome: Outcome) -> Result<Response, PageError> {
    let mut values = json!(outcome);
    values["mail"] = json!(client.call(ShowMail {}).await?.data);
    client.page("pages/mail.html", values).await
}

async fn save(client: Client, Form(form): Form<ServerForm>) -> Result<Response, PageError> {
    let typed = json!(form);
    match client.call(SetMailServer { body: form.into_server() }).await {
        Ok(_) => Ok(Redirect::to("/settings/mail?done=mail-saved").into_response()),
        Err(refusal) if refusal.status == 401 => Err(refusal.into()),
        Err(refusal) => page(&client, Outcome { form: Some(typed), problem: Some(refusal.problem()), delivery: None }).await,
    }
}

async fn send_test(client: Client, Form(body): Form<TestMail>) -> Result<Response, PageError> {
    let delivery = client.call(SendTestMail { body }).await?.data;
    page(&client, Outcome { delivery: Some(delivery), ..Outcome::default() }).await
}

async fn remove(client: Client) -> Result<Response, PageError> {
    client.call(RemoveMailServer {}).await?;
    Ok(Redirect::to("/settings/mail?done=settings-applied").into_response())
}
