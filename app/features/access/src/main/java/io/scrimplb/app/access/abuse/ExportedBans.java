package io.scrimplb.app.access.abuse;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.LongNode;
import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.platform.peers.Replication;
import io.scrimplb.app.roles.balancer.ExportedTable;
import io.scrimplb.io.Json;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Exports the operator's bans that have no end. The others would change the file as they expire, so they are left out
 * and kept. The value of an entry is the ban's {@link Ban#untilSeconds}. Thread-safe.
 */
public final class ExportedBans implements ExportedTable {
    private static final JsonNode FOR_EVER = LongNode.valueOf(Ban.FOR_EVER);

    private final Bans bans;

    public ExportedBans(Bans bans) {
        this.bans = bans;
    }

    @Override
    public String name() {
        return "bans";
    }

    @Override
    public String description() {
        return "Addresses and networks that are banned without an end.";
    }

    @Override
    public JsonNode export(boolean withSecrets) {
        var networks = Json.array();
        entries().forEach((network, until) -> {
            if (until.equals(FOR_EVER)) {
                networks.add(network);
            }
        });
        return networks;
    }

    @Override
    public Map<String, JsonNode> entries() {
        Map<String, JsonNode> entries = new LinkedHashMap<>();
        bans.page(Optional.empty(), Integer.MAX_VALUE).stream()
                .filter(ban -> !ban.automatic())
                .forEach(ban -> entries.put(ban.network().toString(), LongNode.valueOf(ban.untilSeconds())));
        return entries;
    }

    @Override
    public Map<String, JsonNode> read(ConfigNode section, ProblemList problems, List<String> risks) {
        Map<String, JsonNode> wanted = entries();
        if (!(section instanceof ConfigNode.Sequence list)) {
            problems.add(section.origin(), name(), "must be a list, with a line such as '- 203.0.113.7' for each ban");
            return wanted;
        }
        wanted.values().removeIf(FOR_EVER::equals);
        for (ConfigNode element : list.elements()) {
            try {
                String text = element instanceof ConfigNode.Scalar scalar ? scalar.text() : element.label();
                wanted.put(Network.parse(text).toString(), FOR_EVER);
            } catch (IllegalArgumentException e) {
                problems.add(element.origin(), name(), String.valueOf(e.getMessage()));
            }
        }
        if (wanted.size() > Bans.MAX_BANS) {
            problems.add(
                    section.origin(),
                    name(),
                    "would exceed the limit of " + Bans.MAX_BANS
                            + " bans; put a large list into the file of a 'deny' filter");
        }
        return wanted;
    }

    @Override
    public CompletableFuture<Replication> write(Map<String, Optional<JsonNode>> changes, String author) {
        Map<Network, Long> ends = new HashMap<>();
        changes.forEach((network, until) ->
                ends.put(Network.parse(network), until.map(JsonNode::asLong).orElse(0L)));
        return bans.setEnds(ends, author);
    }
}
