//! One ACL: its checks, its stored form, and the clients and operations that it applies to.

use std::net::IpAddr;

use tabmq_protocol::acl::{CLUSTER_NAME, Operation, PatternType, Permission, ResourceType};
use tabmq_protocol::compact::{Malformed, Reader, Writer};
use tabmq_protocol::messages::create_acls_request::AclCreation;

/// As a literal resource name, all names. As a host, all addresses.
pub(super) const WILDCARD: &str = "*";
/// The principal that stands for all users.
pub(super) const EVERYONE: &str = "User:*";
/// The longest name, principal or host, in bytes. Old versions of the APIs have room for no more.
const TEXT_BYTES_MAX: usize = i16::MAX as usize;
/// The size of an ACL's record without its texts, at most.
const FIXED_BYTES: usize = 32;

/// Allows or denies a principal one operation on some resources. ACLs are ordered by resource and
/// then by principal, which `Acls` relies on.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Acl {
    pub(super) resource_type: ResourceType,
    pub(super) pattern_type: PatternType,
    pub(super) name: String,
    pub(super) principal: String,
    pub(super) host: String,
    pub(super) operation: Operation,
    pub(super) permission: Permission,
}

/// Who sends a request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Identity {
    /// Such as `User:ann`.
    pub principal: String,
    /// The client's IP address.
    pub address: String,
}

impl Acl {
    /// The ACL that a request asks for, or why it is invalid.
    pub fn new(asked: &AclCreation) -> Result<Self, String> {
        let invalid = |field: &str, code: i8| format!("An ACL can't have the {field} {code}.");
        let acl = Self {
            resource_type: ResourceType::from_code(asked.resource_type)
                .ok_or_else(|| invalid("resource type", asked.resource_type))?,
            pattern_type: PatternType::from_code(asked.pattern_type)
                .ok_or_else(|| invalid("pattern type", asked.pattern_type))?,
            name: asked.resource_name.to_string(),
            principal: asked.principal.to_string(),
            host: asked.host.to_string(),
            operation: Operation::from_code(asked.operation)
                .ok_or_else(|| invalid("operation", asked.operation))?,
            permission: Permission::from_code(asked.permission_type)
                .ok_or_else(|| invalid("permission type", asked.permission_type))?,
        };
        acl.fault().map_or(Ok(acl), |fault| Err(fault.to_owned()))
    }

    fn fault(&self) -> Option<&'static str> {
        let texts = [&self.name, &self.principal, &self.host];
        Some(if texts.iter().any(|text| text.len() > TEXT_BYTES_MAX) {
            "A name, principal or host may have at most 32767 bytes."
        } else if self.resource_type == ResourceType::Cluster && self.name != CLUSTER_NAME {
            "The cluster's resource name must be kafka-cluster."
        } else if self.name.is_empty() {
            "The resource name is empty."
        } else if !self.principal.contains(':') {
            "A principal needs a type and a colon before its name, as in User:ann."
        } else if self.host.is_empty() {
            "The host is empty. For all hosts, use *."
        } else if self.host.contains('/') && range_of(&self.host).is_none() {
            "A host with a slash must be a CIDR range, such as 10.0.0.0/8."
        } else {
            return None;
        })
    }

    /// The fields of Kafka's AccessControlEntryRecord that follow the id.
    pub(super) fn write(&self, w: &mut Writer) {
        w.i8(self.resource_type as i8);
        w.string(&self.name);
        w.i8(self.pattern_type as i8);
        w.string(&self.principal);
        w.string(&self.host);
        w.i8(self.operation as i8);
        w.i8(self.permission as i8);
    }

    pub(super) fn read(r: &mut Reader<'_>) -> Result<Self, Malformed> {
        Ok(Self {
            resource_type: ResourceType::from_code(r.i8()?).ok_or(Malformed)?,
            name: r.string()?,
            pattern_type: PatternType::from_code(r.i8()?).ok_or(Malformed)?,
            principal: r.string()?,
            host: r.string()?,
            operation: Operation::from_code(r.i8()?).ok_or(Malformed)?,
            permission: Permission::from_code(r.i8()?).ok_or(Malformed)?,
        })
    }

    /// The approximate size of its record.
    pub(super) fn bytes(&self) -> usize {
        FIXED_BYTES + self.name.len() + self.principal.len() + self.host.len()
    }

    /// True if it applies to the resource of this name.
    pub(super) fn covers_name(&self, name: &str) -> bool {
        match self.pattern_type {
            PatternType::Literal => self.name == name || self.name == WILDCARD,
            PatternType::Prefixed => name.starts_with(&self.name),
        }
    }

    /// True if it allows or denies this operation. Only an ACL that allows implies others.
    pub(super) fn covers_operation(&self, operation: Operation) -> bool {
        use Operation::*;
        let is_implied = matches!(
            (self.operation, operation),
            (Read | Write | Delete | Alter, Describe) | (AlterConfigs, DescribeConfigs)
        );
        [operation, All].contains(&self.operation)
            || (is_implied && self.permission == Permission::Allow)
    }

    /// True if it applies to a client at this address. A host name never does.
    pub(super) fn covers_address(&self, address: &str) -> bool {
        if self.host == WILDCARD {
            return true;
        }
        let (Some((network, length)), Some((address, _))) =
            (range_of(&self.host), range_of(address))
        else {
            return false;
        };

        let (difference, bits) = match (network, address) {
            (IpAddr::V4(a), IpAddr::V4(b)) => (u128::from(a.to_bits() ^ b.to_bits()), 32),
            (IpAddr::V6(a), IpAddr::V6(b)) => (a.to_bits() ^ b.to_bits(), 128),
            _ => return false,
        };
        difference.unbounded_shr(bits - length) == 0
    }
}

/// The network and the prefix length of a CIDR range, or of a single address.
fn range_of(host: &str) -> Option<(IpAddr, u32)> {
    let bits = |address: IpAddr| if address.is_ipv4() { 32 } else { 128 };
    match host.split_once('/') {
        Some((network, length)) => {
            let network: IpAddr = network.trim_matches(['[', ']']).parse().ok()?;
            let length = length.parse().ok()?;
            // No client has an IPv4 address in IPv6's form.
            (length <= bits(network) && network == network.to_canonical())
                .then_some((network, length))
        }
        None => {
            // A link-local address ends with its interface, as in `fe80::1%eth0`.
            let without_zone = host.split('%').next()?;
            let address = without_zone.parse().ok()?;
            Some((address, bits(address)))
        }
    }
}
