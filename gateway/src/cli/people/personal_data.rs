//! `spalla person data|erase`: requests of people under the GDPR.

use crate::cli::client::Client;
use crate::cli::error::usage_error;
use crate::cli::output::{self, cell, format_time, outln};
use anyhow::{Result, bail};
use spalla_api::people::personal_data::{
    ErasePerson, ErasurePreview, ExportPersonalData, Identifiers, PersonalVisit, PreviewErasure, SharedText,
};
use std::process::ExitCode;

pub async fn show(client: &Client, person: &str, also: &[String], json: bool) -> Result<ExitCode> {
    let body = client.call(ExportPersonalData { person: person.into(), query: Identifiers { also: also.join(";") } }).await?;
    let data = &body.data;
    output::warn_of_sites_elsewhere(&data.sites_elsewhere, "personal data");
    if json {
        output::json(data);
        return Ok(ExitCode::SUCCESS);
    }
    if let Some(declared) = &data.person {
        outln!("declared     {}, {}", cell(&declared.id), cell(&declared.name));
        for (name, value) in declared.contact.iter().flatten() {
            outln!("  {name:<10} {}", cell(value));
        }
        outln!("  roles      {}", texts(&declared.roles));
        outln!("  cards      {}", texts(&declared.cards));
    }
    for badge in &data.badges {
        outln!("badge        {} {}, {}", cell(&badge.kind), cell(&badge.number), cell(&badge.state));
    }
    if let Some(login) = &data.login {
        let password = if login.has_password { "a password" } else { "no password" };
        outln!("login        {password}, passkeys: {}", texts(&login.passkeys));
    }
    if let Some(last_seen) = &data.last_seen {
        outln!("last seen    {} at {}", format_time(&last_seen.at), cell(&last_seen.device));
    }
    for PersonalVisit { id, visit } in &data.visits {
        outln!("visit        {}: {}, host {}, {}", cell(id), cell(&visit["visitor"]["name"]), cell(&visit["host"]), cell(&visit["state"]));
    }
    for (title, count) in [("passes", data.passes.len()), ("work items", data.work_items.len()), ("running", data.running.len())] {
        outln!("{title:<12} {count}");
    }
    let history = &data.history;
    for instance in &history.instances {
        outln!(
            "flow         {} {}/{}, {}",
            cell(&instance["id"]),
            cell(&instance["namespace"]),
            cell(&instance["name"]),
            cell(&instance["status"])
        );
    }
    outln!("traces       {} lines", history.traces.len());
    for record in &history.audit {
        outln!("audit        {} {} {} {}", cell(&record["seq"]), cell(&record["actor"]), cell(&record["action"]), cell(&record["subject"]));
    }
    if !data.complete && data.sites_elsewhere.is_empty() {
        outln!("There are more records than one answer can hold.");
    } else if !data.complete {
        outln!("This is incomplete: some buildings were not searched.");
    }
    outln!("--json prints all records. Workbooks and backups are not included.");
    Ok(ExitCode::SUCCESS)
}

/// Without `yes`, only shows what it would do.
pub async fn erase(client: &Client, person: &str, also: &[String], yes: bool, json: bool) -> Result<ExitCode> {
    let identifiers = Identifiers { also: also.join(";") };
    if !yes {
        let preview = client.call(PreviewErasure { person: person.into(), query: identifiers }).await?.data;
        if json {
            output::json(&preview)
        } else {
            print_preview(&preview)
        }
        let obstacles: Vec<&str> = preview.obstacles.iter().map(|obstacle| &*obstacle.message).collect();
        bail!(usage_error(match obstacles.as_slice() {
            [] if preview.subject.as_ref().is_some_and(|subject| subject.is_active) =>
                "nothing was erased yet. It cannot be undone: check \
                the lines above, then add --yes. Deactivate a leaver first: otherwise an old list gives them their access again"
                    .into(),
            [] => "nothing was erased yet. It cannot be undone: check the lines above, then add --yes".into(),
            obstacles => obstacles.join("\n"),
        }));
    }
    let body = client.call(ErasePerson { person: person.into(), body: identifiers }).await?;
    let data = &body.data;
    if json {
        output::json(data);
        return Ok(ExitCode::SUCCESS);
    }
    print_preview(&data.erased);
    outln!("erased; records now name {}. The gateways change their files in the next minutes", cell(&data.pseudonym));
    outln!("Next: make a backup with `spalla backup` and keep it with the older ones: a restore then erases this person from them, too.");
    Ok(ExitCode::SUCCESS)
}

fn print_preview(preview: &ErasurePreview) {
    output::warn_of_sites_elsewhere(&preview.sites_elsewhere, "running flows that name the person");
    for (title, subject) in
        preview.subject.iter().map(|subject| ("who", subject)).chain(preview.matches.iter().map(|found| ("match", found)))
    {
        let visits = subject.last_visit_at.map(|at| format!("; {} visits, the latest on {}", subject.visits, format_time(&at)));
        let known = [subject.names.as_slice(), &subject.details].concat();
        outln!("{title:<12} {} ({}): {}{}", cell(&subject.id), subject.kind, cell(&texts(&known)), visits.unwrap_or_default());
    }
    if !preview.replaced.is_empty() {
        outln!("replaced     {}", cell(&preview.replaced.join("; ")));
    }
    for SharedText { text, with } in &preview.shared {
        let others = if with.is_empty() { "anybody can have this name".into() } else { format!("also of {}", with.join(", ")) };
        outln!("shared       {} stays in the records of others: {}", cell(text), cell(&others));
    }
    for remaining in &preview.remaining {
        outln!("not changed  {} mentions the person; change it yourself", cell(remaining));
    }
}

fn texts(texts: &[String]) -> String {
    if texts.is_empty() { "-".into() } else { texts.join(", ") }
}
