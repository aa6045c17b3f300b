//! The lines of a calendar, by component. The parsers of the known crates recurse with the nesting of the response, which has no limit.

use crate::unicode::Case;
use crate::value::Value;

/// `ATTENDEE;CN="Vogel, Vera";ROLE=CHAIR:mailto:vera@example.com`
pub struct Line<'l> {
    name: &'l str,
    parameters: Vec<(&'l str, &'l str)>,
    pub value: &'l str,
}

/// An event, a time zone, or one of their parts.
#[derive(Default)]
pub struct Component<'l> {
    kind: &'l str,
    lines: Vec<Line<'l>>,
    /// Alarms, or the summer and the winter of a time zone. They have no parts themselves.
    pub parts: Vec<Component<'l>>,
    pub is_complete: bool,
}

/// The events and time zones of a text whose long lines are joined. What is not a line of a calendar is ignored: some programs do not escape
/// the line breaks of a description.
pub fn components(text: &str) -> Vec<Component<'_>> {
    let mut all: Vec<Component> = Vec::new();
    for line in text.lines().filter_map(Line::read) {
        let (begins, ends) = (line.name.eq_ignore_ascii_case("BEGIN"), line.name.eq_ignore_ascii_case("END"));
        let new = Component { kind: line.value.trim(), ..Component::default() };
        if begins && (new.is("VEVENT") || new.is("VTIMEZONE")) {
            all.push(new);
        } else if let Some(open) = all.last_mut().filter(|last| !last.is_complete) {
            match open.parts.last_mut().filter(|part| !part.is_complete) {
                Some(part) if ends => part.is_complete = part.is(new.kind),
                Some(part) => part.lines.push(line),
                None if begins => open.parts.push(new),
                None if ends => open.is_complete = open.is(new.kind),
                None => open.lines.push(line),
            }
        }
    }
    all
}

impl<'l> Component<'l> {
    pub fn is(&self, kind: &str) -> bool {
        self.kind.eq_ignore_ascii_case(kind)
    }

    pub fn all(&self, name: &'static str) -> impl Iterator<Item = &Line<'l>> {
        self.lines.iter().filter(move |line| line.name.eq_ignore_ascii_case(name))
    }

    pub fn get(&self, name: &'static str) -> Option<&Line<'l>> {
        self.all(name).next()
    }
}

impl<'l> Line<'l> {
    fn read(line: &'l str) -> Option<Self> {
        let mut is_quoted = false;
        let mut start = 0;
        let mut parts = Vec::new();
        for (at, character) in line.char_indices() {
            match character {
                '"' => is_quoted = !is_quoted,
                ';' | ':' if !is_quoted => {
                    parts.push(line.get(start..at)?);
                    start = at + 1;
                    if character == ':' {
                        let parameters = parts.iter().skip(1).filter_map(|part| part.split_once('='));
                        let parameters = parameters.map(|(name, value)| (name, value.trim_matches('"'))).collect();
                        return Some(Self { name: parts.first()?, parameters, value: line.get(start..)? });
                    }
                }
                _ => {}
            }
        }
        None
    }

    pub fn parameter(&self, name: &str) -> Option<&'l str> {
        self.parameters.iter().find(|(known, _)| known.eq_ignore_ascii_case(name)).map(|(_, value)| *value)
    }

    /// A text without its escapes.
    pub fn text(&self) -> String {
        let mut text = String::with_capacity(self.value.len());
        let mut characters = self.value.chars();
        while let Some(character) = characters.next() {
            match character {
                '\\' => text.extend(characters.next().map(|escaped| if matches!(escaped, 'n' | 'N') { '\n' } else { escaped })),
                _ => text.push(character),
            }
        }
        text
    }

    /// `{ email, name, kind, answer }`.
    pub fn person(&self) -> Value {
        let address = self.value.trim();
        let email = address.get(..7).filter(|scheme| scheme.eq_ignore_ascii_case("mailto:")).and_then(|_| address.get(7..));
        let email = email.or(self.parameter("EMAIL")).map(|email| Value::from(email.lower_case()));
        let parameter = |name| self.parameter(name).map(|value| Value::from(value.lower_case()));
        let fields = [
            ("email", email),
            ("name", self.parameter("CN").map(Value::from)),
            ("kind", parameter("CUTYPE")),
            ("answer", parameter("PARTSTAT")),
        ];
        Value::object(fields.into_iter().filter_map(|(key, value)| Some((key, value?))))
    }
}
