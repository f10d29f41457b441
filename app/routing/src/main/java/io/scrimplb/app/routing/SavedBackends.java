package io.scrimplb.app.routing;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.platform.config.application.AnnouncementCodec;
import io.scrimplb.app.platform.peers.Codec;
import io.scrimplb.app.platform.process.jvm.MemoryPlan;
import io.scrimplb.app.platform.process.state.ClusterMark;
import io.scrimplb.app.platform.process.state.SavedState;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.routing.planner.RegistryPolicy;
import io.scrimplb.app.routing.registry.SavedBackend;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.io.Json;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.wire.WireCodec;
import io.scrimplb.membership.wire.WireMessage;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the known backends on disk, so that their applications are served at once after a restart.
 * Thread-safe.
 */
public final class SavedBackends {
    /** Maximum age of the file. An older file is ignored because its addresses may now belong to other machines. */
    static final Duration MAX_AGE = Duration.ofHours(1);

    /**
     * How long a saved backend may have been absent from the cluster and still be restored. A running load balancer
     * forgets absent backends after the same time.
     */
    static final Duration MAX_UNSEEN = RegistryPolicy.Retention.defaults().away();

    /** Minimum time between two writes. */
    private static final Duration PAUSE = Duration.ofSeconds(2);

    /** How often an unchanged file is rewritten. A file that is too old would be ignored at the next startup. */
    private static final Duration REFRESH = Duration.ofMinutes(5);

    /**
     * Maximum total size of the saved announcements, in UTF-8 bytes. Backends that do not fit are omitted. Writing the
     * file takes several times its size, so a small heap allows less.
     */
    private static final int MAX_CHARS = (int) Math.min(3 << 20, MemoryPlan.applicationLimitBytes() / 12);

    /** @param cluster the text of a {@link ClusterMark} */
    @Json.EmptyIfMissing
    private record Document(
            String cluster,
            Instant written,
            @JsonProperty(required = true) List<Entry> backends) {}

    /**
     * A saved backend.
     *
     * @param lastSeen when the backend was last in the cluster; null if it was still a member when the file was written
     * @param announcement the backend's applications, encoded as in messages between load balancers
     * @param balancer whether the member is another load balancer with applications of its own
     */
    @Json.EmptyIfMissing
    private record Entry(
            @Nullable Instant lastSeen,
            String name,
            String address,
            int port,
            @JsonProperty("told") JsonNode announcement,
            @JsonInclude(NON_DEFAULT) boolean balancer) {}

    private final SavedState file;
    private final ClusterMark cluster;
    private final Clock clock;
    private final WireCodec codec = new WireCodec();

    /**
     * The most recent list passed to {@link #keep}, or null before the first call. While it is null, the file from the
     * previous run is left untouched.
     */
    private @Nullable List<SavedBackend> latest;

    private volatile boolean wereNone;

    /** @param cluster identifies the cluster; backends saved for a different cluster are ignored */
    public SavedBackends(SavedStates files, ClusterMark cluster, Clock clock) {
        this.file =
                files.file("backends.json", "after a restart, clients will have to wait until the backends respond");
        this.cluster = cluster;
        this.clock = clock;
    }

    /** Returns the backends saved by a previous run, except backends that have expired. */
    public List<SavedBackend> read() {
        return file.read(this::parse).orElse(List.of());
    }

    /**
     * Returns a codec for sending a list of backends to other load balancers. The codec uses the file format. Decoding
     * adjusts timestamps for the difference between the sender's clock and ours.
     */
    public Codec<List<SavedBackend>> codec() {
        return new Codec<>(known -> text(known, clock.instant()), text -> {
            Document document = Json.read(text, Document.class);
            return backends(document, Duration.between(document.written(), clock.instant()));
        });
    }

    /**
     * Returns whether the previous run saved an empty list of backends, no matter how long ago. Call {@link #read}
     * first.
     */
    public boolean wereNone() {
        return wereNone;
    }

    /** Schedules the given backends to be saved. Does not block. */
    public synchronized void keep(List<SavedBackend> known) {
        if (latest == null) {
            file.refreshEvery(REFRESH);
        }
        if (!known.equals(latest)) {
            latest = known;
            var unused = file.save(PAUSE, () -> text(known, clock.instant()));
        }
    }

    private String text(List<SavedBackend> known, Instant now) {
        List<Entry> entries = new ArrayList<>();
        int room = MAX_CHARS;
        // Write fully trusted backends first. The file size is limited, and backends with restricted join tokens must
        // not be able to use up the space.
        List<SavedBackend> trustedFirst = known.stream()
                .sorted(Comparator.comparing(
                        backend -> !backend.facts().claims().unlimited()))
                .toList();
        for (SavedBackend backend : trustedFirst) {
            Member member = backend.member();
            JsonNode relayed = codec.toTree(new WireMessage.RelayedAnnouncement(
                    member.id(), AnnouncementCodec.encode(backend.announcement()), backend.facts()));
            int size = Json.bytes(relayed).length;
            if (size <= room) {
                room -= size;
                String address = member.address().getAddress().getHostAddress();
                entries.add(new Entry(
                        backend.lastSeen(),
                        member.name(),
                        address,
                        member.address().getPort(),
                        relayed,
                        member.role() == Role.LOAD_BALANCER));
            }
        }
        return Json.text(new Document(cluster.text(), now, entries));
    }

    private List<SavedBackend> parse(String text) {
        Document document = Json.read(text, Document.class);
        if (document.backends().stream()
                .anyMatch(entry -> toBackend(entry, document.written()).isEmpty())) {
            throw new IllegalArgumentException("an unreadable backend");
        }
        wereNone = document.backends().isEmpty();
        String mark = document.cluster();
        if (!cluster.isSameCluster(mark) || document.written().plus(MAX_AGE).isBefore(clock.instant())) {
            return List.of();
        }
        return backends(document, Duration.ZERO).stream()
                .filter(backend -> backend.facts().claims().unlimited() || cluster.keepsTokensOf(mark))
                .toList();
    }

    /** @param shift the offset that converts the document's timestamps from its writer's clock to ours */
    private List<SavedBackend> backends(Document document, Duration shift) {
        List<SavedBackend> known = new ArrayList<>();
        for (Entry entry : document.backends()) {
            Instant lastSeen = Objects.requireNonNullElse(entry.lastSeen(), document.written())
                    .plus(shift);
            if (!lastSeen.plus(MAX_UNSEEN).isBefore(clock.instant())) {
                toBackend(entry, lastSeen).ifPresent(known::add);
            }
        }
        return known;
    }

    private Optional<SavedBackend> toBackend(Entry entry, Instant lastSeen) {
        InetAddress address = IpLiteral.parse(entry.address()).orElse(null);
        WireMessage.RelayedAnnouncement relayed =
                codec.readRelayed(entry.announcement()).orElse(null);
        if (address == null || relayed == null) {
            return Optional.empty();
        }
        Role role = entry.balancer() ? Role.LOAD_BALANCER : Role.BACKEND;
        Member member =
                new Member(relayed.memberId(), entry.name(), role, new InetSocketAddress(address, entry.port()));
        return Optional.of(new SavedBackend(
                member,
                AnnouncementCodec.decode(relayed.announcement(), relayed.facts().claims()),
                relayed.facts(),
                lastSeen));
    }
}
