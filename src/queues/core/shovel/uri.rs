//! The AMQP URI of a shovel's source or destination.

use std::net::{Ipv4Addr, Ipv6Addr};

use crate::Name;

/// The ports that mean this server on a loopback address, whichever ports it listens on.
const STANDARD_PORTS: [u16; 2] = [5672, 5671];

/// The parts of an AMQP URI.
#[derive(Clone)]
pub(crate) struct Uri {
    /// The URI for display, without the login and the query, which may have secrets.
    pub shown: String,
    pub vhost: Name,
    /// `None` if the shovel connects without a login, so that no permissions are checked.
    pub user: Option<Name>,
    /// Only a URI without a host may name a user without a password.
    pub password: Option<Vec<u8>>,
    host: String,
    port: Option<u16>,
}

impl std::fmt::Debug for Uri {
    fn fmt(&self, to: &mut std::fmt::Formatter) -> std::fmt::Result {
        to.write_str(&self.shown)
    }
}

impl Uri {
    /// Parses a URI. The error never quotes it, because it may have a password.
    pub(crate) fn parse(text: &str) -> Result<Self, &'static str> {
        let (scheme, rest) = text
            .split_once("://")
            .ok_or("it must begin with amqp:// or amqps://")?;
        if !["amqp", "amqps"]
            .iter()
            .any(|known| scheme.eq_ignore_ascii_case(known))
        {
            return Err("it must begin with amqp:// or amqps://");
        }

        // Refuse these characters in a login, or a part of the password could be shown as the host.
        if rest
            .rsplit_once('@')
            .is_some_and(|(login, _)| login.contains(['/', '?']))
        {
            return Err("a '/' or '?' in the login, and an '@' after it, must be percent-encoded");
        }

        let (login, rest) = rest
            .rsplit_once('@')
            .map_or((None, rest), |(login, rest)| (Some(login), rest));
        let rest = rest.split_once('?').map_or(rest, |(before, _)| before);
        let (address, vhost) = rest.split_once('/').unwrap_or((rest, "%2f"));
        if vhost.contains('/') {
            return Err("a '/' in the virtual host must be written as %2f");
        }
        let (host, port) = match address.rsplit_once(':').filter(|_| !address.ends_with(']')) {
            Some(("", _)) => return Err("a port needs a host"),
            Some((host, port)) => (host, Some(port.parse().or(Err("the port is not valid"))?)),
            None => (address, None),
        };

        let (user, password) = match login.map(|login| login.split_once(':').ok_or(login)) {
            Some(Ok((user, password))) => (Some(user), Some(password)),
            Some(Err(user)) => (Some(user), None),
            None => (None, None),
        };
        let default = (!host.is_empty()).then_some("guest");
        Ok(Self {
            shown: format!("{scheme}://{rest}"),
            vhost: name(vhost)?,
            user: user.or(default).map(name).transpose()?,
            password: password.or(default).map(unescape).transpose()?,
            host: host.to_ascii_lowercase(),
            port,
        })
    }

    /// True without a host, and for a loopback address with a standard port or one of these.
    pub(crate) fn is_local(&self, ports: &[u16]) -> bool {
        let is_loopback = matches!(&*self.host, "" | "localhost")
            || self
                .host
                .parse()
                .is_ok_and(|address: Ipv4Addr| address.is_loopback())
            || self
                .host
                .trim_matches(['[', ']'])
                .parse()
                .is_ok_and(|address: Ipv6Addr| address.is_loopback());
        is_loopback
            && self
                .port
                .is_none_or(|port| STANDARD_PORTS.contains(&port) || ports.contains(&port))
    }

    /// True if it has no secret, so that the rights of the shovel's author apply. guest/guest
    /// counts as no secret, because a port may have disabled that login.
    pub(crate) fn is_anonymous(&self) -> bool {
        self.password
            .as_ref()
            .is_none_or(|password| password == b"guest" && self.user.as_deref() == Some("guest"))
    }
}

fn name(text: &str) -> Result<Name, &'static str> {
    String::from_utf8(unescape(text)?)
        .map(Name::from)
        .or(Err("a name is not UTF-8"))
}

fn unescape(text: &str) -> Result<Vec<u8>, &'static str> {
    let mut parts = text.split('%');
    let mut bytes = Vec::from(parts.next().unwrap_or(""));
    for part in parts {
        let digits = part.get(..2).filter(|digits| !digits.starts_with('+'));
        let byte = digits.and_then(|digits| u8::from_str_radix(digits, 16).ok());
        bytes.push(byte.ok_or("a '%' must be followed by two hexadecimal digits")?);
        bytes.extend_from_slice(&part.as_bytes()[2..]);
    }
    Ok(bytes)
}
