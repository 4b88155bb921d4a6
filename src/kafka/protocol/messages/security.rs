//! The messages of logins, credentials and ACLs.

use super::*;

message! { sasl_handshake_request::SaslHandshakeRequest, flexible never;
    SaslHandshakeRequest {
        mechanism: StrBytes;
    }
}

message! { sasl_handshake_response::SaslHandshakeResponse, flexible never;
    SaslHandshakeResponse {
        error_code: i16;
        mechanisms: Vec<StrBytes>;
    }
}

message! { sasl_authenticate_request::SaslAuthenticateRequest, flexible 2+;
    SaslAuthenticateRequest {
        auth_bytes: SecretBytes;
    }
}

message! { sasl_authenticate_response::SaslAuthenticateResponse, flexible 2+;
    SaslAuthenticateResponse {
        error_code: i16;
        error_message: Option<StrBytes>;
        auth_bytes: SecretBytes;
        [1+] session_lifetime_ms: i64;
    }
}

message! { alter_user_scram_credentials_request::AlterUserScramCredentialsRequest, flexible 0+;
    AlterUserScramCredentialsRequest {
        deletions: Vec<ScramCredentialDeletion>;
        upsertions: Vec<ScramCredentialUpsertion>;
    }
    ScramCredentialDeletion {
        name: StrBytes;
        mechanism: i8;
    }
    ScramCredentialUpsertion {
        name: StrBytes;
        mechanism: i8;
        iterations: i32;
        salt: Bytes;
        salted_password: SecretBytes;
    }
}

message! { alter_user_scram_credentials_response::AlterUserScramCredentialsResponse, flexible 0+;
    AlterUserScramCredentialsResponse {
        throttle_time_ms: i32;
        results: Vec<AlterUserScramCredentialsResult>;
    }
    AlterUserScramCredentialsResult {
        user: StrBytes;
        error_code: i16;
        error_message: Option<StrBytes>;
    }
}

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

/// A deletion's filter has the fields of a description's.
pub type DeleteAclsFilter = DescribeAclsRequest;

message! { describe_acls_response::DescribeAclsResponse, flexible 2+;
    DescribeAclsResponse {
        throttle_time_ms: i32;
        error_code: i16;
        error_message: Option<StrBytes>;
        resources: Vec<DescribeAclsResource>;
    }
    DescribeAclsResource {
        resource_type: i8;
        resource_name: StrBytes;
        pattern_type: i8;
        acls: Vec<AclDescription>;
    }
    AclDescription {
        principal: StrBytes;
        host: StrBytes;
        operation: i8;
        permission_type: i8;
    }
}

message! { create_acls_request::CreateAclsRequest, flexible 2+;
    CreateAclsRequest {
        creations: Vec<AclCreation>;
    }
    AclCreation {
        resource_type: i8;
        resource_name: StrBytes;
        pattern_type: i8;
        principal: StrBytes;
        host: StrBytes;
        operation: i8;
        permission_type: i8;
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
        filters: Vec<DeleteAclsFilter>;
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
        matching_acls: Vec<DeleteAclsMatchingAcl>;
    }
    DeleteAclsMatchingAcl {
        error_code: i16;
        error_message: Option<StrBytes>;
        resource_type: i8;
        resource_name: StrBytes;
        pattern_type: i8;
        principal: StrBytes;
        host: StrBytes;
        operation: i8;
        permission_type: i8;
    }
}
