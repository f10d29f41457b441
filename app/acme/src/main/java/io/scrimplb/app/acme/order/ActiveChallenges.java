package io.scrimplb.app.acme.order;

import io.scrimplb.proxy.spec.ChallengeSpec;
import java.time.Clock;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/**
 * The challenges that this load balancer answers: those of its own orders and those of other load balancers. Also knows
 * which of them the proxy answers already, here and elsewhere. Not thread-safe.
 */
final class ActiveChallenges {
    private record Waiting(SharedChallenge challenge, long revision, CompletableFuture<Void> shown) {}

    private record Orphan(SharedChallenge challenge, Instant until) {}

    private final Clock clock;
    private final AcmeMembers members;
    private final Set<SharedChallenge> own = new LinkedHashSet<>();
    private final Map<String, SharingMessage.Challenges> byMember = new TreeMap<>();

    /** By host, the challenges of load balancers that have gone. The authority may still be about to look at them. */
    private final Map<String, Orphan> orphans = new TreeMap<>();

    /** Revisions of other load balancers' challenges that are not confirmed to them yet. */
    private final Map<String, Long> unconfirmed = new TreeMap<>();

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
    SharingMessage.Challenges own() {
        return new SharingMessage.Challenges(revision, List.copyOf(own));
    }

    /** Replaces the challenges of another load balancer. */
    void received(String member, SharingMessage.Challenges challenges) {
        SharingMessage.Challenges before = byMember.get(member);
        if (before == null || before.revision() <= challenges.revision()) {
            byMember.put(member, challenges);
            unconfirmed.put(member, challenges.revision());
        }
    }

    void removeMembers(Collection<String> gone) {
        Instant until = clock.instant().plus(DomainValidation.LONGEST);
        for (String member : gone) {
            SharingMessage.Challenges last = byMember.remove(member);
            if (last != null) {
                last.challenges().forEach(challenge -> orphans.put(challenge.host(), new Orphan(challenge, until)));
            }
        }
        unconfirmed.keySet().removeAll(gone);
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
    }

    boolean isShown(SharedChallenge challenge) {
        ChallengeSpec spec = specs.get(challenge);
        return spec != null && shown.contains(spec);
    }

    /**
     * Load balancers whose challenges are all answered here now, with the revision to confirm. Returns each revision
     * once.
     */
    Map<String, Long> confirmations() {
        Map<String, Long> confirmed = new TreeMap<>();
        unconfirmed.forEach((member, asked) -> {
            SharingMessage.Challenges challenges = byMember.get(member);
            if (challenges != null && challenges.challenges().stream().allMatch(this::isShown)) {
                confirmed.put(member, asked);
            }
        });
        unconfirmed.keySet().removeAll(confirmed.keySet());
        return confirmed;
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
