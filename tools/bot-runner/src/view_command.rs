//! The hidden command `outcry folder-view`, which does the parts of a view that need a process of their own.

use std::ffi::OsString;
use std::io::{self, BufRead, Write};
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::{env, fs};

use anyhow::{Context, Result, anyhow};
use clap::Subcommand;
use serde_json::json;

use crate::folder_view::{self, FolderView, ViewFlags};
use crate::isolation::Isolation;
use crate::run_files::{RunFiles, written_text};
use crate::{changed_files, start_advice};

#[derive(Debug, Subcommand)]
pub enum ViewCommand {
    /// Make the namespaces of a view, print a line, and wait for the end of the input
    Hold,
    /// Run a command in the copies of a view that has no layers
    Enter {
        #[command(flatten)]
        flags: ViewFlags,
        /// The command
        #[arg(last = true, required = true)]
        command: Vec<OsString>,
    },
    /// Own the view of a test's bots, until the input ends or has the line `end`
    Serve,
}

pub fn run(command: &ViewCommand) -> Result<()> {
    match command {
        ViewCommand::Hold => folder_view::hold(),
        ViewCommand::Enter { flags, command } => enter(flags, command),
        ViewCommand::Serve => serve(),
    }
}

fn enter(flags: &ViewFlags, words: &[OsString]) -> Result<()> {
    let mut command = flags.enter(words)?.context("no view")?.command(words)?;
    let error = command.exec();
    let program = command.get_program().display();
    Err(anyhow!("cannot start {program}: {error}; {}", start_advice::of(words)))
}

/// For the Python and npm packages. It prints a line of JSON with the flags of `exec` and a `BOT_DIR`. Each line `keep`
/// says that the test has failed, and is answered by a line that names the bots' files.
fn serve() -> Result<()> {
    let isolation = Isolation::default();
    isolation.try_exec(&[])?;
    let files = RunFiles::unwatched(&isolation)?;
    let plan = files.plan_of("test").context("no view")?;
    let bot_folder = plan.kept.with_file_name("BOT_DIR");
    fs::create_dir(&bot_folder)?;
    let view = FolderView::open(&plan, &[])?;
    let flags = Vec::from_iter(view.flags().iter().map(|flag| flag.to_string_lossy().into_owned()));
    writeln!(
        io::stdout(),
        "{}",
        json!({ "flags": flags, "botDir": bot_folder.to_string_lossy() })
    )?;
    let mut is_kept = false;
    for _ in io::stdin().lock().lines().map_while(Result::ok).take_while(|line| line == "keep") {
        is_kept = true;
        let mut written = view.written();
        let own = changed_files::files_below(&bot_folder);
        written.extend(own.iter().map(|file| Path::new("BOT_DIR").join(file)));
        let names = changed_files::names(&env::current_dir()?, &written);
        let text = names.map(|names| written_text(&names, files.folder()));
        writeln!(io::stdout(), "{}", text.unwrap_or_default())?;
    }
    if is_kept {
        drop(view);
        // It fails unless the folder is empty.
        let _ = fs::remove_dir(bot_folder);
        files.keep();
    } else {
        view.discard();
    }
    Ok(())
}
