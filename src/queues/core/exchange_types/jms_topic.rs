//! The selectors of an `x-jms-topic` exchange. RabbitMQ's JMS client compiles a selector to an
//! Erlang term, such as `{'>',{'ident',<<"price">>},10}.`, which is translated back here.

use std::collections::BTreeMap;

use tabmq_selector::{BYTES_MAX, DEPTH_MAX, Operand, Selector};

use crate::jms::fields::operand;
use crate::{Message, Table, Value};

const ARGUMENT: &str = "rjms_erlang_selector";

/// The parsed selector of one binding.
#[derive(Debug, Clone)]
pub(crate) struct TopicSelector {
    selector: Selector,
    /// The header behind each identifier. A header's own name need not be a valid identifier.
    headers: BTreeMap<String, String>,
}

impl TopicSelector {
    pub(crate) fn matches(&self, message: &Message) -> bool {
        let field = |name: &str| {
            let value = self
                .headers
                .get(name)
                .and_then(|header| message.header(header));
            value.map_or(Operand::Null, operand)
        };
        self.selector.matches(&field, &mut 0)
    }
}

/// Reads the selector in a binding's arguments. The error says what is wrong with it.
pub(crate) fn parse(arguments: &Table) -> Result<TopicSelector, String> {
    let text = arguments
        .get(ARGUMENT)
        .and_then(Value::as_str)
        .ok_or(format!("'{ARGUMENT}' must be a string"))?;
    if text.len() > BYTES_MAX {
        return Err(format!("a selector has at most {BYTES_MAX} bytes"));
    }

    let mut rest = text;
    let mut headers = BTreeMap::new();
    let term = Term::read(&mut rest, 0).filter(|_| rest.trim() == ".");
    let source = term.and_then(|term| term.translate(&mut headers));
    let selector = source.and_then(|source| Selector::parse(&source).ok()?);
    Ok(TopicSelector {
        selector: selector.ok_or(format!("'{ARGUMENT}' is no compiled selector"))?,
        headers,
    })
}

/// An Erlang term.
enum Term {
    /// An atom or a number.
    Word(String),
    Binary(String),
    Tuple(Vec<Term>),
    List(Vec<Term>),
}

/// Skips white space and this token, if it comes next.
fn take(rest: &mut &str, token: &str) -> bool {
    rest.trim_start()
        .strip_prefix(token)
        .map(|after| *rest = after)
        .is_some()
}

/// Reads up to the closing quote.
fn quoted(rest: &mut &str, quote: char) -> Option<String> {
    let mut text = String::new();
    let mut characters = rest.chars();
    loop {
        text.push(match characters.next()? {
            '\\' => match characters.next()? {
                'n' => '\n',
                'r' => '\r',
                't' => '\t',
                escaped => escaped,
            },
            end if end == quote => break,
            character => character,
        });
    }
    *rest = characters.as_str();
    Some(text)
}

impl Term {
    fn read(rest: &mut &str, depth: usize) -> Option<Self> {
        let items = |rest: &mut &str, end| {
            let mut items = Vec::new();
            while !take(rest, end) {
                (depth < DEPTH_MAX && (items.is_empty() || take(rest, ","))).then_some(())?;
                items.push(Self::read(rest, depth + 1)?);
            }
            Some(items)
        };
        if take(rest, "{") {
            items(rest, "}").map(Self::Tuple)
        } else if take(rest, "[") {
            items(rest, "]").map(Self::List)
        } else if take(rest, "'") {
            quoted(rest, '\'').map(Self::Word)
        } else if take(rest, "<<") {
            let text = if take(rest, "\"") {
                quoted(rest, '"')?
            } else {
                String::new()
            };
            take(rest, "/utf8");
            take(rest, ">>").then_some(Self::Binary(text))
        } else {
            let text = rest.trim_start();
            let end = text.find(|it: char| !it.is_ascii_alphanumeric() && !"_+-.".contains(it));
            let word = text[..end.unwrap_or(text.len())].trim_end_matches('.');
            *rest = &text[word.len()..];
            (!word.is_empty()).then(|| Self::Word(word.into()))
        }
    }

    /// The term in the syntax of JMS.
    fn translate(&self, headers: &mut BTreeMap<String, String>) -> Option<String> {
        let (operator, operands) = match self {
            Self::Word(word) => {
                let is_number = word.parse::<f64>().is_ok_and(f64::is_finite);
                return (is_number || word == "true" || word == "false").then(|| word.clone());
            }
            Self::Binary(text) => return Some(format!("'{}'", text.replace('\'', "''"))),
            Self::List(items) => {
                let items: Option<Vec<_>> =
                    items.iter().map(|item| item.translate(headers)).collect();
                return Some(format!("({})", items?.join(",")));
            }
            Self::Tuple(items) => match items.split_first()? {
                (Self::Word(operator), operands) => (operator.as_str(), operands),
                _ => return None,
            },
        };

        let operands = match (operator, operands) {
            ("ident", [Self::Binary(header)]) => {
                let name = format!("h{}", headers.len());
                headers.insert(name.clone(), header.clone());
                return Some(name);
            }
            ("like" | "not_like", [_, _, Self::Word(escape)]) if escape == "no_escape" => {
                &operands[..2]
            }
            _ => operands,
        };

        let operands: Vec<_> = operands
            .iter()
            .map(|it| it.translate(headers))
            .collect::<Option<_>>()?;
        let keyword = operator.replace('_', " ");
        Some(match (operator, &operands[..]) {
            ("not" | "-" | "+", [only]) => format!("({operator} {only})"),
            ("is_null", [only]) => format!("({only} is null)"),
            ("not_null", [only]) => format!("({only} is not null)"),
            ("range", [low, high]) => format!("{low} and {high}"),
            ("between" | "not_between", [value, low, high]) => {
                format!("({value} {keyword} {low} and {high})")
            }
            ("like" | "not_like", [value, like, escape]) => {
                format!("({value} {keyword} {like} escape {escape})")
            }
            (
                "and" | "or" | "=" | "<>" | "<" | "<=" | ">" | ">=" | "+" | "-" | "*" | "/" | "in"
                | "not_in" | "like" | "not_like" | "between" | "not_between",
                [left, right],
            ) => format!("({left} {keyword} {right})"),
            _ => return None,
        })
    }
}
