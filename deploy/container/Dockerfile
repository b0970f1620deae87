# A container image of skepd, from the Debian package:
#
#   npm run package -- --only deb --dir deploy/container
#   docker build --tag skepd deploy/container
#
# docs/guides/install.md says how to run it.
FROM debian:12-slim
COPY skep_*.deb /tmp/
# The package has all that skepd starts. Docker runs on the host.
RUN apt-get update \
  && apt-get install --yes --no-install-recommends /tmp/skep_*.deb \
  && rm -rf /tmp/skep_*.deb /var/lib/apt/lists/*
ENTRYPOINT ["skepd"]
