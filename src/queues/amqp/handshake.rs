//! The steps of the handshake that need no state: what the server offers, the login, and the
//! negotiated limits.

use bytes::Bytes;
use tabmq_queues::{Name, PortUsers, Queues, RabbitMqVersion, Table, Value, codec};

use crate::exception::{Code, Exception};
use crate::frame::PROTOCOL_HEADER;
use crate::limits::{
    CHANNELS_MAX, FRAME_BYTES_MAX, FRAME_BYTES_MIN, HEARTBEAT_SECONDS, OLD_FRAME_BYTES_MIN,
};
use crate::method::Method;

const CAPABILITIES: [&str; 9] = [
    "publisher_confirms",
    "exchange_exchange_bindings",
    "basic.nack",
    "consumer_cancel_notify",
    "connection.blocked",
    "consumer_priorities",
    "authentication_failure_close",
    "per_consumer_qos",
    "direct_reply_to",
];

/// The limits that the server proposes. A client in the same process needs no heartbeats.
pub(crate) const fn tune(is_in_process: bool) -> Method {
    let heartbeat = if is_in_process { 0 } else { HEARTBEAT_SECONDS };
    Method::ConnectionTune {
        channel_max: CHANNELS_MAX,
        frame_max: FRAME_BYTES_MAX,
        heartbeat,
    }
}

/// True for the protocol headers of AMQP 0-9-1 and 0-9.
pub(crate) fn is_supported(header: &[u8]) -> bool {
    header == PROTOCOL_HEADER || header == b"AMQP\x01\x01\x00\x09"
}

/// The server's first method.
pub(crate) fn start(version: RabbitMqVersion) -> Method {
    let capabilities = CAPABILITIES
        .into_iter()
        .map(|name| (name, Value::Bool(true)))
        .collect();
    let information = concat!(
        "tabmq ",
        env!("CARGO_PKG_VERSION"),
        ", a RabbitMQ-compatible queue server"
    );
    let properties = [
        ("capabilities", Value::Table(capabilities)),
        ("cluster_name", Value::text("tabmq")),
        (
            "copyright",
            Value::text("The tabmq authors, under the Apache License 2.0"),
        ),
        ("information", Value::text(information)),
        ("platform", Value::text("Rust")),
        ("product", Value::text("RabbitMQ")),
        (tabmq_queues::BROWSE_PROPERTY, Value::Bool(true)),
        ("version", Value::text(version.release())),
    ];
    Method::ConnectionStart {
        version_major: 0,
        version_minor: 9,
        server_properties: properties.into_iter().collect(),
        mechanisms: Bytes::from_static(b"PLAIN AMQPLAIN ANONYMOUS"),
        locales: Bytes::from_static(b"en_US"),
    }
}

/// True if a client's properties announce this capability.
pub(crate) fn has_capability(properties: &Table, name: &str) -> bool {
    matches!(properties.get("capabilities"), Some(Value::Table(all)) if all.get(name) == Some(&Value::Bool(true)))
}

/// What a user may do.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Rights {
    /// A user of the port.
    All,
    /// A user of the journal.
    ByPermissions,
}

impl Rights {
    /// `None` if the login is refused. A port that has users refuses guest with the password guest,
    /// which everybody knows.
    pub fn of(
        user: &str,
        password: &[u8],
        port: Option<&PortUsers>,
        queues: &Queues,
    ) -> Option<Self> {
        match port.map(|port| port.check(user, password)) {
            Some(Some(is_right)) => is_right.then_some(Self::All),
            Some(None) if user == "guest" && password == b"guest" => None,
            _ => queues
                .authenticate(user, password)
                .then_some(Self::ByPermissions),
        }
    }
}

/// The user who has logged in. A wrong user or password is `ACCESS_REFUSED`.
pub(crate) fn log_in(
    mechanism: &[u8],
    response: Bytes,
    port: Option<&PortUsers>,
    queues: &Queues,
) -> Result<(Name, Rights), Exception> {
    let mechanism = String::from_utf8_lossy(mechanism);
    let login = match &*mechanism {
        "PLAIN" => read_plain(&response),
        "AMQPLAIN" => read_amqplain(response),
        // RabbitMQ's default for `anonymous_login_user` and `anonymous_login_pass`.
        "ANONYMOUS" => Some((Bytes::from_static(b"guest"), Bytes::from_static(b"guest"))),
        _ => return Err(Code::COMMAND_INVALID.because("unknown authentication mechanism")),
    };
    let (user, password) = login.ok_or_else(|| Code::SYNTAX_ERROR.because("invalid response"))?;
    let rights_of = |user| Rights::of(user, &password, port, queues);
    match std::str::from_utf8(&user)
        .ok()
        .and_then(|user| Some((user, rights_of(user)?)))
    {
        Some((user, rights)) => Ok((user.into(), rights)),
        None => {
            let cause = match port {
                // RabbitMQ's words.
                None => "For details see the broker logfile.",
                // Clients send this login if their URL has none.
                Some(_) if user == "guest" && password == "guest" => {
                    "This port has its own users, and refuses the default login guest. Connect to amqp://USER:PASSWORD@HOST."
                }
                Some(_) => "The user or the password is wrong.",
            };
            Err(Code::ACCESS_REFUSED.because(format!(
                "Login was refused using authentication mechanism {mechanism}. {cause}"
            )))
        }
    }
}

/// RFC 4616, with an empty authorization identity.
fn read_plain(response: &Bytes) -> Option<(Bytes, Bytes)> {
    match response.splitn(4, |byte| *byte == 0).collect::<Vec<_>>()[..] {
        [[], user, password] => Some((response.slice_ref(user), response.slice_ref(password))),
        _ => None,
    }
}

fn read_amqplain(response: Bytes) -> Option<(Bytes, Bytes)> {
    let fields = codec::read_fields(response).ok()?;
    match (fields.get("LOGIN")?, fields.get("PASSWORD")?) {
        (Value::Text(user), Value::Text(password)) => Some((user.clone(), password.clone())),
        _ => None,
    }
}

/// Checks the limits that a client has chosen.
pub(crate) fn check_tune(
    channel_max: u16,
    frame_max: u32,
    version: RabbitMqVersion,
) -> Result<(), Exception> {
    let frame_bytes_min = if version <= RabbitMqVersion::V4_0 {
        OLD_FRAME_BYTES_MIN
    } else {
        FRAME_BYTES_MIN
    };
    let fields = [
        ("frame_max", frame_max, frame_bytes_min, FRAME_BYTES_MAX),
        ("channel_max", channel_max.into(), 1, CHANNELS_MAX.into()),
    ];
    for (field, value, min, max) in fields {
        let note = if field == "channel_max" && value == 0 {
            " (no limit)"
        } else {
            ""
        };
        let (relation, bound) = match value {
            _ if value == 0 || value > max => ("higher than the maximum", max),
            _ if value < min => ("lower than the minimum", min),
            _ => continue,
        };
        let text =
            format!("negotiated {field} = {value}{note} is {relation} allowed value ({bound})");
        return Err(Code::NOT_ALLOWED.because(text).in_method(tune(false).id()));
    }
    Ok(())
}

/// Says why `check_tune` has refused a client, because libraries such as amqplib don't show the
/// text of connection.close.
pub(crate) fn warn_of_refused_tune(
    properties: &Table,
    frame_max: u32,
    refusal: &Exception,
    queues: &mut Queues,
) {
    let advice = if (OLD_FRAME_BYTES_MIN..FRAME_BYTES_MIN).contains(&frame_max)
        && refusal.text.contains("frame_max")
    {
        " RabbitMQ refuses that size since 4.1. Upgrade the client or raise its frame size, or follow an older RabbitMQ with \
         `rabbitmqVersion` or `--rabbitmq-version`."
    } else {
        ""
    };
    let text = format!(
        "closed the connection of {}: {}.{advice}",
        describe_client(properties),
        refusal.text
    );
    queues.warn("clients with refused limits", &text, &text);
}

/// A client's name and library, as far as its properties tell them.
fn describe_client(properties: &Table) -> String {
    let property = |name| properties.get(name).and_then(Value::as_str);
    let library = Vec::from_iter(["product", "version"].into_iter().filter_map(property)).join(" ");
    match (property("connection_name"), library.is_empty()) {
        (Some(name), false) => format!("the AMQP client '{name:.255}' ({library:.255})"),
        (Some(name), true) => format!("the AMQP client '{name:.255}'"),
        (None, false) => format!("the AMQP client {library:.255}"),
        (None, true) => "an AMQP client without a name".into(),
    }
}
