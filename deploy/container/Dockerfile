# A container image of skepd, from the Debian package in the same directory.
# `skep docs set-up in-a-container` says how to build and run it.
FROM debian:12-slim
COPY skep_*.deb /tmp/
# The package has all that skepd starts. Docker runs on the host.
RUN apt-get update \
  && apt-get install --yes --no-install-recommends /tmp/skep_*.deb \
  && rm -rf /tmp/skep_*.deb /var/lib/apt/lists/*
ENTRYPOINT ["skepd"]
