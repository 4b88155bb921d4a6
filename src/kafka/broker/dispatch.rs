//! Passes each request to the part of the broker that serves it, according to the API table of
//! `tabmq_protocol`.
//!
//! A client's request takes these steps:
//!
//! 1. `serve` checks that clients may use its API. The request then waits while the broker's
//!    metadata is too old for it (`deferred`).
//! 2. `serve_client` applies the authorizer (`access`), injected faults and the limit on repeated
//!    names.
//! 3. `serve_by_controller` takes a request that needs the active controller, and forwards it if
//!    necessary. Any other request may be deferred once more.
//! 4. `serve_here` calls the part that serves it.

use bytes::Bytes;

use tabmq_base::event::ClusterEvent;
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::{LogId, Offset, PartitionIndex, TopicId, TopicName};
use tabmq_controller::{ANONYMOUS, GROUP_VERSION, SHARE_VERSION};
use tabmq_coordinator::ClientInfo;
use tabmq_effects::{Call, Reply, ReplyToken, Turn};
use tabmq_protocol::acl::{Operation, ResourceType};
use tabmq_protocol::messages::delete_topics_request::DeleteTopicState;
use tabmq_protocol::messages::{
    ApiVersionsRequest, EnvelopeRequest, FetchRequest, InitProducerIdRequest,
};
use tabmq_protocol::{
    Caller, ErrorCode, GroupRequest, Part, PartRequest, Refuse, Request, RequestFrame, Serve,
    StrBytes, caller_of, decode_request,
};
use tabmq_replica::ReadRights;

use super::connections::Conn;
use super::quotas::fetch_bytes_max;
use super::{Broker, Origin, RequestContext, api_versions, forward, repeats};

/// UpdateFeatures' `UpgradeType`.
const SAFE_DOWNGRADE: i8 = 2;

impl Broker {
    /// Serves a request that came in on the connection `from`.
    pub(super) fn serve(
        &mut self,
        now: Instant,
        token: ReplyToken,
        from: Conn,
        request: RequestFrame,
    ) {
        let RequestFrame {
            key,
            version,
            client_id,
            body,
            ..
        } = request;
        let client = match from {
            Conn::Peer { .. } => None,
            Conn::Client(_) if caller_of(key) == Caller::Peer => return self.refuse_caller(token),
            Conn::Client(connection) => Some(ClientInfo {
                client_id: client_id.map(|id| id.to_string()).unwrap_or_default(),
                host: self.connections.host(from).to_owned(),
                connection: Some(connection),
            }),
        };

        if let Some(client) = &client {
            self.access.begin(token, key, &self.connections, from);
            self.quotas.serves(&self.image, || {
                (self.connections.user(from), client.client_id.clone())
            });
        }

        self.serve_after_replay(
            from,
            RequestContext {
                now,
                token,
                version,
                client,
            },
            body,
        );
    }

    /// Goes on with a request for which this broker's metadata is new enough.
    pub(super) fn serve_replayed(&mut self, from: Conn, context: RequestContext, body: Request) {
        match from {
            Conn::Client(_) => self.serve_client(from, context, body),
            Conn::Peer { .. } => self.serve_peer(context.now, context.token, context.version, body),
        }
    }

    /// Refuses a request that only clients, or only brokers, may send.
    fn refuse_caller(&mut self, token: ReplyToken) {
        self.fx
            .replies
            .push_back((token, Reply::Close(ErrorCode::InvalidRequest)));
    }

    /// The connection on which a request came in.
    pub(super) fn conn_of(&self, token: ReplyToken) -> Option<Conn> {
        match self.origins.get(&token) {
            Some(Origin::Conn(slot)) => Some(slot.conn),
            _ => None,
        }
    }

    /// The user on whose behalf a request is served.
    pub(super) fn user_of(&self, token: ReplyToken) -> StrBytes {
        match self.origins.get(&token) {
            Some(Origin::Conn(slot)) => self.connections.user(slot.conn),
            Some(Origin::Envelope { user, .. } | Origin::Creating { user, .. }) => user.clone(),
            _ => ANONYMOUS.into(),
        }
    }

    /// Serves a request of a broker, which may be this one.
    pub(super) fn serve_peer(
        &mut self,
        now: Instant,
        token: ReplyToken,
        version: i16,
        body: Request,
    ) {
        if caller_of(body.key()) == Caller::Client {
            return self.refuse_caller(token);
        }
        if let Request::OffsetForLeaderEpoch(request) = &body {
            return self.fx.reply(token, self.replicas.log_ends(request));
        }
        self.serve_here(
            RequestContext {
                now,
                token,
                version,
                client: None,
            },
            body,
        );
    }

    /// Serves a client's request, unless it is refused or an injected fault answers it.
    fn serve_client(&mut self, conn: Conn, context: RequestContext, mut body: Request) {
        if let Some(reply) = self.authorize(&context, &mut body) {
            return self.fx.replies.push_back((context.token, reply));
        }

        if let (Some(senders), Some(client), Request::Produce(request)) =
            (&mut self.senders, &context.client, &body)
        {
            senders.request(&self.image, context.token, &client.client_id, request);
        }

        let reply = self
            .fault_for(&context, &mut body)
            .or_else(|| self.refuse_without_authorizer(conn, &context, &body));
        if let Some(reply) = reply {
            return self.fx.replies.push_back((context.token, reply));
        }

        if let Err(message) = repeats::check(&body) {
            return self.fx.reply(
                context.token,
                body.refuse(context.version, ErrorCode::InvalidRequest, &message),
            );
        }

        if let Some(client) = &context.client {
            self.adapt_to_test_profile(conn, &context, &mut body);
            // `waitFor` must not take a fetch of a deleted topic for one of the new topic.
            if !self.is_fetch_of_lost_topics(conn) {
                self.note_request(context.now, context.token, &client.client_id, &body);
            }
        }

        match is_for_controller(&body) {
            true => self.serve_by_controller(context, body),
            false => self.serve_when_ready(conn, context, body),
        }
    }

    /// Passes a request to the part of this broker that serves it.
    pub(super) fn serve_here(&mut self, context: RequestContext, body: Request) {
        let &RequestContext {
            now,
            token,
            version,
            ..
        } = &context;

        match body.for_part() {
            PartRequest::Broker(request) => request.serve_by(self, context),
            PartRequest::Replicas(request) => {
                request.serve_by(
                    &mut self.replicas,
                    Call {
                        turn: Turn {
                            now,
                            fx: &mut self.fx,
                        },
                        token,
                        version,
                    },
                );
            }
            // The states of share groups are deleted before the groups.
            PartRequest::Groups(GroupRequest::DeleteGroups(request)) => {
                Serve::serve(self, request, context)
            }
            PartRequest::Groups(request) => self.serve_group(context, request),
            PartRequest::Transactions(request) => request.serve_by(
                &mut self.coordinators.transactions,
                Call {
                    turn: Turn {
                        now,
                        fx: &mut self.fx,
                    },
                    token,
                    version,
                },
            ),
            PartRequest::Shares(request) => {
                let call = Call {
                    turn: Turn {
                        now,
                        fx: &mut self.fx,
                    },
                    token,
                    version,
                };
                // Another broker may know of a partition before this one does.
                let exists = |log: LogId| {
                    context.client.is_none()
                        || self.image.partition(log.topic_id, log.partition).is_some()
                };
                self.coordinators.shares.handle(request, call, &exists);
            }
            PartRequest::Controller(request) => self.serve_when_active(context, request),
            PartRequest::Quorum(request) => {
                self.quorum.handle_request(
                    request,
                    Call {
                        turn: Turn {
                            now,
                            fx: &mut self.fx,
                        },
                        token,
                        version,
                    },
                );
            }
        }
    }

    /// Passes a request to the group coordinator, unless the cluster has turned its kind of group
    /// off.
    fn serve_group(&mut self, context: RequestContext, mut request: GroupRequest) {
        let RequestContext {
            now,
            token,
            version,
            client,
        } = context;

        let feature = match request {
            GroupRequest::ConsumerGroupHeartbeat(_) | GroupRequest::ConsumerGroupDescribe(_) => {
                Some(GROUP_VERSION)
            }
            GroupRequest::ShareGroupHeartbeat(_) | GroupRequest::ShareGroupDescribe(_) => {
                Some(SHARE_VERSION)
            }
            _ => None,
        };
        if feature.is_some_and(|feature| self.caught_up && self.image.feature(feature) == 0) {
            return self.fx.reply(
                token,
                request.refuse(version, ErrorCode::UnsupportedVersion, ""),
            );
        }

        if let GroupRequest::OffsetCommit(commit) = &mut request
            && self
                .conn_of(token)
                .is_some_and(|conn| self.connections.is_own_client(conn))
        {
            self.coordinators.groups.drop_late_offers(commit);
        }

        let turn = &mut Turn {
            now,
            fx: &mut self.fx,
        };
        let rights = self.access.rights(&self.image, token);
        let may_describe =
            |topic: &str| rights.allows(Operation::Describe, ResourceType::Topic, topic);
        self.coordinators.groups.handle(
            turn,
            token,
            version,
            client.unwrap_or_default(),
            self.access.has_rules().then_some(&may_describe),
            request,
        );
    }

    /// Emits an event with the offsets at which a client reads partitions that this broker leads.
    fn report_fetch_positions(&mut self, token: ReplyToken, client_id: &str, fetch: &FetchRequest) {
        let rights = self.access.rights(&self.image, token);
        for fetch_topic in &fetch.topics {
            let found = match fetch_topic.topic.is_empty() {
                true => self.image.topic(TopicId(fetch_topic.topic_id)),
                false => self
                    .image
                    .topic_named(&TopicName::from(fetch_topic.topic.as_str()))
                    .map(|(_, topic)| topic),
            };
            let Some(topic) = found
                .filter(|it| rights.allows(Operation::Read, ResourceType::Topic, it.name.as_str()))
            else {
                continue;
            };

            for fetch_partition in &fetch_topic.partitions {
                let partition = PartitionIndex(fetch_partition.partition);
                let leader = topic
                    .partitions
                    .get(&partition)
                    .and_then(|state| state.leader);
                if leader == Some(self.config.node_id) {
                    self.fx.event(ClusterEvent::ConsumerFetched {
                        client_id: client_id.to_owned(),
                        topic: topic.name.clone(),
                        partition,
                        offset: Offset(fetch_partition.fetch_offset),
                    });
                }
            }
        }
    }

    /// Serves a client's request that needs the active controller. If that is another broker, the
    /// request is forwarded.
    pub(super) fn serve_by_controller(&mut self, context: RequestContext, body: Request) {
        // The controller forwards a change of credentials or ACLs to itself, so that the change is
        // sent again if it loses its leadership.
        if self.control.is_active()
            && !matches!(
                body,
                Request::AlterUserScramCredentials(_)
                    | Request::CreateAcls(_)
                    | Request::DeleteAcls(_)
            )
        {
            return self.serve_here(context, to_newest_version(body));
        }

        let timeout = body
            .timeout_ms()
            .and_then(|ms| u64::try_from(ms).ok())
            .map(Duration::from_millis);
        let timeout_max = self.config.request_timeout();
        let deadline = context.now + timeout.unwrap_or(timeout_max).min(timeout_max);

        let user = self.user_of(context.token);
        self.forwarder.accept(context, user, body, deadline);
    }

    /// Serves a request that another broker has forwarded to this controller (KIP-590).
    fn open_envelope(&mut self, now: Instant, outer: ReplyToken, envelope: &EnvelopeRequest) {
        let version = 0;
        let Ok(inner) = decode_request(Bytes::from(envelope.request_data.to_vec())) else {
            return self.fx.reply(
                outer,
                envelope.refuse(version, ErrorCode::InvalidRequest, ""),
            );
        };
        if !is_for_controller(&inner.body) {
            return self.fx.reply(
                outer,
                envelope.refuse(version, ErrorCode::InvalidRequest, ""),
            );
        }
        if !self.control.is_active() {
            return self.fx.reply(
                outer,
                envelope.refuse(version, ErrorCode::NotController, ""),
            );
        }

        let user = forward::user_of(envelope);
        let origin = Origin::Envelope {
            outer,
            version: inner.version,
            correlation_id: inner.correlation_id,
            user,
        };
        let token = self.token(origin);
        let client = inner.client_id.map(|id| ClientInfo {
            client_id: id.to_string(),
            host: String::new(),
            connection: None,
        });
        self.serve_here(
            RequestContext {
                now,
                token,
                version: inner.version,
                client,
            },
            to_newest_version(inner.body),
        );
    }
}

/// Moves the fields of older versions to where the newest version has them.
fn to_newest_version(body: Request) -> Request {
    match body {
        Request::DeleteTopics(mut delete) => {
            let named = std::mem::take(&mut delete.topic_names);
            let states = named
                .into_iter()
                .map(|name| DeleteTopicState::default().with_name(Some(name)));
            delete.topics.extend(states);
            delete.into()
        }
        Request::UpdateFeatures(mut update) => {
            for feature in &mut update.feature_updates {
                if std::mem::take(&mut feature.allow_downgrade) {
                    feature.upgrade_type = SAFE_DOWNGRADE;
                }
            }
            update.into()
        }
        other => other,
    }
}

/// True for a client's requests that only the active controller can serve.
fn is_for_controller(request: &Request) -> bool {
    caller_of(request.key()) == Caller::Client
        && matches!(request.part(), Part::Controller | Part::Quorum)
}

impl Serve<ApiVersionsRequest, RequestContext, ()> for Broker {
    fn serve(&mut self, request: ApiVersionsRequest, context: RequestContext) {
        if let Some(conn) = self.conn_of(context.token) {
            self.connections
                .set_software(conn, &request.client_software_name);
        }
        let response = api_versions::answer(
            &request,
            context.version,
            &self.config,
            &self.image,
            self.replayed,
        );
        self.fx.reply(context.token, response);
    }
}

impl Serve<FetchRequest, RequestContext, ()> for Broker {
    fn serve(&mut self, mut request: FetchRequest, context: RequestContext) {
        let RequestContext {
            now,
            token,
            version,
            client,
        } = context;

        let is_for_metadata = request
            .topics
            .iter()
            .any(|topic| topic.topic_id == TopicId::METADATA.0);
        if client.is_none() && is_for_metadata {
            let turn = &mut Turn {
                now,
                fx: &mut self.fx,
            };
            return self.quorum.handle_fetch(turn, token, &request);
        }

        if let Some(client) = &client {
            self.report_fetch_positions(token, &client.client_id, &request);
            if !self.image.quotas().is_empty() {
                let bytes_max =
                    fetch_bytes_max(&self.image, &self.user_of(token), &client.client_id);
                request.max_bytes = request.max_bytes.min(bytes_max);
            }
        }

        let call = Call {
            turn: Turn {
                now,
                fx: &mut self.fx,
            },
            token,
            version,
        };
        let rights = self.access.rights(&self.image, token);
        let as_replica = request.replica_id.0.max(request.replica_state.replica_id.0) >= 0;
        let check = |name: &str, id| rights.check_fetch(name, id, as_replica);
        let read_rights = rights.stamp().map(|stamp| ReadRights {
            stamp,
            check: &check,
        });
        self.replicas
            .fetch(call, request, client.is_some(), read_rights);
    }
}

impl Serve<InitProducerIdRequest, RequestContext, ()> for Broker {
    fn serve(&mut self, request: InitProducerIdRequest, context: RequestContext) {
        // A producer names both its id and its epoch, or neither (KIP-360).
        if (request.producer_id.0 == -1) != (request.producer_epoch == -1) {
            return self.fx.reply(
                context.token,
                request.refuse(context.version, ErrorCode::InvalidRequest, ""),
            );
        }

        let host = self.bound_host(context.token);
        let turn = Turn {
            now: context.now,
            fx: &mut self.fx,
        };
        if request.transactional_id.is_some() {
            let call = Call {
                turn,
                token: context.token,
                version: context.version,
            };
            return self
                .coordinators
                .transactions
                .init_producer(request, call, host);
        }
        self.producer_ids.init(turn, &self.config, context.token);
    }
}

impl Serve<EnvelopeRequest, RequestContext, ()> for Broker {
    fn serve(&mut self, request: EnvelopeRequest, context: RequestContext) {
        self.open_envelope(context.now, context.token, &request);
    }
}
