//! A recursive descent parser with operator precedence. Names are resolved while parsing: functions and variables must be
//! defined before their use.
//!
//! Recursion is limited by [`NESTING_MAX`], and the height of the tree by [`HEIGHT_MAX`], so that parsing, evaluating and
//! dropping a tree cannot overflow the stack.

use super::super::SyntaxError;
use super::super::syntax::{Definition, Kind, Term};
use super::lexer::{Lexer, Token};
use super::scope::Scopes;
use crate::semantics;
use crate::value::Value;
use std::borrow::Cow;
use std::collections::BTreeMap;

/// Limit for recursive calls of the parser; a parenthesis takes two. More than people write, and less than 1 MiB of stack.
pub(super) const NESTING_MAX: u32 = 128;
/// Also limits chains such as `1 + 1 + …`, whose height is their length.
const HEIGHT_MAX: u16 = 160;

/// Precedence of `,`, the weakest operator except `|`.
pub(super) const COMMA: u8 = 2;

pub(super) const KEYWORDS: &[&str] = &[
    "def", "if", "then", "elif", "else", "end", "as", "reduce", "foreach", "try", "catch", "label", "import", "include", "and", "or",
    "__loc__",
];

pub(in super::super) struct Parsed {
    pub term: Term,
    /// Sorted names of the variables that the source does not define.
    pub free: Vec<String>,
    /// The highest semantics version that a builtin in the source requires.
    pub semantics: u32,
}

/// `prelude`: names and arities of the functions of the prelude.
pub(in super::super) fn parse_expression(source: &str, prelude: &[(String, usize)]) -> Result<Parsed, SyntaxError> {
    let mut parser = Parser::new(source, prelude)?;
    let term = parser.pipe()?;
    parser.expect_end()?;
    // Free variables were numbered in order of appearance, but must be numbered in order of their names.
    let free = parser.free;
    let mut order = vec![0u32; free.len()];
    for (index, number) in (0u32..).zip(free.values()) {
        if let Some(slot) = order.get_mut(*number as usize) {
            *slot = index;
        }
    }
    let mut term = term;
    if order.iter().zip(0u32..).any(|(index, number)| *index != number) {
        let mut second = Parser::new(source, prelude)?;
        second.free = free.keys().cloned().zip(0..).collect();
        term = second.pipe()?;
    }
    Ok(Parsed { term, free: free.into_keys().collect(), semantics: parser.semantics })
}

/// [`Parsed::semantics`], or `None` if `source` is no expression.
pub(in super::super) fn probe_semantics(source: &str, prelude: &[(String, usize)]) -> Option<u32> {
    let mut parser = Parser { is_probing: true, ..Parser::new(source, prelude).ok()? };
    parser.pipe().and_then(|_| parser.expect_end()).ok()?;
    Some(parser.semantics)
}

/// Parses a sequence of `def`s. Each function can use itself and the previous ones.
pub(in super::super) fn parse_definitions(source: &str) -> Result<Vec<(String, usize, Definition)>, SyntaxError> {
    let mut parser = Parser::new(source, &[])?;
    parser.in_prelude = true;
    let mut found = Vec::new();
    while parser.is_word("def") {
        let (name, arity, definition) = parser.definition(true)?;
        found.push((name, arity, definition));
    }
    parser.expect_end()?;
    Ok(found)
}

pub(super) struct Parser<'s> {
    pub(super) lexer: Lexer<'s>,
    pub(super) token: Token,
    pub(super) position: usize,
    pub(super) scopes: Scopes,
    pub(super) free: BTreeMap<String, u32>,
    pub(super) semantics: u32,
    pub(super) prelude: Cow<'s, [(String, usize)]>,
    /// Whether the prelude is being parsed, which may use native functions that start with `_`.
    pub(super) in_prelude: bool,
    /// No one reads the error, so no similar name is looked for.
    pub(super) is_probing: bool,
    /// Whether `,` separates outputs here. Within `{a: …}` it separates fields.
    pub(super) comma_separates_outputs: bool,
    nesting: u32,
}

pub(super) type Parse<T> = Result<T, SyntaxError>;

impl<'s> Parser<'s> {
    fn new(source: &'s str, prelude: &'s [(String, usize)]) -> Parse<Self> {
        let mut parser = Self {
            lexer: Lexer::new(source),
            token: Token::End,
            position: 0,
            scopes: Scopes::default(),
            free: BTreeMap::new(),
            semantics: semantics::BASELINE,
            prelude: Cow::Borrowed(prelude),
            in_prelude: false,
            is_probing: false,
            comma_separates_outputs: true,
            nesting: 0,
        };
        parser.advance()?;
        Ok(parser)
    }

    pub(super) fn advance(&mut self) -> Parse<Token> {
        let (token, position) = self.lexer.next()?;
        self.position = position;
        Ok(std::mem::replace(&mut self.token, token))
    }

    pub(super) fn fail<T>(&self, message: impl Into<String>) -> Parse<T> {
        Err(self.lexer.error(self.position, message))
    }

    pub(super) fn is(&self, symbol: &str) -> bool {
        matches!(self.token, Token::Symbol(found) if found == symbol)
    }

    pub(super) fn is_word(&self, word: &str) -> bool {
        matches!(&self.token, Token::Word(found) if found == word)
    }

    pub(super) fn accept(&mut self, symbol: &str) -> Parse<bool> {
        let found = self.is(symbol);
        if found {
            self.advance()?;
        }
        Ok(found)
    }

    pub(super) fn expect(&mut self, symbol: &str) -> Parse<()> {
        if self.accept(symbol)? { Ok(()) } else { self.unexpected(&format!("`{symbol}`")) }
    }

    pub(super) fn accept_word(&mut self, word: &str) -> Parse<bool> {
        let found = self.is_word(word);
        if found {
            self.advance()?;
        }
        Ok(found)
    }

    pub(super) fn expect_word(&mut self, word: &str) -> Parse<()> {
        if self.accept_word(word)? { Ok(()) } else { self.unexpected(&format!("`{word}`")) }
    }

    pub(super) fn expect_end(&self) -> Parse<()> {
        if self.token == Token::End { Ok(()) } else { self.unexpected("the end of the expression") }
    }

    pub(super) fn unexpected<T>(&self, expected: &str) -> Parse<T> {
        let found = match &self.token {
            Token::End => "the end of the expression".to_owned(),
            Token::Word(word) => format!("`{word}`"),
            Token::Field(name) => format!("`.{name}`"),
            Token::Variable(name) => format!("`${name}`"),
            Token::Number(number) => format!("`{}`", number.to_json()),
            Token::Quote => "a string".to_owned(),
            Token::Format(name) => format!("`@{name}`"),
            Token::Symbol(symbol) => format!("`{symbol}`"),
        };
        self.fail(format!("expected {expected}, found {found}"))
    }

    pub(super) fn nested<T>(&mut self, inner: impl FnOnce(&mut Self) -> Parse<T>) -> Parse<T> {
        self.nesting += 1;
        if self.nesting > NESTING_MAX {
            return self.fail("too deeply nested");
        }
        let result = inner(self);
        self.nesting -= 1;
        result
    }

    pub(super) fn node(&self, kind: Kind) -> Parse<Term> {
        let (below, single_output) = kind.shape();
        let height = below.saturating_add(1);
        if height > HEIGHT_MAX {
            return self.fail("too deeply nested, or too many chained operators");
        }
        Ok(Term { kind, height, single_output })
    }

    pub(super) fn literal(&self, value: Value) -> Term {
        Term { kind: Kind::Literal(value), height: 1, single_output: true }
    }

    /// Parses a term in brackets, where `,` separates outputs.
    pub(super) fn bracketed(&mut self, close: &str) -> Parse<Term> {
        let comma_separates_outputs = std::mem::replace(&mut self.comma_separates_outputs, true);
        let term = self.pipe()?;
        self.comma_separates_outputs = comma_separates_outputs;
        self.expect(close)?;
        Ok(term)
    }

    pub(super) fn pipe(&mut self) -> Parse<Term> {
        let first = self.expression(if self.comma_separates_outputs { COMMA } else { COMMA + 1 })?;
        if !self.is("|") {
            return Ok(first);
        }
        let mut stages = vec![first];
        while self.accept("|")? {
            stages.push(self.expression(if self.comma_separates_outputs { COMMA } else { COMMA + 1 })?);
        }
        self.node(Kind::Pipe(stages))
    }
}
