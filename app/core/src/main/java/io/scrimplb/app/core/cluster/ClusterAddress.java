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
 * The address on which a member listens for the cluster, and the one that others use.
 *
 * @param bind address of the cluster port; a wildcard only in a cluster with a secret
 * @param port 0 to 65535; 0 lets the system choose
 * @param advertise address that others use; null for {@code bind}, never null if that is a wildcard
 * @param advertisePort port that others use, 0 for the bound one
 */
public record ClusterAddress(
        InetAddress bind, int port, @Nullable InetAddress advertise, int advertisePort) {
    private static final Logger log = LoggerFactory.getLogger(ClusterAddress.class);
    private static final String EVERY_IPV4 = "0.0.0.0";
    private static final String EVERY_IPV6 = "::";
    /** Resolvers that read this host's network interfaces; {@code interface:NAME} does too. */
    private static final Set<String> OF_INTERFACES = Set.of("auto", "ipv4", "ipv6");

    /**
     * Reads it from the configuration. A member that listens on all addresses needs one for others: {@code
     * advertise-address}, or what the resolver finds. May block for some seconds with resolvers like {@code ec2}.
     */
    public static ClusterAddress of(LoadedConfig loaded, Role role) throws StartException {
        return of(loaded.config().cluster(), loaded.config().seedSource().resolver(), role);
    }

    /** The same for any cluster, such as that of the parents. */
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
     * Returns a function that finds the address for others again after this host's addresses changed. Empty if the
     * configuration names the address, or if it does not belong to a network interface.
     */
    public static Optional<Supplier<Optional<InetAddress>>> search(ScrimpConfig whole) {
        return search(whole.cluster(), whole.seedSource().resolver());
    }

    /** The same for any cluster. */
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
     * What a backend announces when its host has got this address. Null for none: the load balancers see a member with a join token at
     * the source of its connection, unless the token names the address.
     */
    public static @Nullable String announced(ClusterConfig config, InetAddress address) {
        Claims claims = ClusterSetup.claims(config);
        return claims.unlimited() || claims.allowsAddress(address) ? address.getHostAddress() : null;
    }

    /** Whether there are load balancers on other hosts. If not, as on a laptop without a network, a backend's address stays. */
    static boolean seesOtherHosts(ClusterView view) {
        return view.members().stream()
                .anyMatch(member -> member.role() == Role.LOAD_BALANCER
                        && !member.address().getAddress().isLoopbackAddress());
    }

    /**
     * The bound address of the cluster port.
     *
     * @param reached the address that others use
     */
    public InetSocketAddress bound(InetSocketAddress reached) {
        return new InetSocketAddress(bind, port == 0 ? reached.getPort() : port);
    }

    /** All addresses of IPv4, or of IPv6 if others use an IPv6 address, which an IPv4 socket would not accept. */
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
            // A backend waits for an address and reports that itself.
            if (found.isLoopbackAddress() && role == Role.LOAD_BALANCER) {
                log.warn(
                        "the resolver {} finds only {}, so members on other machines cannot reach this"
                                + " one: set advertise-address to an address that they can reach",
                        resolver,
                        found.getHostAddress());
            }
            return found;
        } catch (AddressException e) {
            throw new StartException(StartException.Kind.CONFIGURATION, e.getMessage() + "; or set advertise-address");
        }
    }
}
