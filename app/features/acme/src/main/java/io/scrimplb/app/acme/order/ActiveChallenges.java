package io.scrimplb.app.acme.order;

import io.scrimplb.proxy.spec.ChallengeSpec;
import java.time.Clock;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BinaryOperator;
import java.util.stream.Collectors;

/**
 * Tracks the pending ACME challenges of the whole cluster. The CA's validation request can reach any load balancer, so
 * each load balancer must answer every challenge. A certificate order uses this class to wait until all load balancers
 * are ready. Not thread-safe.
 */
final class ActiveChallenges {
    /**
     * A message that asks peers to answer the sender's ACME challenges. Each message contains the complete list and
     * replaces the previous message.
     *
     * @param revision increases with each change
     */
    record Listing(long revision, List<SharedChallenge> challenges) {
        /**
         * Maximum number of challenges in one list. It is well above the number of orders that can run concurrently.
         */
        private static final int MAX_CHALLENGES = 64;

        Listing {
            challenges = challenges.stream().limit(MAX_CHALLENGES).toList();
        }
    }

    private record Waiting(SharedChallenge challenge, long revision, CompletableFuture<Void> shown) {}

    private record Orphan(SharedChallenge challenge, Instant until) {}

    private final Clock clock;
    private final AcmeMembers members;
    private final Set<SharedChallenge> own = new LinkedHashSet<>();
    private final Map<String, Listing> byMember = new TreeMap<>();

    /** The challenges of departed peers, keyed by host. They are kept because the CA may still validate them. */
    private final Map<String, Orphan> orphans = new TreeMap<>();

    /**
     * Pending replies to peers that have sent us ACME challenges, keyed by member ID. Each future completes when the
     * local proxy is ready to answer that peer's challenges.
     */
    private final Map<String, CompletableFuture<Void>> unconfirmed = new TreeMap<>();

    /**
     * Caches each challenge in the form that the proxy needs. Without the cache, {@link SharedChallenge#spec} would
     * generate a new TLS-ALPN-01 certificate every time.
     */
    private final Map<SharedChallenge, ChallengeSpec> specs = new HashMap<>();

    private final List<Waiting> waiting = new ArrayList<>();
    private Set<ChallengeSpec> shown = Set.of();
    private long revision;

    ActiveChallenges(Clock clock, AcmeMembers members) {
        this.clock = clock;
        this.members = members;
        // Start from the current time, so that the revision keeps increasing after a restart. Peers ignore a revision
        // that is lower than one they have seen.
        this.revision = clock.millis();
    }

    /**
     * Adds a challenge for a certificate that this load balancer is ordering.
     *
     * @return the new revision number of the list that {@link #own()} returns
     */
    long add(SharedChallenge challenge) {
        own.add(challenge);
        return ++revision;
    }

    void remove(SharedChallenge challenge) {
        if (own.remove(challenge)) {
            revision++;
        }
    }

    /** Returns this load balancer's challenges as a message for its peers. */
    Listing own() {
        return new Listing(revision, List.copyOf(own));
    }

    /**
     * Stores a peer's list of ACME challenges, replacing that peer's older list.
     *
     * @return a future that completes when the local proxy is ready to answer the challenges
     */
    CompletableFuture<Void> received(String member, Listing challenges) {
        byMember.merge(member, challenges, BinaryOperator.maxBy(Comparator.comparingLong(Listing::revision)));
        CompletableFuture<Void> confirmation = unconfirmed.computeIfAbsent(member, id -> new CompletableFuture<>());
        completeWaiting();
        return confirmation;
    }

    void removeMembers(Collection<String> gone) {
        Instant until = clock.instant().plus(DomainValidation.LONGEST);
        for (String member : gone) {
            Listing last = byMember.remove(member);
            if (last != null) {
                last.challenges().forEach(challenge -> orphans.put(challenge.host(), new Orphan(challenge, until)));
            }
            Optional.ofNullable(unconfirmed.remove(member)).ifPresent(confirmation -> confirmation.cancel(false));
        }
    }

    /** Returns all challenges that the proxy should serve. */
    List<ChallengeSpec> specs() {
        Set<SharedChallenge> all = new LinkedHashSet<>(own);
        byMember.values().forEach(challenges -> all.addAll(challenges.challenges()));
        orphans.values().removeIf(orphan -> clock.instant().isAfter(orphan.until()));
        // Keep answering the ACME challenges of load balancers that have left, because the CA may still check them.
        // TLS-ALPN-01 allows only one challenge per host, so the challenges of current members take priority.
        Set<String> hosts = all.stream().map(SharedChallenge::host).collect(Collectors.toSet());
        orphans.values().stream()
                .map(Orphan::challenge)
                .filter(orphan -> !hosts.contains(orphan.host()))
                .forEach(all::add);
        specs.keySet().retainAll(all);
        List<ChallengeSpec> list = new ArrayList<>();
        all.forEach(challenge -> list.add(specs.computeIfAbsent(challenge, key -> key.spec(clock.instant()))));
        return list;
    }

    /** Records the exact set of challenges that the proxy is now serving. */
    void setServed(Collection<ChallengeSpec> now) {
        shown = new HashSet<>(now);
        completeWaiting();
    }

    boolean isShown(SharedChallenge challenge) {
        ChallengeSpec spec = specs.get(challenge);
        return spec != null && shown.contains(spec);
    }

    /**
     * Completes the given future once all load balancers are ready to answer a challenge.
     *
     * @param since the revision at which the challenge was added
     * @param everywhere the future to complete. Cancel it to stop waiting
     */
    void await(SharedChallenge challenge, long since, CompletableFuture<Void> everywhere) {
        waiting.add(new Waiting(challenge, since, everywhere));
        completeWaiting();
    }

    /** Names the load balancers that are not yet ready to answer {@code challenge}, for use in an error message. */
    String missing(SharedChallenge challenge, long since) {
        if (!isShown(challenge)) {
            return "this load balancer";
        }
        return "load balancer " + String.join(", ", members.unconfirmed(since, clock.instant()));
    }

    /**
     * Notifies waiting peers and certificate orders once their challenges are being served. Call this whenever a load
     * balancer starts serving a challenge or leaves the cluster.
     */
    void completeWaiting() {
        byMember.forEach((member, listing) -> {
            if (unconfirmed.containsKey(member) && listing.challenges().stream().allMatch(this::isShown)) {
                unconfirmed.remove(member).complete(null);
            }
        });
        for (Iterator<Waiting> it = waiting.iterator(); it.hasNext(); ) {
            Waiting entry = it.next();
            boolean everywhere = isShown(entry.challenge())
                    && members.unconfirmed(entry.revision(), clock.instant()).isEmpty();
            if (everywhere) {
                entry.shown().complete(null);
            }
            if (entry.shown().isDone()) {
                it.remove();
            }
        }
    }
}
