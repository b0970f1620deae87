# The server passes its health check, and fails every other request.
services:
  web:
    command:
      - node
      - --eval
      - >-
        http.createServer(({ url }, answer) => answer.writeHead(url === "/health" ? 200 : 500).end()).listen(3000)
    healthcheck: { disable: false }
    stop_signal: SIGKILL
    x-ready: { deadline: 10s }
