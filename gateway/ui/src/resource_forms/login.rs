//! The fields for the secret of a connection, a webhook or single sign-on. What is typed into them is never put on a page.

use crate::access::editor::Typed;
use serde_json::{Value, json};
use spalla_api::systems::connectors::ConnectorLogin;
use spalla_shared::flow::oauth2::{ClientAuthentication, Grant};

const PREFIX: &str = "secret-";

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Login {
    Token,
    Password,
    /// An app registration in Microsoft Entra.
    /// With its scope.
    Microsoft(&'static str),
    /// The key file of a service account, with the scope to ask for.
    Google(&'static str),
    /// A client at any other server. `has_server`: the connector knows its address and the scopes.
    Oauth {
        has_server: bool,
        grant: Grant,
        client: ClientAuthentication,
    },
    /// A token, or with the scheme `basic` a password with its user.
    Webhook,
    ClientSecret,
}

/// The name of a field, and the key of a message.
pub type Refusal = (String, &'static str);

impl Login {
    pub fn of(connector: &str, login: &ConnectorLogin) -> Option<Self> {
        Some(match (login.authentication.as_deref()?, connector) {
            ("oauth2", "microsoft-calendar") => Self::Microsoft("https://graph.microsoft.com/.default"),
            ("oauth2", "teams-direct") => Self::Microsoft("https://api.botframework.com/.default"),
            ("oauth2", "google-calendar") => Self::Google("https://www.googleapis.com/auth/calendar.readonly"),
            ("oauth2", "google-sheets") => Self::Google("https://www.googleapis.com/auth/spreadsheets"),
            ("oauth2", _) => Self::Oauth {
                has_server: login.defaults["authority"].is_string(),
                grant: serde_json::from_value(login.defaults["grant"].clone()).unwrap_or_default(),
                client: serde_json::from_value(login.defaults["client"]["authentication"].clone()).unwrap_or_default(),
            },
            ("basic" | "digest" | "login", _) => Self::Password,
            _ => Self::Token,
        })
    }

    /// The texts of its fields are `secret-NAME-FIELD`.
    pub fn name(self) -> &'static str {
        match self {
            Self::Token => "token",
            Self::Password => "password",
            Self::Microsoft(_) => "microsoft",
            Self::Google(_) => "google",
            Self::Oauth { .. } => "oauth",
            Self::Webhook => "webhook",
            Self::ClientSecret => "client",
        }
    }

    /// Without `secret-`.
    pub fn fields(self) -> Vec<&'static str> {
        match self {
            Self::Token | Self::ClientSecret => vec!["token"],
            Self::Password => vec!["username", "password"],
            Self::Microsoft(_) => vec!["tenant", "id", "secret", "certificate"],
            Self::Google(_) => vec!["key", "username"],
            Self::Oauth { has_server, grant, client } => {
                let proof: &[&str] = match (grant, client) {
                    (Grant::SamlBearer, _) | (_, ClientAuthentication::PrivateKeyJwt) => &["key"],
                    (Grant::JwtBearer, _) => &["secret", "key"],
                    (_, ClientAuthentication::None) => &[],
                    (Grant::ClientCredentials, _) if !has_server => &["secret", "certificate"],
                    _ => &["secret"],
                };
                let user: &[&str] = match grant {
                    Grant::ClientCredentials => &[],
                    Grant::JwtBearer | Grant::SamlBearer => &["username"],
                    Grant::Password => &["username", "password"],
                    Grant::RefreshToken => &["refresh_token"],
                };
                let unknown = |field| (!has_server).then_some(field);
                unknown("authority").into_iter().chain([&["id"], proof, user].concat()).chain(unknown("scopes")).collect()
            }
            Self::Webhook => vec!["token", "username"],
        }
    }

    pub fn first_field(self) -> String {
        format!("{PREFIX}{}", self.fields()[0])
    }

    /// What the API stores. `None`: nothing was typed.
    pub fn content(self, typed: &Typed) -> Result<Option<Value>, Refusal> {
        let text = |field: &str| typed.text(&format!("{PREFIX}{field}"));
        let refuse = |field: &str, why| (format!("{PREFIX}{field}"), why);
        let needed = |field: &str| Some(text(field)).filter(|text| !text.is_empty()).ok_or_else(|| refuse(field, "form-why-required"));
        if self.fields().iter().all(|field| text(field).is_empty()) {
            return Ok(None);
        }
        let client = || -> Result<Value, Refusal> {
            let (mut client, fields) = (json!({ "id": needed("id")? }), self.fields());
            let part = |field, label| pem(&text(field), label).ok_or_else(|| refuse(field, "form-why-pem"));
            if fields.contains(&"key") {
                (client["key"], client["secret"]) = (json!(part("key", "PRIVATE KEY")?), json!(text("secret")));
            } else if !text("certificate").is_empty() {
                client["authentication"] = json!("private_key_jwt");
                (client["key"], client["certificate"]) =
                    (json!(part("certificate", "PRIVATE KEY")?), json!(part("certificate", "CERTIFICATE")?));
            } else if fields.contains(&"secret") {
                client["secret"] = json!(needed("secret")?);
            }
            Ok(client)
        };
        Ok(Some(match self {
            Self::Webhook if typed.text("scheme") == "basic" => json!({ "username": needed("username")?, "password": needed("token")? }),
            Self::Token | Self::ClientSecret | Self::Webhook => json!({ "token": needed("token")? }),
            Self::Password => json!({ "username": needed("username")?, "password": needed("password")? }),
            Self::Microsoft(scope) => {
                let tenant = needed("tenant")?;
                if !tenant.chars().all(|letter| letter.is_ascii_alphanumeric() || "-.".contains(letter)) {
                    return Err(refuse("tenant", "form-why-tenant"));
                }
                json!({
                    "authority": format!("https://login.microsoftonline.com/{tenant}/oauth2/v2.0"), "endpoints": { "token": "/token" },
                    "client": client()?, "scopes": [scope],
                })
            }
            Self::Google(scope) => {
                let file: Value = serde_json::from_str(&text("key")).unwrap_or_default();
                let account = file["client_email"].as_str().zip(file["private_key"].as_str());
                let (id, key) = account.ok_or_else(|| refuse("key", "form-why-key-file"))?;
                json!({
                    "authority": "https://oauth2.googleapis.com", "endpoints": { "token": "/token" }, "scopes": [scope],
                    "grant": "urn:ietf:params:oauth:grant-type:jwt-bearer", "client": { "id": id, "secret": key },
                    "username": text("username"),
                })
            }
            Self::Oauth { has_server, .. } => {
                let mut content = json!({ "client": client()? });
                for field in self.fields().into_iter().filter(|field| ["username", "password", "refresh_token"].contains(field)) {
                    content[field] = json!(needed(field)?);
                }
                if has_server {
                    return Ok(Some(content));
                }
                let address = needed("authority")?;
                let url = reqwest::Url::parse(&address).ok().filter(|url| matches!(url.scheme(), "http" | "https"));
                let url = url.ok_or_else(|| refuse("authority", "form-why-address"))?;
                let path = url.query().map_or_else(|| url.path().to_owned(), |query| format!("{}?{query}", url.path()));
                (content["authority"], content["endpoints"]) = (json!(url.origin().ascii_serialization()), json!({ "token": path }));
                if !text("scopes").is_empty() {
                    content["scopes"] = text("scopes").split_whitespace().collect();
                }
                content
            }
        }))
    }
}

/// The first section of a PEM text whose label ends with `label`, unless it is encrypted.
fn pem(text: &str, label: &str) -> Option<String> {
    let is_named =
        |section: &&str| section.split_once("-----").is_some_and(|(name, _)| name.ends_with(label)) && !section.contains("ENCRYPTED");
    text.split("-----BEGIN ").skip(1).find(is_named).map(|section| format!("-----BEGIN {section}"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_shared::flow::oauth2::OAuth2;

    #[test]
    fn a_login_is_complete_or_empty_and_leads_to_the_server_of_its_product() {
        let content = |login: Login, typed: &[(&str, &str)]| login.content(&serde_json::from_value(json!(typed)).unwrap());
        let token_url =
            |login, typed: &[(&str, &str)]| serde_json::from_value::<OAuth2>(content(login, typed).unwrap().unwrap()).unwrap().token_url();
        let client = |first| [first, ("secret-id", "a"), ("secret-secret", "b")];
        let microsoft = token_url(Login::Microsoft("s"), &client(("secret-tenant", "acme.com")));
        assert_eq!(microsoft, "https://login.microsoftonline.com/acme.com/oauth2/v2.0/token");
        let oauth = |has_server, grant| Login::Oauth { has_server, grant, client: ClientAuthentication::default() };
        let refresh = content(oauth(true, Grant::RefreshToken), &client(("secret-refresh_token", "r")));
        assert_eq!(refresh, Ok(Some(json!({ "client": { "id": "a", "secret": "b" }, "refresh_token": "r" }))));
        let [key, certificate] = ["PRIVATE KEY", "CERTIFICATE"].map(|label| format!("-----BEGIN {label}-----\nAA\n-----END {label}-----"));
        let entra =
            |pasted: &str| content(Login::Microsoft("s"), &[("secret-tenant", "t"), ("secret-id", "a"), ("secret-certificate", pasted)]);
        assert_eq!(entra(&format!("{certificate}\n{key}")).unwrap().unwrap()["client"]["key"], key);
        assert_eq!(entra(&certificate), Err(("secret-certificate".into(), "form-why-pem")));
        assert_eq!(
            token_url(oauth(false, Grant::ClientCredentials), &client(("secret-authority", "https://a.example/x/token"))),
            "https://a.example/x/token"
        );
        let file = [("secret-key", r#"{"client_email": "a", "private_key": "b"}"#)];
        assert_eq!(token_url(Login::Google("scope"), &file), "https://oauth2.googleapis.com/token");
        assert_eq!(content(Login::Microsoft("s"), &client(("secret-tenant", "a/b"))), Err(("secret-tenant".into(), "form-why-tenant")));
        assert_eq!(content(Login::Password, &[("secret-username", "a")]), Err(("secret-password".into(), "form-why-required")));
        assert_eq!(content(Login::Password, &[]), Ok(None));
    }
}
