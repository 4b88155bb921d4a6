//! The grammar, from the loosest operators to the tightest: `OR`; `AND`; `=`, `<>` and `IS NULL`;
//! the other comparisons, `LIKE`, `BETWEEN` and `IN`; `+` and `-`; `*`, `/` and `%`; signs and
//! `NOT`. So `NOT a = b` is `(NOT a) = b`, as in ActiveMQ.

use std::cmp::Ordering;

use crate::expression::{Expression, Relation};
use crate::like::Pattern;
use crate::tokens::{self, Token};
use crate::{DEPTH_MAX, Invalid, Operand};

pub(crate) const RELATIONS: [(&str, Relation); 4] = [
    ("<", Ordering::is_lt),
    ("<=", Ordering::is_le),
    (">", Ordering::is_gt),
    (">=", Ordering::is_ge),
];

/// An expression, and the height of its tree.
type Node = (Expression, usize);
/// A parsed expression, or the reason why it is invalid.
pub(crate) type Parsed = Result<Node, Invalid>;
/// A function that parses one rule of the grammar.
type Rule = fn(&mut Parser) -> Parsed;

/// A recursive-descent parser for selectors.
pub(crate) struct Parser<'a> {
    source: &'a str,
    /// The remaining tokens with their positions, in reverse order, so that `pop` gives the next.
    tokens: Vec<(Token, usize)>,
    depth: usize,
    /// In the SQL dialect, the rule for the operands of `AND`. `None` in a JMS selector.
    sql: Option<Rule>,
}

pub(crate) fn parse(
    source: &str,
    mut tokens: Vec<(Token, usize)>,
    sql: Option<Rule>,
) -> Result<Expression, Invalid> {
    tokens.reverse();
    let mut parser = Parser {
        source,
        tokens,
        depth: 0,
        sql,
    };
    let (expression, _) = parser.or()?;
    if !parser.tokens.is_empty() {
        return parser.fail("expected an operator");
    }
    parser.condition(expression)
}

impl Parser<'_> {
    fn or(&mut self) -> Parsed {
        self.row("OR", Self::and, Expression::Or)
    }

    fn and(&mut self) -> Parsed {
        self.row(
            "AND",
            |parser| parser.sql.unwrap_or(|it| it.equality())(parser),
            Expression::And,
        )
    }

    /// Parses one or more operands that are joined by the keyword `word`.
    fn row(
        &mut self,
        word: &str,
        part: fn(&mut Self) -> Parsed,
        join: fn(Vec<Expression>) -> Expression,
    ) -> Parsed {
        let (first, mut height) = part(self)?;
        if !self.sees(word) {
            return Ok((first, height));
        }
        let mut parts = vec![self.condition(first)?];
        while self.take(word) {
            let next = part(self)?;
            height = height.max(next.1);
            parts.push(self.condition(next.0)?);
        }
        self.node(join(parts), height)
    }

    fn equality(&mut self) -> Parsed {
        let mut left = self.comparison()?;
        loop {
            let (is_negated, right) = if self.take("IS") {
                let is_negated = self.take("NOT");
                self.expect("NULL")?;
                (is_negated, (Expression::Literal(Operand::Null), 0))
            } else if self.sees("=") || self.sees("<>") {
                let is_negated = self.sees("<>");
                self.tokens.pop();
                let right = self.comparison()?;
                self.check_equal(&left.0, &right.0)?;
                (is_negated, right)
            } else {
                return Ok(left);
            };
            let equal = Expression::Equal(Box::new([left.0, right.0]));
            left = self.node(negated_if(is_negated, equal), left.1.max(right.1))?;
        }
    }

    fn comparison(&mut self) -> Parsed {
        let mut left = self.sum()?;
        loop {
            let is_negated = self.take("NOT");
            let relation = RELATIONS
                .into_iter()
                .find(|(sign, _)| !is_negated && self.sees(sign));
            let (value, mut height) = left;
            let expression = if let Some((_, relation)) = relation {
                self.tokens.pop();
                let value = self.ordered(value)?;
                Expression::Compare(relation, Box::new([value, self.bound(&mut height)?]))
            } else if self.take("BETWEEN") {
                let value = self.ordered(value)?;
                let low = self.bound(&mut height)?;
                self.expect("AND")?;
                Expression::Between {
                    is_negated,
                    operands: Box::new([value, low, self.bound(&mut height)?]),
                }
            } else if self.take("LIKE") {
                negated_if(
                    is_negated,
                    Expression::Like(Box::new(value), self.pattern()?),
                )
            } else if self.take("IN") {
                let Expression::Field(name) = value else {
                    return self.fail("IN needs a name on its left");
                };
                negated_if(is_negated, Expression::In(name, self.list()?))
            } else if is_negated {
                return self.fail("expected BETWEEN, IN or LIKE");
            } else {
                return Ok((value, height));
            };
            left = self.node(expression, height)?;
        }
    }

    /// Parses the right side of `<`, `<=`, `>` or `>=`, or a bound of `BETWEEN`.
    fn bound(&mut self, height: &mut usize) -> Result<Expression, Invalid> {
        let bound = self.sum()?;
        *height = bound.1.max(*height);
        self.ordered(bound.0)
    }

    pub(crate) fn pattern(&mut self) -> Result<Pattern, Invalid> {
        let text = self.string()?;
        if !self.take("ESCAPE") {
            return Ok(Pattern::new(&text, None, false));
        }
        match self.string()? {
            escape if escape.chars().count() == 1 => Ok(Pattern::new(
                &text,
                escape.chars().next(),
                self.sql.is_some(),
            )),
            _ => self.fail("ESCAPE needs one character"),
        }
    }

    fn list(&mut self) -> Result<Vec<String>, Invalid> {
        self.expect("(")?;
        let mut list = vec![self.string()?];
        while self.take(",") {
            list.push(self.string()?);
        }
        self.expect(")").map(|()| list)
    }

    pub(crate) fn sum(&mut self) -> Parsed {
        self.arithmetic(&["+", "-"], Self::product)
    }

    fn product(&mut self) -> Parsed {
        self.arithmetic(&["*", "/", "%"], Self::unary)
    }

    fn arithmetic(&mut self, signs: &[&str], part: fn(&mut Self) -> Parsed) -> Parsed {
        let mut left = part(self)?;
        while let Some(sign) = signs.iter().find(|sign| self.take(sign)) {
            let right = part(self)?;
            let expression =
                Expression::Arithmetic(sign.as_bytes()[0], Box::new([left.0, right.0]));
            left = self.node(expression, left.1.max(right.1))?;
        }
        Ok(left)
    }

    fn unary(&mut self) -> Parsed {
        if self.depth > DEPTH_MAX {
            return self.too_deep();
        }
        self.depth += 1;
        let node = if self.take("+") {
            self.unary()
        } else if self.take("-") {
            self.negative()
        } else if self.sql.is_none() && self.take("NOT") {
            let (inner, height) = self.unary()?;
            self.node(Expression::Not(Box::new(self.condition(inner)?)), height)
        } else if self.take("(") {
            let inner = self.or()?;
            self.expect(")").map(|()| inner)
        } else {
            self.leaf().map(|leaf| (leaf, 0))
        };
        self.depth -= 1;
        node
    }

    fn negative(&mut self) -> Parsed {
        if self
            .tokens
            .pop_if(|(token, _)| *token == Token::LongLimit)
            .is_some()
        {
            return Ok((Expression::Literal(Operand::Long(i64::MIN)), 0));
        }
        let (inner, height) = self.unary()?;
        self.node(Expression::Negative(Box::new(inner)), height)
    }

    fn leaf(&mut self) -> Result<Expression, Invalid> {
        let leaf = match self.tokens.last().map(|(token, _)| token) {
            Some(Token::Name(name)) => Expression::Field(name.clone()),
            Some(Token::Text(text)) => Expression::Literal(Operand::Text(text.clone().into())),
            Some(Token::Literal(number)) => Expression::Literal(number.clone()),
            Some(Token::LongLimit) => Expression::Literal(Operand::Double(-(i64::MIN as f64))),
            Some(Token::Symbol("TRUE")) => Expression::Literal(Operand::Bool(true)),
            Some(Token::Symbol("FALSE")) => Expression::Literal(Operand::Bool(false)),
            Some(Token::Symbol("NULL")) if self.sql.is_none() => Expression::Literal(Operand::Null),
            Some(Token::Symbol("UTC")) => {
                self.tokens.pop();
                self.expect("(")?;
                return self.expect(")").map(|()| Expression::Field("UTC".into()));
            }
            Some(Token::Symbol("XPATH" | "XQUERY")) => {
                return self.fail("XPath and XQuery are not supported");
            }
            _ => return self.fail("expected a value"),
        };
        self.tokens.pop();
        if matches!(leaf, Expression::Field(_)) && self.sees("(") {
            return self.fail("functions are not supported");
        }
        Ok(leaf)
    }

    fn string(&mut self) -> Result<String, Invalid> {
        match self
            .tokens
            .pop_if(|(token, _)| matches!(token, Token::Text(_)))
        {
            Some((Token::Text(text), _)) => Ok(text),
            _ => self.fail("expected a string"),
        }
    }
}

/// Tokens and checks.
impl Parser<'_> {
    fn sees(&self, symbol: &str) -> bool {
        matches!(self.tokens.last(), Some((Token::Symbol(next), _)) if *next == symbol)
    }

    pub(crate) fn take(&mut self, symbol: &str) -> bool {
        self.sees(symbol) && self.tokens.pop().is_some()
    }

    pub(crate) fn expect(&mut self, symbol: &str) -> Result<(), Invalid> {
        if self.take(symbol) {
            Ok(())
        } else {
            self.fail(&format!("expected {symbol}"))
        }
    }

    pub(crate) fn fail<T>(&self, why: &str) -> Result<T, Invalid> {
        Err(tokens::invalid(
            self.source,
            self.tokens.last().map_or(self.source.len(), |(_, at)| *at),
            why,
        ))
    }

    fn too_deep<T>(&self) -> Result<T, Invalid> {
        self.fail(&format!(
            "more than {DEPTH_MAX} operators or parentheses within each other"
        ))
    }

    /// Makes a node, unless the tree gets too deep. `below` is the height of its highest operand.
    pub(crate) fn node(&self, expression: Expression, below: usize) -> Parsed {
        if below < DEPTH_MAX {
            Ok((expression, below + 1))
        } else {
            self.too_deep()
        }
    }

    fn condition(&self, expression: Expression) -> Result<Expression, Invalid> {
        if self.sql.is_some()
            || expression.is_condition()
            || matches!(expression, Expression::Field(_))
        {
            return Ok(expression);
        }
        self.fail("expected a condition")
    }

    fn ordered(&self, expression: Expression) -> Result<Expression, Invalid> {
        if expression.is_condition() || matches!(expression, Expression::Literal(Operand::Text(_)))
        {
            return self.fail("only numbers have an order");
        }
        Ok(expression)
    }

    fn check_equal(&self, left: &Expression, right: &Expression) -> Result<(), Invalid> {
        use Expression::Literal;
        match (left, right) {
            (Literal(Operand::Null), _) | (_, Literal(Operand::Null)) => {
                self.fail("NULL needs IS or IS NOT")
            }
            (Literal(Operand::Bool(_)), Literal(_)) if !right.is_condition() => {
                self.fail("a boolean equals only a boolean")
            }
            _ => Ok(()),
        }
    }
}

pub(crate) fn negated_if(is_negated: bool, expression: Expression) -> Expression {
    if is_negated {
        Expression::Not(Box::new(expression))
    } else {
        expression
    }
}
