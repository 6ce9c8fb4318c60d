//! Finds files of a crate that depend on each other in a cycle, at any depth of folders. In `app`, where each
//! top-level module is a command or serves several, it also finds such cycles of these modules.
//!
//! A file depends on the file that defines a name it uses; re-exports and glob imports are followed to that
//! file. Declaring a module and re-exporting from it are no dependencies. Tests do not count, nor do method
//! calls, which have no path.
//!
//! It also finds cycles in the Python package, where every import counts.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use crate::files::{File, Finding};
use crate::imports::Names;
use crate::imports::python::{self, Import};

const APP_SOURCE: &str = "app/src/";
const PYTHON_SOURCE: &str = "packages/python/src/";

/// A module by its path from the crate's root.
type ModulePath<'a> = Vec<&'a str>;
/// For each file: the files it depends on, each with one name that it uses from there.
type Graph<'a> = BTreeMap<&'a str, BTreeMap<&'a str, &'a str>>;

pub(crate) fn cycles(files: &[File]) -> Vec<Finding> {
    let is_root =
        |file: &&File| ["/src/lib.rs", "/src/main.rs"].iter().any(|it| file.path.ends_with(it));
    let mut found = Vec::new();
    for root in files.iter().filter(is_root) {
        let graph = Crate::read(root, files).graph();
        found.extend(findings(&graph, "files"));
        if root.path.starts_with(APP_SOURCE) {
            found.extend(findings(&of_top_level_modules(&graph), "modules"));
        }
    }
    found.extend(findings(&python_graph(files), "files"));
    found
}

fn python_graph(files: &[File]) -> Graph<'_> {
    let is_module = |file: &&File| file.is_below(&[PYTHON_SOURCE]) && file.extension() == "py";
    let modules = Vec::from_iter(files.iter().filter(is_module));
    let mut graph = Graph::new();
    for file in &modules {
        for import in python::imports(&file.text) {
            if let Some(other) = imported_file(&modules, file, &import) {
                let name = import.name.unwrap_or(import.module);
                graph.entry(&file.path).or_default().entry(&other.path).or_insert(name);
            }
        }
    }
    graph
}

/// The file that an import in `importer` names. `None` if that belongs to another package.
fn imported_file<'a>(modules: &[&'a File], importer: &File, import: &Import) -> Option<&'a File> {
    let dotted = import.module.trim_start_matches('.');
    let leading_dots = import.module.len() - dotted.len();
    let base = if leading_dots == 0 {
        Path::new(PYTHON_SOURCE)
    } else {
        Path::new(&importer.path).ancestors().nth(leading_dots)?
    };
    let file_of = |module: &Path| {
        let paths = [module.join("__init__.py"), module.with_extension("py")];
        modules.iter().copied().find(|file| paths.iter().any(|path| *path == file.path))
    };
    let module = base.join(dotted.replace('.', "/"));
    let submodule = import.name.and_then(|name| file_of(&module.join(name)));
    submodule.or_else(|| file_of(&module))
}

/// Merges the files of each top-level module of `app`.
fn of_top_level_modules<'a>(graph: &Graph<'a>) -> Graph<'a> {
    let module_of = |path: &'a str| {
        let name_length = path[APP_SOURCE.len()..].find(['/', '.']).unwrap_or(0);
        &path[..APP_SOURCE.len() + name_length]
    };
    let mut merged = Graph::new();
    for (file, used) in graph {
        for (other, name) in used {
            if module_of(file) != module_of(other) {
                merged.entry(module_of(file)).or_default().entry(module_of(other)).or_insert(name);
            }
        }
    }
    merged
}

struct Crate<'a> {
    modules: BTreeMap<ModulePath<'a>, (&'a File, Names<'a>)>,
}

/// The target of a path.
enum Target<'a> {
    Module(ModulePath<'a>),
    /// An item, and the file that defines it.
    Item(&'a str, &'a File),
    /// Something of another crate.
    External,
}

/// The lookups in progress, so that circular imports terminate.
type Lookups<'a> = Vec<(ModulePath<'a>, &'a str)>;

impl<'a> Crate<'a> {
    fn read(root: &'a File, files: &'a [File]) -> Crate<'a> {
        let source = root.path.rsplit_once('/').map_or("", |(folder, _)| folder);
        let (mut modules, mut open) = (BTreeMap::new(), vec![(Vec::new(), root)]);
        while let Some((module, file)) = open.pop() {
            let names = Names::of(&file.code);
            for &name in &names.modules {
                let child = [module.as_slice(), &[name]].concat();
                let stem = format!("{source}/{}", child.join("/"));
                let paths = [format!("{stem}.rs"), format!("{stem}/mod.rs")];
                open.extend(files.iter().find(|it| paths.contains(&it.path)).map(|it| (child, it)));
            }
            modules.insert(module, (file, names));
        }
        Crate { modules }
    }

    fn graph(&self) -> Graph<'a> {
        let mut graph = Graph::new();
        for (module, (file, names)) in &self.modules {
            for path in &names.used {
                if let Some(Target::Item(name, other)) = self.resolve(module, path, &mut Vec::new())
                    && other.path != file.path
                {
                    graph.entry(&file.path).or_default().entry(&other.path).or_insert(name);
                }
            }
        }
        graph
    }

    fn resolve(
        &self,
        from: &[&'a str],
        path: &[&'a str],
        open: &mut Lookups<'a>,
    ) -> Option<Target<'a>> {
        let mut module = from.to_vec();
        for (at, name) in path.iter().enumerate() {
            match *name {
                "crate" => module.clear(),
                "super" => drop(module.pop()),
                "self" => {}
                name => match self.look_up(&module, name, at + 1 == path.len(), open) {
                    Some(Target::Module(inner)) => module = inner,
                    None if at > 0 => return self.unlisted(&module, name),
                    found => return found,
                },
            }
        }
        Some(Target::Module(module))
    }

    /// A name that a path finds in a module that does not declare it: an exported macro, or else an item that
    /// a macro defines there.
    fn unlisted(&self, module: &[&'a str], name: &'a str) -> Option<Target<'a>> {
        let of_macro = self.modules.values().find(|(_, names)| names.macros.contains(name));
        Some(Target::Item(name, of_macro.or(self.modules.get(module))?.0))
    }

    /// A function may have the name of a module: at the end of a path it is the function that is meant.
    fn look_up(
        &self,
        module: &[&'a str],
        name: &'a str,
        is_last: bool,
        open: &mut Lookups<'a>,
    ) -> Option<Target<'a>> {
        let (file, names) = self.modules.get(module)?;
        let is_function =
            is_last && (names.imports.contains_key(name) || names.items.contains(name));
        if names.modules.contains(name) && !is_function {
            return Some(Target::Module([module, &[name]].concat()));
        }
        if names.items.contains(name) {
            return Some(Target::Item(name, file));
        }
        let lookup = (module.to_vec(), name);
        if open.contains(&lookup) {
            return None;
        }
        open.push(lookup);
        let found = match names.imports.get(name) {
            Some(path) => self.resolve(module, path, open).or(Some(Target::External)),
            None => names.globs.iter().find_map(|glob| match self.resolve(module, glob, open)? {
                Target::Module(other) => self.look_up(&other, name, is_last, open),
                _ => None,
            }),
        };
        open.pop();
        found
    }
}

/// One finding for each group of files that can all reach each other, with the dependencies inside it.
fn findings(graph: &Graph<'_>, nodes: &str) -> Vec<Finding> {
    let reach: BTreeMap<_, _> = graph.keys().map(|file| (*file, reachable(graph, file))).collect();
    let group_of = |file: &&str| -> Vec<&str> {
        let comes_back = |other: &&str| reach.get(other).is_some_and(|it| it.contains(file));
        reach[file].iter().copied().filter(comes_back).collect()
    };
    let groups: BTreeSet<_> = graph.keys().map(group_of).filter(|it| !it.is_empty()).collect();
    let short = |path: &str| path.rsplit("/src/").next().unwrap_or(path).to_owned();
    let finding = |group: &Vec<&str>| {
        let mut what = format!("{} {nodes} depend on each other in a cycle:", group.len());
        for file in group {
            let inside = graph[file].iter().filter(|(other, _)| group.contains(other));
            let uses: Vec<_> =
                inside.map(|(other, name)| format!("{} ({name})", short(other))).collect();
            what += &format!("\n    {} uses {}", short(file), uses.join(", "));
        }
        Finding { path: group[0].into(), line: 1, what }
    };
    groups.iter().map(finding).collect()
}

fn reachable<'a>(graph: &Graph<'a>, start: &'a str) -> BTreeSet<&'a str> {
    let (mut open, mut seen) = (vec![start], BTreeSet::new());
    while let Some(file) = open.pop() {
        let next = graph.get(file).into_iter().flat_map(BTreeMap::keys);
        open.extend(next.filter(|other| seen.insert(**other)));
    }
    seen
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The lines that describe the cycles of a crate with these files.
    fn found(files: &[(&str, &str)]) -> Vec<String> {
        found_in("new/src/", files)
    }

    fn found_in(folder: &str, files: &[(&str, &str)]) -> Vec<String> {
        let files: Vec<_> =
            files.iter().map(|(path, text)| File::new(&format!("{folder}{path}"), text)).collect();
        let lines = |it: &Finding| it.what.lines().skip(1).map(|it| it.trim().to_owned()).collect();
        cycles(&files).iter().flat_map::<Vec<_>, _>(lines).collect()
    }

    #[test]
    fn a_cycle_inside_a_folder_is_found() {
        let files = [
            ("lib.rs", "mod api;"),
            ("api/mod.rs", "mod a; mod b;"),
            ("api/a.rs", "use super::{b::{self, B as Other}}; pub struct A;"),
            ("api/b.rs", "pub struct B(crate::api::a::A);"),
        ];
        assert_eq!(found(&files), ["api/a.rs uses api/b.rs (B)", "api/b.rs uses api/a.rs (A)"]);
    }

    #[test]
    fn a_cycle_through_the_root_is_found() {
        let files = [
            ("lib.rs", "mod a; pub struct Options; fn start() { a::run() }"),
            ("a.rs", "use crate::Options; pub fn run() {}"),
        ];
        assert_eq!(found(&files), ["a.rs uses lib.rs (Options)", "lib.rs uses a.rs (run)"]);
    }

    #[test]
    fn re_exports_globs_and_macro_calls_are_followed() {
        let files = [
            ("lib.rs", "mod a; mod b; pub use a::A; pub use b::*;"),
            ("a.rs", "use super::*; pub struct A; fn f() { vec![B] }"),
            ("b.rs", "pub struct B; mod inline { fn f(_: super::super::A) {} }"),
        ];
        assert_eq!(found(&files), ["a.rs uses b.rs (B)", "b.rs uses a.rs (A)"]);
    }

    #[test]
    fn modules_of_the_program_that_use_each_other_through_different_files_are_found() {
        let files = [
            ("lib.rs", "mod backtest; mod cli;"),
            ("cli.rs", "use crate::backtest::Options; pub struct Serve;"),
            ("backtest/mod.rs", "mod options; mod venue; pub use options::Options;"),
            ("backtest/options.rs", "pub struct Options;"),
            ("backtest/venue.rs", "use crate::cli::Serve;"),
        ];
        let files = files.map(|(path, text)| File::new(&format!("{APP_SOURCE}{path}"), text));
        let found = Vec::from_iter(cycles(&files).into_iter().map(|finding| finding.what));
        let expected = "2 modules depend on each other in a cycle:\n    backtest uses cli (Serve)\n    cli uses backtest (Options)";
        assert_eq!(found, [expected]);
    }

    #[test]
    fn re_exports_tests_and_local_names_make_no_cycle() {
        let files = [
            ("lib.rs", "mod a; mod b; #[cfg(test)] mod c; pub use a::A; pub struct Root;"),
            ("a.rs", "use crate::{Root, b::B}; pub struct A;"),
            (
                "b.rs",
                "use crate::*; pub struct B; fn f(a: u8) { a } #[cfg(test)] mod t { use crate::A; }",
            ),
            ("c.rs", "use crate::A;"),
        ];
        assert_eq!(found(&files), [""; 0]);
    }

    /// Whether there is a cycle if `p/b.py`, which the rest of its package imports, has this text.
    fn has_python_cycle(text: &str) -> bool {
        let files = [
            ("p/__init__.py", "from p.a import A"),
            ("p/a.py", "from p.b import B"),
            ("p/b.py", text),
            ("p/c.py", ""),
        ];
        !found_in(PYTHON_SOURCE, &files).is_empty()
    }

    #[test]
    fn every_form_of_a_python_import_can_close_a_cycle() {
        for text in [
            "from p.a import A",
            "from p.a import *",
            "from p import A",
            "from p import c as d, a",
            "from p import (  # why\n    c,\n    a,\n)",
            "from p import c, \\\n    a",
            "import os, p.a as a",
            "from . import a",
            "from .a import A",
            "from ..p.a import A",
            "if TYPE_CHECKING:\n    from p.a import A",
            "def f():\n    print('(', \"\\\"\")\n    import p.a",
        ] {
            assert!(has_python_cycle(text), "{text}");
        }
    }

    #[test]
    fn python_comments_strings_and_other_modules_make_no_cycle() {
        for text in [
            "# import p.a",
            "\"\"\"An example:\n\nimport p.a\n\"\"\"",
            "from p import c",
            "from . import c as a",
            "import a",
        ] {
            assert!(!has_python_cycle(text), "{text}");
        }
    }
}
