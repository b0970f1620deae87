# An application with one replica that keeps its uploads in a volume.
name: files

services:
  web:
    build:
      context: .
      network: none
      args: [VERSION]
    hostname: "{{.Task.ID}}"
    x-route: files.test:3000
    x-watch: 1m
    volumes: ["uploads:/data"]
    deploy:
      labels:
        soak.version: ${VERSION}

volumes:
  uploads:
    x-backup:
      schedule: "*/3 * * * *"
      check: test -d /data/uploads
