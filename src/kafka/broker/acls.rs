//! The broker's part in the APIs for ACLs: it answers DescribeAcls 1-3, and refuses all three if it
//! has no authorizer.

use tabmq_effects::Reply;
use tabmq_protocol::messages::DescribeAclsRequest;
use tabmq_protocol::{ErrorCode, Request, Serve};

use super::connections::Conn;
use super::{Broker, RequestContext};

/// The client with which the host saves, restores and resets ACLs. Those of an earlier run may be
/// stored although this one has no authorizer.
const HOSTS_CLIENT_ID: &str = "tabmq-acls";

impl Broker {
    /// The reply to a request about ACLs that would have no effect.
    pub(super) fn refuse_without_authorizer(
        &self,
        conn: Conn,
        context: &RequestContext,
        body: &Request,
    ) -> Option<Reply> {
        let is_about_acls = matches!(
            body,
            Request::DescribeAcls(_) | Request::CreateAcls(_) | Request::DeleteAcls(_)
        );
        if !is_about_acls || self.access.has_authorizer() {
            return None;
        }

        let is_host = !self.connections.is_external(conn)
            && (context.client.as_ref()).is_some_and(|it| it.client_id == HOSTS_CLIENT_ID);
        let message = "No Authorizer is configured on the broker. Set authorizer.class.name.";
        (!is_host).then(|| {
            Reply::Response(body.refuse(context.version, ErrorCode::SecurityDisabled, message))
        })
    }
}

impl Serve<DescribeAclsRequest, RequestContext, ()> for Broker {
    fn serve(&mut self, request: DescribeAclsRequest, context: RequestContext) {
        let response = self.image.acls().describe(&request);
        self.fx.reply(context.token, response);
    }
}
