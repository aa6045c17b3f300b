//! The registers that the caller can see.

use crate::Access::Handler;
use crate::{Page, Read, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::field::Field;
use spalla_shared::id::SiteId;
use utoipa::ToSchema;

endpoints! {
    /// The registers whose entries the caller can see in any building, by title.
    ListRegisters {
        route: GET "/api/v1/registers",
        response: Page<RegisterRow>,
        access: Handler,
    }

    /// A register with its fields and stages.
    ShowRegister {
        route: GET "/api/v1/registers/{name}",
        path: { name: String },
        response: Read<RegisterRow>,
        errors: { 404: "No such register" },
        access: Handler,
    }
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct RegisterRow {
    pub name: String,
    pub title: String,
    /// The role that gets what has stopped or is late.
    pub owner: String,
    /// The field that names an entry.
    pub key: String,
    #[schema(value_type = Vec<Object>)]
    pub fields: Vec<Field>,
    /// The names of the fields that are asked for a new entry.
    pub form: Vec<String>,
    /// The flow that runs for each entry, as `namespace/name`. None for master data.
    pub flow: Option<String>,
    /// In the order of the flow.
    pub stages: Vec<StageRow>,
    pub target_ms: Option<u64>,
    /// Where the caller sees its entries.
    #[schema(value_type = Vec<String>)]
    pub sites: Vec<SiteId>,
    /// Where the caller can add entries.
    #[schema(value_type = Vec<String>)]
    pub adds_at: Vec<SiteId>,
    pub may_export: bool,
    /// Open entries that the caller can see, and those of them that are late or have stopped.
    pub open: usize,
    pub late: usize,
    pub stopped: usize,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct StageRow {
    pub title: String,
    pub target_ms: Option<u64>,
    /// Few entries reach it: a board shows it only while one is there.
    pub is_optional: bool,
}
