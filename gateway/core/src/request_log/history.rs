//! Notices a request for more candles than a recording has before its current time.

use super::problems::Problem;

/// Libraries ask for hundreds by default, but few indicators need more than this.
const CANDLES_ENOUGH: u64 = 200;

/// What a request for candles asks for.
#[derive(Debug, Clone, Copy)]
pub(super) enum Wanted {
    Newest(u64),
    /// From this time, in the unit of the request.
    From(u64),
}

impl Wanted {
    pub(super) fn of(params: &[(&str, &str)]) -> Option<Wanted> {
        let number = |wanted| params.iter().find(|(name, _)| *name == wanted)?.1.parse().ok();
        // A start time of 0 asks for all that there is.
        let from = number("startTime").map(|start| (start > 0).then_some(Wanted::From(start)));
        from.unwrap_or_else(|| number("limit").map(Wanted::Newest))
    }

    /// `body` is the JSON of the candles.
    pub(super) fn problem(self, body: &str) -> Option<Problem> {
        let rows = body.strip_prefix("[[")?;
        let is_short = |wanted: u64| {
            rows.matches('[').nth(wanted.min(CANDLES_ENOUGH).saturating_sub(2) as usize).is_none()
        };
        let is_lacking = match self {
            Wanted::Newest(count) => count > 1 && is_short(count),
            Wanted::From(start) => {
                let mut fields = rows.split(',');
                let open: u64 = fields.next()?.parse().ok()?;
                let close: u64 = fields.nth(5)?.parse().ok()?;
                open.saturating_sub(start) > close.saturating_sub(open) && is_short(CANDLES_ENOUGH)
            }
        };
        is_lacking.then(|| {
            let text = "the bot asked for more candles than the recording had by then".to_owned();
            Problem::new(
                "history",
                text,
                "start later with --from, so that its indicators have their history",
            )
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lacks(params: &[(&str, &str)], candles: u64) -> bool {
        let row = |minute: u64| {
            format!("[{},1,1,1,1,1,{},1]", 600_000 + minute * 60_000, 659_999 + minute * 60_000)
        };
        let body = format!("[{}]", Vec::from_iter((0..candles).map(row)).join(","));
        Wanted::of(params).and_then(|wanted| wanted.problem(&body)).is_some()
    }

    #[test]
    fn only_a_short_history_is_a_problem() {
        assert!(lacks(&[("limit", "30")], 29) && !lacks(&[("limit", "30")], 30));
        assert!(lacks(&[("limit", "500")], 199) && !lacks(&[("limit", "500")], 200));
        assert!(!lacks(&[("limit", "1")], 1) && !lacks(&[], 3));
        assert!(
            lacks(&[("startTime", "540000")], 3)
                && !lacks(&[("startTime", "540001"), ("limit", "9")], 3)
        );
        assert!(!lacks(&[("startTime", "0")], 3));
    }
}
