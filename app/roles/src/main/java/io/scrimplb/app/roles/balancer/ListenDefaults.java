package io.scrimplb.app.roles.balancer;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.config.LoadBalancerConfig;
import io.scrimplb.app.platform.config.ScrimpConfig;
import io.scrimplb.app.platform.config.SharedConfigReader;
import io.scrimplb.app.platform.config.TlsConfig;
import io.scrimplb.app.platform.config.application.DocumentSchema;
import io.scrimplb.app.platform.config.settings.SharedConfig;
import io.scrimplb.app.platform.peers.Roster;
import io.scrimplb.app.platform.process.PortOwner;
import io.scrimplb.app.platform.process.SocketTable;
import io.scrimplb.app.platform.process.StartException;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.app.platform.store.DocumentKey;
import io.scrimplb.app.platform.store.embedded.EmbeddedFiles;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.app.routing.planner.ListenerTlsPolicy;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.proxy.transport.port.ListenAddress;
import io.scrimplb.proxy.transport.port.ListeningSockets;
import io.scrimplb.proxy.transport.socket.ConnectFailures;
import io.scrimplb.proxy.transport.socket.SocketApi;
import io.scrimplb.seed.address.HostAddresses;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The default listen address and ports of a load balancer.
 *
 * <p>An application that specifies no port is served on the default port. If the load balancer has certificates, that
 * is the HTTPS port, and the HTTP port redirects to it. Otherwise it is the HTTP port.
 *
 * @param address the bind address of all listeners, unless {@code listen-address} is set
 * @param port the HTTP port
 * @param httpsPort the HTTPS port
 * @param open whether to listen for clients at all. If true, the default port is opened even if no application uses it
 * @param problem present if port 80 or 443 was unavailable
 */
public record ListenDefaults(InetAddress address, int port, int httpsPort, boolean open, Optional<Problem> problem) {
    private static final Logger log = LoggerFactory.getLogger(ListenDefaults.class);

    /** The system property that replaces port 80, so that tests on the same host do not compete for one port. */
    public static final String HTTP_PORT_PROPERTY = "scrimp.default-http-port";

    private static final int HTTP_PORT = Integer.getInteger(HTTP_PORT_PROPERTY, 80);
    private static final int UNPRIVILEGED_HTTP_PORT = 8080;
    private static final int UNPRIVILEGED_HTTPS_PORT = 8443;
    private static final int MAX_NAMED_ADDRESSES = 3;

    /** Creates defaults for a load balancer that serves clients. */
    public ListenDefaults(InetAddress address, int port, int httpsPort) {
        this(address, port, httpsPort, true);
    }

    /** Creates defaults with explicitly chosen ports. */
    public ListenDefaults(InetAddress address, int port, int httpsPort, boolean open) {
        this(address, port, httpsPort, open, Optional.empty());
    }

    /**
     * Returns the defaults for {@code scrimp orchestrator}, which serves no clients. The ports are never opened, but
     * route planning needs their numbers to tell which applications share a port.
     */
    public static ListenDefaults closed() {
        return new ListenDefaults(InetAddress.getLoopbackAddress(), HTTP_PORT, ListenerTlsPolicy.HTTPS_PORT, false);
    }

    /**
     * Returns the wildcard address with ports 80 and 443. Falls back to 8080 or 8443, with a warning, if this user may
     * not bind a port or if {@code port-fallback} is set. A port counts as available if it is free on any
     * of the listen addresses, because the proxy reports and retries the others.
     *
     * @param inherited the ports on which this process is already listening
     * @throws StartException if another program has a port that is needed
     */
    public static ListenDefaults ofThisMachine(LoadBalancerConfig config, Set<Integer> inherited)
            throws StartException {
        TlsConfig tls = config.tls();
        InetAddress everywhere = wildcard();
        List<InetAddress> addresses = new ListenAddresses(config).orElse(everywhere);
        List<String> obstacles = new ArrayList<>();
        boolean usesHttp = !tls.on() || tls.redirect().way() == TlsConfig.Redirect.Way.DEFAULT;
        // A process that has fallen back can always be replaced.
        if (!tls.portFallback() && !inherited.contains(tls.on() ? UNPRIVILEGED_HTTPS_PORT : UNPRIVILEGED_HTTP_PORT)) {
            if (usesHttp && !inherited.contains(HTTP_PORT) && !inherited.contains(UNPRIVILEGED_HTTP_PORT)) {
                requireUnused(addresses, HTTP_PORT);
            }
            if (tls.on() && !inherited.contains(ListenerTlsPolicy.HTTPS_PORT)) {
                requireUnused(addresses, ListenerTlsPolicy.HTTPS_PORT);
            }
        }
        int http = inherited.contains(HTTP_PORT)
                ? HTTP_PORT
                : port(addresses, HTTP_PORT, UNPRIVILEGED_HTTP_PORT, usesHttp, obstacles);
        int https = inherited.contains(ListenerTlsPolicy.HTTPS_PORT)
                ? ListenerTlsPolicy.HTTPS_PORT
                : port(addresses, ListenerTlsPolicy.HTTPS_PORT, UNPRIVILEGED_HTTPS_PORT, tls.on(), obstacles);
        if (obstacles.isEmpty()) {
            return new ListenDefaults(everywhere, http, https);
        }
        String port = (tls.on() ? https : http) + (tls.on() && usesHttp ? " (" + http + " redirects to it)" : "");
        Problem problem = RoutingProblem.STANDARD_PORTS_UNAVAILABLE.of(
                arg("port", port), arg("errors", String.join(" and ", obstacles)));
        log.warn("{}", problem.sentence());
        return new ListenDefaults(everywhere, http, https, true, Optional.of(problem));
    }

    /**
     * Opens the standard ports that this configuration will use, so that clients wait for the start instead of being
     * refused. Opens none if another load balancer may serve them, because only a refusal makes them try its address. A
     * port that cannot be opened is left to {@link #ofThisMachine}, which falls back or explains why.
     *
     * @return the file descriptors, by address
     */
    public static Map<ListenAddress, List<Integer>> openEarly(ScrimpConfig whole) {
        LoadBalancerConfig config = whole.loadBalancer();
        Map<ListenAddress, List<Integer>> sockets = new HashMap<>();
        if (config.socketApi() == SocketApi.NIO || !isAlone(whole)) {
            return sockets;
        }
        for (InetAddress local : new ListenAddresses(config).orElse(wildcard())) {
            for (int port : standardPorts(config.tls())) {
                var address = new InetSocketAddress(local, port);
                try {
                    sockets.put(ListenAddress.tcp(address), List.of(ListeningSockets.listen(address)));
                } catch (IOException e) {
                    log.debug("cannot open {} early: {}", address, e.getMessage());
                }
            }
        }
        return sockets;
    }

    /** An invitation comes from another load balancer, which the roster lacks until the two have met. */
    static boolean isAlone(ScrimpConfig config) {
        var state = new StateDirectory(config.loadBalancer().tls().statePath());
        return !Roster.mayKnowOthers(state)
                && !FirstCatchUp.isPending(state, config.cluster().invitation().isPresent());
    }

    static List<Integer> standardPorts(TlsConfig tls) {
        if (!tls.on() && !tls.with(savedAcmeDocument(tls)).on()) {
            return List.of(HTTP_PORT);
        }
        boolean redirects = tls.redirect().way() == TlsConfig.Redirect.Way.DEFAULT
                || tls.redirect().port() == HTTP_PORT;
        return redirects ? List.of(ListenerTlsPolicy.HTTPS_PORT, HTTP_PORT) : List.of(ListenerTlsPolicy.HTTPS_PORT);
    }

    /** The console turns HTTPS on in the shared configuration, and not in the file. */
    private static SharedConfig savedAcmeDocument(TlsConfig tls) {
        if (!Files.exists(tls.statePath().resolve(StateDirectory.SHARED_CONFIGURATION))) {
            return SharedConfig.EMPTY;
        }
        var key = new DocumentKey(DocumentSchema.DEFAULTS, SharedConfigReader.ACME);
        try (var files = new EmbeddedFiles(new StateDirectory(tls.statePath()))) {
            return files.current()
                    .content(key)
                    .map(text -> SharedConfigReader.read(Map.of(key.kind(), Map.of(key.name(), text)))
                            .config())
                    .orElse(SharedConfig.EMPTY);
        } catch (IOException reportedByTheStore) {
            return SharedConfig.EMPTY;
        }
    }

    private static void requireUnused(List<InetAddress> addresses, int port) throws StartException {
        IOException obstacle = obstacleOnAll(addresses, port);
        if (obstacle != null && ConnectFailures.isPortInUse(obstacle)) {
            List<InetAddress> held = SocketTable.tcpListeners(port).stream()
                    .map(socket -> socket.local().getAddress())
                    .distinct()
                    .toList();
            boolean onSome = !held.isEmpty() && held.stream().noneMatch(InetAddress::isAnyLocalAddress);
            throw new StartException(
                    StartException.Kind.PORT,
                    "port " + port + " is in use by "
                            + PortOwner.of(port, false).orElse("another program")
                            + (onSome
                                    ? " on "
                                            + Problem.listed(
                                                    held.stream()
                                                            .map(IpLiteral::toText)
                                                            .toList(),
                                                    MAX_NAMED_ADDRESSES)
                                            + "; set listen-address to other addresses of this machine, stop"
                                    : "; stop")
                            + " that program, or set port-fallback to true to run beside it on ports 8080 and 8443");
        }
    }

    private static int port(
            List<InetAddress> addresses, int usual, int instead, boolean wanted, List<String> obstacles) {
        IOException obstacle = obstacleOnAll(addresses, usual);
        if (obstacle != null && wanted) {
            obstacles.add("port " + usual + " cannot be bound (" + obstacle.getMessage() + ")");
        }
        return obstacle == null ? usual : instead;
    }

    /** Returns why a port cannot be bound on any of the addresses that the machine has, or null if it can on one. */
    private static @Nullable IOException obstacleOnAll(List<InetAddress> addresses, int port) {
        IOException obstacle = null;
        for (InetAddress address : addresses) {
            if (HostAddresses.canBind(address)) {
                obstacle = obstacle(address, port);
                if (obstacle == null) {
                    return null;
                }
            }
        }
        if (obstacle != null) {
            return obstacle;
        }
        // All addresses are still to appear, so we can find out only whether this user may bind the port.
        IOException anywhere = obstacle(wildcard(), port);
        return anywhere != null && ConnectFailures.isDenied(anywhere) ? anywhere : null;
    }

    /** Tries to bind a port and returns the error, or null on success. */
    static @Nullable IOException obstacle(InetAddress address, int port) {
        // The probe must not listen. A child process that is just starting briefly inherits it, and would occupy the
        // port.
        try (Socket probe = new Socket()) {
            probe.setReuseAddress(true);
            probe.bind(new InetSocketAddress(address, port));
            return null;
        } catch (IOException e) {
            return e;
        }
    }

    /** Returns the dual-stack wildcard address, or the IPv4 wildcard address if the machine has no IPv6. */
    public static InetAddress wildcard() {
        try {
            InetAddress any = InetAddress.getByName("::");
            if (obstacle(any, 0) == null) {
                return any;
            }
            return InetAddress.getByName("0.0.0.0");
        } catch (UnknownHostException e) {
            throw new IllegalStateException("unexpected DNS lookup for an IP address", e);
        }
    }
}
