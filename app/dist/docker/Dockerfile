# Scrimp LB as an image. Build it from the top of the repository:
#   docker build -f app/dist/docker/Dockerfile -t scrimp-lb .
# BASE_IMAGE must be Debian 12.
ARG BASE_IMAGE=docker.io/library/debian:bookworm-slim

# The heavy steps run one after the other, so that a machine with 512 MB can build the image.
FROM ${BASE_IMAGE} AS system
COPY app/dist/free-memory app/dist/docker/claim-memory /build/
RUN . /build/claim-memory && apt-get update -q && apt-get install -y -q --no-install-recommends openjdk-17-jdk-headless binutils
RUN . /build/claim-memory && apt-get install -y -q --no-install-recommends busybox nano-tiny zip
COPY app/dist/docker/java-modules app/dist/docker/make-root /
RUN . /build/claim-memory && sh /make-root /out/root

# The jar is the same for all processors, so this stage needs no emulation.
FROM --platform=$BUILDPLATFORM ${BASE_IMAGE} AS build
# The same two lines as above, so that they run once if both stages are for the same processor.
COPY app/dist/free-memory app/dist/docker/claim-memory /build/
RUN . /build/claim-memory && apt-get update -q && apt-get install -y -q --no-install-recommends openjdk-17-jdk-headless binutils
# This only makes BuildKit wait for the first stage.
COPY --from=system /out/root/etc/passwd /tmp/
RUN . /build/claim-memory && apt-get install -y -q --no-install-recommends maven
WORKDIR /src
COPY . .
# A jar in the context that is built already.
ARG JAR=
RUN --mount=type=cache,target=/root/.m2 . /build/claim-memory \
 && { [ -n "$JAR" ] || MAVEN_OPTS='-Xms32m -Xmn16m -Xmx160m' mvn -B -ntp -q -T1 -Pjar-only package; } \
 && mkdir -p /out/hello \
 && cp "${JAR:-app/target/scrimp-proxy.jar}" /out/scrimp-proxy.jar \
 && javac -d /out/hello app/dist/docker/hello/Hello.java

FROM system AS runtime
# Netty would unpack its libraries at each start, which a read-only container cannot. So they move out of the jar.
COPY --from=build /out/scrimp-proxy.jar /out/
RUN jar --extract --file /out/scrimp-proxy.jar META-INF/native/ \
 && mkdir /out/native \
 && cp META-INF/native/*"$(uname -m | sed s/aarch64/aarch_64/)".so /out/native/ \
 && zip --quiet --delete /out/scrimp-proxy.jar 'META-INF/native/*'

FROM scratch AS scrimp
ARG VERSION=1.0.0
LABEL org.opencontainers.image.title="Scrimp LB" \
      org.opencontainers.image.description="A load balancer to which backends announce their applications" \
      org.opencontainers.image.version="${VERSION}" \
      org.opencontainers.image.licenses="MIT"
COPY --from=runtime /out/root /
COPY --from=runtime /out/native /usr/java/packages/lib
COPY --from=runtime --chmod=0644 /out/scrimp-proxy.jar /usr/share/scrimplb/scrimp-proxy.jar
COPY --chmod=0755 app/dist/scrimp app/dist/docker/with-secret /usr/bin/
COPY --chmod=0755 app/dist/docker/on-host /usr/share/scrimplb/
# It comes before /usr/bin/scrimp in the PATH, also for the health check and for 'docker exec'.
COPY --chmod=0755 app/dist/docker/entry /usr/local/bin/scrimp
ENV PATH=/usr/local/bin:/usr/bin JAVA_HOME=/opt/java LANG=C.UTF-8
# Without a usable class archive, every start would be slow. With -Xshare:on, Java fails instead of going without.
RUN --mount=type=bind,from=system,source=/build,target=/build . /build/claim-memory \
 && mkdir /data /shared && chown scrimplb:scrimplb /data /shared \
 && scrimp jvm-options backend --archive /var/cache/scrimplb >/var/cache/scrimplb/jvm.options \
 && grep SharedArchiveFile /var/cache/scrimplb/jvm.options \
 && /opt/java/bin/java @/var/cache/scrimplb/jvm.options -Xshare:on -jar /usr/share/scrimplb/scrimp-proxy.jar --version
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
# Most of the cost of a check is the engine's, so checks are rare. Current versions of Docker check more often during the start.
HEALTHCHECK --interval=3m --timeout=5s --start-period=7m --retries=2 CMD ["scrimp", "healthcheck"]
ENTRYPOINT ["scrimp"]
CMD ["lb"]

# An application with a backend beside it, here the tiny one that the examples run three times.
FROM scrimp AS hello
COPY --from=build /out/hello /opt/hello
COPY --chmod=0755 app/dist/docker/hello/start.sh /opt/hello/start.sh
ENTRYPOINT ["/opt/hello/start.sh"]
CMD []

# The last stage is the one that is built when nobody names a target.
FROM scrimp
