//! `spalla cloud key|rollout`: changes the configuration of all meshes of an organisation, for example from a pipeline.

use crate::cli::client::{Client, Connection};
use crate::cli::documents::Documents;
use crate::cli::output::{self, outln};
use anyhow::{Context, Result, bail};
use ed25519_dalek::SigningKey;
use serde_json::json;
use spalla_broker::clock::wall_now;
use spalla_cloud::endpoints::rollouts::{ListRollouts, RolloutRequest, RolloutRow, StartRollout};
use spalla_cloud::rollout::{NAMED_MESHES, RolloutState};
use spalla_node::uplink::rollout_signature::{self, SignedChange};
use spalla_shared::text_file;
use spalla_shared::topic::{NAME_RULE, is_name};
use std::fs::OpenOptions;
use std::io::Write;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

const POLL_INTERVAL: Duration = Duration::from_secs(2);

#[derive(clap::Args)]
pub struct RolloutArgs {
    /// YAML file, folder with *.yaml and *.yml files, or `-` for standard input. May be repeated.
    #[arg(short, long = "file", required = true, value_name = "PATH")]
    file: Vec<PathBuf>,
    /// The organisation whose meshes get the change.
    #[arg(long, value_name = "NAME")]
    organisation: String,
    /// Only this mesh. May be repeated. The signature is then valid in no other mesh.
    #[arg(long = "mesh", value_name = "NAME")]
    meshes: Vec<String>,
    /// What the change is for.
    #[arg(long)]
    reason: String,
    /// Pause after each step, in which problems can show.
    #[arg(long, default_value_t = 10, value_name = "MINUTES")]
    soak: u64,
    /// Signs the change. `spalla cloud key FILE` creates the key.
    #[arg(long, value_name = "FILE")]
    key: Option<PathBuf>,
    /// Return at once. Otherwise, the command shows the progress until all meshes that answer have the change, and fails if it halts.
    #[arg(long)]
    detach: bool,
}

/// `connection` leads to the control plane.
pub async fn run(connection: &Connection, args: RolloutArgs, json: bool) -> Result<ExitCode> {
    let client = Client::new(connection)?;
    let documents = Documents::read(&args.file)?;
    let RolloutArgs { organisation, meshes, reason, soak: soak_minutes, .. } = args;
    if let Some(mesh) = meshes.iter().find(|mesh| !is_name(mesh)) {
        bail!("--mesh: `{mesh}` is not the name of a mesh; {NAME_RULE}");
    }
    let change = SignedChange { organisation: &organisation, meshes: &meshes, reason: &reason, documents: &documents.text };
    let signed = args.key.as_deref().map(read_key).transpose()?.map(|key| rollout_signature::sign(&key, &change, wall_now()));
    let full_signature = signed.unwrap_or_default();
    let label = if meshes.is_empty() { String::new() } else { format!("{NAMED_MESHES}{}", meshes.join(",")) };
    let body = RolloutRequest { organisation, label, documents: documents.text.clone(), reason, full_signature, soak_minutes };
    let id = documents.send(&client, StartRollout { body }).await?.data.id;
    if args.detach {
        if json {
            output::json(&json!({ "id": id }))
        } else {
            outln!("change {id} has started")
        }
        return Ok(ExitCode::SUCCESS);
    }
    let mut shown = String::new();
    loop {
        // The list, because the details of a rollout contain its documents.
        let rollouts = client.call(ListRollouts {}).await?.data;
        let rollout = rollouts.into_iter().find(|rollout| rollout.id == id).with_context(|| format!("change {id} was deleted"))?;
        let progress = describe(&rollout);
        if progress != shown && !json {
            outln!("{progress}");
            shown = progress;
        }
        match rollout.state {
            RolloutState::Running => tokio::time::sleep(POLL_INTERVAL).await,
            state => {
                if json {
                    output::json(&rollout);
                }
                return Ok(if state == RolloutState::Done { ExitCode::SUCCESS } else { ExitCode::FAILURE });
            }
        }
    }
}

fn describe(RolloutRow { state, detail, wave, meshes, applied, waiting, .. }: &RolloutRow) -> String {
    let state = match state {
        RolloutState::Running if *wave == 0 => return "all meshes check the change".into(),
        RolloutState::Running if *waiting > 0 => {
            return format!("step {wave}: {applied} of {meshes} meshes have the change; in {waiting} it waits for an approval");
        }
        RolloutState::Running => return format!("step {wave}: {applied} of {meshes} meshes have the change"),
        RolloutState::Halted => "halted",
        RolloutState::Done => "done",
        RolloutState::Cancelled => "cancelled",
    };
    let detail = if detail.is_empty() { String::new() } else { format!(": {detail}") };
    format!("{state}, {applied} of {meshes} meshes have the change{detail}")
}

fn read_key(path: &Path) -> Result<SigningKey> {
    let text = std::fs::read(path).and_then(text_file::decode_unicode).with_context(|| format!("cannot read {}", path.display()))?;
    let key: Option<[u8; 32]> = hex::decode(text.trim()).ok().and_then(|bytes| bytes.try_into().ok());
    let Some(key) = key else { bail!("{} is not a key; create one with `spalla cloud key FILE`", path.display()) };
    Ok(SigningKey::from_bytes(&key))
}

/// Writes a new key, and prints the public key for the gateways.
pub fn create_key(path: &Path, json: bool) -> Result<ExitCode> {
    let key = SigningKey::from_bytes(&rand::random());
    let file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(path);
    let written = file.and_then(|mut file| writeln!(file, "{}", hex::encode(key.to_bytes())));
    written.with_context(|| format!("cannot write {}", path.display()))?;
    let public = hex::encode(key.verifying_key().to_bytes());
    if json {
        output::json(&json!({ "public_key": public }));
    } else {
        outln!("Add this to the section [cloud] of the configuration of each gateway:\npublisher_keys = [\"{public}\"]");
    }
    Ok(ExitCode::SUCCESS)
}
