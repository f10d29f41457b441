package io.scrimplb.app.platform.upgrade;

import io.scrimplb.io.Json;
import java.util.List;
import java.util.Map;

/**
 * Lists the static backends that the shared configuration has at the upgrade. They do not say on which machine they
 * were saved, so their loopback addresses go on meaning each load balancer that has such a list.
 */
final class LocalAddressesToFormat3 {
    private static final String FILE = "cluster/local-addresses.json";
    private static final String PREFIX = "static-backends/";

    private LocalAddressesToFormat3() {}

    static void convert(StateFiles files) {
        List<String> names = files.names("(shared-configuration|database-copy)/(documents|changes)\\.jsonl").stream()
                .flatMap(file -> files.read(file).orElseThrow().lines())
                .flatMap(line -> StateFiles.object(line).stream())
                .map(line -> line.path("document").asText())
                .filter(document -> document.startsWith(PREFIX))
                .map(document -> document.substring(PREFIX.length()))
                .distinct()
                .sorted()
                .toList();
        if (!names.isEmpty()) {
            files.write(FILE, Json.text(Map.of("unmarked", names)) + '\n');
        }
    }
}
