//! `spalla flow settings`: shows and changes the settings of a flow in a building.

use crate::cli::client::Client;
use crate::cli::error::usage_error;
use crate::cli::input::read_text;
use crate::cli::output::{self, cell, outln};
use crate::cli::resources::library::print_change;
use anyhow::{Result, bail};
use serde_json::{Value, json};
use spalla_api::flows::settings::{ChangeFlowSettings, FlowSettingsQuery, FlowSettingsView, SettingView, SettingsChange, ShowFlowSettings};
use std::collections::BTreeMap;
use std::path::Path;
use std::process::ExitCode;

/// Characters of a value in the table.
const SHOWN_LEN_MAX: usize = 60;

#[derive(clap::Args)]
pub struct SettingsArgs {
    /// The flow, NAMESPACE/NAME. One of the library is deployed with the first change.
    flow: String,
    /// The building [default: all buildings].
    #[arg(long)]
    site: Option<String>,
    /// New value of a setting: the items of a list are separated by commas, and nothing after `=` means no value. May be repeated.
    #[arg(long = "set", value_name = "NAME=VALUE")]
    values: Vec<String>,
    /// New value of a setting, read from a file: for texts with several lines. May be repeated.
    #[arg(long = "set-file", value_name = "NAME=FILE")]
    files: Vec<String>,
    /// Return a setting to the value for all buildings, or to its default. May be repeated.
    #[arg(long, value_name = "NAME")]
    reset: Vec<String>,
    /// Who may start the flow by hand: a role, or token:NAME. May be repeated, and replaces the list.
    #[arg(long = "starter", value_name = "ROLE")]
    starters: Vec<String>,
    /// Remove the list of those who may start the flow.
    #[arg(long, conflicts_with = "starters")]
    reset_starters: bool,
    /// Switch the flow on.
    #[arg(long, conflicts_with = "off")]
    on: bool,
    /// Switch the flow off. Running instances continue.
    #[arg(long)]
    off: bool,
    /// What the change is for. Shown to the people who must approve it.
    #[arg(long, default_value = "")]
    reason: String,
}

pub async fn run(client: &Client, args: SettingsArgs, json: bool) -> Result<ExitCode> {
    let Some((namespace, name)) = args.flow.split_once('/').filter(|(_, name)| !name.contains(':')) else {
        bail!(usage_error(format!("invalid flow `{}`; use NAMESPACE/NAME without a version, e.g. spalla/visitor", args.flow)));
    };
    let mut texts = BTreeMap::new();
    for (name, text) in assignments("--set", &args.values)? {
        texts.insert(name.to_owned(), text.to_owned());
    }
    for (name, file) in assignments("--set-file", &args.files)? {
        texts.insert(name.to_owned(), read_text(Path::new(file))?);
    }
    let enabled = (args.on || args.off).then_some(args.on);
    let mut result = None;
    let starters = (args.reset_starters || !args.starters.is_empty()).then_some(args.starters);
    if enabled.is_some() || starters.is_some() || !texts.is_empty() || !args.reset.is_empty() {
        let body = SettingsChange {
            site: args.site.clone(),
            enabled,
            values: BTreeMap::new(),
            texts,
            reset: args.reset,
            starters,
            reason: args.reason,
        };
        result = Some(client.call(ChangeFlowSettings { namespace: namespace.into(), name: name.into(), body }).await?.data);
    }
    let query = FlowSettingsQuery { site: args.site };
    let settings = client.call(ShowFlowSettings { namespace: namespace.into(), name: name.into(), query }).await?.data;
    if json {
        let mut settings = json!(settings);
        settings["change"] = json!(result);
        output::json(&settings);
        return Ok(ExitCode::SUCCESS);
    }
    if let Some(result) = result {
        print_change(&result);
    }
    print_settings(&settings);
    Ok(ExitCode::SUCCESS)
}

fn assignments<'a>(option: &str, all: &'a [String]) -> Result<Vec<(&'a str, &'a str)>> {
    let split = |text: &'a String| text.split_once('=').ok_or_else(|| usage_error(format!("invalid {option} `{text}`; `=` is missing")));
    Ok(all.iter().map(split).collect::<Result<_, _>>()?)
}

fn print_settings(view: &FlowSettingsView) {
    let place = view.site.as_ref().map_or_else(|| "for all buildings".to_owned(), |site| format!("at {site}"));
    let state = match () {
        () if view.is_on => "on",
        () if !view.is_deployed => "in the library only; --on deploys it",
        () if view.is_disabled => "disabled; see `spalla flow enable`",
        () if view.enabled => "off until its required settings have values",
        () => "off",
    };
    outln!("{}:{} {place}: {state}", cell(&view.flow), cell(&view.version));
    let mut lists = view.starters.iter().flat_map(|starters| [&starters.own, &starters.inherited]);
    if let Some(starters) = lists.find(|list| !list.is_empty()) {
        outln!("may be started by: {}", cell(&starters.join(", ")));
    }
    let settings = &view.settings;
    let row = |setting: &SettingView| {
        let kind = format!("{}{}", if setting.is_list { "list of " } else { "" }, cell(&setting.kind));
        let required = if setting.is_required { ", required" } else { "" };
        vec![cell(&setting.name), shown(&setting.value), cell(&setting.source), kind + required, cell(&setting.title)]
    };
    output::table(
        &["SETTING", "VALUE", "FROM", "TYPE", "TITLE"],
        &settings.iter().map(row).collect::<Vec<_>>(),
        "the flow has no settings",
    );
    for setting in settings.iter().filter(|setting| setting.is_unassigned) {
        outln!("warning: no person has the role in `{}`, so no one receives its work items", cell(&setting.name));
    }
    for (setting, people) in settings.iter().filter_map(|setting| Some((setting, setting.too_few_people?))) {
        outln!("warning: `{}` is more than the number of fire chiefs ({people}), so their votes are enough", cell(&setting.name));
    }
}

fn shown(value: &Value) -> String {
    let text = value.as_array().map_or_else(|| cell(value), |items| items.iter().map(cell).collect::<Vec<_>>().join(","));
    let text = text.split_whitespace().collect::<Vec<_>>().join(" ");
    if text.chars().count() > SHOWN_LEN_MAX { text.chars().take(SHOWN_LEN_MAX).chain(['…']).collect() } else { text }
}
