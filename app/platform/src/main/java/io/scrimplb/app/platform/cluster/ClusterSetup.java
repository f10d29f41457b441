package io.scrimplb.app.platform.cluster;

import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.platform.config.ClusterConfig;
import io.scrimplb.app.platform.config.SeedSourceConfig;
import io.scrimplb.app.platform.process.LateAddresses;
import io.scrimplb.app.platform.process.StartException;
import io.scrimplb.app.platform.process.state.ClusterMark;
import io.scrimplb.io.Sha256;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.ClusterSockets;
import io.scrimplb.membership.Membership;
import io.scrimplb.membership.MembershipEvents;
import io.scrimplb.membership.MembershipException;
import io.scrimplb.membership.MembershipSpec;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.jgroups.JGroupsMembership;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.proxy.balance.EndpointTokens;
import io.scrimplb.seed.SeedConfigException;
import io.scrimplb.seed.SeedProvider;
import io.scrimplb.seed.provider.SeedProviders;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Joins the cluster as configured. */
public final class ClusterSetup {
    /**
     * Number of additional ports that a backend tries after the configured port, since several backends may share a
     * machine.
     */
    private static final int BACKEND_PORT_RANGE = 100;

    private static final Logger log = LoggerFactory.getLogger(ClusterSetup.class);

    private ClusterSetup() {}

    public static SeedProvider seedProvider(SeedSourceConfig config) throws StartException {
        try {
            return SeedProviders.create(config.provider(), config.providerConfig());
        } catch (SeedConfigException e) {
            throw new StartException(StartException.Kind.CONFIGURATION, "provider-config: " + e.getMessage());
        }
    }

    /**
     * A member that has been started.
     *
     * @param bound completes when the cluster port is open. Until then, the member is cut off from all others
     */
    public record Started(Membership membership, CompletableFuture<ClusterAddress> bound) {}

    /**
     * Joins the cluster now, or as soon as the machine has the configured address. A human-chosen secret goes through
     * key stretching first, which takes up to half a second.
     *
     * @param choice may change the address that the configuration gives
     */
    public static Started join(
            ClusterIdentity identity,
            Role role,
            String resolver,
            UnaryOperator<ClusterAddress> choice,
            SeedProvider seeds,
            MembershipEvents events,
            LateAddresses addresses,
            ClusterSockets sockets)
            throws StartException {
        ClusterConfig config = identity.original();
        JGroupsMembership member;
        try {
            MembershipSpec provisional = spec(identity, role, ClusterAddress.provisional(config, role));
            member =
                    JGroupsMembership.create(provisional, identity.credentials().orElse(null), seeds, events, sockets);
        } catch (MembershipException e) {
            throw failure(e);
        }
        try {
            String consequence = role == Role.BACKEND
                    ? "it cannot reach the load balancers that it announces its applications to"
                    : "it is cut off from the other machines, and serves the applications that it can reach";
            CompletableFuture<ClusterAddress> bound =
                    addresses.use(ClusterAddress.setting(config, resolver), consequence, () -> {
                        ClusterAddress place = choice.apply(ClusterAddress.of(config, resolver, role));
                        connect(member, spec(identity, role, place));
                        return place;
                    });
            if (!bound.isDone()) {
                member.standAlone();
            }
            return new Started(member, bound);
        } catch (StartException | RuntimeException | Error e) {
            member.close();
            throw e;
        }
    }

    private static void connect(JGroupsMembership member, MembershipSpec spec) throws StartException {
        try {
            member.bind(spec);
            member.join();
        } catch (MembershipException e) {
            throw failure(e);
        }
    }

    /** Joins the cluster at an address that the machine has. */
    static Membership joinAt(
            ClusterIdentity identity, Role role, ClusterAddress place, SeedProvider seeds, MembershipEvents events)
            throws StartException {
        try {
            return JGroupsMembership.start(
                    spec(identity, role, place), identity.credentials().orElse(null), seeds, events);
        } catch (MembershipException e) {
            throw failure(e);
        }
    }

    private static MembershipSpec spec(ClusterIdentity identity, Role role, ClusterAddress place) {
        return new MembershipSpec(
                identity.original().name(),
                role,
                identity.name(),
                place.bind(),
                place.port(),
                role == Role.BACKEND && place.port() != 0 ? BACKEND_PORT_RANGE : 0,
                place.advertise(),
                place.advertisePort());
    }

    private static StartException failure(MembershipException e) {
        return new StartException(
                switch (e.reason()) {
                    case PORT_TAKEN -> StartException.Kind.PORT;
                    case ADDRESS_REFUSED -> StartException.Kind.CONFIGURATION;
                    case FAILED -> StartException.Kind.FAILED;
                },
                String.valueOf(e.getMessage()));
    }

    /** Returns a mutable map of the cluster threads by name. */
    public static Map<String, Executor> threads(@Nullable Membership membership) {
        Map<String, Executor> threads = new LinkedHashMap<>();
        if (membership != null) {
            addNumbered(membership.threads(), "cluster thread", threads);
        }
        return threads;
    }

    /** Adds the threads to the map under the given name, numbered from 1. */
    public static void addNumbered(List<? extends Executor> threads, String name, Map<String, Executor> to) {
        for (int i = 0; i < threads.size(); i++) {
            to.put(name + " " + (i + 1), threads.get(i));
        }
    }

    /**
     * Returns the generator for the endpoint IDs in cookies. All load balancers derive the same key from the cluster
     * secret, so they accept each other's cookies. The secret is not used directly, because visitors can see the IDs.
     */
    public static EndpointTokens endpointTokens(ClusterConfig config) {
        return config.secret()
                .map(secret -> new EndpointTokens(HexFormat.of().formatHex(secret.deriveKey("endpoints in cookies"))))
                .orElse(EndpointTokens.OPEN);
    }

    /**
     * Returns the fingerprint that identifies this cluster in state files. It includes only 16 bits of a hash of the
     * cluster secret, which is too little for someone who reads the files to confirm a guessed secret.
     */
    public static ClusterMark mark(ClusterConfig config) {
        return new ClusterMark(
                config.name(),
                digest(config.name(), config.secret()),
                digest(config.name(), config.previousSecret().or(config::secret)));
    }

    private static String digest(String name, Optional<ClusterSecret> secret) {
        String text = name + '\n' + secret.map(ClusterSecret::reveal).orElse("");
        return Sha256.hex(text).substring(0, 4);
    }

    /**
     * Logs how to add a backend to the cluster.
     *
     * @param self this load balancer's address in the cluster
     */
    public static void logJoinCommand(ClusterConfig config, InetSocketAddress self) {
        String address = AddressText.of(self);
        if (!config.secured() && !config.open()) {
            log.warn(ClusterConfig.OPEN_WARNING + ", or keep it open with 'open-cluster: true'");
        }
        if (!config.secured()
                && self.getAddress().isLoopbackAddress()
                && config.bindAddress().isEmpty()) {
            log.warn("this machine has no private address, so only local backends can join the open cluster");
        }
        log.info(
                "load balancer ready: cluster \"{}\" at {}; {}",
                config.name(),
                address,
                config.secured()
                        ? "'scrimp invite' prints the command that adds a machine"
                        : "a backend joins with: backend --join " + QuotedText.forShell(address) + " --app NAME=PORT");
    }

    /**
     * Returns the limits that the join token places on this process's applications. Without a join token there are no
     * limits.
     */
    public static Claims claims(ClusterConfig config) {
        return config.joinToken().map(token -> token.grant().claims()).orElse(Claims.UNLIMITED);
    }

    /** Returns the host name without a DNS lookup, which could take seconds and still fail. */
    static String hostName() {
        String fromEnvironment = System.getenv("HOSTNAME");
        if (fromEnvironment != null && !fromEnvironment.isBlank()) {
            return fromEnvironment.strip();
        }
        try {
            String fromFile = Files.readString(Path.of("/etc/hostname")).strip();
            return fromFile.isEmpty() ? "localhost" : fromFile;
        } catch (IOException e) {
            return "localhost";
        }
    }
}
