package io.scrimplb.app.fleet.dns;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.fleet.catalogue.FleetProblem;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.membership.AddressText;
import io.scrimplb.seed.address.HostAddresses;
import io.scrimplb.seed.address.PrivateAddresses;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.SecureRandom;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * A name server that answers only for ACME challenges. It binds single addresses, so that it can run beside a resolver
 * that has the port on loopback or on a bridge. Thread-safe.
 */
final class ChallengeServer implements AutoCloseable {
    static final int DNS_PORT = 53;

    /** Each address has a thread. */
    private static final int MAX_ADDRESSES = 8;

    /** The limit of UDP responses to one network. */
    private static final int RESPONSES_PER_SECOND = 200;

    private final int port;
    private final Map<InetAddress, DnsServer> servers = new HashMap<>();
    private Map<String, String> challenges = Map.of();
    private boolean yielding;
    private boolean closed;

    ChallengeServer(int port) {
        this.port = port;
    }

    /**
     * Replaces "all addresses" by those at which queries from the Internet arrive, directly or through NAT. NAT may lead to
     * any private address of the default route's interface, as with DigitalOcean's reserved IPs. Those other than the
     * route's own come last, because the number of addresses is limited.
     */
    static List<InetAddress> publicFacing(List<InetAddress> listenAddresses) {
        if (listenAddresses.stream().noneMatch(InetAddress::isAnyLocalAddress)) {
            return listenAddresses;
        }
        return HostAddresses.all().stream()
                .filter(HostAddresses::isForOthers)
                .filter(address -> !PrivateAddresses.isPrivate(address) || HostAddresses.isOnDefaultInterface(address))
                .sorted(Comparator.comparing(
                        address -> PrivateAddresses.isPrivate(address) && !HostAddresses.isDefault(address)))
                .toList();
    }

    /** Listens at these addresses and at no others. Returns a problem if one cannot be bound; call it again to retry. */
    synchronized Optional<Problem> listenAt(List<InetAddress> addresses) {
        List<InetAddress> wanted = closed || yielding
                ? List.of()
                : addresses.stream().limit(MAX_ADDRESSES).toList();
        for (InetAddress open : List.copyOf(servers.keySet())) {
            if (!wanted.contains(open)) {
                Objects.requireNonNull(servers.remove(open)).close();
            }
        }
        Optional<Problem> problem = Optional.empty();
        for (InetAddress address : wanted) {
            try {
                servers.computeIfAbsent(address, this::create).listen();
            } catch (IOException e) {
                problem = Optional.of(FleetProblem.DNS_CHALLENGE_PORT_NOT_BOUND.of(
                        arg("address", AddressText.of(new InetSocketAddress(address, port))),
                        arg("error", IoErrorText.text(Objects.requireNonNullElse(e.getCause(), e)))));
            }
        }
        return problem;
    }

    /** Closes the port at once and keeps it closed, or lets the next {@link #listenAt} open it again. */
    synchronized void setYielding(boolean toApplication) {
        yielding = toApplication;
        if (toApplication) {
            listenAt(List.of());
        }
    }

    private DnsServer create(InetAddress address) {
        Zone zone = Zone.ofChallenges();
        var limit = new ResponseRateLimit(RESPONSES_PER_SECOND, new SecureRandom().nextLong(), System.nanoTime());
        DnsServer server =
                DnsServer.exclusive(new InetSocketAddress(address, port), zone, new DnsQueryHandler(zone, limit));
        server.useChallenges(challenges);
        return server;
    }

    /** See {@link Zone#useChallenges}. */
    synchronized void useChallenges(Map<String, String> names) {
        if (!names.equals(challenges)) {
            challenges = names;
            servers.values().forEach(server -> server.useChallenges(names));
        }
    }

    @Override
    public synchronized void close() {
        closed = true;
        listenAt(List.of());
    }
}
