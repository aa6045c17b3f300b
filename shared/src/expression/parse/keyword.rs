//! Parses terms that start with a word: `if`, `try`, `reduce`, `foreach`, `break` and function calls.

use super::super::builtins;
use super::super::syntax::{Fold, Kind, Term};
use super::accumulation::accumulates;
use super::diagnostics;
use super::lexer::Token;
use super::parser::{KEYWORDS, Parse, Parser};
use super::scope::{Function, Scope};
use crate::semantics;
use crate::value::Value;

impl Parser<'_> {
    pub(super) fn word(&mut self) -> Parse<Term> {
        let Token::Word(word) = &self.token else { return self.unexpected("a name") };
        let word = word.clone();
        let start = self.position;
        match word.as_str() {
            "import" | "include" => return self.fail(format!("`{word}` is not allowed: modules are not supported")),
            "if" | "try" | "reduce" | "foreach" => {}
            keyword if KEYWORDS.contains(&keyword) => return self.unexpected("an expression"),
            _ => {}
        }
        self.advance()?;
        match word.as_str() {
            "if" => self.condition(),
            "try" => self.try_catch(),
            "reduce" => self.fold(false),
            "foreach" => self.fold(true),
            "null" if !self.is("(") => Ok(self.literal(Value::Null)),
            "true" if !self.is("(") => Ok(self.literal(Value::Bool(true))),
            "false" if !self.is("(") => Ok(self.literal(Value::Bool(false))),
            "break" => self.break_to_label(),
            _ => self.call(word, start),
        }
    }

    fn break_to_label(&mut self) -> Parse<Term> {
        let Token::Variable(name) = &self.token else { return self.unexpected("`$label`") };
        let Some(up) = self.scopes.label(name) else { return self.fail(format!("label `${name}` is not defined here")) };
        self.advance()?;
        self.node(Kind::Break { up })
    }

    fn condition(&mut self) -> Parse<Term> {
        let comma_separates_outputs = std::mem::replace(&mut self.comma_separates_outputs, true);
        let mut branches = Vec::new();
        let mut otherwise = None;
        loop {
            let test = self.pipe()?;
            self.expect_word("then")?;
            let then = self.pipe()?;
            branches.push((test, then));
            if self.accept_word("elif")? {
                continue;
            }
            if self.accept_word("else")? {
                otherwise = Some(Box::new(self.pipe()?));
            }
            break;
        }
        self.comma_separates_outputs = comma_separates_outputs;
        self.expect_word("end")?;
        self.node(Kind::If(branches, otherwise))
    }

    fn try_catch(&mut self) -> Parse<Term> {
        let body = self.try_operand()?;
        let handler = if self.accept_word("catch")? { Some(Box::new(self.try_operand()?)) } else { None };
        self.node(Kind::Try(Box::new(body), handler))
    }

    /// Parses the operand of `try` or `catch`: a term with its suffixes.
    fn try_operand(&mut self) -> Parse<Term> {
        self.nested(|parser| {
            if parser.accept("-")? {
                let inner = parser.try_operand()?;
                parser.node(Kind::Negate(Box::new(inner)))
            } else {
                parser.postfix()
            }
        })
    }

    fn fold(&mut self, each: bool) -> Parse<Term> {
        let source = self.nested(Self::postfix)?;
        self.expect_word("as")?;
        let (patterns, names) = self.patterns()?;
        let slots = u32::try_from(names.len()).unwrap_or(u32::MAX);
        self.expect("(")?;
        let comma_separates_outputs = std::mem::replace(&mut self.comma_separates_outputs, true);
        let init = self.pipe()?;
        self.expect(";")?;
        self.scopes.push(Scope::Variables(names));
        let update = self.pipe()?;
        let extract = if each && self.accept(";")? { Some(self.pipe()?) } else { None };
        self.scopes.pop();
        self.comma_separates_outputs = comma_separates_outputs;
        self.expect(")")?;
        let accumulates = !each && patterns.len() == 1 && accumulates(&update);
        let fold = Box::new(Fold { source, patterns, slots, init, update, extract, accumulates });
        self.node(if each { Kind::Foreach(fold) } else { Kind::Reduce(fold) })
    }

    fn call(&mut self, name: String, start: usize) -> Parse<Term> {
        let mut args = Vec::new();
        if self.accept("(")? {
            let comma_separates_outputs = std::mem::replace(&mut self.comma_separates_outputs, true);
            loop {
                args.push(self.pipe()?);
                if !self.accept(";")? {
                    break;
                }
            }
            self.comma_separates_outputs = comma_separates_outputs;
            self.expect(")")?;
        }
        let arity = args.len();
        if let Some(found) = self.scopes.function(&name, arity) {
            return self.node(match found {
                Function::Local { up } => Kind::Call { up, args },
                Function::Parameter { up, index } => Kind::Parameter { up, index },
            });
        }
        self.semantics = self.semantics.max(semantics::since("builtin", &format!("{name}/{arity}")));
        if let Some(index) = self.prelude.iter().rposition(|(other, parameters)| *other == name && *parameters == arity) {
            return self.node(Kind::Prelude(u32::try_from(index).unwrap_or(u32::MAX), args));
        }
        let is_internal = name.starts_with('_') && !self.in_prelude;
        if let Some(special) = builtins::special(&name, arity).filter(|_| !is_internal) {
            return self.node(Kind::Special(special, args));
        }
        if let Some(native) = builtins::native(&name, arity).filter(|_| !is_internal) {
            return self.node(Kind::Native(native, args));
        }
        if self.is_probing {
            return Err(self.lexer.error(start, diagnostics::unknown_function(&name, arity, &[])));
        }
        let mut known: Vec<(&str, usize)> = builtins::names().collect();
        known.extend(self.prelude.iter().map(|(other, parameters)| (other.as_str(), *parameters)));
        known.extend(self.scopes.functions());
        known.retain(|(other, _)| !other.starts_with('_'));
        Err(self.lexer.error(start, diagnostics::unknown_function(&name, arity, &known)))
    }
}
