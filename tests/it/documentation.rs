//! The commands and paths in the documents exist, and the guides work as they are written.

mod document;
mod error_codes;
mod guides;
mod reader;
mod reference;
mod rules;
mod terminal;

use clap::error::ErrorKind;
use document::Command;
use reader::Reader;
use spalla_demo::ports;
use std::collections::BTreeSet;

/// Words in capitals that stand for something else than a text.
const PLACEHOLDERS: [(&str, &str); 4] = [("COMMAND", "status"), ("NODE", "2"), ("TIME", "2026-01-01T00:00:00Z"), ("VERB", "open")];

#[derive(PartialEq)]
enum Usage {
    Complete,
    /// Inline code that names a command without its arguments.
    Mention,
}

/// Compares a command with the definition of the command line.
fn usage(command: &Command) -> Result<Usage, String> {
    let mut usage = Usage::Complete;
    // `[NODE]` is optional, and `PATH…` may be repeated.
    let text = if command.is_inline { command.text.replace(['[', ']', '…'], "") } else { command.text.clone() };
    for mut arguments in document::spalla_arguments(&text) {
        for argument in &mut arguments {
            if let Some((_, value)) = PLACEHOLDERS.iter().find(|(name, _)| name == argument) {
                *argument = (*value).into();
            }
        }
        let Err(error) = spalla::cli::definition().try_get_matches_from(&arguments) else { continue };
        match error.kind() {
            ErrorKind::DisplayHelp | ErrorKind::DisplayVersion => {}
            ErrorKind::MissingRequiredArgument | ErrorKind::MissingSubcommand | ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand
                if command.is_inline =>
            {
                usage = Usage::Mention;
            }
            _ => return Err(format!("{}: `{}`: {error}", command.at, arguments.join(" "))),
        }
    }
    Ok(usage)
}

#[test]
fn all_commands_in_the_documents_exist() {
    let codes = document::all().into_iter().flat_map(|document| document::read(&document));
    let commands: Vec<Command> = codes.flat_map(|code| code.commands()).collect();
    // A command after `export SPALLA_…` takes an argument from there.
    let is_export = |index: usize| index.checked_sub(1).is_some_and(|before| commands[before].text.starts_with("export SPALLA_"));
    let wrong = commands.iter().enumerate().filter(|(index, _)| !is_export(*index)).filter_map(|(_, command)| usage(command).err());
    let wrong: Vec<String> = wrong.collect();
    assert!(wrong.is_empty(), "{} of {} commands are wrong:\n{}", wrong.len(), commands.len(), wrong.join("\n"));
    assert!(commands.len() > 200, "found only {} commands", commands.len());
}

/// The pages whose commands run in one mesh. Each finds the mesh as the pages before it have left it.
const FOLLOWED: &str = "\
    people leavers privacy-requests reference/people sites reference/sites connectors reference/connectors writing-connectors \
    operations add-gateway replace-gateway restart-gateways archive-history backup restore recovery reference/operations";

/// Commands of the manuals that the test does not run, and the reason.
const NOT_RUN: &[(&str, &str)] = &[
    ("spalla run --new-mesh", "only before the first start of a mesh"),
    ("spalla run --trust-clock", "only after months without power"),
    ("spalla mesh restart-turn", "waits for a minute after a change of the leader"),
    ("spalla mesh demote NODE", "needs two voters"),
    ("spalla delete KIND NAME", "the next command is an example"),
    ("spalla recover", "names the command that recovery.md explains"),
    ("spalla login", "waits for a browser"),
    ("spalla login --person anna@example.com", "the commands before it erase her"),
    ("spalla block add --card 4711 --reason TEXT", "no one in the example has a card"),
    ("spalla block add --visit ID --reason TEXT", "needs a visit"),
    ("spalla connection confirm-deletions hrms people", "needs people who have disappeared from the other system"),
    ("spalla connector import openapi.json", "needs the description of an API"),
];

/// What a reader changes in the commands of all documents: other tests use the same machine, and the program is built.
fn on_free_ports(gateways: u16) -> Vec<(&'static str, String)> {
    let first = ports::free_block(gateways * 3).expect("free ports");
    let (mesh, api) = (first + gateways, first + 2 * gateways);
    vec![
        ("cargo build", "true".into()),
        ("spalla init mesh", format!("spalla init mesh --ports {first},{mesh},{api}")),
        ("-p 1883", format!("-p {first}")),
    ]
}

fn is_mention(command: &Command) -> bool {
    usage(command).is_ok_and(|usage| usage == Usage::Mention)
}

#[tokio::test]
async fn the_first_flow_works_as_described() {
    Reader::new(on_free_ports(1)).follow("gateway/docs/first-flow.md", is_mention).await;
}

#[tokio::test]
async fn the_first_mesh_works_as_described() {
    Reader::new(on_free_ports(3)).follow("gateway/docs/first-mesh.md", is_mention).await;
}

#[tokio::test]
async fn the_commands_of_the_manuals_work() {
    let free = |count| ports::free_block(count).expect("free ports");
    let (second_depot, restored) = (free(3), free(3));
    let mut replaced = on_free_ports(3);
    replaced.extend([
        (" --site depot=10.0.0.9", format!(" --site depot --ports {second_depot},{},{}", second_depot + 1, second_depot + 2)),
        (" --api https://10.0.0.2:8080 --api-ca api-ca.pem", String::new()),
        ("--site hq=HOST", format!("--site hq --ports {restored},{},{}", restored + 1, restored + 2)),
        ("/mnt/archive/spalla", "archive".into()),
        ("--file FILE", "--file archive/audit-mesh-*.json".into()),
        (" [NODE]", String::new()),
        ("device hq/door-1", "device hq/temperature-2".into()),
        ("site:hq~1", "site:hq".into()),
        ("--config FILE", "--config new/hq/spalla.toml".into()),
        ("MESH", "campus".into()),
        ("production", "main-entrance".into()),
        ("lockdown.yaml", "config/site-flows/lockdown.yaml".into()),
        ("acme/lockdown", r#"spalla/lockdown --input '{"site": "hq", "reason": "test"}'"#.into()),
        ("show NAME", "show scim".into()),
        ("show scim >", "show scim | sed 's/^name: scim$/name: my-hrms/' >".into()),
        // The list to import is the one that the next command of the document writes.
        ("spalla person import", "spalla person export people.xlsx && spalla person import".into()),
    ]);
    let mut reader = Reader::new(replaced);
    // The mesh of the first guide, without its visit.
    let first = ["alias ", "spalla init ", "spalla run ", "export ", "spalla mesh ", "spalla apply "];
    reader.follow("gateway/docs/first-mesh.md", |command| !first.iter().any(|start| command.text.starts_with(start))).await;
    std::fs::copy(document::repository().join("config/people.yaml"), reader.folder.path().join("people.yaml")).expect("a copy");
    let mut seen = BTreeSet::new();
    let mut not_run = BTreeSet::new();
    for document in FOLLOWED.split_whitespace() {
        let is_skipped = |command: &Command| {
            let reason = NOT_RUN.iter().find(|(text, _)| command.text == *text);
            not_run.extend(reason.map(|(text, _)| *text));
            reason.is_some() || is_mention(command) || !seen.insert(command.text.clone())
        };
        reader.follow(&format!("gateway/docs/{document}.md"), is_skipped).await;
    }
    assert_eq!(not_run.len(), NOT_RUN.len(), "remove the commands that no manual has any more from the list; it has {not_run:?}");
}
