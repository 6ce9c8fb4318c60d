//! The policies of mirrors, and the clock of a recorded market.

use gateway_core::error::ApiError;
use gateway_core::exchange_info::shape::Word;
use gateway_core::mirror;
use marketdata::mirror::ClockRequest;
use protocol::Envelope;
use protocol::command::AccountName;
use protocol::mirror::{IMPACT_MS_MAX, MirrorPolicy, SetMirror};
use serde::Deserialize;
use serde_json::value::RawValue;
use tokio::sync::oneshot;

use super::request::{Admin, AdminResult, find_instrument, object, rejection};

/// Omitted fields keep their values.
#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct NewPolicy {
    impact: Option<String>,
    impact_ms: Option<u32>,
    queue: Option<String>,
    crossing: Option<String>,
    depth: Option<u32>,
    withdrawn_status: Option<String>,
    suspended: Option<bool>,
}

impl NewPolicy {
    fn apply_to(self, current: MirrorPolicy) -> Result<MirrorPolicy, ApiError> {
        let status =
            word("withdrawnStatus", self.withdrawn_status, MirrorPolicy::WITHDRAWN_STATUSES);
        let policy = MirrorPolicy {
            impact: word("impact", self.impact, Word::all())?.unwrap_or(current.impact),
            impact_ms: self.impact_ms.unwrap_or(current.impact_ms),
            queue: word("queue", self.queue, Word::all())?.unwrap_or(current.queue),
            crossing: word("crossing", self.crossing, Word::all())?.unwrap_or(current.crossing),
            depth: self.depth.unwrap_or(current.depth),
            withdrawn_status: status?.unwrap_or(current.withdrawn_status),
        };
        let wrong = || rejection(400, format!("impactMs: 1 to {IMPACT_MS_MAX}"));
        policy.is_valid().then_some(policy).ok_or_else(wrong)
    }
}

fn word<W: Word>(name: &str, sent: Option<String>, allowed: &[W]) -> Result<Option<W>, ApiError> {
    let Some(sent) = sent else { return Ok(None) };
    let texts: Vec<_> = allowed.iter().map(|word| word.text()).collect();
    let found = allowed.iter().copied().find(|word| word.text() == sent);
    found.map(Some).ok_or_else(|| rejection(400, format!("{name}: one of {}", texts.join(", "))))
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct ClockBody {
    action: String,
    /// A number or a text.
    speed: Option<Box<RawValue>>,
    r#for: Option<u64>,
    until: Option<Box<RawValue>>,
}

impl Admin<'_> {
    pub(super) fn mirror(&self, symbol: &str) -> AdminResult {
        let current = self.current_mirror(symbol)?;
        Ok(object(|json| mirror::write_policy(json, &current.policy)))
    }

    pub(super) async fn set_mirror(&self, symbol: &str) -> AdminResult {
        let wanted = self.read::<NewPolicy>()?;
        if let Some(is_suspended) = wanted.suspended {
            return self.suspend_mirror(symbol, is_suspended, wanted).await;
        }
        let current = self.current_mirror(symbol)?;
        let policy = wanted.apply_to(current.policy)?;
        if policy != current.policy {
            self.submit(SetMirror { policy, ..current }).await?;
        }
        Ok(object(|json| mirror::write_policy(json, &policy)))
    }

    /// While a mirror is suspended, its symbol is an ordinary one, and its recording goes on unseen.
    async fn suspend_mirror(
        &self,
        name: &str,
        is_suspended: bool,
        wanted: NewPolicy,
    ) -> AdminResult {
        self.clock()?;
        let symbol = find_instrument(&self.core()?.views, name)?.definition.symbol;
        let mut control = self.gateway.host.mirrors.iter();
        let control =
            control.find(|control| control.fidelity().iter().any(|own| own.symbol == symbol));
        let text = "the recording lacks this symbol: /feed/v1/mirror lists those that it has";
        let owner = control.ok_or_else(|| rejection(404, text))?.account();
        let current = self.current_mirror(name).ok().map(|set| set.policy);
        let policy = wanted.apply_to(current.unwrap_or(MirrorPolicy::CONSERVATIVE))?;
        let is_unchanged = if is_suspended { current.is_none() } else { current == Some(policy) };
        if !is_unchanged {
            let account = if is_suspended { AccountName::EMPTY } else { owner };
            self.submit(SetMirror { envelope: Envelope::INTERNAL, symbol, account, policy })
                .await?;
        }
        Ok(object(|json| mirror::write_policy(json, &policy)))
    }

    /// Returns the command that would set the mirror's current settings.
    fn current_mirror(&self, symbol: &str) -> Result<SetMirror, ApiError> {
        let views = &self.core()?.views;
        let instrument = find_instrument(views, symbol)?;
        let set = views.controls.mirrors.get(&instrument.id);
        let found =
            set.and_then(|set| Some((views.accounts.account(set.account)?.name, set.policy)));
        let text = "this symbol is no mirror: start with --mirror or --market";
        let (account, policy) = found.ok_or_else(|| rejection(404, text))?;
        let symbol = instrument.definition.symbol;
        Ok(SetMirror { envelope: Envelope::INTERNAL, symbol, account, policy })
    }

    pub(super) fn clock(&self) -> AdminResult {
        mirror::clock(self.gateway.host.as_ref())
    }

    pub(super) async fn move_clock(&self) -> AdminResult {
        self.clock()?;
        let ClockBody { action, speed, r#for, until } = self.read()?;
        let speed = speed.as_ref().map(|speed| speed.get().trim_matches('"'));
        let until = until.as_ref().map(|until| until.get().trim_matches('"'));
        let clock_request =
            ClockRequest::new(&action, speed, (r#for, until)).map_err(|why| rejection(400, why))?;
        let (sender, receiver) = oneshot::channel();
        // The client may have disconnected.
        self.gateway.move_clock(clock_request, Box::new(move |state| drop(sender.send(state))));
        mirror::moved(receiver.await.map_err(|_| ApiError::shutting_down())?)
    }
}
