//! The web interface: HTML pages over the public API. Links and forms work without scripts; `assets/elements` adds live updates.
//!
//! ```text
//! browser -> page (visits, doors, ...) -> Client -> the router of the API, in this process, with the session of the person
//!                                      -> templates (assets/pages) -> HTML
//! ```
//!
//! This crate has no access to the state of the gateway, only to the [`Router`] of the API.

mod access;
mod alarms;
mod approval;
mod assets;
mod audit;
mod audit_names;
mod audit_proof;
mod audit_rows;
mod badges;
mod blocks;
mod brand;
mod browser_security;
mod building_choice;
mod building_switch;
mod buildings;
mod change_over;
pub mod client;
mod concurrent_edits;
mod connections;
mod connector_categories;
mod csv_file;
mod deletion;
mod desk_equipment;
mod device_activity;
mod device_codes;
mod device_editor;
mod device_move;
mod device_parameters;
mod device_secret;
mod devices;
mod door_assistant;
mod door_import;
mod door_modes;
mod doors;
mod emergencies;
mod emergency_list;
#[cfg(test)]
mod enter_tests;
mod erasure;
mod error;
mod error_page;
mod floors;
mod flow_editor;
mod flow_runs;
mod flow_start;
mod flow_steps;
mod flow_text;
mod flows;
mod form_responses;
pub mod forms;
mod guest;
pub mod help;
mod kiosk;
mod library;
mod lockdown;
mod look_alikes;
mod machine_login;
mod mail;
mod message_words;
mod monitors;
mod muster;
mod muster_links;
mod muster_reports;
mod navigation;
mod organisation;
mod own_channels;
mod own_pin;
mod passkeys;
mod people;
mod people_import;
mod people_invitations;
mod people_list;
mod person_pairs;
mod person_photo;
mod person_roles;
mod person_suggestions;
mod pools;
mod problem_list;
mod problems;
mod qr;
mod registers;
mod reports;
mod requests;
mod resource_forms;
mod right_to_left;
mod rotas;
mod scan;
mod search;
mod sentences;
pub mod session;
mod settings;
mod setup;
mod site_editor;
mod spare_cards;
mod templates;
mod times;
mod tokens;
mod translations;
mod upload;
mod visit_desk;
mod visit_form;
mod visit_group;
mod visit_import;
mod visit_journey;
mod visit_mail;
mod visitor_languages;
mod visits;
mod watch_list;
mod work_item_sketch;
mod work_items;
mod work_mail;
mod work_roll_calls;
mod work_titles;

pub use access::editor::name_of;
pub use error::{ApiRefusal, PageError};
pub use spalla_api::segment;
pub use visitor_languages::add_languages;

use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use axum::{Router, middleware};
use client::Client;
use spalla_api::letters::Letters;
use spalla_shared::verb::Verb;

/// The words of the mails that gateways send.
pub const LETTERS: Letters = Letters {
    visit: visit_mail::write,
    badge: visit_mail::badge,
    login: translations::login_letter,
    work: work_mail::write,
    problem: problems::write,
    emergency: message_words::emergency,
    choices: message_words::choices,
    roll_call: message_words::roll_call,
    test: message_words::test,
};

#[derive(Clone)]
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
        .merge(alarms::routes())
        .merge(approval::routes())
        .merge(audit::routes())
        .merge(badges::routes())
        .merge(buildings::routes())
        .merge(change_over::routes())
        .merge(connections::routes())
        .merge(deletion::routes())
        .merge(desk_equipment::routes())
        .merge(devices::routes())
        .merge(monitors::routes())
        .merge(door_assistant::routes())
        .merge(door_import::routes())
        .merge(door_modes::routes())
        .merge(doors::routes())
        .merge(emergencies::routes())
        .merge(lockdown::routes())
        .merge(erasure::routes())
        .merge(floors::routes())
        .merge(flows::routes())
        .merge(flow_start::routes())
        .merge(forms::routes())
        .merge(guest::routes())
        .merge(help::routes(help::Server::Gateway))
        .merge(kiosk::routes())
        .merge(library::routes())
        .merge(machine_login::routes())
        .merge(mail::routes())
        .merge(muster::routes())
        .merge(muster_links::routes())
        .merge(muster_reports::routes())
        .merge(registers::routes())
        .merge(reports::routes())
        .merge(organisation::routes())
        .merge(own_channels::routes())
        .merge(own_pin::routes())
        .merge(passkeys::routes())
        .merge(people::routes())
        .merge(people_import::routes())
        .merge(person_photo::routes())
        .merge(people_invitations::routes())
        .merge(people_list::routes())
        .merge(pools::routes())
        .merge(requests::routes())
        .merge(resource_forms::routes())
        .merge(rotas::routes())
        .merge(scan::routes())
        .merge(search::routes())
        .merge(settings::routes())
        .merge(setup::routes())
        .merge(site_editor::routes())
        .merge(spare_cards::routes())
        .merge(tokens::routes())
        .merge(visit_form::routes())
        .merge(visit_group::routes())
        .merge(visit_import::routes())
        .merge(visitor_languages::routes())
        .merge(visits::routes())
        .merge(blocks::routes())
        .merge(watch_list::routes())
        .merge(work_items::routes());
    frame(pages, api, has_tls)
}

/// Adds what the pages of gateways and of the control plane share: files, error pages and the protection of forms.
pub fn frame(pages: Router<Ui>, api: Router, has_tls: bool) -> Router {
    let ui = Ui::new(api, has_tls);
    pages
        .layer(middleware::from_fn_with_state(ui.clone(), building_choice::follow))
        .merge(assets::routes())
        .merge(brand::routes())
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
        && let Some(roll_call) = muster::in_progress(&client).await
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
        () if may(Verb::Invite) && visit_desk::is_host_asked(&client).await => "/visits?mine=yes",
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
