//! The filter with an SQL expression.

use tabmq_base::time::Instant;
use tabmq_queues::{Message, MessageFilter};
use tabmq_selector::Operand;
use tabmq_selector::sql::{self, Name, Sql};

use super::properties::{bytes, float, integer, read};
use crate::types::Value;

/// The priority of a message that has none.
const PRIORITY: u8 = 4;

/// A filter that evaluates an SQL expression.
pub(super) struct BySql(Sql);

impl BySql {
    /// RabbitMQ looks for this filter under one key only.
    pub(crate) fn of(key: &Value, filter: &Value) -> Option<Self> {
        Sql::parse(
            filter
                .as_str()
                .filter(|_| key.as_str() == Some("sql-filter"))?,
        )
        .ok()
        .map(Self)
    }
}

impl MessageFilter for BySql {
    fn matches(&self, message: &Message, now: Instant, steps: &mut u64) -> bool {
        let (properties, application) = read(message, steps);
        let field = |name: Name| match name {
            Name::Application(name) => application.get(name).map_or(Operand::Null, operand),
            Name::Property(at) => operand(properties.get(at)),
            Name::Priority => Operand::Long(message.properties.priority.unwrap_or(PRIORITY).into()),
            Name::Now => Operand::Long(now.0 as i64),
        };
        self.0.matches(&field, steps)
    }
}

fn operand(value: &Value) -> Operand<'_> {
    match (value, integer(value), bytes(value)) {
        (_, Some(number), _) => Operand::Long(number),
        (_, _, Some(bytes)) => sql::binary(bytes),
        (Value::Bool(is), ..) => Operand::Bool(*is),
        (Value::Ulong(number), ..) => Operand::Double(*number as f64),
        _ => float(value).map_or(Operand::Null, Operand::Double),
    }
}
