package io.scrimplb.app.platform.cluster;

import io.scrimplb.app.platform.config.ClusterConfig;
import io.scrimplb.app.platform.config.ScrimpConfig;
import io.scrimplb.app.platform.process.LateAddresses;
import io.scrimplb.app.platform.process.LateAddresses.MissingException;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Role;
import io.scrimplb.seed.address.AddressException;
import io.scrimplb.seed.address.AddressResolver;
import io.scrimplb.seed.address.HostAddresses;
import io.scrimplb.seed.address.PrivateAddresses;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The bind address and advertised address of a member's cluster port.
 *
 * @param bind the address to bind; may be a wildcard only in a cluster with a secret
 * @param port 0 to 65535; 0 selects an ephemeral port
 * @param advertise the address that other members connect to, or null to use {@code bind}. Never null if {@code bind}
 *     is a wildcard
 * @param advertisePort the port that other members connect to, or 0 to use the bound port
 */
public record ClusterAddress(
        InetAddress bind, int port, @Nullable InetAddress advertise, int advertisePort) {
    private static final Logger log = LoggerFactory.getLogger(ClusterAddress.class);
    private static final InetAddress LOOPBACK = IpLiteral.parse("127.0.0.1").orElseThrow();
    private static final String EVERY_IPV4 = "0.0.0.0";
    private static final String EVERY_IPV6 = "::";
    /**
     * The names of the address resolvers that read this host's network interfaces. Resolvers of the form {@code
     * interface:NAME} do so too, but cannot be listed here because NAME varies.
     */
    private static final Set<String> OF_INTERFACES = Set.of("auto", "ipv4", "ipv6");

    /**
     * Determines the addresses to bind and to advertise. May block for several seconds with a resolver such as {@code
     * ec2}. The resolver is used only if neither {@code bind-address} nor {@code advertise-address} names an address.
     *
     * @throws MissingException if the machine does not have the configured address, or the resolver finds none
     */
    public static ClusterAddress of(ClusterConfig config, String resolver, Role role) throws MissingException {
        InetAddress configured = config.bindAddress().orElse(null);
        InetAddress advertise = config.advertiseAddress().orElse(null);
        if (configured != null) {
            LateAddresses.requirePresent("bind-address", configured);
        }
        InetAddress bind;
        if (!config.secured()) {
            bind = configured == null || configured.isAnyLocalAddress() ? privateAddress(resolver, role) : configured;
            if (!bind.equals(configured)
                    && followsResolver(resolver, role)
                    && readsInterfaces(resolver)
                    && privateAddressOf(resolver).isEmpty()) {
                log.warn(
                        "resolver {} finds no private address, so the cluster uses {}; a public address needs a"
                                + " cluster-secret",
                        resolver,
                        bind.getHostAddress());
            }
        } else {
            boolean everywhere = configured == null || configured.isAnyLocalAddress();
            if (everywhere && advertise == null) {
                advertise = advertised(resolver, role);
            }
            // Nobody connects to a backend. Its port only makes its address unique among the members on its machine.
            InetAddress byDefault = role == Role.BACKEND ? LOOPBACK : everyAddressLike(advertise);
            bind = configured == null ? byDefault : configured;
        }
        return new ClusterAddress(bind, config.portFor(role), advertise, config.advertisePort());
    }

    /** Returns the addresses by which a member is known until it has its real ones. They are not for binding. */
    public static ClusterAddress provisional(ClusterConfig config, Role role) {
        return new ClusterAddress(
                singleAddress(config).orElse(LOOPBACK),
                config.portFor(role),
                config.advertiseAddress().orElse(null),
                config.advertisePort());
    }

    /** Returns why a load balancer could not change to the cluster address in {@code next}, if that is a new one. May block. */
    public static Optional<String> obstacleToChange(ScrimpConfig running, ScrimpConfig next) {
        String resolver = next.seedSource().resolver();
        if (setting(next.cluster(), resolver)
                .equals(setting(running.cluster(), running.seedSource().resolver()))) {
            return Optional.empty();
        }
        try {
            var unused = of(next.cluster(), resolver, Role.LOAD_BALANCER);
            return Optional.empty();
        } catch (MissingException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    /** Returns the value of the setting on which {@link #of} depends: the bind address, or else the resolver. */
    static String setting(ClusterConfig config, String resolver) {
        return singleAddress(config).map(InetAddress::getHostAddress).orElse(resolver);
    }

    private static Optional<InetAddress> singleAddress(ClusterConfig config) {
        return config.bindAddress().filter(address -> !address.isAnyLocalAddress());
    }

    /**
     * Returns a function that recomputes the advertised address after a network change. Returns empty unless the
     * address is detected automatically from the network interfaces.
     */
    public static Optional<Supplier<Optional<InetAddress>>> search(ScrimpConfig whole, Role role) {
        return search(whole.cluster(), whole.seedSource().resolver(), role);
    }

    /**
     * Returns a function that finds the address to advertise in the given cluster. See {@link #search(ScrimpConfig, Role)}
     * for details.
     */
    public static Optional<Supplier<Optional<InetAddress>>> search(ClusterConfig config, String resolver, Role role) {
        if (config.advertiseAddress().isPresent() || singleAddress(config).isPresent()) {
            return Optional.empty();
        }
        if (!config.secured()) {
            return Optional.of(() -> findPrivateAddress(resolver, role));
        }
        return readsInterfaces(resolver) ? Optional.of(() -> find(resolver)) : Optional.empty();
    }

    /** Returns whether the resolver chooses among the addresses of this host's network interfaces. */
    public static boolean readsInterfaces(String resolver) {
        return OF_INTERFACES.contains(resolver) || resolver.startsWith("interface:");
    }

    private static Optional<InetAddress> find(String resolver) {
        try {
            return Optional.of(AddressResolver.parse(resolver).resolve());
        } catch (AddressException e) {
            return Optional.empty();
        }
    }

    private static Optional<InetAddress> findPrivateAddress(String resolver, Role role) {
        try {
            return Optional.of(privateAddress(resolver, role));
        } catch (MissingException e) {
            return Optional.empty();
        }
    }

    /**
     * Returns the address to bind in a cluster without a secret. A load balancer follows its resolver if it can.
     *
     * @throws MissingException if the resolver names an interface without an address. Another interface may lead to a
     *     network in which not everybody may join
     */
    private static InetAddress privateAddress(String resolver, Role role) throws MissingException {
        if (followsResolver(resolver, role) && resolver.startsWith("interface:")) {
            resolve(resolver);
        }
        return (followsResolver(resolver, role) ? privateAddressOf(resolver) : Optional.<InetAddress>empty())
                .orElseGet(PrivateAddresses::firstPrivate);
    }

    private static boolean followsResolver(String resolver, Role role) {
        return role == Role.LOAD_BALANCER
                && !resolver.equals("auto")
                && (readsInterfaces(resolver) || resolver.startsWith("static:"));
    }

    /** A resolver may prefer a public address. We then take a private one of the same IP version or interface. */
    private static Optional<InetAddress> privateAddressOf(String resolver) {
        return Stream.concat(
                        find(resolver).filter(HostAddresses::has).stream(),
                        HostAddresses.candidatesOf(resolver).stream())
                .filter(PrivateAddresses::isPrivate)
                .findFirst();
    }

    /**
     * Returns the address as text for a backend to announce, or null if its join token does not permit announcing that
     * address. If a backend announces no address, load balancers use the address from which it connected.
     */
    public static @Nullable String announced(ClusterConfig config, InetAddress address) {
        Claims claims = ClusterSetup.claims(config);
        return claims.unlimited() || claims.allowsAddress(address) ? address.getHostAddress() : null;
    }

    /**
     * Returns whether any load balancer runs on another host. If none does, a backend needs no externally reachable
     * address.
     */
    static boolean seesOtherHosts(ClusterView view) {
        return view.loadBalancers().stream()
                .anyMatch(member -> !member.address().getAddress().isLoopbackAddress());
    }

    /**
     * Returns the local address to which the cluster port is bound.
     *
     * @param reached the advertised address
     */
    public InetSocketAddress bound(InetSocketAddress reached) {
        return new InetSocketAddress(bind, port == 0 ? reached.getPort() : port);
    }

    /** Returns a copy that binds only 127.0.0.1. */
    public ClusterAddress withLoopbackBind() {
        return withBind(LOOPBACK);
    }

    ClusterAddress withBind(InetAddress other) {
        return new ClusterAddress(other, port, advertise, advertisePort);
    }

    /** Returns the wildcard address of the same IP family as the advertised address. Defaults to IPv4. */
    private static InetAddress everyAddressLike(@Nullable InetAddress advertised) {
        return IpLiteral.parse(advertised instanceof Inet6Address ? EVERY_IPV6 : EVERY_IPV4)
                .orElseThrow();
    }

    private static InetAddress advertised(String resolver, Role role) throws MissingException {
        InetAddress found = resolve(resolver);
        // Warn that other machines cannot reach a loopback address. Skip the warning on a backend, which has a
        // separate check for this problem.
        if (found.isLoopbackAddress() && role == Role.LOAD_BALANCER) {
            log.warn(
                    "address detection (resolver {}) found only {}, so members on other machines cannot reach"
                            + " this machine; set advertise-address to an address that they can reach",
                    resolver,
                    found.getHostAddress());
        }
        return found;
    }

    private static InetAddress resolve(String resolver) throws MissingException {
        try {
            return AddressResolver.parse(resolver).resolve();
        } catch (AddressException e) {
            throw new MissingException(String.valueOf(e.getMessage()));
        }
    }
}
