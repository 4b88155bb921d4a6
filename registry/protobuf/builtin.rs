//! The files besides `google/protobuf/*` that Confluent's clients import without a reference. Only
//! the names, numbers and types that records depend on are declared.

pub fn source(path: &str) -> Option<String> {
    let body = match path.strip_suffix(".proto")? {
        "confluent/meta" => {
            let targets = [
                ("File", "file"),
                ("Message", "message"),
                ("Field", "field"),
                ("Enum", "enum"),
                ("EnumValue", "enum_value"),
            ];
            let extend = |(target, name)| {
                format!("extend google.protobuf.{target}Options {{ Meta {name}_meta = 1088; }}")
            };
            import("descriptor")
                + &message(
                    "Meta",
                    "string doc, map<string,string> params, repeated string tags, repeated Rule rules",
                )
                + &message("Rule", "string name, string doc, string expr, string sql")
                + &targets.map(extend).concat()
        }
        "confluent/type/decimal" => {
            message("Decimal", "bytes value, uint32 precision, int32 scale")
        }
        "confluent/type/variant" => message("Variant", "bytes metadata, bytes value"),
        "confluent/types/decimal" => "import public 'confluent/type/decimal.proto';".into(),
        other => google_type(other.strip_prefix("google/type/")?)?,
    };
    Some(format!(
        "syntax = 'proto3'; package {}; {body}",
        path.rsplit_once('/')?.0.replace('/', ".")
    ))
}

fn google_type(name: &str) -> Option<String> {
    const DATE: &str = "int32 year, int32 month, int32 day";
    const TIME: &str = "int32 hours, int32 minutes, int32 seconds, int32 nanos";
    Some(match name {
        "calendar_period" => enumeration(
            "CalendarPeriod",
            "CALENDAR_PERIOD_UNSPECIFIED, DAY, WEEK, FORTNIGHT, MONTH, QUARTER, HALF, YEAR",
        ),
        "color" => {
            import("wrappers")
                + &message(
                    "Color",
                    "float red, float green, float blue, protobuf.FloatValue alpha",
                )
        }
        "date" => message("Date", DATE),
        "datetime" => format!(
            "{} message DateTime {{ {} {} oneof time_offset {{ {} }} }} {}",
            import("duration"),
            numbered(DATE, 1),
            numbered(TIME, 4),
            numbered("protobuf.Duration utc_offset, TimeZone time_zone", 8),
            message("TimeZone", "string id, string version")
        ),
        "dayofweek" => enumeration(
            "DayOfWeek",
            "DAY_OF_WEEK_UNSPECIFIED, MONDAY, TUESDAY, WEDNESDAY, THURSDAY, FRIDAY, SATURDAY, SUNDAY",
        ),
        "decimal" => message("Decimal", "string value"),
        "expr" => message(
            "Expr",
            "string expression, string title, string description, string location",
        ),
        "fraction" => message("Fraction", "int64 numerator, int64 denominator"),
        "interval" => {
            import("timestamp")
                + &message(
                    "Interval",
                    "protobuf.Timestamp start_time, protobuf.Timestamp end_time",
                )
        }
        "latlng" => message("LatLng", "double latitude, double longitude"),
        "localized_text" => message("LocalizedText", "string text, string language_code"),
        "money" => message("Money", "string currency_code, int64 units, int32 nanos"),
        "month" => enumeration(
            "Month",
            "MONTH_UNSPECIFIED, JANUARY, FEBRUARY, MARCH, APRIL, MAY, JUNE, JULY, AUGUST, SEPTEMBER, \
             OCTOBER, NOVEMBER, DECEMBER",
        ),
        "phone_number" => format!(
            "message PhoneNumber {{ {} oneof kind {{ {} }} string extension = 3; }}",
            message("ShortCode", "string region_code, string number"),
            numbered("string e164_number, ShortCode short_code", 1)
        ),
        "postal_address" => message(
            "PostalAddress",
            "int32 revision, string region_code, string language_code, string postal_code, \
             string sorting_code, string administrative_area, string locality, string sublocality, \
             repeated string address_lines, repeated string recipients, string organization",
        ),
        "quaternion" => message("Quaternion", "double x, double y, double z, double w"),
        "timeofday" => message("TimeOfDay", TIME),
        _ => return None,
    })
}

fn import(name: &str) -> String {
    format!("import 'google/protobuf/{name}.proto';")
}

fn message(name: &str, fields: &str) -> String {
    format!("message {name} {{ {} }}", numbered(fields, 1))
}

fn enumeration(name: &str, values: &str) -> String {
    format!("enum {name} {{ {} }}", numbered(values, 0))
}

/// Turns a comma-separated list into declarations that are numbered from `first`.
fn numbered(list: &str, first: u32) -> String {
    list.split(", ")
        .zip(first..)
        .map(|(item, number)| format!("{item} = {number};"))
        .collect()
}
