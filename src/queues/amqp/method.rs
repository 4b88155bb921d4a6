//! The methods of AMQP 0-9-1 with RabbitMQ's extensions, as one table. Either side can write and
//! read each of them.

use bytes::{Buf, BufMut, Bytes};
use tabmq_queues::Table;
use tabmq_queues::codec::{self, DecodeError};

/// Why the payload of a method frame can't be read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MethodError {
    /// It is too short for the numbers of a class and a method.
    NoId,
    /// No method has this class and number.
    Unknown(u16, u16),
    /// The fields of the method with this class and number are wrong. `None`: bytes follow the last
    /// field.
    Fields(u16, u16, Option<DecodeError>),
}

/// The Rust type for a type of the specification.
macro_rules! field_type {
    (bit) => {
        bool
    };
    (octet) => {
        u8
    };
    (short) => {
        u16
    };
    (long) => {
        u32
    };
    (longlong) => {
        u64
    };
    (shortstr) => {
        Bytes
    };
    (longstr) => {
        Bytes
    };
    (table) => {
        Table
    };
}

/// A row: variant, class, number, name, [reserved fields], { fields }, [reserved fields].
macro_rules! methods {
    ($($variant:ident $class:literal $id:literal $name:literal
        $([$($before:ident),*])? $({ $($field:ident: $kind:ident),* } $([$($after:ident),*])?)?;)*) => {
        /// A method with its fields, named as in the specification. Reserved fields are left out.
        #[derive(Debug, Clone, PartialEq, Eq)]
        #[expect(missing_docs, reason = "the specification describes the fields")]
        pub enum Method {
            $(#[doc = concat!("`", $name, "`")] $variant $({ $($field: field_type!($kind)),* })?,)*
        }

        impl Method {
            /// The class, number and name of each method.
            pub const ALL: &[(u16, u16, &str)] = &[$(($class, $id, $name)),*];

            /// Its class and number.
            pub fn id(&self) -> (u16, u16) {
                match self {
                    $(Self::$variant { .. } => ($class, $id),)*
                }
            }

            /// Writes the payload of a method frame. A short string is cut at 255 bytes.
            pub fn encode(&self, to: &mut Vec<u8>) {
                let (class, id) = self.id();
                to.put_u16(class);
                to.put_u16(id);
                let mut writer = Writer { to, bits: 0 };
                match self {
                    $(Self::$variant $({ $($field),* })? => {
                        $($(writer.$before(&Default::default());)*)?
                        $($(writer.$kind($field);)* $($(writer.$after(&Default::default());)*)?)?
                    })*
                }
            }

            fn read(id: (u16, u16), reader: &mut Reader) -> Result<Option<Self>, DecodeError> {
                Ok(Some(match id {
                    $(($class, $id) => {
                        $($(reader.$before()?;)*)?
                        $($(let $field = reader.$kind()?;)* $($(reader.$after()?;)*)?)?
                        Self::$variant $({ $($field),* })?
                    })*
                    _ => return Ok(None),
                }))
            }
        }
    };
}

methods! {
    ConnectionStart 10 10 "connection.start"
        { version_major: octet, version_minor: octet, server_properties: table, mechanisms: longstr, locales: longstr };
    ConnectionStartOk 10 11 "connection.start_ok"
        { client_properties: table, mechanism: shortstr, response: longstr, locale: shortstr };
    ConnectionSecure 10 20 "connection.secure" { challenge: longstr };
    ConnectionSecureOk 10 21 "connection.secure_ok" { response: longstr };
    ConnectionTune 10 30 "connection.tune" { channel_max: short, frame_max: long, heartbeat: short };
    ConnectionTuneOk 10 31 "connection.tune_ok" { channel_max: short, frame_max: long, heartbeat: short };
    ConnectionOpen 10 40 "connection.open" { virtual_host: shortstr } [shortstr, bit];
    ConnectionOpenOk 10 41 "connection.open_ok" [shortstr];
    ConnectionClose 10 50 "connection.close"
        { reply_code: short, reply_text: shortstr, class_id: short, method_id: short };
    ConnectionCloseOk 10 51 "connection.close_ok";
    ConnectionBlocked 10 60 "connection.blocked" { reason: shortstr };
    ConnectionUnblocked 10 61 "connection.unblocked";
    ConnectionUpdateSecret 10 70 "connection.update_secret" { new_secret: longstr, reason: shortstr };
    ConnectionUpdateSecretOk 10 71 "connection.update_secret_ok";

    ChannelOpen 20 10 "channel.open" [shortstr];
    ChannelOpenOk 20 11 "channel.open_ok" [longstr];
    ChannelFlow 20 20 "channel.flow" { active: bit };
    ChannelFlowOk 20 21 "channel.flow_ok" { active: bit };
    ChannelClose 20 40 "channel.close"
        { reply_code: short, reply_text: shortstr, class_id: short, method_id: short };
    ChannelCloseOk 20 41 "channel.close_ok";

    AccessRequest 30 10 "access.request"
        { realm: shortstr, exclusive: bit, passive: bit, active: bit, write: bit, read: bit };
    AccessRequestOk 30 11 "access.request_ok" { ticket: short };

    ExchangeDeclare 40 10 "exchange.declare" [short] {
        exchange: shortstr, kind: shortstr, passive: bit, durable: bit, auto_delete: bit, internal: bit,
        nowait: bit, arguments: table
    };
    ExchangeDeclareOk 40 11 "exchange.declare_ok";
    ExchangeDelete 40 20 "exchange.delete" [short] { exchange: shortstr, if_unused: bit, nowait: bit };
    ExchangeDeleteOk 40 21 "exchange.delete_ok";
    ExchangeBind 40 30 "exchange.bind" [short]
        { destination: shortstr, source: shortstr, routing_key: shortstr, nowait: bit, arguments: table };
    ExchangeBindOk 40 31 "exchange.bind_ok";
    ExchangeUnbind 40 40 "exchange.unbind" [short]
        { destination: shortstr, source: shortstr, routing_key: shortstr, nowait: bit, arguments: table };
    ExchangeUnbindOk 40 51 "exchange.unbind_ok";

    QueueDeclare 50 10 "queue.declare" [short] {
        queue: shortstr, passive: bit, durable: bit, exclusive: bit, auto_delete: bit, nowait: bit, arguments: table
    };
    QueueDeclareOk 50 11 "queue.declare_ok" { queue: shortstr, message_count: long, consumer_count: long };
    QueueBind 50 20 "queue.bind" [short]
        { queue: shortstr, exchange: shortstr, routing_key: shortstr, nowait: bit, arguments: table };
    QueueBindOk 50 21 "queue.bind_ok";
    QueuePurge 50 30 "queue.purge" [short] { queue: shortstr, nowait: bit };
    QueuePurgeOk 50 31 "queue.purge_ok" { message_count: long };
    QueueDelete 50 40 "queue.delete" [short] { queue: shortstr, if_unused: bit, if_empty: bit, nowait: bit };
    QueueDeleteOk 50 41 "queue.delete_ok" { message_count: long };
    QueueUnbind 50 50 "queue.unbind" [short]
        { queue: shortstr, exchange: shortstr, routing_key: shortstr, arguments: table };
    QueueUnbindOk 50 51 "queue.unbind_ok";

    BasicQos 60 10 "basic.qos" { prefetch_size: long, prefetch_count: short, global: bit };
    BasicQosOk 60 11 "basic.qos_ok";
    BasicConsume 60 20 "basic.consume" [short] {
        queue: shortstr, consumer_tag: shortstr, no_local: bit, no_ack: bit, exclusive: bit, nowait: bit,
        arguments: table
    };
    BasicConsumeOk 60 21 "basic.consume_ok" { consumer_tag: shortstr };
    BasicCancel 60 30 "basic.cancel" { consumer_tag: shortstr, nowait: bit };
    BasicCancelOk 60 31 "basic.cancel_ok" { consumer_tag: shortstr };
    BasicPublish 60 40 "basic.publish" [short]
        { exchange: shortstr, routing_key: shortstr, mandatory: bit, immediate: bit };
    BasicReturn 60 50 "basic.return"
        { reply_code: short, reply_text: shortstr, exchange: shortstr, routing_key: shortstr };
    BasicDeliver 60 60 "basic.deliver"
        { consumer_tag: shortstr, delivery_tag: longlong, redelivered: bit, exchange: shortstr, routing_key: shortstr };
    BasicGet 60 70 "basic.get" [short] { queue: shortstr, no_ack: bit };
    BasicGetOk 60 71 "basic.get_ok"
        { delivery_tag: longlong, redelivered: bit, exchange: shortstr, routing_key: shortstr, message_count: long };
    BasicGetEmpty 60 72 "basic.get_empty" [shortstr];
    BasicAck 60 80 "basic.ack" { delivery_tag: longlong, multiple: bit };
    BasicReject 60 90 "basic.reject" { delivery_tag: longlong, requeue: bit };
    BasicRecoverAsync 60 100 "basic.recover_async" { requeue: bit };
    BasicRecover 60 110 "basic.recover" { requeue: bit };
    BasicRecoverOk 60 111 "basic.recover_ok";
    BasicNack 60 120 "basic.nack" { delivery_tag: longlong, multiple: bit, requeue: bit };

    ConfirmSelect 85 10 "confirm.select" { nowait: bit };
    ConfirmSelectOk 85 11 "confirm.select_ok";

    TxSelect 90 10 "tx.select";
    TxSelectOk 90 11 "tx.select_ok";
    TxCommit 90 20 "tx.commit";
    TxCommitOk 90 21 "tx.commit_ok";
    TxRollback 90 30 "tx.rollback";
    TxRollbackOk 90 31 "tx.rollback_ok";
}

impl Method {
    /// Reads the payload of a method frame. Strings share its buffer.
    pub fn decode(mut payload: Bytes) -> Result<Self, MethodError> {
        let (Ok(class), Ok(id)) = (payload.try_get_u16(), payload.try_get_u16()) else {
            return Err(MethodError::NoId);
        };
        let mut reader = Reader {
            from: payload,
            octet: 0,
            bits: 0,
        };
        match Self::read((class, id), &mut reader) {
            Ok(Some(method)) if reader.from.is_empty() => Ok(method),
            Ok(Some(_)) => Err(MethodError::Fields(class, id, None)),
            Ok(None) => Err(MethodError::Unknown(class, id)),
            Err(error) => Err(MethodError::Fields(class, id, Some(error))),
        }
    }

    /// The name of the method with this class and number, as RabbitMQ writes it:
    /// `queue.declare_ok`.
    pub(crate) fn name_of(id: (u16, u16)) -> Option<&'static str> {
        Self::ALL
            .iter()
            .find(|row| (row.0, row.1) == id)
            .map(|row| row.2)
    }

    /// Its name, as RabbitMQ writes it.
    pub fn name(&self) -> &'static str {
        Self::name_of(self.id()).unwrap_or_default()
    }

    /// True if a header frame and body frames follow it.
    pub fn has_content(&self) -> bool {
        matches!(self.id(), (60, 40 | 50 | 60 | 71))
    }
}

/// Reads fields. Bits in a row share an octet; no method has more than eight.
struct Reader {
    from: Bytes,
    octet: u8,
    /// How many bits of `octet` were read; 0 after a field of another type.
    bits: u8,
}

impl Reader {
    fn bit(&mut self) -> Result<bool, DecodeError> {
        if self.bits == 0 {
            self.octet = self.from.try_get_u8()?;
        }
        self.bits += 1;
        Ok(self.octet >> (self.bits - 1) & 1 == 1)
    }

    fn aligned(&mut self) -> &mut Bytes {
        self.bits = 0;
        &mut self.from
    }

    fn octet(&mut self) -> Result<u8, DecodeError> {
        Ok(self.aligned().try_get_u8()?)
    }

    fn short(&mut self) -> Result<u16, DecodeError> {
        Ok(self.aligned().try_get_u16()?)
    }

    fn long(&mut self) -> Result<u32, DecodeError> {
        Ok(self.aligned().try_get_u32()?)
    }

    fn longlong(&mut self) -> Result<u64, DecodeError> {
        Ok(self.aligned().try_get_u64()?)
    }

    fn shortstr(&mut self) -> Result<Bytes, DecodeError> {
        codec::read_short(self.aligned())
    }

    fn longstr(&mut self) -> Result<Bytes, DecodeError> {
        codec::read_long(self.aligned())
    }

    fn table(&mut self) -> Result<Table, DecodeError> {
        codec::read_table(self.aligned())
    }
}

/// Writes fields, as `Reader` reads them.
struct Writer<'a> {
    to: &'a mut Vec<u8>,
    bits: u8,
}

impl Writer<'_> {
    fn bit(&mut self, is_set: &bool) {
        let octet = if self.bits == 0 {
            0
        } else {
            self.to.pop().unwrap_or(0)
        };
        self.to.push(octet | u8::from(*is_set) << self.bits);
        self.bits += 1;
    }

    fn aligned(&mut self) -> &mut Vec<u8> {
        self.bits = 0;
        self.to
    }

    fn octet(&mut self, n: &u8) {
        self.aligned().push(*n);
    }

    fn short(&mut self, n: &u16) {
        self.aligned().put_u16(*n);
    }

    fn long(&mut self, n: &u32) {
        self.aligned().put_u32(*n);
    }

    fn longlong(&mut self, n: &u64) {
        self.aligned().put_u64(*n);
    }

    fn shortstr(&mut self, text: &Bytes) {
        codec::write_short(self.aligned(), text);
    }

    fn longstr(&mut self, text: &Bytes) {
        codec::write_long(self.aligned(), text);
    }

    fn table(&mut self, table: &Table) {
        codec::write_table(self.aligned(), table);
    }
}
