//! The messages of ACLs, as far as needed to refuse them. A response's list of ACLs is always
//! empty.

// Kafka's schemas document the fields.
#![allow(missing_docs)]

use super::codec::{Codec, Field, Message, Record};
use super::messages::message;
use super::{ErrorCode, Refuse, StrBytes};

message! { describe_acls_request::DescribeAclsRequest, flexible 2+;
    DescribeAclsRequest {
        resource_type: i8;
        resource_name: Option<StrBytes>;
        pattern_type: i8;
        principal: Option<StrBytes>;
        host: Option<StrBytes>;
        operation: i8;
        permission_type: i8;
    }
}

/// A creation and a deletion's filter have the same fields.
type Acl = DescribeAclsRequest;

message! { describe_acls_response::DescribeAclsResponse, flexible 2+;
    DescribeAclsResponse {
        throttle_time_ms: i32;
        error_code: i16;
        error_message: Option<StrBytes>;
        resources: Vec<Acl>;
    }
}

message! { create_acls_request::CreateAclsRequest, flexible 2+;
    CreateAclsRequest {
        creations: Vec<Acl>;
    }
}

message! { create_acls_response::CreateAclsResponse, flexible 2+;
    CreateAclsResponse {
        throttle_time_ms: i32;
        results: Vec<AclCreationResult>;
    }
    AclCreationResult {
        error_code: i16;
        error_message: Option<StrBytes>;
    }
}

message! { delete_acls_request::DeleteAclsRequest, flexible 2+;
    DeleteAclsRequest {
        filters: Vec<Acl>;
    }
}

message! { delete_acls_response::DeleteAclsResponse, flexible 2+;
    DeleteAclsResponse {
        throttle_time_ms: i32;
        filter_results: Vec<DeleteAclsFilterResult>;
    }
    DeleteAclsFilterResult {
        error_code: i16;
        error_message: Option<StrBytes>;
        matching_acls: Vec<Acl>;
    }
}

impl Refuse for CreateAclsRequest {
    type Answer = CreateAclsResponse;

    fn refuse(&self, _: i16, error: ErrorCode, message: &str) -> Self::Answer {
        let refused = create_acls_response::AclCreationResult::default()
            .with_error_code(error.code())
            .with_error_message(Some(StrBytes::from_string(message.into())));
        Self::Answer::default().with_results(vec![refused; self.creations.len()])
    }
}

impl Refuse for DeleteAclsRequest {
    type Answer = DeleteAclsResponse;

    fn refuse(&self, _: i16, error: ErrorCode, message: &str) -> Self::Answer {
        let refused = delete_acls_response::DeleteAclsFilterResult::default()
            .with_error_code(error.code())
            .with_error_message(Some(StrBytes::from_string(message.into())));
        Self::Answer::default().with_filter_results(vec![refused; self.filters.len()])
    }
}
