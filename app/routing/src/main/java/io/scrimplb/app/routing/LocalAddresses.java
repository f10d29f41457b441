package io.scrimplb.app.routing;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.schema.HostPort;
import io.scrimplb.app.platform.config.application.DocumentSchema;
import io.scrimplb.app.platform.process.state.SavedState;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.io.Json;
import io.scrimplb.io.Sha256;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Ties the {@linkplain LocalHosts local addresses} in shared documents to the machine where they were saved. Thread-safe.
 *
 * <p>A document has two marks for each such address. One is a random ID in the state directory, which outlasts a reboot,
 * a new host name and a restore. The other names the network namespace, so that all load balancers that really share the
 * loopback interface agree.
 */
public final class LocalAddresses {
    private static final String LOCAL_TO = DocumentSchema.LOCAL_TO.name();
    private static final int MARK_DIGITS = 16;

    /** A mark that matches no machine. It never replaces the marks that an address already has. */
    public static final String ELSEWHERE = "elsewhere";

    /** @param unmarked the static backends that this load balancer had before documents were marked */
    private record Saved(Optional<String> id, List<String> unmarked) {}

    private final SavedState file;
    private @Nullable Saved saved;

    public LocalAddresses(SavedStates files) {
        file = files.file(
                "local-addresses.json", "after a reboot, shared applications cannot reach the ports of this machine");
    }

    private synchronized Saved saved() {
        if (saved == null) {
            saved = file.read(text -> Json.read(text, Saved.class)).orElse(new Saved(Optional.empty(), List.of()));
        }
        return saved;
    }

    /** Returns whether a local address in the given document of a static backend means this machine. */
    public boolean isOwn(String name, JsonNode document, HostPort address) {
        JsonNode marks = document.path(LOCAL_TO).path(address.toString());
        if (marks.isMissingNode()) {
            return saved().unmarked().contains(name);
        }
        return isForEach(marks) || nameThisMachine(marks);
    }

    private static boolean isForEach(JsonNode marks) {
        return List.of(marks.asText().split(" ")).contains(DocumentSchema.EACH_MACHINE);
    }

    private boolean nameThisMachine(JsonNode marks) {
        List<String> given = List.of(marks.asText().split(" "));
        return saved().id().filter(given::contains).isPresent()
                || namespace().filter(given::contains).isPresent();
    }

    /**
     * Returns a copy of a document that names no machine. This machine's addresses lose their marks, so that they come to
     * mean the machine where the copy is saved. Those of other machines become {@link #ELSEWHERE}.
     */
    public ObjectNode withoutMarks(ObjectNode document) {
        ObjectNode kept = Json.object();
        document.path(LOCAL_TO).forEachEntry((address, marks) -> {
            if (isForEach(marks)) {
                kept.put(address, DocumentSchema.EACH_MACHINE);
            } else if (!nameThisMachine(marks)) {
                kept.put(address, ELSEWHERE);
            }
        });
        ObjectNode copy = document.deepCopy();
        return kept.isEmpty() ? copy.without(LOCAL_TO) : copy.set(LOCAL_TO, kept);
    }

    /**
     * Marks the local addresses that an edit adds to a document. The others keep their marks. Blocks.
     *
     * @param endpoints the endpoints of {@code document}
     * @param former the endpoints of {@code stored}, which is the document before the edit
     */
    public void mark(ObjectNode document, List<Application> endpoints, JsonNode stored, List<Application> former) {
        List<HostPort> known = addresses(former).toList();
        ObjectNode marks = Json.object();
        for (HostPort address : addresses(endpoints).toList()) {
            String key = address.toString();
            JsonNode written = document.path(LOCAL_TO).path(key);
            boolean keepsStored = written.isMissingNode()
                    || (written.asText().equals(ELSEWHERE)
                            && stored.path(LOCAL_TO).has(key));
            JsonNode given = (keepsStored ? stored : document).path(LOCAL_TO);
            if (given.has(key)) {
                marks.set(key, given.get(key));
            } else if (!known.contains(address) && mayBeLocal(address.host())) {
                marks.put(key, id() + namespace().map(mark -> " " + mark).orElse(""));
            }
        }
        document.remove(LOCAL_TO);
        if (!marks.isEmpty()) {
            document.set(LOCAL_TO, marks);
        }
    }

    private static Stream<HostPort> addresses(List<Application> endpoints) {
        return endpoints.stream().filter(Application::hasPort).map(StaticBackends::addressOf);
    }

    private static boolean mayBeLocal(String host) {
        try {
            return LocalHosts.read().contains(host, List.of(InetAddress.getAllByName(host)));
        } catch (UnknownHostException e) {
            // It may be the name of a container that has not started yet.
            return true;
        }
    }

    private synchronized String id() {
        if (saved().id().isEmpty()) {
            Saved next = new Saved(Optional.of(shortened(UUID.randomUUID().toString())), saved().unmarked());
            saved = next;
            // A failure is a problem in the status, and the write is repeated.
            var unused = file.save(() -> Json.text(next)).join();
        }
        return saved().id().orElseThrow();
    }

    /** Names the network namespace of this process until the next boot. Returns empty on a system other than Linux. */
    public static Optional<String> namespace() {
        try {
            String boot = Files.readString(Path.of("/proc/sys/kernel/random/boot_id"));
            return Optional.of(shortened(boot + Files.readSymbolicLink(Path.of("/proc/self/ns/net"))));
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    private static String shortened(String text) {
        return Sha256.hex(text).substring(0, MARK_DIGITS);
    }
}
