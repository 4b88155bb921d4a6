//! Decides what the clients that come through a port may do. Brokers, and the clients in the
//! cluster's process, are trusted.
//!
//! The API table says which rights each API needs. `requests` checks them before a request is
//! served or forwarded, and `responses` removes what a response would reveal beyond them. Fetch,
//! Metadata and DescribeTopicPartitions find their topics only while they are served, so their
//! handlers ask `Rights` themselves.

mod denials;
mod grants;
mod policy;
mod requests;
mod responses;
mod rights;

use tabmq_base::config::BrokerConfig;
use tabmq_base::event::ClusterEvent;
use tabmq_base::sorted::SortedMap;
use tabmq_base::time::Instant;
use tabmq_controller::MetadataImage;
use tabmq_effects::{Reply, ReplyToken};
use tabmq_protocol::acl::{Operation, ResourceType};
use tabmq_protocol::{ApiKey, ErrorCode, Request};

use super::connections::{Conn, Connections};
use super::items::{self, Failure};
use super::{Broker, RequestContext};
use policy::{Policy, identity};
use rights::{Caller, Rights};

/// A broker's rules, and the requests that they currently apply to.
#[derive(Clone)]
pub(super) struct Access {
    policy: Policy,
    served: SortedMap<ReplyToken, CheckedRequest>,
}

/// A request that has no reply yet.
#[derive(Clone)]
struct CheckedRequest {
    caller: Caller,
    /// The items that were taken out of it.
    failures: Vec<Failure>,
}

impl Access {
    pub(super) fn new(config: &BrokerConfig) -> Self {
        Self {
            policy: Policy::new(config),
            served: SortedMap::new(),
        }
    }

    pub(super) fn has_authorizer(&self) -> bool {
        self.policy.has_authorizer
    }

    /// False if everyone may do everything.
    pub(super) fn has_rules(&self) -> bool {
        self.policy.has_authorizer || self.policy.hidden_streams.is_some()
    }

    /// Notes who has sent a request. Its connection may be gone before it is served.
    pub(super) fn begin(
        &mut self,
        token: ReplyToken,
        api: ApiKey,
        connections: &Connections,
        conn: Conn,
    ) {
        if let Conn::Client(connection) = conn
            && self.has_rules()
            && connections.is_external(conn)
        {
            let address = connections.host(conn).trim_start_matches('/');
            let identity = identity(&connections.user(conn), address);
            let caller = Caller {
                needs_acls: self.policy.needs_acls(&identity),
                holder: self.policy.grants.get_mut().holder(&identity),
                identity,
                connection,
                api,
            };
            let failures = Vec::new();
            self.served
                .insert(token, CheckedRequest { caller, failures });
        }
    }

    /// What the sender of a request may do.
    pub(super) fn rights<'a>(&'a self, image: &'a MetadataImage, token: ReplyToken) -> Rights<'a> {
        let caller = self.served.get(&token).map(|request| &request.caller);
        Rights::new(&self.policy, image, caller)
    }

    /// The items of a request that were refused.
    pub(super) fn failures(&self, token: ReplyToken) -> &[Failure] {
        self.served.get(&token).map_or(&[], |it| &it.failures)
    }

    /// Removes from a reply what its receiver must not see, and adds the refused items.
    pub(super) fn finish(&mut self, image: &MetadataImage, token: ReplyToken, reply: &mut Reply) {
        let Some(CheckedRequest { caller, failures }) = self.served.remove(&token) else {
            return;
        };
        if let Reply::Response(response) = reply {
            responses::restrict(&Rights::new(&self.policy, image, Some(&caller)), response);
        }
        items::put_back(reply, &failures);
    }

    /// The event of the next refusal to report.
    pub(super) fn pop_denial(&mut self) -> Option<ClusterEvent> {
        self.policy.denials.get_mut().pop()
    }

    /// Lets each refusal be reported again.
    pub(super) fn forget_denials(&mut self) {
        self.policy.denials.get_mut().forget();
    }
}

impl Broker {
    /// Ends the trust in a client, and checks it as this user until it logs in as another. Call it
    /// right after `Input::Opened`.
    pub fn set_user(&mut self, conn: Conn, user: String) {
        self.connections.logged_in(conn, user);
    }

    /// Hides the queue server's topics from all clients that are checked, even super users: the
    /// journal, the topics that begin with `amq.stream.`, and those of `streams`.
    pub fn hide_queue_topics(&mut self, streams: Vec<String>) {
        self.access.policy.hidden_streams = Some(streams.into_iter().collect());
        self.rights_changed();
    }

    /// Asks the authorizer about a user who comes through a port of the host. `None` while the
    /// broker does not know the current ACLs.
    pub fn is_allowed(
        &mut self,
        now: Instant,
        user: &str,
        address: &str,
        (operation, resource_type): (Operation, ResourceType),
        name: &str,
    ) -> Option<bool> {
        let who = identity(user, address);
        let policy = &self.access.policy;
        if policy.needs_acls(&who) && !self.has_current_metadata() {
            return None;
        }

        let action = (operation, resource_type, name);
        let is_allowed = policy.allows(self.image.acls(), &who, action);
        if !is_allowed {
            policy.report(&who, action, "");
            self.settle(now);
        }
        Some(is_allowed)
    }

    pub(super) fn rights_changed(&mut self) {
        self.access.policy.generation += 1;
        self.access.policy.grants.get_mut().forget();
        self.access.forget_denials();
        self.coordinators.groups.rights_changed();
    }

    /// True if a request can't be checked yet, because the image may lack changes of the ACLs.
    pub(super) fn lacks_acls_for(&self, token: ReplyToken) -> bool {
        self.access.served.get(&token).is_some_and(|request| {
            let Caller {
                needs_acls, api, ..
            } = request.caller;
            needs_acls && !self.has_current_metadata() && !api.needs().each.is_empty()
        })
    }

    /// The reply for a request that is refused as a whole. Otherwise `body` loses the items that
    /// are refused.
    pub(super) fn authorize(
        &mut self,
        context: &RequestContext,
        body: &mut Request,
    ) -> Option<Reply> {
        let rights = self.access.rights(&self.image, context.token);
        if !rights.is_limited() {
            return None;
        }
        // A client would give up after a refusal, but connects again.
        if self.lacks_acls_for(context.token) {
            return Some(Reply::Close(ErrorCode::BrokerNotAvailable));
        }

        if let Request::ShareFetch(fetch) = body {
            items::name_all(fetch, self.shares.session_partitions(fetch));
        }
        let (failures, refusal) = requests::check(&rights, context.version, body);
        if refusal.is_some() && failures.is_empty() {
            // The refusal only repeats the request, so `finish` must not shorten it.
            self.access.served.remove(&context.token);
        } else if let Some(request) = self.access.served.get_mut(&context.token) {
            request.failures = failures;
        }
        refusal.map(|error| {
            let message = requests::message_of(error).unwrap_or_default();
            items::refusal(body, context.version, error, message)
        })
    }
}
