//! Sending a multicast datagram through AF_XDP, beside the feed's UDP socket.
//!
//! Both send 100 bytes over a veth pair in a network namespace, and an ordinary socket on the other end receives
//! each datagram. CPU time is that of the sending thread. On a veth it includes the delivery to the receiving socket,
//! and it excludes the reads. The delay lasts from before the send until the same thread has read the datagram.

use std::io::ErrorKind;
use std::net::{Ipv4Addr, SocketAddrV4, UdpSocket};
use std::process::Command;
use std::time::{Duration, Instant};

use itch::publisher::open_line;
use itch::receiver::join;
use platform::af_xdp::XdpSender;
use rustix::time::{ClockId, clock_gettime};

use super::compare::{interleaved, median_ratio, microseconds, percentile, verdict};
use crate::Result;
use crate::measurements::median;

const SETUP: &str = "PATH=$PATH:/usr/sbin:/sbin
    ip link add sender type veth peer name receiver
    ip address add 192.0.2.1/24 dev sender
    ip address add 192.0.2.2/24 dev receiver
    echo 1 >/proc/sys/net/ipv4/conf/all/accept_local
    echo 0 | tee /proc/sys/net/ipv4/conf/*/rp_filter >/dev/null
    ip link set sender up
    ip link set receiver up
    until ip link show sender | grep -q 'state UP'; do sleep 0.1; done
    exec \"$@\"";
const SENDER: Ipv4Addr = Ipv4Addr::new(192, 0, 2, 1);
const RECEIVER: Ipv4Addr = Ipv4Addr::new(192, 0, 2, 2);
const GROUP: SocketAddrV4 = SocketAddrV4::new(Ipv4Addr::new(239, 255, 77, 1), 9_100);
const PAYLOAD: [u8; 100] = [7; 100];
/// The receiver reads after this many datagrams, which its buffer can hold.
const DATAGRAMS_PER_STEP: u64 = 128;
const STEPS: u64 = 200;
const BATCHES: [u64; 2] = [1, 16];
const TARGET: f64 = 0.8;
const TIMEOUT: Duration = Duration::from_secs(5);

/// Runs [`measure`] in a new network namespace.
pub(super) fn run(rounds: u64, messages: u64, print: &mut dyn FnMut(&str)) -> Result<()> {
    let mut command = Command::new("unshare");
    command
        .args(["--map-root-user", "--net", "sh", "-ec", SETUP, "-"])
        .arg(std::env::current_exe()?);
    command.args(["wires", "--in-namespace", "--rounds", &rounds.to_string()]);
    let output = command.args(["--messages", &messages.to_string()]).output()?;
    String::from_utf8_lossy(&output.stdout).lines().for_each(print);
    if !output.status.success() {
        let error = String::from_utf8_lossy(&output.stderr);
        return Err(
            format!("the part `xdp` needs user namespaces, `ip` and AF_XDP: {error}").into()
        );
    }
    Ok(())
}

enum Sender {
    Socket(UdpSocket),
    Xdp(Box<XdpSender>),
}

impl Sender {
    fn send(&mut self, count: u64) -> Result<()> {
        match self {
            Sender::Socket(socket) => {
                (0..count).try_for_each(|_| socket.send(&PAYLOAD).map(drop))?
            }
            Sender::Xdp(sender) => {
                let is_queued = (0..count).all(|_| sender.queue(GROUP.port(), GROUP, &PAYLOAD));
                if !is_queued || sender.flush()? > 0 {
                    return Err("AF_XDP has dropped a datagram".into());
                }
            }
        }
        Ok(())
    }
}

/// The figures of one sender, by round.
#[derive(Default)]
struct Figures {
    /// For each of [`BATCHES`].
    cpu_ns: [Vec<u64>; 2],
    delay_p50_ns: Vec<u64>,
    delay_p99_ns: Vec<u64>,
}

pub(super) fn measure(rounds: u64, messages: u64, print: &mut dyn FnMut(&str)) -> Result<()> {
    let receiver = join(GROUP, RECEIVER)?;
    let xdp = XdpSender::open("sender", 1)?;
    let mode = if xdp.is_zero_copy() { "zero copy" } else { "copy mode" };
    print(&format!(
        "a datagram of {} bytes on a veth pair, {mode}, {rounds} rounds",
        PAYLOAD.len()
    ));
    let mut senders = [Sender::Socket(open_line(GROUP, SENDER, 1)?.0), Sender::Xdp(Box::new(xdp))];
    let mut figures: [Figures; 2] = Default::default();
    for (_, index) in interleaved(rounds, senders.len()) {
        let sender = &mut senders[index];
        let figures = &mut figures[index];
        for (batch, cpu_ns) in BATCHES.into_iter().zip(&mut figures.cpu_ns) {
            cpu_ns.push(cpu_per_datagram_ns(sender, &receiver, batch)?);
        }
        let delays = (0..messages).map(|_| delay_ns(sender, &receiver));
        let delays = delays.collect::<Result<Vec<_>>>()?;
        figures.delay_p50_ns.push(percentile(&delays, 50));
        figures.delay_p99_ns.push(percentile(&delays, 99));
    }
    print(&format!(
        "{:<12}{:>14}{:>20}{:>14}{:>14}",
        "", "CPU ns alone", "in batches of 16", "delay p50 us", "delay p99 us"
    ));
    for (name, figures) in ["UDP socket", "AF_XDP"].iter().zip(&figures) {
        let [alone, batched] = figures.cpu_ns.each_ref().map(|rounds| median(rounds));
        let p50 = microseconds(median(&figures.delay_p50_ns));
        let p99 = microseconds(median(&figures.delay_p99_ns));
        print(&format!("{name:<12}{alone:>14}{batched:>20}{p50:>14}{p99:>14}"));
    }
    let [socket, xdp] = &figures;
    for (index, batch) in BATCHES.iter().enumerate() {
        let ratio = median_ratio(&xdp.cpu_ns[index], &socket.cpu_ns[index]);
        print(&format!(
            "CPU time of AF_XDP / socket, {batch} at a time: {}",
            verdict(ratio, TARGET)
        ));
    }
    Ok(())
}

fn cpu_per_datagram_ns(sender: &mut Sender, receiver: &UdpSocket, batch: u64) -> Result<u64> {
    let thread_time = || Duration::try_from(clock_gettime(ClockId::ThreadCPUTime));
    let mut total = Duration::ZERO;
    for _ in 0..STEPS {
        let before = thread_time()?;
        (0..DATAGRAMS_PER_STEP / batch).try_for_each(|_| sender.send(batch))?;
        total += thread_time()? - before;
        (0..DATAGRAMS_PER_STEP).try_for_each(|_| receive(receiver))?;
    }
    Ok(total.as_nanos() as u64 / (STEPS * DATAGRAMS_PER_STEP))
}

fn delay_ns(sender: &mut Sender, receiver: &UdpSocket) -> Result<u64> {
    let began = Instant::now();
    sender.send(1)?;
    receive(receiver)?;
    Ok(began.elapsed().as_nanos() as u64)
}

fn receive(receiver: &UdpSocket) -> Result<()> {
    let mut buffer = [0; 2 * PAYLOAD.len()];
    let began = Instant::now();
    loop {
        match receiver.recv(&mut buffer) {
            Ok(length) if buffer[..length] == PAYLOAD => return Ok(()),
            Ok(_) => return Err("a datagram has arrived with other bytes".into()),
            Err(error) if error.kind() != ErrorKind::WouldBlock => return Err(error.into()),
            Err(_) if began.elapsed() > TIMEOUT => return Err("a datagram is lost".into()),
            Err(_) => {}
        }
    }
}
