# Burrow in a container: the program, the libraries that it loads, their licences, a CA bundle and the time zones.
# There is no shell. For production, see deploy/manual/install.md.
#   docker build -f deploy/container/Dockerfile -t burrow .
#   docker run --rm -e BURROW_DEV=true -p 127.0.0.1:4566:4566 burrow      # a node for tests
# Put the digest of the base that you have checked behind its name (docker buildx imagetools inspect NAME).
# The base is Debian 13 with micromamba, which installs the compiler and CMake.
FROM mambaorg/micromamba:2-debian13 AS build
USER root
WORKDIR /src
COPY deploy/packages.txt deploy/install deploy/toolchain deploy/
RUN deploy/install && rm -rf /var/lib/apt/lists/*
RUN deploy/toolchain /opt/burrow-tools
ENV PATH=/opt/burrow-tools/bin:$PATH
COPY . .
# With --build-arg BUILD=quick, the image has the program of deploy/run, which compiles sooner but runs more slowly.
ARG BUILD=optimized
RUN deploy/container/compile "$BUILD" /image

FROM scratch
LABEL org.opencontainers.image.title="burrow" \
      org.opencontainers.image.description="Message queues over three zones" \
      org.opencontainers.image.licenses="Apache-2.0"
COPY --from=build /image/root/ /
# What a fresh volume is filled from, owner included.
COPY --from=build --chown=10001:10001 /image/volume/ /
USER 10001:10001
ENV BURROW_DATA=/var/lib/burrow BURROW_IN_IMAGE=true
VOLUME ["/var/lib/burrow", "/certs"]
WORKDIR /var/lib/burrow
# The last two are open only with BURROW_DEV. CI services wait for an exposed port.
EXPOSE 8443 7700 7701 4566 9324
STOPSIGNAL SIGTERM
HEALTHCHECK --interval=5s --timeout=4s --start-period=60s --retries=3 CMD ["/usr/bin/burrow", "status", "--container", "--timeout", "3"]
ENTRYPOINT ["/usr/bin/burrow"]
CMD ["serve", "--image-defaults"]
