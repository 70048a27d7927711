"""A subscriber of NATS is cut off, as in nats_cut.py, but the real server and clients are nodes of a simulation. They have the network
of the model, so there is no noise, and a time-out of minutes takes none.

Needs nats-server (Debian), and the official client (PyPI: nats-py).
"""
import argparse
import sys

import lab
import simulate

parser = argparse.ArgumentParser()
parser.add_argument("--seconds", type=float, default=5, help="how long the cut lasts")
parser.add_argument("--interval", type=float, default=0.01, help="seconds between two messages")
parser.add_argument("--messages", type=int, default=2000)
args = parser.parse_args()

client = [sys.executable, "nats_node.py"]
settings = {
    "duration": f"{2 * args.messages * args.interval}s",
    "faults.0.for": f"{args.seconds}s",
    "nodes.publisher.command": [*client, str(args.messages), str(args.interval)],
    "nodes.subscriber.command": client,
}


def printed(events, word):
    """Returns when a node printed this word with each number."""
    lines = [(event["text"].split(), event["time"]) for event in events if event["event"] == "noted"]
    return {int(words[1]): time for words, time in lines if words[:1] == [word]}


runs = [simulate.events_of("hosted_cut.toml", settings, seed)[0] for seed in range(5)]
runs = [(printed(events, "published"), printed(events, "received")) for events in runs]
lab.report("NATS " + lab.version("nats-server", "--version"), {
    "messages lost": [len(sent) - len(got) for sent, got in runs],
    "messages late": [sum(at - sent[number] > simulate.LATE for number, at in got.items()) for sent, got in runs],
    "longest silence, s": [simulate.longest([*got.values(), max(sent.values())]) for sent, got in runs],
})
