//! Describes the waits of a node's threads, for the report of a hang.

use super::process::{Thread, Wait};
use super::{FileId, Kernel, Object};
use netsplit::process::sorted::{Map, Set};

impl Kernel {
    /// Returns a sentence for each group of threads with the same wait, those that wait for the network first. The last sentence names
    /// the connections that no thread waits for, if there are any.
    pub(crate) fn describe_waits(&self) -> Vec<String> {
        let (mut groups, mut watched) = (Map::<_, (usize, u64)>::new(), Set::new());
        for thread in self.threads.values().filter(|thread| thread.wait != Some(Wait::Exited)) {
            let mut files = Set::new();
            if let Some(Wait::Files(ids)) = &thread.wait {
                ids.iter().for_each(|id| self.expand(*id, &mut files));
            }
            let is_local = !files.iter().any(|id| matches!(self.object(*id), Object::Inet(_)));
            let key = (is_local, files.is_empty(), self.describe_wait(thread, &files));
            let (count, since) = groups.entry(key).or_default();
            (*count, *since) = (*count + 1, thread.blocked_at.max(*since));
            watched.extend(files);
        }
        let sentence = |((_, _, wait), (count, since)): ((bool, bool, String), (usize, u64))| match count {
            1 => format!("1 thread waits {wait}, since {}", seconds(since)),
            _ => format!("{count} threads wait {wait}, the last since {}", seconds(since)),
        };
        let mut sentences: Vec<String> = groups.into_iter().map(sentence).collect();
        let is_connection = |id: &FileId| matches!(self.object(*id), Object::Inet(socket) if self.net.get(*socket).has_peer());
        let connections = self.socket_files.values().copied().filter(is_connection);
        let unwatched: Set<FileId> = connections.filter(|id| !watched.contains(id)).collect();
        if !unwatched.is_empty() {
            sentences.push(format!("open, but watched by no thread: {}", self.describe_files(&unwatched)));
        }
        sentences
    }

    /// Adds a file to `files`, or those that it watches if it is an epoll instance.
    fn expand(&self, id: FileId, files: &mut Set<FileId>) {
        match self.files.get(&id).map(|file| &file.object) {
            Some(Object::Epoll(epoll)) => epoll.files().for_each(|id| self.expand(id, files)),
            Some(_) => drop(files.insert(id)),
            None => {}
        }
    }

    fn describe_wait(&self, thread: &Thread, files: &Set<FileId>) -> String {
        let cause = match &thread.wait {
            None => return "for the CPU (busy)".to_string(),
            Some(Wait::Files(_)) if files.is_empty() => "in a poll of nothing".to_string(),
            Some(Wait::Files(_)) => {
                let has_socket = files.iter().any(|id| matches!(self.object(*id), Object::Inet(_)));
                let remark = if has_socket { "" } else { " (not on the network)" };
                format!("on {}{remark}", self.describe_files(files))
            }
            Some(Wait::Futex { .. }) => "on a futex (a lock or a condition)".to_string(),
            Some(Wait::Child | Wait::Vfork) => "for a child process".to_string(),
            Some(Wait::Spin) => return "in a loop without syscalls (busy)".to_string(),
            Some(Wait::Lock) => "for a file lock".to_string(),
            Some(Wait::Signals(_) | Wait::Stopped) => "for a signal".to_string(),
            Some(Wait::Sleep | Wait::Delay | Wait::Exited) => "in a sleep".to_string(),
        };
        match thread.deadline {
            Some(deadline) if thread.wall_deadline.is_some() => {
                format!("{cause} until {} (a deadline on the wall clock)", seconds(deadline))
            }
            Some(deadline) => format!("{cause} until {}", seconds(deadline)),
            None => format!("{cause} with no timeout"),
        }
    }

    /// Lists files, equal ones once: `2 x connection to redis:6379, pipe`.
    fn describe_files(&self, files: &Set<FileId>) -> String {
        let mut counts = Map::<(bool, String), usize>::new();
        for object in files.iter().map(|id| self.object(*id)) {
            let name = match object {
                Object::Inet(socket) => self.net.describe(*socket),
                Object::Pipe(_) => "pipe".to_string(),
                Object::Unix(_) => "Unix socket".to_string(),
                Object::EventFd { .. } => "eventfd".to_string(),
                Object::TimerFd(_) => "timerfd".to_string(),
                _ => "file".to_string(),
            };
            *counts.entry((!matches!(object, Object::Inet(_)), name)).or_default() += 1;
        }
        let counted = |((_, name), count)| if count == 1 { name } else { format!("{count} x {name}") };
        counts.into_iter().map(counted).collect::<Vec<String>>().join(", ")
    }
}

fn seconds(nanoseconds: u64) -> String {
    format!("{}.{:03}s", nanoseconds / crate::SECOND, nanoseconds % crate::SECOND / 1_000_000)
}
