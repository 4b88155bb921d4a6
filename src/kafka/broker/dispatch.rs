//! Passes each request to the part that serves it according to the API tables.

use bytes::Bytes;

use tabmq_base::event::ClusterEvent;
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::{LogId, Offset, PartitionIndex, TopicId, TopicName};
use tabmq_controller::{ANONYMOUS, GROUP_VERSION, SHARE_VERSION};
use tabmq_coordinator::transaction::ProducerHosts;
use tabmq_coordinator::{ClientInfo, drop_late_offers};
use tabmq_effects::{Call, Reply, ReplyToken, Turn};
use tabmq_protocol::any::AnyFrame;
use tabmq_protocol::any::AnyRequest::{self, Added, Frozen};
use tabmq_protocol::messages::delete_topics_request::DeleteTopicState;
use tabmq_protocol::messages::{
    ApiVersionsRequest, EnvelopeRequest, FetchRequest, InitProducerIdRequest,
};
use tabmq_protocol::{
    Caller, ErrorCode, GroupRequest, Part, PartRequest, Refuse, Request, Serve, StrBytes, added,
    caller_of,
};

use super::connections::Conn;
use super::quotas::fetch_bytes_max;
use super::{Asked, Broker, Origin, api_versions, forward, repeats};

/// UpdateFeatures' `UpgradeType`.
const SAFE_DOWNGRADE: i8 = 2;

impl Broker {
    /// Serves a request that came in on the connection `from`.
    pub(super) fn serve(&mut self, now: Instant, token: ReplyToken, from: Conn, request: AnyFrame) {
        let AnyFrame {
            api,
            version,
            client_id,
            body,
            ..
        } = request;
        let client = match from {
            Conn::Peer { .. } => None,
            Conn::Client(_) if api.caller == Caller::Peer => return self.refuse_caller(token),
            Conn::Client(_) => Some(ClientInfo {
                client_id: client_id.map(|id| id.to_string()).unwrap_or_default(),
                host: self.connections.host(from).to_owned(),
            }),
        };
        if let Some(client) = &client {
            self.quotas.serves(&self.image, || {
                (self.connections.user(from), client.client_id.clone())
            });
        }
        self.serve_after_replay(
            from,
            Asked {
                now,
                token,
                version,
                client,
            },
            body,
        );
    }

    /// Goes on with a request for which this broker's metadata is new enough.
    pub(super) fn serve_replayed(&mut self, from: Conn, asked: Asked, body: AnyRequest) {
        match (from, body) {
            (Conn::Client(_), body) => self.serve_client(from, asked, body),
            (Conn::Peer { .. }, Frozen(body)) => {
                self.serve_peer(asked.now, asked.token, asked.version, body)
            }
            (Conn::Peer { .. }, Added(_)) => self.refuse_caller(asked.token),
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
            Some(Origin::Conn(place)) => Some(place.conn),
            _ => None,
        }
    }

    /// The user on whose behalf a request is served.
    pub(super) fn user_of(&self, token: ReplyToken) -> StrBytes {
        match self.origins.get(&token) {
            Some(Origin::Conn(place)) => self.connections.user(place.conn),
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
        if let Request::OffsetForLeaderEpoch(question) = &body {
            return self.fx.reply(token, self.replicas.log_ends(question));
        }
        self.serve_here(
            Asked {
                now,
                token,
                version,
                client: None,
            },
            Frozen(body),
        );
    }

    fn serve_client(&mut self, conn: Conn, asked: Asked, mut body: AnyRequest) {
        if let (Some(senders), Some(client), Frozen(Request::Produce(request))) =
            (&mut self.senders, &asked.client, &body)
        {
            senders.request(&self.image, asked.token, &client.client_id, request);
        }

        let reply = match &mut body {
            Frozen(body) => self
                .refuse_hidden(&asked, body)
                .or_else(|| self.fault_for(&asked, body)),
            Added(body) => self.faults.for_added(&asked, body),
        };
        if let Some(reply) = reply {
            return self.fx.replies.push_back((asked.token, reply));
        }
        if let Frozen(body) = &body
            && let Err(message) = repeats::check(body)
        {
            return self.fx.reply(
                asked.token,
                body.refuse(asked.version, ErrorCode::InvalidRequest, &message),
            );
        }

        if let (Frozen(body), Some(client)) = (&mut body, &asked.client) {
            self.adapt_to_test_profile(conn, &asked, body);
            // `waitFor` must not take a fetch of a deleted topic for one of the new topic.
            if !self.is_fetch_of_lost_topics(conn) {
                self.note_request(asked.now, asked.token, &client.client_id, body);
            }
        }

        match is_for_controller(&body) {
            true => self.serve_by_controller(asked, body),
            false => self.serve_when_ready(conn, asked, body),
        }
    }

    /// Passes a request to the part of this broker that serves it.
    pub(super) fn serve_here(&mut self, asked: Asked, body: AnyRequest) {
        let &Asked {
            now,
            token,
            version,
            ..
        } = &asked;
        let body = match body {
            Frozen(body) => body,
            Added(body) => match body.for_part() {
                added::PartRequest::Broker(request) => return request.serve_by(self, asked),
                added::PartRequest::Controller(request) => return request.serve_by(self, asked),
            },
        };
        match body.for_part() {
            PartRequest::Broker(request) => request.serve_by(self, asked),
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
                Serve::serve(self, request, asked)
            }
            PartRequest::Groups(request) => self.serve_group(asked, request),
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
                    asked.client.is_none()
                        || self.image.partition(log.topic_id, log.partition).is_some()
                };
                self.coordinators.shares.handle(request, call, &exists);
            }
            PartRequest::Controller(request) => self.serve_when_active(asked, request),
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

    fn serve_group(&mut self, asked: Asked, mut request: GroupRequest) {
        let Asked {
            now,
            token,
            version,
            client,
        } = asked;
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
            drop_late_offers(&self.coordinators.groups, commit);
        }

        let turn = &mut Turn {
            now,
            fx: &mut self.fx,
        };
        self.coordinators
            .groups
            .handle(turn, token, version, client.unwrap_or_default(), request);
    }

    /// Emits an event with the offsets at which a client reads partitions that this broker leads.
    fn tell_positions(&mut self, client_id: &str, fetch: &FetchRequest) {
        for asked in &fetch.topics {
            let found = match asked.topic.is_empty() {
                true => self.image.topic(TopicId(asked.topic_id)),
                false => self
                    .image
                    .topic_named(&TopicName::from(asked.topic.as_str()))
                    .map(|(_, topic)| topic),
            };
            let Some(topic) = found else { continue };
            for wanted in &asked.partitions {
                let partition = PartitionIndex(wanted.partition);
                let leader = topic
                    .partitions
                    .get(&partition)
                    .and_then(|state| state.leader);
                if leader == Some(self.config.node_id) {
                    self.fx.event(ClusterEvent::ConsumerFetched {
                        client_id: client_id.to_owned(),
                        topic: topic.name.clone(),
                        partition,
                        offset: Offset(wanted.fetch_offset),
                    });
                }
            }
        }
    }

    /// Serves a client's request that needs the active controller. If that is another broker, the
    /// request is forwarded.
    pub(super) fn serve_by_controller(&mut self, asked: Asked, body: AnyRequest) {
        let timeout_ms = match &body {
            Frozen(_) if self.control.is_active() => return self.serve_here(asked, newest(body)),
            Frozen(body) => body.timeout_ms(),
            // The controller forwards these to itself, so that they are sent again if it loses its
            // leadership.
            Added(body) => body.timeout_ms(),
        };
        let timeout = timeout_ms
            .and_then(|ms| u64::try_from(ms).ok())
            .map(Duration::from_millis);
        let longest = self.config.request_timeout();
        let deadline = asked.now + timeout.unwrap_or(longest).min(longest);
        let user = self.user_of(asked.token);
        self.forwarder.accept(asked, user, body, deadline);
    }

    fn open_envelope(&mut self, now: Instant, outer: ReplyToken, envelope: &EnvelopeRequest) {
        let version = 0;
        let Ok(inner) = AnyFrame::decode(Bytes::from(envelope.request_data.to_vec())) else {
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
        let host = String::new();
        let client = inner.client_id.map(|id| ClientInfo {
            client_id: id.to_string(),
            host,
        });
        self.serve_here(
            Asked {
                now,
                token,
                version: inner.version,
                client,
            },
            newest(inner.body),
        );
    }
}

/// Moves the fields of older versions to where the newest version has them.
fn newest(body: AnyRequest) -> AnyRequest {
    match body {
        Frozen(Request::DeleteTopics(mut delete)) => {
            let named = std::mem::take(&mut delete.topic_names);
            let states = named
                .into_iter()
                .map(|name| DeleteTopicState::default().with_name(Some(name)));
            delete.topics.extend(states);
            Frozen(delete.into())
        }
        Frozen(Request::UpdateFeatures(mut update)) => {
            for asked in &mut update.feature_updates {
                if std::mem::take(&mut asked.allow_downgrade) {
                    asked.upgrade_type = SAFE_DOWNGRADE;
                }
            }
            Frozen(update.into())
        }
        other => other,
    }
}

/// True for a client's requests that only the active controller can serve.
fn is_for_controller(request: &AnyRequest) -> bool {
    match request {
        Frozen(it) => {
            caller_of(it.key()) == Caller::Client
                && matches!(it.part(), Part::Controller | Part::Quorum)
        }
        Added(it) => it.part() == added::Part::Controller,
    }
}

impl Serve<ApiVersionsRequest, Asked, ()> for Broker {
    fn serve(&mut self, request: ApiVersionsRequest, asked: Asked) {
        if let Some(conn) = self.conn_of(asked.token) {
            self.connections
                .set_software(conn, &request.client_software_name);
        }
        let answer = api_versions::answer(
            &request,
            asked.version,
            &self.config,
            &self.image,
            self.replayed,
        );
        self.fx.reply(asked.token, answer);
    }
}

impl Serve<FetchRequest, Asked, ()> for Broker {
    fn serve(&mut self, mut request: FetchRequest, asked: Asked) {
        let Asked {
            now,
            token,
            version,
            client,
        } = asked;
        let metadata = request
            .topics
            .iter()
            .any(|topic| topic.topic_id == TopicId::METADATA.0);
        if client.is_none() && metadata {
            let turn = &mut Turn {
                now,
                fx: &mut self.fx,
            };
            return self.quorum.handle_fetch(turn, token, &request);
        }
        if let Some(client) = &client {
            self.tell_positions(&client.client_id, &request);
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
        self.replicas.fetch(call, request, client.is_some());
    }
}

impl Serve<InitProducerIdRequest, Asked, ()> for Broker {
    fn serve(&mut self, request: InitProducerIdRequest, asked: Asked) {
        // A producer names both its id and its epoch, or neither (KIP-360).
        if (request.producer_id.0 == -1) != (request.producer_epoch == -1) {
            return self.fx.reply(
                asked.token,
                request.refuse(asked.version, ErrorCode::InvalidRequest, ""),
            );
        }
        let host = self.bound_host(asked.token);
        let turn = Turn {
            now: asked.now,
            fx: &mut self.fx,
        };
        if request.transactional_id.is_some() {
            let call = Call {
                turn,
                token: asked.token,
                version: asked.version,
            };
            return self
                .coordinators
                .transactions
                .init_producer(request, call, host);
        }
        self.producer_ids.init(turn, &self.config, asked.token);
    }
}

impl Serve<EnvelopeRequest, Asked, ()> for Broker {
    fn serve(&mut self, request: EnvelopeRequest, asked: Asked) {
        self.open_envelope(asked.now, asked.token, &request);
    }
}
