//! What each command of a client does. The refusals are in ActiveMQ's words.

use bytes::Bytes;
use tabmq_base::time::Duration;
use tabmq_jms::{
    Client, ConsumerNumber, Context, Error, Link, Login, Sending, Subscription, Verdict,
};

use super::audit::audit;
use super::destinations::Destinations;
use super::server::{AckMode, Reply, Stomp, Subscriber};
use super::{message, options};
use crate::frame::{Frame, Version};

/// ActiveMQ's default prefetches.
const QUEUE_PREFETCH: u32 = 1000;
const BROWSER_PREFETCH: u32 = 500;
const DURABLE_PREFETCH: u32 = 100;
const TOPIC_PREFETCH: u32 = 32_767;
const SUBSCRIPTION_NAME: &str = "activemq.subscriptionName";

impl Stomp {
    pub(crate) fn handle(
        &mut self,
        frame: &Frame,
        reply: &mut Reply,
        link: &mut Link,
        client: &mut Client,
        context: &mut Context,
    ) -> Result<(), Error> {
        let has_login = client.lacks_password();
        self.execute(frame, reply, link, client, context)?;
        audit(frame, has_login, context.queues);
        Ok(())
    }

    fn execute(
        &mut self,
        frame: &Frame,
        reply: &mut Reply,
        link: &mut Link,
        client: &mut Client,
        context: &mut Context,
    ) -> Result<(), Error> {
        let command = String::from_utf8_lossy(&frame.command);
        let transaction = |doing: &str| {
            required(
                frame,
                "transaction",
                &format!("Must specify the transaction you are {doing}"),
            )
        };
        // The arms that don't return at once close the connection if they fail.
        let result = match (&*command, client.client_id().is_some()) {
            ("CONNECT" | "STOMP", false) => self.connect(frame, reply, link, client, context),
            ("CONNECT" | "STOMP", true) => {
                Err(Error::new("Received a duplicate CONNECT or STOMP frame"))
            }
            (_, false) => Err(Error::new(format!(
                "Received an unexpected frame before CONNECT or STOMP frame: {command}"
            ))),
            ("SEND", _) => return self.send(frame, client, context),
            ("SUBSCRIBE", _) => return self.subscribe(frame, client, context),
            ("UNSUBSCRIBE", _) => return self.unsubscribe(frame, client, context),
            ("ACK" | "NACK", _) => return self.settle(&command, frame, client, context),
            ("BEGIN", _) => return client.begin(transaction("beginning")?),
            ("COMMIT", _) => return client.commit(transaction("committing")?, context),
            ("ABORT", _) => return client.rollback(transaction("aborting")?, context),
            ("DISCONNECT", _) => {
                reply.closes = true;
                return Ok(());
            }
            _ => Err(Error::new(format!("Unknown STOMP action: {command}"))),
        };
        reply.closes = result.is_err();
        result
    }

    fn connect(
        &mut self,
        frame: &Frame,
        reply: &mut Reply,
        link: &mut Link,
        client: &mut Client,
        context: &mut Context,
    ) -> Result<(), Error> {
        let accepted = frame.text("accept-version").unwrap_or_else(|| "1.0".into());
        let is_accepted = |version: &Version| {
            accepted
                .split(',')
                .any(|one| one.trim_ascii() == version.as_str())
        };
        let version = Version::ALL.into_iter().rfind(is_accepted).ok_or_else(|| {
            Error::new(format!(
                "Invalid Protocol version[{accepted}], supported versions are: [1.2, 1.1, 1.0]"
            ))
        })?;

        let heartbeats = frame.text("heart-beat").unwrap_or_else(|| "0,0".into());
        let interval = |text: &str| text.trim_ascii().parse::<u32>().ok();
        let intervals = heartbeats
            .split_once(',')
            .and_then(|(sends, wants)| interval(sends).zip(interval(wants)));
        let (sends, wants) = intervals
            .ok_or_else(|| Error::new(format!("Invalid heart-beat header:{heartbeats}")))?;
        let (sends, wants) = if self.is_in_process {
            (0, 0)
        } else {
            (sends, wants)
        };

        let passcode = frame.text("passcode").unwrap_or_default();
        tabmq_jms::authenticate(
            client,
            context.queues,
            frame.text("login").as_deref(),
            passcode.as_bytes(),
        )?;
        let given_id = frame.text("client-id").filter(|id| !id.is_empty());
        let client_id = given_id.unwrap_or_else(|| context.queues.new_jms_id());
        let login = Login {
            protocol: version.protocol(),
            client_id: client_id.clone(),
            user: frame.text("login").unwrap_or_default(),
            token: None,
        };
        client.connect(login, context)?;

        self.version = version;
        link.end_handshake();
        let ms = |ms: u32| Duration::from_millis(ms.into());
        // Send heartbeats a little early, because some clients tolerate no delay.
        link.set_heartbeats(ms(wants - wants / 5), 2 * ms(sends));
        reply.connected = Some((client_id, format!("{wants},{sends}")));
        Ok(())
    }

    fn send(
        &mut self,
        frame: &Frame,
        client: &mut Client,
        context: &mut Context,
    ) -> Result<(), Error> {
        let to = required(
            frame,
            "destination",
            "SEND received without a Destination specified!",
        );
        let sent = to.and_then(|to| {
            let transaction = transaction_of(frame, client)?;
            let to = self
                .destinations
                .parse(&String::from_utf8_lossy(to), client, context)?;
            let message = message::read(frame, &mut self.destinations, client, context)?;
            client.send(
                Sending {
                    to,
                    message,
                    bytes: frame.bytes,
                    producer: None,
                },
                transaction,
                context,
            )
        });
        // Fail the transaction too, because the client may have sent its COMMIT already.
        if let (Err(error), Some(name)) = (&sent, frame.header("transaction")) {
            client.fail_transaction(name, error);
        }
        sent
    }

    fn subscribe(
        &mut self,
        frame: &Frame,
        client: &mut Client,
        context: &mut Context,
    ) -> Result<(), Error> {
        let frame = &options::with_headers(frame, Destinations::has_prefix)?;
        let id = self.subscription_id(frame, "SUBSCRIBE")?;
        if let Some(id) = id.filter(|id| self.by_id.contains_key(*id)) {
            return Err(Error::new(format!(
                "The subscription id is in use: {}",
                String::from_utf8_lossy(id)
            )));
        }

        let destination = frame.text("destination").filter(|text| !text.is_empty());
        let destination =
            destination.ok_or_else(|| Error::new("Invalid empty or 'null' Destination header"))?;
        let from = self.destinations.parse(&destination, client, context)?;

        let is_true = |name| {
            frame
                .header(name)
                .is_some_and(|value| value.eq_ignore_ascii_case(b"true"))
        };
        let number = |name| {
            frame
                .header(name)
                .map(|value| message::number(name, value))
                .transpose()
        };
        let is_browser = is_true("browser");
        let durable = frame.text(SUBSCRIPTION_NAME);
        if is_browser && self.version == Version::V1_0 {
            return Err(Error::new(
                "Queue Browser feature only valid for Stomp v1.1+ clients!",
            ));
        }

        let prefetch = match number("activemq.prefetchSize")? {
            // STOMP can't pull, so a consumer without a prefetch would get nothing.
            Some(prefetch) => prefetch.clamp(1, u32::MAX.into()) as u32,
            None if is_browser => BROWSER_PREFETCH,
            None if from.iter().all(|part| part.kind.is_queue()) => QUEUE_PREFETCH,
            None if durable.is_some() => DURABLE_PREFETCH,
            None => TOPIC_PREFETCH,
        };
        let mode = match frame.header("ack").map(|mode| &mode[..]) {
            Some(b"client") => AckMode::Client,
            Some(b"client-individual") => AckMode::Individual,
            _ => AckMode::Auto,
        };

        let id = id.map(|id| Bytes::copy_from_slice(id));
        let selector = frame
            .text("selector")
            .filter(|text| !text.trim_ascii().is_empty());
        let subscription = Subscription {
            tag: id.clone().unwrap_or_default(),
            from: from.clone(),
            selector: selector.map_or(String::new(), |text| {
                [tabmq_selector::CONVERTING, &text].concat()
            }),
            prefetch,
            is_auto: mode == AckMode::Auto,
            priority: number("activemq.priority")?.unwrap_or(0).clamp(-128, 127) as i8,
            is_exclusive: is_true("activemq.exclusive"),
            is_browser,
            no_local: is_true("activemq.noLocal"),
            durable,
        };

        let number = client.subscribe(subscription, context)?;
        self.by_id.extend(id.clone().map(|id| (id, number)));
        self.subscribers
            .insert(number, Subscriber { id, from, mode });
        Ok(())
    }

    fn unsubscribe(
        &mut self,
        frame: &Frame,
        client: &mut Client,
        context: &mut Context,
    ) -> Result<(), Error> {
        let number = match (
            self.subscription_id(frame, "UNSUBSCRIBE")?,
            frame.text("destination"),
        ) {
            (Some(id), _) => self.by_id.get(id).copied(),
            (None, Some(destination)) => {
                let from = self.destinations.parse(&destination, client, context)?;
                self.subscribers
                    .iter()
                    .find(|(_, it)| it.from == from)
                    .map(|(number, _)| *number)
            }
            (None, None) => {
                return Err(Error::new(
                    "Must specify the subscriptionId or the destination you are unsubscribing from",
                ));
            }
        };

        if let Some(name) = frame.text(SUBSCRIPTION_NAME) {
            let client_id = client.client_id().cloned().unwrap_or_default();
            return client.remove_subscription(&client_id, &name, context);
        }
        let number = number.ok_or_else(|| Error::new("No subscription matched."))?;
        self.subscribers
            .remove(&number)
            .and_then(|subscriber| self.by_id.remove(&subscriber.id?));
        client.unsubscribe(&[number], u64::MAX, context);
        Ok(())
    }

    fn subscription_id<'a>(
        &self,
        frame: &'a Frame,
        command: &str,
    ) -> Result<Option<&'a Bytes>, Error> {
        match frame.header("id") {
            None if self.version > Version::V1_0 => Err(Error::new(format!(
                "{command} received without a subscription id!"
            ))),
            Some(id) if id.len() > tabmq_jms::limits::NAME_BYTES_MAX => {
                Err(Error::new("The subscription id is too long"))
            }
            id => Ok(id),
        }
    }

    fn settle(
        &mut self,
        command: &str,
        frame: &Frame,
        client: &mut Client,
        context: &mut Context,
    ) -> Result<(), Error> {
        let is_nack = command == "NACK";
        if is_nack && self.version == Version::V1_0 {
            return Err(Error::new("NACK received but connection is in v1.0 mode."));
        }

        let target = self.find(command, frame, client)?;
        let transaction = transaction_of(frame, client)?;
        let (number, sequence) = target.ok_or_else(|| {
            let id = frame.text("message-id").unwrap_or_else(|| "null".into());
            Error::new(format!(
                "Unexpected {command} received for message-id [{id}]"
            ))
        })?;

        let is_cumulative = !is_nack
            && self
                .subscribers
                .get(&number)
                .is_some_and(|it| it.mode == AckMode::Client);
        let verdict = if is_nack {
            Verdict::Reject(None)
        } else {
            Verdict::Ack
        };
        client.settle(
            number,
            if is_cumulative { 0 } else { sequence }..=sequence,
            verdict,
            transaction,
            context,
        )
    }

    /// The consumer and the sequence number of the message that an ACK or a NACK names.
    fn find(
        &self,
        command: &str,
        frame: &Frame,
        client: &Client,
    ) -> Result<Option<(ConsumerNumber, u64)>, Error> {
        let lacks =
            |what: &str| Error::new(format!("{command} received without {what} acknowledge!"));
        if self.version == Version::V1_2 {
            let id = frame.text("id").ok_or_else(|| {
                lacks(if command == "ACK" {
                    "a ack id for"
                } else {
                    "an ack header to"
                })
            })?;
            let named = id
                .split_once('-')
                .and_then(|(number, sequence)| number.parse().ok().zip(sequence.parse().ok()));
            return Ok(named.filter(|(number, sequence)| client.holds(*number, *sequence)));
        }
        let id = frame
            .header("message-id")
            .ok_or_else(|| lacks("a message-id to"))?;
        let in_consumer =
            |number: &ConsumerNumber| Some((*number, client.find(*number, id, None)?));
        match frame.header("subscription") {
            Some(subscription) => Ok(self.by_id.get(subscription).and_then(in_consumer)),
            None if self.version == Version::V1_1 => Err(lacks("a subscription id for")),
            None => Ok(self.subscribers.keys().find_map(in_consumer)),
        }
    }
}

fn required<'a>(frame: &'a Frame, name: &str, refusal: &str) -> Result<&'a [u8], Error> {
    frame
        .header(name)
        .map(|value| &value[..])
        .ok_or_else(|| Error::new(refusal))
}

fn transaction_of<'a>(frame: &'a Frame, client: &mut Client) -> Result<Option<&'a [u8]>, Error> {
    frame
        .header("transaction")
        .map(|name| client.check_transaction(name).map(|()| &name[..]))
        .transpose()
}
