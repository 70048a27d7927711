#!/usr/bin/env python3
"""Measures the CPU time from the command to the shrunk report of a failure, for two builds of netsplit.

The scenarios in failures/ list their faults and their `call_time`, so both builds find and shrink the same failure.
Fails if the new build takes more than half of the time in the geometric mean of all, or leaves more faults. Needs
Python 3.11, and root or kernel.perf_event_paranoid <= 2.
"""

import argparse
import json
import shutil
import statistics
import subprocess
import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path

from cpu import ENVIRONMENT, EXAMPLES, measure

SCENARIOS = Path(__file__).resolve().parent / "failures"
NAMES = sorted(path.stem for path in SCENARIOS.glob("*.toml"))
MAX_RATIO = 0.5


@dataclass
class Report:
    seconds: float
    check: str
    faults: int


def sweep(netsplit: Path, name: str) -> Report:
    with tempfile.TemporaryDirectory() as directory:
        for file in [*EXAMPLES.glob("*.py"), *EXAMPLES.glob("*.sh"), *SCENARIOS.glob("*.*")]:
            shutil.copy(file, directory)
        command = [netsplit, "sweep", f"{name}.toml", "--seeds", "0..1", "--jobs", "1", "--out", "out"]
        with measure() as usage:
            result = subprocess.run(
                command, cwd=directory, env=ENVIRONMENT, capture_output=True, text=True, check=False
            )

        files = Path(directory, "out").rglob(f"{name}-seed-0*.json")
        shrunk = next(filter(None, (json.loads(file.read_text()).get("shrunk") for file in files)), None)
        if result.returncode != 1 or not shrunk:
            sys.exit(f"{result.stdout}{result.stderr}{name}: {netsplit} has shrunk no failure")
    return Report(usage.seconds, shrunk["violation"]["check"], sum(" at " in line for line in shrunk["case"]))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("old", type=Path, help="a release build of the commit to compare with")
    parser.add_argument("new", type=Path, help="a release build of the command")
    parser.add_argument("names", nargs="*", metavar="name", help=f"default: {', '.join(NAMES)}")
    arguments = parser.parse_args()
    if unknown := [name for name in arguments.names if name not in NAMES]:
        parser.error(f"unknown scenario {unknown[0]}; expected one of {', '.join(NAMES)}")

    print(f"{'CPU seconds':16}{'old':>8}{'new':>8}{'ratio':>8}", flush=True)
    ratios = []
    for name in arguments.names or NAMES:
        old, new = (sweep(netsplit.resolve(), name) for netsplit in [arguments.old, arguments.new])
        ratios.append(new.seconds / old.seconds)
        print(f"{name:16}{old.seconds:8.1f}{new.seconds:8.1f}{ratios[-1]:8.2f}", flush=True)
        if new.check != old.check or new.faults > old.faults:
            sys.exit(f"{name}: expected the same check and no more faults, but {old} has become {new}")

    mean = statistics.geometric_mean(ratios)
    print(f"{'geometric mean':32}{mean:8.2f}")
    if mean > MAX_RATIO and not arguments.names:
        sys.exit(f"expected a geometric mean of at most {MAX_RATIO}")


if __name__ == "__main__":
    main()
