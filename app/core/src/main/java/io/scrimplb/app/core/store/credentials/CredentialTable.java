package io.scrimplb.app.core.store.credentials;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.core.peers.Codec;
import io.scrimplb.membership.CredentialRef;
import io.scrimplb.membership.wire.ClaimsJson;
import io.scrimplb.seed.io.JsonBinding;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BinaryOperator;
import java.util.function.Predicate;

/**
 * The credentials that a load balancer knows, and the ids that are revoked. Both only grow, except for what has long expired, so merging
 * gives the same on all load balancers in any order, and a revocation is never undone. One thread changes it; any thread may read.
 */
final class CredentialTable {
    /** Lines beyond which this load balancer issues nothing. It takes twice as many from others. */
    static final int MAX_ENTRIES = 2_000;

    /** An expired line stays for so long, so that a refusal can name its cause. */
    static final Duration KEEP_EXPIRED = Duration.ofDays(7);

    /** The same for tickets and sessions. Longer than a ticket lasts, so that no session is forgotten before its ticket has expired. */
    static final Duration KEEP_SESSIONS = Duration.ofHours(1);

    /** A part of a table, or all of it: a message, and the content of the file. */
    record Change(
            @JsonProperty(required = true) List<IssuedCredential> issued,
            @JsonProperty(required = true) Set<String> revoked) {
        private static final JsonBinding BINDING = ClaimsJson.addTo(JsonBinding.STANDARD)
                .with(
                        IssuedCredential.Kind.class,
                        String.class,
                        IssuedCredential.Kind::name,
                        IssuedCredential.Kind::valueOf);

        static final Codec<Change> CODEC = Codec.json(BINDING::toTree, Change::read);

        static Change of(IssuedCredential one) {
            return new Change(List.of(one), Set.of());
        }

        private static Change read(JsonNode json) {
            Change change = BINDING.fromTree(json, Change.class);
            for (IssuedCredential credential : change.issued()) {
                if (!CredentialRef.isId(credential.id())) {
                    throw new IllegalArgumentException("a malformed id");
                }
            }
            return change;
        }
    }

    private final Map<String, IssuedCredential> entries = new ConcurrentHashMap<>();
    private final Set<String> revoked = ConcurrentHashMap.newKeySet();

    /** @return whether anything has changed */
    boolean merge(Change change, Instant now) {
        long before = digest();
        Predicate<IssuedCredential> old =
                one -> one.isExpired(now.minus(one.isOfConsole() ? KEEP_SESSIONS : KEEP_EXPIRED));
        entries.values().removeIf(old);
        change.revoked().stream().filter(CredentialRef::isId).forEach(revoked::add);
        for (IssuedCredential one : change.issued()) {
            if (!old.test(one) && (entries.containsKey(one.id()) || entries.size() < 2 * MAX_ENTRIES)) {
                entries.merge(one.id(), one, BinaryOperator.maxBy(IssuedCredential.PRECEDENCE));
            }
        }
        revokeSecondUses();
        return digest() != before;
    }

    /** Load balancers that could not reach each other may have accepted one invitation or ticket twice. The first use stays. */
    private void revokeSecondUses() {
        Set<String> used = new HashSet<>();
        all().stream()
                .filter(one -> one.kind() == IssuedCredential.Kind.MACHINE
                        && !one.parent().isEmpty())
                .filter(machine -> !used.add(machine.parent()) || revoked.contains(machine.parent()))
                .forEach(machine -> revoked.add(machine.id()));
        all().stream()
                .filter(one -> one.isOfConsole() && !one.parent().isEmpty() && !used.add(one.parent()))
                .forEach(session -> entries.put(session.id(), session.ended()));
    }

    Optional<IssuedCredential> find(String id) {
        return Optional.ofNullable(entries.get(id));
    }

    /** The oldest first. */
    List<IssuedCredential> all() {
        return entries.values().stream()
                .sorted(Comparator.comparing(IssuedCredential::created).thenComparing(IssuedCredential::id))
                .toList();
    }

    /** The machines that have enrolled with an invitation or a token, or the sessions of a ticket. */
    List<IssuedCredential> machinesOf(String id) {
        return entries.values().stream().filter(one -> one.parent().equals(id)).toList();
    }

    /** Whether certificates or tokens with this id were issued by a load balancer, or seen before a rotation. */
    boolean lists(String credential) {
        return entries.containsKey(credential) || !machinesOf(credential).isEmpty();
    }

    /** Tickets and sessions have limits of their own. */
    boolean isFull() {
        return entries.values().stream().filter(one -> !one.isOfConsole()).count() >= MAX_ENTRIES;
    }

    boolean isRevoked(String id) {
        return revoked.contains(id);
    }

    Set<String> revoked() {
        return Set.copyOf(revoked);
    }

    /** The same on load balancers that have the same content. */
    long digest() {
        long sum = 0;
        for (IssuedCredential one : entries.values()) {
            sum += hash(one.id())
                    ^ Objects.hash(
                            one.created().toEpochMilli(),
                            one.expires().map(Instant::getEpochSecond),
                            one.name(),
                            one.kind().name());
        }
        return sum + revocationsDigest();
    }

    /**
     * Returns a digest that is equal on all load balancers that know the same revocations. Unlike {@link #digest}, it
     * does not depend on their clocks.
     */
    long revocationsDigest() {
        long sum = 0;
        for (String id : revoked) {
            sum += Long.reverse(hash(id));
        }
        return sum;
    }

    /** An id is a hash already. */
    private static long hash(String id) {
        return Long.parseUnsignedLong(id, 0, Long.BYTES * 2, 16);
    }
}
