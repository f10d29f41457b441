package io.scrimplb.app.routing;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.core.peers.Codec;
import io.scrimplb.app.core.process.state.ClusterMark;
import io.scrimplb.app.core.process.state.SavedState;
import io.scrimplb.app.core.process.state.SavedStates;
import io.scrimplb.app.routing.registry.RegistryPolicy;
import io.scrimplb.app.routing.registry.SavedBackend;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.wire.DecodedMessage;
import io.scrimplb.membership.wire.WireCodec;
import io.scrimplb.membership.wire.WireMessage;
import io.scrimplb.seed.io.IpLiteral;
import io.scrimplb.seed.io.JsonTrees;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the known backends on disk, so that their applications are served at once after a restart.
 * Thread-safe.
 */
public final class SavedBackends {
    /** An older file is not used: addresses in it may belong to other machines by now. */
    static final Duration MAX_AGE = Duration.ofHours(1);

    /**
     * A backend that was not seen for longer is not used, however often the file was written since. The same time as without
     * a restart.
     */
    static final Duration MAX_UNSEEN = RegistryPolicy.Retention.defaults().away();

    /** Minimum time between two writes. */
    private static final Duration PAUSE = Duration.ofSeconds(2);

    /** Time after which an unchanged table is written again with a new date. */
    private static final Duration REFRESH = Duration.ofMinutes(5);

    /** Maximum characters of the file; backends that do not fit are left out. */
    private static final int MAX_CHARS = 3 << 20;

    private final SavedState file;
    private final ClusterMark cluster;
    private final Clock clock;
    private final WireCodec codec = new WireCodec();
    private final JsonTrees mapper = new JsonTrees();

    /** Null before the first call of {@link #keep}; until then the file of the earlier run stays. */
    private @Nullable List<SavedBackend> latest;

    private volatile boolean wereNone;

    /** @param cluster identifies the cluster; backends of another one are not read */
    public SavedBackends(SavedStates files, ClusterMark cluster, Clock clock) {
        this.file = files.file("backends.json", "after a restart clients wait until the backends have answered");
        this.cluster = cluster;
        this.clock = clock;
    }

    /** The backends that an earlier run wrote, unless they are too old. */
    public List<SavedBackend> read() {
        return file.read(this::parse).orElse(List.of());
    }

    /** All backends that an earlier run wrote, however old. In the file of an older version, these include the load balancer itself. */
    public List<SavedBackend> readAll() {
        return file.read(text -> {
                    List<SavedBackend> all = new ArrayList<>();
                    JsonNode json = mapper.readTree(text);
                    for (JsonNode backend : json.path("backends")) {
                        backend(backend, written(json)).ifPresent(all::add);
                    }
                    return cluster.isSameCluster(json.path("cluster").asText()) ? all : List.<SavedBackend>of();
                })
                .orElse(List.of());
    }

    /** The same form for messages. The clock of the sender may be wrong, so only the ages of its dates count. */
    public Codec<List<SavedBackend>> codec() {
        return new Codec<>(known -> text(known, clock.instant()), text -> {
            JsonNode json = mapper.readTree(text);
            return backends(json, Duration.between(written(json), clock.instant()));
        });
    }

    /** Whether {@link #read} has found that the earlier run knew no backend, however long ago. */
    public boolean wereNone() {
        return wereNone;
    }

    /** Takes what is known now. Returns at once. */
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
        ObjectNode json = mapper.createObjectNode();
        json.put("cluster", cluster.text());
        json.put("written", now.toString());
        ArrayNode backends = json.putArray("backends");
        int room = MAX_CHARS;
        // Members with join tokens must not take the room of others.
        List<SavedBackend> trustedFirst = known.stream()
                .sorted(Comparator.comparing(
                        backend -> !backend.facts().claims().unlimited()))
                .toList();
        for (SavedBackend backend : trustedFirst) {
            Member member = backend.member();
            byte[] encoded = codec.encode(
                    new WireMessage.RelayedAnnouncement(member.id(), backend.announcement(), backend.facts()));
            if (encoded.length > room) {
                continue;
            }
            room -= encoded.length;
            ObjectNode entry = backends.addObject();
            if (backend.lastSeen() != null) {
                entry.put("last-seen", backend.lastSeen().toString());
            }
            entry.put("name", member.name())
                    .put("address", member.address().getAddress().getHostAddress())
                    .put("port", member.address().getPort())
                    .set("told", tree(encoded));
        }
        return mapper.text(json);
    }

    private JsonNode tree(byte[] encoded) {
        try {
            return mapper.readTree(encoded);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private List<SavedBackend> parse(String text) throws IOException {
        JsonNode json = mapper.readTree(text);
        wereNone = json.path("backends").size()
                == json.path("backends").findValues("own").size();
        String mark = json.path("cluster").asText();
        if (!cluster.isSameCluster(mark) || written(json).plus(MAX_AGE).isBefore(clock.instant())) {
            return List.of();
        }
        return backends(json, Duration.ZERO).stream()
                .filter(backend -> backend.facts().claims().unlimited() || cluster.keepsTokensOf(mark))
                .toList();
    }

    private static Instant written(JsonNode json) {
        return Instant.parse(json.path("written").asText());
    }

    /** @param shift is added to its dates */
    private List<SavedBackend> backends(JsonNode json, Duration shift) throws IOException {
        List<SavedBackend> known = new ArrayList<>();
        for (JsonNode backend : json.path("backends")) {
            Instant lastSeen = (backend.has("last-seen")
                            ? Instant.parse(backend.path("last-seen").asText())
                            : written(json))
                    .plus(shift);
            // Older files also have the load balancer's own applications.
            if (!backend.has("own") && !lastSeen.plus(MAX_UNSEEN).isBefore(clock.instant())) {
                backend(backend, lastSeen).ifPresent(known::add);
            }
        }
        return known;
    }

    private Optional<SavedBackend> backend(JsonNode json, Instant lastSeen) throws JsonProcessingException {
        byte[] encoded = mapper.writeValueAsBytes(json.path("told"));
        Optional<InetAddress> address = IpLiteral.parse(json.path("address").asText());
        if (address.isPresent()
                && codec.decode(encoded, 0, encoded.length) instanceof DecodedMessage.Understood understood
                && understood.message() instanceof WireMessage.RelayedAnnouncement knowledge) {
            Member member = new Member(
                    knowledge.memberId(),
                    json.path("name").asText(),
                    Role.BACKEND,
                    new InetSocketAddress(address.get(), json.path("port").asInt()));
            return Optional.of(new SavedBackend(member, knowledge.announcement(), knowledge.facts(), lastSeen));
        }
        return Optional.empty();
    }
}
