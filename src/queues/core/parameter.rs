//! Runtime parameters: named values of a virtual host, or of the whole server.

use crate::{Name, Value};

/// The component whose parameters are shovels.
pub(crate) const SHOVEL: &str = "shovel";

/// The virtual host, the component and the name. The first two are empty for a global parameter.
pub(crate) type ParameterKey = [Name; 3];

/// Who sets a parameter.
#[derive(Debug, Clone, Copy, Default)]
pub struct Author<'a> {
    /// `None` for a caller to whom no permissions apply.
    pub user: Option<&'a str>,
    /// The server's AMQP ports. A shovel's URI names this server if it has a loopback address, and
    /// one of these ports, 5672 or 5671.
    pub amqp_ports: &'a [u16],
}

/// The value of a runtime parameter, and who has set it.
#[derive(Debug, Clone)]
pub(crate) struct Parameter {
    pub value: Value,
    pub author: Option<Name>,
    /// The queue through which a shovel reads its source exchange.
    pub queue: Option<Name>,
}
