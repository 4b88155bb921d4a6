//! A broker's port, and the thread that accepts its connections.

use std::io;
use std::net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream};
use std::sync::mpsc::SyncSender;
use std::thread::{self, JoinHandle};
use std::time::Duration;

use tabmq_base::types::BrokerId;

use super::host::Event;

/// Accepts a broker's connections. Drop it only after the receiver of its events.
#[derive(Debug)]
pub struct Listener {
    pub address: SocketAddr,
    thread: Option<JoinHandle<()>>,
}

impl Listener {
    pub fn open(broker: BrokerId, port: u16, events: SyncSender<Event>) -> io::Result<Self> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port))?;
        let address = listener.local_addr()?;
        let thread = thread::Builder::new().spawn(move || {
            loop {
                match listener
                    .accept()
                    .map(|(stream, _)| events.send(Event::Accepted(broker, stream)))
                {
                    Ok(Ok(())) => {}
                    Ok(Err(_)) => return,
                    // The pause avoids a busy loop: without free file descriptors, every call fails
                    // at once.
                    Err(_) => thread::sleep(Duration::from_millis(10)),
                }
            }
        })?;
        Ok(Self {
            address,
            thread: Some(thread),
        })
    }
}

impl Drop for Listener {
    fn drop(&mut self) {
        // Only a connection ends the wait in `accept`.
        if TcpStream::connect_timeout(&self.address, Duration::from_secs(1)).is_ok() {
            self.thread.take().map(JoinHandle::join);
        }
    }
}
