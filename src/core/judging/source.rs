//! Conditions as source code, for the tests that failing checks print.
//!
//! Such a test is pasted beside the check, so the names that the check uses are in scope there.

/// Returns the name of a function, given its path, or `None` for a closure or a generic function.
pub(crate) fn function(path: &str) -> Option<&str> {
    let is_name = |word: &str| word.chars().all(|c| c.is_alphanumeric() || c == '_') && !word.is_empty();
    path.split("::").all(is_name).then(|| path.rsplit("::").next().unwrap_or(path))
}

/// Returns an expression for a specification of type `S`. It is a `todo!` if the specification has fields.
#[cfg(feature = "checker")]
pub(super) fn specification<S>() -> String {
    let path = std::any::type_name::<S>();
    let name = crate::protocol::value::without_modules(path);
    let library = if path.starts_with("netsplit::") { "netsplit::checker::specifications::" } else { "" };
    match name.split_once('<') {
        _ if size_of::<S>() > 0 => format!("todo!(\"as in the check: {name}\")"),
        // The generic specifications of the library have a default.
        Some((name, types)) => format!("{library}{name}::<{types}::default()"),
        None => format!("{library}{name}"),
    }
}

#[cfg(all(test, feature = "checker"))]
mod tests {
    use super::*;
    use crate::checker::specifications::{Queue, Register, Store};

    /// Stands for a specification of the user.
    struct Switch;

    #[test]
    fn a_specification_without_fields_is_printed_so_that_it_compiles() {
        assert_eq!(specification::<Store>(), "netsplit::checker::specifications::Store");
        let queue = specification::<Queue<std::time::Duration>>();
        assert_eq!(queue, "netsplit::checker::specifications::Queue::<Duration>::default()");
        assert_eq!(specification::<Register<u64>>(), "todo!(\"as in the check: Register<u64>\")");
        assert!(specification::<Switch>().ends_with("Switch"));
    }
}
