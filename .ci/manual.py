"""Finds the examples of pages and runs them, for `.ci/examples` and `.ci/compatibility`.

The examples of a page are the commands of its `sh` blocks, and calls of netsplit in other blocks and in code spans.
A span without arguments, or with a placeholder in capitals, is no example. A block is saved as a file if it begins
with `# NAME.toml`, or follows "Save ... as `NAME`:" or "Append ... to `NAME`:".
"""

import os
import re
import signal
import subprocess
import sys
import time
import tomllib
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from pathlib import Path

TIMEOUT_SECONDS = 180
CARGO_RUN = "cargo run --release -- "
PLACEHOLDER = re.compile(r" [A-Z]+\b")


@dataclass
class File:
    name: str
    text: str
    append: bool = False

    def write(self, directory: Path) -> None:
        with (directory / self.name).open("a" if self.append else "w") as file:
            file.write(self.text)


@dataclass
class Rule:
    """An entry of examples.toml, which describes the fields."""

    match: str
    skip: str = ""
    setup: str = ""
    status: int = 0
    serves: bool = False
    used: bool = field(default=False, compare=False)


def commands(script: str) -> list[str]:
    """Splits a script into commands. A loop is one command, and so is a file with `#!`."""
    if script.startswith("#!"):
        return [script]
    return re.findall(r"^for (?s:.*?)^done$|^[^#\n](?:.*\\\n)*.*", re.sub(r"(?m:^ +)", "", script), re.MULTILINE)


def calls(text: str) -> list[str]:
    return [command for command in commands(text) if re.match(r"netsplit [a-z-]", command)]


def page_examples(text: str) -> Iterator[str | File]:
    for prose, language, block in re.findall(r"(.*?)(?:^ *```(\S+)\n(.*?)^ *```$|\Z)", text, re.DOTALL | re.MULTILINE):
        prose = " ".join(prose.split())
        for span in re.findall(r"`(netsplit [^` ]+ [^`]+)`", prose):
            if not PLACEHOLDER.search(span):
                yield span

        if saved := re.search(r"(Save|Append) [^.`]*`([\w.-]+)`:$", prose):
            yield File(saved[2], block, append=saved[1] == "Append")
        elif named := re.match(r"# ([\w-]+\.toml)\n", block):
            yield File(named[1], block)
        yield from commands(block) if language in ("sh", "bash", "powershell") else calls(block)


def help_examples(text: str) -> list[str]:
    return commands("\n".join(re.findall(r"^Examples?:(.*(?:\n  .*)*)", text, re.MULTILINE)))


def pages(root: Path) -> Iterator[tuple[str, list[str | File]]]:
    """Yields the source and the examples of the README, and of each page of the manual."""
    for page in [root / "README.md", *sorted(root.glob("docs/*.md"))]:
        # This page repeats the help.
        if page.name != "commands.md":
            yield str(page.relative_to(root)), list(page_examples(page.read_text()))


def lesson_examples(text: str) -> list[str | File]:
    """Returns the examples of a page outside the manual, which can also indent a command."""
    indented = re.findall(r"^    (?:(?:\w+=\S+ )*(?:netsplit|cargo) |try \{)(?:.*\\\n)*.*", text, re.MULTILINE)
    return [*page_examples(text), *commands("\n".join(indented))]


def lessons(root: Path) -> Iterator[tuple[str, list[str | File]]]:
    """Yields the source and the examples of each lesson and case study."""
    for lesson in sorted([*root.glob("reports/*.md"), *root.glob("reports/studies/*.md")]):
        yield str(lesson.relative_to(root)), lesson_examples(lesson.read_text())


def run(command: str, directory: Path, status: int = 0, serves: bool = False) -> str | None:
    """Returns what went wrong, with the output. A server passes once it has printed its address."""
    log = directory.with_suffix(".log")
    with log.open("w") as output:
        process = subprocess.Popen(
            ["bash", "-e", "-o", "pipefail", "-c", command],
            cwd=directory,
            env={**os.environ, "HOME": str(directory)},
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=output,
            start_new_session=True,
        )

    deadline = time.monotonic() + TIMEOUT_SECONDS
    try:
        while process.poll() is None:
            if serves and "http://" in log.read_text():
                return None
            if time.monotonic() > deadline:
                return f"still runs after {TIMEOUT_SECONDS} s\n{log.read_text()}"
            time.sleep(0.02)
    finally:
        if process.poll() is None:
            os.killpg(process.pid, signal.SIGKILL)
            process.wait()

    if serves or process.returncode != status:
        return f"exits with {process.returncode}, expected {'a server' if serves else status}\n{log.read_text()}"
    return None


def check(command: str, rule: Rule, directory: Path) -> str | None:
    command = command.replace(CARGO_RUN, "netsplit ")
    # Other commands could install software or reach the network, so they never run by default.
    if not rule.match and not re.match(r"(\w+=\S+ )*netsplit ", command):
        return "does not call netsplit; add it to .ci/examples.toml, to run or to skip it"
    if rule.setup and (problem := run(rule.setup, directory)):
        return f"its setup {problem}"
    return run(command, directory, rule.status, rule.serves)


def cpu_seconds() -> float:
    times = os.times()
    return times.children_user + times.children_system


def title(source: str, command: str) -> str:
    """Returns the text in which rules are searched."""
    return f"{source}: {' '.join(command.split())}"


def read_rules(file: Path) -> list[Rule]:
    return [Rule(**rule) for rule in tomllib.loads(file.read_text())["rule"]]


def rule_for(title: str, rules: list[Rule]) -> Rule:
    return next((rule for rule in rules if re.search(rule.match, title)), Rule(match=""))


def check_source(
    source: str,
    examples: list[str | File],
    rules: list[Rule],
    directory: Path,
    check: Callable[[str, Rule, Path], str | None] = check,
) -> Iterator[str]:
    """Prints and yields the result of each example."""
    (directory / "examples").symlink_to(Path(os.environ["ROOT"]) / "examples")
    for example in examples:
        if isinstance(example, File):
            example.write(directory)
            continue

        name = title(source, example)
        rule = rule_for(name, rules)
        rule.used = True

        before = cpu_seconds()
        remark = rule.skip or check(example, rule, directory)
        result = "skipped" if rule.skip else "FAILED" if remark else "passed"
        print(f"{result:7} {cpu_seconds() - before:4.1f} s  {name:.140}", flush=True)
        if remark:
            print(f"{'':18}{remark}")
        yield result


def conclude(results: list[str], unused: list[str]) -> None:
    """Prints the sums and the patterns that have matched nothing, and exits."""
    for match in unused:
        print(f"no example matches '{match}'; remove its entry")
    passed, skipped, failed = map(results.count, ["passed", "skipped", "FAILED"])
    print(f"{passed} passed, {skipped} skipped, {failed} failed, in {cpu_seconds():.0f} s of CPU time")
    sys.exit(1 if failed or unused else 0)
