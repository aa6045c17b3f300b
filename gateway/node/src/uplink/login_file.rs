//! The login of a mesh at a control plane, in the files of a gateway: the section `[cloud]` of its configuration, and the files that it names.

use crate::config::{Cloud, Config};
use serde_json::json;
use spalla_service::file_replacement::Replacement;
use spalla_shared::cloud_messages::MeshLogin;
use std::fs::OpenOptions;
use std::io::Write;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

/// Files next to the configuration file.
const PASSWORD_FILE: &str = "cloud-password";
const CA_FILE: &str = "cloud-ca.pem";

/// What a gateway uses from its next start on. `None` if it has no login, or one that was set up by hand without a password.
pub fn read(cloud: &Cloud) -> Result<Option<MeshLogin>, String> {
    let read = |path: &PathBuf| std::fs::read_to_string(path).map_err(|error| format!("{}: {error}", path.display()));
    let (Some(username), Some(password)) = (&cloud.username, &cloud.password_file) else { return Ok(None) };
    let (password, ca) = (read(password)?.trim().to_owned(), cloud.ca.as_ref().map(read).transpose()?);
    Ok(Some(MeshLogin { url: cloud.url.clone(), username: username.clone(), password, ca }))
}

/// Adds the login to the configuration file, for the next start of the gateway. Returns the files that were written: none if the gateway has
/// this login already.
pub fn write(login: &MeshLogin, config_file: &Path) -> Result<Vec<PathBuf>, String> {
    let config = Config::read_with_environment(config_file).map_err(|error| error.to_string())?;
    if let Some(cloud) = config.cloud {
        return match read(&cloud)? {
            Some(known) if (&known.url, &known.username, &known.password) == (&login.url, &login.username, &login.password) => {
                Ok(Vec::new())
            }
            _ => Err(format!("{} connects to {} already; remove its section [cloud] first", config_file.display(), cloud.url)),
        };
    }
    let folder = config_file.parent().unwrap_or(Path::new(""));
    let mut written = vec![folder.join(PASSWORD_FILE)];
    write_secret(&written[0], &login.password)?;
    if let Some(ca) = &login.ca {
        written.push(folder.join(CA_FILE));
        write_secret(&folder.join(CA_FILE), ca)?;
    }
    let text = std::fs::read_to_string(config_file).map_err(|error| format!("{}: {error}", config_file.display()))?;
    Replacement::prepare(config_file, &format!("{}\n\n{}", text.trim_end(), section(login))).and_then(Replacement::commit)?;
    written.push(config_file.into());
    Ok(written)
}

/// Its values contain no characters that TOML treats specially, except those that JSON escapes in the same way.
fn section(login: &MeshLogin) -> String {
    let ca = login.ca.as_ref().map(|_| format!("ca = \"{CA_FILE}\"\n")).unwrap_or_default();
    format!(
        "[cloud]\nurl = {}\nusername = {}\npassword_file = \"{PASSWORD_FILE}\"\n{ca}requests = true\n",
        json!(login.url),
        json!(login.username)
    )
}

fn write_secret(path: &Path, text: &str) -> Result<(), String> {
    // Removed first, so that the mode applies.
    let _ = std::fs::remove_file(path);
    let file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(path);
    file.and_then(|mut file| writeln!(file, "{}", text.trim_end())).map_err(|error| format!("cannot write {}: {error}", path.display()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_new_section_is_a_valid_configuration() {
        let login = MeshLogin { url: "mqtts://c:1".into(), username: "acme/campus".into(), password: "x".into(), ca: Some("pem".into()) };
        let parsed: toml::Table = section(&login).parse().expect("TOML");
        let cloud: Cloud = parsed["cloud"].clone().try_into().expect("known keys");
        assert_eq!((cloud.url.as_str(), cloud.username.as_deref()), ("mqtts://c:1", Some("acme/campus")));
        assert_eq!((cloud.password_file, cloud.ca), (Some(PASSWORD_FILE.into()), Some(CA_FILE.into())));
    }
}
