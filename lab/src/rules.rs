//! What a script may contain, for the page.

use serde_json::{Map, Value, json};

use crate::command::Command;
use crate::guests::GUEST;
use crate::operator::{OPERATOR, TOPICS_MAX};
use crate::queues::jms::spec::{RESERVED, RESERVED_PREFIXES};
use crate::queues::{BINDINGS_MAX, DESTINATIONS_MAX, NAMES_MAX};
use crate::service::{OUTPUTS_MAX, Service};
use crate::stage::CLIENTS_MAX;

/// Each command's fields, the limits of a run, and the reserved names: `Rules` in
/// `www/js/lab/types.d.ts`.
pub(crate) fn rules() -> Value {
    let mut commands = Map::new();
    for name in Command::names() {
        let mut fields = Command::fields(&name);
        fields.extend(Service::fields_of(&name));
        commands.insert(name, json!(fields));
    }
    json!({
        "commands": commands,
        "limits": {
            "clients": CLIENTS_MAX,
            "outputs": OUTPUTS_MAX,
            "topic": TOPICS_MAX,
            "queue": NAMES_MAX,
            "exchange": NAMES_MAX,
            "destination": DESTINATIONS_MAX,
            "bindings": BINDINGS_MAX,
        },
        "reserved": { "clients": [OPERATOR, GUEST], "properties": RESERVED, "prefixes": RESERVED_PREFIXES },
    })
}
