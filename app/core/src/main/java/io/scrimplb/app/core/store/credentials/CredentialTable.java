package io.scrimplb.app.core.store.credentials;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.core.peers.Codec;
import io.scrimplb.app.core.peers.MapStorage;
import io.scrimplb.app.core.peers.TableDefinition;
import io.scrimplb.app.core.process.state.SavedState;
import io.scrimplb.membership.CredentialRef;
import io.scrimplb.membership.wire.ClaimsJson;
import io.scrimplb.seed.io.JsonBinding;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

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

        static Change of(IssuedCredential one) {
            return new Change(List.of(one), Set.of());
        }

        List<Entry> entries() {
            List<Entry> entries = new ArrayList<>();
            for (String id : revoked) {
                if (CredentialRef.isId(id)) {
                    entries.add(new Entry(id, null));
                }
            }
            for (IssuedCredential credential : issued) {
                entries.add(new Entry(credential.id(), credential));
            }
            return entries;
        }

        private static JsonNode write(List<Entry> entries) {
            return BINDING.toTree(new Change(issuedIn(entries).toList(), revokedIn(entries)));
        }

        private static List<Entry> read(JsonNode json) {
            Change change = BINDING.fromTree(json, Change.class);
            for (IssuedCredential credential : change.issued()) {
                if (!CredentialRef.isId(credential.id())) {
                    throw new IllegalArgumentException("a malformed id");
                }
            }
            return change.entries();
        }
    }

    /** @param issued null if the entry revokes the ID */
    record Entry(String id, @Nullable IssuedCredential issued) {
        boolean isIssued() {
            return issued != null;
        }

        /** Revocations sort first, so a load balancer that catches up never has a credential without its revocation. */
        private String key() {
            return issued == null ? REVOCATION_PREFIX + id : id;
        }

        private long version() {
            return issued == null
                    ? 0
                    : Objects.hash(
                            issued.created().toEpochMilli(),
                            issued.expires().map(Instant::getEpochSecond),
                            issued.name(),
                            issued.kind().name());
        }

        private Entry merge(Entry other) {
            return issued != null
                            && other.issued != null
                            && IssuedCredential.PRECEDENCE.compare(issued, other.issued) < 0
                    ? other
                    : this;
        }

        private boolean isObsolete(Instant now) {
            return issued != null && issued.isExpired(now.minus(issued.isOfConsole() ? KEEP_SESSIONS : KEEP_EXPIRED));
        }
    }

    private static final String REVOCATION_PREFIX = "!";

    static final TableDefinition<Entry> DEFINITION = TableDefinition.of(
                    "credentials", Codec.json(Change::write, Change::read), Entry::key, Entry::version)
            .withInterval(Duration.ofSeconds(20));

    private final MapStorage<Entry> storage;

    CredentialTable(SavedState file, InstantSource clock) {
        storage = new MapStorage<>(DEFINITION, Entry::merge, file, 2 * MAX_ENTRIES);
        storage.limitOnly(Entry::isIssued);
        storage.expireIf(entry -> entry.isObsolete(clock.instant()));
        storage.onChange(changed -> revokeSecondUses());
    }

    MapStorage<Entry> storage() {
        return storage;
    }

    /** Reads the file of an earlier run. Blocks. */
    void load() {
        storage.load();
        revokeSecondUses();
    }

    private static Stream<IssuedCredential> issuedIn(Collection<Entry> entries) {
        return entries.stream().map(Entry::issued).filter(Objects::nonNull);
    }

    private static Set<String> revokedIn(Collection<Entry> entries) {
        return entries.stream()
                .filter(entry -> !entry.isIssued())
                .map(Entry::id)
                .collect(Collectors.toSet());
    }

    /** Load balancers that could not reach each other may have accepted one invitation or ticket twice. The first use stays. */
    private void revokeSecondUses() {
        Set<String> used = new HashSet<>();
        List<Entry> corrections = new ArrayList<>();
        for (IssuedCredential credential : all()) {
            String parent = credential.parent();
            if (parent.isEmpty()) {
                continue;
            }
            if (credential.kind() == IssuedCredential.Kind.MACHINE && (!used.add(parent) || isRevoked(parent))) {
                corrections.add(new Entry(credential.id(), null));
            } else if (credential.isOfConsole() && !used.add(parent)) {
                corrections.add(new Entry(credential.id(), credential.ended()));
            }
        }
        storage.merge(corrections);
    }

    Optional<IssuedCredential> find(String id) {
        return storage.get(id).map(Entry::issued);
    }

    /** The oldest first. */
    List<IssuedCredential> all() {
        return issuedIn(storage.values())
                .sorted(Comparator.comparing(IssuedCredential::created).thenComparing(IssuedCredential::id))
                .toList();
    }

    /** The machines that have enrolled with an invitation or a token, or the sessions of a ticket. */
    List<IssuedCredential> machinesOf(String id) {
        return issuedIn(storage.values()).filter(one -> one.parent().equals(id)).toList();
    }

    /** Whether certificates or tokens with this id were issued by a load balancer, or seen before a rotation. */
    boolean lists(String credential) {
        return find(credential).isPresent() || !machinesOf(credential).isEmpty();
    }

    /** Tickets and sessions have limits of their own. */
    boolean isFull() {
        return issuedIn(storage.values()).filter(one -> !one.isOfConsole()).count() >= MAX_ENTRIES;
    }

    boolean isRevoked(String id) {
        return storage.get(REVOCATION_PREFIX + id).isPresent();
    }

    Set<String> revoked() {
        return revokedIn(storage.values());
    }
}
