# The server listens, and fails every request.
services:
  web:
    command:
      - node
      - --eval
      - >-
        http.createServer((request, answer) => answer.writeHead(500).end()).listen(3000)
    stop_signal: SIGKILL
    x-ready: { deadline: 10s }
