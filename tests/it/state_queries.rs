//! The gateway asks the queries of the engine's subjects, so that the way in which `State` stores something can change without it.
//!
//! The fields are public, because tests, benchmarks and the conversion of old data write them. This check knows no types. It takes a value
//! for a `State` if it is declared as one, is called `state`, or is read from a group.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use syn::punctuated::Punctuated;
use syn::visit::{self, Visit};
use syn::{Expr, Member, Pat, Type};

/// The folders of the crates that depend on the engine, except for `compat`.
const FOLDERS: [&str; 7] = [
    "gateway/src",
    "gateway/cloud/src",
    "gateway/consensus/src",
    "gateway/history/src",
    "gateway/library/src",
    "gateway/node/src",
    "gateway/systems/src",
];

#[test]
fn the_gateway_uses_no_field_of_the_state() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let fields = read_fields(&root);
    let mut files = Vec::new();
    for folder in FOLDERS {
        collect_product_files(&root.join(folder), &mut files);
    }
    assert!(files.len() > 200, "found only {} source files", files.len());
    let mut violations = Vec::new();
    for file in files {
        let text = std::fs::read_to_string(&file).expect("UTF-8");
        let name = file.strip_prefix(&root).expect("inside").display();
        violations.extend(find_uses(&text, &fields).into_iter().map(|found| format!("{name}: {found}")));
    }
    assert!(violations.is_empty(), "use or add a query in `queries.rs` of the subject:\n{}", violations.join("\n"));
}

#[test]
fn a_field_is_found_however_the_state_is_reached() {
    let fields = BTreeSet::from(["people".to_owned()]);
    for (code, expected) in [
        ("fn f(mesh: &spalla_engine::State) { mesh.people.len(); }", 1),
        ("fn f() { app.group.state().read().people.len(); }", 1),
        ("fn f() { let own = group.state().read(); format!(\"{}\", own.people.len()); }", 1),
        ("fn f() { let (now, own) = (now(), group.state().read()); own.people.len(); }", 1),
        ("fn f() { wait(|state| state.people.len()); }", 1),
        ("struct S<'a> { mesh: &'a State } impl S<'_> { fn f(&self) { self.mesh.people.len(); } }", 1),
        ("fn f(mesh: &State) { mesh.all_people(); } fn g(mesh: &List) { mesh.people.len(); }", 0),
        ("#[cfg(test)] mod tests { fn f(mesh: &State) { mesh.people.len(); } }", 0),
    ] {
        assert_eq!(find_uses(code, &fields).len(), expected, "{code}");
    }
}

fn read_fields(root: &Path) -> BTreeSet<String> {
    let text = std::fs::read_to_string(root.join("shared/engine/src/state/mod.rs")).expect("the file of `State`");
    let items = syn::parse_file(&text).expect("Rust").items;
    let state = items.iter().find_map(|item| match item {
        syn::Item::Struct(item) if item.ident == "State" => Some(item),
        _ => None,
    });
    let names = state.expect("`State`").fields.iter().filter_map(|field| Some(field.ident.as_ref()?.to_string()));
    // Who may read the semantics version is a rule of its own.
    names.filter(|name| name != "semantics").collect()
}

fn collect_product_files(folder: &Path, files: &mut Vec<PathBuf>) {
    for entry in std::fs::read_dir(folder).expect("a folder") {
        let path = entry.expect("an entry").path();
        let name = path.file_stem().unwrap_or_default().to_string_lossy();
        if name.ends_with("tests") || name == "test_support" {
            continue;
        }
        if path.is_dir() {
            collect_product_files(&path, files);
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            files.push(path);
        }
    }
}

fn find_uses(code: &str, fields: &BTreeSet<String>) -> Vec<String> {
    let mut search = Search { fields, function: String::new(), variables: BTreeSet::new(), members: BTreeSet::new(), found: Vec::new() };
    search.visit_file(&syn::parse_file(code).expect("Rust"));
    search.found
}

struct Search<'a> {
    fields: &'a BTreeSet<String>,
    function: String,
    /// The variables of that function that hold a state.
    variables: BTreeSet<String>,
    /// The fields of the structs in this file that hold a state.
    members: BTreeSet<String>,
    found: Vec<String>,
}

impl Search<'_> {
    fn is_state(&self, expression: &Expr) -> bool {
        match expression {
            Expr::Path(path) => path.path.get_ident().is_some_and(|name| name == "state" || self.variables.contains(&name.to_string())),
            Expr::Field(field) => {
                matches!(&field.member, Member::Named(name) if name == "state" || self.members.contains(&name.to_string()))
            }
            Expr::MethodCall(call) if call.method == "state" => true,
            Expr::MethodCall(call) => {
                ["read", "write", "snapshot", "clone"].iter().any(|name| call.method == name) && self.is_state(&call.receiver)
            }
            Expr::Reference(reference) => self.is_state(&reference.expr),
            Expr::Unary(unary) => self.is_state(&unary.expr),
            Expr::Paren(inner) => self.is_state(&inner.expr),
            _ => false,
        }
    }

    fn bind(&mut self, pattern: &Pat, value: &Expr) {
        match (pattern, value) {
            (Pat::Ident(variable), _) if self.is_state(value) => _ = self.variables.insert(variable.ident.to_string()),
            (Pat::Ident(variable), _) => _ = self.variables.remove(&variable.ident.to_string()),
            (Pat::Tuple(patterns), Expr::Tuple(values)) => {
                for (pattern, value) in patterns.elems.iter().zip(&values.elems) {
                    self.bind(pattern, value);
                }
            }
            _ => {}
        }
    }
}

impl<'ast> Visit<'ast> for Search<'_> {
    fn visit_item_mod(&mut self, module: &'ast syn::ItemMod) {
        let is_for_tests = |attribute: &syn::Attribute| attribute.parse_args::<syn::Ident>().is_ok_and(|condition| condition == "test");
        if !module.attrs.iter().any(is_for_tests) {
            visit::visit_item_mod(self, module);
        }
    }

    fn visit_field(&mut self, field: &'ast syn::Field) {
        if is_state_type(&field.ty) {
            self.members.extend(field.ident.as_ref().map(ToString::to_string));
        }
    }

    fn visit_signature(&mut self, signature: &'ast syn::Signature) {
        self.function = signature.ident.to_string();
        self.variables.clear();
        visit::visit_signature(self, signature);
    }

    fn visit_pat_type(&mut self, typed: &'ast syn::PatType) {
        if let Pat::Ident(variable) = &*typed.pat
            && is_state_type(&typed.ty)
        {
            self.variables.insert(variable.ident.to_string());
        }
    }

    fn visit_local(&mut self, local: &'ast syn::Local) {
        visit::visit_local(self, local);
        if let Some(value) = &local.init {
            self.bind(&local.pat, &value.expr);
        }
    }

    fn visit_expr_field(&mut self, access: &'ast syn::ExprField) {
        if let Member::Named(name) = &access.member
            && self.fields.contains(&name.to_string())
            && self.is_state(&access.base)
        {
            self.found.push(format!("`{}` uses the field `{name}`", self.function));
        }
        visit::visit_expr_field(self, access);
    }

    fn visit_macro(&mut self, call: &'ast syn::Macro) {
        for argument in call.parse_body_with(Punctuated::<Expr, syn::Token![,]>::parse_terminated).iter().flatten() {
            self.visit_expr(argument);
        }
    }
}

/// `State` or a reference to it. The extractor of axum with that name has a type argument.
fn is_state_type(declared: &Type) -> bool {
    match declared {
        Type::Reference(reference) => is_state_type(&reference.elem),
        Type::Path(path) => path.path.segments.last().is_some_and(|last| last.ident == "State" && last.arguments.is_none()),
        _ => false,
    }
}
