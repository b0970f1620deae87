FROM node:26-alpine
WORKDIR /app
COPY package.json package-lock.json ./
RUN npm ci --omit=dev
COPY *.js ./
USER node
HEALTHCHECK --interval=3s --start-period=1m CMD ["wget", "-qO-", "http://127.0.0.1:3000/health"]
CMD ["node", "server.js"]
ARG VERSION=1
ENV VERSION=$VERSION
