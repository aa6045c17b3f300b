//! A control plane in this process and in memory, which accepts every client. For tests.

use crate::control_plane::ControlPlane;
use crate::ingest::broker_hooks::Access;
use crate::ingest::report::GroupName;
use crate::store::{Store, Totals};
use anyhow::{Context, Result};
use spalla_broker::server::BrokerConfig;
use std::net::SocketAddr;
use std::time::Duration;

pub struct TestCloud {
    pub address: SocketAddr,
    control_plane: ControlPlane,
    group: GroupName,
}

impl TestCloud {
    pub async fn start(organisation: &str, mesh: &str) -> Result<Self> {
        let config = BrokerConfig { tcp: Some(SocketAddr::from(([127, 0, 0, 1], 0))), ..BrokerConfig::default() };
        let store = Store::in_memory()?;
        let control_plane = ControlPlane::start(config, Access::Everybody, store, Duration::MAX).await?;
        let address = control_plane.broker.addresses().tcp.context("the broker of the cloud has no address")?;
        Ok(Self { address, control_plane, group: GroupName::parse(organisation, mesh).context("invalid name of the mesh")? })
    }

    /// What the cloud has received from the mesh group.
    pub async fn totals(&self) -> Result<Totals> {
        Ok(self.control_plane.store.totals(self.group.clone()).await?)
    }

    pub async fn stop(&self) {
        self.control_plane.stop().await;
    }
}
