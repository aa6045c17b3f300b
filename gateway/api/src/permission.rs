//! Who may call an endpoint.

use spalla_shared::verb::Verb;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Access {
    /// The permission and where it is needed.
    Needs(Verb, Scope),
    /// One of two permissions.
    NeedsEither(Verb, Verb, Scope),
    /// Everybody who is logged in.
    LoggedIn,
    /// Somebody who is logged in. The permission depends on the content of the request, so the handler checks it.
    Handler,
    /// No login. If the endpoint needs another proof, such as a token in its path, the handler checks it.
    Public,
}

/// Where an endpoint acts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scope {
    /// The site in the path, `{site}`.
    Site,
    /// The whole mesh.
    Mesh,
    /// Any site.
    Any,
}

/// What a change needs that arrives through a control plane. Reads need neither.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FromCloud {
    /// It is configuration: it needs an administrator, and a signature of the organisation if the mesh has `publisher_keys`.
    Signed,
    /// It is daily operation, such as opening a door or answering a task: a responder may do it, without a signature.
    Operation,
}
