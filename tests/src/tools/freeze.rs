//! `cargo run -p spalla-tests -- freeze`: writes the next folder of `tests/baseline`, in a checkout of the released commit.

use super::upgrade::git;
use crate::baseline::installation::Installation;
use crate::baseline::interfaces::{self, Facts};
use crate::baseline::{self, copy, killed, populate};
use anyhow::{Context, Result, ensure};
use spalla_broker::clock::wall_now;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

/// Freezes the data and the interfaces of a release as the next baseline.
#[derive(clap::Args)]
pub struct Args {
    /// The released program. Default: this build.
    #[arg(long, value_name = "FILE")]
    program: Option<PathBuf>,
    /// The released commit. The commands, routes and `config` of the checkout must be those of this commit.
    #[arg(long, default_value = "HEAD")]
    revision: String,
}

pub fn run(args: Args) -> ExitCode {
    match freeze(args) {
        Ok(folder) => {
            println!("wrote {}; add interfaces/settings.toml", folder.display());
            ExitCode::SUCCESS
        }
        Err(error) => {
            eprintln!("error: {error:#}");
            ExitCode::FAILURE
        }
    }
}

fn freeze(args: Args) -> Result<PathBuf> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let commit = git(&root, &["rev-parse", "--verify", &format!("{}^{{commit}}", args.revision)])?;
    let earlier = baseline::folders();
    let is_frozen = |folder: &PathBuf| std::fs::read_to_string(folder.join("COMMIT")).is_ok_and(|known| known.trim() == commit);
    ensure!(!earlier.iter().any(is_frozen), "{commit} is a baseline already, and a baseline never changes");
    let changed = git(&root, &["diff", "--name-only", &commit, "--", "config"])?;
    ensure!(changed.is_empty(), "these files differ from {commit}; check it out first:\n{changed}");
    let program = args.program.map_or_else(std::env::current_exe, std::fs::canonicalize).context("cannot find the program")?;

    // A failure must not leave half a baseline in the repository.
    let draft = tempfile::Builder::new().prefix("spalla-baseline-").tempdir()?;
    std::fs::write(draft.path().join("COMMIT"), commit + "\n")?;
    copy(&root.join("config"), &draft.path().join("config"));
    std::fs::remove_dir_all(draft.path().join("config/monitoring"))?;
    tokio::runtime::Builder::new_multi_thread().enable_all().build()?.block_on(async {
        populate::populate(&program, draft.path()).await;
        killed::write(&program, draft.path()).await;
        write_interfaces(&program, &root, &draft.path().join("interfaces")).await
    })?;
    let folder = baseline::folder(u32::try_from(earlier.len())? + 1);
    copy(draft.path(), &folder);
    Ok(folder)
}

async fn write_interfaces(program: &Path, root: &Path, folder: &Path) -> Result<()> {
    std::fs::create_dir(folder)?;
    let mut installation = Installation::init(program, wall_now());
    installation.start_gateway(None).await;
    let document = installation.node.api.get("/openapi.json").await.body;
    std::fs::write(folder.join("openapi.json"), serde_json::to_string_pretty(&document)? + "\n")?;
    std::fs::copy(root.join("gateway/docs/cloud.asyncapi.json"), folder.join("cloud.asyncapi.json"))?;
    std::fs::copy(root.join("gateway/cloud/openapi.json"), folder.join("control-plane.openapi.json"))?;
    let lines = |facts: Facts| facts.into_iter().map(|fact| fact + "\n").collect::<String>();
    std::fs::write(folder.join("commands.txt"), lines(interfaces::commands()))?;
    std::fs::write(folder.join("control-plane.txt"), lines(interfaces::control_plane_routes()))?;
    Ok(())
}
