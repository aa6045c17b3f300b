//! This gateway and its mesh.

pub mod backup;
pub mod certificates;
pub mod change_stream;
pub mod member_status;
pub mod members;
pub mod overview;
pub mod problems;
pub mod spares;
pub mod status;

pub(crate) const ENDPOINTS: &[&[&crate::Declaration]] = &[
    backup::ENDPOINTS,
    certificates::ENDPOINTS,
    change_stream::ENDPOINTS,
    members::ENDPOINTS,
    overview::ENDPOINTS,
    problems::ENDPOINTS,
    spares::ENDPOINTS,
    status::ENDPOINTS,
];
