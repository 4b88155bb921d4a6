//! Tells the package which ACLs brokers accept, so that it can refuse one before it changes data.

use wasm_bindgen::prelude::wasm_bindgen;

use tabmq_controller::Acl;
use tabmq_protocol::messages::create_acls_request::AclCreation;

/// Why brokers refuse this ACL; nothing if they accept it.
#[cfg_attr(feature = "app", wasm_bindgen(js_name = aclRefusal, js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen(js_name = aclRefusal))]
pub fn acl_refusal(
    resource_type: i8,
    resource_name: String,
    pattern_type: i8,
    principal: String,
    host: String,
    operation: i8,
    permission_type: i8,
) -> Option<String> {
    let asked = AclCreation::default()
        .with_resource_type(resource_type)
        .with_resource_name(resource_name.into())
        .with_pattern_type(pattern_type)
        .with_principal(principal.into())
        .with_host(host.into())
        .with_operation(operation)
        .with_permission_type(permission_type);
    Acl::new(&asked).err()
}
