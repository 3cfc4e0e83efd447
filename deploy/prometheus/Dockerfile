# Prometheus as Debian packages it, for machines that can't pull the public image:
#
#   docker build --build-arg BASE=IMAGE -t henge-prometheus deploy/prometheus
#   PROMETHEUS_IMAGE=henge-prometheus deploy/cluster up --with prometheus
ARG BASE=debian:bookworm-slim
FROM ${BASE}
RUN apt-get update \
 && apt-get install -y --no-install-recommends prometheus \
 && rm -rf /var/lib/apt/lists/* \
 && install -d -o prometheus -g prometheus /prometheus
USER prometheus
VOLUME /prometheus
EXPOSE 9090
ENTRYPOINT ["prometheus", "--config.file=/etc/prometheus/prometheus.yml", "--storage.tsdb.path=/prometheus"]
