//! A background copy of this process, and the passing of sockets to it.
#![allow(unsafe_code)]

use std::fs::File;
use std::io::{self, IoSlice, IoSliceMut};
use std::mem::MaybeUninit;
use std::os::fd::{AsFd, OwnedFd};
use std::os::unix::net::UnixStream;

use rustix::net::{
    RecvAncillaryBuffer, RecvAncillaryMessage, RecvFlags, SendAncillaryBuffer,
    SendAncillaryMessage, SendFlags, recvmsg, sendmsg,
};
use rustix::process::{Pid, WaitOptions, setsid, waitpid};

/// Runs `work` in a copy of this process that is not its child, and that gets no signals from its terminal or its
/// process group. Returns the other end of the copy's socket. It fails if this process has a second thread.
pub fn run_detached(work: impl FnOnce(UnixStream)) -> io::Result<UnixStream> {
    let (own, other) = UnixStream::pair()?;
    if let Some(child) = fork()? {
        return Ok(waitpid(Some(child), WaitOptions::empty()).map(|_| own)?);
    }
    drop(own);
    if detach().is_ok_and(|child| child.is_none()) {
        work(other);
    }
    // SAFETY: it has no precondition. The exit handlers belong to the original process.
    unsafe { libc::_exit(0) }
}

fn detach() -> io::Result<Option<Pid>> {
    let null = File::options().read(true).write(true).open("/dev/null")?;
    rustix::stdio::dup2_stdin(&null)?;
    rustix::stdio::dup2_stdout(&null)?;
    setsid()?;
    fork()
}

/// Fails if this process has a second thread.
pub(crate) fn require_one_thread() -> io::Result<()> {
    if std::fs::read_dir("/proc/self/task")?.count() > 1 {
        return Err(io::Error::other("this process has several threads"));
    }
    Ok(())
}

/// Returns `None` in the child.
pub(crate) fn fork() -> io::Result<Option<Pid>> {
    require_one_thread()?;
    // SAFETY: no other thread exists, so none holds a lock.
    match unsafe { libc::fork() } {
        -1 => Err(io::Error::last_os_error()),
        id => Ok(Pid::from_raw(id)),
    }
}

pub fn send_descriptor(channel: &UnixStream, descriptor: impl AsFd) -> io::Result<()> {
    let (mut space, descriptors) =
        ([MaybeUninit::uninit(); rustix::cmsg_space!(ScmRights(1))], [descriptor.as_fd()]);
    let mut control = SendAncillaryBuffer::new(&mut space);
    control.push(SendAncillaryMessage::ScmRights(&descriptors));
    Ok(sendmsg(channel, &[IoSlice::new(&[0])], &mut control, SendFlags::empty()).map(drop)?)
}

/// Returns `None` when the other end has closed.
pub fn receive_descriptor(channel: &UnixStream) -> Option<OwnedFd> {
    let mut space = [MaybeUninit::uninit(); rustix::cmsg_space!(ScmRights(1))];
    let mut control = RecvAncillaryBuffer::new(&mut space);
    recvmsg(channel, &mut [IoSliceMut::new(&mut [0])], &mut control, RecvFlags::empty()).ok()?;
    match control.drain().next()? {
        RecvAncillaryMessage::ScmRights(mut descriptors) => descriptors.next(),
        _ => None,
    }
}
