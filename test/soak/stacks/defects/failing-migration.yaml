# The migration fails before it has changed anything.
services:
  migrate:
    command: [node, missing.js]
