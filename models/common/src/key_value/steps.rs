//! Reads and writes in scripts.

use netsplit::check::Script;
use netsplit::client::{KeyValueResponse, NoReply, RequestId};

/// The requests of all key-value stores. They use the key 0, which reports call `x`. The value of a write is the id of its request.
pub trait StoreSteps {
    /// Lets a client write a new value, without waiting. Returns the value.
    #[track_caller]
    fn start_write(&mut self, client: &str) -> RequestId;

    /// Lets a client read, without waiting. Its [answer](Script::answer) is a [`KeyValueResponse`].
    #[track_caller]
    fn start_read(&mut self, client: &str) -> RequestId;

    /// Writes a new value, waits for the answer, and returns the value.
    ///
    /// # Errors
    /// If the client gives up. The write may take effect all the same.
    #[track_caller]
    fn write(&mut self, client: &str) -> Result<RequestId, NoReply>;

    /// Reads, waits for the answer, and returns the value if there is one.
    ///
    /// # Errors
    /// If the client gives up.
    #[track_caller]
    fn read(&mut self, client: &str) -> Result<Option<RequestId>, NoReply>;
}

impl StoreSteps for Script<'_> {
    fn start_write(&mut self, client: &str) -> RequestId {
        self.name_step(&format!("start_write({client:?})"));
        self.request(client, "write x")
    }

    fn start_read(&mut self, client: &str) -> RequestId {
        self.name_step(&format!("start_read({client:?})"));
        self.request(client, "read x")
    }

    fn write(&mut self, client: &str) -> Result<RequestId, NoReply> {
        self.name_step(&format!("write({client:?})"));
        let write = self.start_write(client);
        self.answer::<KeyValueResponse>(write).ok_or(NoReply)?;
        Ok(write)
    }

    fn read(&mut self, client: &str) -> Result<Option<RequestId>, NoReply> {
        self.name_step(&format!("read({client:?})"));
        let read = self.start_read(client);
        match self.answer(read).ok_or(NoReply)? {
            KeyValueResponse::Read(value) => Ok(value),
            KeyValueResponse::Written => panic!("the read of {client} is answered as a write,"),
        }
    }
}

/// The value that a replica of any of these stores has.
pub trait StoredValue {
    /// Returns its value of `x`, which compares with the result of a [write](StoreSteps::write). A replica with a log has applied it.
    fn value(&self) -> Option<RequestId>;
}
