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
    # A health check of Docker that is as quick would start runc every second, on processors that three hosts share.
    healthcheck: { disable: true }
    x-ready: { path: /health }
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
