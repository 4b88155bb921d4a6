//! The requests that create, describe and delete ACLs, and their results.

use tabmq_protocol::messages::create_acls_request::AclCreation;
use tabmq_protocol::messages::{
    CreateAclsRequest, CreateAclsResponse, DeleteAclsRequest, DeleteAclsResponse,
    DescribeAclsRequest, DescribeAclsResponse,
};
use tabmq_protocol::{ErrorCode, Request, StrBytes};

use super::super::ClientError;
use super::calls::{Acl, AdminCall};
use super::errors::check;

/// The filter of a description or a deletion.
pub(super) fn filter(acl: &Acl) -> DescribeAclsRequest {
    let text = |value: &Option<String>| value.clone().map(StrBytes::from_string);
    DescribeAclsRequest::default()
        .with_resource_type(acl.resource_type)
        .with_resource_name(text(&acl.resource_name))
        .with_pattern_type(acl.resource_pattern_type)
        .with_principal(text(&acl.principal))
        .with_host(text(&acl.host))
        .with_operation(acl.operation)
        .with_permission_type(acl.permission_type)
}

pub(super) fn create(acls: &[Acl]) -> Request {
    let creations = acls.iter().map(filter).map(|acl| {
        AclCreation::default()
            .with_resource_type(acl.resource_type)
            .with_resource_name(acl.resource_name.unwrap_or_default())
            .with_pattern_type(acl.pattern_type)
            .with_principal(acl.principal.unwrap_or_default())
            .with_host(acl.host.unwrap_or_default())
            .with_operation(acl.operation)
            .with_permission_type(acl.permission_type)
    });
    CreateAclsRequest::default()
        .with_creations(creations.collect())
        .into()
}

pub(super) fn delete(filters: &[Acl]) -> Request {
    DeleteAclsRequest::default()
        .with_filters(filters.iter().map(filter).collect())
        .into()
}

/// Fails with the first error. A broker does not say which ACL it means, so the error does.
pub(super) fn check_created(
    call: &AdminCall,
    body: &CreateAclsResponse,
) -> Result<(), ClientError> {
    for (index, result) in body.results.iter().enumerate() {
        check(result.error_code, result.error_message.as_ref(), None).map_err(|mut error| {
            if let AdminCall::CreateAcls(acls) = call
                && let Some(acl) = acls.get(index)
                && error.code() == Some(ErrorCode::InvalidRequest)
            {
                error.message = format!(
                    "The ACL of '{}' on '{}' is refused: {}",
                    acl.principal.as_deref().unwrap_or_default(),
                    acl.resource_name.as_deref().unwrap_or_default(),
                    error.message
                );
            }
            error
        })?;
    }
    Ok(())
}

pub(super) fn described(body: &DescribeAclsResponse) -> Result<Vec<Acl>, ClientError> {
    check(body.error_code, body.error_message.as_ref(), None)?;
    let mut acls = Vec::new();
    for resource in &body.resources {
        for acl in &resource.acls {
            acls.push(Acl {
                resource_type: resource.resource_type,
                resource_name: owned(&resource.resource_name),
                resource_pattern_type: resource.pattern_type,
                principal: owned(&acl.principal),
                host: owned(&acl.host),
                operation: acl.operation,
                permission_type: acl.permission_type,
            });
        }
    }
    Ok(acls)
}

/// The ACLs that each filter has matched.
pub(super) fn deleted(body: &DeleteAclsResponse) -> Result<Vec<Vec<Acl>>, ClientError> {
    let mut by_filter = Vec::new();
    for result in &body.filter_results {
        check(result.error_code, result.error_message.as_ref(), None)?;
        let mut acls = Vec::new();
        for acl in &result.matching_acls {
            check(acl.error_code, acl.error_message.as_ref(), None)?;
            acls.push(Acl {
                resource_type: acl.resource_type,
                resource_name: owned(&acl.resource_name),
                resource_pattern_type: acl.pattern_type,
                principal: owned(&acl.principal),
                host: owned(&acl.host),
                operation: acl.operation,
                permission_type: acl.permission_type,
            });
        }
        by_filter.push(acls);
    }
    Ok(by_filter)
}

fn owned(text: &str) -> Option<String> {
    Some(text.to_owned())
}
