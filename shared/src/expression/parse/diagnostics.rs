//! Error messages for unknown and unsupported functions and formats.

/// Functions of jq that are intentionally not supported, with the reason.
const UNSUPPORTED: &[(&str, &str)] = &[
    ("input", "an expression has one input"),
    ("inputs", "an expression has one input"),
    ("input_filename", "an expression has one input"),
    ("input_line_number", "an expression has one input"),
    ("env", "the result must not depend on the machine it runs on"),
    ("now", "the result must not depend on the clock; take a time from `$workflow` or from an event"),
    ("halt", "it would end the process"),
    ("halt_error", "it would end the process"),
    ("debug", "an expression has no side effects"),
    ("stderr", "an expression has no side effects"),
    ("localtime", "the result must not depend on a time zone; use `gmtime`"),
    ("strflocaltime", "the result must not depend on a time zone; use `strftime`"),
    ("mktimelocal", "the result must not depend on a time zone; use `mktime`"),
    ("repeat", "it never terminates; use `while`, `until` or `limit`"),
    ("combinations", "its output grows without bound"),
    ("infinite", "numbers are finite"),
    ("nan", "numbers are finite"),
    ("isinfinite", "numbers are finite"),
    ("isnan", "numbers are finite"),
    ("isnormal", "numbers are finite"),
    ("sin", "its results differ between platforms"),
    ("cos", "its results differ between platforms"),
    ("tan", "its results differ between platforms"),
    ("exp", "its results differ between platforms"),
    ("exp2", "its results differ between platforms"),
    ("exp10", "its results differ between platforms"),
    ("log", "its results differ between platforms"),
    ("log2", "its results differ between platforms"),
    ("log10", "its results differ between platforms"),
    ("getpath_or_null", "use `getpath`"),
    ("import", "modules are not supported"),
    ("include", "modules are not supported"),
    ("modulemeta", "modules are not supported"),
    ("get_search_list", "modules are not supported"),
    ("builtins", "expressions cannot list the available functions"),
    ("rand", "the result must be the same on every replica"),
    ("random", "the result must be the same on every replica"),
    ("uuid", "the result must be the same on every replica"),
];

/// `known` contains the available functions with their arity.
pub(super) fn unknown_function(name: &str, arity: usize, known: &[(&str, usize)]) -> String {
    if let Some((_, reason)) = UNSUPPORTED.iter().find(|(unsupported, _)| *unsupported == name) {
        return format!("`{name}` is not allowed: {reason}");
    }
    let mut arities = Vec::new();
    let mut nearest: Option<(usize, &str)> = None;
    for &(other, parameters) in known {
        if other == name {
            arities.push(parameters);
        }
        let edits = distance(name, other);
        let is_nearer = nearest.is_none_or(|(best, text)| (edits, other) < (best, text));
        // Suggestions that differ in more than about a quarter of the letters are not useful.
        if is_nearer && edits <= 1 + name.chars().count() / 4 {
            nearest = Some((edits, other));
        }
    }
    if !arities.is_empty() {
        arities.sort_unstable();
        arities.dedup();
        let parameters: Vec<String> = arities.iter().map(usize::to_string).collect();
        let noun = if arities == [1] { "argument" } else { "arguments" };
        return format!("`{name}` takes {} {noun}, not {arity}", parameters.join(" or "));
    }
    match nearest {
        Some((_, other)) => format!("unknown function `{name}`; did you mean `{other}`?"),
        None => format!("unknown function `{name}`"),
    }
}

pub(super) fn unknown_format(name: &str) -> String {
    let known = super::super::builtins::format::NAMES;
    match known.iter().map(|(other, _)| (distance(name, other), *other)).min() {
        Some((edits, other)) if edits <= 2 => format!("unknown format `@{name}`; did you mean `@{other}`?"),
        _ => format!("unknown format `@{name}`"),
    }
}

/// Edit distance between two names. Names are short, because the source is.
fn distance(left: &str, right: &str) -> usize {
    let right: Vec<char> = right.chars().collect();
    let mut row: Vec<usize> = (0..=right.len()).collect();
    for (line, from) in left.chars().enumerate() {
        let mut corner = line;
        let mut previous = line + 1;
        if let Some(first) = row.first_mut() {
            *first = previous;
        }
        for (cell, to) in row.iter_mut().skip(1).zip(&right) {
            let change = corner + usize::from(from != *to);
            corner = *cell;
            previous = change.min(corner + 1).min(previous + 1);
            *cell = previous;
        }
    }
    row.last().copied().unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn probing_a_text_finds_the_semantics_of_parsing_it() {
        use crate::expression::{Expression, builtin_names};
        let calls = builtin_names().into_iter().map(|builtin| match builtin.split_once('/') {
            Some((name, "0")) => name.to_owned(),
            Some((name, arity)) => format!("{name}({})", vec!["."; arity.parse().unwrap()].join(";")),
            None => unreachable!("{builtin}"),
        });
        let others = ["", "lenght", "Main entrance", "length(1)", "$b + $a", ". 1", "now"].map(str::to_owned);
        for text in calls.chain(others) {
            assert_eq!(Expression::semantics_of(&text), Expression::parse(&text).ok().map(|parsed| parsed.semantics()), "{text}");
        }
    }

    #[test]
    fn distance_counts_edits() {
        assert_eq!(distance("lenght", "length"), 2);
        assert_eq!(distance("", "abc"), 3);
        assert_eq!(distance("keys", "keys"), 0);
        assert_eq!(distance("kes", "keys"), 1);
    }
}
