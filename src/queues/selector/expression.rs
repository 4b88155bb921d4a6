//! The tree of a selector.

use std::cmp::Ordering;

use crate::Operand;
use crate::like::Pattern;

/// True for the orders of its operands that fulfil a comparison.
pub(crate) type Relation = fn(Ordering) -> bool;

/// A node of a selector's syntax tree.
#[derive(Debug, Clone)]
pub(crate) enum Expression {
    Literal(Operand<'static>),
    Field(String),
    Negative(Box<Self>),
    /// The operator is one of `+-*/%`.
    Arithmetic(u8, Box<[Self; 2]>),
    /// Also `IS NULL`, with that literal on the right.
    Equal(Box<[Self; 2]>),
    Compare(Relation, Box<[Self; 2]>),
    /// The value, then its bounds.
    Between {
        is_negated: bool,
        operands: Box<[Self; 3]>,
    },
    Like(Box<Self>, Pattern),
    In(String, Vec<String>),
    /// The `IN` of SQL.
    Among(Box<Self>, Vec<Self>),
    Not(Box<Self>),
    And(Vec<Self>),
    Or(Vec<Self>),
}

impl Expression {
    /// True if its value is always a boolean or unknown.
    pub(crate) fn is_condition(&self) -> bool {
        match self {
            Self::Literal(value) => matches!(value, Operand::Bool(_) | Operand::Null),
            Self::Field(_) | Self::Negative(_) | Self::Arithmetic(..) => false,
            _ => true,
        }
    }
}
