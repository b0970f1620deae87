# The server ends at its start.
services:
  web:
    command: [node, missing.js]
