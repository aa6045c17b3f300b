//! The mail server, saved and tried in one step.

use super::steps::{self, Step};
use crate::client::Client;
use crate::settings::mail::ServerForm;
use crate::{PageError, Ui};
use axum::Router;
use axum::extract::Form;
use axum::response::Response;
use axum::routing::get;
use serde_json::{Value, json};
use spalla_api::systems::mail::{SendTestMail, SetMailServer, ShowMail, TestMail};

pub fn routes() -> Router<Ui> {
    Router::new().route("/setup/mail", get(show).post(save))
}

async fn show(client: Client) -> Result<Response, PageError> {
    page(&client, json!({ "form": null, "delivery": null })).await
}

async fn page(client: &Client, mut values: Value) -> Result<Response, PageError> {
    values["mail"] = json!(client.call(ShowMail {}).await?.data);
    let mut progress = steps::progress(client).await?;
    // A server that has just refused the test message does not count as done.
    progress.has_mail_server &= values["delivery"].is_null();
    steps::page(client, &progress, Step::Mail, "pages/setup_mail.html", values).await
}

async fn save(client: Client, Form(form): Form<ServerForm>) -> Result<Response, PageError> {
    let (typed, own_address) = (json!(form), client.me().await?.person.filter(|person| person.contains('@')));
    let tried = async {
        client.call(SetMailServer { body: form.into_server() }).await?;
        let Some(to) = own_address else { return Ok(None) };
        client.call(SendTestMail { body: TestMail { to } }).await.map(|sent| Some(sent.data))
    };
    match tried.await {
        Ok(None) => steps::onward(&client, Step::Mail, "settings-applied").await,
        Ok(Some(delivery)) if delivery.accepted => steps::onward(&client, Step::Mail, "setup-mail-sent").await,
        Ok(Some(delivery)) => page(&client, json!({ "form": typed, "delivery": delivery })).await,
        Err(refusal) => page(&client, json!({ "form": typed, "delivery": null, "problem": steps::problem(refusal)? })).await,
    }
}
