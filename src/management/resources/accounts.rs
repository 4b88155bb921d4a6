//! Virtual hosts, users, permissions and policies.

use base64::prelude::{BASE64_STANDARD, Engine};
use serde_json::{Value as Json, json};
use tabmq_queues::access::{Access, Hashing, Permission, User};
use tabmq_queues::policy::Policy;
use tabmq_queues::{Error, Name, Queues, VhostSpec};

use crate::request::call::Call;
use crate::request::json::{Fields, invalid, merged, short, table_json};
use crate::request::login::allowed;
use crate::request::response::{Reply, Response, bad_request, missing, not_found};
use crate::resources::status;

const SHA256: &str = "rabbit_password_hashing_sha256";
const SHA512: &str = "rabbit_password_hashing_sha512";
const SALT_BYTES: usize = 4;

/// Deletes what only an administrator may delete.
pub fn delete(call: &mut Call, delete: impl FnOnce(&mut Queues) -> Result<(), Error>) -> Reply {
    call.administrator()?;
    delete(call.queues).map(|()| Response::empty(204)).map_err(|_| not_found())
}

pub fn vhosts(call: &Call) -> Reply<Json> {
    call.visible_vhosts().iter().map(|name| vhost_with_totals(call.queues, name)).collect()
}

pub fn vhost(call: &Call, name: &str) -> Reply<Json> {
    call.administrator()?;
    vhost_with_totals(call.queues, name)
}

fn vhost_with_totals(queues: &Queues, name: &str) -> Reply<Json> {
    let spec = queues.vhost(name).ok_or_else(not_found)?;
    let state = json!({ "tracing": false, "cluster_state": json!({ "rabbit@tabmq": "running" }) });
    let defined = merged(vhost_json(name, spec), vhost_metadata(spec));
    Ok(merged(merged(defined, state), status::totals(queues, &[name.into()])))
}

pub fn vhost_json(name: &str, spec: &VhostSpec) -> Json {
    json!({ "name": name, "metadata": vhost_metadata(spec) })
}

fn vhost_metadata(spec: &VhostSpec) -> Json {
    json!({
        "description": &*spec.description,
        "tags": spec.tags.clone(),
        "default_queue_type": spec.default_queue_type.as_deref().unwrap_or("classic"),
    })
}

pub fn put_vhost(call: &mut Call, name: &str) -> Reply {
    call.administrator()?;
    let spec = vhost_of(Fields(&call.json()?))?;
    Ok(Response::put(add_vhost(call.queues, short("vhost", name)?, spec, call.caller.user.as_ref())?))
}

/// Returns true if the virtual host is new. Then the user who has added it gets all permissions in it.
pub fn add_vhost(queues: &mut Queues, name: &str, spec: VhostSpec, by: Option<&Name>) -> Result<bool, Error> {
    let is_new = queues.put_vhost(name, spec)?;
    if let Some(user) = by.filter(|user| is_new && queues.user(user).is_some()) {
        queues.put_permission(name, user, Permission::new(".*", ".*", ".*")?)?;
    }
    Ok(is_new)
}

/// Each field can stand in `metadata` too, as in definitions.
pub fn vhost_of(fields: Fields) -> Result<VhostSpec, Error> {
    let metadata = fields.object("metadata")?;
    let with = |name| if fields.get(name).is_some() { fields } else { metadata };
    let kind = match with("default_queue_type").text("default_queue_type")? {
        None | Some("undefined") => None,
        Some(kind @ ("classic" | "quorum" | "stream")) => Some(kind.to_owned()),
        Some(_) => return Err(invalid("'default_queue_type' must be classic, quorum or stream")),
    };
    Ok(VhostSpec {
        description: with("description").text("description")?.unwrap_or("").to_owned(),
        tags: with("tags").tags("tags")?.unwrap_or_default(),
        default_queue_type: kind,
    })
}

pub fn users(call: &Call, only_without_permissions: bool) -> Reply<Json> {
    call.administrator()?;
    let queues = &*call.queues;
    let has_permissions = |user| queues.vhosts().any(|(vhost, _)| queues.permission(vhost, user).is_some());
    let users = queues.users().filter(|(name, _)| !(only_without_permissions && has_permissions(name)));
    Ok(users.map(|(name, user)| user_json(name, user)).collect())
}

pub fn user(call: &Call, name: &str) -> Reply<Json> {
    call.administrator()?;
    Ok(user_json(name, call.queues.user(name).ok_or_else(not_found)?))
}

fn user_json(name: &str, user: &User) -> Json {
    json!({
        "name": name,
        "password_hash": BASE64_STANDARD.encode(&user.password_hash),
        "hashing_algorithm": if user.hashing == Hashing::Sha512 { SHA512 } else { SHA256 },
        "tags": user.tags.clone(),
        "limits": json!({}),
    })
}

pub fn put_user(call: &mut Call, name: &str) -> Reply {
    call.administrator()?;
    let user = user_of(Fields(&call.json()?), call.queues)?;
    Ok(Response::put(call.queues.put_user(short("name", name)?, user)?))
}

/// A user without a password and its hash can't log in.
pub fn user_of(fields: Fields, queues: &mut Queues) -> Result<User, Error> {
    let tags = fields.tags("tags")?.ok_or_else(|| invalid("tags_not_present"))?;
    let hash = match (fields.text("password")?, fields.text("password_hash")?) {
        (Some(_), Some(_)) => return Err(invalid("both_password_and_password_hash_are_provided")),
        (Some(password), None) => {
            return Ok(User::new(password.as_bytes(), (queues.random() as u32).to_be_bytes(), tags));
        }
        (None, hash) => hash.unwrap_or(""),
    };
    let (hashing, hash_bytes) = match fields.text("hashing_algorithm")?.unwrap_or(SHA256) {
        SHA256 => (Hashing::Sha256, 32),
        SHA512 => (Hashing::Sha512, 64),
        other => {
            return Err(invalid(format!("'hashing_algorithm' must be {SHA256} or {SHA512}, not {other}")));
        }
    };
    let decoded = BASE64_STANDARD.decode(hash).ok();
    let password_hash = decoded.filter(|it| it.is_empty() || it.len() == SALT_BYTES + hash_bytes);
    let why =
        format!("'password_hash' must be base64 of {SALT_BYTES} bytes of salt and {hash_bytes} of hash");
    Ok(User { password_hash: password_hash.ok_or_else(|| invalid(why))?, hashing, tags })
}

pub fn delete_users(call: &mut Call) -> Reply {
    call.administrator()?;
    let body = call.json()?;
    Fields(&body).require(&["users"])?;
    for name in Fields(&body).tags("users")?.unwrap_or_default() {
        // A user who is missing is as good as deleted.
        let _ = call.queues.delete_user(&name);
    }
    Ok(Response::empty(204))
}

/// All permissions, or those in one virtual host or of one user.
pub fn permissions(call: &Call, vhost: Option<&str>, user: Option<&str>) -> Reply<Json> {
    call.administrator()?;
    if let Some(user) = user {
        call.queues.user(user).ok_or_else(not_found)?;
    }
    let mut list = Vec::new();
    for vhost in call.vhosts(vhost)? {
        let all =
            call.queues.permissions(&vhost).filter(|(name, _)| user.is_none_or(|user| user == &***name));
        list.extend(all.map(|(user, permission)| permission_json(&vhost, user, permission)));
    }
    Ok(list.into())
}

pub fn permission(call: &Call, vhost: &str, user: &str) -> Reply<Json> {
    call.administrator()?;
    Ok(permission_json(vhost, user, call.queues.permission(vhost, user).ok_or_else(not_found)?))
}

fn permission_json(vhost: &str, user: &str, permission: &Permission) -> Json {
    json!({
        "user": user,
        "vhost": vhost,
        "configure": permission.pattern(Access::Configure),
        "write": permission.pattern(Access::Write),
        "read": permission.pattern(Access::Read),
    })
}

pub fn put_permission(call: &mut Call, vhost: &str, user: &str) -> Reply {
    call.administrator()?;
    if call.queues.vhost(vhost).is_none() || call.queues.user(user).is_none() {
        return Err(bad_request("vhost_or_user_not_found"));
    }
    let permission = permission_of(Fields(&call.json()?))?;
    Ok(Response::put(call.queues.put_permission(vhost, user, permission)?))
}

pub fn permission_of(fields: Fields) -> Result<Permission, Error> {
    fields.require(&["configure", "write", "read"])?;
    Permission::new(fields.required("configure")?, fields.required("write")?, fields.required("read")?)
}

pub fn policies(call: &Call, vhost: Option<&str>) -> Reply<Json> {
    let mut list = Vec::new();
    for vhost in call.vhosts(vhost)? {
        list.extend(call.queues.policies(&vhost).map(|(name, policy)| policy_json(&vhost, name, policy)));
    }
    Ok(list.into())
}

pub fn policy(call: &Call, vhost: &str, name: &str) -> Reply<Json> {
    policymaker(call, vhost)?;
    Ok(policy_json(vhost, name, call.queues.policy(vhost, name).ok_or_else(not_found)?))
}

fn policy_json(vhost: &str, name: &str, policy: &Policy) -> Json {
    json!({
        "vhost": vhost,
        "name": name,
        "pattern": policy.pattern(),
        "apply-to": &*policy.apply_to,
        "priority": policy.priority,
        "definition": table_json(&policy.definition),
    })
}

pub fn put_policy(call: &mut Call, vhost: &str, name: &str) -> Reply {
    policymaker(call, vhost)?;
    call.queues.vhost(vhost).ok_or_else(|| missing("vhost_not_found"))?;
    let policy = policy_of(Fields(&call.json()?))?;
    if let Some(user) = call.caller.user.as_ref().filter(|_| !call.caller.is_administrator()) {
        call.queues.permit_policy(vhost, user, &policy)?;
    }
    Ok(Response::put(call.queues.put_policy(vhost, short("name", name)?, policy)?))
}

pub fn policy_of(fields: Fields) -> Result<Policy, Error> {
    fields.require(&["pattern", "definition"])?;
    let pattern = fields.required("pattern")?;
    let (apply_to, priority) = (fields.text("apply-to")?, fields.integer("priority")?);
    Policy::new(pattern, apply_to.unwrap_or("all"), priority.unwrap_or(0), fields.table("definition")?)
}

pub fn delete_policy(call: &mut Call, vhost: &str, name: &str) -> Reply {
    policymaker(call, vhost)?;
    call.queues.delete_policy(vhost, name).map(|()| Response::empty(204)).map_err(|_| not_found())
}

fn policymaker(call: &Call, vhost: &str) -> Reply<()> {
    let may = call.caller.is_policymaker() && call.caller.has_access(vhost, call.queues);
    allowed(may || call.caller.is_administrator(), "User not authorised to access object")
}
