//! `/config` and `/mode`. Each is global, or set for a subject, which need not exist.

use serde_json::{Value, json};

use crate::record::{Fields, Key, KeyType, Record, first_set, is_set};
use crate::request::Request;
use crate::response::{ApiResult, Code, Response, unsupported};
use crate::state::State;

/// Describes one of the two settings: the compatibility level or the mode.
pub struct Setting {
    keytype: KeyType,
    field: &'static str,
    noun: &'static str,
    /// The first one is the default.
    choices: &'static [&'static str],
    missing: Code,
    invalid: Code,
}

pub const CONFIG: Setting = Setting {
    keytype: KeyType::Config,
    field: "compatibilityLevel",
    noun: "compatibility level",
    choices: &[
        "BACKWARD",
        "BACKWARD_TRANSITIVE",
        "FORWARD",
        "FORWARD_TRANSITIVE",
        "FULL",
        "FULL_TRANSITIVE",
        "NONE",
    ],
    missing: Code::NoConfig,
    invalid: Code::InvalidLevel,
};

pub const MODE: Setting = Setting {
    keytype: KeyType::Mode,
    field: "mode",
    noun: "mode",
    choices: &["READWRITE", "READONLY", "READONLY_OVERRIDE", "IMPORT"],
    missing: Code::NoMode,
    invalid: Code::InvalidMode,
};

const CONTRACT_CONFIGS: &[&str] = &[
    "compatibilityGroup",
    "defaultMetadata",
    "overrideMetadata",
    "defaultRuleSet",
    "overrideRuleSet",
];

impl Setting {
    /// The value in effect for a subject, or globally. Fails if another registry has stored a value
    /// that this one does not know.
    pub fn choice(&self, state: &State, subject: Option<&str>) -> ApiResult<&'static str> {
        self.inherited(state, subject, self.field)
            .map_or(Ok(self.fallback(state)), |value| self.parse(value))
    }

    pub fn get(&self, state: &State, request: &Request, subject: Option<&str>) -> ApiResult {
        let inherits =
            request.flag("defaultToGlobal") && state.settings(self.keytype, subject).is_none();
        self.show(state, subject.filter(|_| !inherits), self.missing)
    }

    pub fn delete(&self, state: &State, subject: Option<&str>) -> ApiResult {
        Ok(self
            .show(state, subject, Code::NoSubject)?
            .storing(self.tombstones(state, subject)))
    }

    pub fn tombstones(&self, state: &State, subject: Option<&str>) -> Vec<Record> {
        let stored = state.settings(self.keytype, subject);
        stored
            .map(|_| state.tombstones(&Key::new(self.keytype, subject)))
            .unwrap_or_default()
    }

    /// A field of the subject's settings, or else of the global ones.
    fn inherited<'a>(
        &self,
        state: &'a State,
        subject: Option<&str>,
        field: &str,
    ) -> Option<&'a Value> {
        let in_scope = |scope| {
            state
                .settings(self.keytype, scope)?
                .get(field)
                .filter(|value| !value.is_null())
        };
        in_scope(subject).or_else(|| in_scope(None))
    }

    fn fallback(&self, state: &State) -> &'static str {
        state
            .default_level
            .filter(|_| self.keytype == KeyType::Config)
            .unwrap_or(self.choices[0])
    }

    pub fn parse(&self, value: &Value) -> ApiResult<&'static str> {
        let Self { noun, choices, .. } = self;
        let found = choices
            .iter()
            .find(|choice| choice.eq_ignore_ascii_case(value.as_str().unwrap_or("")));
        found.copied().ok_or_else(|| {
            self.invalid.because(format!(
                "Invalid {noun} {value}. Use one of {}.",
                choices.join(", ")
            ))
        })
    }

    fn show(&self, state: &State, subject: Option<&str>, missing: Code) -> ApiResult {
        let stored = state.settings(self.keytype, subject);
        if let (Some(subject), None) = (subject, stored) {
            return Err(missing.because(format!(
                "Subject '{subject}' has no {} of its own.",
                self.noun
            )));
        }

        let mut fields = stored.cloned().unwrap_or_default();
        fields.retain(|name, value| {
            !value.is_null() && !["subject", "offset", "ts"].contains(&name.as_str())
        });
        let choice = self.inherited(state, subject, self.field).cloned();
        fields.insert(
            self.field.into(),
            choice.unwrap_or_else(|| self.fallback(state).into()),
        );
        Ok(Response::json(fields))
    }

    /// The stored fields, with the setting changed to `choice`.
    fn updated(&self, state: &State, subject: Option<&str>, choice: &str) -> Fields {
        let mut fields = state
            .settings(self.keytype, subject)
            .cloned()
            .unwrap_or_default();
        fields.insert(self.field.into(), choice.into());
        fields
    }
}

pub fn put_config(state: &State, request: &Request, subject: Option<&str>) -> ApiResult {
    let mut level = None;
    let mut normalize = None;
    for (name, value) in request.json::<Fields>()? {
        match name.as_str() {
            "normalize" if value.is_boolean() => normalize = Some((name, value)),
            _ if !is_set(&value) => {}
            "compatibility" | "compatibilityLevel" => level = Some(CONFIG.parse(&value)?),
            "alias" => return Err(unsupported("subject aliases")),
            name if CONTRACT_CONFIGS.contains(&name) => {
                return Err(unsupported(&format!("data contracts ({name})")));
            }
            _ => return Err(unsupported(&format!("the config {name}={value}"))),
        }
    }

    check_writable(state, subject)?;
    let level = match level {
        Some(level) => level,
        // Karapace cannot read a record that has no level.
        None if normalize.is_some() => CONFIG.choice(state, subject)?,
        None => CONFIG.parse(&Value::Null)?,
    };

    let mut fields = CONFIG.updated(state, subject, level);
    fields.extend(normalize.clone());
    let body: Fields = normalize
        .into_iter()
        .chain([("compatibility".into(), level.into())])
        .collect();
    Ok(Response::json(body).storing(vec![Key::new(KeyType::Config, subject).record(&fields)]))
}

pub fn put_mode(state: &State, request: &Request, subject: Option<&str>) -> ApiResult {
    let mode = match request.json::<Fields>()?.get("mode") {
        Some(Value::Null) => {
            return Ok(
                Response::json(json!({ "mode": null })).storing(MODE.tombstones(state, subject))
            );
        }
        given => MODE.parse(given.unwrap_or(&Value::Null))?,
    };

    let is_live = |subject| state.latest(subject, false).is_some();
    if mode == "IMPORT"
        && !request.flag("force")
        && !matches!(MODE.choice(state, subject), Ok("IMPORT"))
        && subject.map_or_else(|| state.subjects("").any(is_live), is_live)
    {
        return Err(
            Code::NotPermitted.because("Schemas exist already, so IMPORT mode needs ?force=true.")
        );
    }

    let record = Key::new(KeyType::Mode, subject).record(&MODE.updated(state, subject, mode));
    Ok(Response::json(json!({ "mode": mode })).storing(vec![record]))
}

pub fn normalizes(state: &State, subject: &str) -> bool {
    CONFIG
        .inherited(state, Some(subject), "normalize")
        .is_some_and(is_set)
}

pub fn check_writable(state: &State, subject: Option<&str>) -> ApiResult<()> {
    if MODE.choice(state, subject)?.starts_with("READONLY")
        || matches!(MODE.choice(state, None), Ok("READONLY_OVERRIDE"))
    {
        let scope = subject.map_or("The registry".into(), |subject| {
            format!("Subject '{subject}'")
        });
        return Err(Code::NotPermitted.because(format!("{scope} is in read-only mode.")));
    }
    Ok(())
}

/// Refuses a subject with an alias, which another registry may have stored.
pub fn check_no_alias(state: &State, subject: &str) -> ApiResult<()> {
    match state
        .settings(KeyType::Config, Some(subject))
        .and_then(|fields| first_set(fields, &["alias"]))
    {
        Some(_) => Err(unsupported(&format!(
            "subject aliases, and the config of '{subject}' has one"
        ))),
        None => Ok(()),
    }
}

/// Refuses a subject with a data contract in its config or its latest version. The registry that
/// stored the contract would pass it on to a new version, which this one can't do.
pub fn check_no_contract(state: &State, subject: &str) -> ApiResult<()> {
    if CONTRACT_CONFIGS.iter().any(|name| {
        CONFIG
            .inherited(state, Some(subject), name)
            .is_some_and(is_set)
    }) || state
        .latest(subject, false)
        .is_some_and(|latest| latest.stored.has_contract())
    {
        return Err(unsupported(&format!(
            "data contracts, and the config or latest version of '{subject}' has one"
        )));
    }
    Ok(())
}
