//! The status of a site: whether it is the primary, a standby or fenced, and how far its standbys lag.

use std::time::Duration;

const FORMER_NOT_FENCED: &str = "standby: the former primary is not fenced yet, and trades if it runs. Keep clients away \
                                 from it, and keep its addresses in standby.of. If it is lost for good, restart this \
                                 exchange without standby.of, and without the file `standby` in its data folder";

protocol::text_enum! {
    #[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
    pub enum SiteRole {
        #[default]
        Primary = "primary",
        Standby = "standby",
        /// A former primary. Another site has taken over, or is about to.
        Fenced = "fenced",
    }
}

protocol::text_enum! {
    /// What a standby is doing.
    #[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
    pub enum FollowState {
        #[default]
        Disconnected = "disconnected",
        Following = "following",
        FetchingSnapshot = "fetching a snapshot",
        /// The primary has another log. The standby keeps its own.
        Diverged = "diverged",
        /// The primary's rules are newer than this program.
        TooOld = "too old",
    }
}

/// A standby, as it sees itself or as its primary sees it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct StandbyState {
    pub id: u64,
    /// On the primary, the standby's address. On the standby, the address that it follows, if any.
    pub address: Option<String>,
    pub state: FollowState,
    /// It has on disk all that the primary had acknowledged this long ago.
    pub lag: Duration,
    pub behind_commands: u64,
}

/// What a standby or a fenced site knows about a takeover.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub enum Takeover {
    #[default]
    Unknown,
    /// This standby has asked for the fence, and has no response.
    Requested,
    /// The primary is fenced, and its successor is still a standby.
    Unfinished,
    /// The successor is the primary. `address` is its `standby.listen`, if it has one.
    Finished { address: Option<String> },
}

impl Takeover {
    pub const fn as_str(&self) -> &'static str {
        match self {
            Takeover::Unknown => "unknown",
            Takeover::Requested => "requested",
            Takeover::Unfinished => "unfinished",
            Takeover::Finished { .. } => "finished",
        }
    }
}

/// The start of an epoch.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Promotion {
    pub epoch: u64,
    /// The last command from before the promotion, and its time in nanoseconds.
    pub last_command: u64,
    pub complete_until: u64,
    /// How far all ids have skipped ahead. 0 means that nothing is lost.
    pub id_gap: u64,
    /// The standby's lag at a forced promotion. Only the response to the request has it.
    pub lag: Option<Duration>,
    /// `None` if this node cannot know it, because another one was promoted.
    pub is_former_fenced: Option<bool>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct SiteState {
    pub role: SiteRole,
    pub sequence: u64,
    /// The newest promotion in the log.
    pub promotion: Option<Promotion>,
    pub takeover: Takeover,
    pub lag_max: Duration,
    /// `Some` on a standby.
    pub own: Option<StandbyState>,
    /// `Some` on a node that listens for standbys: those that have connected in the last day.
    pub standbys: Option<Vec<StandbyState>>,
    /// Two sites were promoted independently.
    pub is_split: bool,
    /// What keeps a standby from following, each with the next step.
    pub link_problems: Vec<String>,
    /// How the configuration or the clock differs from the primary's, each with the next step.
    pub differences: Vec<String>,
}

impl SiteState {
    /// The reason why this site takes no new orders, with the next step.
    pub fn not_ready_reason(&self) -> Option<&'static str> {
        Some(match (self.role, &self.takeover) {
            (SiteRole::Standby, Takeover::Requested) => {
                "standby: it has asked the primary to stop trading, and has no response, so perhaps nobody trades. \
                 Repeat `outcry standby promote` here"
            }
            (SiteRole::Standby, Takeover::Unfinished) => {
                "standby: the primary is fenced for it, so nobody trades. Repeat `outcry standby promote` here"
            }
            (SiteRole::Standby, _) => {
                "standby: it serves reads, and `outcry standby promote` makes it the primary"
            }
            (SiteRole::Fenced, Takeover::Finished { .. }) => {
                "fenced: another site has taken over. Stop this one, and run `outcry standby rejoin`"
            }
            (SiteRole::Fenced, Takeover::Unfinished) => {
                "fenced: its successor is still a standby, so nobody trades. Repeat `outcry standby promote` there"
            }
            (SiteRole::Fenced, _) => {
                "fenced: it has no contact with its successor. If that is still a standby, nobody trades: repeat the \
                 promotion there. If it is the primary, stop this site and rejoin it. If it is lost, promote this \
                 one with --force"
            }
            (SiteRole::Primary, _) if self.is_split => {
                "split: another site was promoted too, so new orders get -1008. Stop the one that you \
                 give up, and run `outcry standby rejoin` there"
            }
            (SiteRole::Primary, _) => return None,
        })
    }

    /// The standby itself, or the standbys of a primary.
    pub fn all_standbys(&self) -> impl Iterator<Item = &StandbyState> {
        self.own.iter().chain(self.standbys.iter().flatten())
    }

    pub fn problems(&self) -> Vec<String> {
        let mut problems = self.link_problems.clone();
        problems.extend_from_slice(&self.differences);
        if self.role == SiteRole::Primary
            && self.promotion.is_some_and(|promotion| promotion.is_former_fenced == Some(false))
        {
            problems.push(FORMER_NOT_FENCED.to_owned());
        }
        for standby in self.all_standbys().filter(|standby| standby.lag > self.lag_max) {
            problems.push(format!(
                "standby {:016x}: {}, with a lag of {} ms; standby.lag_max_ms is {}",
                standby.id,
                standby.state.as_str(),
                standby.lag.as_millis(),
                self.lag_max.as_millis()
            ));
        }
        if self.role == SiteRole::Primary && self.standbys.as_ref().is_some_and(Vec::is_empty) {
            problems.push("standby: none has connected to standby.listen".to_owned());
        }
        problems
    }
}
