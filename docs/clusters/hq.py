"""Runs a sweep as 100 HyperQueue tasks, and merges them here. Needs a running server and workers, which share this directory.

Run it again to finish the parts that the merge reports as missing."""

import subprocess
import sys

from hyperqueue import Client, Job

job = Job(default_workdir=".")
sweep = "netsplit sweep scenario.toml --seeds 0..10000 --jobs 1 --resume --out parts".split()
for part in range(1, 101):
    job.program([*sweep, "--part", f"{part}/100"])

client = Client()
client.wait_for_jobs([client.submit(job)], raise_on_error=False)
sys.exit(subprocess.run(["netsplit", "merge", "parts", "--out", "out"]).returncode)
