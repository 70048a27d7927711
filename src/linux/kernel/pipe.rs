//! Pipes and FIFOs.

use super::{FileId, Kernel, Object};
use crate::disk::Ino;
use crate::errno::{EAGAIN, EBUSY, EPERM, EPIPE, Result, ensure};
use crate::net::{bytes_of, when};
use libc::{EPOLLERR, EPOLLHUP, EPOLLIN, EPOLLOUT};
use std::collections::VecDeque;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct PipeId(pub(crate) u64);

/// The pipe of the node's stdin. The simulator writes to it, so it never ends.
const STDIN: PipeId = PipeId(0);

#[derive(Default)]
pub(crate) struct Pipe {
    pub(crate) bytes: VecDeque<u8>,
    pub(crate) capacity: usize,
    readers: Vec<FileId>,
    writers: Vec<FileId>,
    /// How often it was opened for reading, and for writing.
    opens: [u64; 2],
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct PipeEnd {
    pub(crate) pipe: PipeId,
    reads: bool,
    writes: bool,
    /// If the other end was closed when this one was opened, how often it had been opened until then.
    unmatched: Option<u64>,
}

impl Pipe {
    fn ends(&self) -> Vec<FileId> {
        [&self.readers[..], &self.writers].concat()
    }

    fn room(&self) -> usize {
        self.capacity.saturating_sub(self.bytes.len())
    }

    fn is_writable(&self) -> bool {
        self.room() >= libc::PIPE_BUF
    }

    pub(crate) fn has_reader(&self) -> bool {
        !self.readers.is_empty()
    }

    pub(crate) fn resize(&mut self, size: usize) -> Result<usize> {
        ensure(size <= 1 << 20, EPERM)?;
        let capacity = size.max(libc::PIPE_BUF).next_power_of_two();
        ensure(capacity >= self.bytes.len(), EBUSY)?;
        self.capacity = capacity;
        Ok(capacity)
    }
}

impl Kernel {
    pub(crate) fn pipe(&mut self, id: PipeId) -> &mut Pipe {
        self.pipes.entry(id).or_insert_with(|| Pipe { capacity: 1 << 16, ..Pipe::default() })
    }

    pub(crate) fn new_pipe(&mut self) -> PipeId {
        PipeId(self.next_number())
    }

    pub(crate) fn pipe_of_fifo(&mut self, ino: Ino) -> PipeId {
        let new = self.new_pipe();
        *self.fifos.entry(ino).or_insert(new)
    }

    pub(super) fn create_stdin(&mut self) -> FileId {
        self.pipe(STDIN).writers.push(FileId(0));
        self.open_pipe(STDIN, libc::O_RDONLY)
    }

    /// Returns the reading end of a pipe whose writer has closed it.
    pub(super) fn create_empty_pipe(&mut self) -> FileId {
        let pipe = self.new_pipe();
        let [reader, writer] = [libc::O_RDONLY, libc::O_WRONLY].map(|flags| self.open_pipe(pipe, flags));
        self.hold(writer);
        self.release(writer);
        reader
    }

    pub(super) fn type_line(&mut self, line: &str) {
        self.pipe(STDIN).bytes.extend(line.bytes().chain(*b"\n"));
        self.net.received += line.len() as u64 + 1;
        self.notify_ends(STDIN, EPOLLIN);
    }

    pub(crate) fn open_pipe(&mut self, id: PipeId, flags: i32) -> FileId {
        let (reads, writes) =
            (flags & libc::O_ACCMODE != libc::O_WRONLY, flags & libc::O_ACCMODE != libc::O_RDONLY);
        let pipe = self.pipe(id);
        let unmatched = match (reads, writes) {
            (true, false) if pipe.writers.is_empty() => Some(pipe.opens[1]),
            (false, true) if pipe.readers.is_empty() => Some(pipe.opens[0]),
            _ => None,
        };
        let file = self.create(Object::Pipe(PipeEnd { pipe: id, reads, writes, unmatched }), flags);
        let pipe = self.pipe(id);
        pipe.readers.extend(reads.then_some(file));
        pipe.writers.extend(writes.then_some(file));
        pipe.opens = [pipe.opens[0] + u64::from(reads), pipe.opens[1] + u64::from(writes)];
        // Those who open a FIFO wait for the first of the other end.
        if reads && pipe.readers.len() == 1 || writes && pipe.writers.len() == 1 {
            self.notify_ends(id, 0);
        }
        file
    }

    /// Returns whether the other end of a FIFO has been open since this one was opened.
    pub(crate) fn is_matched(&self, end: &PipeEnd) -> bool {
        end.unmatched != Some(self.pipes[&end.pipe].opens[usize::from(end.reads)])
    }

    pub(crate) fn notify_ends(&mut self, id: PipeId, events: i32) {
        self.pipe(id).ends().into_iter().for_each(|end| self.notify(end, events));
    }

    pub(super) fn close_pipe(&mut self, file: FileId, end: PipeEnd) {
        let pipe = self.pipe(end.pipe);
        pipe.readers.retain(|reader| *reader != file);
        pipe.writers.retain(|writer| *writer != file);
        match (pipe.readers.is_empty(), pipe.writers.is_empty()) {
            (true, true) => drop(self.pipes.remove(&end.pipe)),
            (true, _) if end.reads => self.notify_ends(end.pipe, !0),
            (_, true) if end.writes => self.notify_ends(end.pipe, !0),
            _ => {}
        }
    }

    pub(super) fn poll_pipe(&self, end: &PipeEnd) -> i32 {
        let pipe = &self.pipes[&end.pipe];
        when(end.reads && !pipe.bytes.is_empty(), EPOLLIN)
            | when(end.reads && pipe.writers.is_empty() && self.is_matched(end), EPOLLHUP)
            | when(end.writes && pipe.is_writable(), EPOLLOUT)
            | when(end.writes && pipe.readers.is_empty(), EPOLLERR)
    }

    pub(super) fn peek_pipe(&mut self, id: PipeId, max: usize) -> Result<Vec<u8>> {
        let pipe = self.pipe(id);
        ensure(!pipe.bytes.is_empty() || pipe.writers.is_empty(), EAGAIN)?;
        Ok(bytes_of(&pipe.bytes, 0..max.min(pipe.bytes.len())))
    }

    pub(super) fn consume_pipe(&mut self, id: PipeId, count: usize) {
        let pipe = self.pipe(id);
        let was_writable = pipe.is_writable();
        pipe.bytes.drain(..count);
        if !was_writable {
            self.notify_ends(id, EPOLLOUT);
        }
    }

    pub(super) fn write_pipe(&mut self, id: PipeId, data: &[u8]) -> Result<usize> {
        if data.is_empty() {
            return Ok(0);
        }
        let pipe = self.pipe(id);
        ensure(pipe.has_reader(), EPIPE)?;
        let count = data.len().min(pipe.room());
        // Short writes are atomic.
        ensure(count == data.len() || count > 0 && data.len() > libc::PIPE_BUF, EAGAIN)?;
        pipe.bytes.extend(&data[..count]);
        self.notify_ends(id, EPOLLIN);
        Ok(count)
    }
}
