package io.scrimplb.app.routing.lease;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.routing.lease.LeaseEntry.Ended;
import io.scrimplb.app.routing.registry.LeasedEndpoint;
import io.scrimplb.membership.Announcement;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.wire.WireCodec;
import io.scrimplb.membership.wire.WireMessage;
import io.scrimplb.seed.io.IpLiteral;
import io.scrimplb.seed.io.JsonBinding;
import io.scrimplb.seed.io.JsonBindingException;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;

/**
 * Converts leases to and from JSON for replication and storage. The JSON contains the remaining time instead of the
 * expiry time, because clocks differ between machines. Thread-safe.
 */
final class LeaseCodec {
    private static final int VERSION = 1;

    private final WireCodec announcements = new WireCodec();

    /**
     * The JSON form of leases and tombstones. A tombstone records that a lease has ended.
     *
     * <p>Each tombstone is sent with its remaining lifetime. Otherwise the receiver would restart the countdown, and
     * tombstones would circulate forever.
     *
     * @param ended the version of each tombstone, by ID
     * @param forgetIn the remaining lifetime of each tombstone, by ID; defaults to the full lifetime
     */
    private record Document(
            int v,

            @JsonInclude(NON_DEFAULT) @JsonBinding.SkipInvalid
            List<Lease> leases,

            @JsonInclude(NON_DEFAULT) Map<String, Long> ended,
            @JsonInclude(NON_DEFAULT) Map<String, Duration> forgetIn) {}

    /** @param told the application, encoded as a cluster announcement */
    private record Entry(String id, long version, Duration lengthMs, long leftMs, String by, JsonNode told) {}

    /**
     * Encodes active and ended leases as JSON.
     *
     * @param reached converts each address to one that the receiver can reach. For example, a loopback address becomes
     *     this host's cluster address
     */
    String write(List<LeaseEntry> entries, UnaryOperator<InetAddress> reached, long now) {
        Document document = new Document(VERSION, new ArrayList<>(), new HashMap<>(), new HashMap<>());
        for (LeaseEntry entry : entries) {
            if (entry instanceof Lease lease) {
                document.leases().add(lease);
            } else if (entry instanceof Ended ended) {
                document.ended().put(ended.id(), ended.version());
                document.forgetIn().put(ended.id(), Duration.ofNanos(ended.forgetNanos() - now));
            }
        }
        document.forgetIn().values().removeIf(Ended.LIFETIME::equals);
        return binding(reached, now).toText(document);
    }

    /** Returns the encoded size of a lease for this application, in characters. */
    int length(LeasedEndpoint application) {
        Lease lease = new Lease(application, Duration.ZERO, Long.MAX_VALUE, "", 0);
        return JsonBinding.STANDARD
                .toText(toEntry(lease, UnaryOperator.identity(), 0))
                .length();
    }

    /**
     * Parses a document, skipping invalid leases. Returns empty if the document is malformed or has a different format
     * version.
     */
    Optional<List<LeaseEntry>> read(String text, long now) {
        try {
            Document document = binding(UnaryOperator.identity(), now).fromText(text, Document.class);
            List<LeaseEntry> entries = new ArrayList<>(document.leases());
            document.ended().forEach((id, version) -> {
                Duration left = document.forgetIn().getOrDefault(id, Ended.LIFETIME);
                entries.add(new Ended(id, version, now + left.toNanos()));
            });
            return document.v() == VERSION ? Optional.of(entries) : Optional.empty();
        } catch (JsonBindingException e) {
            return Optional.empty();
        }
    }

    private JsonBinding binding(UnaryOperator<InetAddress> reached, long now) {
        return JsonBinding.STANDARD.with(
                Lease.class, Entry.class, lease -> toEntry(lease, reached, now), entry -> toLease(entry, now));
    }

    private Entry toEntry(Lease lease, UnaryOperator<InetAddress> reached, long now) {
        LeasedEndpoint known = lease.endpoint();
        Announcement announcement =
                new Announcement(0, reached.apply(known.address()).getHostAddress(), List.of(known.application()));
        MemberFacts facts = known.facts().at(known.facts().address().map(reached));
        // A RelayedAnnouncement needs a member ID, so derive one from the lease ID.
        String member = UUID.nameUUIDFromBytes(lease.id().getBytes(StandardCharsets.UTF_8))
                .toString();
        JsonNode told = announcements.toTree(new WireMessage.RelayedAnnouncement(member, announcement, facts));
        long leftMs = TimeUnit.NANOSECONDS.toMillis(lease.leftNanos(now));
        return new Entry(lease.id(), lease.version(), lease.length(), leftMs, lease.by(), told);
    }

    /** Throws an exception unless the entry announces exactly one valid application at an IP address. */
    private Lease toLease(Entry entry, long now) {
        WireMessage.RelayedAnnouncement told =
                announcements.readRelayed(entry.told()).orElseThrow();
        List<Application> applications = told.announcement().applications();
        String address = told.announcement().advertiseAddress();
        if (address == null || applications.size() != 1) {
            throw new IllegalArgumentException("a lease needs an address and one application");
        }
        LeasedEndpoint endpoint = new LeasedEndpoint(
                entry.id(), IpLiteral.parse(address).orElseThrow(), applications.get(0), told.facts());
        long endNanos = now + TimeUnit.MILLISECONDS.toNanos(entry.leftMs());
        return new Lease(endpoint, entry.lengthMs(), entry.version(), entry.by(), endNanos);
    }
}
