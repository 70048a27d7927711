"""A sharded store. Each group runs Raft, and the group that has a key hands it over through the logs of both."""
import random

import raft_kv
from runtime import error

# How often a request follows its key to another group.
HOPS = 4


class Solution(raft_kv.Solution):
    MISTAKES = {
        "no-value": "a key moves without its value",
        "keeps-serving": "a group serves a key until the next one confirms it",
        "installs-twice": "a repeated hand-over replaces newer values",
        "never-moves": "a move is confirmed, but the key stays",
        "sends-once": "a hand-over that is lost is not repeated",
    }

    def start(self, body):
        self.groups, self.sent = body["groups"], set()
        self.number = next(number for number, group in enumerate(self.groups) if self.own in group)
        super().start(body, self.groups[self.number])

    on_move = raft_kv.Solution.on_read

    def place(self, key):
        """Returns the last group that is known to have a key, and how often the key had moved by then."""
        return self.machine.get(f"place {key}", [key % len(self.groups), 0])

    def leaving(self):
        """Returns the handoffs that the other group has not acknowledged."""
        return self.machine.get("leaving", [])

    def tell(self, group, body):
        if self.role == "leader":
            for node in self.groups[group]:
                self.send(node, body)

    def tick(self):
        super().tick()
        for install in self.leaving():
            name = (install["key"], install["moves"])
            if name not in self.sent or self.mistake != "sends-once":
                self.tell(install["request"]["group"], install)
            self.sent.add(name)

    def on_install(self, _, body):
        if self.role == "leader":
            self.propose(body)

    on_installed = on_install

    def apply(self, request):
        key, kind = request["key"], request["type"]
        group, moves = self.place(key)
        if kind == "install":
            return self.install(request, moves)
        if kind == "installed":
            done = [other for other in self.leaving() if (other["key"], other["moves"]) == (key, request["moves"])]
            self.machine["leaving"] = [other for other in self.leaving() if other not in done]
            if done and self.role == "leader":
                self.reply(done[0]["request"], {"type": "move_ok"})
            return None
        is_leaving = kind != "move" and any(other["key"] == key for other in self.leaving())
        if group != self.number and not (is_leaving and self.mistake == "keeps-serving"):
            return self.follow(request, group)
        if kind != "move":
            return super().apply(request)
        if request["group"] == self.number or self.mistake == "never-moves":
            return {"type": "move_ok"}
        self.machine[f"place {key}"] = [request["group"], moves + 1]
        value = None if self.mistake == "no-value" else self.machine.get(str(key))
        install = {"type": "install", "key": key, "moves": moves + 1, "value": value, "from": self.number}
        self.machine["leaving"] = self.leaving() + [{**install, "request": request}]
        return None

    def install(self, request, moves):
        key = request["key"]
        if request["moves"] > moves or (request["moves"] == moves and self.mistake == "installs-twice"):
            self.machine[f"place {key}"] = [self.number, request["moves"]]
            self.machine.pop(str(key), None)
            if request["value"] is not None:
                self.machine[str(key)] = request["value"]
        self.tell(request["from"], {"type": "installed", "key": key, "moves": request["moves"]})

    def follow(self, request, group):
        """Forwards a request. Each entry is applied by several leaders in turn, so only the one that logged it may do that."""
        hops = request.get("hops", 0)
        if self.role != "leader" or self.term_at(self.applied) != self.term:
            return None
        if hops == HOPS:
            return error(11, "the key is on its way")
        self.send(random.choice(self.groups[group]), {"type": "forward", "request": {**request, "hops": hops + 1}})
        return None
