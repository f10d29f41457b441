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
 * The challenges that this load balancer answers: those of its own orders and those of other load balancers. Also knows
 * which of them the proxy answers already, here and elsewhere. Not thread-safe.
 */
final class ActiveChallenges {
    /**
     * All challenges of the orders of one load balancer. It replaces the previous listing.
     *
     * @param revision grows with each change
     */
    record Listing(long revision, List<SharedChallenge> challenges) {
        /** More than the number of concurrent orders. */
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

    /** By host, the challenges of load balancers that have gone. The authority may still be about to look at them. */
    private final Map<String, Orphan> orphans = new TreeMap<>();

    /** For each load balancer that is waiting, a future that completes when the proxy serves all its challenges. */
    private final Map<String, CompletableFuture<Void>> unconfirmed = new TreeMap<>();

    /** One for each challenge, because each call of {@link SharedChallenge#spec} may make another certificate. */
    private final Map<SharedChallenge, ChallengeSpec> specs = new HashMap<>();

    private final List<Waiting> waiting = new ArrayList<>();
    private Set<ChallengeSpec> shown = Set.of();
    private long revision;

    ActiveChallenges(Clock clock, AcmeMembers members) {
        this.clock = clock;
        this.members = members;
        // Has to grow over restarts too: other load balancers ignore older revisions.
        this.revision = clock.millis();
    }

    /**
     * Adds a challenge of an order of this load balancer.
     *
     * @return the revision of {@link #own()} that contains it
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

    /** The challenges of this load balancer, to be sent to the others. */
    Listing own() {
        return new Listing(revision, List.copyOf(own));
    }

    /** Replaces the challenges of another load balancer. The result completes when the proxy serves them. */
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

    /** All challenges, for the proxy. */
    List<ChallengeSpec> specs() {
        Set<SharedChallenge> all = new LinkedHashSet<>(own);
        byMember.values().forEach(challenges -> all.addAll(challenges.challenges()));
        orphans.values().removeIf(orphan -> clock.instant().isAfter(orphan.until()));
        // The proxy takes only one challenge of TLS-ALPN-01 for a host.
        Set<String> hosts = all.stream().map(SharedChallenge::host).collect(Collectors.toSet());
        orphans.values().stream()
                .map(Orphan::challenge)
                .filter(orphan -> !hosts.contains(orphan.host()))
                .forEach(all::add);
        specs.keySet().retainAll(all);
        List<ChallengeSpec> list = new ArrayList<>();
        all.forEach(challenge -> list.add(specs.computeIfAbsent(challenge, one -> one.spec(clock.instant()))));
        return list;
    }

    /** The proxy answers these challenges now, and no others. */
    void shown(Collection<ChallengeSpec> now) {
        shown = new HashSet<>(now);
        completeWaiting();
    }

    boolean isShown(SharedChallenge challenge) {
        ChallengeSpec spec = specs.get(challenge);
        return spec != null && shown.contains(spec);
    }

    /**
     * Waits until all load balancers answer a challenge of this one.
     *
     * @param everywhere completed then; a caller that no longer waits cancels it
     */
    void await(SharedChallenge challenge, long since, CompletableFuture<Void> everywhere) {
        waiting.add(new Waiting(challenge, since, everywhere));
        completeWaiting();
    }

    /** Names the load balancers that do not answer a challenge yet. */
    String missing(SharedChallenge challenge, long since) {
        if (!isShown(challenge)) {
            return "this load balancer";
        }
        return "load balancer " + String.join(", ", members.unconfirmed(since, clock.instant()));
    }

    /** Has to be called when a load balancer has left or may answer more challenges than before. */
    void completeWaiting() {
        byMember.forEach((member, listing) -> {
            if (unconfirmed.containsKey(member) && listing.challenges().stream().allMatch(this::isShown)) {
                unconfirmed.remove(member).complete(null);
            }
        });
        for (Iterator<Waiting> it = waiting.iterator(); it.hasNext(); ) {
            Waiting one = it.next();
            boolean everywhere = isShown(one.challenge())
                    && members.unconfirmed(one.revision(), clock.instant()).isEmpty();
            if (everywhere) {
                one.shown().complete(null);
            }
            if (one.shown().isDone()) {
                it.remove();
            }
        }
    }
}
