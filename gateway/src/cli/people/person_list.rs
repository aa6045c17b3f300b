//! `spalla person import|export`: people in spreadsheets and CSV files.

use crate::cli::client::Client;
use crate::cli::documents::LARGE_TIME_MAX;
use crate::cli::error::{CliError, usage_error};
use crate::cli::list_file::ListFile;
use crate::cli::output::{self, cell, outln};
use anyhow::{Context, Result, bail};
use serde_json::json;
use spalla_api::access::rules::{AccessGroupQuery, ListAccessGroups};
use spalla_api::lists::{ListRemarkKind, Sheet};
use spalla_api::people::import::mapping::{self, ATTRIBUTE_PREFIX, CERTIFICATE_PREFIX, MappingProblem};
use spalla_api::people::import::{COLUMNS, Effect, Import, MarkedRows, Names, Plan, Planned, RefusedRow, documents, refused_rows};
use spalla_api::people::sessions::{ListRoles, WhoAmI};
use spalla_api::resources::apply::{AppliedResources, ApplyQuery, ApplyResources, DeclaredPerson, DeclaredResources, ListResources};
use spalla_api::{ApiError, ErrorCode, PageQuery};
use spalla_shared::time::Timestamp;
use spalla_systems::table_export::{Format, push_csv, workbook};
use spalla_systems::workbook::ListOptions;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::process::ExitCode;

/// People in one request, if the mesh cannot take all at once.
const BATCH_LEN: usize = 500;
/// People who are named because they are missing, although nothing happens to them.
const MISSING_NAMED_MAX: usize = 20;

#[derive(clap::Args)]
pub struct ImportArgs {
    #[command(flatten)]
    list: ListFile,
    /// What a column means: 'Key fob=cards', or 'Role=' to ignore it. Fields: id, email, name, first_name, last_name, phone, roles, cards,
    /// facility_code, pin, plate, department, access_groups, active, blocked, valid_until, attribute, certificate. Columns with one field are
    /// joined.
    #[arg(long, value_name = "HEADING=FIELD", value_parser = column)]
    column: Vec<(String, Option<&'static str>)>,
    /// Whether people with this status have access: 'Leave of absence=no'.
    #[arg(long, value_name = "WORD=yes|no", value_parser = status)]
    status: Vec<(String, bool)>,
    /// Deactivate the people who are not in the list, except for you, operators, kiosks, displays, and the people of feeds and SCIM.
    #[arg(long)]
    prune: bool,
    /// Import nothing if more people are missing. Default: a tenth of the rows, at least 5.
    #[arg(long, value_name = "COUNT", requires = "prune")]
    prune_max: Option<usize>,
    /// What to do with rows that are hidden or struck through. Without it, they only take access away, and --prune is refused.
    #[arg(long, value_name = "CHOICE", value_parser = ["skip", "read", "deactivate"])]
    marked_rows: Option<String>,
}

fn column(text: &str) -> Result<(String, Option<&'static str>), String> {
    let (heading, field) = text.rsplit_once('=').ok_or("write HEADING=FIELD, such as 'Key fob=cards'")?;
    let fields = Vec::from_iter(mapping::fields());
    match fields.iter().copied().find(|known| *known == field) {
        None if !field.is_empty() => Err(format!("there is no field `{field}`; there are: {}", fields.join(", "))),
        found => Ok((heading.into(), found)),
    }
}

fn status(text: &str) -> Result<(String, bool), String> {
    match text.rsplit_once('=') {
        Some((word, choice @ ("yes" | "no"))) => Ok((word.trim().to_lowercase(), choice == "yes")),
        _ => Err("write WORD=yes or WORD=no, such as 'Leave of absence=no'".into()),
    }
}

/// Rows that cannot be read are listed, and nothing is applied.
pub async fn import(client: &Client, args: &ImportArgs, json: bool) -> Result<ExitCode> {
    let (list, dry_run) = (&args.list, args.list.dry_run);
    let marked_rows = args.marked_rows.as_deref().and_then(MarkedRows::parse).or((!args.prune).then_some(MarkedRows::Restrict));
    let mut sheet = read(args)?;
    let declared = client.call(ListResources {}).await?.data;
    let statuses = map_columns(&mut sheet, &declared, args)?;
    let mut plan = plan(client, &declared, (&sheet, &statuses), args.prune, marked_rows).await?;
    if !plan.problems.is_empty() {
        bail!(refusal(list, ErrorCode::Invalid, 0, &describe(&plan.problems)));
    }
    let rows = plan.people.iter().filter(|one| one.row.is_some()).count();
    // An export that broke off must not lock out a company.
    let (missing, missing_max) = (plan.missing.len(), args.prune_max.unwrap_or((rows / 10).max(5)));
    if args.prune && missing > missing_max {
        if !json {
            print_plan(&plan, args);
        }
        let cause = format!("{missing} people are not in the list, more than {missing_max}; if they have left, add --prune-max {missing}");
        bail!(refusal(list, ErrorCode::Invalid, 0, &cause));
    }
    let applied = apply(client, list, &plan.people).await?;
    applied.iter().for_each(|result| plan.correct(result));
    if !json {
        print_plan(&plan, args);
    }
    let changed: usize = applied.iter().map(|result| result.changed.len()).sum();
    let mut pending: usize = applied.iter().flat_map(|result| &result.pending).map(Vec::len).sum();
    if !dry_run {
        pending += take_over_pins(client, &plan, json).await?;
    }
    let findings: Vec<&String> = applied.iter().flat_map(|result| &result.findings).collect();
    findings.iter().filter(|_| !json).for_each(|finding| outln!("{}", cell(finding)));
    if json {
        let effects: Vec<&Planned> = plan.people.iter().filter(|one| one.effect != Effect::Stays).collect();
        output::json(&json!({
            "people": rows, "changed": changed, "pending": pending, "dry_run": dry_run, "findings": findings,
            "plan": effects.iter().map(|one| json!({ "id": one.person.id, "effect": one.effect, "changes": one.changes })).collect::<Vec<_>>(),
            "missing": plan.missing, "remarks": plan.remarks,
        }));
    } else if dry_run {
        outln!("{rows} people can be imported; nothing was changed (--dry-run)");
    } else if pending > 0 {
        outln!("other people must approve the new roles; `spalla change list` shows the changes");
    } else {
        outln!("{rows} people, {changed} changed");
    }
    Ok(ExitCode::SUCCESS)
}

/// Returns the number of work items that they wait for.
async fn take_over_pins(client: &Client, plan: &Plan, json: bool) -> Result<usize> {
    let mut pending = 0;
    for request in plan.pin_requests() {
        let taken = client.call(request).await.context("the people were imported, but not all their PINs; import the list again")?.data;
        pending += taken.pending.len();
        if !json {
            outln!("{} PINs set, {} people keep theirs, {} have no access yet and get none", taken.set, taken.kept, taken.unknown.len());
            taken.unknown.iter().for_each(|id| outln!("no PIN for {}", cell(id)));
        }
    }
    Ok(pending)
}

fn read(ImportArgs { list, column, prune, .. }: &ImportArgs) -> Result<Sheet, CliError> {
    let options =
        ListOptions { chosen: column, sheet: list.sheet.as_deref(), encoding: list.encoding.as_deref(), ..ListOptions::default() };
    let sheet = spalla_node::lists::read(list.read()?.into(), &COLUMNS, options).map_err(|cause| list.unreadable(cause))?;
    match sheet.remarks.iter().find(|remark| *prune && remark.kind == ListRemarkKind::IgnoredSheets) {
        Some(other) => {
            Err(list.unreadable(format!("--prune would miss the people in {}; name the complete list with --sheet", other.about)))
        }
        None => Ok(sheet),
    }
}

/// Returns the meaning of the status words.
fn map_columns(sheet: &mut Sheet, declared: &DeclaredResources, args: &ImportArgs) -> Result<BTreeMap<String, bool>, CliError> {
    mapping::complete(sheet);
    let mut statuses = BTreeMap::new();
    if let Some(saved) = declared.people_list.as_ref().filter(|saved| mapping::is_for(saved, sheet)) {
        mapping::restore(sheet, saved);
        statuses.extend(saved.statuses.iter().map(|(word, has_access)| (word.to_lowercase(), *has_access)));
    }
    mapping::choose(sheet, &Vec::from_iter(args.column.iter().map(|(heading, field)| (heading.as_str(), field.unwrap_or_default()))));
    statuses.extend(args.status.iter().cloned());
    let cause = match mapping::check(sheet) {
        Ok(()) => return Ok(statuses),
        Err(MappingProblem::NoKey) => {
            let headings = sheet.columns.iter().map(|column| &*column.heading).collect::<Vec<_>>().join(", ");
            format!("it has no column `Email` or `Employee number`; its columns are {headings}. Choose one with --column 'HEADING=id'")
        }
        Err(MappingProblem::Twice(first, second)) => format!("the columns `{first}` and `{second}` cannot be joined; choose one of them"),
    };
    Err(args.list.unreadable(cause))
}

async fn plan(
    client: &Client,
    declared: &DeclaredResources,
    (sheet, statuses): (&Sheet, &BTreeMap<String, bool>),
    prunes: bool,
    marked_rows: Option<MarkedRows>,
) -> Result<Plan> {
    if prunes && declared.people_of_systems.is_none() {
        bail!(CliError::new(ErrorCode::Unsupported, "--prune needs the permission `people`"));
    }
    let (mut roles, mut groups) = (Names::default(), Names::default());
    let has_values = |field| sheet.rows.iter().filter_map(|row| sheet.row(row)).any(|row| row.cell(field).is_some());
    if has_values("roles") {
        let all = client.all(|limit, after| ListRoles { query: PageQuery { limit, after } }).await?;
        roles = Names::new(all.data.into_iter().map(|role| (role.name, role.title)));
    }
    if has_values("access_groups") {
        let all = client.all(|limit, after| ListAccessGroups { query: AccessGroupQuery { limit, after, ..Default::default() } }).await?;
        groups = Names::new(all.data.into_iter().map(|group| (group.name, group.title)));
    }
    let me: serde_json::Value = client.call_as(WhoAmI {}).await?;
    let caller = me["data"]["person"].as_str();
    let now = Timestamp(std::time::UNIX_EPOCH.elapsed()?.as_millis().try_into()?);
    Ok(Import {
        declared,
        statuses,
        roles,
        groups,
        caller,
        usual_role: None,
        accepts_unknown_roles: true,
        removes_last_days: false,
        prunes,
        marked_rows,
        now,
    }
    .plan(sheet))
}

fn print_plan(plan: &Plan, args: &ImportArgs) {
    let line = |one: &Planned| {
        let detail = match one.effect {
            Effect::Inactive => "added as deactivated".into(),
            Effect::Goes if one.is_second_entry => "second entry of somebody who leaves".into(),
            Effect::Goes if one.row.is_none() => "not in the list".into(),
            _ => one.changes.join(", "),
        };
        let until = one.person.valid_until.as_ref().filter(|day| !day.is_empty()).map(|day| format!(" (until {day})")).unwrap_or_default();
        vec![cell(&one.effect), cell(&one.person.id), cell(&one.person.name), format!("{detail}{until}").trim().into()]
    };
    let lines: Vec<_> = plan.people.iter().filter(|one| one.effect != Effect::Stays).map(line).collect();
    output::table(&["PLAN", "PERSON", "NAME", "DETAIL"], &lines, "no one comes, changes or goes");
    if !args.prune && !plan.missing.is_empty() {
        let named = plan.missing[..plan.missing.len().min(MISSING_NAMED_MAX)].join(", ");
        let more = if plan.missing.len() > MISSING_NAMED_MAX { ", …" } else { "" };
        outln!("{} not in the list, whom only --prune deactivates: {named}{more}", plan.missing.len());
    }
    plan.remarks.iter().for_each(|remark| outln!("{remark}"));
    if args.marked_rows.is_none() && plan.remarks.iter().any(|remark| remark.kind.needs_choice()) {
        outln!("hidden and struck rows only take access away; choose otherwise with --marked-rows skip, read or deactivate");
    }
}

async fn apply(client: &Client, list: &ListFile, people: &[Planned]) -> Result<Vec<AppliedResources>, CliError> {
    let send = async |batch: &[Planned]| {
        let query = ApplyQuery { dry_run: list.dry_run, reason: "import".into(), emergency: None };
        client.call_within((batch.len() > BATCH_LEN).then_some(LARGE_TIME_MAX), ApplyResources { query, body: documents(batch) }).await
    };
    let refused = |error: ApiError, batch: &[Planned], imported: usize| {
        refusal(list, error.code, imported, &refused_rows(batch, &error.details).map_or(error.message, |rows| describe(&rows)))
    };
    let mut applied = Vec::new();
    match send(people).await {
        _ if people.is_empty() => {}
        Err(error) if people.len() > BATCH_LEN && matches!(error.code, ErrorCode::Unsupported | ErrorCode::TooLarge | ErrorCode::Limit) => {
            for batch in people.chunks(BATCH_LEN) {
                let imported = if list.dry_run { 0 } else { applied.len() * BATCH_LEN };
                applied.push(send(batch).await.map_err(|error| refused(error, batch, imported))?.data);
            }
        }
        whole => applied.push(whole.map_err(|error| refused(error, people, 0))?.data),
    }
    Ok(applied)
}

fn refusal(list: &ListFile, code: ErrorCode, imported: usize, cause: &str) -> CliError {
    let outcome = match imported {
        _ if code == ErrorCode::UnknownOutcome => "not everything may have been imported".into(),
        0 => "nothing was imported".into(),
        count => format!("only the first {count} people were imported"),
    };
    CliError::new(code, format!("{outcome} from {}\n{cause}", list.file.display()))
}

fn describe(rows: &[RefusedRow]) -> String {
    let line = |RefusedRow { row, who, problem }: &RefusedRow| {
        let place = row.map_or("not in the list".into(), |number| format!("row {number}"));
        format!("{place}{}: {problem}", who.as_ref().map(|who| format!(" ({who})")).unwrap_or_default())
    };
    rows.iter().map(line).collect::<Vec<_>>().join("\n")
}

/// The e-mail address, if it is not the id.
fn address(person: &DeclaredPerson) -> Option<&String> {
    person.contact.as_ref()?.get("email").filter(|address| address.contains('@') && !address.eq_ignore_ascii_case(&person.id))
}

/// Writes a file that [`import`] reads.
pub async fn export(client: &Client, file: &Path, json: bool) -> Result<ExitCode> {
    let people = client.call(ListResources {}).await?.data.people;
    let has_addresses = people.iter().any(|person| address(person).is_some());
    let attributes: BTreeSet<&String> = people.iter().flat_map(|person| person.attributes.iter().flat_map(BTreeMap::keys)).collect();
    let certificates: BTreeSet<&String> = people.iter().flat_map(|person| person.certificates.keys()).collect();
    let row = |person: &DeclaredPerson| {
        let active = if person.active == Some(false) { "no" } else { "yes" };
        let contact = |key: &str| person.contact.as_ref().and_then(|contact| contact.get(key)).cloned().unwrap_or_default();
        let (roles, cards) = (person.roles.join(", "), person.cards.join(", "));
        let (department, groups) =
            (person.department.clone().unwrap_or_default(), person.access_groups.clone().unwrap_or_default().join(", "));
        let mut cells = vec![
            person.id.clone(),
            person.name.clone(),
            contact("phone"),
            roles,
            cards,
            contact("plate"),
            active.to_owned(),
            department,
            groups,
            person.valid_until.clone().unwrap_or_default(),
        ];
        cells.extend(has_addresses.then(|| address(person).cloned().unwrap_or_default()));
        cells.extend(attributes.iter().map(|name| person.attributes.as_ref().and_then(|own| own.get(*name)).cloned().unwrap_or_default()));
        cells.extend(certificates.iter().map(|name| person.certificates.get(*name).cloned().unwrap_or_default()));
        cells
    };
    let mut named = Vec::from_iter(has_addresses.then(|| "Contact email".to_owned()));
    named.extend(attributes.iter().map(|name| format!("{ATTRIBUTE_PREFIX}{name}")));
    named.extend(certificates.iter().map(|name| format!("{CERTIFICATE_PREFIX}{name}")));
    let mut header = vec!["Email", "Name", "Phone", "Roles", "Cards", "Plate", "Active", "Department", "Access groups", "Valid until"];
    header.extend(named.iter().map(String::as_str));
    let rows: Vec<Vec<String>> = people.iter().map(row).collect();
    let bytes = match Format::parse(&file.extension().unwrap_or_default().to_string_lossy().to_lowercase()) {
        Some(Format::Csv) => {
            // Without this mark, Excel misreads every name with an accent.
            let mut text = String::from('\u{feff}');
            push_csv(&mut text, &header);
            rows.iter().for_each(|row| push_csv(&mut text, row));
            text.into_bytes()
        }
        Some(Format::Xlsx) => workbook("People", &header, header.len(), &rows)?,
        _ => bail!(usage_error(format!("{} must end with .xlsx or .csv", file.display()))),
    };
    std::fs::write(file, bytes).with_context(|| format!("cannot write {}", file.display()))?;
    if json {
        output::json(&json!({ "people": people.len() }))
    } else {
        outln!("{} people written to {}", people.len(), file.display())
    }
    Ok(ExitCode::SUCCESS)
}
