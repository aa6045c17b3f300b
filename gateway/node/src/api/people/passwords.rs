//! Passwords of devices and service clients: generated here and returned once. Only their hashes are stored.

use rand::RngExt;
use spalla_api::ApiError;
use spalla_service::passwords;
use spalla_shared::resource::Device;
use std::sync::Arc;

/// A new password of 144 random bits, hex encoded, and its hash.
pub(crate) fn generate() -> Result<(String, Arc<str>), ApiError> {
    let mut bytes = [0u8; 18];
    rand::rng().fill(&mut bytes);
    let password = hex::encode(bytes);
    let hash = passwords::hash_generated(&password).map_err(ApiError::internal)?;
    Ok((password, hash.into()))
}

/// A password that the caller has chosen, and its hash.
pub(crate) async fn chosen(password: String) -> Result<(String, Arc<str>), ApiError> {
    let hash = passwords::hash_in_background(&password).await.map_err(ApiError::internal)?;
    Ok((password, hash))
}

/// Carries out `rotate` or `revoke`. Returns the new password, if any, and the value to store as the password hash.
pub(crate) fn change(action: &str, owner: &str) -> Result<(Option<String>, Arc<str>), ApiError> {
    match action {
        "rotate" => {
            let (password, hash) = generate()?;
            Ok((Some(password), hash))
        }
        "revoke" => Ok((None, Device::REVOKED.into())),
        _ => Err(ApiError::not_found(format!("unknown action `{action}` for {owner}; use `rotate` or `revoke`"))),
    }
}
