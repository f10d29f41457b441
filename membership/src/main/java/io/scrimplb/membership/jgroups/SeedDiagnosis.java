package io.scrimplb.membership.jgroups;

import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.ClusterProblem;
import io.scrimplb.membership.ClusterProblem.Kind;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.transport.DialResult;
import io.scrimplb.membership.transport.ProtocolVersions;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jgroups.stack.IpAddress;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs why a member cannot find a cluster at its seed addresses. Thread-safe.
 *
 * <p>Seeds with the same error share one log line, and unchanged errors are not repeated. Configuration errors are
 * logged at once. Other errors are logged after a few seconds, in case the load balancer is still starting.
 */
final class SeedDiagnosis {
    private static final Logger log = LoggerFactory.getLogger(SeedDiagnosis.class);
    /** How long to search before logging an unreachable seed. */
    static final long GRACE_PERIOD_NANOS = TimeUnit.SECONDS.toNanos(4);
    /** The delay before warning that the member at a seed address has not joined any cluster. */
    private static final long NO_CLUSTER_NANOS = TimeUnit.SECONDS.toNanos(15);

    private static final ClusterProblem NAME_UNKNOWN = Kind.SEED_UNREACHABLE.of(
            "the host name cannot be resolved", "check its spelling and this machine's DNS settings");
    private static final ClusterProblem SILENT =
            Kind.SEED_UNREACHABLE.of("no answer", "check the address and any firewalls in between");

    private final String clusterName;
    private final Role role;
    private final ProtocolVersions versions;
    private final Function<InetSocketAddress, DialResult> dialResult;
    private final Consumer<ClusterProblem> problemListener;
    private final LongSupplier nanos;
    private final Map<String, ClusterProblem> logged = new HashMap<>();
    private boolean searching;
    private long sinceNanos;

    /**
     * Creates an instance.
     *
     * @param versions the protocol versions that this program supports
     * @param dialResult returns the result of the last connection attempt to an address
     * @param problemListener receives every logged message
     * @param nanos a time source like {@link System#nanoTime}
     */
    SeedDiagnosis(
            String clusterName,
            Role role,
            ProtocolVersions versions,
            Function<InetSocketAddress, DialResult> dialResult,
            Consumer<ClusterProblem> problemListener,
            LongSupplier nanos) {
        this.clusterName = clusterName;
        this.role = role;
        this.versions = versions;
        this.dialResult = dialResult;
        this.problemListener = problemListener;
        this.nanos = nanos;
    }

    /** Records that a search found no cluster, and logs any new causes. */
    synchronized void searchFailed(ResolvedSeeds seeds) {
        if (!seeds.read()) {
            return;
        }
        if (!searching) {
            searching = true;
            sinceNanos = nanos.getAsLong();
        }
        diagnose(seeds, nanos.getAsLong() - sinceNanos);
    }

    /**
     * Checks the seed addresses for configuration errors and logs any that it finds. Called when this member has joined
     * a cluster but some other members are missing.
     */
    synchronized void checkSeeds(ResolvedSeeds seeds) {
        diagnose(seeds, 0);
    }

    /** Logs if a seed has named a coordinator that this member has failed to reach. Only the coordinator admits members. */
    synchronized void coordinatorFound(Member coordinator) {
        String address = AddressText.of(coordinator.address());
        DialResult.Outcome outcome = dialResult.apply(coordinator.address()).outcome();
        ClusterProblem problem = Kind.SEED_UNREACHABLE.of(
                "the load balancer " + coordinator.name() + ", which admits new members, cannot be reached at "
                        + address,
                SILENT.hint());
        if ((outcome == DialResult.Outcome.NO_ANSWER || outcome == DialResult.Outcome.CONNECTION_REFUSED)
                && !problem.equals(logged.put(address, problem))) {
            log.warn("{}; still trying", problem);
            problemListener.accept(problem);
        }
    }

    /** Records that the search has succeeded or been abandoned. */
    synchronized void searchEnded() {
        searching = false;
    }

    /** See {@link io.scrimplb.membership.Membership#whyIsolated}. */
    Optional<ClusterProblem> whyIsolated(ResolvedSeeds seeds) {
        if (!seeds.read()) {
            return Optional.of(Kind.JOIN_PENDING.of("the seeds have not been read yet"));
        }
        // An unresolved seed name must not delay readiness. Some name servers list only ready load balancers, so the
        // first load balancer could wait forever.
        for (Map.Entry<String, List<IpAddress>> seed : seeds.bySeed().entrySet()) {
            for (IpAddress address : seed.getValue()) {
                DialResult found = resultOf(address);
                if (found.outcome().mayBeAMember()) {
                    ClusterProblem cause = found.outcome() == DialResult.Outcome.MEMBER
                            ? Kind.JOIN_PENDING.of(
                                    "the member at that address responds, but has not admitted this member yet")
                            : cause(found, GRACE_PERIOD_NANOS, false).orElse(SILENT);
                    return Optional.of(notFound(List.of(seed.getKey()), cause));
                }
            }
        }
        return Optional.empty();
    }

    private void diagnose(ResolvedSeeds seeds, long searchedNanos) {
        logged.keySet().retainAll(seeds.bySeed().keySet());
        Map<ClusterProblem, List<String>> news = new LinkedHashMap<>();
        for (Map.Entry<String, List<IpAddress>> seed : seeds.bySeed().entrySet()) {
            Optional<ClusterProblem> cause = seed.getValue().isEmpty()
                    ? afterGracePeriod(searchedNanos, NAME_UNKNOWN)
                    : cause(best(seed.getValue()), searchedNanos, role == Role.LOAD_BALANCER);
            if (cause.isPresent() && !cause.get().equals(logged.put(seed.getKey(), cause.get()))) {
                news.computeIfAbsent(cause.get(), key -> new ArrayList<>()).add(seed.getKey());
            }
        }
        news.forEach((cause, at) -> {
            ClusterProblem problem = notFound(at, cause);
            log.warn("{}; still trying", problem);
            problemListener.accept(problem);
        });
    }

    private ClusterProblem notFound(List<String> seeds, ClusterProblem cause) {
        String message = "the cluster '" + clusterName + "' was not found at the seed"
                + (seeds.size() == 1 ? " " : "s ") + String.join(", ", seeds) + ": " + cause.message();
        return cause.kind().of(message, cause.hint());
    }

    private DialResult resultOf(IpAddress address) {
        return dialResult.apply(new InetSocketAddress(address.getIpAddress(), address.getPort()));
    }

    /** Returns the most informative result among a seed's addresses. */
    private DialResult best(List<IpAddress> addresses) {
        DialResult best = null;
        for (IpAddress address : addresses) {
            DialResult next = resultOf(address);
            if (best == null || next.outcome().compareTo(best.outcome()) > 0) {
                best = next;
            }
        }
        if (best == null) {
            throw new IllegalArgumentException("no address");
        }
        return best;
    }

    /**
     * Explains why connecting to a seed failed. Returns empty if there is nothing to report yet.
     *
     * @param wouldFound whether this member is allowed to start a new cluster; affects only the wording of the message
     */
    private Optional<ClusterProblem> cause(DialResult found, long searchedNanos, boolean wouldFound) {
        String detail = found.detail();
        String founding = wouldFound && found.outcome().forbidsNewCluster()
                ? "; this load balancer will not start a second cluster"
                : "";
        return switch (found.outcome()) {
            case UNKNOWN -> Optional.empty();
            case CONNECTION_REFUSED ->
                afterGracePeriod(
                        searchedNanos,
                        Kind.SEED_UNREACHABLE.of(
                                "connection refused",
                                "check that a load balancer runs there, and that the address includes the correct cluster port"));
            case CONNECTED, NO_ANSWER -> afterGracePeriod(searchedNanos, SILENT);
            case ITSELF ->
                role == Role.LOAD_BALANCER
                        ? Optional.empty()
                        : afterGracePeriod(
                                searchedNanos,
                                Kind.SEED_UNREACHABLE.of(
                                        "the address belongs to this backend itself",
                                        "use the address and cluster port of a load balancer"));
            case NOT_A_MEMBER ->
                afterGracePeriod(
                        searchedNanos,
                        Kind.SEED_UNREACHABLE.of(
                                "the service at that address is not a cluster member",
                                "check the address and the port"));
            case OTHER_CLUSTER ->
                Optional.of(Kind.SEED_INCOMPATIBLE.of(
                        "the cluster there is called '" + detail + "'", "set the same cluster-name on both members"));
            case OTHER_VERSION ->
                Optional.of(Kind.SEED_INCOMPATIBLE.of(
                        "it uses another version of the cluster protocol (" + detail + ", while this member uses "
                                + versions + ")",
                        "update the older of the two" + founding));
            case SECRET_WANTED ->
                Optional.of(Kind.JOIN_REFUSED.of(
                        "the cluster there has a cluster-secret and this member has none",
                        invite()
                                + (role == Role.BACKEND
                                        ? ", or set its join-token to the output of 'scrimp token create'"
                                        : founding)));
            case NO_SECRET ->
                Optional.of(Kind.JOIN_REFUSED.of(
                        "the cluster there has no cluster-secret and this member has one",
                        "set the same cluster-secret on all members"
                                + (role == Role.BACKEND ? "" : ", or join the open cluster with 'open-cluster: true'")
                                + founding));
            case OTHER_SECRET ->
                Optional.of(Kind.JOIN_REFUSED.of(
                        "a member with another cluster-secret answers there",
                        "set the same cluster-secret on all members, or " + invite() + founding));
            case TOKEN_EXPIRED ->
                Optional.of(Kind.JOIN_REFUSED.of(
                        "the join-token of this member has expired" + (detail.isEmpty() ? "" : " (" + detail + ")"),
                        "run 'scrimp token create' on a load balancer to get a new token"));
            case REVOKED ->
                Optional.of(Kind.JOIN_REFUSED.of("this machine or its token was revoked", invite() + founding));
            case NOT_GRANTED -> Optional.of(Kind.JOIN_REFUSED.of("it refused this member: " + detail + founding));
            case MEMBER ->
                searchedNanos < NO_CLUSTER_NANOS
                        ? Optional.empty()
                        : Optional.of(Kind.JOIN_PENDING.of(
                                "the member at that address has not joined a cluster either", "see its log"));
        };
    }

    private String invite() {
        return "run 'scrimp invite" + (role == Role.BACKEND ? "" : " --role lb")
                + "' on a load balancer, then run the printed command on this machine";
    }

    private static Optional<ClusterProblem> afterGracePeriod(long searchedNanos, ClusterProblem cause) {
        return searchedNanos < GRACE_PERIOD_NANOS ? Optional.empty() : Optional.of(cause);
    }
}
