//! Topic permissions. Only administrators may see or change them.

use serde_json::{Value as Json, json};
use tabmq_queues::{Error, Name, Queues, TopicAccess, TopicPermission};

use crate::request::call::Call;
use crate::request::json::{Fields, merged};
use crate::request::response::{Reply, Response, bad_request, not_found};

/// All topic permissions, or those in one virtual host or of one user.
pub(crate) fn list(call: &Call, vhost: Option<&str>, user: Option<&str>) -> Reply<Json> {
    call.administrator()?;
    if let Some(user) = user {
        call.queues.user(user).ok_or_else(not_found)?;
    }
    let mut list = Vec::new();
    for vhost in call.vhosts(vhost)? {
        let all = call.queues.topic_permissions(&vhost);
        let wanted = all.filter(|(name, ..)| user.is_none_or(|user| user == &***name));
        list.extend(
            wanted.map(|it| merged(topic_permission_json(it), json!({ "vhost": &*vhost }))),
        );
    }
    Ok(list.into())
}

/// Those of one user in one virtual host. Unlike the other lists, it is never empty.
pub(crate) fn of_user(call: &Call, vhost: &str, user: &str) -> Reply<Json> {
    call.administrator()?;
    if !call.queues.has_topic_permissions(vhost, user) {
        return Err(not_found());
    }
    list(call, Some(vhost), Some(user))
}

/// An item of `Queues::topic_permissions`, without its virtual host.
pub(crate) fn topic_permission_json(
    (user, exchange, permission): (&Name, &Name, &TopicPermission),
) -> Json {
    json!({
        "user": &**user,
        "exchange": &**exchange,
        "write": permission.pattern(TopicAccess::Write),
        "read": permission.pattern(TopicAccess::Read),
    })
}

/// As in RabbitMQ, only a user's first topic permission in the virtual host counts as created.
pub(crate) fn put(call: &mut Call, vhost: &str, user: &str) -> Reply {
    call.administrator()?;
    if call.queues.vhost(vhost).is_none() || call.queues.user(user).is_none() {
        return Err(bad_request("vhost_or_user_not_found"));
    }
    let is_first = !call.queues.has_topic_permissions(vhost, user);
    let body = call.json()?;
    store(call.queues, vhost, user, Fields(&body))?;
    Ok(Response::put(is_first))
}

/// Sets the topic permission that a request's body or an item of the definitions describes.
pub(crate) fn store(
    queues: &mut Queues,
    vhost: &str,
    user: &str,
    fields: Fields,
) -> Result<(), Error> {
    fields.require(&["exchange", "write", "read"])?;
    queues.put_topic_permission(
        vhost,
        user,
        fields.required("exchange")?,
        fields.required("write")?,
        fields.required("read")?,
    )
}

/// Deletes a user's topic permission for one exchange, or for all.
pub(crate) fn delete(call: &mut Call, vhost: &str, user: &str, exchange: Option<&str>) -> Reply {
    call.administrator()?;
    if !call.queues.has_topic_permissions(vhost, user) {
        return Err(not_found());
    }
    call.queues.delete_topic_permissions(vhost, user, exchange);
    Ok(Response::empty(204))
}
