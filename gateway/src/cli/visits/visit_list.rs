//! `spalla visit import`: the visits of a list.

use crate::cli::client::Client;
use crate::cli::error::CliError;
use crate::cli::list_file::ListFile;
use crate::cli::output::{self, cell, outln};
use anyhow::{Context, Result, bail};
use serde_json::json;
use spalla_api::ErrorCode;
use spalla_api::access::visits::booking::{CreateVisit, NewVisit};
use spalla_api::access::visits::import::{ListedVisit, PreviewVisitList, VisitListQuery};
use spalla_api::content::File;
use spalla_api::lists::ListRemarkKind;
use std::process::ExitCode;

#[derive(clap::Args)]
pub struct ImportArgs {
    #[command(flatten)]
    list: ListFile,
    /// The building of all rows. Default: that of this gateway.
    #[arg(long)]
    site: Option<String>,
    /// What is first in dates such as 3/4/2027.
    #[arg(long, value_parser = ["day", "month"])]
    order: Option<String>,
    /// What to do with rows that are hidden or struck through. Without it, a workbook that has any is refused.
    #[arg(long, value_name = "CHOICE", value_parser = ["skip", "read"])]
    marked_rows: Option<String>,
}

/// Rows that cannot be read are listed, and nothing is registered.
pub async fn import(client: &Client, ImportArgs { list, site, order, marked_rows }: ImportArgs, as_json: bool) -> Result<ExitCode> {
    let month_first = order.map(|order| order == "month");
    let read_marked = marked_rows.map(|choice| choice == "read");
    let query = VisitListQuery { site, read_marked, month_first, sheet: list.sheet.clone(), encoding: list.encoding.clone() };
    let preview = client.call(PreviewVisitList { query, body: File(list.read()?.into()) }).await?.data;
    if !preview.missing.is_empty() {
        bail!(list.unreadable(format!(
            "it has no column `{}`; its columns are {}",
            preview.missing.join("`, `"),
            preview.headings.join(", ")
        )));
    }
    if let Some(remark) = preview.remarks.iter().find(|remark| read_marked != Some(true) && remark.kind == ListRemarkKind::UnclearRows) {
        bail!(list.unreadable(format!("it has {remark}; delete the struck rows, and confirm with --marked-rows read")));
    }
    if let Some(remark) = preview.remarks.iter().find(|remark| read_marked.is_none() && remark.kind == ListRemarkKind::MarkedRows) {
        bail!(list.unreadable(format!("it has {remark}; choose with --marked-rows skip or read")));
    }
    let problems: Vec<String> = preview.rows.iter().filter_map(problem).collect();
    if !problems.is_empty() {
        bail!(CliError::new(ErrorCode::Invalid, format!("nothing was imported from {}\n{}", list.file.display(), problems.join("\n"))));
    }
    let (numbers, visits): (Vec<usize>, Vec<&NewVisit>) =
        preview.rows.iter().filter_map(|row| Some((row.number, row.visit.as_ref()?))).unzip();
    for (number, visit) in numbers.iter().zip(&visits).filter(|_| !list.dry_run) {
        let created = client.call(CreateVisit { body: (*visit).clone() }).await;
        created.with_context(|| format!("the import stopped at row {number}; repeat it to register the remaining rows"))?;
    }
    let known = preview.rows.len() - visits.len();
    if as_json {
        output::json(&json!({ "visits": visits, "known": known, "remarks": preview.remarks, "dry_run": list.dry_run }));
        return Ok(ExitCode::SUCCESS);
    }
    let line = |visit: &&NewVisit| {
        let plate = visit.car.as_ref().map(|car| &car.plate);
        vec![cell(&visit.visitor.name), cell(&visit.host), cell(&visit.from), cell(&visit.until), cell(&visit.room), cell(&plate)]
    };
    output::table(&["VISITOR", "HOST", "FROM", "UNTIL", "ROOM", "PLATE"], &visits.iter().map(line).collect::<Vec<_>>(), "no new visits");
    preview.remarks.iter().for_each(|remark| outln!("{remark}"));
    outln!("{} new, {known} registered before{}", visits.len(), if list.dry_run { "; nothing was changed (--dry-run)" } else { "" });
    Ok(ExitCode::SUCCESS)
}

fn problem(row: &ListedVisit) -> Option<String> {
    let problem = row.problem.as_ref()?;
    let place = problem.column.as_ref().map(|column| format!(", {column} `{}`", problem.value.as_deref().unwrap_or_default()));
    let option = if problem.reason.as_deref() == Some("cell-order") { " (--order)" } else { "" };
    Some(format!("row {} ({}){}: {}{option}", row.number, row.name, place.unwrap_or_default(), problem.message))
}
