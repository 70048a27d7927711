#!/bin/sh
# A Maelstrom node that never answers.
exec cat > /dev/null
