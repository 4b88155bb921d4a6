//! What only the process with the management port knows. The port adds it to each request, as JSON
//! in the parameter `tabmq_host`, so it is current, and reaches the server through any tunnel and
//! after any restart. A call of `queues.api` has none.

use serde_json::Value as Json;

use crate::request::url::Url;

/// What the process with the management port says about itself.
pub(crate) struct Host(Json);

/// An open port.
pub(crate) struct Listener<'a> {
    /// RabbitMQ's name, such as `amqp/ssl`.
    pub protocol: &'a str,
    pub address: &'a str,
    pub port: u16,
    /// With TLS, when its certificate expires, in ms since the Unix epoch.
    pub expires: Option<u64>,
}

impl Host {
    pub(crate) fn of(url: &Url) -> Self {
        Self(
            url.get("tabmq_host")
                .and_then(|text| serde_json::from_str(text).ok())
                .unwrap_or_default(),
        )
    }

    /// True if the request has come through a port.
    pub(crate) fn is_known(&self) -> bool {
        self.0.is_object()
    }

    pub(crate) fn listeners(&self) -> impl Iterator<Item = Listener<'_>> {
        self.0["listeners"]
            .as_array()
            .into_iter()
            .flatten()
            .filter_map(|it| {
                Some(Listener {
                    protocol: it["protocol"].as_str()?,
                    address: it["host"].as_str()?,
                    port: it["port"].as_u64()?.try_into().ok()?,
                    expires: it["expires"].as_u64(),
                })
            })
    }

    pub(crate) fn amqp_ports(&self) -> Vec<u16> {
        self.listeners()
            .filter(|it| it.protocol.starts_with("amqp"))
            .map(|it| it.port)
            .collect()
    }

    /// The fields of `/api/nodes` that describe the process.
    pub(crate) fn node(&self) -> Json {
        self.0["node"].clone()
    }
}
