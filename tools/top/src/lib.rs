//! A terminal dashboard of a running exchange: books, rates, latency, queues, cluster and feeds. It polls
//! over HTTP like any client, on its own thread, so that an unresponsive server does not block the keyboard.
//!
//! | module | what it is |
//! |---|---|
//! | `poll` | the HTTP requests of one poll |
//! | `model` | the displayed state: the newest sample, rates, and how long the server has been silent |
//! | `draw` | the rendering of that state on a screen of any size |

mod draw;
mod model;
mod poll;

use std::io::{self, Write};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::thread;
use std::time::{Duration, Instant};

use ratatui::DefaultTerminal;
use ratatui::buffer::Buffer;
use ratatui::crossterm::event::{self, Event, KeyCode, KeyEvent, KeyEventKind, KeyModifiers};
use ratatui::layout::Rect;

pub use poll::ExchangeAddress;

use draw::Theme;
use model::Model;
use poll::{PollResult, Poller};

/// The interval between two polls of the exchange.
const PERIOD: Duration = Duration::from_secs(1);
/// The longest time until a key or a signal is handled.
const INPUT_POLL_INTERVAL: Duration = Duration::from_millis(100);
/// The width and the maximum height of the output without a terminal.
const PAGE_COLUMNS: u16 = 100;
const PAGE_ROWS: u16 = 400;

/// Shows the dashboard until a key or `stop` ends it. The terminal is always restored afterwards.
///
/// Errors: the terminal cannot be used.
pub fn watch(address: ExchangeAddress, has_colours: bool, stop: &AtomicBool) -> io::Result<()> {
    let (sender, samples) = sync_channel(1);
    let mut model = Model::new(&address.base);
    thread::spawn(move || keep_polling(address, &sender));
    // It also restores the terminal when this program panics.
    let mut terminal = ratatui::try_init()?;
    let outcome = show(&mut terminal, &mut model, Theme::new(has_colours), &samples, stop);
    ratatui::try_restore()?;
    outcome
}

/// Polls until the receiver is dropped.
fn keep_polling(address: ExchangeAddress, sender: &SyncSender<PollResult>) {
    let mut poller = Poller::new(address);
    loop {
        let began = Instant::now();
        if sender.send(poller.poll()).is_err() {
            return;
        }
        thread::sleep(PERIOD.saturating_sub(began.elapsed()));
    }
}

fn show(
    terminal: &mut DefaultTerminal,
    model: &mut Model,
    theme: Theme,
    samples: &Receiver<PollResult>,
    stop: &AtomicBool,
) -> io::Result<()> {
    while !stop.load(Ordering::Acquire) {
        while let Ok(result) = samples.try_recv() {
            model.update(result, Instant::now());
        }
        terminal.draw(|frame| {
            let area = frame.area();
            draw::screen(model, theme, Instant::now(), area, frame.buffer_mut());
        })?;
        if event::poll(INPUT_POLL_INTERVAL)?
            && let Event::Key(key) = event::read()?
            && key.kind != KeyEventKind::Release
            && !press(model, key)
        {
            return Ok(());
        }
    }
    Ok(())
}

/// Handles a key. Returns false to quit.
fn press(model: &mut Model, key: KeyEvent) -> bool {
    let is_control = key.modifiers.contains(KeyModifiers::CONTROL);
    match key.code {
        KeyCode::Char('c' | 'd') if is_control => return false,
        KeyCode::Char('q') | KeyCode::Esc => return false,
        KeyCode::Char('w') => model.next_window(),
        KeyCode::Down | KeyCode::Char('j') => model.scroll(1),
        KeyCode::Up | KeyCode::Char('k') => model.scroll(-1),
        _ => {}
    }
    true
}

/// Writes the same as plain text, once. False: the exchange does not respond, and the text says why.
pub fn print(address: ExchangeAddress, out: &mut dyn Write) -> io::Result<bool> {
    let mut model = Model::new(&address.base);
    let mut poller = Poller::new(address);
    model.update(poller.poll(), Instant::now());
    let is_up = model.silence().is_none();
    if is_up {
        // Rates need a second sample.
        thread::sleep(PERIOD);
        model.update(poller.poll(), Instant::now());
    }
    let area = Rect::new(0, 0, PAGE_COLUMNS, PAGE_ROWS);
    let mut buffer = Buffer::empty(area);
    draw::page(&model, Instant::now(), area, &mut buffer);
    write!(out, "{}", draw::text(&buffer))?;
    Ok(is_up)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_quit_and_scroll() {
        let mut model = Model::new("http://127.0.0.1:1");
        let key = |code| KeyEvent::new(code, KeyModifiers::NONE);
        assert!(press(&mut model, key(KeyCode::Char('w'))));
        assert_eq!(model.window(), "10s");
        assert!(press(&mut model, key(KeyCode::Char('x'))));
        assert!(!press(&mut model, key(KeyCode::Char('q'))));
        let interrupt = KeyEvent::new(KeyCode::Char('c'), KeyModifiers::CONTROL);
        assert!(!press(&mut model, interrupt));
    }

    #[test]
    fn a_missing_server_is_reported_and_is_no_failure_of_ours() {
        let closed = test_support::fake_venue::closed_port();
        let free = closed.local_addr().unwrap();
        let address = ExchangeAddress { base: format!("http://{free}"), token: None };
        let mut page = Vec::new();
        assert!(!print(address, &mut page).unwrap());
        let page = String::from_utf8(page).unwrap();
        assert!(page.contains("no response") && page.contains(&free.to_string()), "{page}");
    }
}
