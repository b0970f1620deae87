FROM debian:12-slim
RUN apt-get update \
  && apt-get install --yes --no-install-recommends knot-dnsutils \
  && rm -r /var/lib/apt/lists
USER 65534
