//! `cargo xtask docs`: builds the manual as a website, with mdBook.
//!
//! The site has two books, so that a search of the manual does not find the internals. Their tables of contents come
//! from `docs/README.md`.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, ensure};

use crate::cargo::{call, output, target_folder};
use crate::testing::path_with_tools;

const INDEX: &str = "README.md";
const INTERNALS: &str = "internals/";

struct Book {
    title: &'static str,
    /// The folder of its pages below `docs`, which is also its folder in the site.
    folder: &'static str,
    /// mdBook's settings that lead from the addresses of removed pages to their content.
    redirects: &'static str,
}

/// mdBook empties a book's folder, so the outer book is first.
const BOOKS: [Book; 2] = [
    Book {
        title: "Open Outcry",
        folder: "",
        redirects: "[output.html.redirect]\n\"/operate/network.html\" = \"tuning.html#network\"\n",
    },
    Book { title: "Open Outcry internals", folder: INTERNALS, redirects: "" },
];

/// `repository_url` is where links to source files lead. Without it they lead to this checkout.
pub(crate) fn run(root: &Path, repository_url: Option<&str>) -> Result<()> {
    call(Command::new(root.join(".ci/tools")).arg("--docs"))?;
    let checkout_url = format!("file://{}", root.display());
    let repository_url = repository_url.unwrap_or(&checkout_url).trim_end_matches('/');
    let site = target_folder(root).join("site");
    for book in &BOOKS {
        let source = target_folder(root).join("site-source");
        book.write_source(root, &source, repository_url)?;
        let mut mdbook = Command::new("mdbook");
        mdbook.env("PATH", path_with_tools()?).env("MDBOOK_LOG", "warn");
        mdbook.arg("build").arg(&source).arg("--dest-dir").arg(site.join(book.folder));
        let built = mdbook.output().context("cannot start mdbook: run `cargo install mdbook`")?;
        // A warning means that a page lost text, for example a word in angle brackets.
        let warnings = String::from_utf8_lossy(&built.stderr);
        ensure!(built.status.success() && warnings.is_empty(), "mdbook: {warnings}");
    }
    println!("open {}", site.join("index.html").display());
    Ok(())
}

impl Book {
    fn contains(&self, path: &str) -> bool {
        path.starts_with(INTERNALS) == (self.folder == INTERNALS)
    }

    /// Writes what mdBook reads: its settings, a copy of the pages, and the table of contents.
    fn write_source(&self, root: &Path, source: &Path, repository_url: &str) -> Result<()> {
        if source.exists() {
            fs::remove_dir_all(source)?;
        }
        let docs = root.join("docs");
        let mut git = Command::new("git");
        git.current_dir(&docs).args(["ls-files", "--cached", "--others", "--exclude-standard"]);
        let listed = output(&mut git)?;
        let files: Vec<&str> =
            listed.lines().filter(|path| self.contains(path) && docs.join(path).exists()).collect();
        for path in &files {
            let mut content = fs::read(docs.join(path))?;
            if path.ends_with(".md") {
                content = with_site_links(&String::from_utf8(content)?, path, repository_url)
                    .into_bytes();
            }
            write(source.join("src").join(&path[self.folder.len()..]), content)?;
        }
        write(source.join("src/SUMMARY.md"), self.summary(&docs, &files)?)?;
        // Diagrams and tables need more than mdBook's 750 pixels.
        write(source.join("wide.css"), ":root { --content-max-width: 940px; }")?;
        let settings = format!(
            "[book]\ntitle = {:?}\n\n[output.html]\nno-section-label = true\nsmart-punctuation = false\n\
             print.enable = false\nadditional-css = [\"wide.css\"]\n",
            self.title
        );
        write(source.join("book.toml"), settings + self.redirects)
    }

    /// Lists the pages under the headings of the index, in its order. Pages that it lacks come last.
    fn summary(&self, docs: &Path, files: &[&str]) -> Result<String> {
        let mut unlisted: Vec<&str> =
            files.iter().copied().filter(|path| path.ends_with(".md") && *path != INDEX).collect();
        let mut lines = vec!["# Summary".to_owned()];
        if self.contains(INDEX) {
            lines.push(format!("[Contents]({INDEX})"));
        }
        let index = fs::read_to_string(docs.join(INDEX))?;
        for section in index.split("\n## ").skip(1) {
            let mut pages = Vec::new();
            for link in section.split("](").skip(1).filter_map(|rest| rest.split(')').next()) {
                pages.extend(unlisted.extract_if(.., |path| *path == link));
            }
            lines.extend(self.part(docs, section.lines().next().unwrap_or_default(), &pages)?);
        }
        // A test allows only the decisions to be missing from the index.
        lines.extend(self.part(docs, "Decisions", &unlisted)?);
        Ok(lines.join("\n\n"))
    }

    fn part(&self, docs: &Path, heading: &str, pages: &[&str]) -> Result<Option<String>> {
        if pages.is_empty() {
            return Ok(None);
        }
        let mut lines = vec![format!("# {heading}\n")];
        for path in pages {
            let page = fs::read_to_string(docs.join(path))?;
            let title = page.lines().next().unwrap_or_default().trim_start_matches("# ");
            lines.push(format!("- [{title}]({})", &path[self.folder.len()..]));
        }
        Ok(Some(lines.join("\n")))
    }
}

/// Changes the links of the page at `path` that would not work in the site: those that leave `docs`, and those to
/// the index, which mdBook renames.
fn with_site_links(page: &str, path: &str, repository_url: &str) -> String {
    let to_docs = "../".repeat(path.matches('/').count());
    page.replace(&format!("]({to_docs}../"), &format!("]({repository_url}/"))
        .replace(&format!("]({to_docs}{INDEX}"), &format!("]({to_docs}index.html"))
}

fn write(path: PathBuf, content: impl AsRef<[u8]>) -> Result<()> {
    fs::create_dir_all(path.parent().unwrap_or(&path))?;
    fs::write(&path, content).with_context(|| format!("cannot write {}", path.display()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_links_to_the_index_and_to_source_files_change() {
        let page = "[a](../../engine/src) [b](../README.md#start) [c](../start/install.md) [d](../../README.md)";
        let expected = "[a](https://code.test/engine/src) [b](../index.html#start) [c](../start/install.md) \
                        [d](https://code.test/README.md)";
        assert_eq!(with_site_links(page, "guides/a.md", "https://code.test"), expected);
    }

    #[test]
    fn each_page_is_in_the_contents_of_exactly_one_book() {
        let root = test_support::root();
        let folder = tempfile::tempdir().unwrap();
        let mut listed = Vec::new();
        for book in &BOOKS {
            book.write_source(root, folder.path(), "https://code.test").unwrap();
            let summary = fs::read_to_string(folder.path().join("src/SUMMARY.md")).unwrap();
            let links =
                summary.lines().filter_map(|line| line.strip_suffix(')')?.rsplit_once("]("));
            listed.extend(links.map(|(_, link)| format!("docs/{}{link}", book.folder)));
        }
        listed.sort();
        let files = crate::files::tree(root).unwrap().into_iter().map(|file| file.path);
        let mut pages: Vec<String> =
            files.filter(|path| path.starts_with("docs/") && path.ends_with(".md")).collect();
        pages.sort();
        assert_eq!(listed, pages);
    }
}
