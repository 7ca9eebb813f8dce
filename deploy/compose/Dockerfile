# The three binaries on Debian 12. Build it from the root of the checkout, after
#   bazel build --config=opt //broker:barnabas-broker //controller:barnabas-controller //cli:barnabas
#   docker build -f deploy/compose/Dockerfile -t barnabas bazel-bin
FROM debian:12-slim
RUN apt-get update \
 && apt-get install -y --no-install-recommends \
      libbz2-1.0 libfmt9 libgflags2.2 libgoogle-glog0v6 libisal2 libjemalloc2 liblz4-1 \
      libprometheus-cpp-core1.0 librdkafka++1 librdkafka1 libsnappy1v5 libssl3 libyaml-cpp0.7 libzstd1 zlib1g \
 && rm -rf /var/lib/apt/lists/* \
 && useradd --system --home-dir /var/lib/barnabas --create-home barnabas
COPY broker/barnabas-broker controller/barnabas-controller cli/barnabas /usr/bin/
USER barnabas
# The log goes to its files, and to `docker logs`.
ENV GLOG_alsologtostderr=1
VOLUME /var/lib/barnabas
EXPOSE 9092 9640 9700
# Settings come as KAFKA_* variables, or in a file: barnabas-broker --config=FILE.
CMD ["barnabas-broker"]
