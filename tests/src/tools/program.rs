//! The program that a tool starts as its gateway or control plane.

#[derive(clap::Args, serde::Serialize)]
pub struct Program {
    /// Another build of the same source, for example that of a package. Default: this build.
    #[arg(long, value_name = "FILE", value_parser = find_file)]
    program: Option<String>,
}

impl Program {
    pub fn path(&self) -> String {
        self.program.clone().unwrap_or_else(this_program)
    }
}

pub fn this_program() -> String {
    std::env::current_exe().expect("this program has a path").display().to_string()
}

pub fn find_file(path: &str) -> Result<String, String> {
    let file = std::fs::canonicalize(path).ok().filter(|file| file.is_file());
    file.map(|file| file.display().to_string()).ok_or_else(|| "no such file; name a built gateway, such as target/dist/spalla".to_owned())
}
