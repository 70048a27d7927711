#!/bin/bash
# Runs a sweep as an array of 100 Slurm tasks, and merges them when all have ended:
#   bash slurm.sh          # all tasks
#   bash slurm.sh 7,9-12   # only the parts that the merge reports as missing
array=$(sbatch --parsable --array="${1:-1-100}" --cpus-per-task=1 --wrap '
  netsplit sweep scenario.toml --seeds 0..10000 --jobs $SLURM_CPUS_PER_TASK \
    --part $SLURM_ARRAY_TASK_ID/100 --resume --out parts')
# With several clusters, the number of the job is followed by `;` and the name of its cluster.
sbatch --dependency="afterany:${array%%;*}" --output=merge.log --wrap 'netsplit merge parts --out out'
