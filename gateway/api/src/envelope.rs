//! What responses have in common: the data is in `data`, and a read says how current it is.

use crate::operation::{Schemas, add_schemas, reference};
use serde::{Deserialize, Serialize};
use spalla_shared::freshness::Freshness;
use spalla_shared::id::SiteId;
use std::collections::BTreeMap;
use utoipa::openapi::schema::{ArrayBuilder, ObjectBuilder};
use utoipa::openapi::{RefOr, Schema};
use utoipa::{IntoParams, PartialSchema, ToSchema};

/// Rows in one page of any list.
pub const PAGE_LEN_MAX: usize = 1_000;

/// The response to a read.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Read<T> {
    pub data: T,
    pub freshness: Freshness,
}

/// The response to a write, or to a read of something that is not replicated.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Data<T> {
    pub data: T,
}

/// One page of a list. To read the next one, a client passes `next` as `after`.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Page<T> {
    pub data: Vec<T>,
    /// Number of items on all pages together.
    pub total: usize,
    /// Number of items by state, whatever states the request selects. Only in lists whose items have states.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub totals: Option<BTreeMap<String, usize>>,
    /// Gateways that did not answer. Only in lists that ask other gateways.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unreachable: Option<Vec<u64>>,
    /// Buildings whose items are missing, because this gateway has no replica of their groups. A gateway there lists them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub without_sites: Vec<SiteId>,
    /// `None` on the last page.
    pub next: Option<String>,
    pub freshness: Freshness,
}

/// The query of a list without filters.
#[derive(Clone, Debug, Default, Serialize, Deserialize, IntoParams)]
pub struct PageQuery {
    /// Rows of a page, at most 1,000. Without it, the list is returned whole.
    pub limit: Option<usize>,
    /// `next` of the previous page.
    pub after: Option<String>,
}

fn with_data(data: impl Into<RefOr<Schema>>) -> ObjectBuilder {
    ObjectBuilder::new().property("data", data).required("data")
}

fn with_freshness(object: ObjectBuilder) -> RefOr<Schema> {
    object.property("freshness", reference::<Freshness>()).required("freshness").into()
}

impl<T: ToSchema> PartialSchema for Data<T> {
    fn schema() -> RefOr<Schema> {
        with_data(reference::<T>()).into()
    }
}

impl<T: ToSchema> ToSchema for Data<T> {
    fn schemas(schemas: &mut Schemas) {
        add_schemas::<T>(schemas);
    }
}

impl<T: ToSchema> PartialSchema for Read<T> {
    fn schema() -> RefOr<Schema> {
        with_freshness(with_data(reference::<T>()))
    }
}

impl<T: ToSchema> ToSchema for Read<T> {
    fn schemas(schemas: &mut Schemas) {
        add_schemas::<T>(schemas);
        add_schemas::<Freshness>(schemas);
    }
}

impl<T: ToSchema> PartialSchema for Page<T> {
    fn schema() -> RefOr<Schema> {
        let page = with_data(ArrayBuilder::new().items(reference::<T>()))
            .property("total", usize::schema())
            .required("total")
            .property("totals", BTreeMap::<String, usize>::schema())
            .property("unreachable", Vec::<u64>::schema())
            .property("without_sites", Vec::<String>::schema())
            .property("next", Option::<String>::schema());
        with_freshness(page)
    }
}

impl<T: ToSchema> ToSchema for Page<T> {
    fn schemas(schemas: &mut Schemas) {
        Read::<T>::schemas(schemas);
    }
}
