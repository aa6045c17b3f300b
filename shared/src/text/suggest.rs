//! "Did you mean …?": finds the known name that is most similar to a misspelled one.

use crate::unicode::Case;

/// Longer names are not compared: computing the distance takes time proportional to the product of the lengths.
const NAME_LEN_MAX: usize = 64;

/// The name in `known` with the smallest edit distance, if at most a third of the letters differ. Ignores case.
pub fn nearest<'a>(name: &str, known: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    if name.is_empty() || name.len() > NAME_LEN_MAX {
        return None;
    }
    let letters: Vec<char> = name.lower_case().chars().collect();
    let allowed = (letters.len() / 3).max(1);
    known
        .into_iter()
        .filter(|candidate| candidate.len() <= NAME_LEN_MAX)
        .map(|candidate| (distance(&letters, &candidate.lower_case().chars().collect::<Vec<_>>()), candidate))
        .filter(|(distance, _)| *distance <= allowed)
        .min()
        .map(|(_, candidate)| candidate)
}

/// "did you mean `x`?" with the nearest name in `known`; without one, the list of names if it is short.
pub fn hint<'a>(name: &str, known: impl IntoIterator<Item = &'a str> + Clone) -> Option<String> {
    if let Some(near) = nearest(name, known.clone()) {
        return Some(format!("did you mean `{near}`?"));
    }
    let all: Vec<&str> = known.into_iter().take(13).collect();
    match all.len() {
        0 | 13 => None,
        _ => Some(format!("expected one of {}", all.join(", "))),
    }
}

/// Edit distance between two words: insertions, deletions, replacements and transpositions of adjacent letters.
fn distance(a: &[char], b: &[char]) -> usize {
    let mut second_last: Vec<usize> = Vec::new();
    let mut last: Vec<usize> = (0..=b.len()).collect();
    for (i, from) in a.iter().enumerate() {
        let mut row = vec![i + 1];
        for (j, to) in b.iter().enumerate() {
            let mut best = (last[j] + usize::from(from != to)).min(last[j + 1] + 1).min(row[j] + 1);
            if i > 0 && j > 0 && a[i - 1] == *to && *from == b[j - 1] {
                best = best.min(second_last[j - 1] + 1);
            }
            row.push(best);
        }
        second_last = std::mem::replace(&mut last, row);
    }
    last[b.len()]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn typing_errors_find_the_intended_word() {
        for (typed, intended) in [
            ("swtich", Some("switch")),
            ("Switch", Some("switch")),
            ("lisen", Some("listen")),
            ("timout", Some("timeout")),
            ("xyz", None),
            ("", None),
        ] {
            assert_eq!(nearest(typed, ["switch", "listen", "timeout", "set"]), intended, "{typed}");
        }
        assert_eq!(nearest(&"x".repeat(10_000), ["x"]), None);
    }

    #[test]
    fn short_lists_are_shown_if_no_word_is_similar() {
        assert_eq!(hint("zzz", ["do", "set"]).as_deref(), Some("expected one of do, set"));
        assert_eq!(hint("zzz", []), None);
    }
}
