//! `spalla cloud`: runs the control plane, and connects the mesh of a gateway to one.

use crate::cli::client::{Client, Connection};
use crate::cli::gateways::rollout::{self, RolloutArgs};
use crate::cli::output::{self, cell, outln};
use crate::cli::runtime;
use anyhow::{Context, Result, bail};
use serde_json::json;
use spalla_api::mesh::members::{ShareCloudLogin, SharedCloudLogin};
use spalla_cloud::run as control_plane;
use spalla_cloud::run::{CloudArgs, StoreArgs};
use spalla_node::config::Config;
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

#[derive(clap::Subcommand)]
pub enum CloudCommand {
    /// Run a control plane: the state, alarms and events of all buildings on one page.
    Run(Box<CloudArgs>),
    /// Add an operator of all organisations to the control plane, or replace the password of one. The control plane may be running.
    Operator(OperatorArgs),
    /// Connect the mesh of this gateway to a control plane. Its page Installations creates the code.
    Claim {
        /// The code: an address that works once, within an hour.
        code: String,
    },
    /// Change the configuration of all meshes of an organisation, one after the other. `--api` is the address of the control plane.
    Rollout(RolloutArgs),
    /// Create a key that signs changes of the configuration, for `rollout --key`.
    Key {
        /// The file to write. Keep it on the machine from which you start changes, not on the control plane.
        file: PathBuf,
    },
    /// Give the login of this gateway at the control plane to all other gateways of the mesh, for example to one that was unreachable.
    Share,
}

#[derive(clap::Args)]
pub struct OperatorArgs {
    /// The name to log in with; `ORGANISATION/NAME` if several organisations have such an account.
    name: String,
    #[command(flatten)]
    store: StoreArgs,
}

pub fn run(connection: &Connection, command: CloudCommand, json: bool) -> Result<ExitCode> {
    match command {
        CloudCommand::Run(args) => control_plane::run(*args),
        CloudCommand::Operator(OperatorArgs { name, store }) => {
            let password = runtime()?.block_on(control_plane::reset_operator(&store, &name))?;
            if json {
                output::json(&json!({ "name": name, "password": password }));
            } else {
                outln!("`{name}` can log in with this password, which is shown only once: {password}");
            }
            Ok(ExitCode::SUCCESS)
        }
        CloudCommand::Claim { code } => runtime()?.block_on(async {
            let files = claim(connection, &code).await?;
            // The gateway may not be running yet.
            let others = share(connection).await;
            if json {
                output::json(&json!({ "files": files, "others": others.as_ref().ok() }));
                return Ok(ExitCode::SUCCESS);
            }
            outln!("This mesh has a login at the control plane.");
            files.iter().for_each(|file| outln!("changed: {}", file.display()));
            match others {
                Ok(others) => print_shared(&others),
                Err(error) => outln!("The other gateways do not have it yet: run `spalla cloud share` when this one runs ({error:#})"),
            }
            outln!("Restart the gateways, one after the other, to connect them.");
            Ok(ExitCode::SUCCESS)
        }),
        CloudCommand::Rollout(args) => runtime()?.block_on(rollout::run(connection, args, json)),
        CloudCommand::Key { file } => rollout::create_key(&file, json),
        CloudCommand::Share => runtime()?.block_on(async {
            let others = share(connection).await?;
            if json {
                output::json(&others);
            } else {
                print_shared(&others);
            }
            Ok(ExitCode::SUCCESS)
        }),
    }
}

/// Returns the files that were written.
async fn claim(connection: &Connection, code: &str) -> Result<Vec<PathBuf>> {
    let path = connection.config_file();
    let config = Config::read_with_environment(&path)?;
    if let Some(cloud) = config.cloud {
        bail!("{} connects to {} already; remove its section [cloud] first", path.display(), cloud.url);
    }
    let mut http = reqwest::Client::builder().timeout(Duration::from_secs(30));
    if let Some(ca) = &connection.api_ca {
        let pem = std::fs::read(ca).with_context(|| format!("--api-ca {}", ca.display()))?;
        http = http.tls_certs_merge([reqwest::Certificate::from_pem(&pem)?]);
    }
    let login = control_plane::claim(code, &config.organisation, &config.mesh, &http.build()?).await?;
    spalla_node::uplink::login_file::write(&login, &path).map_err(anyhow::Error::msg)
}

/// Shows which gateways have the login now. `connection` leads to the gateway that has it.
async fn share(connection: &Connection) -> Result<Vec<SharedCloudLogin>> {
    // `api_ca` belongs to the control plane.
    let client = Client::new(&Connection { api_ca: None, ..connection.clone() })?;
    Ok(client.call(ShareCloudLogin {}).await?.data)
}

fn print_shared(others: &[SharedCloudLogin]) {
    for other in others {
        let result = match (other.error.as_deref(), other.is_new) {
            (Some(error), _) => error,
            (None, true) => "has the login now",
            (None, false) => "has the login already",
        };
        outln!("gateway {} at {}: {result}", other.node, cell(&other.site));
    }
}
