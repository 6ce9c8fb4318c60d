//! `soak neighbours`: measures a good client on its own demo next to each kind of bad client. The
//! latency is only printed. The test fails if the good client gets a wrong response or none.

use std::fs;
use std::io::{Read, Write};
use std::net::{Shutdown, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use sdk::{Process, Rest};
use tempfile::TempDir;

/// Connections of a bad client.
const CONNECTIONS: usize = 4;
/// Connections of a client that begins requests and never finishes them.
const HALF_CONNECTIONS: usize = 400;
/// Connections of a client that logs on again and again.
const LOGON_CONNECTIONS: usize = 16;
/// The duration and the orders per second of each measurement of the good client.
const SECONDS: &str = "2";
const RATE: &str = "100";
/// Orders per second of a neighbour whose key has no limits.
const FLOOD_RATE: &str = "50000";
const START_TIME: Duration = Duration::from_secs(30);
const POLL_INTERVAL: Duration = Duration::from_millis(10);
const TIMEOUT: Duration = Duration::from_secs(5);
const LARGE: usize = 60_000;

const TEXT: u8 = 1;
const PING: u8 = 9;
const PONG: u8 = 10;

/// The behavior of a bad client.
enum Behavior {
    Nothing,
    /// Sends this repeatedly and reads the responses. With a path it uses a WebSocket.
    Repeats(Option<&'static str>, Vec<u8>),
    /// Like `Repeats`, but never reads.
    NeverReads(Option<&'static str>, Vec<u8>),
    /// Sends this, and continues one byte at a time.
    Partial(Vec<u8>),
    /// Sends valid orders as fast as possible.
    Orders,
    /// Sends FIX Logons with a wrong signature, each on a new connection.
    FixLogons,
}

fn neighbours() -> Vec<(&'static str, Behavior)> {
    let api = Some("/ws-api/v3");
    let get = |target: &str| request("GET", target, "", "");
    let large = "a".repeat(LARGE);
    let forged = "X-MBX-APIKEY: somebody\r\n";
    let unsigned = format!("/api/v3/account?timestamp=1&signature={}", "0".repeat(64));
    let escaped =
        format!(r#"{{"id":1,"method":"ping","params":{{"a":"{}"}}}}"#, r"\u0041".repeat(9_000));
    vec![
        ("nobody", Behavior::Nothing),
        ("unknown paths", Behavior::Repeats(None, get("/nothing"))),
        ("long paths", Behavior::Repeats(None, get(&format!("/{large}")))),
        ("large bodies", Behavior::Repeats(None, request("POST", "/api/v3/order", "", &large))),
        ("large answers", Behavior::Repeats(None, get("/api/v3/exchangeInfo"))),
        ("refused requests", Behavior::Repeats(None, get("/api/v3/depth?symbol=NOTHING"))),
        ("wrong signatures", Behavior::Repeats(None, request("GET", &unsigned, forged, ""))),
        ("unreadable text", Behavior::Repeats(api, frame(TEXT, b"{"))),
        ("long text", Behavior::Repeats(api, frame(TEXT, escaped.as_bytes()))),
        ("empty frames", Behavior::Repeats(api, frame(TEXT, b""))),
        ("pings", Behavior::Repeats(api, frame(PING, &[b'x'; 125]))),
        ("pongs", Behavior::Repeats(api, frame(PONG, &[b'x'; 125]))),
        ("half heads", Behavior::Partial(b"GET /api/v3/time HTTP/1.1\r\nX: ".to_vec())),
        ("half bodies", Behavior::Partial(half_body())),
        ("asks, never reads", Behavior::NeverReads(None, get("/api/v3/exchangeInfo"))),
        ("pings, never reads", Behavior::NeverReads(api, frame(PING, &[b'x'; 125]))),
        ("orders without limits", Behavior::Orders),
        ("FIX logons", Behavior::FixLogons),
    ]
}

fn request(method: &str, target: &str, headers: &str, body: &str) -> Vec<u8> {
    let length = body.len();
    let head = format!("{method} {target} HTTP/1.1\r\nHost: 127.0.0.1\r\n{headers}");
    format!("{head}Content-Length: {length}\r\n\r\n{body}").into_bytes()
}

fn half_body() -> Vec<u8> {
    let mut complete = request("POST", "/api/v3/order", "", &"a".repeat(LARGE));
    complete.truncate(complete.len() - LARGE);
    complete
}

/// A client's frame with a mask of zeros.
fn frame(opcode: u8, payload: &[u8]) -> Vec<u8> {
    let mut bytes = vec![0x80 | opcode];
    match u8::try_from(payload.len()) {
        Ok(length @ 0..126) => bytes.push(0x80 | length),
        _ => {
            bytes.push(0x80 | 126);
            bytes.extend(u16::try_from(payload.len()).unwrap_or(u16::MAX).to_be_bytes());
        }
    }
    bytes.extend([0; 4]);
    bytes.extend(payload);
    bytes
}

/// True if the good client was served beside every bad one.
pub(crate) fn run(binary: &Path, interrupted: &AtomicBool) -> Result<bool> {
    let demo = Demo::start(binary)?;
    if let Some(notice) = demo.build_notice()? {
        println!("{notice}");
    }
    println!("{:<24}{:>10}{:>10}", "beside", "p50 ms", "p99 ms");
    let mut wrong = Vec::new();
    for (name, behavior) in neighbours() {
        let measured = demo.beside(&behavior);
        ensure!(!interrupted.load(Ordering::Acquire), "interrupted");
        match measured {
            Ok((p50, p99)) => println!("{name:<24}{:>10}{:>10}", as_ms(p50), as_ms(p99)),
            Err(error) => {
                println!("{name:<24}{:>10}", "FAILED");
                wrong.push(format!("{name}: {error:#}"));
            }
        }
    }
    if !wrong.is_empty() {
        println!("the good client was not served:\n{}", wrong.join("\n"));
    }
    Ok(wrong.is_empty())
}

fn as_ms(time_us: u64) -> String {
    format!("{}.{:02}", time_us / 1_000, time_us % 1_000 / 10)
}

/// A demo exchange. It is killed and its folder is removed on drop.
struct Demo {
    _server: Process,
    binary: PathBuf,
    folder: TempDir,
    /// `HOST:PORT`.
    host: String,
}

impl Demo {
    fn start(binary: &Path) -> Result<Demo> {
        let folder = TempDir::with_prefix("outcry-neighbours-")
            .context("cannot make a folder for the demo")?;
        let runtime = format!("data.runtime_directory={}", folder.path().display());
        let mut command = Command::new(binary);
        command.args(["serve", "--demo", "--listen", "127.0.0.1:0", "--set", &runtime]);
        command.arg("--data").arg(folder.path().join("data"));
        let mut server = Process::serve(&mut command, &folder.path().join("demo.log"))
            .with_context(|| format!("cannot start {}", binary.display()))?;
        let ready = server.wait_until_ready(START_TIME).context("the demo did not start")?;
        let host =
            ready["http"].as_str().context("the demo has no address")?.replace("http://", "");
        Ok(Demo { _server: server, binary: binary.to_owned(), folder, host })
    }

    /// p50 and p99 of the good client while another client shows this behavior.
    fn beside(&self, behavior: &Behavior) -> Result<(u64, u64)> {
        let stop = AtomicBool::new(false);
        thread::scope(|scope| {
            let count = match behavior {
                Behavior::Nothing | Behavior::Orders => 0,
                Behavior::Partial(_) => HALF_CONNECTIONS,
                Behavior::FixLogons => LOGON_CONNECTIONS,
                Behavior::Repeats(..) | Behavior::NeverReads(..) => CONNECTIONS,
            };
            for _ in 0..count {
                scope.spawn(|| {
                    while !stop.load(Ordering::Relaxed) {
                        // A client that is disconnected reconnects.
                        let _ = self.misbehave(behavior, &stop);
                        thread::sleep(POLL_INTERVAL);
                    }
                });
            }
            let flood = matches!(behavior, Behavior::Orders)
                .then(|| self.load(FLOOD_RATE, "4", "60").spawn());
            let measured = self.measure();
            stop.store(true, Ordering::Relaxed);
            if let Some(mut flood) = flood.transpose()? {
                flood.kill()?;
                flood.wait()?;
            }
            measured
        })
    }

    fn load(&self, rate: &str, connections: &str, seconds: &str) -> Command {
        let mut load = Command::new(&self.binary);
        load.args(["load", "--rate", rate, "--connections", connections, "--seconds", seconds]);
        load.arg("--env").arg(self.folder.path().join("data/demo.env"));
        load.stdout(Stdio::null()).stderr(Stdio::null());
        load
    }

    fn measure(&self) -> Result<(u64, u64)> {
        let output = self.load(RATE, "1", SECONDS).stdout(Stdio::piped()).output()?;
        let text = String::from_utf8_lossy(&output.stdout);
        ensure!(output.status.success(), "{}: {text}", output.status);
        let health = Rest::new(&self.host).with_timeout(TIMEOUT).get("/healthz")?;
        ensure!(health.status == 200, "/healthz: {} {}", health.status, health.text());
        percentiles(&text).with_context(|| format!("no latency in: {text}"))
    }

    /// The line with which `outcry load` names a development build.
    fn build_notice(&self) -> Result<Option<String>> {
        let mut load = self.load("1", "1", "1");
        let output = load.args(["--warm-up", "0"]).stdout(Stdio::piped()).output()?;
        let text = String::from_utf8_lossy(&output.stdout);
        Ok(text.lines().find(|line| line.starts_with("development build")).map(str::to_owned))
    }

    fn connect(&self) -> std::io::Result<TcpStream> {
        let stream = TcpStream::connect(&self.host)?;
        stream.set_read_timeout(Some(TIMEOUT))?;
        stream.set_write_timeout(Some(TIMEOUT / 5))?;
        Ok(stream)
    }

    /// Misbehaves until it is disconnected or stopped.
    fn misbehave(&self, behavior: &Behavior, stop: &AtomicBool) -> Result<()> {
        let goes_on = || !stop.load(Ordering::Relaxed);
        if matches!(behavior, Behavior::FixLogons) {
            return self.send_fix_logons(goes_on);
        }
        let mut stream = self.connect()?;
        // Send many at once. Single writes would occupy the cores that the server needs.
        let crowd = |text: &[u8]| text.repeat(LARGE.div_ceil(text.len()));
        match behavior {
            Behavior::Nothing | Behavior::Orders | Behavior::FixLogons => {}
            Behavior::Partial(begin) => {
                stream.write_all(begin)?;
                while goes_on() {
                    stream.write_all(b"a")?;
                    thread::sleep(POLL_INTERVAL * 20);
                }
            }
            Behavior::NeverReads(path, text) => {
                upgrade(&mut stream, *path)?;
                let crowd = crowd(text);
                while goes_on() {
                    stream.write_all(&crowd)?;
                }
            }
            Behavior::Repeats(path, text) => {
                upgrade(&mut stream, *path)?;
                let crowd = crowd(text);
                let mut responses = stream.try_clone()?;
                thread::scope(|scope| {
                    scope.spawn(
                        move || while responses.read(&mut [0; 65_536]).is_ok_and(|it| it > 0) {},
                    );
                    while goes_on() && stream.write_all(&crowd).is_ok() {}
                    // This also ends the reader. The connection may already be closed.
                    let _ = stream.shutdown(Shutdown::Both);
                });
            }
        }
        Ok(())
    }

    /// Each Logon is valid except for its signature, so the server has to check that.
    fn send_fix_logons(&self, goes_on: impl Fn() -> bool) -> Result<()> {
        let env = fs::read_to_string(self.folder.path().join("data/demo.env"))?;
        let variable =
            |name| env.lines().find_map(|it| it.strip_prefix(name)).context("no FIX in demo.env");
        let time = Command::new("date").args(["-u", "+%Y%m%d-%H:%M:%S"]).output()?.stdout;
        let (time, key, signature) =
            (String::from_utf8(time)?, variable("KEY_ED=")?, "A".repeat(86));
        let body = format!(
            "35=A|49=A|56=SPOT|34=1|52={}|25000=60000|98=0|108=30|141=Y|553={key}|25035=2|95=88|96={signature}==|",
            time.trim()
        );
        let content = format!("8=FIX.4.4|9={}|{body}", body.len()).replace('|', "\x01");
        let logon = format!("{content}10={:03}\x01", content.bytes().fold(0, u8::wrapping_add));
        while goes_on() {
            let mut stream = TcpStream::connect(variable("FIX_OE=")?)?;
            stream.set_read_timeout(Some(TIMEOUT))?;
            stream.write_all(logon.as_bytes())?;
            stream.read_to_end(&mut Vec::new())?;
            // Without a pause, closed connections would use up the machine's ports.
            thread::sleep(POLL_INTERVAL);
        }
        Ok(())
    }
}

/// Upgrades the connection to a WebSocket if there is a path.
fn upgrade(stream: &mut TcpStream, path: Option<&str>) -> Result<()> {
    let Some(path) = path else { return Ok(()) };
    let headers = "Connection: upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n\
                   Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n";
    stream.write_all(&request("GET", path, headers, ""))?;
    let mut response = [0; 12];
    stream.read_exact(&mut response)?;
    if response.ends_with(b"101") { Ok(()) } else { bail!("no WebSocket") }
}

/// Reads p50 and p99 in microseconds from the line `latency  COUNT p50us p90us p99us …`.
fn percentiles(text: &str) -> Option<(u64, u64)> {
    let line = text.lines().find(|line| line.starts_with("latency"))?;
    let mut columns = line.split_whitespace().skip(2);
    let mut next = || columns.next()?.strip_suffix("us")?.split('.').next()?.parse::<u64>().ok();
    let (p50, _, p99) = (next()?, next()?, next()?);
    Some((p50, p99))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn percentiles_are_read_from_what_load_prints() {
        let text = "                 count         p50         p90         p99       p99.9         max\n\
                    latency            200     250.0us     300.1us    1500.0us    2000.0us    2000.0us\n";
        assert_eq!(percentiles(text), Some((250, 1_500)));
        assert_eq!(percentiles("refused 1"), None);
    }

    #[test]
    fn frames_are_those_of_a_client() {
        assert_eq!(frame(PING, b"x"), [0x89, 0x81, 0, 0, 0, 0, b'x']);
        assert_eq!(frame(TEXT, &[b'x'; 300])[..8], [0x81, 0xfe, 1, 44, 0, 0, 0, 0]);
    }
}
