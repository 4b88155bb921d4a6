//! Virtual hosts, users, permissions and policies.

use base64::prelude::{BASE64_STANDARD, Engine};
use serde_json::{Value as Json, json};
use tabmq_queues::access::{Access, Permission, User};
use tabmq_queues::policy::Policy;
use tabmq_queues::stats::Stats;
use tabmq_queues::{Error, Name, Queues, VhostSpec};

use crate::request::call::Call;
use crate::request::json::{Fields, invalid, merged, short, table_json};
use crate::request::rates;
use crate::request::response::{Reply, Response, bad_request, missing, not_found};

/// Deletes what only an administrator may delete.
pub(crate) fn delete(
    call: &mut Call,
    delete: impl FnOnce(&mut Queues) -> Result<(), Error>,
) -> Reply {
    call.administrator()?;
    delete(call.queues)
        .map(|()| Response::empty(204))
        .map_err(|_| not_found())
}

pub(crate) fn vhosts(call: &Call) -> Reply<Json> {
    let stats = call.queues.vhost_stats();
    call.visible_vhosts()
        .iter()
        .map(|name| vhost_with_totals(call, name, stats.get(name)))
        .collect()
}

pub(crate) fn vhost(call: &Call, name: &str) -> Reply<Json> {
    call.administrator()?;
    vhost_with_totals(call, name, call.queues.vhost_stats().get(name))
}

fn vhost_with_totals(call: &Call, name: &str, stats: Option<&Stats>) -> Reply<Json> {
    let (spec, stats) = call
        .queues
        .vhost(name)
        .zip(stats.copied())
        .ok_or_else(not_found)?;
    let state = json!({
        "tracing": false,
        "protected_from_deletion": false,
        "cluster_state": json!({ "rabbit@tabmq": "running" }),
        "message_stats": call.rates.json(&rates::OF_CLIENTS, &[stats]),
    });
    let defined = merged(vhost_json(name, spec), vhost_metadata(spec));
    Ok(merged(
        merged(defined, state),
        call.rates.json(&rates::LENGTHS, &[stats]),
    ))
}

pub(crate) fn vhost_json(name: &str, spec: &VhostSpec) -> Json {
    json!({ "name": name, "metadata": vhost_metadata(spec) })
}

fn vhost_metadata(spec: &VhostSpec) -> Json {
    json!({
        "description": &*spec.description,
        "tags": spec.tags.clone(),
        "default_queue_type": spec.default_queue_type.as_deref().unwrap_or("classic"),
    })
}

pub(crate) fn put_vhost(call: &mut Call, name: &str) -> Reply {
    call.administrator()?;
    let spec = vhost_of(Fields(&call.json()?))?;
    Ok(Response::put(add_vhost(
        call.queues,
        short("vhost", name)?,
        spec,
        call.caller.user.as_ref(),
    )?))
}

/// Adds or changes a virtual host. Returns true if it is new, in which case the user `creator` gets
/// all permissions in it.
pub(crate) fn add_vhost(
    queues: &mut Queues,
    name: &str,
    spec: VhostSpec,
    creator: Option<&Name>,
) -> Result<bool, Error> {
    let is_new = queues.put_vhost(name, spec)?;
    if let Some(user) = creator.filter(|user| is_new && queues.user(user).is_some()) {
        queues.put_permission(name, user, Permission::new(".*", ".*", ".*")?)?;
    }
    Ok(is_new)
}

/// Reads a virtual host's spec. Each field may also be inside `metadata`, as in definitions.
pub(crate) fn vhost_of(fields: Fields) -> Result<VhostSpec, Error> {
    let metadata = fields.object("metadata")?;
    let with = |name| {
        if fields.get(name).is_some() {
            fields
        } else {
            metadata
        }
    };
    let kind = match with("default_queue_type").text("default_queue_type")? {
        None | Some("undefined") => None,
        Some(kind @ ("classic" | "quorum" | "stream")) => Some(kind.to_owned()),
        Some(_) => {
            return Err(invalid(
                "'default_queue_type' must be classic, quorum or stream",
            ));
        }
    };
    Ok(VhostSpec {
        description: with("description")
            .text("description")?
            .unwrap_or("")
            .to_owned(),
        tags: with("tags").tags("tags")?.unwrap_or_default(),
        default_queue_type: kind,
    })
}

pub(crate) fn users(call: &Call, only_without_permissions: bool) -> Reply<Json> {
    call.administrator()?;
    let queues = &*call.queues;
    let has_permissions = |user| {
        queues
            .vhosts()
            .any(|(vhost, _)| queues.permission(vhost, user).is_some())
    };
    let users = queues
        .users()
        .filter(|(name, _)| !(only_without_permissions && has_permissions(name)));
    Ok(users.map(|(name, user)| user_json(name, user)).collect())
}

pub(crate) fn user(call: &Call, name: &str) -> Reply<Json> {
    call.administrator()?;
    Ok(user_json(
        name,
        call.queues.user(name).ok_or_else(not_found)?,
    ))
}

pub(crate) fn user_json(name: &str, user: &User) -> Json {
    json!({
        "name": name,
        "password_hash": BASE64_STANDARD.encode(&user.password_hash),
        "hashing_algorithm": user.algorithm(),
        "tags": user.tags.clone(),
        "limits": json!({}),
    })
}

pub(crate) fn put_user(call: &mut Call, name: &str) -> Reply {
    call.administrator()?;
    let (user, flaw) = user_of(Fields(&call.json()?), call.queues)?;
    let is_new = call.queues.put_user(short("name", name)?, user)?;
    if let Some(flaw) = flaw {
        call.queues.warn(
            "users who can't log in",
            name,
            &format!("user '{name}' can't log in: {flaw}"),
        );
    }
    Ok(Response::put(is_new))
}

/// Reads a user. One with neither a password nor a hash can't log in. Nor can one with an unusable
/// hash, and then the second value says why.
pub(crate) fn user_of(
    fields: Fields,
    queues: &mut Queues,
) -> Result<(User, Option<String>), Error> {
    let tags = fields
        .tags("tags")?
        .ok_or_else(|| invalid("tags_not_present"))?;
    let hash = match (fields.text("password")?, fields.text("password_hash")?) {
        (Some(_), Some(_)) => return Err(invalid("both_password_and_password_hash_are_provided")),
        (Some(password), None) => return Ok((with_password(password, tags, queues), None)),
        (None, hash) => hash
            .unwrap_or("")
            .replace(|it: char| it.is_ascii_whitespace(), ""),
    };
    let hash = BASE64_STANDARD
        .decode(hash)
        .map_err(|_| invalid("'password_hash' must be base64"))?;
    Ok(User::with_hash(
        fields.text("hashing_algorithm")?,
        hash,
        tags,
    ))
}

fn with_password(password: &str, tags: Vec<String>, queues: &mut Queues) -> User {
    User::new(
        password.as_bytes(),
        (queues.random() as u32).to_be_bytes(),
        tags,
    )
}

pub(crate) fn hash_password(call: &mut Call, password: &str) -> Reply {
    call.administrator()?;
    let hash = with_password(password, Vec::new(), call.queues).password_hash;
    Ok(Response::json(
        200,
        &json!({ "ok": BASE64_STANDARD.encode(hash) }),
    ))
}

pub(crate) fn delete_users(call: &mut Call) -> Reply {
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
pub(crate) fn permissions(call: &Call, vhost: Option<&str>, user: Option<&str>) -> Reply<Json> {
    call.administrator()?;
    if let Some(user) = user {
        call.queues.user(user).ok_or_else(not_found)?;
    }
    let mut list = Vec::new();
    for vhost in call.vhosts(vhost)? {
        let all = call
            .queues
            .permissions(&vhost)
            .filter(|(name, _)| user.is_none_or(|user| user == &***name));
        list.extend(all.map(|(user, permission)| permission_json(&vhost, user, permission)));
    }
    Ok(list.into())
}

pub(crate) fn permission(call: &Call, vhost: &str, user: &str) -> Reply<Json> {
    call.administrator()?;
    Ok(permission_json(
        vhost,
        user,
        call.queues.permission(vhost, user).ok_or_else(not_found)?,
    ))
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

pub(crate) fn put_permission(call: &mut Call, vhost: &str, user: &str) -> Reply {
    call.administrator()?;
    if call.queues.vhost(vhost).is_none() || call.queues.user(user).is_none() {
        return Err(bad_request("vhost_or_user_not_found"));
    }
    let permission = permission_of(Fields(&call.json()?))?;
    Ok(Response::put(
        call.queues.put_permission(vhost, user, permission)?,
    ))
}

pub(crate) fn permission_of(fields: Fields) -> Result<Permission, Error> {
    fields.require(&["configure", "write", "read"])?;
    Permission::new(
        fields.required("configure")?,
        fields.required("write")?,
        fields.required("read")?,
    )
}

pub(crate) fn policies(call: &Call, vhost: Option<&str>) -> Reply<Json> {
    let mut list = Vec::new();
    for vhost in call.vhosts(vhost)? {
        list.extend(
            call.queues
                .policies(&vhost)
                .map(|(name, policy)| policy_json(&vhost, name, policy)),
        );
    }
    Ok(list.into())
}

pub(crate) fn policy(call: &Call, vhost: &str, name: &str) -> Reply<Json> {
    call.policymaker(vhost)?;
    Ok(policy_json(
        vhost,
        name,
        call.queues.policy(vhost, name).ok_or_else(not_found)?,
    ))
}

pub(crate) fn policy_json(vhost: &str, name: &str, policy: &Policy) -> Json {
    json!({
        "vhost": vhost,
        "name": name,
        "pattern": policy.pattern(),
        "apply-to": &*policy.apply_to,
        "priority": policy.priority,
        "definition": table_json(&policy.definition),
    })
}

pub(crate) fn put_policy(call: &mut Call, vhost: &str, name: &str) -> Reply {
    call.policymaker(vhost)?;
    call.queues
        .vhost(vhost)
        .ok_or_else(|| missing("vhost_not_found"))?;
    let policy = policy_of(Fields(&call.json()?))?;
    if let Some(user) = call
        .caller
        .user
        .as_ref()
        .filter(|_| !call.caller.is_administrator())
    {
        call.queues.permit_policy(vhost, user, &policy)?;
    }
    Ok(Response::put(call.queues.put_policy(
        vhost,
        short("name", name)?,
        policy,
    )?))
}

pub(crate) fn policy_of(fields: Fields) -> Result<Policy, Error> {
    fields.require(&["pattern", "definition"])?;
    let pattern = fields.required("pattern")?;
    let apply_to = fields.text("apply-to")?;
    let priority = fields.integer("priority")?;
    Policy::new(
        pattern,
        apply_to.unwrap_or("all"),
        priority.unwrap_or(0),
        fields.table("definition")?,
    )
}

pub(crate) fn delete_policy(call: &mut Call, vhost: &str, name: &str) -> Reply {
    call.policymaker(vhost)?;
    call.queues
        .delete_policy(vhost, name)
        .map(|()| Response::empty(204))
        .map_err(|_| not_found())
}
