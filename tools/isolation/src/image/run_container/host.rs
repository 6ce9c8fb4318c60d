//! Starts the containers that the first one asks for. It can choose nothing but their numbers.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs;
use std::path::PathBuf;
use std::process::Child;

use anyhow::Result;

use super::messages::{MOUNTED_TEMPORARY_FOLDER, REQUEST_PREFIX};
use crate::image::engine::Engine;
use crate::image::results::{Results, TEMPORARY_FOLDER};

/// Further requests wait. It is above the largest `--jobs`.
const CONTAINERS_MAX: usize = 1_024;

pub(in crate::image) struct Containers<'a> {
    engine: &'a Engine,
    /// The name of the first container, and of its volume.
    name: String,
    requests: PathBuf,
    /// The engine's options, and then the image.
    words: Vec<OsString>,
    clients: BTreeMap<u32, Child>,
}

impl<'a> Containers<'a> {
    pub(in crate::image) fn new(
        engine: &'a Engine,
        results: &Results,
        words: Vec<OsString>,
    ) -> Containers<'a> {
        Containers {
            engine,
            name: results.name(),
            requests: results.shared_folder(),
            words,
            clients: BTreeMap::new(),
        }
    }

    /// The option that the first container needs.
    pub(in crate::image) fn volume(&self) -> OsString {
        format!("--volume={}:{TEMPORARY_FOLDER}", self.name).into()
    }

    pub(in crate::image) fn start_requested(&mut self) -> Result<()> {
        for (number, _) in
            self.clients.extract_if(.., |_, client| !matches!(client.try_wait(), Ok(None)))
        {
            fs::remove_file(self.requests.join(format!("{REQUEST_PREFIX}{number}")))?;
        }
        for entry in fs::read_dir(&self.requests)?.flatten() {
            if let Some(number) = entry.file_name().to_string_lossy().strip_prefix(REQUEST_PREFIX)
                && let Ok(number) = number.parse()
                && !self.clients.contains_key(&number)
                && self.clients.len() < CONTAINERS_MAX
            {
                self.clients.insert(number, self.start(number)?);
            }
        }
        Ok(())
    }

    fn start(&self, number: u32) -> Result<Child> {
        let name = &self.name;
        let mut command = self.engine.in_background();
        command.args(["run", "--rm", "--name", &format!("{name}-{number}")]);
        command.arg(format!("--pid=container:{name}"));
        command.arg(format!("--volume={name}:{MOUNTED_TEMPORARY_FOLDER}"));
        Ok(command
            .args(&self.words)
            .args(["run-container", "serve", &number.to_string()])
            .spawn()?)
    }
}

impl Drop for Containers<'_> {
    /// The end of the first container has ended all processes of the others.
    fn drop(&mut self) {
        self.clients.values_mut().for_each(|client| drop(client.wait()));
        // There is none if the first container was not started.
        let _ = self.engine.in_background().args(["volume", "rm", &self.name]).output();
    }
}
