//! What `spalla --help` prints: the commands that most people need, by purpose. `spalla commands` lists all.

use std::fmt::Write;

struct Group {
    heading: &'static str,
    /// The name and the purpose of each.
    commands: &'static [(&'static str, &'static str)],
}

const GROUPS: [Group; 4] = [
    Group {
        heading: "Start",
        commands: &[
            ("demo", "Try Spalla on this machine"),
            ("init", "Create the files of a new mesh"),
            ("run", "Run a gateway"),
            ("login", "Log in at a gateway"),
        ],
    },
    Group {
        heading: "Daily work",
        commands: &[
            ("status", "Show the state of a gateway, and its problems"),
            ("visit", "Invite visitors, and check them in and out"),
            ("people", "List and find people"),
            ("alarms", "List the open alarms"),
            ("open", "Open a door once"),
            ("lockdown", "Lock a building down, or end that"),
            ("audit", "Read and verify the audit trail"),
        ],
    },
    Group {
        heading: "Build",
        commands: &[
            ("get", "List the resources of a kind, or print one"),
            ("apply", "Declare resources from files"),
            ("delete", "Delete a resource"),
            ("device", "Add, check and watch devices"),
            ("flow", "Check, test and draw flows"),
        ],
    },
    Group {
        heading: "Maintain",
        commands: &[
            ("mesh", "Add, replace and remove gateways"),
            ("backup", "Back up the mesh"),
            ("restore", "Restore a backup"),
            ("upgrade", "Check that the mesh is ready for this version"),
        ],
    },
];

/// Leaves out the commands that this build lacks.
pub fn describe(program: &clap::Command) -> String {
    let mut text = String::from("Usage: spalla COMMAND [OPTIONS]\n");
    for group in &GROUPS {
        let _ = writeln!(text, "\n{}:", group.heading);
        for (name, purpose) in group.commands.iter().filter(|(name, _)| program.find_subcommand(name).is_some()) {
            let _ = writeln!(text, "  {name:<10}{purpose}");
        }
    }
    text + "\n`spalla help COMMAND` explains one. `spalla commands` lists all, and their options.\n"
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_help_fits_one_screen_and_names_only_commands_that_exist() {
        let help = crate::cli::definition().render_long_help().to_string();
        assert!(help.lines().count() <= 32 && help.lines().all(|line| line.len() <= 90), "{help}");
        let expected = GROUPS.iter().flat_map(|group| group.commands).filter(|(name, _)| cfg!(feature = "demo") || *name != "demo");
        for (name, purpose) in expected {
            assert!(help.contains(purpose), "there is no command `{name}`");
        }
    }
}
