//! What a form asks for, whether a field or a JSON Schema has declared it.

use serde_json::Value;
use spalla_shared::field::{Field, FieldType};
use std::collections::BTreeMap;

#[derive(Clone, Default)]
pub struct Question {
    pub key: String,
    pub shape: Shape,
    /// Of a single value, or of the items of a list.
    pub kind: FieldType,
    pub title: Option<String>,
    pub description: Option<String>,
    pub unit: Option<String>,
    pub is_required: bool,
    pub default: Option<Value>,
    /// With their labels.
    pub choices: Vec<(Value, String)>,
    /// Further attributes of the `input`.
    pub attributes: BTreeMap<&'static str, String>,
    /// Of a group, or of each row of a table.
    pub parts: Vec<Question>,
    /// A table must not be empty.
    pub needs_row: bool,
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub enum Shape {
    #[default]
    Single,
    /// Any number of choices.
    Choices,
    /// A list with one value in each line.
    Lines,
    Group,
    Table,
    /// Anything, as YAML.
    Document,
}

impl Question {
    pub fn of_fields(fields: &[Field]) -> Vec<Self> {
        Self::of_columns(fields).into_iter().map(Self::with_ends).collect()
    }

    /// A period gets a control for each end. In a table, it stays one text.
    pub fn with_ends(self) -> Self {
        if self.shape != Shape::Single || self.kind != FieldType::Period {
            return self;
        }
        let end = |key: &str| Self { key: key.into(), kind: FieldType::Time, is_required: true, ..Self::default() };
        Self { shape: Shape::Group, parts: vec![end("from"), end("until")], ..self }
    }

    fn of_columns(fields: &[Field]) -> Vec<Self> {
        fields.iter().filter(|field| field.formula.is_none()).map(Self::of_field).collect()
    }

    fn of_field(field: &Field) -> Self {
        Self {
            key: field.name.to_string(),
            shape: if field.kind == FieldType::Rows { Shape::Table } else { Shape::Single },
            kind: field.kind,
            title: field.title.as_deref().map(str::to_owned),
            description: field.help.as_deref().map(str::to_owned),
            unit: field.unit.as_deref().map(str::to_owned),
            is_required: field.required,
            choices: field.choices.iter().map(|choice| (Value::from(&**choice), choice.to_string())).collect(),
            parts: Self::of_columns(&field.columns),
            ..Self::default()
        }
    }
}
