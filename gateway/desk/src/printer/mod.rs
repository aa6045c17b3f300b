//! Sends a badge to a printer, at most once: each copy opens doors. Only a job that the printer has refused is sent again, and one that it
//! has not finished in time is withdrawn. So a job ends by itself, and must not be dropped.

pub mod ipp;
mod job;
mod pdf;
mod pwg_raster;
#[cfg(test)]
mod troubles;
pub mod zpl;
pub mod zpl_status;

pub use job::{PrintError, Printed};
