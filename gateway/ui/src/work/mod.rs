//! The inbox: work items, requests and who is on duty.

pub mod approval;
pub mod requests;
pub mod rotas;
pub mod work_item_sketch;
pub mod work_items;
pub mod work_mail;
pub mod work_roll_calls;
pub mod work_titles;
