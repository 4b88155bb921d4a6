//! The value of an SQL expression for one message. Null is unknown.

use std::cmp::Ordering;

use crate::Operand::{self, Bool, Double, Long, Null, Text};
use crate::evaluate::{Evaluation, decide};
use crate::expression::Expression;

pub(super) fn value<'a>(of: &mut Evaluation<'a, '_>, expression: &'a Expression) -> Operand<'a> {
    of.steps += 1;
    let truth = match expression {
        Expression::Negative(inner) => {
            return compute(b'-', &Long(0), &value(of, inner)).unwrap_or(Null);
        }
        Expression::Arithmetic(sign, pair) => {
            return compute(*sign, &value(of, &pair[0]), &value(of, &pair[1])).unwrap_or(Null);
        }
        Expression::Equal(pair) if matches!(pair[1], Expression::Literal(Null)) => {
            Some(value(of, &pair[0]) == Null)
        }
        Expression::Equal(pair) => known(of, pair).map(|[left, right]| is_equal(&left, &right)),
        Expression::Compare(relation, pair) => {
            known(of, pair).map(|[left, right]| order(&left, &right).is_some_and(relation))
        }
        Expression::Like(text, pattern) => match value(of, text) {
            Text(text) => pattern.matches(&text, &mut of.steps),
            _ => None,
        },
        Expression::Among(left, list) => {
            let left = value(of, left);
            (left != Null).then(|| list.iter().any(|item| is_equal(&left, &value(of, item))))
        }
        Expression::Not(inner) => truth(of, inner).map(|is| !is),
        Expression::And(parts) => decide(false, parts.iter().map(|part| truth(of, part))),
        Expression::Or(parts) => decide(true, parts.iter().map(|part| truth(of, part))),
        _ => return of.value(expression),
    };
    truth.map_or(Null, Bool)
}

fn truth<'a>(of: &mut Evaluation<'a, '_>, expression: &'a Expression) -> Option<bool> {
    if let Bool(is) = value(of, expression) {
        Some(is)
    } else {
        None
    }
}

fn known<'a>(of: &mut Evaluation<'a, '_>, pair: &'a [Expression; 2]) -> Option<[Operand<'a>; 2]> {
    Some([value(of, &pair[0]), value(of, &pair[1])]).filter(|pair| !pair.contains(&Null))
}

fn is_equal(left: &Operand, right: &Operand) -> bool {
    left == right || order(left, right) == Some(Ordering::Equal)
}

fn order(left: &Operand, right: &Operand) -> Option<Ordering> {
    match (left, right) {
        (Text(left), Text(right)) => Some(left.cmp(right)),
        (Long(left), Long(right)) => Some(left.cmp(right)),
        _ => left.double()?.partial_cmp(&right.double()?),
    }
}

/// RabbitMQ's integers have no limit. Here a result beyond 64 bits becomes a double.
fn compute<'a>(sign: u8, left: &Operand, right: &Operand) -> Option<Operand<'a>> {
    let exact = left
        .integer()
        .zip(right.integer())
        .and_then(|(left, right)| match sign {
            b'+' => left.checked_add(right),
            b'-' => left.checked_sub(right),
            b'*' => left.checked_mul(right),
            b'%' => (right != 0).then(|| left.wrapping_rem(right)),
            _ => None,
        });
    let left = left.double()?;
    let right = right.double()?;
    exact.map(Long).or(match sign {
        b'+' => Some(Double(left + right)),
        b'-' => Some(Double(left - right)),
        b'*' => Some(Double(left * right)),
        b'/' if right != 0.0 => Some(Double(left / right)),
        _ => None,
    })
}
