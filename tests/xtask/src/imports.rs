//! Reads the names that a Rust file declares, imports and uses, outside of its tests. It works on tokens, so
//! it also sees the paths inside macro calls.

pub(crate) mod python;

use std::collections::{BTreeMap, BTreeSet};

use crate::source::{test_regions, tokens};

/// The segments of a path: `["crate", "book", "Book"]`.
pub(crate) type Path<'a> = Vec<&'a str>;

/// The names of one file.
#[derive(Default)]
pub(crate) struct Names<'a> {
    /// Modules that have a file of their own.
    pub(crate) modules: BTreeSet<&'a str>,
    pub(crate) items: BTreeSet<&'a str>,
    pub(crate) macros: BTreeSet<&'a str>,
    /// What each imported or re-exported name stands for.
    pub(crate) imports: BTreeMap<&'a str, Path<'a>>,
    pub(crate) globs: Vec<Path<'a>>,
    /// The paths that the file depends on. A re-export alone is not among them.
    pub(crate) used: BTreeSet<Path<'a>>,
}

impl<'a> Names<'a> {
    /// `code` is the file without comments and strings.
    pub(crate) fn of(code: &'a str) -> Names<'a> {
        let tests = test_regions(code);
        let tokens = tokens(code).filter(|(at, _)| !tests.iter().any(|test| test.contains(at)));
        let tokens: Vec<&str> = tokens.map(|(_, token)| token).collect();
        let mut names = Names::default();
        // For each open brace: whether it is that of an inline module.
        let mut braces: Vec<bool> = Vec::new();
        let mut at = 0;
        while let Some(token) = tokens.get(at) {
            let (before, rest) = tokens.split_at(at);
            let inline_depth = braces.iter().filter(|is_module| **is_module).count();
            at += 1;
            match (before, rest) {
                (_, ["{", ..]) => braces.push(matches!(before, [.., "mod", _])),
                (_, ["}", ..]) => drop(braces.pop()),
                (_, ["mod", name, ";", ..]) => {
                    names.modules.insert(name);
                    at += 2;
                }
                ([.., "macro_rules", "!"], _) => drop(names.macros.insert(token)),
                (_, ["use", tree @ ..]) if tree.first() != Some(&"<") => {
                    let length = tree.iter().position(|it| *it == ";").unwrap_or(tree.len());
                    let is_export = matches!(before, [.., "pub" | ")"]);
                    names.read_use(&tree[..length], is_export, inline_depth);
                    at += length;
                }
                ([.., "struct" | "enum" | "trait" | "union"], _) => drop(names.items.insert(token)),
                ([.., "fn" | "const" | "static" | "type" | "mod"], _) if *token != "fn" => {
                    names.items.extend(braces.is_empty().then_some(token));
                }
                // A field or a method, the rest of a path, or a name that is being bound.
                ([.., "." | "::" | "let"], _) | (_, [_, ":", ..]) => {}
                _ if is_name(token) => drop(names.used.insert(from_file(path(rest), inline_depth))),
                _ => {}
            }
        }
        names
    }

    fn read_use(&mut self, tree: &[&'a str], is_export: bool, inline_depth: usize) {
        let (mut path, mut prefixes, mut alias) = (Vec::new(), Vec::new(), None);
        for (at, token) in tree.iter().chain([&","]).enumerate() {
            match *token {
                "::" | "as" => {}
                "{" => prefixes.push(path.len()),
                "," | "}" => {
                    let prefix = prefixes.last().copied().unwrap_or(0);
                    if path.len() > prefix && tree[at - 1] != "}" {
                        self.import(from_file(path.clone(), inline_depth), alias.take(), is_export);
                    }
                    path.truncate(prefix);
                    if *token == "}" {
                        prefixes.pop();
                    }
                }
                name if at > 0 && tree[at - 1] == "as" => alias = Some(name),
                name => path.push(name),
            }
        }
    }

    fn import(&mut self, mut path: Path<'a>, alias: Option<&'a str>, is_export: bool) {
        if path.pop_if(|last| *last == "*").is_some() {
            return self.globs.push(path);
        }
        path.pop_if(|last| *last == "self");
        let Some(name) = alias.or(path.last().copied()) else { return };
        if !is_export {
            self.used.insert(path.clone());
        }
        self.imports.entry(name).or_insert(path);
    }
}

fn is_name(token: &str) -> bool {
    token.starts_with(|first: char| first.is_alphabetic() || first == '_')
}

/// The path with which the tokens begin.
fn path<'a>(tokens: &[&'a str]) -> Path<'a> {
    let more = tokens[1..].chunks(2).take_while(|pair| matches!(pair, ["::", it] if is_name(it)));
    tokens[..1].iter().copied().chain(more.map(|pair| pair[1])).collect()
}

/// A path inside inline modules, as the file itself would write it.
fn from_file(mut path: Path<'_>, inline_depth: usize) -> Path<'_> {
    let inside = path.iter().take(inline_depth).take_while(|it| **it == "super").count();
    path.drain(..inside);
    path
}
