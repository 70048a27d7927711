"""Reads and writes the register of a server 20 times, and prints the history."""
import json, random, socket, sys, time

server, index = sys.argv[1], int(sys.argv[2])


def event(kind, f, value):
    print(json.dumps({"process": 0, "type": kind, "f": f, "value": value}))


for number in range(1, 21):
    time.sleep(0.2)
    f, value = random.choice([("read", None), ("write", 100 * index + number)])
    event("invoke", f, value)
    try:
        with socket.create_connection((server, 7000), timeout=1) as connection:
            connection.sendall(b"get\n" if f == "read" else b"set %d\n" % value)
            # The servers begin with 0, and a register of a history begins empty.
            event("ok", f, int(connection.makefile().readline()) or None)
    except (OSError, ValueError):
        event("info", f, value)
