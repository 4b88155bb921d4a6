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
use super::{Asked, Broker};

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
            // On the active controller a creation answers fetches of the metadata. Replies keep the
            // order of their causes.
            let later = self
                .fx
                .replies
                .split_off(self.fx.replies.len() - (replies - replies_before));
            self.create_topic(now, None, &name, creation);
            self.fx.replies.extend(later);
        }
    }

    fn asked_of_shares(
        &self,
        Asked {
            token,
            version,
            client,
            ..
        }: Asked,
    ) -> tabmq_share::Asked {
        tabmq_share::Asked {
            token,
            version,
            client,
            conn: self.conn_of(token).and_then(client_conn),
        }
    }
}

impl Serve<ShareFetchRequest, Asked, ()> for Broker {
    fn serve(&mut self, request: ShareFetchRequest, asked: Asked) {
        let skipped = self.faults.failed_partitions(asked.token);
        let now = asked.now;
        let asked = self.asked_of_shares(asked);
        self.with_shares(now, |shares, cx| {
            shares.fetch_without(cx, asked, request, skipped)
        });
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
        impl Serve<$request, Asked, ()> for Broker {
            fn serve(&mut self, request: $request, asked: Asked) {
                let now = asked.now;
                let asked = self.asked_of_shares(asked);
                self.with_shares(now, |shares, cx| shares.$method(cx, asked, request));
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
