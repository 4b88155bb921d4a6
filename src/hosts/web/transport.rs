//! The links between brokers: one MessagePort per pair of brokers carries all their connections.
//!
//! A message is `[tag, ArrayBuffer]`, with one whole Kafka frame. The tag is twice the number of
//! the lane, plus one if the frame is a response. A message that is only a boolean says whether its
//! sender is idle (`host::sleep`).

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::rc::Rc;

use bytes::Bytes;
use js_sys::{Array, ArrayBuffer, Uint8Array};
use wasm_bindgen::closure::Closure;
use wasm_bindgen::{JsCast, JsValue};
use web_sys::{MessageEvent, MessagePort};

use tabmq_effects::Lane;

use super::timer;

/// A smaller buffer is copied, which is quicker than transferring it.
const TRANSFER_BYTES: u32 = 2048;

/// The faults that the page has set for one direction of a link.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct LinkFaults {
    /// All frames are lost without an error.
    pub cut: bool,
    /// Each frame arrives this much later.
    pub delay_ms: u32,
    /// This fraction of the frames is lost, from 0 to 1.
    pub loss_ratio: f64,
}

/// This broker's end of the link to another.
pub(crate) struct PeerLink {
    port: MessagePort,
    faults: Cell<LinkFaults>,
    /// Delayed frames, in order.
    delayed: RefCell<VecDeque<Array>>,
    /// Whether this end last told its peer that it is idle.
    reported_idle: Cell<bool>,
    is_peer_idle: Rc<Cell<bool>>,
    _on_message: Closure<dyn FnMut(MessageEvent)>,
}

impl PeerLink {
    /// Opens a link on a port. Each frame that arrives goes to `receive(lane, is_response, frame)`.
    /// `idle_changed` is called when the peer says whether it is idle.
    pub(crate) fn open(
        port: MessagePort,
        receive: impl Fn(Lane, bool, Bytes) + 'static,
        idle_changed: impl Fn() + 'static,
    ) -> Rc<PeerLink> {
        let is_peer_idle = Rc::new(Cell::new(false));
        let peer_idle = is_peer_idle.clone();
        let on_message = Closure::<dyn FnMut(MessageEvent)>::new(move |event: MessageEvent| {
            let data = event.data();
            if let Some(is_idle) = data.as_bool() {
                peer_idle.set(is_idle);
                idle_changed();
            } else if let Some((lane, is_response, frame)) = read(&data) {
                receive(lane, is_response, frame);
            }
        });
        port.set_onmessage(Some(on_message.as_ref().unchecked_ref()));
        Rc::new(PeerLink {
            port,
            faults: Cell::default(),
            delayed: RefCell::default(),
            reported_idle: Cell::new(false),
            is_peer_idle,
            _on_message: on_message,
        })
    }

    /// Sets the faults for frames that this end sends.
    pub(crate) fn set_faults(&self, faults: LinkFaults) {
        self.faults.set(faults);
    }

    /// True if frames that this end sends have no faults.
    pub(crate) fn is_sound(&self) -> bool {
        let LinkFaults {
            cut,
            delay_ms,
            loss_ratio,
        } = self.faults.get();
        !cut && delay_ms == 0 && loss_ratio == 0.0
    }

    pub(crate) fn tell_idle(&self, is_idle: bool) {
        if self.reported_idle.replace(is_idle) != is_idle {
            // Cannot fail: a boolean can be cloned.
            let _ = self.port.post_message(&is_idle.into());
        }
    }

    pub(crate) fn is_peer_idle(&self) -> bool {
        self.is_peer_idle.get()
    }

    /// Sends a frame, subject to the faults.
    pub(crate) fn send(self: &Rc<Self>, lane: Lane, is_response: bool, frame: &[u8]) {
        let faults = self.faults.get();
        if faults.cut || (faults.loss_ratio > 0.0 && js_sys::Math::random() < faults.loss_ratio) {
            return;
        }

        let tag = (lane as u8) * 2 + u8::from(is_response);
        let buffer = Uint8Array::from(frame).buffer();
        let message = Array::of2(&JsValue::from(tag), &buffer);
        if faults.delay_ms == 0 && self.delayed.borrow().is_empty() {
            post(&self.port, &message);
            return;
        }

        self.delayed.borrow_mut().push_back(message);
        let link = Rc::clone(self);
        timer::after(faults.delay_ms, move || link.flush_delayed());
    }

    /// Sends the oldest delayed frame. Each frame has its own timer, so sending one per call keeps
    /// the order.
    fn flush_delayed(&self) {
        let first = self.delayed.borrow_mut().pop_front();
        if let Some(message) = first {
            post(&self.port, &message);
        }
    }

    /// Closes this end.
    pub(crate) fn close(&self) {
        self.port.set_onmessage(None);
        self.port.close();
    }
}

impl Drop for PeerLink {
    fn drop(&mut self) {
        self.port.set_onmessage(None);
    }
}

fn post(port: &MessagePort, message: &Array) {
    post_with(port, message, message.get(1).unchecked_ref());
}

/// Posts a frame to a client or from one.
pub(crate) fn post_frame(port: &MessagePort, frame: &[u8]) {
    let buffer = Uint8Array::from(frame).buffer();
    post_with(port, &buffer, &buffer);
}

fn post_with(port: &MessagePort, message: &JsValue, buffer: &ArrayBuffer) {
    // Cannot fail: numbers and buffers can be cloned.
    let _ = if buffer.byte_length() < TRANSFER_BYTES {
        port.post_message(message)
    } else {
        port.post_message_with_transferable(message, &Array::of1(buffer))
    };
}

fn read(data: &JsValue) -> Option<(Lane, bool, Bytes)> {
    let message: &Array = data.dyn_ref()?;
    let tag = message.get(0).as_f64()? as usize;
    let buffer: ArrayBuffer = message.get(1).dyn_into().ok()?;
    let lane = *Lane::ALL.get(tag / 2)?;
    Some((
        lane,
        tag % 2 == 1,
        Bytes::from(Uint8Array::new(&buffer).to_vec()),
    ))
}
