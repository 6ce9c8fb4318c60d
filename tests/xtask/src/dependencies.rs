//! The rules for dependencies between crates, checked against the manifests.

use crate::crates::{ROWS, Row, TEST_SUPPORT, TOP_FOLDERS};
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;
use toml::{Table, Value};

/// The dev-dependencies of this crate are those of the system tests, which may use anything.
const APP: &str = "app";

/// All that the engine may be built from, its own dependencies' dependencies included.
const ENGINE_CLOSURE: &[&str] = &["engine", "protocol", "hashbrown", "rkyv", "xxhash-rust"];
/// Features by which those would bring in std, or a hasher with a random seed.
const ENGINE_FEATURES_REJECTED: &[&str] = &["default", "std", "default-hasher", "rayon"];
/// Third-party packages, and the only crates that may use them.
const ONLY_IN: &[(&str, &str)] = &[
    (
        "serde_json",
        "outcry exchange config gateway-core binance-streams binance-api binance-spot binance-futures gateway-faults gateway-admin gateway feed history sdk bots load top test-support bench fuzz xtask inspect recordings bot-runner certify drill soak pnl backtest sbe json-scan doctor mock-venue core-tests harness marketdata-tests isolation markets live-feed feed-tools",
    ),
    (
        "anyhow",
        "outcry exchange config xtask bus colo cli-support demo-flags node inspect bot-runner certify drill workload recordings mirror itch simulation soak backtest doctor manual core-tests harness marketdata-tests isolation markets live-feed feed-tools",
    ),
];
/// The crates that make up a running exchange, and the tools that none of them may use, even through other crates.
const EXCHANGE: &[&str] = &["exchange", "markets"];
const BOT_TOOLS: &[&str] = &["backtest", "certify", "drill", "bot-runner", "isolation"];
/// The third-party packages that a crate outside of `tests/` may have as dev-dependencies.
const DEV_ONLY: &[&str] = &["loom", "tempfile", "async-nats"];

/// A manifest, reduced to what these rules need.
struct Crate {
    /// The folder, seen from the root.
    path: String,
    package: String,
    dependencies: Vec<Dependency>,
}

struct Dependency {
    name: String,
    kind: Kind,
    default_features: bool,
    features: Vec<String>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    Normal,
    Build,
    Dev,
}

/// Everything in the workspace that breaks the table, as lines to print.
pub(crate) fn violations(root: &Path) -> Vec<String> {
    let crates = match workspace(root) {
        Ok(crates) => crates,
        Err(error) => return vec![error],
    };
    let mut found = Vec::new();
    for each in &crates {
        found.extend(placement(each));
        found.extend(forbidden_uses(each));
        found.extend(uses_of_higher_folders(each));
        found.extend(packages_of_others(each));
    }
    let stale = ROWS.iter().filter(|row| crates.iter().all(|each| each.path != row.folder));
    found.extend(stale.map(|row| format!("{}: has a row and is no member", row.folder)));
    found.extend(engine_closure(&crates));
    found.extend(bot_tools_in_exchange(&crates));
    found
}

/// Pairs of one of our packages and a package that it uses directly.
pub(crate) fn direct_uses(root: &Path) -> Result<Vec<(String, String)>, String> {
    let mut uses = Vec::new();
    for Crate { package, dependencies, .. } in workspace(root)? {
        uses.extend(dependencies.into_iter().map(|used| (package.clone(), used.name)));
    }
    Ok(uses)
}

fn workspace(root: &Path) -> Result<Vec<Crate>, String> {
    let manifest = parse(&root.join("Cargo.toml"))?;
    let shared = manifest.get("workspace").and_then(Value::as_table).ok_or("no [workspace]")?;
    let catalog = shared.get("dependencies").and_then(Value::as_table).ok_or("no dependencies")?;
    let members = shared.get("members").and_then(Value::as_array).ok_or("no members")?;
    members
        .iter()
        .map(|member| {
            let path = member.as_str().ok_or("a member that is not a string")?;
            read_crate(path, &parse(&root.join(path).join("Cargo.toml"))?, catalog)
        })
        .collect()
}

fn parse(path: &Path) -> Result<Table, String> {
    let text = fs::read_to_string(path).map_err(|error| format!("{}: {error}", path.display()))?;
    text.parse().map_err(|error| format!("{}: {error}", path.display()))
}

fn read_crate(path: &str, manifest: &Table, catalog: &Table) -> Result<Crate, String> {
    let package = manifest.get("package").and_then(|package| package.get("name"));
    let package = package.and_then(Value::as_str).ok_or(format!("{path}: no package name"))?;
    let mut dependencies = sections(manifest, catalog);
    for platform in manifest.get("target").and_then(Value::as_table).into_iter().flatten() {
        dependencies.extend(platform.1.as_table().into_iter().flat_map(|it| sections(it, catalog)));
    }
    Ok(Crate { path: path.into(), package: package.into(), dependencies })
}

/// The dependencies of one manifest, or of one of its `[target.…]` tables.
fn sections(table: &Table, catalog: &Table) -> Vec<Dependency> {
    let names = [
        ("dependencies", Kind::Normal),
        ("build-dependencies", Kind::Build),
        ("dev-dependencies", Kind::Dev),
    ];
    let mut found = Vec::new();
    for (section, kind) in names {
        for (key, value) in table.get(section).and_then(Value::as_table).into_iter().flatten() {
            found.push(read_dependency(key, value, kind, catalog));
        }
    }
    found
}

fn read_dependency(key: &str, value: &Value, kind: Kind, catalog: &Table) -> Dependency {
    let inherits = value.get("workspace").and_then(Value::as_bool) == Some(true);
    let shared = if inherits { catalog.get(key) } else { None };
    let sources = || shared.into_iter().chain([value]);
    let name = sources().find_map(|source| source.get("package").and_then(Value::as_str));
    let defaults = |source: &Value| source.get("default-features").and_then(Value::as_bool);
    let features = sources().filter_map(|source| source.get("features")?.as_array()).flatten();
    Dependency {
        name: name.unwrap_or(key).into(),
        kind,
        // Cargo ignores `default-features = false` of a member when the workspace has them on.
        default_features: defaults(shared.unwrap_or(value)).unwrap_or(true)
            || (inherits && defaults(value) == Some(true)),
        features: features.filter_map(Value::as_str).map(str::to_owned).collect(),
    }
}

fn row_of(each: &Crate) -> Option<&'static Row> {
    ROWS.iter().find(|row| row.folder == each.path && row.package == each.package)
}

fn placement(each: &Crate) -> Option<String> {
    let Crate { path, package, .. } = each;
    row_of(each)
        .is_none()
        .then(|| format!("{path}: `{package}` needs a row in tests/xtask/src/crates.rs"))
}

fn forbidden_uses(each: &Crate) -> Vec<String> {
    let Some(row) = row_of(each) else { return Vec::new() };
    let is_test_helper = |used: &&Dependency| {
        used.kind == Kind::Dev && (used.name == TEST_SUPPORT || each.path == APP)
    };
    let used = each.dependencies.iter().filter(|it| !is_test_helper(it));
    let wrong = used.filter(|it| is_ours(&it.name) && !row.allows(&it.name));
    wrong.map(|it| format!("{}: may not use `{}`", each.path, it.name)).collect()
}

fn uses_of_higher_folders(each: &Crate) -> Vec<String> {
    let level = |path: &str| TOP_FOLDERS.iter().position(|top| Path::new(path).starts_with(top));
    let mut found = Vec::new();
    for used in &each.dependencies {
        let Some(row) = ROWS.iter().find(|row| row.package == used.name) else { continue };
        let is_test_helper = used.kind == Kind::Dev && row.folder.starts_with("tests/");
        if level(row.folder) > level(&each.path) && !is_test_helper {
            found.push(format!(
                "{}: uses {}, whose top folder is above its own",
                each.path, row.folder
            ));
        }
    }
    found
}

fn is_ours(name: &str) -> bool {
    ROWS.iter().any(|row| row.package == name)
}

fn packages_of_others(each: &Crate) -> Vec<String> {
    let mut found = Vec::new();
    for Dependency { name, kind, .. } in &each.dependencies {
        let users = ONLY_IN.iter().find(|(package, _)| package == name).map(|(_, users)| *users);
        if users.is_some_and(|users| !users.split(' ').any(|it| it == each.package)) {
            found.push(format!("{}: may not use `{name}`", each.path));
        }
        let for_tests = *kind == Kind::Dev
            && !each.path.starts_with("tests/")
            && each.path != APP
            && !is_ours(name);
        if for_tests && !DEV_ONLY.contains(&name.as_str()) {
            found.push(format!("{}: `{name}` for tests only; use {DEV_ONLY:?}", each.path));
        }
    }
    found
}

/// Checks that the engine's dependencies, followed through our own crates, have no std and no randomness.
fn engine_closure(crates: &[Crate]) -> Vec<String> {
    let by_name: BTreeMap<&str, &Crate> =
        crates.iter().map(|each| (each.package.as_str(), each)).collect();
    let (mut found, mut seen, mut open) = (Vec::new(), BTreeSet::new(), vec!["engine"]);
    while let Some(name) = open.pop() {
        let Some(each) = by_name.get(name).filter(|_| seen.insert(name)) else { continue };
        for dependency in each.dependencies.iter().filter(|it| it.kind != Kind::Dev) {
            let to = dependency.name.as_str();
            if !ENGINE_CLOSURE.contains(&to) {
                found.push(format!("{name}: `{to}` would become a part of the engine"));
            }
            let features = dependency.features.iter().map(String::as_str);
            let rejected: Vec<_> =
                features.filter(|it| ENGINE_FEATURES_REJECTED.contains(it)).collect();
            let with_defaults = dependency.default_features && !by_name.contains_key(to);
            if with_defaults || !rejected.is_empty() {
                found.push(format!("{name}: `{to}` with default features or {rejected:?}"));
            }
            open.push(to);
        }
    }
    if seen.is_empty() {
        found.push("there is no crate `engine`".into());
    }
    found
}

fn bot_tools_in_exchange(crates: &[Crate]) -> Vec<String> {
    let mut found = Vec::new();
    let mut seen = BTreeSet::from_iter(EXCHANGE.iter().copied());
    let mut open = EXCHANGE.to_vec();
    while let Some(name) = open.pop() {
        let Some(each) = crates.iter().find(|each| each.package == name) else { continue };
        for dependency in each.dependencies.iter().filter(|used| used.kind != Kind::Dev) {
            let used = dependency.name.as_str();
            if BOT_TOOLS.contains(&used) {
                found.push(format!("{}: `{used}` would become a part of the exchange", each.path));
            } else if seen.insert(used) {
                open.push(used);
            }
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_crate_uses_only_what_its_row_allows() {
        let found = violations(&crate::cargo::root());
        assert!(found.is_empty(), "{}", found.join("\n"));
    }

    #[track_caller]
    fn check(path: &str, manifest: &str, expected: &[&str]) {
        let catalog = "engine = { path = \"engine\" }\nhashbrown = \"1\"\nserde_json = \"1\"\n\
                       rkyv = { version = \"1\", default-features = false }\ntempfile = \"1\"";
        let catalog: Table = catalog.parse().unwrap();
        let package = ROWS.iter().find(|row| row.folder == path).map_or("new", |row| row.package);
        let manifest = format!("package.name = \"{package}\"\n{manifest}");
        let each = read_crate(path, &manifest.parse().unwrap(), &catalog).unwrap();
        let crates = [each];
        let mut found = Vec::from_iter(placement(&crates[0]));
        found.extend(forbidden_uses(&crates[0]));
        found.extend(packages_of_others(&crates[0]));
        if path == "engine" {
            found.extend(engine_closure(&crates));
        }
        let found: Vec<&str> = found.iter().map(String::as_str).collect();
        assert_eq!(found, expected, "{path}: {manifest}");
    }

    #[test]
    fn a_dependency_against_the_table_is_found_in_every_section() {
        let rejected = ["gateway/server: may not use `engine`"];
        for section in [
            "dependencies",
            "build-dependencies",
            "dev-dependencies",
            "target.'cfg(unix)'.dependencies",
            "target.'cfg(unix)'.dev-dependencies",
        ] {
            check("gateway/server", &format!("[{section}]\nengine.workspace = true"), &rejected);
        }
        check(
            "gateway/server",
            "[dependencies]\nother = { package = \"engine\", path = \"a\" }",
            &rejected,
        );
        check("gateway/server", "[dependencies]\nprotocol = { path = \"a\" }", &[]);
        check("app", "[dependencies]\nengine.workspace = true", &[]);
        check("app", "[dependencies]\nfuzz = { path = \"a\" }", &["app: may not use `fuzz`"]);
        check(
            "tests/xtask",
            "[dependencies]\nprotocol = { path = \"a\" }",
            &["tests/xtask: may not use `protocol`"],
        );
    }

    #[test]
    fn a_folder_may_not_use_a_higher_one() {
        let manifest =
            "package.name = \"new\"\n[dependencies]\nconfig = { path = \"a\" }".parse().unwrap();
        for (path, violations) in [("marketdata/new", 1), ("app/new", 0)] {
            let each = read_crate(path, &manifest, &Table::new()).unwrap();
            assert_eq!(uses_of_higher_folders(&each).len(), violations, "{path}");
        }
    }

    #[test]
    fn packages_of_others_stay_where_they_belong() {
        let json = "[dependencies]\nserde_json.workspace = true";
        check("app", json, &[]);
        check("common/store", json, &["common/store: may not use `serde_json`"]);
        check("common/store", "[dev-dependencies]\ntempfile.workspace = true", &[]);
        check(
            "common/store",
            "[dev-dependencies]\nrand = \"1\"",
            &["common/store: `rand` for tests only; use [\"loom\", \"tempfile\", \"async-nats\"]"],
        );
        check("tests/fuzz", "[dev-dependencies]\nrand = \"1\"", &[]);
        check("app", "[dev-dependencies]\nrand = \"1\"", &[]);
    }

    #[test]
    fn the_engine_is_built_from_a_closed_list_without_std() {
        check("engine", "[dependencies]\nrkyv.workspace = true", &[]);
        check(
            "engine",
            "[dependencies]\nrkyv = { workspace = true, features = [\"std\"] }",
            &["engine: `rkyv` with default features or [\"std\"]"],
        );
        check(
            "engine",
            "[dependencies]\nhashbrown.workspace = true",
            &["engine: `hashbrown` with default features or []"],
        );
        check(
            "engine",
            "[dependencies]\ntokio = { version = \"1\", default-features = false }",
            &["engine: `tokio` would become a part of the engine"],
        );
    }

    #[test]
    fn the_exchange_uses_no_tool_that_tests_bots_even_through_another_crate() {
        let read = |package: &str, used: &str| {
            let manifest = format!("package.name = '{package}'\ndependencies.{used}.path = 'a'");
            read_crate(package, &manifest.parse().unwrap(), &Table::new()).unwrap()
        };
        let direct = [read("markets", "bot-runner"), read("outcry", "drill")];
        let expected = "markets: `bot-runner` would become a part of the exchange";
        assert_eq!(bot_tools_in_exchange(&direct), [expected]);
        let indirect = [read("exchange", "config"), read("config", "certify")];
        let expected = "config: `certify` would become a part of the exchange";
        assert_eq!(bot_tools_in_exchange(&indirect), [expected]);
    }

    #[test]
    fn a_new_crate_needs_a_row() {
        check("clients/bot", "", &["clients/bot: `new` needs a row in tests/xtask/src/crates.rs"]);
    }
}
