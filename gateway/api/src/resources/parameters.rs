//! Describes the parameters of changes. `IntoParams` cannot be derived for them, because some are headers.

use utoipa::PartialSchema;
use utoipa::openapi::Required;
use utoipa::openapi::path::{Parameter, ParameterBuilder, ParameterIn};
use utoipa::openapi::schema::{ObjectBuilder, SchemaType, Type};

pub fn query<T: PartialSchema>(name: &str, description: &str) -> Parameter {
    optional(ParameterIn::Query, name, description).schema(Some(T::schema())).build()
}

pub fn header(name: &str, description: &str) -> Parameter {
    let text = ObjectBuilder::new().schema_type(SchemaType::from_iter([Type::String, Type::Null]));
    optional(ParameterIn::Header, name, description).schema(Some(text)).build()
}

pub fn emergency() -> Parameter {
    query::<String>("override", "The reason of an emergency change: it takes effect without approval and is reviewed later")
}

fn optional(place: ParameterIn, name: &str, description: &str) -> ParameterBuilder {
    // The place comes first: the builder starts with a path parameter, which is always required.
    ParameterBuilder::new().parameter_in(place).name(name).description(Some(description)).required(Required::False)
}
