//! Evaluates an expression for one message, in three-valued logic: a truth of `None` is unknown.

use std::cmp::Ordering;

use crate::expression::{Expression, Relation};
use crate::{BYTES_MAX, Operand};

/// This many bytes of a string cost one step.
const STEP_BYTES: usize = 64;

/// The state of one evaluation, which counts its steps.
pub(crate) struct Evaluation<'a, 'f> {
    pub field: &'f dyn Fn(&str) -> Operand<'a>,
    pub converts: bool,
    pub steps: usize,
}

impl<'a> Evaluation<'a, '_> {
    pub(crate) fn truth(&mut self, expression: &'a Expression) -> Option<bool> {
        self.steps += 1;
        match expression {
            Expression::Equal(operands) => {
                match (self.value(&operands[0]), self.value(&operands[1])) {
                    (Operand::Null, Operand::Null) => Some(true),
                    (Operand::Null, _) => None,
                    (left, right) => {
                        Some(left.compare(&right, self.converts) == Some(Ordering::Equal))
                    }
                }
            }
            Expression::Compare(relation, operands) => {
                let left = self.value(&operands[0]);
                self.compare(&left, *relation, &operands[1])
            }
            Expression::Between {
                is_negated,
                operands,
            } => {
                let value = self.value(&operands[0]);
                let [low, high]: [Relation; 2] = match is_negated {
                    true => [Ordering::is_lt, Ordering::is_gt],
                    false => [Ordering::is_ge, Ordering::is_le],
                };
                let sides = [
                    self.compare(&value, low, &operands[1]),
                    self.compare(&value, high, &operands[2]),
                ];
                decide(*is_negated, sides.into_iter())
            }
            Expression::Like(value, pattern) => match self.value(value) {
                Operand::Null => None,
                Operand::Text(text) => pattern.matches(&text, &mut self.steps),
                _ => Some(false),
            },
            Expression::In(name, list) => {
                let Operand::Text(text) = (self.field)(name) else {
                    return None;
                };
                self.steps += list.len();
                Some(list.iter().any(|item| *item == text))
            }
            // Only the SQL dialect has this expression, and its own module evaluates it.
            Expression::Among(..) => None,
            Expression::Not(inner) => self.truth(inner).map(|is| !is),
            Expression::And(parts) => decide(false, parts.iter().map(|part| self.truth(part))),
            Expression::Or(parts) => decide(true, parts.iter().map(|part| self.truth(part))),
            _ => match self.value(expression) {
                Operand::Null => None,
                value => Some(value == Operand::Bool(true)),
            },
        }
    }

    fn compare(
        &mut self,
        left: &Operand<'a>,
        relation: Relation,
        right: &'a Expression,
    ) -> Option<bool> {
        let right = self.value(right);
        let is_known = *left != Operand::Null && right != Operand::Null;
        is_known.then(|| left.compare(&right, self.converts).is_some_and(relation))
    }

    pub(crate) fn value(&mut self, expression: &'a Expression) -> Operand<'a> {
        let value = match expression {
            Expression::Literal(Operand::Text(text)) => Operand::Text((**text).into()),
            Expression::Literal(value) => value.clone(),
            Expression::Field(name) => (self.field)(name),
            Expression::Negative(inner) => match self.value(inner) {
                Operand::Long(n) => Operand::Long(n.wrapping_neg()),
                Operand::Float(n) => Operand::Float(-n),
                Operand::Double(n) => Operand::Double(-n),
                other => other
                    .integer()
                    .map_or(Operand::Null, |n| Operand::Int((n as i32).wrapping_neg())),
            },
            Expression::Arithmetic(sign, operands) => {
                let left = self.value(&operands[0]);
                let right = self.value(&operands[1]);
                compute(*sign, &left, &right).unwrap_or(Operand::Null)
            }
            _ => self.truth(expression).map_or(Operand::Null, Operand::Bool),
        };
        self.steps += 1 + if let Operand::Text(text) = &value {
            text.len() / STEP_BYTES
        } else {
            0
        };
        value
    }
}

/// `OR` if `decisive` is true, and else `AND`.
pub(crate) fn decide(decisive: bool, parts: impl Iterator<Item = Option<bool>>) -> Option<bool> {
    let mut result = Some(!decisive);
    for part in parts {
        if part == Some(decisive) {
            return part;
        }
        result = result.and(part);
    }
    result
}

fn compute<'a>(sign: u8, left: &Operand, right: &Operand) -> Option<Operand<'a>> {
    if let (b'+', Operand::Text(text)) = (sign, left) {
        let is_known = !matches!(right, Operand::Null | Operand::Other) && text.len() <= BYTES_MAX;
        return is_known.then(|| Operand::Text(format!("{text}{right}").into()));
    }

    if let (b'+' | b'-' | b'*', Some(one), Some(other)) = (sign, left.integer(), right.integer()) {
        let result = match sign {
            b'+' => one.wrapping_add(other),
            b'-' => one.wrapping_sub(other),
            _ => one.wrapping_mul(other),
        };
        let is_long = [left, right]
            .iter()
            .any(|operand| matches!(operand, Operand::Long(_)));
        return Some(if is_long {
            Operand::Long(result)
        } else {
            Operand::Int(result as i32)
        });
    }

    let one = left.double()?;
    let other = right.double()?;
    Some(Operand::Double(match sign {
        b'+' => one + other,
        b'-' => one - other,
        b'*' => one * other,
        b'/' => one / other,
        _ => one % other,
    }))
}
