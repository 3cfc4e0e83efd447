# The image of a node, with the `henge` command in it.
#
#   DOCKER_BUILDKIT=1 docker build -f deploy/Dockerfile -t henge .
#   docker run -e HENGE_INSECURE_ANY_ADDRESS=yes -p 127.0.0.1:7400:7400 -v henge-data:/var/lib/henge henge
#
# Without that setting a node needs certificates: the image listens on all interfaces.
#
# BASE: any image of Debian 12. PROGRAMS=prebuilt takes the programs of scripts/deployment/image-programs instead of building them.
ARG BASE=debian:bookworm-slim
ARG PROGRAMS=build

FROM ${BASE} AS build
WORKDIR /src
COPY scripts/setup scripts/setup
COPY scripts/lib/system.sh scripts/lib/system.sh
# The clone may have CRLF line ends.
RUN sed -i 's/\r$//' scripts/setup scripts/lib/system.sh && scripts/setup build
COPY . .
RUN sed -i 's/\r$//' scripts/deployment/image-programs scripts/lib/*.sh
RUN --mount=type=cache,target=/root/.cache/ccache scripts/deployment/image-programs

FROM ${BASE} AS prebuilt
COPY build/image /src/build/image

FROM ${PROGRAMS} AS programs
COPY deploy/debian/copyright /src/build/image/
# The files have the modes of the clone, whose umask may keep the node's user out.
RUN chmod -R a+rX /src/build/image

FROM ${BASE}
ARG VERSION=0.7.0
ARG REVISION=unknown
LABEL org.opencontainers.image.title="Henge" \
      org.opencontainers.image.description="A key-value store that takes writes during node failures and network partitions" \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.version="${VERSION}" \
      org.opencontainers.image.revision="${REVISION}"
# iproute2: `henge chaos run --compose` cuts links with it. curl: the chart's autoscaler calls Kubernetes with it.
# A user id that the image doesn't know, as on OpenShift, has the group 0. So that group may write the data directory.
RUN apt-get update \
 && apt-get install -y --no-install-recommends \
      ca-certificates curl iproute2 libc-ares2 libcpp-httplib0.11 libcsv3 libcurl4 libedit2 libfmt9 libhiredis0.14 libjemalloc2 \
      liblz4-1 libprometheus-cpp-core1.0 libpugixml1v5 libre2-9 libsnappy1v5 libspdlog1.10 libssl3 libyaml-0-2 libzstd1 \
 && rm -rf /var/lib/apt/lists/* /var/cache/apt/* /var/log/apt /var/log/dpkg.log \
 && install -d -o 10001 -g 10001 -m 0700 /certificates /authorities \
 && install -d -o 10001 -g 0 -m 0770 /var/lib/henge
COPY --from=programs /src/build/image/copyright /usr/share/doc/henge/copyright
COPY --from=programs /src/build/image/henge* /usr/bin/
COPY --from=programs /src/build/image/libhenge-faults.so /usr/lib/henge/preload/
RUN henged --version && henge --version

ENV HENGE_DATA_DIR=/var/lib/henge \
    HENGE_CLIENT_LISTEN=0.0.0.0:7400 \
    HENGE_PEER_LISTEN=0.0.0.0:7401 \
    HENGE_ADMIN_LISTEN=0.0.0.0:7402
USER 10001:10001
VOLUME /var/lib/henge
EXPOSE 6379 7400 7401 7402 7403
STOPSIGNAL SIGTERM
HEALTHCHECK --interval=10s --timeout=6s --start-period=30s CMD ["henge", "health"]
CMD ["henged"]
