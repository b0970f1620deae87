FROM node:26-alpine
WORKDIR /app
COPY server.js ./server.mjs
HEALTHCHECK --interval=3s --start-period=1m CMD ["wget", "-qO-", "http://127.0.0.1:3000/health"]
CMD ["node", "server.mjs"]
ARG VERSION
ENV VERSION=$VERSION
