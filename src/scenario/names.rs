//! Reads the names of nodes in the lines of a case that a user has typed.

use netsplit::simulation::{Names, NodeId};

/// Turns `crash server` into `crash n0`.
pub(crate) fn with_ids(text: &str, names: &Names) -> String {
    let is_separator = |c: char| !c.is_alphanumeric() && !"-_".contains(c);
    let replaced = |part: &str| {
        let word = part.strip_suffix(is_separator).unwrap_or(part);
        match names.iter().position(|name| name == word) {
            Some(index) => format!("{}{}", NodeId::new(index), &part[word.len()..]),
            None => part.to_string(),
        }
    };
    text.split_inclusive(is_separator).map(replaced).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use netsplit::Simulation;

    #[test]
    fn whole_names_become_ids() {
        let mut sim = Simulation::<()>::new(0);
        sim.add_mailbox("db");
        sim.add_mailbox("db-east");

        let typed = "partition {db} > {db-east n2}, db-east>db#4 adb";
        assert_eq!(with_ids(typed, &Names::of(sim.world())), "partition {n0} > {n1 n2}, n1>n0#4 adb");
    }
}
