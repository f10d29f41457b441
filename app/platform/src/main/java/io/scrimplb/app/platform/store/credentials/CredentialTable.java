package io.scrimplb.app.platform.store.credentials;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.platform.peers.Codec;
import io.scrimplb.app.platform.peers.MapStorage;
import io.scrimplb.app.platform.peers.TableDefinition;
import io.scrimplb.app.platform.process.StartException;
import io.scrimplb.app.platform.process.state.SavedState;
import io.scrimplb.io.Json;
import io.scrimplb.membership.CredentialRef;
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
 * The issued credentials and revoked IDs known to a load balancer. Merging a peer's table never removes anything, so
 * the order of merges does not matter and a merge cannot undo a revocation. Entries are deleted only well after they
 * expire. One thread writes the table; any thread may read it.
 */
final class CredentialTable {
    /**
     * We stop issuing credentials at 2,000 entries. Peers may issue more concurrently, so their entries are accepted up
     * to 4,000.
     */
    static final int MAX_ENTRIES = 2_000;

    /**
     * How long an entry is kept after it expires. During this time, anyone who presents the credential learns that it
     * has expired, not that it is unknown.
     */
    static final Duration KEEP_EXPIRED = Duration.ofDays(7);

    /**
     * How long to keep expired login tickets and sessions. A ticket may be used only once, and we recognize a used
     * ticket by the session that it created. Sessions must therefore be kept for longer than a ticket is valid.
     */
    static final Duration KEEP_SESSIONS = Duration.ofHours(1);

    /**
     * A batch of issued credentials and revoked ids. This is the format both of messages between load balancers and of
     * the saved file.
     */
    record Change(
            @JsonProperty(required = true) List<IssuedCredential> issued,
            @JsonProperty(required = true) Set<String> revoked) {
        static Change of(IssuedCredential credential) {
            return new Change(List.of(credential), Set.of());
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

        private static Change write(List<Entry> entries) {
            return new Change(issuedIn(entries).toList(), revokedIn(entries));
        }

        private static List<Entry> read(Change change) {
            for (IssuedCredential credential : change.issued()) {
                if (!CredentialRef.isId(credential.id())) {
                    throw new IllegalArgumentException("a malformed id");
                }
            }
            if (!change.revoked().stream().allMatch(CredentialRef::isId)) {
                throw new IllegalArgumentException("a malformed id");
            }
            return change.entries();
        }
    }

    /** What can be read of a saved {@link Change} whose issued credentials are unreadable. */
    record Salvaged(
            @JsonProperty(required = true) List<JsonNode> issued,
            @JsonProperty(required = true) Set<String> revoked) {
        Change revocations() {
            return new Change(List.of(), revoked);
        }

        /** Returns empty unless all revocations in the line can be read. */
        static Optional<Salvaged> of(String line) {
            try {
                return Optional.of(Json.read(line, Salvaged.class))
                        .filter(salvaged -> salvaged.revoked().stream().allMatch(CredentialRef::isId));
            } catch (IllegalArgumentException e) {
                return Optional.empty();
            }
        }
    }

    /**
     * A table entry, which either records an issued credential or revokes an ID.
     *
     * @param issued the credential, or null if the entry is a revocation
     */
    record Entry(String id, @Nullable IssuedCredential issued) {
        boolean isIssued() {
            return issued != null;
        }

        /**
         * Returns this entry's key. Revocations sort first, and peers fetch entries in key order. This ensures that a
         * peer learns of a revocation before it sees the revoked credential.
         */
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
                    "credentials", Codec.of(Change.class).map(Change::write, Change::read), Entry::key, Entry::version)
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

    /**
     * Reads the file of an earlier run. Blocks.
     *
     * @throws StartException if a revocation may be unreadable, because skipping it would undo it
     */
    void load() throws StartException {
        // An unreadable credential may be the only record that its invitation or ticket has been used.
        Set<String> used = new HashSet<>();
        storage.salvageWith(line -> {
            Optional<Salvaged> salvaged = Salvaged.of(line);
            salvaged.ifPresent(rest -> rest.issued()
                    .forEach(issued -> used.add(issued.path("parent").asText())));
            return salvaged.map(rest -> rest.revocations().entries());
        });
        storage.loadEveryLine(
                entry -> !(entry.isIssued() && used.contains(entry.id())),
                "it lists the revoked credentials, so repair it, or restore it from another load balancer or a backup."
                        + " If you delete a line instead, check 'scrimp token list' and repeat its revocation");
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

    /**
     * Handles invitations and login tickets that were used more than once, as can happen during a network partition.
     * The credential from the first use stays valid. Credentials from later uses are invalidated.
     */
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

    /** Returns all entries, oldest first. */
    List<IssuedCredential> all() {
        return issuedIn(storage.values())
                .sorted(Comparator.comparing(IssuedCredential::created).thenComparing(IssuedCredential::id))
                .toList();
    }

    /**
     * Returns the credentials derived from the given credential. Invitations and tokens yield machine credentials.
     * Login tickets yield sessions.
     */
    List<IssuedCredential> machinesOf(String id) {
        return issuedIn(storage.values())
                .filter(credential -> credential.parent().equals(id))
                .toList();
    }

    /**
     * Returns whether a credential is on record. A join token also counts as recorded if a machine in this table joined
     * with it. Only recorded credentials survive a rotation of the cluster secret.
     */
    boolean lists(String credential) {
        return find(credential).isPresent() || !machinesOf(credential).isEmpty();
    }

    /** Returns whether the table is full. Tickets and sessions are not counted, because they have their own limits. */
    boolean isFull() {
        return issuedIn(storage.values())
                        .filter(credential -> !credential.isOfConsole())
                        .count()
                >= MAX_ENTRIES;
    }

    boolean isRevoked(String id) {
        return storage.get(REVOCATION_PREFIX + id).isPresent();
    }

    Set<String> revoked() {
        return revokedIn(storage.values());
    }
}
