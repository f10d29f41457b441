package io.scrimplb.app.core.config;

import io.scrimplb.app.model.schema.BadValueException;
import io.scrimplb.app.model.schema.ConfigNames;
import io.scrimplb.app.model.schema.ConfigNode.Mapping;
import io.scrimplb.app.model.schema.ConfigNode.Scalar;
import io.scrimplb.app.model.schema.ConfigNode.Sequence;
import io.scrimplb.app.model.schema.HostPort;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.app.model.schema.QuotedText;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.ValueOrigin;
import io.scrimplb.app.model.schema.ValueType.ListType;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.model.schema.ValueType.ScalarType;
import io.scrimplb.app.model.schema.Values;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * How a backend follows Docker or Podman.
 *
 * @param socket of the engine: a Unix socket, or a host that is not looked up yet. Empty to search for it
 * @param labels those of other programs that it reads too
 * @param trustsImages whether the labels and variables that a container inherits from its image count as its own
 */
public record DockerConfig(Optional<SocketAddress> socket, Set<Labels> labels, boolean trustsImages) {
    /** Whose labels it reads. */
    public enum Labels {
        SCRIMP,
        TRAEFIK,
        VIRTUAL_HOST
    }

    /** The key, and the subject of the problems with containers. */
    public static final String NAME = "docker";

    /** How the problem of a machine begins whose engine does not answer. Load balancers recognise it as a cause of other problems. */
    public static final String OUTAGE = "cannot follow the engine";

    /** The full name of the key for {@link #trustsImages}. */
    public static final String TRUST_IMAGES_KEY = "backend-config.docker.trust-images";

    private static final String TCP = "tcp://";

    private static final ScalarType<SocketAddress> ADDRESS =
            new ScalarType<>("unix:PATH or tcp://HOST:PORT", DockerConfig::parseSocket);
    private static final Key<Boolean> ENABLED = Key.of(
                    "enabled", ScalarTypes.BOOLEAN, "Whether the backend follows the engine.")
            .defaultsTo("true");
    private static final Key<SocketAddress> SOCKET = Key.of(
            "socket",
            ADDRESS,
            "Where the engine listens. Default: DOCKER_HOST, else the usual sockets of Docker and Podman.");
    private static final Key<List<Labels>> LABELS = Key.of(
            "labels",
            new ListType<>("scrimp, traefik, virtual-host", ScalarTypes.choice("kind of labels", Labels.class)),
            "Labels of other programs to read too: traefik, and virtual-host for the variables of nginx-proxy.");
    private static final Key<Boolean> TRUST_IMAGES = Key.of(
                    "trust-images",
                    ScalarTypes.BOOLEAN,
                    "Whether labels and variables that a container inherits from its image count as its own. Any image can then claim names and domains.")
            .defaultsTo("false");
    static final Key<Values> DOCKER = Key.of(
            NAME,
            ObjectType.withShorthand(ENABLED, SOCKET, LABELS, TRUST_IMAGES),
            "Announces the containers of Docker or Podman by their labels. Only a backend does, never a load balancer. Off by default. See [Containers](../how-to/docker.md).");

    public DockerConfig {
        labels = Set.copyOf(labels);
    }

    /** Reads an address in the form of {@code DOCKER_HOST}. */
    public static SocketAddress parseSocket(String text) throws BadValueException {
        if (text.startsWith(TCP)) {
            HostPort address = NetworkTypes.HOST_PORT.parse(text.substring(TCP.length()));
            return InetSocketAddress.createUnresolved(address.host(), address.port());
        }
        String path = text.replaceFirst("^unix:(//)?", "");
        if (!path.startsWith("/")) {
            throw new BadValueException("must be a socket such as unix:///run/docker.sock, or tcp://HOST:PORT, not "
                    + QuotedText.quote(text));
        }
        return UnixDomainSocketAddress.of(ScalarTypes.FILE.parse(path));
    }

    /** @param labels the value of {@code --docker}. Our own labels alone leave those of the file as they are */
    static Mapping ofFlag(String labels, ValueOrigin flag) {
        Scalar on = Scalar.of(flag, "true");
        return Mapping.of(
                flag,
                labels.equals(ConfigNames.of(Labels.SCRIMP))
                        ? Map.of(ENABLED.name(), on)
                        : Map.of(ENABLED.name(), on, LABELS.name(), Sequence.ofCommaSeparated(labels, flag)));
    }

    static Optional<DockerConfig> of(Values backend) {
        return backend.find(DOCKER)
                .filter(docker -> docker.need(ENABLED))
                .map(docker -> new DockerConfig(
                        docker.find(SOCKET), Set.copyOf(docker.need(LABELS)), docker.need(TRUST_IMAGES)));
    }
}
