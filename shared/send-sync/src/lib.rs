//! `#[derive(SendSync)]` proves once that a large type is `Send` and `Sync`.
//!
//! Otherwise the compiler visits every type inside it again for nearly each task, handler and future that holds it. For the state of a
//! group, those are thousands of types.

use proc_macro::TokenStream;
use quote::quote;
use syn::{Data, DeriveInput, Error, Field, parse_macro_input};

/// Implements `Send` and `Sync` by the rule of the compiler: each field must be both.
///
/// ```
/// #[derive(spalla_send_sync::SendSync)]
/// enum Shared {
///     Text(std::sync::Arc<str>),
/// }
/// ```
///
/// ```compile_fail,E0277
/// #[derive(spalla_send_sync::SendSync)]
/// enum NotSend {
///     Text(std::rc::Rc<str>),
/// }
/// ```
///
/// ```compile_fail,E0277
/// #[derive(spalla_send_sync::SendSync)]
/// struct NotSync {
///     count: std::cell::Cell<u8>,
/// }
/// ```
#[proc_macro_derive(SendSync)]
pub fn derive_send_sync(input: TokenStream) -> TokenStream {
    let input = parse_macro_input!(input as DeriveInput);
    let name = &input.ident;
    let fields: Vec<&Field> = match &input.data {
        Data::Struct(data) if input.generics.params.is_empty() => data.fields.iter().collect(),
        Data::Enum(data) if input.generics.params.is_empty() => data.variants.iter().flat_map(|variant| &variant.fields).collect(),
        _ => return Error::new_spanned(name, "`SendSync` is for structs and enums without parameters").to_compile_error().into(),
    };
    let types = fields.iter().map(|field| &field.ty);
    quote! {
        #[allow(unsafe_code)]
        const _: () = {
            const fn is_send_and_sync<T: ?Sized + ::core::marker::Send + ::core::marker::Sync>() {}
            #(is_send_and_sync::<#types>();)*

            // SAFETY: the lines above compile only if each field is `Send` and `Sync`.
            unsafe impl ::core::marker::Send for #name {}
            unsafe impl ::core::marker::Sync for #name {}
        };
    }
    .into()
}
