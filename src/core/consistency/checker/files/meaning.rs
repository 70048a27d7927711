//! Parses the operations and responses of each specification.

use super::{Answer, Recordable, Response};
use crate::consistency::checker::Specification;
use crate::consistency::checker::specifications::*;
use crate::consistency::history::Datum;
use std::collections::BTreeMap;

/// The results of [`Recordable::read`] and of [`Recordable::answer`].
type ParsedOperation<S> = Result<<S as Specification>::Operation, String>;
type ParsedResponse<S> = Result<Answer<<S as Specification>::Response>, String>;

fn unknown<T>(f: &str, expected: &str) -> Result<T, String> {
    Err(format!("unknown operation :{f}: expected {expected}"))
}

pub(super) fn integer<T: TryFrom<i128>>(value: &Datum, what: &str) -> Result<T, String> {
    let number = value.int().and_then(|number| T::try_from(number).ok());
    number.ok_or_else(|| format!("{what} is {value}: expected an integer of {} bits", 8 * size_of::<T>()))
}

impl Recordable for Register<Datum> {
    fn read(&self, f: &str, value: &Datum) -> ParsedOperation<Self> {
        let operation = match f {
            "read" => RegisterOperation::Read,
            "write" => RegisterOperation::Write(value.clone()),
            "cas" => match value.list() {
                Some([from, to]) => RegisterOperation::CompareAndSet(from.clone(), to.clone()),
                _ => return Err(format!(":cas has the value {value}: expected [from to]")),
            },
            _ => return unknown(f, ":read, :write or :cas"),
        };
        Ok(operation)
    }

    fn answer(&self, operation: &RegisterOperation<Datum>, event: Response<'_>) -> ParsedResponse<Self> {
        Ok(match operation {
            RegisterOperation::CompareAndSet(..) if !event.ok => Answer::Took(RegisterResponse::Mismatch),
            _ if !event.ok => Answer::DidNot,
            RegisterOperation::Read => Answer::Took(RegisterResponse::Value(event.value.clone())),
            _ => Answer::Took(RegisterResponse::Done),
        })
    }
}

impl Recordable for Cell {
    fn read(&self, f: &str, value: &Datum) -> ParsedOperation<Self> {
        // A missing key holds the initial value.
        let value = if *value == Datum::Nil { &self.initial } else { value };
        let operation = match f {
            "get" | "read" => CellOperation::Get,
            "put" | "write" => CellOperation::Put(value.clone()),
            "append" => CellOperation::Append(value.clone()),
            _ => return unknown(f, ":get, :put or :append"),
        };
        Ok(operation)
    }

    fn answer(&self, operation: &CellOperation, event: Response<'_>) -> ParsedResponse<Self> {
        Ok(match (operation, event.value) {
            _ if !event.ok => Answer::DidNot,
            (CellOperation::Get, Datum::Nil) => Answer::Took(CellResponse::Value(self.initial.clone())),
            (CellOperation::Get, value) => Answer::Took(CellResponse::Value(value.clone())),
            _ => Answer::Took(CellResponse::Done),
        })
    }
}

impl Recordable for Counter {
    fn read(&self, f: &str, value: &Datum) -> ParsedOperation<Self> {
        let amount = || match value {
            Datum::Nil => Ok(1),
            value => integer::<i64>(value, &format!("the value of :{f}")),
        };
        let operation = match f {
            "read" | "get" => CounterOperation::Read,
            "add" | "inc" | "increment" => CounterOperation::Add(amount()?),
            "dec" | "decrement" => {
                let negative = amount()?.checked_neg();
                CounterOperation::Add(negative.ok_or("the amount is -2^63: expected a larger one")?)
            }
            _ => return unknown(f, ":read, :add, :inc or :dec"),
        };
        Ok(operation)
    }

    fn answer(&self, operation: &CounterOperation, event: Response<'_>) -> ParsedResponse<Self> {
        Ok(match (operation, event.value) {
            _ if !event.ok => Answer::DidNot,
            (CounterOperation::Read, Datum::Nil) => Answer::TookUnseen,
            (CounterOperation::Read, value) => {
                Answer::Took(CounterResponse::Value(integer(value, "the response to :read")?))
            }
            (CounterOperation::Add(_), _) => Answer::Took(CounterResponse::Done),
        })
    }
}

impl Recordable for Set<Datum> {
    fn read(&self, f: &str, value: &Datum) -> ParsedOperation<Self> {
        let operation = match f {
            "read" => SetOperation::Read,
            "add" | "broadcast" => SetOperation::Add(value.clone()),
            "remove" => SetOperation::Remove(value.clone()),
            "contains" => SetOperation::Contains(value.clone()),
            _ => return unknown(f, ":add, :remove, :contains or :read"),
        };
        Ok(operation)
    }

    fn answer(&self, operation: &SetOperation<Datum>, event: Response<'_>) -> ParsedResponse<Self> {
        Ok(match (operation, event.value) {
            (SetOperation::Read, _) if !event.ok => Answer::DidNot,
            (SetOperation::Read, Datum::Nil) => Answer::TookUnseen,
            (SetOperation::Read, Datum::List(elements)) => {
                Answer::Took(SetResponse::Elements(elements.iter().cloned().collect()))
            }
            (SetOperation::Read, other) => {
                return Err(format!("the response to :read is {other}: expected a set or a list"));
            }
            // Nothing has changed.
            _ if !event.ok => Answer::Took(SetResponse::Is(false)),
            (_, Datum::Bool(answer)) => Answer::Took(SetResponse::Is(*answer)),
            (_, Datum::List(pair)) if matches!(pair[..], [_, Datum::Bool(_)]) => {
                Answer::Took(SetResponse::Is(pair[1] == Datum::Bool(true)))
            }
            (SetOperation::Contains(_), other) => {
                return Err(format!("the response to :contains is {other}: expected true or false"));
            }
            _ => Answer::Took(SetResponse::Done),
        })
    }
}

/// Parses an operation of a queue, a stack or a priority queue from its names.
fn queue_operation(f: &str, value: &Datum, put: &[&str], take: &[&str]) -> ParsedOperation<Queue<Datum>> {
    match f {
        _ if put.contains(&f) => Ok(QueueOperation::Put(value.clone())),
        _ if take.contains(&f) => Ok(QueueOperation::Take),
        _ => unknown(f, &format!(":{} or :{}", put.join(", :"), take.join(", :"))),
    }
}

fn queue_answer(operation: &QueueOperation<Datum>, event: Response<'_>) -> Answer<QueueResponse<Datum>> {
    match operation {
        QueueOperation::Put(_) if !event.ok => Answer::DidNot,
        QueueOperation::Put(_) => Answer::Took(QueueResponse::Done),
        QueueOperation::Take if !event.ok || *event.value == Datum::Nil => Answer::Took(QueueResponse::Empty),
        QueueOperation::Take => Answer::Took(QueueResponse::Value(event.value.clone())),
    }
}

impl Recordable for Queue<Datum> {
    fn read(&self, f: &str, value: &Datum) -> ParsedOperation<Self> {
        queue_operation(f, value, &["enqueue", "put", "add"], &["dequeue", "take", "poll"])
    }

    fn answer(&self, operation: &QueueOperation<Datum>, event: Response<'_>) -> ParsedResponse<Self> {
        Ok(queue_answer(operation, event))
    }
}

impl Recordable for UnorderedQueue<Datum> {
    fn read(&self, f: &str, value: &Datum) -> ParsedOperation<Self> {
        Queue::default().read(f, value)
    }

    fn answer(&self, operation: &QueueOperation<Datum>, event: Response<'_>) -> ParsedResponse<Self> {
        Ok(queue_answer(operation, event))
    }
}

impl Recordable for PriorityQueue<Datum> {
    fn read(&self, f: &str, value: &Datum) -> ParsedOperation<Self> {
        // Fractions are names and have no order.
        if value.name().is_some_and(|name| name.parse::<f64>().is_ok()) && !matches!(value, Datum::Text(_)) {
            return Err(format!("the value of :{f} is {value}: expected an integer or a string"));
        }
        let take = ["take", "dequeue", "delete-min", "remove-min", "pop", "poll"];
        queue_operation(f, value, &["insert", "enqueue", "put", "add", "push"], &take)
    }

    fn answer(&self, operation: &QueueOperation<Datum>, event: Response<'_>) -> ParsedResponse<Self> {
        Ok(queue_answer(operation, event))
    }
}

impl Recordable for Stack<Datum> {
    fn read(&self, f: &str, value: &Datum) -> ParsedOperation<Self> {
        queue_operation(f, value, &["push"], &["pop"])
    }

    fn answer(&self, operation: &QueueOperation<Datum>, event: Response<'_>) -> ParsedResponse<Self> {
        Ok(queue_answer(operation, event))
    }
}

impl Recordable for Mutex {
    fn read(&self, f: &str, value: &Datum) -> ParsedOperation<Self> {
        let operation = match f {
            "acquire" | "lock" => MutexOperation::Acquire,
            "release" | "unlock" => MutexOperation::Release(value.int()),
            "use" | "write" => MutexOperation::Use(integer(value, "the token")?),
            _ => return unknown(f, ":acquire, :release or :use"),
        };
        Ok(operation)
    }

    fn answer(&self, operation: &MutexOperation, event: Response<'_>) -> ParsedResponse<Self> {
        Ok(Answer::Took(match (operation, event.value) {
            _ if !event.ok => MutexResponse::Refused,
            (MutexOperation::Acquire, Datum::Int(token)) => MutexResponse::Token(*token),
            _ => MutexResponse::Done,
        }))
    }
}

/// Parses balances: a map, or a list with those of the accounts 0, 1 and so on.
pub(super) fn balances<T: TryFrom<i128>>(value: &Datum) -> Result<BTreeMap<Datum, T>, String> {
    let mut balances = BTreeMap::new();
    match value {
        Datum::Map(pairs) => {
            for (account, value) in pairs.iter() {
                balances.insert(account_of(account), integer(value, "a balance")?);
            }
        }
        Datum::List(list) => {
            for (account, value) in (0..).zip(list.iter()) {
                balances.insert(Datum::Int(account), integer(value, "a balance")?);
            }
        }
        other => return Err(format!("the balances are {other}: expected a map or a list")),
    }
    Ok(balances)
}

/// Parses an account. Keys in JSON are always strings, so a number in quotes is a number.
fn account_of(value: &Datum) -> Datum {
    match value {
        Datum::Text(text) => text.parse().map_or_else(|_| value.clone(), Datum::Int),
        _ => value.clone(),
    }
}

impl Recordable for Bank<Datum> {
    fn read(&self, f: &str, value: &Datum) -> ParsedOperation<Self> {
        let field = |name: &str| {
            value.get(name).ok_or_else(|| format!(":{f} has the value {value}: expected a map with :{name}"))
        };
        let account = |name: &str| field(name).map(account_of);
        let amount = || match integer::<i64>(field("amount")?, "the amount")? {
            amount if amount < 0 => Err(format!("the amount is {amount}: expected zero or more")),
            amount => Ok(amount),
        };
        let operation = match f {
            "read" => BankOperation::Read,
            "balance" => BankOperation::Balance(account_of(value)),
            "deposit" => BankOperation::Deposit { to: account("to")?, amount: amount()? },
            "withdraw" => BankOperation::Withdraw { from: account("from")?, amount: amount()? },
            "transfer" => {
                BankOperation::Transfer { from: account("from")?, to: account("to")?, amount: amount()? }
            }
            _ => return unknown(f, ":transfer, :deposit, :withdraw, :read or :balance"),
        };
        Ok(operation)
    }

    fn answer(&self, operation: &BankOperation<Datum>, event: Response<'_>) -> ParsedResponse<Self> {
        use BankOperation::{Balance, Read};
        Ok(match (operation, event.value) {
            (Read | Balance(_), _) if !event.ok => Answer::DidNot,
            (Read | Balance(_), Datum::Nil) => Answer::TookUnseen,
            (Read, value) => Answer::Took(BankResponse::Balances(balances(value)?)),
            (Balance(_), value) => Answer::Took(BankResponse::Balance(integer(value, "the balance")?)),
            _ if !event.ok => Answer::Took(BankResponse::Refused),
            _ => Answer::Took(BankResponse::Done),
        })
    }
}

impl Recordable for Log<Datum> {
    fn read(&self, f: &str, value: &Datum) -> ParsedOperation<Self> {
        let operation = match (f, value) {
            ("append", _) => LogOperation::Append(value.clone()),
            ("read", Datum::Nil) => LogOperation::Read,
            ("read", _) => match u64::try_from(integer::<i128>(value, "the index")?) {
                Ok(index) => LogOperation::ReadAt(index),
                Err(_) => return Err(format!("the index is {value}: expected zero or more")),
            },
            _ => return unknown(f, ":append or :read"),
        };
        Ok(operation)
    }

    fn answer(&self, operation: &LogOperation<Datum>, event: Response<'_>) -> ParsedResponse<Self> {
        let index = || event.value.int().and_then(|index| u64::try_from(index).ok());
        Ok(match (operation, event.value) {
            _ if !event.ok => Answer::DidNot,
            // Some systems return the value instead of the index.
            (LogOperation::Append(value), other) if value == other => Answer::Took(LogResponse::Done),
            (LogOperation::Append(_), _) => Answer::Took(index().map_or(LogResponse::Done, LogResponse::At)),
            (LogOperation::Read, Datum::Nil) => Answer::TookUnseen,
            (LogOperation::Read, Datum::List(entries)) => {
                Answer::Took(LogResponse::Entries(entries.to_vec()))
            }
            (LogOperation::Read, other) => {
                return Err(format!("the response to :read is {other}: expected a list"));
            }
            (LogOperation::ReadAt(_), Datum::Nil) => Answer::Took(LogResponse::Entry(None)),
            (LogOperation::ReadAt(_), value) => Answer::Took(LogResponse::Entry(Some(value.clone()))),
        })
    }
}
