# The server of the uploads with a standby. It stores each note in two volumes, one after the other.
name: notes
x-standby: true

services:
  web:
    build:
      context: ../files
      network: none
      args: [VERSION]
    hostname: "{{.Task.ID}}"
    environment:
      FOLDERS: /drafts/notes /data/notes
    # An undo restores the snapshot only if the check is in the file.
    healthcheck:
      test: [CMD, wget, -qO-, "http://127.0.0.1:3000/health"]
      interval: 1s
      start_period: 1m
    x-route: notes.test:3000
    x-watch: 1m
    volumes: ["drafts:/drafts", "data:/data"]
    deploy:
      labels:
        soak.version: ${VERSION}

volumes:
  drafts:
    x-backup:
      schedule: "2-59/3 * * * *"
  data:
    x-backup:
      schedule: "2-59/3 * * * *"
