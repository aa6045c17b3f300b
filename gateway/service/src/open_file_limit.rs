//! The limit of open files of this process. Connections and files share it: without a reserve, a guest who opens many connections keeps
//! the gateway from writing its log and snapshots.

use nix::sys::resource::{Resource, getrlimit, setrlimit};
use spalla_broker::server::Limits;

/// More than all listeners together can use with the default limits.
const OPEN_FILES_WANTED: u64 = 65_536 * 2;
/// For files, and for the mesh listener and the API, which have limits of their own.
const RESERVE: u64 = 2_048;

/// Raises the soft limit as far as the hard limit allows, and returns it. Services usually start with a soft limit of 1,024.
pub fn raise_limit() -> u64 {
    let (soft, hard) = match getrlimit(Resource::RLIMIT_NOFILE) {
        Ok(limits) => limits,
        Err(error) => {
            tracing::warn!(%error, "cannot read the limit of open files; assuming 1,024");
            return 1_024;
        }
    };
    let wanted = hard.min(OPEN_FILES_WANTED);
    if soft >= wanted {
        return soft;
    }
    match setrlimit(Resource::RLIMIT_NOFILE, wanted, hard) {
        Ok(()) => wanted,
        Err(error) => {
            tracing::warn!(%error, soft, hard, "cannot raise the limit of open files");
            soft
        }
    }
}

/// Reduces the connection limits of the broker, so that they and the reserve fit into `open_files`, and so that one login can use at most a
/// quarter of the connections.
pub fn fit_connections(limits: &mut Limits, open_files: u64) {
    fit_total(limits, open_files);
    limits.connections_per_principal = limits.connections_per_principal.min(limits.connections / 4).max(1);
}

fn fit_total(limits: &mut Limits, open_files: u64) {
    let available = usize::try_from(open_files - RESERVE.min(open_files / 2)).unwrap_or(usize::MAX);
    let configured = limits.connections;
    if configured.saturating_add(limits.connections_without_login) <= available {
        return;
    }
    limits.connections_without_login = limits.connections_without_login.min(available / 4).max(1);
    limits.connections = configured.min(available - limits.connections_without_login).max(1);
    tracing::warn!(
        open_files,
        configured,
        connections = limits.connections,
        "fewer devices can connect than configured, because this process may open too few files; raise its hard limit (systemd: LimitNOFILE=65536)"
    );
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn connections_leave_a_reserve_for_files() {
        let fitted = |open_files| {
            let mut limits = Limits::default();
            fit_connections(&mut limits, open_files);
            (limits.connections, limits.connections_without_login, limits.connections_per_principal)
        };
        assert_eq!(fitted(65_536), (4096, 1024, 1024));
        assert_eq!(fitted(1024), (384, 128, 96));
        for open_files in [16, 256, 1024, 4096, 7000] {
            let (connections, without_login, _) = fitted(open_files);
            assert!((connections + without_login) as u64 + RESERVE.min(open_files / 2) <= open_files, "{open_files}");
        }
    }

    #[test]
    fn soft_limit_is_raised() {
        let raised = raise_limit();
        let (soft, hard) = getrlimit(Resource::RLIMIT_NOFILE).unwrap();
        assert_eq!(soft, raised);
        assert!(soft >= hard.min(OPEN_FILES_WANTED));
    }
}
