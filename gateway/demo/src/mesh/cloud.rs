//! The control plane of the demo: `spalla cloud run` in a process of its own, to which the mesh is enrolled like any other.

use super::gateway_process::{ServerProcess, run_command};
use anyhow::{Result, bail};
use serde::Deserialize;
use spalla_api::Client;
use spalla_cloud::endpoints::enrolment::{CodeRequest, CreateCode, MeshTotals, ShowMeshTotals};
use spalla_cloud::endpoints::login::{LogIn, LoginRequest};
use spalla_shared::cloud_messages::MeshLogin;
use spalla_shared::topic::is_name;
use std::net::SocketAddr;
use std::path::Path;
use std::time::Duration;
use tokio::sync::Mutex;
use tokio::time::Instant;

const OPERATOR: &str = "Carla";
const START_TIME_MAX: Duration = Duration::from_secs(30);

pub struct Cloud {
    /// Address of the pages.
    pub page: SocketAddr,
    pub mqtt: SocketAddr,
    pub login: MeshLogin,
    /// Session of the operator.
    pub session: String,
    organisation: String,
    mesh: String,
    api: Client,
    process: Mutex<ServerProcess>,
}

/// What `spalla cloud operator` reports.
#[derive(Deserialize)]
struct Operator {
    password: String,
}

impl Cloud {
    /// `port`: the first of two free ports.
    pub async fn start(folder: &Path, port: u16, organisation: &str, mesh: &str) -> Result<Self> {
        debug_assert!(is_name(organisation) && is_name(mesh));
        let operator: Operator = run_command(&format!("cloud operator {OPERATOR} --data"), folder).await?;
        let [page, mqtt] = [port, port + 1].map(|port| SocketAddr::from(([127, 0, 0, 1], port)));
        let arguments =
            format!("cloud run --listen {page} --mqtt {mqtt} --data").split(' ').map(Into::into).chain([folder.into()]).collect();
        let mut process = ServerProcess::new(arguments, folder.join("cloud.log"));
        process.start()?;
        let http = reqwest::Client::builder().timeout(Duration::from_secs(5)).no_proxy().tls_certs_only([]).build()?;
        let api = Client::http(http.clone(), &format!("http://{page}"));
        let session = log_in(&api, operator.password, &mut process).await?;
        let api = api.with_token(Some(session.clone()));
        let code = api.call(CreateCode { body: CodeRequest { organisation: String::new() } }).await?.data.code;
        let login = spalla_cloud::run::claim(&code, organisation, mesh, &http).await?;
        Ok(Self { page, mqtt, login, session, organisation: organisation.into(), mesh: mesh.into(), api, process: Mutex::new(process) })
    }

    /// What the cloud has received from the mesh group.
    pub async fn totals(&self) -> Result<MeshTotals> {
        Ok(self.api.call(ShowMeshTotals { organisation: self.organisation.clone(), mesh: self.mesh.clone() }).await?.data)
    }

    pub async fn stop(&self) {
        self.process.lock().await.stop().await;
    }
}

/// Waits until the control plane answers. Returns the session.
async fn log_in(api: &Client, password: String, process: &mut ServerProcess) -> Result<String> {
    let deadline = Instant::now() + START_TIME_MAX;
    let body = LoginRequest { person: OPERATOR.into(), password };
    loop {
        match api.call(LogIn { body: body.clone() }).await {
            Ok(login) => return Ok(login.data.token),
            Err(_) if Instant::now() < deadline && process.is_running() => tokio::time::sleep(Duration::from_millis(50)).await,
            Err(error) => bail!("the control plane did not start: {error}\n{}", process.log_tail()),
        }
    }
}
