//! `yrs` 0.28.2, the Rust port of Yjs: three editors share a text. They crash, and each stores its document in one of two ways.

use netsplit::check::Sweep;
use netsplit::prelude::*;
use netsplit::process::foreign::{ByDebug, Foreign, Replayed};
use std::fmt::Debug;
use std::hash::Hash;
use yrs::sync::{Awareness, DefaultProtocol, Message, Protocol, SyncMessage};
use yrs::updates::decoder::Decode;
use yrs::{Doc, GetString, ReadTxn, StateVector, Text, Transact, Update};

/// How an editor stores its document.
#[derive(Clone, Copy)]
pub enum Storage {
    /// Appends each update to a log.
    Updates,
    /// Writes the whole document after each update.
    Document,
}

#[derive(Clone, Debug, Hash, PartialEq, Eq)]
enum Timer {
    Edit,
    Sync,
}

/// Edits its copy of the text, and sends each edit to the others.
struct Editor {
    others: Vec<NodeId>,
    storage: Storage,
    copy: Awareness,
}

impl Editor {
    /// Starts an editor, also after a crash.
    fn start(others: Vec<NodeId>, storage: Storage, ctx: &mut Context<Replayed<Self>>) -> Self {
        let doc = Doc::with_client_id(ctx.id().index() as u64);
        let document = ctx.read::<Vec<u8>>("document").expect("bytes were written");
        for update in document.into_iter().chain(ctx.log().flatten()) {
            let update = Update::decode_v1(&update).expect("an update was stored");
            doc.transact_mut().apply_update(update).expect("it was applied before");
        }
        ctx.set_timer(Timer::Edit, milliseconds(100));
        ctx.set_timer(Timer::Sync, milliseconds(1));
        Editor { others, storage, copy: Awareness::new(doc) }
    }

    /// Makes an update durable. An editor that forgets its own edits would reuse their numbers.
    fn store(&self, update: &[u8], ctx: &mut Context<Replayed<Self>>) {
        let document = || self.copy.doc().transact().encode_state_as_update_v1(&StateVector::default());
        match self.storage {
            Storage::Updates => ctx.append(update),
            Storage::Document => ctx.write("document", &document()),
        }
        ctx.sync();
    }

    /// Inserts or removes a few letters at a random position, and returns the update.
    fn edit(&self, ctx: &mut Context<Replayed<Self>>) -> Vec<u8> {
        let text = self.copy.doc().get_or_insert_text("text");
        let mut txn = self.copy.doc().transact_mut();
        let length = text.len(&txn);
        let position = ctx.choose(length + 1);
        match ctx.choose(3) {
            0 => text.remove_range(&mut txn, position, ctx.choose(4).min(length - position)),
            letters => text.insert(&mut txn, position, ["a", "bc"][letters as usize - 1]),
        }
        txn.encode_update_v1()
    }

    fn text(&self) -> String {
        self.copy.doc().get_or_insert_text("text").get_string(&self.copy.doc().transact())
    }

    /// The number of letters that this editor has typed.
    fn typed(&self) -> u32 {
        self.copy.doc().transact().state_vector().get(&self.copy.client_id())
    }
}

impl Foreign for Editor {
    type Message = ByDebug<Message>;
    type Timer = Timer;

    fn on_message(&mut self, from: NodeId, message: Self::Message, ctx: &mut Context<Replayed<Self>>) {
        let answer = DefaultProtocol.handle_message(&mut self.copy, message.0.clone()).expect("it is valid");
        if let Message::Sync(SyncMessage::SyncStep2(update) | SyncMessage::Update(update)) = message.0 {
            self.store(&update, ctx);
        }
        if let Some(answer) = answer {
            ctx.send(from, ByDebug(answer));
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<Replayed<Self>>) {
        let (message, again) = match timer {
            Timer::Edit => {
                let update = self.edit(ctx);
                self.store(&update, ctx);
                (SyncMessage::Update(update), milliseconds(100))
            }
            Timer::Sync => (SyncMessage::SyncStep1(self.copy.doc().transact().state_vector()), seconds(1)),
        };
        ctx.broadcast(&self.others, ByDebug(Message::Sync(message)));
        ctx.set_timer(timer, again);
    }

    fn view(&self) -> impl Debug + Hash {
        (self.typed(), self.text())
    }
}

fn cluster(storage: Storage, seed: u64) -> Simulation<ByDebug<Message>> {
    let mut sim = Simulation::new(seed);
    sim.set_loss(0.05);
    sim.add_group("editor", 3, |id, all| {
        let others: Vec<_> = all.iter().copied().filter(|other| *other != id).collect();
        Replayed::new(move |ctx| Editor::start(others.clone(), storage, ctx))
    });
    sim
}

pub fn check(storage: Storage) -> Sweep<'static> {
    netsplit::check(move |seed| cluster(storage, seed))
        .always_remembering("editors remember what they typed", [0; 3], |typed, world| {
            world.nodes_of::<Replayed<Editor>>().zip(typed).all(|(id, typed)| {
                // A crash can lose writes that are not durable yet.
                let editor = world.get(id).and_then(Replayed::node).filter(|_| !world.is_syncing(id));
                let before = *typed;
                *typed = editor.map_or(before, Editor::typed);
                *typed >= before
            })
        })
        .eventually_after_heal("all have the same text", |world| {
            let mut texts = world.each::<Replayed<Editor>>().filter_map(Replayed::node).map(Editor::text);
            let first = texts.next();
            texts.all(|text| Some(text) == first)
        })
}

pub fn overhead() -> f64 {
    crate::common::overhead::<Editor>(|seed| cluster(Storage::Updates, seed))
}
