//! Reads the head of a flow from its YAML, and changes the name or the version. Everything else stays as its author wrote it.

use spalla_shared::flow::document;

/// The value of a key under `document`.
pub fn head(text: &str, key: &str) -> Option<String> {
    Some(document::read(text).ok()?.value.get("document")?.get(key)?.as_str()?.to_owned())
}

/// `namespace/name`.
pub fn name(text: &str) -> Option<String> {
    Some(format!("{}/{}", head(text, "namespace")?, head(text, "name")?))
}

/// The name of the register whose entries the flow runs.
pub fn register(text: &str) -> Option<String> {
    Some(document::read(text).ok()?.value.get("document")?.get("metadata")?.get("spalla/register")?.as_str()?.to_owned())
}

/// `None` if the key is missing, or its value is not written out, as with an alias.
pub fn with_head(text: &str, key: &str, value: &str) -> Option<String> {
    let (old, (line, column)) = (head(text, key)?, document::read(text).ok()?.position(&format!("/document/{key}")));
    let line_start: usize = text.split_inclusive('\n').take((line as usize).saturating_sub(1)).map(str::len).sum();
    let start = line_start + text[line_start..].char_indices().nth((column as usize).saturating_sub(1))?.0;
    let at = start + text[start..].lines().next()?.find(&old)?;
    let changed = format!("{}{value}{}", &text[..at], &text[at + old.len()..]);
    (head(&changed, key).as_deref() == Some(value)).then_some(changed)
}

/// Sorts as semantic versions do, except among the pre-releases of one version.
pub fn rank(version: &str) -> ([u64; 3], bool) {
    let version = version.split('+').next().unwrap_or_default();
    let mut numbers = version.split(['.', '-']).map(|number| number.parse().unwrap_or_default());
    (std::array::from_fn(|_| numbers.next().unwrap_or_default()), !version.contains('-'))
}

pub fn version_after(version: &str) -> String {
    let ([major, minor, patch], is_release) = rank(version);
    format!("{major}.{minor}.{}", patch.saturating_add(is_release.into()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_version_of_the_flow_changes() {
        let text = "# Für 1.0.3\ndocument: { title: Tür 1.0.3, dsl: '1.0.3', version: \"1.0.3\" } # 1.0.3\ndo: []\n";
        assert_eq!(with_head(text, "version", "1.0.4"), Some(text.replace("\"1.0.3\"", "\"1.0.4\"")));
        assert_eq!(with_head("document: { dsl: &v '1.0.3', version: *v }", "name", "x"), None);
    }

    #[test]
    fn the_next_version_is_higher() {
        assert_eq!([version_after("1.9.9"), version_after("2.0.0-rc.1")], ["1.9.10", "2.0.0"]);
        assert!(rank("1.10.0") > rank("1.9.0") && rank("2.0.0") > rank("2.0.0-rc.1"));
    }
}
