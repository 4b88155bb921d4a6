//! One request, as its handler sees it.

use serde_json::Value as Json;
use tabmq_base::sorted::SortedMap;
use tabmq_queues::{Client, ConnectionId, Error, Name, Queues, SessionId};

use crate::request::host::Host;
use crate::request::login::{Caller, allowed};
use crate::request::rates::Rates;
use crate::request::response::{Reply, bad_request, missing, not_found};
use crate::request::url::Url;

/// The largest body of a request, in bytes.
const BODY_BYTES_MAX: usize = 10_000_000;
const NO_ACCESS: &str = "User not authorised to access virtual host";

/// The context of a request's handler: the caller, the URL, the body and the queues.
pub(crate) struct Call<'a> {
    pub queues: &'a mut Queues,
    /// The request's session, which is usable after `open`.
    pub session: SessionId,
    pub caller: Caller,
    pub url: &'a Url,
    pub body: &'a str,
    pub rates: Rates,
    /// Why publishers are blocked.
    pub blocked: Option<&'static str>,
    /// The states of the connections that are not `running`.
    pub connection_states: &'a SortedMap<ConnectionId, &'static str>,
}

impl Call<'_> {
    /// The body as it is, without a byte order mark.
    pub(crate) fn text(&self) -> Reply<&str> {
        if self.body.len() > BODY_BYTES_MAX {
            return Err(bad_request("Exceeded HTTP request body size limit"));
        }
        Ok(self.body.trim_start_matches('\u{feff}'))
    }

    /// The body: an object, or `null` for none.
    pub(crate) fn json(&self) -> Reply<Json> {
        let text = self.text()?;
        match serde_json::from_str(if matches!(text, "" | "undefined") {
            "null"
        } else {
            text
        }) {
            Ok(json @ (Json::Object(_) | Json::Null)) => Ok(json),
            Ok(Json::String(_)) => Err(bad_request(
                "invalid payload: the request body JSON-decoded to a string. Is the input doubly-JSON-encoded?",
            )),
            _ => Err(bad_request("not_json")),
        }
    }

    pub(crate) fn host(&self) -> Host {
        Host::of(self.url)
    }

    pub(crate) fn administrator(&self) -> Reply<()> {
        allowed(self.caller.is_administrator(), "Not administrator user")
    }

    pub(crate) fn monitor(&self) -> Reply<()> {
        allowed(self.caller.is_monitor(), "Not monitor user")
    }

    pub(crate) fn policymaker(&self, vhost: &str) -> Reply<()> {
        let may = self.caller.is_policymaker() && self.caller.has_access(vhost, self.queues);
        allowed(
            may || self.caller.is_administrator(),
            "User not authorised to access object",
        )
    }

    pub(crate) fn global_policymaker(&self) -> Reply<()> {
        allowed(
            self.caller.is_policymaker(),
            "User not authorised to access object",
        )
    }

    /// Refuses a virtual host that is missing or not the caller's, for a request that looks
    /// something up in it.
    pub(crate) fn see(&self, vhost: &str) -> Reply<()> {
        self.queues.vhost(vhost).ok_or_else(not_found)?;
        allowed(
            self.caller.is_administrator() || self.caller.has_access(vhost, self.queues),
            NO_ACCESS,
        )
    }

    /// The virtual hosts whose names and totals the caller may know.
    pub(crate) fn visible_vhosts(&self) -> Vec<Name> {
        let names = self.queues.vhosts().map(|(name, _)| name.clone());
        names
            .filter(|name| self.caller.is_monitor() || self.see(name).is_ok())
            .collect()
    }

    /// The virtual hosts that a list covers: the one in the path, or else all that the caller may
    /// see.
    pub(crate) fn vhosts(&self, vhost: Option<&str>) -> Reply<Vec<Name>> {
        match vhost {
            Some(vhost) => self.see(vhost).map(|()| vec![vhost.into()]),
            None => Ok(self
                .queues
                .vhosts()
                .map(|(name, _)| name.clone())
                .filter(|it| self.see(it).is_ok())
                .collect()),
        }
    }

    /// Opens the session in a virtual host. The caller's permissions apply to it.
    pub(crate) fn open(&mut self, vhost: &str) -> Reply<()> {
        self.queues
            .vhost(vhost)
            .ok_or_else(|| missing("vhost_not_found"))?;
        self.see(vhost)?;
        Ok(open_session(
            self.queues,
            self.session,
            vhost,
            self.caller.user.clone(),
        )?)
    }
}

/// Connects anew, and opens the session. Without a user no permissions apply.
pub(crate) fn open_session(
    queues: &mut Queues,
    session: SessionId,
    vhost: &str,
    user: Option<Name>,
) -> Result<(), Error> {
    let client = Client {
        vhost: vhost.into(),
        is_checked: user.is_some(),
        user: user.unwrap_or_default(),
        name: "management API".into(),
        ..Client::default()
    };
    queues.disconnect(session.connection);
    queues.connect(session.connection, client)?;
    queues.open_session(session);
    Ok(())
}
