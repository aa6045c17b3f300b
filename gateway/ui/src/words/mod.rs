//! Texts, dates and labels in the language of the reader.

pub mod look_alikes;
pub mod message_words;
pub mod problems;
pub mod reader;
pub mod right_to_left;
pub mod times;
pub mod translations;
