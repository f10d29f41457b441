package io.scrimplb.app.roles.balancer;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.model.schema.ConfigJson;
import io.scrimplb.app.platform.certificates.CertificateEntry;
import io.scrimplb.app.platform.config.ClusterSettings;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * What one load balancer has told the others about the {@link ClusterSettings} in its own configuration. Only that load
 * balancer writes it, so nothing is merged.
 *
 * @param id identifies the load balancer and its disk
 * @param process the member ID of the process that wrote it, which tells whether the author is present
 * @param network see {@link LocalAddresses#namespace}. Local addresses mean the same to load balancers that share it
 * @param file the configuration file and its time
 * @param removedMillis when the author removed a setting of which another load balancer has a copy, by its name
 * @param atUpgrade the settings that the author had before it could share any; empty if it was set up later
 * @param keepsDifferences whether {@code local-settings} has its default, the differences at that upgrade
 */
record PublishedSettings(
        String id,
        String machine,
        String process,
        Optional<String> network,
        Optional<Origin> file,
        List<Setting> settings,
        Map<String, Long> removedMillis,
        Optional<List<String>> atUpgrade,
        boolean keepsDifferences) {

    /**
     * @param changedMillis when the value last changed in the author's configuration
     * @param origin where and when a static backend was defined
     */
    record Setting(String name, JsonNode value, long changedMillis, Optional<Origin> origin) {
        boolean isCertificate() {
            return ClusterSettings.keyOf(name).equals(ClusterSettings.CERTIFICATES);
        }

        /** Returns a copy whose origin has at least the given time. */
        Setting notBefore(long millis) {
            return new Setting(
                    name,
                    value,
                    changedMillis,
                    origin.map(known -> known.withTimeMillis(Math.max(known.timeMillis(), millis))));
        }

        /** Omits the value, which may be secret. */
        @Override
        public String toString() {
            return name;
        }
    }

    /** Who publishes. See the components of {@link PublishedSettings}. */
    record Author(String id, String machine, String process, Optional<String> network, boolean wasUpgraded) {}

    /**
     * Returns what a load balancer publishes for its present configuration.
     *
     * @param former what it has published before
     * @param nowMillis the time of the changes since then. Without {@code former}, the settings are as old as their file
     */
    static PublishedSettings of(
            Author author,
            LoadedConfig own,
            List<CertificateEntry> certificates,
            Optional<PublishedSettings> former,
            long nowMillis) {
        Optional<Origin> file = own.config().loadBalancer().defaults().file();
        long millis =
                former.isPresent() ? nowMillis : file.map(Origin::timeMillis).orElse(nowMillis);
        Map<String, Setting> known = former.map(PublishedSettings::byName).orElse(Map.of());
        Map<String, JsonNode> values = new LinkedHashMap<>();
        own.clusterSettings().values().forEach((name, value) -> values.put(name, ConfigJson.toJson(value)));
        values.putAll(SharedCertificates.toValues(certificates, known.values()));
        Map<String, Origin> origins = new HashMap<>();
        own.config()
                .loadBalancer()
                .staticBackends()
                .forEach(backend -> origins.putIfAbsent(
                        ClusterSettings.nameOf(ClusterSettings.STATIC_BACKENDS, backend.name()), backend.origin()));

        List<Setting> settings = new ArrayList<>();
        values.forEach((name, value) -> {
            Setting before = known.get(name);
            long changed = before != null && before.value().equals(value) ? before.changedMillis() : millis;
            if (!own.clusterSettings().isLocal(name)) {
                settings.add(new Setting(name, value, changed, Optional.ofNullable(origins.get(name))));
            }
        });
        Optional<List<String>> atUpgrade = former.flatMap(PublishedSettings::atUpgrade)
                .or(() -> author.wasUpgraded() ? Optional.of(List.copyOf(values.keySet())) : Optional.empty());
        return new PublishedSettings(
                author.id(),
                author.machine(),
                author.process(),
                author.network(),
                file,
                settings,
                Map.of(),
                atUpgrade,
                own.clusterSettings().localKeys().isEmpty());
    }

    Map<String, Setting> byName() {
        Map<String, Setting> named = new LinkedHashMap<>();
        settings.forEach(setting -> named.put(setting.name(), setting));
        return named;
    }

    /** Returns whether the file is gone or older, as after a wrong mount or a restore. That is no decision of the operator. */
    boolean hasLostFileOf(PublishedSettings former) {
        return former.file.isPresent()
                && file.filter(present -> !present.id().equals(former.file.get().id())
                                || present.timeMillis() >= former.file.get().timeMillis())
                        .isEmpty();
    }

    /** Returns whether a setting is one in which the author and another load balancer differed at their upgrade. */
    boolean withholds(String setting, PublishedSettings reader) {
        return keepsDifferences
                && atUpgrade.filter(had -> had.contains(setting)).isPresent()
                && reader.atUpgrade.filter(had -> !had.contains(setting)).isPresent();
    }

    PublishedSettings withRemovals(Map<String, Long> removals) {
        return new PublishedSettings(
                id, machine, process, network, file, settings, removals, atUpgrade, keepsDifferences);
    }

    /** Returns the same settings, confirmed by a later process of their author. */
    PublishedSettings confirmedBy(Author author) {
        return new PublishedSettings(
                id,
                author.machine(),
                author.process(),
                author.network(),
                file,
                settings,
                removedMillis,
                atUpgrade,
                keepsDifferences);
    }

    /** Returns what takes the place of this entry when the operator drops it. */
    PublishedSettings dropped() {
        return new PublishedSettings(id, machine, "", network, Optional.empty(), List.of(), Map.of(), atUpgrade, false);
    }
}
