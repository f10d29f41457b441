# Scrimp LB as an image. Build it from the top of the repository:
#   docker build -f app/dist/docker/Dockerfile -t scrimp-lb .
# BASE_IMAGE must be Debian 12.
ARG BASE_IMAGE=docker.io/library/debian:bookworm-slim

# The jar is the same for all processors, so this stage needs no emulation.
FROM --platform=$BUILDPLATFORM ${BASE_IMAGE} AS build
RUN apt-get update -q && apt-get install -y -q --no-install-recommends openjdk-17-jdk-headless binutils
RUN apt-get install -y -q --no-install-recommends maven
WORKDIR /src
COPY . .
# A jar in the context that is built already.
ARG JAR=
RUN --mount=type=cache,target=/root/.m2 \
    { [ -n "$JAR" ] || mvn -B -ntp -q -Pjar-only package; } \
 && mkdir -p /out/hello \
 && cp "${JAR:-app/target/scrimp-proxy.jar}" /out/scrimp-proxy.jar \
 && javac -d /out/hello app/dist/docker/hello/Hello.java

FROM ${BASE_IMAGE} AS runtime
# The same line as above, so that it runs once if both stages are for the same processor.
RUN apt-get update -q && apt-get install -y -q --no-install-recommends openjdk-17-jdk-headless binutils
COPY app/dist/docker/java-modules /
RUN jlink --add-modules "$(grep -v '^#' /java-modules | paste -sd,)" \
      --strip-debug --no-header-files --no-man-pages --output /out/java \
 && cp --remove-destination /etc/ssl/certs/java/cacerts /out/java/lib/security/cacerts
# Netty would unpack its libraries into /tmp at each start, which a read-only container cannot.
COPY --from=build /out/scrimp-proxy.jar /
RUN jar --extract --file /scrimp-proxy.jar META-INF/native \
 && mkdir /out/native \
 && cp META-INF/native/*"$(uname -m | sed s/aarch64/aarch_64/)".so /out/native/

FROM ${BASE_IMAGE} AS scrimp
ARG VERSION=1.0.0
LABEL org.opencontainers.image.title="Scrimp LB" \
      org.opencontainers.image.description="A load balancer to which backends announce their applications" \
      org.opencontainers.image.version="${VERSION}" \
      org.opencontainers.image.licenses="MIT"
COPY --from=runtime /out/java /opt/java
COPY --from=runtime /out/native /usr/java/packages/lib
COPY --from=build /out/scrimp-proxy.jar /usr/share/scrimplb/scrimp-proxy.jar
COPY --chmod=0755 app/dist/scrimp app/dist/docker/with-secret /usr/bin/
# It comes before /usr/bin/scrimp in the PATH, also for the health check and for 'docker exec'.
COPY --chmod=0755 app/dist/docker/drop-root /usr/local/bin/scrimp
ENV JAVA_HOME=/opt/java LANG=C.UTF-8
# The user's number is fixed, for the owners of volumes, and high, so that it is nobody's on the host.
RUN useradd --uid 10001 --user-group --no-log-init --home-dir /data --shell /bin/false scrimplb \
 && install -d -o scrimplb -g scrimplb /data /shared \
 && mkdir -p /config/apps.d /var/cache/scrimplb \
 && ln -s /config /etc/scrimplb \
 && scrimp jvm-options backend --archive /var/cache/scrimplb >/var/cache/scrimplb/jvm.options
# By number, so that an orchestrator can see that it is not root.
USER 10001:10001
ENV STATE_DIRECTORY=/data
# The credential of the member, and the certificates and the shared configuration of a load balancer. Each needs its own.
VOLUME ["/data"]
WORKDIR /config
# What clients connect to; UDP is for HTTP/3.
# Not the cluster's port, 9999, because 'docker run -P' publishes everything that stands here.
EXPOSE 80 443 443/udp 8080 8443 8443/udp
# TERM drains; give it the time ('timeouts.drain', 30 s) with --stop-timeout or stop_grace_period.
STOPSIGNAL SIGTERM
# The start period outlasts the wait for a missed cluster. The first success ends it.
HEALTHCHECK --interval=15s --timeout=5s --start-period=7m --retries=3 CMD ["scrimp", "healthcheck"]
ENTRYPOINT ["scrimp"]
CMD ["lb"]

# An application with a backend beside it, here the tiny one that compose.yaml runs three times.
FROM scrimp AS hello
COPY --from=build /out/hello /opt/hello
COPY --chmod=0755 app/dist/docker/hello/start.sh /opt/hello/start.sh
ENTRYPOINT ["/opt/hello/start.sh"]
CMD []

# The last stage is the one that is built when nobody names a target.
FROM scrimp
