# Owners, modes, groups and sticky directories restrict users, but not root.
services:
  app: { image: case, user: app, group_add: [staff], volumes: [/own], command: sh /app.sh }
  inside: { image: case, user: app, working_dir: /closed/open, command: sh -c 'cat file link ../file /closed/open/file 2>&1' }
  root: { image: case, command: sh /root.sh }
