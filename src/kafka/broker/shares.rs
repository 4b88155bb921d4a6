//! Passes requests, responses and time to the share groups (`tabmq_share`).

use tabmq_base::time::Instant;
use tabmq_effects::Turn;
use tabmq_protocol::Serve;
use tabmq_protocol::messages::{
    AlterShareGroupOffsetsRequest, DeleteGroupsRequest, DeleteShareGroupOffsetsRequest,
    DescribeShareGroupOffsetsRequest, ShareAcknowledgeRequest, ShareFetchRequest,
};
use tabmq_share::{Context, MissingTopic, Shares};

use super::connections::Conn;
use super::{Broker, RequestContext, items};

impl Broker {
    /// Calls the share groups, and then creates the topics that they lack.
    pub(super) fn with_shares(
        &mut self,
        now: Instant,
        call: impl FnOnce(&mut Shares, &mut Context<'_>),
    ) {
        let mut cx = Context {
            turn: Turn {
                now,
                fx: &mut self.fx,
            },
            config: &self.config,
            image: &self.image,
            caught_up: self.caught_up,
            replicas: &self.replicas,
            groups: &mut self.coordinators.groups,
            missing_topics: Vec::new(),
        };
        call(&mut self.shares, &mut cx);

        let replies = cx.turn.fx.replies.len();
        for MissingTopic {
            name,
            creation,
            replies_before,
        } in cx.missing_topics
        {
            // On the active controller, creating a topic answers waiting fetches of the metadata
            // log. The replies that came after the topic was found missing are set aside meanwhile,
            // so that all replies keep the order of their causes.
            let later_replies = self
                .fx
                .replies
                .split_off(self.fx.replies.len() - (replies - replies_before));
            self.create_topic(now, None, &name, creation);
            self.fx.replies.extend(later_replies);
        }
    }

    fn requester_of(
        &self,
        RequestContext {
            token,
            version,
            client,
            ..
        }: RequestContext,
    ) -> tabmq_share::Requester {
        tabmq_share::Requester {
            token,
            version,
            client,
            conn: self.conn_of(token).and_then(client_conn),
        }
    }
}

impl Serve<ShareFetchRequest, RequestContext, ()> for Broker {
    fn serve(&mut self, request: ShareFetchRequest, context: RequestContext) {
        let token = context.token;
        let failures = [self.access.failures(token), self.faults.failures(token)];
        let is_limited = self.access.rights(&self.image, token).is_limited();
        // In both cases the request names all partitions that its session had.
        let only = (is_limited || !failures[1].is_empty()).then(|| {
            let mut only = items::named_partitions(&request);
            for log in failures
                .into_iter()
                .flatten()
                .filter_map(|it| it.target.log())
            {
                only.remove(&log);
            }
            only
        });

        let now = context.now;
        let requester = self.requester_of(context);
        self.with_shares(now, |shares, cx| shares.fetch(cx, requester, request, only));
    }
}

/// The share groups' name of a connection. `None` for a peer's: only clients are members.
pub(super) fn client_conn(conn: Conn) -> Option<tabmq_share::Conn> {
    match conn {
        Conn::Client(id) => Some(tabmq_share::Conn(id)),
        Conn::Peer { .. } => None,
    }
}

macro_rules! served_by_shares {
    ($($request:ident => $method:ident,)*) => {$(
        impl Serve<$request, RequestContext, ()> for Broker {
            fn serve(&mut self, request: $request, context: RequestContext) {
                let now = context.now;
                let requester = self.requester_of(context);
                self.with_shares(now, |shares, cx| shares.$method(cx, requester, request));
            }
        }
    )*};
}

served_by_shares! {
    ShareAcknowledgeRequest => acknowledge,
    DescribeShareGroupOffsetsRequest => describe_offsets,
    AlterShareGroupOffsetsRequest => alter_offsets,
    DeleteShareGroupOffsetsRequest => delete_offsets,
    DeleteGroupsRequest => delete_groups,
}
