//! CreateAcls, DeleteAcls and DescribeAcls 1-3. The controller serves the first two, and each
//! broker answers the third from its image.

use tabmq_base::sorted::SortedSet;
use tabmq_base::types::Uuid;
use tabmq_protocol::acl::{ANY, Operation, PatternType, Permission, ResourceType};
use tabmq_protocol::messages::create_acls_request::AclCreation;
use tabmq_protocol::messages::create_acls_response::AclCreationResult;
use tabmq_protocol::messages::delete_acls_response::{
    DeleteAclsFilterResult, DeleteAclsMatchingAcl,
};
use tabmq_protocol::messages::describe_acls_response::{AclDescription, DescribeAclsResource};
use tabmq_protocol::messages::{
    CreateAclsRequest, CreateAclsResponse, DeleteAclsRequest, DeleteAclsResponse,
    DescribeAclsRequest, DescribeAclsResponse,
};
use tabmq_protocol::{ErrorCode, Refuse, Serve, StrBytes};

use super::acl::Acl;
use super::acl_index::{Acls, pattern_of};
use super::limits::{ACL_BYTES_MAX, Refusal};
use super::record::MetadataRecord;
use super::{Controller, ControllerRequestContext, Decision};

/// A filter's pattern type that finds the ACLs that apply to a name.
const MATCH: i8 = 2;
/// The most ACLs that the filters of one request are compared with, which keeps its turn short.
const COMPARISONS_MAX: usize = 5_000_000;

const UNKNOWN_NUMBER: &str =
    "The filter has an unknown resource type, pattern type, operation or permission type.";
const TOO_WIDE: &str =
    "The filters of this request are too many or too wide. Send fewer at a time.";

/// A deletion's filter has the same fields.
type Filter = DescribeAclsRequest;

fn is_valid(filter: &Filter) -> bool {
    let is_known = |code: i8, is_known: bool| is_known || code == ANY;
    let pattern_type = filter.pattern_type;
    let permission = filter.permission_type;
    is_known(
        filter.resource_type,
        ResourceType::from_code(filter.resource_type).is_some(),
    ) && is_known(
        pattern_type,
        pattern_type == MATCH || PatternType::from_code(pattern_type).is_some(),
    ) && is_known(
        filter.operation,
        Operation::from_code(filter.operation).is_some(),
    ) && is_known(permission, Permission::from_code(permission).is_some())
}

fn matches(filter: &Filter, acl: &Acl) -> bool {
    let is_code = |wanted: i8, code: i8| wanted == ANY || wanted == code;
    let is_text =
        |wanted: &Option<StrBytes>, text: &str| wanted.as_deref().is_none_or(|it| it == text);
    let has_pattern = match filter.pattern_type {
        MATCH => (filter.resource_name.as_deref()).is_none_or(|name| acl.covers_name(name)),
        code => is_code(code, acl.pattern_type as i8) && is_text(&filter.resource_name, &acl.name),
    };
    has_pattern
        && is_code(filter.resource_type, acl.resource_type as i8)
        && is_text(&filter.principal, &acl.principal)
        && is_text(&filter.host, &acl.host)
        && is_code(filter.operation, acl.operation as i8)
        && is_code(filter.permission_type, acl.permission as i8)
}

fn text(text: &str) -> StrBytes {
    text.to_owned().into()
}

impl Acls {
    /// The response to a DescribeAcls.
    pub fn describe(&self, filter: &DescribeAclsRequest) -> DescribeAclsResponse {
        let found = self.candidates(filter).map(|(acl, _)| acl);
        let found: Vec<&Acl> = found.filter(|acl| matches(filter, acl)).collect();
        let resources = found
            .chunk_by(|a, b| pattern_of(a) == pattern_of(b))
            .map(|acls| DescribeAclsResource {
                resource_type: acls[0].resource_type as i8,
                resource_name: text(&acls[0].name),
                pattern_type: acls[0].pattern_type as i8,
                acls: acls.iter().map(|acl| description_of(acl)).collect(),
            });
        DescribeAclsResponse::default().with_resources(resources.collect())
    }

    /// The ACLs that a filter must be compared with.
    fn candidates<'a>(
        &'a self,
        filter: &'a Filter,
    ) -> Box<dyn Iterator<Item = (&'a Acl, Uuid)> + 'a> {
        match (
            ResourceType::from_code(filter.resource_type),
            PatternType::from_code(filter.pattern_type),
            &filter.resource_name,
        ) {
            (Some(resource_type), Some(pattern_type), Some(name)) => Box::new(self.of(
                (resource_type, pattern_type, name),
                filter.principal.as_deref(),
            )),
            _ => Box::new(self.iter()),
        }
    }

    /// Each filter's result, and the ids of all their ACLs. `None` if that is too much work, or too
    /// large a response.
    fn to_delete(
        &self,
        filters: &[Filter],
    ) -> Option<(Vec<DeleteAclsFilterResult>, SortedSet<Uuid>)> {
        let mut comparisons_left = COMPARISONS_MAX;
        let mut bytes_left = ACL_BYTES_MAX;
        let mut ids = SortedSet::new();
        let mut results = Vec::new();
        for filter in filters {
            let result = results.push_mut(DeleteAclsFilterResult::default());
            if !is_valid(filter) {
                result.error_code = ErrorCode::InvalidRequest.code();
                result.error_message = Some(UNKNOWN_NUMBER.into());
                continue;
            }

            for (acl, id) in self.candidates(filter) {
                comparisons_left = comparisons_left.checked_sub(1)?;
                if matches(filter, acl) {
                    bytes_left = bytes_left.checked_sub(acl.bytes())?;
                    ids.insert(id);
                    result.matching_acls.push(deletion_of(acl));
                }
            }
        }
        Some((results, ids))
    }
}

fn description_of(acl: &Acl) -> AclDescription {
    AclDescription {
        principal: text(&acl.principal),
        host: text(&acl.host),
        operation: acl.operation as i8,
        permission_type: acl.permission as i8,
    }
}

fn deletion_of(acl: &Acl) -> DeleteAclsMatchingAcl {
    DeleteAclsMatchingAcl {
        error_code: 0,
        error_message: None,
        resource_type: acl.resource_type as i8,
        resource_name: text(&acl.name),
        pattern_type: acl.pattern_type as i8,
        principal: text(&acl.principal),
        host: text(&acl.host),
        operation: acl.operation as i8,
        permission_type: acl.permission as i8,
    }
}

impl Controller {
    /// An ACL that exists already is no error.
    fn create_acl(&mut self, asked: &AclCreation, decision: &mut Decision) -> Result<(), Refusal> {
        let acl = Acl::new(asked).map_err(|message| (ErrorCode::InvalidRequest, message))?;
        if self.image.acls().contains(&acl) {
            return Ok(());
        }
        self.image.check_acl_room(acl.bytes())?;

        let mut id = self.rng.uuid();
        while self.image.acls().has_id(id) {
            id = self.rng.uuid();
        }
        self.decide(MetadataRecord::Acl { id, acl }, decision);
        Ok(())
    }
}

impl Serve<CreateAclsRequest, ControllerRequestContext, Decision> for Controller {
    fn serve(&mut self, request: CreateAclsRequest, _: ControllerRequestContext) -> Decision {
        let mut decision = Decision::default();
        let mut results = Vec::new();
        for asked in &request.creations {
            let result = results.push_mut(AclCreationResult::default());
            if let Err((error, message)) = self.create_acl(asked, &mut decision) {
                result.error_code = error.code();
                result.error_message = Some(message.into());
            }
        }
        decision.response = Some(CreateAclsResponse::default().with_results(results).into());
        decision
    }
}

impl Serve<DeleteAclsRequest, ControllerRequestContext, Decision> for Controller {
    fn serve(&mut self, request: DeleteAclsRequest, context: ControllerRequestContext) -> Decision {
        let mut decision = Decision::default();
        let response = match self.image.acls().to_delete(&request.filters) {
            Some((results, ids)) => {
                for id in ids {
                    self.decide(MetadataRecord::RemoveAcl { id }, &mut decision);
                }
                DeleteAclsResponse::default().with_filter_results(results)
            }
            None => request.refuse(context.version, ErrorCode::InvalidRequest, TOO_WIDE),
        };
        decision.response = Some(response.into());
        decision
    }
}
