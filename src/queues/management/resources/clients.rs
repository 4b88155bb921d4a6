//! Connections, channels and consumers.

use serde_json::{Value as Json, json};
use tabmq_queues::amqp1::LinkDescription;
use tabmq_queues::jms::CLIENT_ID;
use tabmq_queues::{ConnectionId, ConnectionView, ConsumerView, Queues, SessionView, Value};

use crate::request::call::Call;
use crate::request::host::Host;
use crate::request::json::{merged, table_json, text_json};
use crate::request::login::allowed;
use crate::request::rates;
use crate::request::response::{Reply, Response, bad_request, not_found};
use crate::resources::status::{NODE, channel_count};

const NOT_OWN: &str = "User not authorised to access object";

pub(crate) fn connections(call: &Call, vhost: Option<&str>) -> Reply<Json> {
    let host = call.host();
    Ok(visible(call, vhost)?
        .iter()
        .map(|it| connection_json(call, &host, it))
        .collect())
}

pub(crate) fn connections_of(call: &Call, user: &str) -> Reply<Json> {
    allowed(call.caller.is_monitor() || call.caller.is(user), NOT_OWN)?;
    let host = call.host();
    Ok(listed(call.queues)
        .filter(|it| *it.client.user == *user)
        .map(|it| connection_json(call, &host, &it))
        .collect())
}

pub(crate) fn connection(call: &Call, name: &str) -> Reply<Json> {
    Ok(connection_json(call, &call.host(), &named(call, name)?))
}

pub(crate) fn close(call: &mut Call, name: &str) -> Reply {
    let connection = named(call, name)?;
    allowed(
        call.caller.is_administrator() || call.caller.is(&connection.client.user),
        NOT_OWN,
    )?;
    let id = connection.id;
    Ok(evict(call, &[id]))
}

pub(crate) fn close_all_of(call: &mut Call, user: &str) -> Reply {
    allowed(
        call.caller.is_administrator() || call.caller.is(user),
        NOT_OWN,
    )?;
    let ids: Vec<_> = listed(call.queues)
        .filter(|it| *it.client.user == *user)
        .map(|it| it.id)
        .collect();
    Ok(evict(call, &ids))
}

/// The parameter `reason` stands for HTTP's header `X-Reason`.
fn evict(call: &mut Call, connections: &[ConnectionId]) -> Response {
    for connection in connections {
        call.queues.evict(
            *connection,
            call.url
                .get("reason")
                .unwrap_or("Closed via management plugin"),
        );
    }
    Response::empty(204)
}

pub(crate) fn channels(call: &Call, vhost: Option<&str>) -> Reply<Json> {
    Ok(visible(call, vhost)?
        .iter()
        .flat_map(|it| channel_list(call, it))
        .collect())
}

pub(crate) fn channels_of(call: &Call, connection: &str) -> Reply<Json> {
    Ok(channel_list(call, &named(call, connection)?).into())
}

/// The sessions of AMQP 1.0 that have links. Each link is a session of the queues.
pub(crate) fn sessions_of(call: &Call, name: &str) -> Reply<Json> {
    let queues = &*call.queues;
    let connection = named(call, name)?;
    let is_jms = connection.client.properties.get(CLIENT_ID).is_some();
    if connection.client.protocol != Some("AMQP 1-0") || is_jms {
        return Err(bad_request(
            "connection does not use AMQP 1.0 on RabbitMQ's port",
        ));
    }

    let mut links = Vec::from_iter(
        queues
            .sessions(connection.id)
            .filter_map(|view| Some((queues.link_description(view.id)?, view))),
    );
    links.sort_by_key(|(link, _)| link.channel);

    let sessions = links.chunk_by(|(one, _), (next, _)| one.channel == next.channel).map(|links| {
        let list = |is_outgoing| -> Json {
            let links = links.iter().filter(|(link, _)| link.is_outgoing == is_outgoing);
            links.map(|(link, view)| link_json(link, view)).collect()
        };
        json!({
            "channel_number": links[0].0.channel,
            "outgoing_unsettled_deliveries": links.iter().map(|(_, view)| view.unacked).sum::<u64>(),
            "incoming_links": list(false),
            "outgoing_links": list(true),
        })
    });
    Ok(sessions.collect())
}

fn link_json(link: &LinkDescription, view: &SessionView) -> Json {
    let mut json = json!({ "handle": link.handle, "link_name": text_json(&link.name) });
    if link.is_outgoing {
        json["source_address"] = link.address.as_deref().into();
        json["send_settled"] = link.is_presettled.into();
    } else {
        json["target_address"] = link.address.as_deref().into();
        json["unconfirmed_messages"] = view.unconfirmed.into();
    }
    json
}

/// A channel's name is its connection's name, followed by its number in parentheses.
pub(crate) fn channel(call: &Call, name: &str) -> Reply<Json> {
    let (connection, number) = name
        .strip_suffix(')')
        .and_then(|it| it.rsplit_once(" ("))
        .ok_or_else(not_found)?;

    let queues = &*call.queues;
    let connection = named(call, connection)?;
    let session = queues
        .sessions(connection.id)
        .find(|it| Ok(it.id.number) == number.parse());
    let session = session.ok_or_else(not_found)?;

    let vhost = &connection.client.vhost;
    let consumers = queues
        .consumers(vhost)
        .filter(|consumer| consumer.session == session.id);
    let mut json = channel_json(call, &connection, &session);
    json["consumer_details"] = consumers
        .map(|it| consumer_json(queues, vhost, &it))
        .collect();
    Ok(json)
}

pub(crate) fn consumers(call: &Call, vhost: Option<&str>) -> Reply<Json> {
    let mut list = Vec::new();
    for vhost in call.vhosts(vhost)? {
        list.extend(
            call.queues
                .consumers(&vhost)
                .map(|it| consumer_json(call.queues, &vhost, &it)),
        );
    }
    Ok(list.into())
}

/// The connections of clients, without those of management requests and the server's own work.
pub(crate) fn listed(queues: &Queues) -> impl Iterator<Item = ConnectionView<'_>> {
    queues
        .connections()
        .filter(|connection| connection.client.protocol.is_some())
}

fn visible<'a>(call: &'a Call, vhost: Option<&str>) -> Reply<Vec<ConnectionView<'a>>> {
    if let Some(vhost) =
        vhost.filter(|vhost| !call.caller.is_monitor() || call.queues.vhost(vhost).is_none())
    {
        call.see(vhost)?;
    }
    let all = listed(call.queues).filter(|it| vhost.is_none_or(|vhost| *it.client.vhost == *vhost));
    Ok(all
        .filter(|it| call.caller.is_monitor() || call.caller.is(&it.client.user))
        .collect())
}

fn named<'a>(call: &'a Call, name: &str) -> Reply<ConnectionView<'a>> {
    let connection = listed(call.queues)
        .find(|it| it.client.name == name)
        .ok_or_else(not_found)?;
    allowed(
        call.caller.is_monitor() || call.caller.is(&connection.client.user),
        NOT_OWN,
    )?;
    Ok(connection)
}

/// The name that the client has given its connection.
pub(crate) fn label<'a>(connection: &ConnectionView<'a>) -> Option<&'a str> {
    connection
        .client
        .properties
        .get("connection_name")
        .and_then(Value::as_str)
}

fn connection_json(call: &Call, process: &Host, connection: &ConnectionView) -> Json {
    let client = connection.client;
    let (host, port) = address(
        client
            .name
            .split_once(" -> ")
            .map_or("", |(_, local)| local),
    );
    let mut json = json!({
        "vhost": &*client.vhost,
        "user": &*client.user,
        "node": NODE,
        "type": if client.protocol.is_some_and(|it| it.starts_with("Direct")) { "direct" } else { "network" },
        "state": call.connection_states.get(&connection.id).copied().unwrap_or("running"),
        "protocol": client.protocol,
        "ssl": process.listeners().any(|it| Some(it.port) == port && it.expires.is_some()),
        "host": host,
        "port": port,
        "channels": channel_count(connection),
        "connected_at": connection.connected_at.0,
        "client_properties": table_json(&client.properties),
    });
    if let Some(label) = label(connection) {
        json["user_provided_name"] = label.into();
    }
    if let Some(id) = client
        .properties
        .get("container_id")
        .and_then(Value::as_str)
    {
        json["container_id"] = id.into();
    }
    if let Some((stats, tuning)) = call.queues.connection_stats(connection.id) {
        json = merged(json, call.rates.json(&rates::BYTES, &[stats]));
        if let Some(tuning) = tuning {
            json["channel_max"] = tuning.channel_max.into();
            json["frame_max"] = tuning.frame_max.into();
            json["timeout"] = tuning.heartbeat.as_secs().into();
        }
    }
    merged(json, connection_details(connection))
}

pub(crate) fn connection_details(connection: &ConnectionView) -> Json {
    let name = &connection.client.name;
    let (host, port) = address(name.split_once(" -> ").map_or("", |(peer, _)| peer));
    // Never null, even for a shovel or a page, or rabbitmqadmin would refuse the whole list.
    json!({ "name": &**name, "peer_host": host.unwrap_or(""), "peer_port": port.unwrap_or(0) })
}

/// The parts of `host:port`. A connection in a page has none.
fn address(text: &str) -> (Option<&str>, Option<u16>) {
    let parts = text.rsplit_once(':');
    parts
        .and_then(|(host, port)| Some((host.trim_matches(['[', ']']), port.parse::<u16>().ok()?)))
        .unzip()
}

fn channel_list(call: &Call, connection: &ConnectionView) -> Vec<Json> {
    let sessions = call
        .queues
        .sessions(connection.id)
        .take(channel_count(connection) as usize);
    sessions
        .map(|session| channel_json(call, connection, &session))
        .collect()
}

fn channel_json(call: &Call, connection: &ConnectionView, session: &SessionView) -> Json {
    let client = connection.client;
    let number = session.id.number;
    let mut json = json!({
        "name": format!("{} ({number})", client.name),
        "number": number,
        "vhost": &*client.vhost,
        "user": &*client.user,
        "node": NODE,
        "state": "running",
        "consumer_count": session.consumers,
        "messages_unacknowledged": session.unacked,
        "messages_unconfirmed": session.unconfirmed,
        "global_prefetch_count": session.prefetch,
        "connection_details": connection_details(connection),
    });
    if let Some((stats, mode)) = call.queues.session_stats(session.id) {
        json["confirm"] = mode.confirms.into();
        json["transactional"] = mode.is_transactional.into();
        json["prefetch_count"] = mode.prefetch.into();
        if call.rates.are_wanted() {
            json["message_stats"] = call.rates.json(&rates::OF_CLIENTS, &[stats]);
        }
    }
    json
}

pub(crate) fn consumer_json(queues: &Queues, vhost: &str, consumer: &ConsumerView) -> Json {
    let number = consumer.session.number;
    let channel = queues
        .connection(consumer.session.connection)
        .map(|connection| {
            let details = json!({
                "name": format!("{} ({number})", connection.client.name),
                "number": number,
                "connection_name": &*connection.client.name,
                "user": &*connection.client.user,
                "node": NODE,
            });
            let mut json = merged(connection_details(&connection), details);
            if let Some(label) = label(&connection) {
                json["user_provided_name"] = label.into();
            }
            json
        });
    let is_single = queues
        .queue(vhost, consumer.queue)
        .is_some_and(|queue| queue.settings.single_active);
    json!({
        "consumer_tag": text_json(&consumer.spec.tag),
        "queue": json!({ "name": &**consumer.queue, "vhost": vhost }),
        "channel_details": channel,
        "ack_required": !consumer.spec.no_ack,
        "exclusive": consumer.spec.exclusive,
        "prefetch_count": consumer.spec.prefetch,
        "consumer_timeout": queues.consumer_timeout(vhost, consumer.queue).as_millis() as u64,
        "arguments": table_json(&consumer.spec.arguments),
        "active": consumer.is_active,
        "activity_status": match (is_single, consumer.is_active) {
            (false, _) => "up",
            (true, true) => "single_active",
            (true, false) => "waiting",
        },
    })
}
