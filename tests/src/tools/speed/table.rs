//! The results and their goals.

#[derive(Default)]
pub struct Table {
    lines: Vec<String>,
    missed: usize,
}

impl Table {
    /// Also prints the row as progress.
    pub fn add(&mut self, what: &str, measured: &str, goal: &str, holds: bool) {
        let line = format!("| {what} | {measured} | {goal} | {} |", if holds { "yes" } else { "no" });
        eprintln!("{line}");
        self.lines.push(line);
        self.missed += usize::from(!holds);
    }

    pub fn at_most(&mut self, what: &str, measured: f64, goal: f64, unit: &str) {
        self.add(what, &format!("{measured:.1} {unit}"), &format!("at most {goal} {unit}"), measured <= goal);
    }

    /// The goal is a multiple of another measurement, `base`.
    pub fn at_most_times(&mut self, what: &str, measured: f64, base: f64, goal: f64, unit: &str) {
        let ratio = measured / base;
        let text = format!("{ratio:.2} times ({measured:.2} against {base:.2} {unit})");
        self.add(what, &text, &format!("at most {goal} times"), ratio <= goal);
    }

    pub fn all_hold(&self) -> bool {
        self.missed == 0
    }

    pub fn markdown(&self) -> String {
        format!("| what | measured | goal | holds |\n|---|---|---|---|\n{}", self.lines.join("\n"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_goal_holds_up_to_its_limit_and_never_without_a_base() {
        for (measured, base, holds) in [(6.0, 2.0, true), (6.1, 2.0, false), (0.0, 0.0, false)] {
            let mut table = Table::default();
            table.at_most_times("card", measured, base, 3.0, "ms");
            table.at_most("memory", 35.0, 35.0, "MiB");
            assert_eq!(table.all_hold(), holds, "{}", table.markdown());
            assert!(table.markdown().ends_with("| memory | 35.0 MiB | at most 35 MiB | yes |"));
        }
    }
}
