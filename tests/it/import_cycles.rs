//! Modules of a crate import each other in one direction: what changes state may use the state's types, never the other way round.
//!
//! An import is a path that names an item of another module, also through re-exports. Methods do not count, and neither do tests. A submodule
//! may use what its parents define: together they are one module in several files. An old behaviour in `legacy/vN` is a branch of the module
//! that calls it, kept in another file: its imports count as those of its callers.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use syn::visit::{self, Visit};

type ModulePath = Vec<String>;

/// The modules of one crate, by path (`engine::pool`).
#[derive(Default)]
struct Modules(BTreeMap<ModulePath, Module>);

#[derive(Default)]
struct Module {
    children: BTreeSet<String>,
    /// Items defined here.
    items: BTreeSet<String>,
    /// Names that `use` brings in, with what they stand for. Inline paths start with them.
    imports: BTreeMap<String, Vec<String>>,
    globs: Vec<Vec<String>>,
    paths: BTreeSet<Vec<String>>,
}

impl Modules {
    /// Reads the crate whose root file is `root`.
    fn read(root: &Path) -> Self {
        let mut modules = Self::default();
        modules.read_file(root, root.parent().expect("a folder"), Vec::new());
        modules
    }

    fn read_file(&mut self, file: &Path, folder: &Path, path: ModulePath) {
        let text = std::fs::read_to_string(file).unwrap_or_else(|error| panic!("{}: {error}", file.display()));
        let parsed = syn::parse_file(&text).unwrap_or_else(|error| panic!("{}: {error}", file.display()));
        let mut module = Module::default();
        for item in &parsed.items {
            let syn::Item::Mod(child) = item else { continue };
            if is_test(&child.attrs) || child.content.is_some() {
                continue;
            }
            let name = child.ident.to_string();
            module.children.insert(name.clone());
            let (flat, nested) = (folder.join(format!("{name}.rs")), folder.join(&name).join("mod.rs"));
            let file = if flat.exists() { flat } else { nested };
            self.read_file(&file, &folder.join(&name), [path.clone(), vec![name]].concat());
        }
        module.visit_file(&parsed);
        self.0.insert(path, module);
    }

    /// Groups of modules that import each other in a cycle, largest first.
    fn cycles(&self) -> Vec<BTreeSet<String>> {
        let edges: BTreeMap<&ModulePath, BTreeSet<ModulePath>> = self.0.keys().map(|path| (path, self.imports_of(path))).collect();
        let reachable = |from: &ModulePath| {
            let (mut seen, mut open) = (BTreeSet::new(), vec![from.clone()]);
            while let Some(next) = open.pop() {
                open.extend(edges[&next].iter().filter(|target| seen.insert((*target).clone())).cloned());
            }
            seen
        };
        let reach: BTreeMap<&ModulePath, BTreeSet<ModulePath>> = self.0.keys().map(|path| (path, reachable(path))).collect();
        let cycle = |path: &ModulePath| -> BTreeSet<String> {
            reach[path].iter().filter(|other| reach[other].contains(path)).map(|other| other.join("::")).collect()
        };
        let all: BTreeSet<BTreeSet<String>> = self.0.keys().map(cycle).filter(|cycle| cycle.len() > 1).collect();
        let mut all: Vec<_> = all.into_iter().collect();
        all.sort_by_key(|cycle| std::cmp::Reverse(cycle.len()));
        all
    }

    /// The imports that do not lead into a lower layer, and the modules that are in no layer. `layers`: the highest first.
    fn breaches(&self, layers: &[&[&str]]) -> Vec<String> {
        let layer_of = |name: &String| layers.iter().position(|layer| layer.contains(&name.as_str()));
        let mut found = Vec::new();
        for path in self.0.keys() {
            let Some(subject) = path.first() else { continue };
            let Some(layer) = layer_of(subject) else {
                found.push(format!("{subject} is in no layer"));
                continue;
            };
            for target in self.imports_of(path) {
                if target.first().is_some_and(|other| other != subject && layer_of(other).is_some_and(|other| other <= layer)) {
                    found.push(format!("{} -> {}", path.join("::"), target.join("::")));
                }
            }
        }
        found
    }

    /// The imports that form a cycle, one line for each pair of modules.
    fn explain(&self, cycle: &BTreeSet<String>) -> Vec<String> {
        let mut lines = Vec::new();
        for (path, module) in self.0.iter().filter(|(path, _)| cycle.contains(&path.join("::"))) {
            let mut names: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
            for named in &module.paths {
                if let Some(target) =
                    self.resolve(path, named, 0).filter(|target| !path.starts_with(target) && cycle.contains(&target.join("::")))
                {
                    names.entry(target.join("::")).or_default().insert(named.last().cloned().unwrap_or_default());
                }
            }
            lines.extend(
                names.into_iter().map(|(target, names)| {
                    format!("{} -> {target}: {}", path.join("::"), names.into_iter().collect::<Vec<_>>().join(", "))
                }),
            );
        }
        lines
    }

    /// With the imports of the old behaviours that the module calls. These have none of their own.
    fn imports_of(&self, path: &ModulePath) -> BTreeSet<ModulePath> {
        let mut found = BTreeSet::new();
        let mut open = if is_old_behaviour(path) { Vec::new() } else { vec![path.clone()] };
        while let Some(from) = open.pop() {
            for target in self.0[&from].paths.iter().filter_map(|named| self.resolve(&from, named, 0)) {
                if found.insert(target.clone()) && is_old_behaviour(&target) {
                    open.push(target);
                }
            }
        }
        found.retain(|target| !path.starts_with(target) && !is_old_behaviour(target));
        found
    }

    /// The module that defines what `named` stands for in `from`.
    fn resolve(&self, from: &ModulePath, named: &[String], depth: usize) -> Option<ModulePath> {
        if depth > 8 {
            return None;
        }
        let (first, rest) = named.split_first()?;
        let (mut at, mut rest) = match first.as_str() {
            "crate" => (Vec::new(), rest),
            "self" => (from.clone(), rest),
            "super" => (from.split_last()?.1.to_vec(), rest),
            name if self.0[from].children.contains(name) => ([from.clone(), vec![name.into()]].concat(), rest),
            name => {
                let target = self.0[from].imports.get(name).filter(|target| target.first() != Some(first) || target.len() > 1)?;
                return self.resolve(from, &[target.clone(), rest.to_vec()].concat(), depth + 1);
            }
        };
        while let Some((name, after)) = rest.split_first() {
            let module = self.0.get(&at)?;
            if name == "super" {
                at.pop();
            } else if module.children.contains(name) {
                at.push(name.clone());
            } else if module.items.contains(name) {
                return Some(at);
            } else if let Some(target) = module.imports.get(name) {
                return self.resolve(&at, &[target.clone(), after.to_vec()].concat(), depth + 1);
            } else {
                let globs = module.globs.iter().filter_map(|glob| self.resolve(&at, &[glob.clone(), rest.to_vec()].concat(), depth + 1));
                return globs.into_iter().next().or(Some(at));
            }
            rest = after;
        }
        // A module by itself: what is used of it are other paths.
        None
    }
}

impl Module {
    fn import(&mut self, tree: &syn::UseTree, prefix: &[String]) {
        let joined = |name: &syn::Ident| [prefix, &[name.to_string()]].concat();
        match tree {
            syn::UseTree::Path(path) => self.import(&path.tree, &joined(&path.ident)),
            syn::UseTree::Group(group) => group.items.iter().for_each(|tree| self.import(tree, prefix)),
            syn::UseTree::Name(name) if name.ident == "self" => self.add(prefix.last().cloned().unwrap_or_default(), prefix.to_vec()),
            syn::UseTree::Name(name) => self.add(name.ident.to_string(), joined(&name.ident)),
            syn::UseTree::Rename(rename) => self.add(rename.rename.to_string(), joined(&rename.ident)),
            syn::UseTree::Glob(_) => self.globs.push(prefix.to_vec()),
        }
    }

    fn add(&mut self, name: String, path: Vec<String>) {
        self.paths.insert(path.clone());
        self.imports.insert(name, path);
    }
}

fn is_old_behaviour(path: &ModulePath) -> bool {
    matches!(&path[..], [legacy, version, ..] if legacy == "legacy" && version.starts_with('v'))
}

fn is_test(attributes: &[syn::Attribute]) -> bool {
    attributes.iter().any(|attribute| matches!(&attribute.meta, syn::Meta::List(list) if list.path.is_ident("cfg") && list.tokens.to_string().starts_with("test")))
}

impl<'a> Visit<'a> for Module {
    fn visit_item(&mut self, item: &'a syn::Item) {
        use syn::Item;
        let (attributes, name) = match item {
            Item::Const(item) => (&item.attrs, Some(&item.ident)),
            Item::Enum(item) => (&item.attrs, Some(&item.ident)),
            Item::Fn(item) => (&item.attrs, Some(&item.sig.ident)),
            Item::Static(item) => (&item.attrs, Some(&item.ident)),
            Item::Struct(item) => (&item.attrs, Some(&item.ident)),
            Item::Trait(item) => (&item.attrs, Some(&item.ident)),
            Item::Type(item) => (&item.attrs, Some(&item.ident)),
            Item::Mod(item) => (&item.attrs, None),
            Item::Use(item) => (&item.attrs, None),
            Item::Impl(item) => (&item.attrs, None),
            _ => return visit::visit_item(self, item),
        };
        if !is_test(attributes) {
            self.items.extend(name.map(ToString::to_string));
            visit::visit_item(self, item);
        }
    }

    fn visit_item_use(&mut self, item: &'a syn::ItemUse) {
        self.import(&item.tree, &[]);
    }

    fn visit_path(&mut self, path: &'a syn::Path) {
        if path.segments.len() > 1 {
            self.paths.insert(path.segments.iter().map(|segment| segment.ident.to_string()).collect());
        }
        visit::visit_path(self, path);
    }
}

#[test]
fn modules_have_no_import_cycles() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let mut found = Vec::new();
    let of_gateway = ["api", "cloud", "consensus", "demo", "drivers", "history", "node", "service", "systems", "ui"]
        .map(|name| format!("gateway/{name}"));
    for krate in ["shared", "shared/engine", "broker", "gateway"].into_iter().chain(of_gateway.iter().map(String::as_str)) {
        let modules = Modules::read(&root.join(krate).join("src/lib.rs"));
        assert!(modules.0.len() > 4, "{krate}: only {} modules", modules.0.len());
        for cycle in modules.cycles() {
            found.push(format!("{krate}: {} modules import each other:\n    {}", cycle.len(), modules.explain(&cycle).join("\n    ")));
        }
    }
    assert!(found.is_empty(), "\n{}\nMove what they share into a module below them, or merge them.", found.join("\n"));
}

/// As in the table in `shared/engine/src/lib.rs`. Modules in one line do not use each other either.
const ENGINE_LAYERS: &[&[&str]] = &[
    &["flow_test"],
    &["planner", "evaluator"],
    &["apply"],
    &["mesh"],
    &["events", "functions", "erasure"],
    &["declare", "work"],
    &["provisioning", "monitors"],
    &["visits", "registers", "emergencies"],
    &["doors"],
    &["people", "flows"],
    &["command_plan", "command_version", "outside_commands"],
    &["core"],
    &["command"],
    &["state"],
    &["record", "rejection", "entry_budget", "version_order"],
    &["legacy"],
];

#[test]
fn each_layer_of_the_engine_uses_only_lower_ones() {
    let modules = Modules::read(&Path::new(env!("CARGO_MANIFEST_DIR")).join("../shared/engine/src/lib.rs"));
    let breaches = modules.breaches(ENGINE_LAYERS);
    assert!(breaches.is_empty(), "\n{}\nMove the code up, or add a reaction in `apply/reactions.rs`.", breaches.join("\n"));
}

/// The checker itself finds a cycle through a re-export, and ignores submodules that use their parent.
#[test]
fn import_cycles_are_found() {
    let folder = tempfile::tempdir().expect("a folder");
    let write = |name: &str, text: &str| std::fs::write(folder.path().join(name), text).expect("written");
    write("lib.rs", "mod a; mod b; mod c; pub use b::B; pub struct Root;");
    write("a.rs", "use crate::B; pub struct A(B);");
    write("b.rs", "use super::Root; pub struct B(Root, Vec<crate::a::A>);");
    write("c.rs", "use crate::a::A; pub struct C(A); #[cfg(test)] mod tests { use crate::b::B; }");
    let modules = Modules::read(&folder.path().join("lib.rs"));
    assert_eq!(modules.cycles(), [BTreeSet::from(["a".to_owned(), "b".to_owned()])]);
    assert_eq!(modules.breaches(&[&["a"], &["b"]]), ["b -> a", "c is in no layer"]);
}

#[test]
fn an_old_behaviour_may_use_only_what_its_caller_may() {
    let folder = tempfile::tempdir().expect("a folder");
    let write = |name: &str, text: &str| std::fs::write(folder.path().join(name), text).expect("written");
    std::fs::create_dir(folder.path().join("legacy")).expect("a folder");
    write("lib.rs", "mod a; mod b; mod legacy;");
    write("a.rs", "pub struct A;");
    write("b.rs", "pub struct B; fn new() { crate::legacy::v1::old() }");
    write("legacy/mod.rs", "pub mod v1;");
    write("legacy/v1.rs", "use crate::{a::A, b::B}; pub fn old() {}");
    let modules = Modules::read(&folder.path().join("lib.rs"));
    assert!(modules.cycles().is_empty());
    assert!(modules.breaches(&[&["b"], &["a"], &["legacy"]]).is_empty());
    assert_eq!(modules.breaches(&[&["a"], &["b"], &["legacy"]]), ["b -> a"]);
}
