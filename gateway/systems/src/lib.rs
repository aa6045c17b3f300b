//! Clients for the other systems of a company: web services, directories, mail servers, push services and spreadsheets. Nothing here knows the mesh.

pub mod http;
pub mod ldap;
mod local_addresses;
pub mod mail;
pub mod notification_webhook;
pub mod outcome;
pub mod secrets;
pub mod table_export;
pub mod uhppote;
pub mod web_push;
pub mod workbook;
