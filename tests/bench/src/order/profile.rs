//! Reads callgrind's file of one thread. It must have been written with `--compress-strings=no`.

use std::collections::BTreeMap;

use crate::Result;

#[derive(Debug, Default)]
pub(super) struct Function<'a> {
    /// The instructions in the function itself, with what is inlined into it.
    pub(super) own: u64,
    /// For each caller, the instructions of its calls, with all that they called in turn.
    pub(super) callers: BTreeMap<&'a str, u64>,
}

#[derive(Debug, Default)]
pub(super) struct ThreadProfile<'a> {
    pub(super) functions: BTreeMap<&'a str, Function<'a>>,
}

impl<'a> ThreadProfile<'a> {
    pub(super) fn parse(text: &'a str) -> Result<ThreadProfile<'a>> {
        let mut profile = ThreadProfile::default();
        let mut current = "";
        // A line of costs that follows a `cfn` line belongs to that call.
        let mut called = None;
        for line in text.lines() {
            if let Some(name) = line.strip_prefix("fn=") {
                current = name;
            } else if let Some(name) = line.strip_prefix("cfn=") {
                called = Some(name);
            } else if line
                .starts_with(|first: char| first.is_ascii_digit() || "+-*".contains(first))
            {
                let count: u64 = line.split(' ').nth(1).unwrap_or("0").parse()?;
                match called.take() {
                    Some(name) => {
                        *profile.function(name).callers.entry(current).or_default() += count
                    }
                    None => profile.function(current).own += count,
                }
            }
        }
        let stated = text.lines().find_map(|line| line.strip_prefix("totals: ")).unwrap_or("0");
        if stated.parse::<u64>()? != profile.total() {
            return Err(format!(
                "callgrind states {stated} instructions, but lists {}",
                profile.total()
            )
            .into());
        }
        Ok(profile)
    }

    fn function(&mut self, name: &'a str) -> &mut Function<'a> {
        self.functions.entry(name).or_default()
    }

    pub(super) fn total(&self) -> u64 {
        self.functions.values().map(|function| function.own).sum()
    }
}
