//! TCP for async nodes, so that they can be the clients and the backends of programs.

mod socket;

use crate::names::address;
use netsplit::internal::programs::{Contact, Reach};
use netsplit::process::Value;
use netsplit::service::Node;
use netsplit_linux::TcpStack;
use socket::Socket;
use std::io;
use std::sync::{Arc, Mutex, PoisonError};

/// A TCP connection of an async node, with the errors and timeouts that a program would get. Dropping it closes the connection.
#[derive(Debug)]
pub struct TcpStream {
    socket: Socket,
    unread: Vec<u8>,
}

impl TcpStream {
    /// Connects to a port of the node called `host`, at its default [`address`].
    ///
    /// # Panics
    /// Panics if there is no such node.
    pub async fn connect<S: Value>(node: Node<S>, host: &str, port: u16) -> io::Result<TcpStream> {
        let to = (address(node.find(host)), port).into();
        let socket = Socket::open(node);

        report(node, Contact::new(Reach::Connecting, format!("{host}:{port}: no answer")));
        if let Err(error) = socket.call(|stack, number| stack.connect(number, to)).await {
            report(node, Contact::new(Reach::NotConnected, format!("{host}:{port}: {}", error.kind())));
            return Err(error);
        }
        report(node, Contact::new(Reach::Connected, ""));
        Ok(TcpStream { socket, unread: Vec::new() })
    }

    /// Sends all of `data`. It waits only while the send buffer is full.
    pub async fn write_all(&mut self, data: impl AsRef<[u8]>) -> io::Result<()> {
        let mut rest = data.as_ref();
        while !rest.is_empty() {
            let count = self.socket.call(|stack, number| stack.write(number, rest)).await?;
            rest = &rest[count..];
        }
        Ok(())
    }

    /// Waits for data, and returns all that has arrived. It is empty at the end of the stream.
    pub async fn read(&mut self) -> io::Result<Vec<u8>> {
        match self.unread.is_empty() {
            true => self.socket.call(TcpStack::read).await,
            false => Ok(std::mem::take(&mut self.unread)),
        }
    }

    /// Returns the next line without its `\n` or `\r\n`. It is an error if the stream ends before.
    pub async fn read_line(&mut self) -> io::Result<String> {
        loop {
            if let Some(end) = self.unread.iter().position(|byte| *byte == b'\n') {
                let line = String::from_utf8(self.unread.drain(..=end).collect());
                let line = line.map_err(|error| io::Error::new(io::ErrorKind::InvalidData, error))?;
                return Ok(line.lines().collect());
            }

            let data = self.socket.call(TcpStack::read).await?;
            if data.is_empty() {
                return Err(io::ErrorKind::UnexpectedEof.into());
            }
            self.unread.extend(data);
        }
    }
}

/// Reports how far the node has got, so that a sweep does not pass if its client never connects.
fn report<S: Value>(node: Node<S>, contact: Contact) {
    let furthest = node.local(Arc::<Mutex<Reach>>::default);
    let mut furthest = furthest.lock().unwrap_or_else(PoisonError::into_inner);
    if contact.reach > *furthest {
        *furthest = contact.reach;
        node.report_fact(contact);
    }
}

/// A listening TCP socket of an async node. Programs reach it by the name of the node.
#[derive(Debug)]
pub struct TcpListener(Socket);

impl TcpListener {
    /// Listens on a port.
    pub async fn bind<S: Value>(node: Node<S>, port: u16) -> io::Result<TcpListener> {
        let socket = Socket::open(node);
        socket.call(|stack, number| stack.listen(number, port)).await?;
        Ok(TcpListener(socket))
    }

    /// Waits for the next connection.
    pub async fn accept(&self) -> io::Result<TcpStream> {
        let number = self.0.call(TcpStack::accept).await?;
        Ok(TcpStream { socket: self.0.accepted(number), unread: Vec::new() })
    }
}
