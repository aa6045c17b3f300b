//! Checks the error rules of a connector, and finds the one that fits a response.

use super::compile::{Checker, CompiledRule, Rules};
use super::request::evaluate;
use super::{Answer, CompiledConnector, ErrorRule, Failure, Meaning};
use crate::expression::Variables;
use crate::value::Value;

/// Characters of an explanation. It enters the log.
const EXPLANATION_LEN_MAX: usize = 400;

impl CompiledRule {
    /// One line of text. `None`: the rule has no explanation, or that fails or returns no text.
    pub fn explain(&self, input: &Value, variables: &Variables<'static>) -> Option<String> {
        let text = evaluate("explanation", self.explanation.as_ref()?, input, variables).ok()?;
        let words = text.as_str()?.split(|sign: char| sign.is_whitespace() || sign.is_control()).filter(|word| !word.is_empty());
        let line: String = words.take(EXPLANATION_LEN_MAX).collect::<Vec<_>>().join(" ").chars().take(EXPLANATION_LEN_MAX).collect();
        (!line.is_empty()).then_some(line)
    }
}

impl ErrorRule {
    pub(super) fn failure(&self) -> Failure {
        self.means.map_or_else(|| Failure::Declared(self.kind.clone().unwrap_or_default()), Failure::Means)
    }
}

impl Rules {
    /// These rules see responses of every form, so one that cannot be evaluated does not fit.
    pub fn common(&self, answer: &Answer, parameters: &Value) -> Option<&ErrorRule> {
        let variables = answer.variables(parameters);
        let fits = |when| evaluate("when", when, &answer.body, &variables).is_ok_and(|result| result.is_truthy());
        self.common.iter().find(|compiled| fits(&compiled.when)).map(|compiled| &compiled.rule)
    }

    pub fn own(&self, decoded: &Answer, variables: &Variables<'static>) -> Result<Option<&ErrorRule>, String> {
        Ok(self.find_own(decoded, variables)?.map(|compiled| &compiled.rule))
    }

    pub fn find_own(&self, decoded: &Answer, variables: &Variables<'static>) -> Result<Option<&CompiledRule>, String> {
        for compiled in &self.own {
            match evaluate("when", &compiled.when, &decoded.body, variables) {
                Ok(result) if result.is_truthy() => return Ok(Some(compiled)),
                Err(problem) if decoded.is_success() => return Err(problem),
                // An error is often the page of a proxy: its status says more than the rule that cannot read it.
                _ => {}
            }
        }
        Ok(None)
    }
}

impl CompiledConnector {
    /// The first rule under `errors` of the connector that fits.
    pub fn common_error(&self, answer: &Answer, parameters: &Value) -> Option<&ErrorRule> {
        self.errors.common(answer, parameters)
    }

    pub fn common_failure(&self, answer: &Answer, parameters: &Value) -> Option<Failure> {
        self.common_error(answer, parameters).map(ErrorRule::failure)
    }
}

impl Checker {
    /// `at`: the list of the rules.
    pub(super) fn rules(&mut self, at: &str, rules: &[ErrorRule], variables: &[&str]) -> Vec<CompiledRule> {
        let compile = |(index, rule): (usize, &ErrorRule)| {
            let pointer = format!("{at}/{index}");
            let problem = match (&rule.kind, rule.means) {
                (None, None) | (Some(_), Some(_)) => Some("a rule needs either `type` or `means`"),
                (_, Some(Meaning::LoginRefused)) if at != "/errors" => Some("`login-refused` belongs under `errors` of the connector"),
                (_, Some(Meaning::StartOver)) if !at.starts_with("/feeds") => Some("`start-over` belongs under `errors` of a feed"),
                _ if rule.explanation.is_some() && !at.starts_with("/operations") => Some("`explanation` is for operations; use `message`"),
                _ => None,
            };
            if let Some(problem) = problem {
                self.report(&pointer, problem.into());
            }
            let explanation = self.expression(&format!("{pointer}/explanation"), rule.explanation.as_ref(), variables);
            let when = self.expression(&format!("{pointer}/when"), Some(&rule.when), variables)?;
            Some(CompiledRule { when, explanation, rule: rule.clone() })
        };
        rules.iter().enumerate().filter_map(compile).collect()
    }
}
