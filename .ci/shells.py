"""Checks that commands mean the same in bash, zsh and PowerShell, for `.ci/examples`.

Each shell runs each command with stand-ins for the programs, which only record their arguments. PowerShell runs it
twice, once with the argument passing of version 5.1.
"""

import re
import shutil
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

PROGRAMS = ["netsplit", "cargo", "rustup", "pip", "git", "jq"]
STAND_IN = """#!/bin/sh
{ /usr/bin/env | /bin/grep ^NETSPLIT_; printf '<%s>' "${0##*/}" "$@"; } >> "$RECORD"
"""

# Each runs the files 0.txt, 1.txt and so on. No shell of Windows expands wildcards, so bash refuses them, as zsh does.
POSIX = 'for file in ../*.txt; do (export RECORD=$file.{0}; . "$file") || echo " fails" >> "$file.{0}"; done'
POWERSHELL = """$PSNativeCommandArgumentPassing = '{1}'
foreach ($file in Get-Item ../*.txt) {{
  $env:RECORD = "$file.{0}"
  try {{ Invoke-Expression (Get-Content -Raw $file) }} catch {{ Add-Content $env:RECORD " fails" }}
}}"""
POSIX_SHELLS = {
    "bash": ["bash", "-O", "failglob", "-c", POSIX.format("bash")],
    "zsh": ["zsh", "-f", "-c", POSIX.format("zsh")],
}
POWERSHELLS = {
    "PowerShell-7": ["pwsh", "-NoProfile", "-Command", POWERSHELL.format("PowerShell-7", "Standard")],
    "PowerShell-5.1": ["pwsh", "-NoProfile", "-Command", POWERSHELL.format("PowerShell-5.1", "Legacy")],
}
SHELLS = POSIX_SHELLS | POWERSHELLS


@dataclass(frozen=True)
class Command:
    source: str
    text: str


def run_everywhere(commands: list[Command], directory: Path) -> dict[Command, dict[str, str]]:
    """Returns what the programs of each command get, in each shell."""
    for name in ["bin", "work"]:
        (directory / name).mkdir()
    for program in PROGRAMS:
        (directory / "bin" / program).write_text(STAND_IN)
        (directory / "bin" / program).chmod(0o755)
    for index, command in enumerate(commands):
        (directory / f"{index}.txt").write_text(command.text)

    # A command that needs another program fails, as it would on Windows.
    environment = {"PATH": str(directory / "bin"), "HOME": str(directory), "LANG": "C.UTF-8"}
    environment.update(POWERSHELL_TELEMETRY_OPTOUT="1", POWERSHELL_UPDATECHECK="Off")
    for shell, *arguments in SHELLS.values():
        program = shutil.which(shell)
        if not program:
            raise SystemExit(f"{shell} is missing; run `.ci/install examples`")
        subprocess.run([program, *arguments], cwd=directory / "work", env=environment, input="", capture_output=True)

    def record(index: int, shell: str) -> str:
        path = directory / f"{index}.txt.{shell}"
        return " ".join(path.read_text().splitlines()) if path.exists() else "it fails"

    return {command: {shell: record(index, shell) for shell in SHELLS} for index, command in enumerate(commands)}


def problems(commands: list[Command], directory: Path) -> Iterator[tuple[Command, str]]:
    """Yields the commands that some shell reads differently. One that sets a variable needs a twin for PowerShell."""
    records = run_everywhere(commands, directory)
    twins = [command for command in commands if "$env:" in command.text]

    for command in commands:
        results = records[command]
        if command in twins:
            continue
        if re.match(r"\w+=", command.text):
            of_page = [records[twin] for twin in twins if twin.source == command.source]
            twin = next((twin for twin in of_page if twin["PowerShell-7"] == results["bash"]), None)
            if not twin:
                yield command, "sets a variable, and the page lacks the same line for PowerShell"
                continue
            results = results | {shell: twin[shell] for shell in POWERSHELLS}

        if len(set(results.values())) > 1 or results["bash"].endswith(" fails"):
            yield command, "".join(f"\n{shell:>32}  {result}" for shell, result in results.items())
        elif str(directory) in results["bash"] and "$HOME" not in command.text:
            yield command, "has a ~, which PowerShell 5.1 does not expand"
