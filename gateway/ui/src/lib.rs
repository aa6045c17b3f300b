//! The web interface: HTML pages over the public API. Links and forms work without scripts; `assets/elements` adds live updates.
//!
//! ```text
//! browser -> page (visits, doors, ...) -> Client -> the router of the API, in this process, with the session of the person
//!                                      -> templates (assets/pages) -> HTML
//! ```
//!
//! This crate has no access to the state of the gateway, only to the [`Router`] of the API.

mod access;
mod account;
mod assets;
mod browser_security;
mod building_choice;
mod building_switch;
mod buildings;
pub mod client;
mod concurrent_edits;
mod connector_categories;
mod csv_file;
mod devices;
mod door_assistant;
mod door_import;
mod doors;
mod emergencies;
#[cfg(test)]
mod enter_tests;
mod error;
mod error_page;
mod flows;
mod form_responses;
pub mod forms;
pub mod help;
mod navigation;
mod people;
mod pools;
mod qr;
mod records;
mod registers;
mod resource_forms;
mod search;
pub mod session;
mod settings;
mod setup;
mod templates;
mod upload;
mod visits;
mod words;
mod work;

pub use access::editor::name_of;
pub use error::{ApiRefusal, PageError};
pub use spalla_api::segment;
pub use visits::visitor_languages::add_languages;

use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use axum::{Router, middleware};
use client::Client;
use spalla_api::letters::Letters;
use spalla_shared::verb::Verb;

/// The words of the mails that gateways send.
pub const LETTERS: Letters = Letters {
    visit: visits::visit_mail::write,
    badge: visits::visit_mail::badge,
    login: words::translations::login_letter,
    work: work::work_mail::write,
    problem: words::problems::write,
    emergency: words::message_words::emergency,
    choices: words::message_words::choices,
    roll_call: words::message_words::roll_call,
    test: words::message_words::test,
};

#[derive(Clone, spalla_shared::SendSync)]
pub struct Ui {
    api: Router,
    has_tls: bool,
    answers: form_responses::Answers,
}

impl Ui {
    fn new(api: Router, has_tls: bool) -> Self {
        Self { api, has_tls, answers: form_responses::Answers::default() }
    }
}

/// The pages. `api` is the router of the API; `has_tls`: browsers reach this gateway over HTTPS.
pub fn router(api: Router, has_tls: bool) -> Router {
    let pages = Router::new()
        .route("/", get(home))
        .route("/style", get(style))
        .merge(session::routes())
        .merge(access::routes())
        .merge(doors::alarms::routes())
        .merge(work::approval::routes())
        .merge(records::audit::routes())
        .merge(people::badges::routes())
        .merge(buildings::routes())
        .merge(emergencies::change_over::routes())
        .merge(settings::connections::routes())
        .merge(settings::deletion::routes())
        .merge(visits::desk_equipment::routes())
        .merge(devices::routes())
        .merge(devices::monitors::routes())
        .merge(door_assistant::routes())
        .merge(door_import::routes())
        .merge(doors::door_modes::routes())
        .merge(doors::routes())
        .merge(emergencies::routes())
        .merge(emergencies::lockdown::routes())
        .merge(people::erasure::routes())
        .merge(doors::floors::routes())
        .merge(flows::routes())
        .merge(flows::flow_start::routes())
        .merge(forms::routes())
        .merge(visits::guest::routes())
        .merge(help::routes(help::Server::Gateway))
        .merge(visits::kiosk::routes())
        .merge(flows::library::routes())
        .merge(account::machine_login::routes())
        .merge(settings::mail::routes())
        .merge(emergencies::muster::routes())
        .merge(emergencies::muster_links::routes())
        .merge(emergencies::muster_reports::routes())
        .merge(registers::routes())
        .merge(records::reports::routes())
        .merge(settings::organisation::routes())
        .merge(account::own_channels::routes())
        .merge(account::own_pin::routes())
        .merge(account::passkeys::routes())
        .merge(people::routes())
        .merge(people::people_import::routes())
        .merge(people::person_photo::routes())
        .merge(people::people_invitations::routes())
        .merge(people::people_list::routes())
        .merge(pools::routes())
        .merge(work::requests::routes())
        .merge(resource_forms::routes())
        .merge(work::rotas::routes())
        .merge(visits::scan::routes())
        .merge(search::routes())
        .merge(settings::routes())
        .merge(setup::routes())
        .merge(settings::site_editor::routes())
        .merge(people::spare_cards::routes())
        .merge(settings::tokens::routes())
        .merge(visits::visit_form::routes())
        .merge(visits::visit_group::routes())
        .merge(visits::visit_import::routes())
        .merge(visits::visitor_languages::routes())
        .merge(visits::routes())
        .merge(doors::blocks::routes())
        .merge(doors::watch_list::routes())
        .merge(work::work_items::routes());
    frame(pages, api, has_tls)
}

/// Adds what the pages of gateways and of the control plane share: files, error pages and the protection of forms.
pub fn frame(pages: Router<Ui>, api: Router, has_tls: bool) -> Router {
    let ui = Ui::new(api, has_tls);
    pages
        .layer(middleware::from_fn_with_state(ui.clone(), building_choice::follow))
        .merge(assets::routes())
        .merge(visits::brand::routes())
        .layer(middleware::from_fn_with_state(ui.clone(), access::confirmation::ask))
        .layer(middleware::from_fn_with_state(ui.clone(), error_page::show))
        .layer(middleware::from_fn_with_state(ui.clone(), form_responses::keep))
        .layer(middleware::from_fn(browser_security::protect))
        .with_state(ui)
}

/// Leads to the page that a person needs most.
async fn home(client: Client) -> Result<Response, PageError> {
    let me = client.me().await?;
    let may = |verb: Verb| me.permissions.contains(&verb) || me.limited_permissions.contains(&verb);
    let may_mark = may(Verb::View) && may(Verb::Muster);
    let has_work = me.open_work_items != Some(0);
    if let Some(post) = emergencies::post_of(&me) {
        return Ok(Redirect::to(&post).into_response());
    }
    // Wardens begin at the siren, which can sound before a panel confirms the fire.
    if may_mark
        && !may(Verb::Open)
        && !may(Verb::Mesh)
        && let Some(roll_call) = emergencies::muster::in_progress(&client).await
    {
        return Ok(Redirect::to(&roll_call).into_response());
    }
    let page = match () {
        () if setup::steps::is_due(&client).await => "/setup",
        () if may(Verb::Mesh) => "/buildings",
        () if may(Verb::Open) => "/doors",
        () if may(Verb::Devices) => "/devices",
        () if may(Verb::Flows) => "/flows",
        // The tablet of release 0.1.0.
        () if may(Verb::Start) && me.permissions.iter().all(|verb| matches!(verb, Verb::Start | Verb::Kiosk)) => "/kiosk",
        () if may(Verb::Start) => "/visits",
        () if may(Verb::Audit) => "/audit",
        () if may(Verb::Invite) && !has_work => "/visits",
        () if may(Verb::Invite) && visits::visit_desk::is_host_asked(&client).await => "/visits?mine=yes",
        () if may(Verb::Kiosk) => "/kiosk",
        () if may_mark && !has_work => "/muster",
        () if me.has_registers && !has_work => "/registers",
        () => "/my-work",
    };
    Ok(Redirect::to(page).into_response())
}

/// Shows every part of the visual language, for people who build pages.
async fn style(client: Client) -> Result<Response, PageError> {
    client.page("pages/style.html", serde_json::json!({})).await
}
