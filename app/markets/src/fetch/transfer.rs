//! The download of one file. It gets its name only after its SHA-256 checksum is verified. Until then it is a
//! hidden file, which a later run continues and which readers of the folder ignore.

use std::fs::{self, File, OpenOptions};
use std::io::{self, Read, Write};
use std::path::Path;

use anyhow::{Context, Result, anyhow, ensure};
use feed::shell::download::Download;
use feed::shell::http::{self, HttpOptions};
use feed::shell::net::Net;
use feed::url::decoded;
use ring::digest;

/// How often a file is requested in one run, if the connection breaks or the checksum does not match.
const ATTEMPTS_MAX: u32 = 3;
const CHECKSUM_DIGITS: usize = 64;

pub(super) struct Server {
    pub(super) net: Net,
}

/// A file that the server has.
pub(super) struct RemoteFile {
    pub(super) name: String,
    url: String,
    /// Lower-case hexadecimal digits.
    checksum: String,
}

pub(super) enum Outcome {
    /// The folder already had the file.
    Present,
    Downloaded {
        bytes: u64,
    },
    /// The server has a checksum, but not a file that matches it. Its other files may be good.
    Bad(String),
}

impl Server {
    /// Requests the checksum of the file at `url`. `None` if the server has no such file.
    pub(super) async fn find(&self, url: String) -> Result<Option<RemoteFile>> {
        let checksum_url = format!("{url}.CHECKSUM");
        let mut response = http::get(&self.net, &checksum_url, HttpOptions::default()).await;
        if !response.as_ref().is_ok_and(|it| it.status < 500) {
            response = http::get(&self.net, &checksum_url, HttpOptions::default()).await;
        }
        let response = response.map_err(|error| {
            anyhow!("{checksum_url}: {error}; check the network and --base-url")
        })?;
        match response.status {
            200 => {}
            404 => return Ok(None),
            status => return Err(unexpected_status(&checksum_url, status)),
        }
        let text = String::from_utf8_lossy(&response.body);
        let checksum = text.split_whitespace().next().unwrap_or_default().to_ascii_lowercase();
        ensure!(
            checksum.len() == CHECKSUM_DIGITS && checksum.bytes().all(|it| it.is_ascii_hexdigit()),
            "{checksum_url} is not a SHA-256 checksum; check --base-url"
        );
        let name = url.rsplit('/').next().and_then(decoded).context("a file has no name")?;
        Ok(Some(RemoteFile { name, url, checksum }))
    }

    /// Downloads the file, unless the folder has it. `on_progress` gets the bytes so far and the file's size.
    pub(super) async fn download(
        &self,
        file: &RemoteFile,
        folder: &Path,
        mut on_progress: impl FnMut(u64, u64),
    ) -> Result<Outcome> {
        let path = folder.join(&file.name);
        if checksum(&path).is_ok_and(|found| found == file.checksum) {
            return Ok(Outcome::Present);
        }
        let partial = folder.join(format!(".{}.part", file.name));
        let cannot_write = || format!("cannot write {}", partial.display());
        let mut failure = Ok(String::new());
        for _ in 0..ATTEMPTS_MAX {
            let opened = OpenOptions::new().create(true).append(true).open(&partial);
            let mut output = opened.with_context(cannot_write)?;
            match self.append(&file.url, &mut output, &mut on_progress).await {
                Ok(()) if checksum(&partial)? == file.checksum => {
                    fs::rename(&partial, &path).with_context(cannot_write)?;
                    return Ok(Outcome::Downloaded { bytes: output.metadata()?.len() });
                }
                Ok(()) => {
                    fs::remove_file(&partial).with_context(cannot_write)?;
                    failure = Ok(format!(
                        "{}: the file does not match its checksum; try again later",
                        file.url
                    ));
                }
                Err(error) if error.is::<feed::shell::Error>() => {
                    failure = Err(anyhow!(
                        "{}: {error}; run the same command again to continue",
                        file.url
                    ));
                }
                Err(error) if error.is::<io::Error>() => return Err(error.context(cannot_write())),
                Err(error) => return Err(error),
            }
        }
        failure.map(Outcome::Bad)
    }

    /// Appends the part of the file that `output` lacks.
    async fn append(
        &self,
        url: &str,
        output: &mut File,
        on_progress: &mut impl FnMut(u64, u64),
    ) -> Result<()> {
        let present = output.metadata()?.len();
        let mut download = Download::begin(&self.net, url, present).await?;
        match download.status {
            200 | 206 if download.offset <= present => output.set_len(download.offset)?,
            // Nothing follows the bytes that are present. The checksum shows whether they are right.
            416 => return Ok(()),
            status => return Err(unexpected_status(url, status)),
        }
        let mut bytes = download.offset;
        let size = download.length.map_or(u64::MAX, |length| length.saturating_add(bytes));
        while let Some(chunk) = download.next_chunk().await? {
            output.write_all(&chunk)?;
            bytes += chunk.len() as u64;
            on_progress(bytes.min(size), size);
        }
        Ok(())
    }
}

fn unexpected_status(url: &str, status: u16) -> anyhow::Error {
    let advice = match status {
        404 | 429 | 500.. => "try again later",
        _ => "check --base-url, and whether the server is available from your network",
    };
    anyhow!("{url} responds with HTTP {status}; {advice}")
}

fn checksum(path: &Path) -> io::Result<String> {
    let (mut file, mut hash) = (File::open(path)?, digest::Context::new(&digest::SHA256));
    let mut buffer = vec![0; 1 << 16];
    loop {
        match file.read(&mut buffer)? {
            0 => return Ok(protocol::hex::encode(hash.finish().as_ref())),
            length => hash.update(&buffer[..length]),
        }
    }
}
