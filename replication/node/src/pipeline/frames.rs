//! Iteration over the commands in a frame of the command log.

use anyhow::{Context, Result};
use engine::Engine;
use engine::ahead::Ahead;
use protocol::{Command, Records, Sequence, Sequenced, Stamp};
use store::{Frame, FrameKind};

/// The records of a frame; those that nodes of a cluster write for themselves have none.
#[inline]
pub fn commands_in<'a>(frame: &Frame<'a>) -> &'a [u8] {
    match frame.header.kind {
        FrameKind::Commands => frame.payload,
        _ => &[],
    }
}

/// Shows the commands of a frame, one after the other.
#[inline]
pub fn each_command(
    frame: &Frame<'_>,
    mut see: impl FnMut(&Sequenced<'_>) -> Result<()>,
) -> Result<()> {
    for (view, sequence) in Records::new(commands_in(frame)).zip(frame.header.first_sequence..) {
        // Looked at where it was made: a copy would wait for the stores of the decoder.
        let decoded = view.and_then(|view| Command::decode(&view));
        let command = decoded.as_ref().map_err(|error| *error).with_context(|| {
            format!("command {sequence} in the frame at position {}", frame.position)
        })?;
        let (sequence, stamp) = (Sequence(sequence), Stamp(frame.header.stamp));
        see(&Sequenced { sequence, stamp, command })?;
    }
    Ok(())
}

/// The same for an engine that is to apply them: it looks ahead.
#[inline]
pub fn apply_each(
    engine: &mut Engine,
    frame: &Frame<'_>,
    mut apply: impl FnMut(&mut Engine, &Sequenced<'_>) -> Result<()>,
) -> Result<()> {
    let count = frame.header.count as usize;
    let mut ahead = Ahead::over(Records::new(commands_in(frame)), count, engine);
    each_command(frame, |input| {
        if let Some(ahead) = &mut ahead {
            ahead.look(engine);
        }
        apply(engine, input)
    })
}
