//! The pages, the company and the stories of the demo. A debug build reads them from the folder `assets` each time.

use anyhow::{Context, Result};

#[derive(rust_embed::RustEmbed)]
#[folder = "assets/"]
struct Files;

pub fn bytes(path: &str) -> Result<Vec<u8>> {
    let file = Files::get(path).with_context(|| format!("the demo has no file {path}"))?;
    Ok(file.data.into_owned())
}

pub fn text(path: &str) -> Result<String> {
    Ok(String::from_utf8(bytes(path)?)?)
}

#[cfg(test)]
pub fn list(prefix: &str) -> Vec<String> {
    Files::iter().filter(|path| path.starts_with(prefix)).map(|path| path.into_owned()).collect()
}
