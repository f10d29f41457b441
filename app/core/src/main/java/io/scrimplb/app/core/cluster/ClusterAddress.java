package io.scrimplb.app.core.cluster;

import io.scrimplb.app.core.config.ClusterConfig;
import io.scrimplb.app.core.config.LoadedConfig;
import io.scrimplb.app.core.config.ScrimpConfig;
import io.scrimplb.app.core.process.StartException;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Role;
import io.scrimplb.seed.address.AddressException;
import io.scrimplb.seed.address.AddressResolver;
import io.scrimplb.seed.address.PrivateAddresses;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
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
    private static final String EVERY_IPV4 = "0.0.0.0";
    private static final String EVERY_IPV6 = "::";
    /**
     * The values of the resolver setting that take this host's address from its network interfaces. Values of the form
     * {@code interface:NAME} do so too, and are checked separately.
     */
    private static final Set<String> OF_INTERFACES = Set.of("auto", "ipv4", "ipv6");

    /**
     * Determines the addresses from the configuration. A member that binds all addresses advertises {@code
     * advertise-address}, or otherwise the result of the resolver. Resolvers such as {@code ec2} may block for several
     * seconds.
     */
    public static ClusterAddress of(LoadedConfig loaded, Role role) throws StartException {
        return of(loaded.config().cluster(), loaded.config().seedSource().resolver(), role);
    }

    /** Determines the addresses for the given cluster, such as the cluster of the parent load balancers. */
    public static ClusterAddress of(ClusterConfig config, String resolver, Role role) throws StartException {
        InetAddress configured = config.bindAddress().orElse(null);
        InetAddress advertise = config.advertiseAddress().orElse(null);
        InetAddress bind;
        if (!config.secured()) {
            bind = configured == null || configured.isAnyLocalAddress() ? PrivateAddresses.firstPrivate() : configured;
        } else {
            boolean everywhere = configured == null || configured.isAnyLocalAddress();
            if (everywhere && advertise == null) {
                advertise = resolve(resolver, role);
            }
            bind = configured == null ? everyAddressLike(advertise) : configured;
        }
        return new ClusterAddress(bind, config.portFor(role), advertise, config.advertisePort());
    }

    /**
     * Returns a function that looks up the address to advertise after this host's addresses have changed. Returns empty
     * if the address is configured explicitly or does not come from a network interface.
     */
    public static Optional<Supplier<Optional<InetAddress>>> search(ScrimpConfig whole) {
        return search(whole.cluster(), whole.seedSource().resolver());
    }

    /** Like {@link #search(ScrimpConfig)}, for the given cluster and resolver. */
    public static Optional<Supplier<Optional<InetAddress>>> search(ClusterConfig config, String resolver) {
        InetAddress configured = config.bindAddress().orElse(null);
        if (config.advertiseAddress().isPresent() || (configured != null && !configured.isAnyLocalAddress())) {
            return Optional.empty();
        }
        if (!config.secured()) {
            return Optional.of(() -> Optional.of(PrivateAddresses.firstPrivate()));
        }
        if (!OF_INTERFACES.contains(resolver) && !resolver.startsWith("interface:")) {
            return Optional.empty();
        }
        return Optional.of(() -> {
            try {
                return Optional.of(AddressResolver.parse(resolver).resolve());
            } catch (AddressException e) {
                return Optional.empty();
            }
        });
    }

    /**
     * Returns {@code address} as the text that a backend announces to the load balancers. Returns null if the backend's
     * join token forbids that address. The load balancers then use the address from which the backend connects.
     */
    public static @Nullable String announced(ClusterConfig config, InetAddress address) {
        Claims claims = ClusterSetup.claims(config);
        return claims.unlimited() || claims.allowsAddress(address) ? address.getHostAddress() : null;
    }

    /**
     * Returns whether the cluster has load balancers on other hosts. If all of them are local, as on an offline laptop,
     * a backend does not need to look for an address that other hosts can reach.
     */
    static boolean seesOtherHosts(ClusterView view) {
        return view.members().stream()
                .anyMatch(member -> member.role() == Role.LOAD_BALANCER
                        && !member.address().getAddress().isLoopbackAddress());
    }

    /**
     * Returns the local address to which the cluster port is bound.
     *
     * @param reached the advertised address
     */
    public InetSocketAddress bound(InetSocketAddress reached) {
        return new InetSocketAddress(bind, port == 0 ? reached.getPort() : port);
    }

    /**
     * Returns the IPv4 wildcard address, or the IPv6 wildcard if the advertised address is IPv6, because an IPv4 socket
     * could not accept those connections.
     */
    private static InetAddress everyAddressLike(@Nullable InetAddress advertised) {
        try {
            return InetAddress.getByName(advertised instanceof Inet6Address ? EVERY_IPV6 : EVERY_IPV4);
        } catch (UnknownHostException e) {
            throw new IllegalStateException("unexpected DNS lookup for an IP address", e);
        }
    }

    private static InetAddress resolve(String resolver, Role role) throws StartException {
        try {
            InetAddress found = AddressResolver.parse(resolver).resolve();
            // Warn if a load balancer found only a loopback address. A backend needs no warning here, because it
            // reports a problem while it waits for a network address.
            if (found.isLoopbackAddress() && role == Role.LOAD_BALANCER) {
                log.warn(
                        "the resolver {} finds only {}, so members on other machines cannot reach this"
                                + " machine; set advertise-address to an address that they can reach",
                        resolver,
                        found.getHostAddress());
            }
            return found;
        } catch (AddressException e) {
            throw new StartException(StartException.Kind.CONFIGURATION, e.getMessage() + "; or set advertise-address");
        }
    }
}
