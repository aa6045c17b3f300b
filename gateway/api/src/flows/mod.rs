//! Flows, their instances and work items.

pub mod diagrams;
pub mod duty;
pub mod group_selection;
pub mod instance_start;
pub mod instance_trace;
pub mod instances;
pub mod pools;
pub mod requests;
pub mod scenarios;
pub mod settings;
pub mod versions;
pub mod work_item_links;
pub mod work_items;

pub use group_selection::GroupQuery;

pub(crate) const ENDPOINTS: &[&[&crate::Declaration]] = &[
    diagrams::ENDPOINTS,
    duty::ENDPOINTS,
    instance_start::ENDPOINTS,
    instance_trace::ENDPOINTS,
    instances::ENDPOINTS,
    pools::ENDPOINTS,
    requests::ENDPOINTS,
    scenarios::ENDPOINTS,
    settings::ENDPOINTS,
    versions::ENDPOINTS,
    work_item_links::ENDPOINTS,
    work_items::ENDPOINTS,
];
