#!/bin/bash
# Runs a sweep in 100 parts on the machines that the file `machines` lists, and merges them here. Each line has the number of
# parts to run at a time, and the address: `64/user@host`. Each machine needs ssh, rsync, and netsplit in its PATH.
parallel --sshloginfile machines --workdir ... --transferfile scenario.toml --return parts/{} --cleanup --retries 3 \
  netsplit sweep scenario.toml --seeds 0..10000 --jobs 1 --part {}/100 --out parts/{} ::: {1..100}
netsplit merge parts --out out
