//! DescribeAcls, CreateAcls and DeleteAcls 1-3, which are refused as by a Kafka broker without an
//! authorizer.

use tabmq_protocol::messages::{CreateAclsRequest, DeleteAclsRequest, DescribeAclsRequest};
use tabmq_protocol::{ErrorCode, Refuse, Serve};

use super::{Broker, RequestContext};

macro_rules! refuse {
    ($($request:ty),*) => {$(
        impl Serve<$request, RequestContext, ()> for Broker {
            fn serve(&mut self, request: $request, RequestContext { token, version, .. }: RequestContext) {
                let message = "No Authorizer is configured on the broker: tabmq has no ACLs";
                let response = request.refuse(version, ErrorCode::SecurityDisabled, message);
                self.fx.reply(token, response);
            }
        }
    )*};
}

refuse!(DescribeAclsRequest, CreateAclsRequest, DeleteAclsRequest);
