//! What each command of a client does. Each function reads the command's fields first. If they are
//! malformed, its outer error ends the connection.

use bytes::Bytes;
use tabmq_base::time::Duration;
use tabmq_jms::limits::OBJECTS_MAX;
use tabmq_jms::{Client, Context, Error, Exception, Login, Subscription, Verdict};
use tabmq_queues::audit::Place;

use crate::codec::{Broken, Reader};
use crate::ids::{self, Id, MessageId};
use crate::message::{self, MessageCommand};
use crate::server::{OpenWire, Reply};
use crate::types;

/// The result of a command. The outer error ends the connection, and the inner one refuses the
/// command.
type CommandResult = Result<Result<(), Error>, Broken>;

/// The kinds of TransactionInfo that a local transaction has.
const BEGIN: u8 = 0;
const COMMIT: u8 = 2;
const ROLLBACK: u8 = 4;
/// The kinds of MessageAck.
const DELIVERED: u8 = 0;
const POISON: u8 = 1;
const STANDARD: u8 = 2;
const INDIVIDUAL: u8 = 4;
const UNMATCHED: u8 = 5;
const EXPIRED: u8 = 6;
/// RemoveInfo's last delivered message, if the application has seen none.
const NONE_DELIVERED: i64 = -1;

impl OpenWire {
    pub(crate) fn handle(
        &mut self,
        kind: u8,
        from: &mut Reader,
        wants_response: bool,
        reply: &mut Reply,
        client: &mut Client,
        context: &mut Context,
    ) -> CommandResult {
        match kind {
            types::CONNECTION_INFO => self.connect(from, reply, client, context),
            types::SHUTDOWN_INFO => {
                reply.closes = true;
                Ok(Ok(()))
            }
            _ if client.lacks_password() => {
                Ok(reply.deny(Error::new("User is not authenticated.")))
            }
            types::MESSAGE..=types::BLOB_MESSAGE => Ok(self.send(
                message::read(from, kind)?,
                wants_response,
                reply,
                client,
                context,
            )),
            types::MESSAGE_ACK => self.acknowledge(from, client, context),
            types::CONSUMER_INFO => self.subscribe(from, client, context),
            types::PRODUCER_INFO => self.add_producer(from, client, context),
            types::REMOVE_INFO => self.remove(from, client, context).map(Ok),
            types::TRANSACTION_INFO => transaction(from, client, context),
            types::DESTINATION_INFO => {
                from.skip("o")?;
                let parts = ids::read_destination(from)?;
                let is_removed = from.bool()?;
                let change = if is_removed {
                    Client::remove_destination
                } else {
                    Client::add_destination
                };
                Ok(parts
                    .iter()
                    .try_for_each(|part| change(client, part, context)))
            }
            types::REMOVE_SUBSCRIPTION_INFO => {
                from.skip("o")?;
                let name = from.text()?.unwrap_or_default();
                let client_id = from.text()?.unwrap_or_default();
                Ok(client.remove_subscription(&client_id, &name, context))
            }
            types::CONSUMER_CONTROL => {
                from.skip("ob")?;
                let id = Id::read(from, types::CONSUMER_ID)?;
                let prefetch = from.int()?.max(0) as u32;
                self.consumers
                    .get(&id)
                    .inspect(|number| client.set_prefetch(**number, prefetch, context));
                Ok(Ok(()))
            }
            types::MESSAGE_PULL => {
                let id = Id::read(from, types::CONSUMER_ID)?;
                from.skip("o")?;
                let timeout = from.long()?;
                let until = (timeout != 0)
                    .then(|| context.now + Duration::from_millis(timeout.max(0) as u64));
                self.consumers
                    .get(&id)
                    .inspect(|number| client.pull(**number, until, context));
                Ok(Ok(()))
            }
            types::SESSION_INFO
            | types::CONTROL_COMMAND
            | types::FLUSH_COMMAND
            | types::CONNECTION_CONTROL => Ok(Ok(())),
            types::BROKER_INFO => Err(Broken("Networks of brokers are not supported by tabmq")),
            _ => Err(Broken("The frame has an unknown type")),
        }
    }

    fn connect(
        &mut self,
        from: &mut Reader,
        reply: &mut Reply,
        client: &mut Client,
        context: &mut Context,
    ) -> CommandResult {
        let id = Id::read(from, types::CONNECTION_ID)?.detached();
        let client_id = from.text()?.unwrap_or_default();
        let password = from.text()?.unwrap_or_default();
        let user = from.text()?;
        from.skip("abbb")?;
        self.is_fault_tolerant = from.bool()?;

        if let Err(error) =
            tabmq_jms::authenticate(client, context.queues, user.as_deref(), password.as_bytes())
        {
            return Ok(reply.deny(error));
        }
        let user = user.unwrap_or_default();
        Ok(client.connect(
            Login {
                protocol: "OpenWire",
                client_id,
                user,
                token: Some(id.connection),
            },
            context,
        ))
    }

    fn send(
        &mut self,
        MessageCommand {
            producer,
            transaction,
            size,
            sending,
        }: MessageCommand,
        wants_response: bool,
        reply: &mut Reply,
        client: &mut Client,
        context: &mut Context,
    ) -> Result<(), Error> {
        if !wants_response && self.windows.contains(&producer) {
            reply.window = Some((producer.detached(), size));
            client.begin_request(true);
        }

        let transaction = transaction.transpose()?;
        let transaction = transaction.as_ref().map(String::as_bytes);
        let result = sending.and_then(|mut sending| {
            sending.producer.take_if(|_| !self.is_fault_tolerant);
            client.send(sending, transaction, context)
        });
        if let (Err(error), Some(name), false) = (&result, transaction, wants_response) {
            client.fail_transaction(name, error);
        }
        result
    }

    fn acknowledge(
        &mut self,
        from: &mut Reader,
        client: &mut Client,
        context: &mut Context,
    ) -> CommandResult {
        from.skip("o")?;
        let transaction = ids::read_transaction(from)?;
        let consumer = Id::read(from, types::CONSUMER_ID)?;
        let kind = from.byte()?;
        let first = MessageId::read(from)?;
        let last = MessageId::read(from)?;
        from.skip("i")?;

        let verdict = match kind {
            DELIVERED => Verdict::Received,
            STANDARD | INDIVIDUAL | UNMATCHED => Verdict::Ack,
            EXPIRED => Verdict::Expired,
            POISON => Verdict::Reject(read_cause(from)?),
            _ => return Ok(Ok(())),
        };
        let transaction = match transaction.transpose() {
            Ok(name) => name.filter(|_| verdict == Verdict::Ack),
            Err(error) => return Ok(Err(error)),
        };
        let transaction = transaction.as_ref().map(String::as_bytes);

        let target = self.consumers.get(&consumer).and_then(|&number| {
            let find = |id: &MessageId| client.find(number, &id.text, Some(id.dispatch));
            let last = find(last.as_ref()?)?;
            let first = match (kind, first.as_ref()) {
                (STANDARD, None) | (DELIVERED, _) if first.as_ref().and_then(find).is_none() => 0,
                (INDIVIDUAL, _) | (_, None) => last,
                (STANDARD, Some(first)) => find(first).unwrap_or(0),
                (_, Some(first)) => find(first).unwrap_or(last),
            };
            Some((number, first.min(last)..=first.max(last)))
        });
        let Some((number, sequences)) = target else {
            // The ack is from before a reconnect. The message will be delivered again, so the work
            // that was done for it must not be committed.
            let error = Error::new("Unmatched acknowledge: the message has gone back to its queue");
            transaction.inspect(|name| client.fail_transaction(name, &error));
            return Ok(Ok(()));
        };
        Ok(client.settle(number, sequences, verdict, transaction, context))
    }

    fn subscribe(
        &mut self,
        from: &mut Reader,
        client: &mut Client,
        context: &mut Context,
    ) -> CommandResult {
        let id = Id::read(from, types::CONSUMER_ID)?.detached();
        let is_browser = from.bool()?;
        let parts = ids::read_destination(from)?;
        let prefetch = from.int()?.max(0) as u32;
        let has_pending_limit = from.int()? > 0;
        from.skip("b")?;
        let selector = from.text()?.unwrap_or_default();
        from.skip("s")?;
        let durable = from.text()?;
        let no_local = from.bool()?;
        let is_exclusive = from.bool()?;
        let is_retroactive = from.bool()?;
        let priority = from.byte()? as i8;

        for (option, is_set) in [
            ("maximumPendingMessageLimit", has_pending_limit),
            ("retroactive", is_retroactive),
        ] {
            if is_set {
                context
                    .queues
                    .ignore_setting(Place::OpenWire, option, &"an OpenWire consumer");
            }
        }

        if self.consumers.contains_key(&id) {
            return Ok(Ok(()));
        }
        let tag = id.text().into();
        let subscription = Subscription {
            tag,
            from: parts,
            selector,
            prefetch,
            is_auto: false,
            priority,
            is_exclusive,
            is_browser,
            no_local,
            durable,
        };
        Ok(client.subscribe(subscription, context).map(|number| {
            self.consumers.insert(id.clone(), number);
            self.consumer_ids.insert(number, id);
        }))
    }

    fn add_producer(
        &mut self,
        from: &mut Reader,
        client: &mut Client,
        context: &mut Context,
    ) -> CommandResult {
        let id = Id::read(from, types::PRODUCER_ID)?;
        let parts = ids::read_destination(from)?;
        from.skip("ab")?;
        if from.int()? > 0 {
            if self.windows.len() >= OBJECTS_MAX {
                return Ok(Err(Exception::ResourceAllocation.because(format!(
                    "The limit of {OBJECTS_MAX} producers with a window is reached"
                ))));
            }
            self.windows.insert(id.detached());
        }
        Ok(if parts.is_empty() {
            Ok(())
        } else {
            client.use_destinations(&parts, context)
        })
    }

    /// Ends a consumer, a producer, a session or the connection.
    fn remove(
        &mut self,
        from: &mut Reader,
        client: &mut Client,
        context: &mut Context,
    ) -> Result<(), Broken> {
        let kind = from.object()?.ok_or(Broken("An id is missing"))?;
        let id = Id::read_fields(from, kind)?;
        let last_seen = match from.long()? {
            NONE_DELIVERED => 0,
            last => last as u64,
        };

        let ids = match kind {
            types::PRODUCER_ID => {
                self.windows.remove(&id);
                return Ok(());
            }
            types::CONSUMER_ID => vec![id],
            types::SESSION_ID => {
                self.windows
                    .retain(|producer| producer.session != id.session);
                let from_first = self
                    .consumers
                    .range(
                        Id {
                            value: i64::MIN,
                            ..id.clone()
                        }..,
                    )
                    .map(|(id, _)| id.clone());
                from_first
                    .take_while(|consumer| consumer.session == id.session)
                    .collect()
            }
            _ => self.consumers.keys().cloned().collect(),
        };

        let numbers = Vec::from_iter(ids.iter().filter_map(|id| self.consumers.remove(id)));
        for number in &numbers {
            self.consumer_ids.remove(number);
        }
        client.unsubscribe(&numbers, last_seen, context);
        if kind == types::CONNECTION_ID {
            client.close(context);
        }
        Ok(())
    }
}

fn transaction(from: &mut Reader, client: &mut Client, context: &mut Context) -> CommandResult {
    from.skip("o")?;
    let name = ids::read_transaction(from)?;
    let kind = from.byte()?;
    Ok(name
        .unwrap_or_else(|| Err(ids::no_xa()))
        .and_then(|name| match kind {
            BEGIN => client.begin(name.as_bytes()),
            COMMIT => client.commit(name.as_bytes(), context),
            // After a reconnect the client also rolls back what the server has forgotten.
            ROLLBACK => client.rollback(name.as_bytes(), context).or(Ok(())),
            _ => Err(ids::no_xa()),
        }))
}

/// A throwable, as Java prints it.
fn read_cause(from: &mut Reader) -> Result<Option<Bytes>, Broken> {
    if !from.bool()? {
        return Ok(None);
    }
    let parts = [from.text()?, from.text()?];
    Ok(Some(
        Vec::from_iter(parts.into_iter().flatten())
            .join(": ")
            .into(),
    ))
}
