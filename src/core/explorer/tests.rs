//! Compares the search with the naive one under every budget, and checks bounds, orders and eventual properties.

use super::naive::count;
use super::{Bound, Exploration, Messages, Verdict, explore};
use crate::base::test_sizes::sample;
use crate::prelude::*;

#[derive(Clone, Debug, Hash, PartialEq)]
enum Message {
    Ask(u8),
    Answer(u8),
    Tell,
}

/// Logs and answers up to two requests, with a random number in the answer.
#[derive(Clone, Debug, Hash, Default)]
struct Server {
    asked: u8,
    others: Vec<NodeId>,
}

impl Process for Server {
    type Message = Message;
    type Timer = u8;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        self.asked = ctx.log::<u8>().filter(|entry| entry.is_ok()).count() as u8;
        if self.asked == 0 && ctx.chance(1, 2) {
            ctx.set_timer(7, seconds(1));
        }
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        match message {
            Message::Ask(number) if self.asked < 2 => {
                self.asked += 1;
                ctx.append(&number);
                ctx.sync();
                let more = ctx.choose(2) as u8;
                ctx.send(from, Message::Answer(number + more));
            }
            Message::Tell => self.asked = self.asked.max(1),
            _ => {}
        }
    }

    fn on_timer(&mut self, _: u8, ctx: &mut Context<Self>) {
        let others = self.others.clone();
        ctx.broadcast(&others, Message::Tell);
    }
}

#[derive(Clone, Debug, Hash)]
struct Asker {
    server: NodeId,
    heard: Option<u8>,
}

impl Process for Asker {
    type Message = Message;
    type Timer = ();

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.send(self.server, Message::Ask(0));
        ctx.send(self.server, Message::Ask(3));
    }

    fn on_message(&mut self, _: NodeId, message: Message, _: &mut Context<Self>) {
        if let Message::Answer(number) = message {
            self.heard = Some(number);
        }
    }
}

fn stage(seed: u64) -> Simulation<Message> {
    let mut sim = Simulation::new(seed);
    sim.add_group("server", 2, |id, _| Server { asked: 0, others: vec![NodeId::new(1 - id.index())] });
    sim.add_clients("asker", 1, |_, _| Asker { server: NodeId::new(0), heard: None });
    sim
}

type Budget = fn(Exploration<'static>) -> Exploration<'static>;

const BUDGETS: [(&str, Budget); 7] = [
    ("none", |search| search),
    ("drops", |search| search.drops(2)),
    ("duplicates", |search| search.duplicates(1)),
    ("crashes", |search| search.crashes(1)),
    ("timers", |search| search.timers(1).crashes(1)),
    ("partitions", |search| search.partitions(2).timers(1)),
    ("all", |search| search.partitions(1).drops(1).duplicates(1).timers(0)),
];

const ORDERS: [Messages; 3] = [Messages::Multiset, Messages::Set, Messages::Ordered];

#[test]
fn every_budget_counts_what_the_naive_search_counts() {
    for messages in ORDERS {
        for (name, budget) in BUDGETS {
            for idle in if name == "crashes" { &[true, false][..] } else { &[true] } {
                let make = || budget(explore(stage)).messages(messages).idle_deliveries(*idle).threads(1);
                let explored = make().run();
                let counts = (explored.distinct, explored.generated, explored.depth);
                assert_eq!(counts, count(&make()), "{messages:?}, {name}, idle {idle}");
                assert_eq!(explored.verdict, Verdict::Holds);
            }
        }
    }
}

/// A digit that counts up by timers. Several of them have enough states for large levels.
#[derive(Clone, Debug, Hash)]
struct Digits(u8);

impl Process for Digits {
    type Message = Message;
    type Timer = u8;
    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.set_timer(0, seconds(1));
    }
    fn on_message(&mut self, _: NodeId, _: Message, _: &mut Context<Self>) {}
    fn on_timer(&mut self, _: u8, ctx: &mut Context<Self>) {
        self.0 += 1;
        if self.0 < 9 {
            ctx.set_timer(self.0, seconds(1));
        }
    }
}

fn digits(count: usize) -> Exploration<'static> {
    explore(move |seed| {
        let mut sim = Simulation::new(seed);
        sim.add_group("digit", count, |_, _| Digits(0));
        sim
    })
}

fn sum(world: &World) -> u32 {
    world.each::<Digits>().map(|digits| u32::from(digits.0)).sum()
}

#[test]
fn the_result_does_not_depend_on_the_number_of_threads() {
    let search = |threads| digits(5).threads(threads);
    let one = search(1).run();
    assert_eq!((one.distinct, one.depth), (100_000, 46));
    let property = |world: &World| sum(world) < 24 || world.each::<Digits>().any(|d| d.0 < 3);
    let violated = search(1).always("small", property).run();
    assert!(matches!(violated.verdict, Verdict::Violated(_)));
    for threads in sample(1, [2, 3, 7]) {
        assert_eq!(search(threads).run(), one, "{threads} threads");
        assert_eq!(search(threads).always("small", property).run(), violated, "{threads} threads");
    }
    // The property remembers which digit leads first, which splits most states into four.
    let first = |first: &mut Option<NodeId>, world: &World| {
        let leads = |id: &NodeId| world.get::<Digits>(*id).is_some_and(|digits| digits.0 == 2);
        *first = first.or_else(|| world.ids().find(leads));
        sum(world) < 20 || *first != Some(NodeId::new(1))
    };
    let search_first = |threads| digits(4).threads(threads).always_remembering("first", None, first).run();
    let one = search_first(1);
    assert!(matches!(one.verdict, Verdict::Violated(_)) && one.distinct > 10_000, "{one:?}");
    assert_eq!(search_first(3), one);
    let bounded = |threads| search(threads).max_states(70_000).run();
    assert_eq!(bounded(1).stopped, Some(Bound::States));
    assert_eq!(bounded(3), bounded(1));
}

#[test]
fn messages_and_budgets_give_the_same_result_on_any_number_of_threads() {
    let heard = |world: &World| world.each::<Asker>().all(|asker| asker.heard != Some(4));
    for messages in ORDERS {
        for (name, budget) in BUDGETS {
            let search = |threads| budget(explore(stage)).messages(messages).threads(threads);
            let (one, violated) = (search(1).run(), search(1).always("not 4", heard).run());
            assert!(matches!(violated.verdict, Verdict::Violated(_)), "{messages:?}, {name}");
            for threads in sample(1, [2, 3, 5]) {
                assert_eq!(search(threads).run(), one, "{messages:?}, {name}, {threads} threads");
                let other = search(threads).always("not 4", heard).run();
                assert_eq!(other, violated, "{messages:?}, {name}, {threads} threads");
            }
        }
    }
}

#[test]
fn every_bound_is_reported() {
    let bound = |search: Exploration<'static>| {
        let explored = search.run();
        (explored.verdict, explored.stopped, explored.distinct)
    };
    let unknown = |bound, distinct| (Verdict::Unknown, Some(bound), distinct);
    assert_eq!(bound(digits(2).max_states(30)), unknown(Bound::States, 30));
    assert_eq!(bound(digits(2).max_states(100)), (Verdict::Holds, None, 100));
    assert_eq!(bound(digits(2).max_depth(3)), unknown(Bound::Depth, 6));
    assert_eq!(bound(digits(2).max_depth(19)), (Verdict::Holds, None, 100));
    assert_eq!(bound(digits(2).max_memory(1)), unknown(Bound::Memory, 3));
    assert_eq!(bound(digits(2).watch(|progress| progress.depth < 2)), unknown(Bound::Interrupted, 6));
}

/// Appends one of a thousand numbers, again and again.
#[derive(Clone, Debug, Hash)]
struct Dice(Vec<u32>);

impl Process for Dice {
    type Message = Message;
    type Timer = ();
    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.set_timer((), seconds(1));
    }
    fn on_message(&mut self, _: NodeId, _: Message, _: &mut Context<Self>) {}
    fn on_timer(&mut self, _: (), ctx: &mut Context<Self>) {
        self.0.push(ctx.choose(1_000));
        self.on_start(ctx);
    }
}

#[test]
fn a_search_with_many_random_outcomes_does_little_work_beyond_its_bound() {
    let dice = |seed| {
        let mut sim = Simulation::new(seed);
        sim.add("dice", Dice(Vec::new()));
        sim
    };
    let explored = explore(dice).max_states(2_000).run();
    assert_eq!(explored.stopped, Some(Bound::States));
    assert!(explored.generated < 10_000, "{}", explored.generated);
}

/// Moves between the places 0, 1 and 2. Each possible move is a timer.
#[derive(Clone, Debug, Hash)]
struct Wanderer {
    place: u8,
    /// Whether it can move from 1 to 2, and not only from 0.
    from_both: bool,
    /// Whether it can move from 2 to 0, so that it never stops.
    comes_back: bool,
}

impl Process for Wanderer {
    type Message = Message;
    type Timer = u8;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        for timer in 0..3 {
            ctx.cancel_timer(&timer);
        }
        let next: &[u8] = match self.place {
            0 => &[1, 2],
            1 if self.from_both => &[0, 2],
            1 => &[0],
            2 if self.comes_back => &[0],
            _ => &[],
        };
        next.iter().for_each(|timer| ctx.set_timer(*timer, seconds(1)));
    }

    fn on_message(&mut self, _: NodeId, _: Message, _: &mut Context<Self>) {}

    fn on_timer(&mut self, timer: u8, ctx: &mut Context<Self>) {
        self.place = timer;
        self.on_start(ctx);
    }
}

fn wanderer(from_both: bool, comes_back: bool) -> Exploration<'static> {
    explore(move |seed| {
        let mut sim = Simulation::new(seed);
        sim.add("wanderer", Wanderer { place: 0, from_both, comes_back });
        sim
    })
}

fn is_at(place: u8) -> impl Fn(&World) -> bool + Send + Sync {
    move |world| world.each::<Wanderer>().any(|wanderer| wanderer.place == place)
}

#[test]
fn an_action_that_stays_enabled_happens_and_one_enabled_from_time_to_time_need_not() {
    wanderer(true, false).eventually("it gets to 2", is_at(2)).run().assert_holds();

    let explored = wanderer(false, false).eventually("it gets to 2", is_at(2)).run();
    let Verdict::Violated(path) = explored.verdict else { panic!("{explored:?}") };
    assert_eq!(path.cycle, Some(0));
    assert_eq!(path.steps, ["timer 1 of wanderer fires", "timer 0 of wanderer fires"]);
}

#[test]
fn a_violating_path_may_end_in_states_that_other_paths_reach_after_the_property_held() {
    // From 0 to 2, where it stops. The other path to 2 leads through 1.
    let explored = wanderer(true, false).eventually("it gets to 1", is_at(1)).run();
    let Verdict::Violated(path) = explored.verdict else { panic!("{explored:?}") };
    assert_eq!((path.cycle, path.steps), (None, vec!["timer 2 of wanderer fires".to_string()]));
    // If it never stops, it may cycle between 0 and 2, because the move to 1 is possible only at 0.
    let explored = wanderer(true, true).eventually("it gets to 1", is_at(1)).run();
    let Verdict::Violated(path) = explored.verdict else { panic!("{explored:?}") };
    assert_eq!((path.cycle, path.steps.len()), (Some(0), 2));
}

#[test]
fn an_answer_comes_unless_all_requests_may_be_lost() {
    let heard = |world: &World| world.each::<Asker>().all(|asker| asker.heard.is_some());
    let search = || explore(stage).timers(0).eventually("an answer", heard);
    search().run().assert_holds();
    assert!(matches!(search().drops(1).run().verdict, Verdict::Holds), "there are two requests");
    assert!(matches!(search().drops(2).run().verdict, Verdict::Violated(_)));
    assert!(
        matches!(search().partitions(1).run().verdict, Verdict::Holds),
        "partitions do not cut off clients"
    );
}
