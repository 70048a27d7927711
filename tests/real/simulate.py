"""The simulated side: runs a scenario, and gets from its events what was measured on the real servers."""
import json
import os
import statistics
import subprocess
import tempfile
import tomllib
from pathlib import Path

HERE = Path(__file__).parent
NETSPLIT = os.environ.get("NETSPLIT", HERE.parent.parent / "target/release/netsplit")

# A message is late if it takes more seconds than this.
LATE = 0.2

# The beginnings of the lines of a trace that are read.
OBSERVED = tuple(f'{{"event":"{event}"' for event in ("invoked", "responded", "gauge", "noted"))


def events_of(scenario, settings, seed):
    """Returns the events of a run with their time in seconds, its summary as the last one, and the time of its fault."""
    path = HERE / "scenarios" / scenario
    settings = dict(settings)
    fault = None
    if faults := tomllib.loads(path.read_text()).get("faults"):
        fault = float(faults[0]["at"].removesuffix("s")) + 0.137 * seed
        settings["faults.0.at"] = f"{fault:.3f}s"
    with tempfile.TemporaryDirectory() as folder:
        trace = Path(folder, "trace.jsonl")
        command = [NETSPLIT, "run", path, "--seed", str(seed), "--trace", trace, "--json", "--no-shrink"]
        for key, value in settings.items():
            command += ["--set", f"{key}={value if isinstance(value, str) else json.dumps(value)}"]
        out = subprocess.run(command, capture_output=True, text=True)
        if out.returncode not in (0, 1):
            raise SystemExit(f"{scenario}: {out.stderr}")
        lines = trace.read_text().splitlines()
    observed = [line for line in lines if line.startswith(OBSERVED) or '"kind":"Deliver"' in line]
    events = [json.loads(line) for line in [*observed, lines[-1]]]
    for event in events:
        event["time"] = event["nanoseconds"] / 1e9
    events[-1] = {**json.loads(out.stdout), "event": "summary", "time": events[-1]["time"]}
    return events, fault


def longest(times):
    """Returns the longest pause between two of these times."""
    times = sorted(times)
    return max(b - a for a, b in zip(times, times[1:]))


def arrivals(events, _):
    """A subscriber records a gauge with each message."""
    published = [event["time"] for event in events if event["event"] == "invoked"]
    gauges = [event for event in events if event["event"] == "gauge"]
    arrived = [event["time"] for event in gauges if event["name"] == "lost"]
    twice = max((event["value"] for event in gauges if event["name"] == "repeated"), default=0)
    return {
        "messages lost": len(published) - (len(arrived) - twice),
        "messages twice": twice,
        # Only meaningful if each message arrives once.
        "messages late": sum(at - sent > LATE for sent, at in zip(published, arrived)),
        "longest silence, s": longest([*arrived, published[-1]]),
    }


def shares(events, fault):
    """The other subscribers record a gauge with each reading."""
    published = [event for event in events if event["event"] == "invoked" and event["time"] > fault]
    arrived = [event for event in events if event.get("name") == "lost" and event["time"] > fault]
    return {"readings that wait for it, %": 100 * (1 - len(arrived) / len(published))}


def next_write(events, fault):
    """The old leader may have answered at the time of its failure."""
    answered = [event["time"] - fault for event in events if event["event"] == "responded"]
    return {"next write after, s": next(after for after in answered if after > 0.1)}


def locks(events, _):
    """A worker's operation ends when it has the lock."""
    return {"workers served in a second": sum(event["event"] == "responded" for event in events) / 60}


def second_lock(events, _):
    """Each worker keeps the lock for 5 s."""
    taken = [event["time"] for event in events if event["event"] == "responded"]
    return {"the lock is granted again": "yes" if any(b - a < 4.9 for a, b in zip(taken, taken[1:])) else "no"}


def waits(events, _):
    """A message is processed 1 s after its wait."""
    published = {event["operation"]: event["time"] for event in events if event["event"] == "invoked"}
    processed = [event for event in events if event["event"] == "responded"]
    return {"mean wait, in service times": statistics.mean(e["time"] - published[e["operation"]] - 1 for e in processed)}


def deliveries(events):
    return [event for event in events if event["event"] == "sent" and event["kind"] == "Deliver"]


def redelivery(events, fault):
    """The time until the end of the run if the messages are not delivered again."""
    again = [event["time"] for event in deliveries(events) if "redelivered: true" in event["text"]]
    return {"delivered again after, s": min((at for at in again if at > fault), default=events[-1]["time"]) - fault}


def refusals(events, _):
    count = len(deliveries(events))
    return {"deliveries": count, "the message is dropped": "yes" if count < 100 else "no"}


def confirms(events, fault):
    confirmed = [event["time"] for event in events if event["event"] == "responded"]
    return {"longest pause between confirms, s": longest([fault, *(at for at in confirmed if at > fault)])}


def acknowledgements(events, fault):
    """A run that loses a record ends there, and has no pause."""
    if events[-1]["checks"][0]["verdict"] != "holds":
        return {"an acknowledged record is lost": "yes"}
    pause = confirms(events, fault)["longest pause between confirms, s"]
    return {"longest pause between acknowledgements, s": pause, "an acknowledged record is lost": "no"}


def isolation(events, _):
    outcomes = [event["outcome"] for event in events if event["event"] == "responded"]
    verdicts = {check["name"]: check["verdict"] for check in events[-1]["checks"]}
    is_serializable = verdicts["the isolation of transactions is serializable"] == "holds"
    return {
        "aborted transactions, %": 100 * outcomes.count("failed") / len(outcomes),
        "the history is serializable": "yes" if is_serializable else "no",
    }


def in_doubt(events, _):
    """A participant records a gauge with the number of transactions in doubt. Transactions have no rows."""
    spans, since = [], {}
    for event in events:
        if event["event"] == "gauge" and event["name"] == "in doubt":
            if event["value"] > 0:
                since.setdefault(event["node"], event["time"])
            elif event["node"] in since:
                spans.append(event["time"] - since.pop(event["node"]))
    # In some runs, the coordinator is killed while nobody is in doubt.
    return {"the transaction is in doubt for, s": max(spans)} if max(spans) > 1 else {}


def requests(events, _):
    sent = events[-1]["metrics"]["messages"]["sent_by_kind"]
    asked = {(event["client"], event["operation"]): event["time"] for event in events if event["event"] == "invoked"}
    answered = [event for event in events if event["event"] == "responded"]
    latencies = [event["time"] - asked[event["client"], event["operation"]] for event in answered]
    return {
        "connections to the server": sent["Syn"],
        "requests sent again, %": 100 * (sent["Request"] / len(asked) - 1),
        "requests slower than 0.5 s, %": 100 * sum(latency > 0.5 for latency in latencies) / len(latencies),
    }
