//! The grammar of SQL between `AND` and the sums.

use crate::Operand;
use crate::expression::Expression;
use crate::parser::{Parsed, Parser, RELATIONS, negated_if};

/// The limit of tokens bounds its recursion.
pub(super) fn negation(parser: &mut Parser) -> Parsed {
    if !parser.take("NOT") {
        return predicate(parser);
    }
    let (inner, height) = negation(parser)?;
    parser.node(Expression::Not(Box::new(inner)), height)
}

fn predicate(parser: &mut Parser) -> Parsed {
    let (left, mut height) = parser.sum()?;
    let mut operand = |parser: &mut Parser| {
        let (operand, its_height) = parser.sum()?;
        height = height.max(its_height);
        Ok(operand)
    };
    let mut is_negated = parser.take("NOT");
    let expression = if parser.take("LIKE") {
        Expression::Like(Box::new(left), parser.pattern()?)
    } else if parser.take("IN") {
        parser.expect("(")?;
        let mut list = vec![operand(parser)?];
        while parser.take(",") {
            list.push(operand(parser)?);
        }
        parser.expect(")")?;
        Expression::Among(Box::new(left), list)
    } else if is_negated {
        return parser.fail("expected IN or LIKE");
    } else if matches!(left, Expression::Field(_)) && parser.take("IS") {
        is_negated = parser.take("NOT");
        parser.expect("NULL")?;
        Expression::Equal(Box::new([left, Expression::Literal(Operand::Null)]))
    } else if let Some(sign) = ["=", "<>"].into_iter().find(|sign| parser.take(sign)) {
        is_negated = sign == "<>";
        Expression::Equal(Box::new([left, operand(parser)?]))
    } else if let Some((_, relation)) = RELATIONS.into_iter().find(|(sign, _)| parser.take(sign)) {
        Expression::Compare(relation, Box::new([left, operand(parser)?]))
    } else {
        return Ok((left, height));
    };
    parser.node(negated_if(is_negated, expression), height)
}
