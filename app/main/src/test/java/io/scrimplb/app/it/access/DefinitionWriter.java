package io.scrimplb.app.it.access;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.it.access.Intent.Defect;
import io.scrimplb.app.it.access.Intent.Definition;
import io.scrimplb.app.it.rig.Site;
import java.util.ArrayList;
import java.util.List;

/** Writes what the {@link Intent} holds in the syntax of files, documents and labels. */
final class DefinitionWriter {
    /** The label that exempts a container from the constraint. */
    static final String EXEMPT_LABEL = "exempt=true";

    private final Intent intent;
    private final int port;

    /** @param port the port of all containers */
    DefinitionWriter(Intent intent, int port) {
        this.intent = intent;
        this.port = port;
    }

    ObjectNode keysOf(Definition definition) {
        Route route = definition.route();
        String container = route.site() + route.site();
        ObjectNode keys = settingsOf(definition)
                .put("name", definition.name())
                .put("domains", route.domain())
                .put("paths", route.prefix());
        switch (definition.form()) {
            case "file" -> keys.put("container", container).put("port", port);
            case "label", "exempt" -> keys.put("port", port);
            case "dotted" -> keys.put("address", "http://" + container + ".web:" + port);
            default -> keys.put("address", "http://" + container + ":" + port);
        }
        return intent.has(route, Defect.INVALID) ? misspell(keys) : keys;
    }

    static ObjectNode settingsOf(Definition definition) {
        ObjectNode settings = definition
                .lock()
                .map(DefinitionWriter::filtersOf)
                .orElseGet(Site::object)
                .put("queue-timeout", "300ms")
                .put("header", Inspection.REVISION_HEADER + ": " + definition.revision());
        if (definition.saysPublic()) {
            settings.put("public", true);
        }
        return definition.route().stripsPrefix() ? settings.put("strip-prefix", true) : settings;
    }

    static ObjectNode filtersOf(Lock lock) {
        ObjectNode filter = lock.key().filter();
        if (!lock.whole() && !lock.key().isPassword()) {
            // The key 'password' has no realm by which strangers could tell it from other passwords.
            return filter.put("protected-paths", lock.route().adminPath());
        }
        if (!lock.whole()) {
            filter.putObject("when").put("paths", lock.route().adminPath());
        }
        ObjectNode settings = Site.object();
        settings.putArray("filters").add(filter);
        return settings;
    }

    /** Returns the change that removes a lock, as the console and {@code --unset} send it. */
    static ObjectNode removalOf(Lock lock) {
        ObjectNode removal = Site.object();
        filtersOf(lock).fieldNames().forEachRemaining(removal::putNull);
        return removal;
    }

    static ObjectNode misspell(ObjectNode keys) {
        keys.set("filtres", keys.withArray("filters"));
        return keys.without("filters");
    }

    List<String> labelsOf(Definition definition) {
        List<String> labels = new ArrayList<>();
        keysOf(definition)
                .forEachEntry(
                        (key, value) -> labels.add("scrimp." + key + "=" + (value.isArray() ? value : value.asText())));
        if (definition.form().equals("exempt")) {
            labels.add(EXEMPT_LABEL);
        }
        return labels;
    }
}
