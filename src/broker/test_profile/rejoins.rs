//! Gives a removed member its new id at once, as is needed after each `reset`. After UNKNOWN_MEMBER_ID, a client would drop its
//! partitions, back off, and then ask for an id. One that has no partitions can be answered with MEMBER_ID_REQUIRED instead.

use tabmq_base::sorted::SortedMap;
use tabmq_effects::{Reply, ReplyToken};
use tabmq_protocol::any::AnyRequest::Frozen;
use tabmq_protocol::consumer_protocol::decode_owned;
use tabmq_protocol::messages::{JoinGroupRequest, JoinGroupResponse};
use tabmq_protocol::{ErrorCode, Response, StrBytes};

use crate::connections::Connections;
use crate::{Asked, Broker, Conn};

/// The first version of JoinGroup that can be answered with MEMBER_ID_REQUIRED (KIP-394).
const MEMBER_ID_REQUIRED_VERSION: i16 = 4;

/// The member that has last joined on each connection.
#[derive(Clone, Default)]
pub(super) struct Members(SortedMap<Conn, Member>);

#[derive(Clone, Default)]
struct Member {
    id: StrBytes,
    renewal: Option<Renewal>,
}

/// kafkajs rejoins once for each broker that it fetches from. All these requests must get the same new id, or the group would wait
/// for members that don't exist.
#[derive(Clone)]
struct Renewal {
    old_id: StrBytes,
    response: JoinGroupResponse,
}

impl Members {
    pub(super) fn note_joined(&mut self, conn: Conn, id: &StrBytes, connections: &Connections) {
        if !self.0.contains_key(&conn) {
            self.0.retain(|known, _| connections.is_open(*known));
        }
        self.0.entry(conn).or_default().id = id.clone();
    }
}

fn may_get_new_id(version: i16, join: &JoinGroupRequest) -> bool {
    version >= MEMBER_ID_REQUIRED_VERSION
        && join.group_instance_id.is_none()
        && join.protocol_type.as_str() == "consumer"
        && join.protocols.iter().all(|protocol| decode_owned(&protocol.metadata).is_empty())
}

impl Broker {
    pub(super) fn serve_join(&mut self, asked: Asked, join: JoinGroupRequest) {
        let token = asked.token;
        self.serve_here(asked.clone(), Frozen(join.clone().into()));

        let is_unknown = self.join_response(token, ErrorCode::UnknownMemberId).is_some();
        // Nobody may join in the middle of a `reset`.
        if !is_unknown || !may_get_new_id(asked.version, &join) || self.connections.holds_clients() {
            return;
        }
        let Some(member) = self.member_at(token).cloned() else { return };

        if let Some(renewal) = member.renewal.filter(|renewal| renewal.old_id == join.member_id) {
            self.drop_reply(token);
            self.fx.reply(token, renewal.response);
        } else if member.id == join.member_id {
            self.drop_reply(token);
            self.serve_here(asked, Frozen(join.with_member_id(StrBytes::default()).into()));

            let response = self.join_response(token, ErrorCode::MemberIdRequired).cloned();
            if let Some(renewed) = self.member_at(token) {
                renewed.renewal = response.map(|response| Renewal { old_id: member.id, response });
            }
        }
    }

    fn member_at(&mut self, token: ReplyToken) -> Option<&mut Member> {
        let conn = self.conn_of(token)?;
        self.test_profile.as_mut()?.members.0.get_mut(&conn)
    }

    /// The response that the coordinator has just given, if it has this error.
    fn join_response(&self, token: ReplyToken, error: ErrorCode) -> Option<&JoinGroupResponse> {
        match self.fx.replies.iter().find(|(other, _)| *other == token)? {
            (_, Reply::Response(Response::JoinGroup(it))) if it.error_code == error.code() => Some(it),
            _ => None,
        }
    }
}
