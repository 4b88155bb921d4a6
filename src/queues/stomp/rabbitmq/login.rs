//! CONNECT: the version, the heartbeats, the user and the virtual host.

use tabmq_amqp::Rights;
use tabmq_base::time::Duration;
use tabmq_jms::Link;
use tabmq_queues::stats::Tuning;
use tabmq_queues::{
    Client, ConnectionId, Name, PortUsers, Queues, RabbitMqVersion, Table, Value, faults,
};

use super::headers;
use super::refusal::Refusal;
use crate::frame::{Frame, Version, Writer};

/// RabbitMQ leaves the socket open after a refused login. tabmq closes it after this many, to slow
/// down the guessing of passwords.
const ATTEMPTS_MAX: u8 = 3;
/// RabbitMQ's `stomp.default_user` and `stomp.default_pass`.
const GUEST: &str = "guest";

/// A connection that has not logged in.
#[derive(Debug, Clone, Default)]
pub(crate) struct Login {
    name: String,
    pub port_users: Option<PortUsers>,
    is_in_process: bool,
    attempts: u8,
}

impl Login {
    pub(crate) fn new(name: String, is_in_process: bool) -> Self {
        Self {
            name,
            is_in_process,
            ..Self::default()
        }
    }

    /// Opens the connection at the queues, and answers CONNECTED. Returns the version and the name
    /// of the session.
    pub(crate) fn connect(
        &mut self,
        mut frame: Frame,
        id: ConnectionId,
        link: &mut Link,
        queues: &mut Queues,
    ) -> Result<(Version, Name), Refusal> {
        if frame.command != "CONNECT" && frame.command != "STOMP" {
            return Err(Refusal::new(
                "Illegal command",
                "You must log in using CONNECT first",
            ));
        }

        let accepted = frame.text("accept-version").unwrap_or_else(|| "1.0".into());
        let version = Version::ALL
            .into_iter()
            .rfind(|it| accepted.split(',').any(|one| one == it.as_str()));
        let version = version.ok_or_else(|| {
            Refusal::new("Version mismatch", "Supported versions are 1.0,1.1,1.2\n")
        })?;
        if version == Version::V1_0 {
            headers::trim(&mut frame);
        }
        let [sends, wants] = heartbeats(&frame)?.map(|ms| if self.is_in_process { 0 } else { ms });

        self.attempts += 1;
        self.open(&frame, version, id, queues).map_err(|body| {
            let may_try_again = self.attempts < ATTEMPTS_MAX && body != faults::REFUSAL;
            let refusal = Refusal::new("Bad CONNECT", body);
            if may_try_again {
                refusal
            } else {
                refusal.fatal()
            }
        })?;

        link.end_handshake();
        // RabbitMQ checks the socket once in each interval, and closes it after two to three silent
        // intervals.
        link.set_heartbeats(
            Duration::from_millis(wants / 2),
            Duration::from_millis(3 * sends),
        );
        queues.set_tuning(id, Tuning::new(1, 0, Duration::from_millis(sends)));

        let session = queues.generate_name("session-");
        let release = RabbitMqVersion::of(queues).release();
        let head = |frame: &mut Writer| {
            frame
                .header("server", format!("RabbitMQ/{release}"))
                .header("session", &*session);
            frame
                .header("heart-beat", format!("{wants},{sends}"))
                .header("version", version.as_str());
        };
        headers::write(&mut link.output, "CONNECTED", head, &[]);
        Ok((version, session))
    }

    fn open(
        &self,
        frame: &Frame,
        version: Version,
        id: ConnectionId,
        queues: &mut Queues,
    ) -> Result<(), String> {
        let user = frame.text("login").unwrap_or_else(|| GUEST.into());
        let password = frame
            .header("passcode")
            .map_or(GUEST.as_bytes(), |passcode| passcode);
        let rights = Rights::of(&user, password, self.port_users.as_ref(), queues);
        let rights = rights.ok_or_else(|| format!("Access refused for user '{user}'"))?;
        let vhost = frame.text("host").unwrap_or_else(|| "/".into());
        // RabbitMQ ignores this header. Without it, a test's wait could not name the client.
        let name = frame
            .text("client-id")
            .map(|id| ("connection_name", Value::text(&id)));
        let product = ("product", Value::text("STOMP client"));
        let client = Client {
            vhost: vhost.as_str().into(),
            user: user.into(),
            name: self.name.clone(),
            protocol: Some(version.protocol()),
            properties: Table::from_iter([product].into_iter().chain(name)),
            is_checked: rights == Rights::ByPermissions,
        };
        queues
            .connect(id, client)
            .map_err(|error| match &*error.text {
                faults::REFUSAL => error.text,
                _ => format!("Virtual host '{vhost}' access denied"),
            })
    }
}

/// The intervals in which the client sends heartbeats and wants them, in ms. RabbitMQ rounds them
/// down to seconds, but not to 0.
fn heartbeats(frame: &Frame) -> Result<[u64; 2], Refusal> {
    let interval = |text: &str| {
        let ms = text.parse::<i64>().ok()?.clamp(0, u32::MAX.into()) as u64;
        Some(if ms == 0 {
            0
        } else {
            (ms / 1000).max(1) * 1000
        })
    };
    let text = frame.text("heart-beat").unwrap_or_else(|| "0,0".into());
    let intervals = text
        .split_once(',')
        .and_then(|(sends, wants)| Some([interval(sends)?, interval(wants)?]));
    intervals.ok_or_else(|| {
        Refusal::unparsable("The header heart-beat must be two numbers with a comma between them")
    })
}
