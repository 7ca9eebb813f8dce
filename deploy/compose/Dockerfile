# Barnabas's .deb on Debian 12. From the root of the checkout:
#   deploy/package.sh --out dist
#   docker build -f deploy/compose/Dockerfile -t barnabas dist
# With bazel-bin in place of dist, the image gets the three bare binaries and their compiler's libstdc++ instead.
FROM debian:12-slim
COPY barnabas_*.deb */barnabas */barnabas-broker */barnabas-controller */libstdc++.so.6 /tmp/context/
RUN set -e; cd /tmp/context; apt-get update; \
    if [ ! -f barnabas ]; then \
      apt-get install -y --no-install-recommends ./barnabas_*.deb ca-certificates libcurl4; \
    else \
      apt-get install -y --no-install-recommends \
        libbz2-1.0 libcsv3 libexpat1 libgflags2.2 libgoogle-glog0v6 libisal2 libjemalloc2 liblz4-1 \
        libprometheus-cpp-core1.0 librdkafka++1 librdkafka1 libsnappy1v5 libssl3 libyaml-cpp0.7 libzstd1 zlib1g; \
      useradd --system --home-dir /var/lib/barnabas --create-home barnabas; \
      install -m 755 barnabas barnabas-broker barnabas-controller /usr/bin; \
      if [ -f libstdc++.so.6 ]; then install -m 644 libstdc++.so.6 /usr/local/lib; ldconfig; fi; \
    fi; \
    rm -rf /tmp/context /var/lib/apt/lists/*
# Health checks call Kafka's tools by the paths of the Apache, Bitnami and Confluent images.
RUN set -e; for top in /opt/kafka /opt/bitnami/kafka; do mkdir -p $top; ln -s /usr/bin $top/bin; done; \
    for tool in $(barnabas kafka-tools); do ln -sf barnabas /usr/bin/$tool; ln -sf barnabas /usr/bin/$tool.sh; done
# Testcontainers replaces the command, and then calls the start script of the Apache or Confluent image.
RUN for image in kafka confluent; do \
      run=/etc/$image/docker/run; mkdir -p "${run%/*}" && printf '#!/bin/sh\nexec barnabas start\n' >"$run" && chmod 755 "$run" || exit 1; \
    done
# The .deb has the entry points of all its modules, which edit some. A new volume gets the owner of its mount point.
RUN set -e; if [ -d /usr/share/barnabas/image ]; then cp -r /usr/share/barnabas/image/. /; fi; \
    mkdir -p /var/lib/kafka/data /bitnami/kafka/data /etc/kafka/secrets; \
    chown -R barnabas:barnabas /var/lib/kafka /bitnami /etc/kafka/secrets /etc/confluent/docker
ENV PATH=/usr/local/bin:/usr/sbin:/usr/bin:/usr/lib/barnabas/bin
USER barnabas
# The log goes to its files, and to `docker logs`.
ENV GLOG_alsologtostderr=1
VOLUME /var/lib/barnabas
EXPOSE 9092 9640 9700
# Settings come as KAFKA_* variables. This is no ENTRYPOINT, so a command such as barnabas-broker replaces it.
CMD ["barnabas", "start"]
