//! Which mail server this gateway uses: the one in its configuration file, otherwise that of the mesh. Reads only the gateway's own copy of
//! the state, so it also works while the building is cut off.

use crate::mesh::secrets::MeshSecrets;
use spalla_api::systems::mail::MailSource;
use spalla_consensus::GroupRef;
use spalla_shared::id::NodeId;
use spalla_shared::resource::MailServer;
use spalla_systems::mail::{Mailer, Outbox, ServerInFile, ServerInForce};
use spalla_systems::secrets::SecretFolder;

#[derive(Clone)]
pub struct MailSettings {
    /// `[notify.mail]`.
    pub file: Option<ServerInFile>,
    /// The mesh group.
    pub mesh: GroupRef,
    pub secrets: MeshSecrets,
    pub outbox: Outbox,
}

impl MailSettings {
    /// `None`: neither the configuration file nor the mesh has a mail server.
    pub fn mailer(&self, secrets: &SecretFolder) -> Option<Mailer> {
        Some(Mailer::new(self.in_force()?, secrets.clone(), self.outbox.clone()))
    }

    pub fn in_force(&self) -> Option<ServerInForce> {
        if let Some(file) = &self.file {
            return Some(ServerInForce::File(file.clone()));
        }
        let state = self.mesh.state().read();
        let server = state.mail_server()?.clone();
        let password = server
            .destination()
            .map(|destination| self.secrets.open(&state, MailServer::SECRET, &destination).map_err(|error| error.to_string()));
        Some(ServerInForce::Mesh { server, password })
    }

    pub fn source(&self) -> MailSource {
        match self.in_force() {
            Some(ServerInForce::File(_)) => MailSource::File,
            Some(ServerInForce::Mesh { password: Some(Err(_)), .. }) => MailSource::NoPassword,
            Some(ServerInForce::Mesh { .. }) => MailSource::Mesh,
            None => MailSource::None,
        }
    }
}

/// What an operator must know about the mail servers of the gateways that have reported theirs.
pub fn warnings(gateways: &[(NodeId, MailSource)], mesh_has_server: bool) -> Vec<String> {
    const SET: &str = "set one under Settings, or with `spalla mail set`";
    let with = |wanted: MailSource| {
        let nodes: Vec<String> = gateways.iter().filter(|(_, source)| *source == wanted).map(|(node, _)| node.to_string()).collect();
        (!nodes.is_empty()).then(|| format!("{} {}", if nodes.len() == 1 { "gateway" } else { "gateways" }, nodes.join(", ")))
    };
    let without = with(MailSource::None).map(|without| match with(MailSource::File) {
        Some(files) => format!("no mail server at {without}, so no mail is sent there: [notify.mail] is set only at {files}; {SET}"),
        None if mesh_has_server => format!("the mail server of the mesh has not reached {without} yet"),
        None => format!("no mail server, so no mail is sent; {SET}"),
    });
    let files = with(MailSource::File).filter(|_| mesh_has_server);
    let files = files.map(|files| format!("the mail server of the mesh is not used at {files}: [notify.mail] takes precedence there"));
    let password = with(MailSource::NoPassword).map(|without| {
        format!("the password of the mail server is missing at {without}; enter it under Settings, or with `spalla mail set --password`")
    });
    [without, files, password].into_iter().flatten().collect()
}

#[cfg(test)]
mod tests {
    use super::MailSource::{File, Mesh, NoPassword, None};
    use super::*;

    #[test]
    fn gateways_that_send_no_mail_or_use_another_server_are_named() {
        for (sources, mesh_has_server, expected) in [
            (&[Mesh, Mesh][..], true, ""),
            (&[File, File], false, ""),
            (&[None, None], false, "no mail server, so no mail is sent"),
            (
                &[File, None, None],
                false,
                "no mail server at gateways 2, 3, so no mail is sent there: [notify.mail] is set only at gateway 1",
            ),
            (&[Mesh, File], true, "the mail server of the mesh is not used at gateway 2: [notify.mail] takes precedence there"),
            (&[Mesh, NoPassword], true, "the password of the mail server is missing at gateway 2"),
        ] {
            let gateways: Vec<_> = (1..).map(NodeId).zip(sources.iter().copied()).collect();
            assert_eq!(warnings(&gateways, mesh_has_server).join("\n").split(';').next(), Some(expected), "{sources:?}");
        }
    }
}
