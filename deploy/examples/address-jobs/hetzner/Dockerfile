FROM debian:12-slim
RUN apt-get update \
  && apt-get install --yes --no-install-recommends ca-certificates curl jq \
  && rm -r /var/lib/apt/lists
USER 65534
