//! A server that copies each job to one of two backups before it answers, and its clients: as state machines, and as async nodes.

use super::{Defect, Quirk, Shape, Struck, System};
use netsplit::fault::Edit;
use netsplit::process::{AnyMessage, Outcome};
use netsplit::simulation::time::Duration;
use netsplit::{prelude::*, service::*};
use std::collections::BTreeMap;
use std::sync::atomic::Ordering::Relaxed;

const TICK: Duration = Duration::from_secs(1);
const PAUSE: Duration = Duration::from_millis(300);
/// The number of jobs of a client that is not endless.
const JOBS: u64 = 60;
pub const RECOVERY_TICKS: u64 = 90;

/// A client, and its number for the job.
pub type Job = (NodeId, u64);

#[derive(Clone, Debug, Hash)]
struct Put(Job);

#[derive(Clone, Debug, Hash)]
struct Hello;

impl Request for Hello {
    type Response = ();
}

type Response = Result<(), String>;

impl Request for Put {
    type Response = Response;
}

/// The state of the server.
#[derive(Clone, Debug, Hash)]
pub struct Jobs {
    defect: Defect,
    struck: Struck,
    recovers_slowly: bool,
    has_restarted: bool,
    ticks: u64,
    /// The jobs that the next tick does.
    pub waiting: Vec<Job>,
    /// The number of backups that have each job.
    copies: BTreeMap<Job, usize>,
}

enum Reaction {
    Copy,
    Error,
    Silence,
}

impl Jobs {
    pub fn is_calm(&self) -> bool {
        !matches!(self.defect, Defect::Relapses(period) if self.ticks % period == period - 1)
    }

    fn strike(&self) {
        self.struck.0.store(true, Relaxed);
    }

    fn accept(&mut self, job @ (client, number): Job) -> Reaction {
        if self.recovers_slowly && self.ticks < RECOVERY_TICKS {
            return Reaction::Silence;
        }
        let reaction = match self.defect {
            Defect::DeafAfterRestart if self.has_restarted => Reaction::Silence,
            Defect::StopsAt(first) if number >= first => Reaction::Silence,
            Defect::Starves if client == first_client() => Reaction::Silence,
            Defect::OnlyErrors => Reaction::Error,
            _ => {
                self.waiting.push(job);
                self.copies.insert(job, 0);
                return Reaction::Copy;
            }
        };
        self.strike();
        reaction
    }

    /// Returns whether the job gets its answer now.
    fn note_copy(&mut self, job: Job) -> bool {
        let Some(copies) = self.copies.get_mut(&job) else { return false };
        *copies += 1;
        let has_enough = *copies == if self.defect == Defect::NeedsAllBackups { 2 } else { 1 };
        if has_enough {
            self.copies.remove(&job);
        }
        has_enough
    }

    fn tick(&mut self) {
        self.ticks += 1;
        self.waiting.retain(|(_, number)| self.defect == Defect::Forgets(*number));
        let lacks_backup = self.defect == Defect::NeedsAllBackups && self.copies.len() > 1;
        if !self.waiting.is_empty() || !self.is_calm() || lacks_backup {
            self.strike();
        }
    }
}

pub fn server() -> NodeId {
    NodeId::new(0)
}

pub fn backups() -> [NodeId; 2] {
    [1, 2].map(NodeId::new)
}

fn first_client() -> NodeId {
    NodeId::new(3)
}

pub fn jobs(world: &World) -> Option<&Jobs> {
    match world.get::<Server>(server()) {
        Some(server) => Some(&server.0),
        None => world.get::<Async<Jobs>>(server()).map(|jobs| &**jobs),
    }
}

impl Shape {
    fn has_job(self, job: u64, is_draining: bool) -> bool {
        match self {
            Shape::Endless => true,
            Shape::UntilDrain => !is_draining,
            Shape::Finite | Shape::GivesUp | Shape::RetriesForEver => job < JOBS,
        }
    }

    /// Returns the job that follows an attempt, unless the client gives up.
    fn next_job(self, job: u64, has_succeeded: bool) -> Option<u64> {
        match self {
            Shape::GivesUp if !has_succeeded => None,
            Shape::RetriesForEver if !has_succeeded => Some(job),
            _ => Some(job + 1),
        }
    }
}

/// The behaviour of one client.
#[derive(Clone, Debug, Hash)]
struct Habits {
    shape: Shape,
    timeout: Duration,
    greetings: u32,
    defect: Defect,
    struck: Struck,
}

impl Habits {
    fn is_silent(&self, job: u64, has_failed: bool) -> bool {
        let is_silent =
            self.defect == Defect::FallsSilent(job) || self.defect == Defect::NeverRetries && has_failed;
        self.struck.0.fetch_or(is_silent, Relaxed);
        is_silent
    }
}

pub fn add_nodes(seed: u64, system: System, struck: Struck) -> Simulation {
    let System { defect, quirk, clients, shape, is_async, is_slow, .. } = system;
    let mut sim = Simulation::new(seed);
    sim.set_delay(if is_slow { seconds(2) } else { milliseconds(1) });
    let timeout = if is_slow { seconds(30) } else { seconds(1) };

    let jobs = Jobs {
        defect,
        struck: struck.clone(),
        recovers_slowly: quirk == Quirk::SlowRecovery,
        has_restarted: false,
        ticks: 0,
        waiting: Vec::new(),
        copies: BTreeMap::new(),
    };
    match is_async {
        true => _ = sim.add("server", Async::with_state(jobs, serve)),
        false => _ = sim.add("server", Server(jobs)),
    }
    sim.add_group("backup", 2, |_, _| Backup);
    sim.add_quorum(backups(), 1);

    let greets = quirk == Quirk::LostGreeting;
    let first = Habits { shape, timeout, greetings: if greets { 2 } else { 0 }, defect, struck };
    let others = Habits { greetings: 0, defect: Defect::None, ..first.clone() };
    for habits in [first].into_iter().chain(vec![others; clients - 1]) {
        if is_async {
            let client = Async::new(move |node| ask(node, habits.clone()));
            // Undeclared, it shows a defect as a client that is never served.
            let is_declared = shape == Shape::Endless && defect == Defect::None;
            sim.add_client_running("client", if is_declared { client.endless() } else { client });
        } else {
            sim.add_client_running("client", Client { habits, job: 0, attempt: 0, has_failed: false });
        }
    }

    if greets {
        sim.edit(Edit::drop("n3>n0#2"));
    }
    if defect == Defect::NeverRetries {
        sim.edit(Edit::drop("n3>n0#3"));
    }
    sim
}

// ---- State machines ----

#[derive(Clone, Debug, Hash)]
struct Backup;

impl Process for Backup {
    type Message = AnyMessage;
    type Timer = ();

    fn on_message(&mut self, from: NodeId, job: AnyMessage, ctx: &mut Context<Self>) {
        ctx.send(from, job);
    }
}

#[derive(Clone, Debug, Hash)]
struct Server(Jobs);

impl Process for Server {
    type Message = AnyMessage;
    type Timer = ();

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.set_timer((), TICK);
    }

    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        self.0.has_restarted = true;
        self.on_start(ctx);
    }

    fn on_timer(&mut self, (): (), ctx: &mut Context<Self>) {
        self.0.tick();
        self.on_start(ctx);
    }

    fn on_message(&mut self, from: NodeId, message: AnyMessage, ctx: &mut Context<Self>) {
        if let Some(Hello) = message.downcast_ref() {
            ctx.send(from, AnyMessage::new(Response::Ok(())));
        } else if let Some(&Put(job)) = message.downcast_ref() {
            match self.0.accept(job) {
                Reaction::Copy => ctx.broadcast(backups(), AnyMessage::new(job)),
                Reaction::Error => ctx.send(job.0, AnyMessage::new(Response::Err("recovering".into()))),
                Reaction::Silence => {}
            }
        } else if let Some(&job) = message.downcast_ref::<Job>()
            && self.0.note_copy(job)
        {
            ctx.send(job.0, AnyMessage::new(Response::Ok(())));
        }
    }
}

#[derive(Clone, Debug, Hash)]
struct Client {
    habits: Habits,
    has_failed: bool,
    job: u64,
    attempt: u64,
}

#[derive(Clone, Debug, Hash, PartialEq, Eq)]
enum Timer {
    Pause,
    Timeout,
}

impl Client {
    fn request(&mut self, request: impl Request, ctx: &mut Context<Self>) {
        self.attempt += 1;
        ctx.invoke(self.attempt, request.clone());
        ctx.send(server(), AnyMessage::new(request));
        ctx.set_timer(Timer::Timeout, self.habits.timeout);
    }

    fn go_on(&mut self, has_succeeded: bool, ctx: &mut Context<Self>) {
        ctx.cancel_timer(&Timer::Timeout);
        if self.habits.greetings > 0 {
            self.habits.greetings -= 1;
            self.on_start(ctx);
        } else if let Some(job) = self.habits.shape.next_job(self.job, has_succeeded) {
            self.has_failed = !has_succeeded;
            self.job = job;
            self.on_start(ctx);
        }
    }
}

impl Process for Client {
    type Message = AnyMessage;
    type Timer = Timer;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.set_timer(Timer::Pause, PAUSE);
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<Self>) {
        if timer == Timer::Timeout {
            ctx.respond(self.attempt, Outcome::Unknown, ());
            self.go_on(false, ctx);
        } else if self.habits.greetings > 0 {
            self.request(Hello, ctx);
        } else if self.habits.shape.has_job(self.job, ctx.is_draining()) {
            match self.habits.is_silent(self.job, self.has_failed) {
                true => self.on_start(ctx),
                false => self.request(Put((ctx.id(), self.job)), ctx),
            }
        }
    }

    fn on_message(&mut self, _: NodeId, message: AnyMessage, ctx: &mut Context<Self>) {
        let response: &Response = message.downcast_ref().expect("a response");
        ctx.respond(self.attempt, Outcome::Ok, response.clone());
        self.go_on(response.is_ok(), ctx);
    }
}

// ---- Async nodes ----

async fn serve(node: Node<Jobs>) {
    let has_restarted = node.read::<()>("started").expect("a record").is_some();
    node.state(|jobs| jobs.has_restarted = has_restarted);
    node.write("started", &());
    node.sync().await;

    let _greeter = node.spawn(node.server(async |Hello| ()));
    let _ticker = node.spawn(async move {
        loop {
            node.sleep(TICK).await;
            node.state(Jobs::tick);
        }
    });

    let mut last = BTreeMap::new();
    loop {
        let call = async { Ok(node.recv::<Call<Put>>().await.1) };
        let copied = async { Err(node.recv::<Job>().await.1) };
        match select(call, copied).await {
            Ok(call) => match node.state(|jobs| jobs.accept(call.request.0)) {
                Reaction::Copy => {
                    backups().into_iter().for_each(|backup| node.send(backup, call.request.0));
                    last.insert(call.request.0.0, call);
                }
                Reaction::Error => node.reply(&call, Err("recovering".into())),
                Reaction::Silence => {}
            },
            Err(job) if node.state(|jobs| jobs.note_copy(job)) => node.reply(&last[&job.0], Ok(())),
            Err(_) => {}
        }
    }
}

async fn ask(node: Node, habits: Habits) {
    let Habits { shape, timeout, .. } = habits;
    for _ in 0..habits.greetings {
        _ = node.call(server(), Hello).timeout(timeout).await;
    }

    let mut has_failed = false;
    let mut next = Some(0);
    while let Some(job) = next {
        node.sleep(PAUSE).await;
        // Asking would make the sweep drain.
        if !shape.has_job(job, shape == Shape::UntilDrain && node.is_draining()) {
            return;
        }
        if !habits.is_silent(job, has_failed) {
            has_failed = node.call(server(), Put((node.id(), job))).timeout(timeout).await != Ok(Ok(()));
            next = shape.next_job(job, !has_failed);
        }
    }
}
