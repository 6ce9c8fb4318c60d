//! `outcry docs`: the manual inside the program, so that the pages that messages cite need no clone or network.

use std::io::Write;

use anyhow::{Result, bail, ensure};

#[derive(Debug, clap::Args)]
pub struct Docs {
    /// The page to print, such as `faults`, `reference/faults` or `docs/reference/faults.md`; default: list
    /// all pages
    pub page: Option<String>,
    /// Instead, print the lines of all pages that contain this text, in upper or lower case; whole words
    /// come first
    #[arg(long, value_name = "TEXT", conflicts_with = "page", allow_hyphen_values = true)]
    pub search: Option<String>,
}

struct Page {
    /// Its path in the repository.
    path: &'static str,
    text: &'static str,
}

macro_rules! page {
    ($path:literal) => {
        Page {
            path: $path,
            text: include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/../../", $path)),
        }
    };
}

static PAGES: &[Page] = include!(concat!(env!("OUT_DIR"), "/pages.rs"));

impl Page {
    fn name(&self) -> &'static str {
        self.path.trim_start_matches("docs/").trim_end_matches(".md")
    }

    /// The first line, without the marks of a heading or a comment.
    fn title(&self) -> &'static str {
        let line = self.text.lines().next().unwrap_or_default();
        line.trim_matches(['#', '"', '<', '!', '-', '>', ' '])
    }
}

pub fn docs(args: &Docs, out: &mut dyn Write) -> Result<()> {
    if let Some(text) = &args.search {
        return search(text, out);
    }
    match &args.page {
        Some(name) => Ok(out.write_all(find(name)?.text.as_bytes())?),
        None => list(out),
    }
}

fn list(out: &mut dyn Write) -> Result<()> {
    let width = PAGES.iter().map(|page| page.name().len()).max().unwrap_or(0);
    for page in PAGES {
        writeln!(out, "{:width$}  {}", page.name(), page.title())?;
    }
    writeln!(out, "\nRun `outcry docs PAGE` to read a page, or `outcry docs --search TEXT`.")?;
    Ok(())
}

/// Accepts a page's name with or without its section, a message's citation, or a link of another page.
fn find(given: &str) -> Result<&'static Page> {
    let path = given.split('#').next().unwrap_or_default();
    let name =
        path.trim_start_matches(['.', '/']).trim_start_matches("docs/").trim_end_matches(".md");
    let in_any_section = format!("/{name}");
    let found: Vec<&Page> = PAGES
        .iter()
        .filter(|page| {
            page.name().eq_ignore_ascii_case(name) || page.name().ends_with(&in_any_section)
        })
        .collect();
    match found[..] {
        [page] => Ok(page),
        [] if name.starts_with("internals/") => {
            bail!("the program has no internals: read docs/{name}.md in its source code")
        }
        [] if name.chars().all(char::is_alphanumeric)
            && search(name, &mut std::io::sink()).is_ok() =>
        {
            bail!("the manual has no page `{given}`: try `outcry docs --search {name}`")
        }
        [] => bail!("the manual has no page `{given}`: `outcry docs` lists the pages"),
        _ => {
            let names: Vec<&str> = found.iter().map(|page| page.name()).collect();
            bail!("several pages are called `{given}`: ask for {}", names.join(" or "))
        }
    }
}

fn search(text: &str, out: &mut dyn Write) -> Result<()> {
    let wanted = text.to_lowercase();
    let mut found = Vec::new();
    for page in PAGES {
        let is_topic = has_word(page.title(), &wanted);
        for line in page.text.lines().filter(|line| line.to_lowercase().contains(&wanted)) {
            // "RPO" is also in "purpose". Whole words come first, and among them the page about that word.
            let rank = (!has_word(line, &wanted), !is_topic);
            found.push((rank, format!("{}: {}", page.name(), line.trim())));
        }
    }
    ensure!(!found.is_empty(), "no line of the manual contains `{text}`: try a single word");
    found.sort_by_key(|(rank, _)| *rank);
    for (_, line) in found {
        writeln!(out, "{line}")?;
    }
    Ok(())
}

/// `word` is in lower case.
fn has_word(line: &str, word: &str) -> bool {
    let line = line.to_lowercase();
    line.match_indices(word).any(|(start, _)| {
        !line[..start].ends_with(char::is_alphanumeric)
            && !line[start + word.len()..].starts_with(char::is_alphanumeric)
    })
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::path::Path;

    use super::*;

    fn run(page: Option<&str>, search: Option<&str>) -> Result<String> {
        let args = Docs { page: page.map(str::to_owned), search: search.map(str::to_owned) };
        let mut out = Vec::new();
        docs(&args, &mut out)?;
        Ok(String::from_utf8(out)?)
    }

    #[test]
    fn a_page_is_found_under_each_of_its_names() {
        let file = test_support::repository_path("docs/reference/faults.md");
        let expected = std::fs::read_to_string(file).unwrap();
        for name in [
            "faults",
            "reference/faults",
            "docs/reference/faults.md",
            "../reference/faults.md#rules",
        ] {
            assert_eq!(run(Some(name), None).unwrap(), expected, "{name}");
        }
    }

    #[test]
    fn the_upgrade_steps_can_be_printed() {
        assert!(run(Some("changelog"), None).unwrap().contains("\n### Upgrade\n"));
    }

    #[test]
    fn each_listed_name_leads_to_its_page() {
        let list = run(None, None).unwrap();
        assert!(PAGES.len() > 50);
        for (line, page) in list.lines().zip(PAGES) {
            let name = line.split(' ').next().unwrap();
            assert_eq!(find(name).unwrap().path, page.path);
        }
    }

    #[test]
    fn a_wrong_name_gets_the_next_step() {
        let error = |name| run(Some(name), None).unwrap_err().to_string();
        assert!(error("futures").ends_with("ask for guides/futures or reference/futures"));
        assert!(error("fault").ends_with("`outcry docs --search fault`"));
        assert!(error("guides/none").ends_with("`outcry docs` lists the pages"));
        assert!(error("../internals/rules.md").contains("docs/internals/rules.md"));
    }

    #[test]
    fn a_search_names_the_page_of_each_line() {
        let found = run(None, Some("ROLLING RESTART")).unwrap();
        assert!(found.lines().any(|line| line == "operate/cluster: ## Rolling restart"), "{found}");
        assert!(run(None, Some("no such words")).is_err());
    }

    #[test]
    fn a_search_begins_with_the_page_about_the_word_and_ends_with_parts_of_words() {
        let found = run(None, Some("RPO")).unwrap();
        assert!(found.starts_with("operate/rto-rpo: # "), "{found}");
        assert!(!has_word(found.lines().last().unwrap(), "rpo"), "{found}");
    }

    #[test]
    fn every_page_that_the_source_code_cites_is_there() {
        let mut cited = Vec::new();
        collect_citations(test_support::root(), &mut cited);
        assert!(cited.len() > 10, "{cited:?}");
        for page in &cited {
            assert!(find(page).is_ok(), "{page}");
        }
    }

    /// Searches the Rust files below a folder, except in hidden folders and in those that tools have filled.
    fn collect_citations(folder: &Path, cited: &mut Vec<String>) {
        for entry in fs::read_dir(folder).unwrap() {
            let entry = entry.unwrap();
            let name = entry.file_name().to_string_lossy().into_owned();
            if name.starts_with('.') || ["target", "node_modules"].contains(&name.as_str()) {
                continue;
            }
            if entry.file_type().unwrap().is_dir() {
                collect_citations(&entry.path(), cited);
            } else if name.ends_with(".rs") {
                cited.extend(citations(&fs::read_to_string(entry.path()).unwrap()));
            }
        }
    }

    /// The pages that a text names by their command or by their path.
    fn citations(text: &str) -> Vec<String> {
        let mut pages = Vec::new();
        for (prefix, kept) in [("outcry docs ", ""), ("docs/", "docs/")] {
            for section in ["start", "guides", "concepts", "operate", "reference"] {
                for rest in text.split(&format!("{prefix}{section}/")).skip(1) {
                    let after =
                        rest.trim_start_matches(|c: char| c.is_ascii_lowercase() || c == '-');
                    let name = &rest[..rest.len() - after.len()];
                    let extension = if after.starts_with(".toml") { ".toml" } else { "" };
                    if !name.is_empty() {
                        pages.push(format!("{kept}{section}/{name}{extension}"));
                    }
                }
            }
        }
        pages
    }
}
