//! The names of nodes in place of their ids. Programs know each other only by name, so reports on them have no ids.

use netsplit::node::NodeId;
use netsplit::world::World;

/// The names of all nodes, in the order of their ids. Without names, texts stay as they are.
#[derive(Clone, Default)]
pub struct Names(Vec<String>);

impl Names {
    pub fn of(world: &World) -> Names {
        Names(world.ids().map(|node| world.name(node).to_string()).collect())
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Turns `crash n0` into `crash server`.
    pub fn nodes(&self, text: &str) -> String {
        replace_words(text, |word| self.0.get(word.parse::<NodeId>().ok()?.index()).cloned())
    }

    /// Turns `crash server` into `crash n0`.
    pub fn ids(&self, text: &str) -> String {
        replace_words(text, |word| {
            Some(NodeId::new(self.0.iter().position(|name| name == word)?).to_string())
        })
    }

    /// Turns the `client 2` of a checker into the name of node 2. The lanes of its drawing stay aligned.
    pub fn clients(&self, text: &str) -> String {
        if self.is_empty() {
            return text.to_string();
        }
        let lanes = text.lines().filter_map(|line| self.lane(line));
        let width = lanes.map(|name| name.chars().count()).max().unwrap_or(0);
        let margin = text.lines().filter_map(|line| self.lane(line).and(line.find('|'))).min();
        let named = |line: &str| match self.lane(line).zip(margin) {
            Some((name, margin)) => format!("{name:width$}  {}", &line[margin..]),
            None => self.sentence(line),
        };
        text.split_inclusive('\n').map(named).collect()
    }

    /// Returns the name of the client if the line is its lane in a drawing: `client 2   |--read--|`.
    fn lane(&self, line: &str) -> Option<&String> {
        let (index, _) = line.strip_prefix("client ")?.split_once('|')?;
        self.0.get(index.trim_end().parse::<usize>().ok()?)
    }

    fn sentence(&self, text: &str) -> String {
        let mut parts = text.split("client ");
        let first = parts.next().unwrap_or_default().to_string();
        parts.fold(first, |named, part| {
            let (digits, rest) =
                part.split_at(part.find(|c: char| !c.is_ascii_digit()).unwrap_or(part.len()));
            match digits.parse().ok().and_then(|index: usize| self.0.get(index)) {
                Some(name) => named + name + rest,
                None => named + "client " + part,
            }
        })
    }
}

fn replace_words(text: &str, replace: impl Fn(&str) -> Option<String>) -> String {
    let is_separator = |c: char| !c.is_alphanumeric() && !"-_".contains(c);
    let replaced = |part: &str| {
        let word = part.strip_suffix(is_separator).unwrap_or(part);
        replace(word).map_or(part.to_string(), |new| new + &part[word.len()..])
    };
    text.split_inclusive(is_separator).map(replaced).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_replace_ids_and_back() {
        let names = Names(vec!["db".into(), "db-0".into()]);
        let (ids, named) =
            ("partition {n0} > {n1 n2}, n1>n0#4 an0", "partition {db} > {db-0 n2}, db-0>db#4 an0");
        assert_eq!((names.nodes(ids), names.ids(named)), (named.into(), ids.into()));
        assert_eq!(
            names.clients("client 1: a client 0, client 7, client x"),
            "db-0: a db, client 7, client x"
        );
        assert_eq!(
            names.clients("client 0 is late\nclient 0      |-b-|\nclient 1  |-a-|"),
            "db is late\ndb        |-b-|\ndb-0  |-a-|"
        );
    }
}
