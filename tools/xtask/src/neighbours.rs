//! `cargo xtask neighbours`: measures a good client on its own demo next to each kind of bad client. The
//! latency is only printed. The task fails if the good client gets a wrong response or none.

use std::fs;
use std::io::{Read, Write};
use std::net::{Shutdown, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use crate::cargo::{call, cargo, target_folder};
use anyhow::{Context, Result, bail, ensure};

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

/// Without a `binary`, the release is built first.
pub(crate) fn run(root: &Path, binary: Option<&str>) -> Result<()> {
    let binary = match binary {
        Some(binary) => PathBuf::from(binary),
        None => {
            call(cargo(root).args(["build", "--release", "-p", "outcry"]))?;
            target_folder(root).join("release/outcry")
        }
    };
    let demo = Demo::start(&binary)?;
    println!("{:<24}{:>10}{:>10}", "beside", "p50 ms", "p99 ms");
    let mut wrong = Vec::new();
    for (name, behavior) in neighbours() {
        match demo.beside(&behavior) {
            Ok((p50, p99)) => println!("{name:<24}{p50:>10.2}{p99:>10.2}"),
            Err(error) => {
                println!("{name:<24}{:>10}", "FAILED");
                wrong.push(format!("{name}: {error:#}"));
            }
        }
    }
    ensure!(wrong.is_empty(), "the good client was not served:\n{}", wrong.join("\n"));
    Ok(())
}

/// A demo exchange. It is stopped and its folder is removed on drop.
struct Demo {
    server: Child,
    binary: PathBuf,
    folder: PathBuf,
    /// `HOST:PORT`.
    host: String,
}

impl Drop for Demo {
    fn drop(&mut self) {
        let _ = self.server.kill();
        let _ = self.server.wait();
        let _ = fs::remove_dir_all(&self.folder);
    }
}

impl Demo {
    fn start(binary: &Path) -> Result<Demo> {
        let name = format!("outcry-neighbours-{}", std::process::id());
        let folder = std::env::temp_dir().join(name);
        let (data, ready, shared) =
            (folder.join("data"), folder.join("ready.json"), folder.join("shared"));
        fs::create_dir_all(&shared).context("cannot make a folder for the demo")?;
        let runtime = format!("data.runtime_directory={}", shared.display());
        let server = Command::new(binary)
            .args(["serve", "--demo", "--listen", "127.0.0.1:0", "--set", &runtime, "--data"])
            .arg(&data)
            .arg("--ready-file")
            .arg(&ready)
            .stderr(Stdio::null())
            .spawn()
            .with_context(|| format!("cannot start {}", binary.display()))?;
        let binary = binary.to_owned();
        let mut demo = Demo { server, binary, folder, host: String::new() };
        let deadline = Instant::now() + START_TIME;
        while demo.host.is_empty() {
            ensure!(demo.server.try_wait()?.is_none(), "the demo ended at its start");
            ensure!(Instant::now() < deadline, "the demo is not ready after {START_TIME:?}");
            thread::sleep(POLL_INTERVAL);
            let text = fs::read_to_string(&ready).unwrap_or_default();
            let host = text.split_once("http://").and_then(|(_, rest)| rest.split_once('"'));
            demo.host = host.map_or_else(String::new, |(host, _)| host.to_owned());
        }
        Ok(demo)
    }

    /// p50 and p99 of the good client while another client shows this behavior.
    fn beside(&self, behavior: &Behavior) -> Result<(f64, f64)> {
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
        load.arg("--env").arg(self.folder.join("data/demo.env"));
        load.stdout(Stdio::null()).stderr(Stdio::null());
        load
    }

    fn measure(&self) -> Result<(f64, f64)> {
        let output = self.load(RATE, "1", SECONDS).stdout(Stdio::piped()).output()?;
        let text = String::from_utf8_lossy(&output.stdout);
        ensure!(output.status.success(), "{}: {text}", output.status);
        let health = self.health()?;
        ensure!(health.starts_with("HTTP/1.1 200 "), "/healthz: {health}");
        percentiles(&text).with_context(|| format!("no latency in: {text}"))
    }

    fn health(&self) -> Result<String> {
        let mut stream = self.connect()?;
        stream
            .write_all(b"GET /healthz HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n")?;
        let mut response = String::new();
        stream.read_to_string(&mut response)?;
        Ok(response)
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
        let env = fs::read_to_string(self.folder.join("data/demo.env"))?;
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

/// Reads p50 and p99 in milliseconds from the line `latency  COUNT p50us p90us p99us …`.
fn percentiles(text: &str) -> Option<(f64, f64)> {
    let line = text.lines().find(|line| line.starts_with("latency"))?;
    let mut columns = line.split_whitespace().skip(2);
    let mut next = || columns.next()?.strip_suffix("us")?.parse::<f64>().ok();
    let (p50, _, p99) = (next()?, next()?, next()?);
    Some((p50 / 1_000.0, p99 / 1_000.0))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn percentiles_are_read_from_what_load_prints() {
        let text = "                 count         p50         p90         p99       p99.9         max\n\
                    latency            200     250.0us     300.1us    1500.0us    2000.0us    2000.0us\n";
        assert_eq!(percentiles(text), Some((0.25, 1.5)));
        assert_eq!(percentiles("refused 1"), None);
    }

    #[test]
    fn frames_are_those_of_a_client() {
        assert_eq!(frame(PING, b"x"), [0x89, 0x81, 0, 0, 0, 0, b'x']);
        assert_eq!(frame(TEXT, &[b'x'; 300])[..8], [0x81, 0xfe, 1, 44, 0, 0, 0, 0]);
    }
}
