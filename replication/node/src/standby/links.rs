//! The threads of a node's links to other sites: one that accepts, one for each accepted link, and one for each
//! address of `standby.of`.

use std::net::{TcpListener, TcpStream};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use replication::{LinkCredentials, StandbyLink, StandbyLinkError, TlsConfig};
use status::{FollowState, SiteRole};
use tracing::info;

use super::follower;
use super::sender;
use super::session::Session;
use super::site::{LinkProblem, Site, StandbyConfig};
use crate::cluster::received_snapshot;
use crate::pipeline::threads::RunningNode;
use crate::seal::link_key;

const ACCEPT_INTERVAL: Duration = Duration::from_millis(20);
pub(super) const REDIAL_INTERVAL: Duration = Duration::from_millis(250);
const CONNECTIONS_MAX: usize = 64;
/// A standby that is silent for this long loses its link, and with it the segment that the link has mapped.
const SILENCE_MAX: Duration = Duration::from_secs(5);
/// A clean shutdown waits this long for its standbys to get the last frames.
const FINISH_TIMEOUT: Duration = Duration::from_secs(2);

/// Links that are configured, with their port bound.
pub struct PreparedLinks {
    config: StandbyConfig,
    listener: Option<TcpListener>,
}

/// Running links. Dropping them closes them.
pub struct StandbyLinks {
    pub site: Arc<Site>,
    acceptor: Option<JoinHandle<()>>,
}

impl PreparedLinks {
    pub fn bind(config: &StandbyConfig) -> Result<PreparedLinks> {
        let bind = |address| {
            let listener = TcpListener::bind(address).with_context(|| {
                format!("cannot listen on {address} for standbys: choose another standby.listen")
            })?;
            listener.set_nonblocking(true)?;
            anyhow::Ok(listener)
        };
        Ok(PreparedLinks { config: config.clone(), listener: config.listen.map(bind).transpose()? })
    }

    pub fn start(self, node: &RunningNode) -> Result<StandbyLinks> {
        let site = Arc::new(Site::new(node, &self.config));
        let mut links = StandbyLinks { site, acceptor: None };
        if self.listener.is_none() && self.config.of.is_empty() {
            return Ok(links);
        }
        let credentials = credentials(&links.site.data, links.site.exchange)?;
        for address in self.config.of {
            let site = Arc::clone(&links.site);
            let credentials = credentials.clone();
            // Nobody waits for this thread, because a name lookup or a connect cannot be interrupted.
            spawn("standby dial", move || keep_dialing(&site, &address, &credentials))?;
        }
        if let Some(listener) = self.listener {
            let site = Arc::clone(&links.site);
            links.acceptor =
                Some(spawn("standby accept", move || accept(&site, &listener, &credentials))?);
        }
        Ok(links)
    }
}

impl StandbyLinks {
    /// Sends the last frames of a node that has stopped and made its log durable.
    pub fn finish(self) {
        self.site.is_finishing.store(true, Ordering::Release);
        let deadline = Instant::now() + FINISH_TIMEOUT;
        let is_sending = || self.acceptor.as_ref().is_some_and(|thread| !thread.is_finished());
        while is_sending() && Instant::now() < deadline {
            thread::sleep(Duration::from_millis(1));
        }
    }
}

impl Drop for StandbyLinks {
    fn drop(&mut self) {
        self.site.flags().close_inbox();
        self.site.is_stopped.store(true, Ordering::Release);
        // The process may end before the thread that fetches a snapshot does.
        received_snapshot::remove_unfinished(self.site.readers.storage.as_ref(), &self.site.data);
        // The port must be free for the next start within this process.
        if let Some(thread) = self.acceptor.take() {
            let _ = thread.join();
        }
    }
}

fn spawn(name: &str, run: impl FnOnce() + Send + 'static) -> Result<JoinHandle<()>> {
    thread::Builder::new().name(name.to_owned()).spawn(run).context("cannot start a thread")
}

pub(super) fn credentials(data: &Path, exchange: u128) -> Result<LinkCredentials> {
    ensure!(
        data.join("secret.key").exists(),
        "{} has no secret.key: copy that file from the primary's data folder",
        data.display()
    );
    Ok(LinkCredentials { key: link_key(data)?, tls: TlsConfig::generate()?, exchange })
}

fn accept(site: &Arc<Site>, listener: &TcpListener, credentials: &LinkCredentials) {
    let mut threads: Vec<JoinHandle<()>> = Vec::new();
    while !site.is_stopped() {
        threads.retain(|thread| !thread.is_finished());
        if site.is_finishing() && threads.is_empty() {
            return;
        }
        let Ok((stream, address)) = listener.accept() else {
            thread::sleep(ACCEPT_INTERVAL);
            continue;
        };
        if threads.len() < CONNECTIONS_MAX && !site.is_finishing() {
            let site = Arc::clone(site);
            let credentials = credentials.clone();
            let serve = move || serve(&site, stream, address.ip().to_string(), &credentials);
            threads.extend(spawn("standby send", serve).ok());
        }
    }
}

fn serve(site: &Site, stream: TcpStream, address: String, credentials: &LinkCredentials) {
    // The end that dials reports a failed handshake. Anybody can cause one here, so it is not logged.
    let Ok(link) = StandbyLink::accept(stream, credentials) else { return };
    if let Err(error) = sender::serve(Session::new(site, link, address.clone(), SILENCE_MAX))
        && !site.is_stopped()
    {
        info!("the link to the site at {address} has ended: {error:#}");
    }
}

fn keep_dialing(site: &Site, address: &str, credentials: &LinkCredentials) {
    while !site.is_stopped() {
        let ended =
            StandbyLink::dial(address, credentials).map_err(anyhow::Error::from).and_then(|link| {
                follower::follow(Session::new(
                    site,
                    link,
                    address.to_owned(),
                    follower::SILENCE_MAX,
                ))
            });
        // A promoted node expects its former primary to be down.
        if let Err(error) = ended
            && site.flags().role() == SiteRole::Standby
            && !site.is_stopped()
        {
            let state = match error.downcast_ref() {
                Some(StandbyLinkError::OtherExchange) => FollowState::Diverged,
                _ => FollowState::Disconnected,
            };
            site.set_problem(address, Some(LinkProblem { state, text: format!("{error:#}") }));
        }
        thread::sleep(REDIAL_INTERVAL);
    }
}
