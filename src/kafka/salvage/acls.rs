//! The ACLs of a snapshot's manifest.

use std::collections::BTreeMap;

use serde::Serialize;
use tabmq_base::types::Uuid;
use tabmq_controller::{Acl, Changes, MetadataImage, MetadataRecord};
use tabmq_protocol::acl::ANY;
use tabmq_protocol::messages::DescribeAclsRequest;

/// An ACL in the manifest, with Kafka's numbers.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct AclEntry {
    pub resource_type: i8,
    pub resource_name: String,
    pub resource_pattern_type: i8,
    pub principal: String,
    pub host: String,
    pub operation: i8,
    pub permission_type: i8,
}

/// Lists the ACLs as a broker would, so each is there once.
pub(crate) fn entries_of(acls: BTreeMap<Uuid, Acl>) -> Vec<AclEntry> {
    let mut image = MetadataImage::default();
    for (id, acl) in acls {
        image.replay(&MetadataRecord::Acl { id, acl }, &mut Changes::default());
    }
    let all = DescribeAclsRequest::default()
        .with_resource_type(ANY)
        .with_resource_name(None)
        .with_pattern_type(ANY)
        .with_principal(None)
        .with_host(None)
        .with_operation(ANY)
        .with_permission_type(ANY);

    let mut entries = Vec::new();
    for resource in image.acls().describe(&all).resources {
        for acl in &resource.acls {
            entries.push(AclEntry {
                resource_type: resource.resource_type,
                resource_name: resource.resource_name.to_string(),
                resource_pattern_type: resource.pattern_type,
                principal: acl.principal.to_string(),
                host: acl.host.to_string(),
                operation: acl.operation,
                permission_type: acl.permission_type,
            });
        }
    }
    entries
}
