package io.scrimplb.app.platform.config;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.model.application.AllowedDirs;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.model.schema.ConfigJson;
import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.app.model.schema.ConfigNode.Mapping;
import io.scrimplb.app.model.schema.ConfigNode.Sequence;
import io.scrimplb.app.model.schema.EffectiveValue;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.model.schema.SchemaReader;
import io.scrimplb.app.model.schema.ValueType;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.app.platform.config.application.ApplicationSchema;
import io.scrimplb.app.platform.config.file.PemTypes;
import io.scrimplb.app.platform.config.settings.SettingsSchema;
import io.scrimplb.membership.Role;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Lays the {@linkplain ClusterSettings settings} of other load balancers below this one's own. They are read with the
 * schema and the checks of the file, and those that fail are left out. Reads no file. Immutable.
 */
public final class AdoptedSettings {
    /**
     * One setting of another load balancer.
     *
     * @param origin where and when a static backend was defined, so that all load balancers record the same guards
     */
    public record Offer(String name, String machine, JsonNode value, Optional<Origin> origin) {
        /** Omits the value, which may be secret. */
        @Override
        public String toString() {
            return name + " of " + machine;
        }
    }

    private record Reading(Values root, List<EffectiveValue> values, List<Problem> problems) {}

    private final ConfigSchema schema;
    private final ClusterSettings own;
    private final List<Offer> adopted = new ArrayList<>();
    private final Map<Offer, Problem> invalid = new LinkedHashMap<>();
    private final Reading merged;

    /** @param offers settings with distinct names, none of which {@code own} has */
    public AdoptedSettings(ConfigSchema schema, ClusterSettings own, List<Offer> offers) {
        this.schema = schema;
        this.own = own;
        // A setting may refer to an earlier one, as the console does to a login.
        List<String> order = schema.clusterKeys().stream().map(Key::name).toList();
        adoptValid(offers.stream()
                .sorted(Comparator.comparingInt(offer -> order.indexOf(ClusterSettings.keyOf(offer.name()))))
                .toList());
        this.merged = read(adopted);
    }

    /** Halves the list, so that one invalid setting among a thousand takes only a few readings. */
    private void adoptValid(List<Offer> offers) {
        List<Problem> problems =
                read(Stream.concat(adopted.stream(), offers.stream()).toList()).problems();
        if (problems.isEmpty()) {
            adopted.addAll(offers);
        } else if (offers.size() == 1) {
            invalid.put(offers.get(0), problems.get(0));
        } else if (!offers.isEmpty()) {
            adoptValid(offers.subList(0, offers.size() / 2));
            adoptValid(offers.subList(offers.size() / 2, offers.size()));
        }
    }

    private Reading read(List<Offer> offers) {
        Map<String, ConfigNode> settings = new LinkedHashMap<>(own.values());
        offers.forEach(offer -> settings.put(
                offer.name(), ConfigJson.toNode(offer.value(), new ValueOrigin.Announced(offer.machine()))));
        Map<String, ConfigNode> keys = new LinkedHashMap<>();
        own.context().entries().forEach((key, entry) -> keys.put(key, entry.value()));
        settings.forEach((name, value) -> keys.merge(ClusterSettings.keyOf(name), value, AdoptedSettings::joined));

        var problems = new ProblemList();
        var reader = new SchemaReader(
                problems,
                (key, siblings) -> key.type() == PemTypes.AUTHORITIES ? PemTypes.INLINE_AUTHORITIES : key.type());
        var type = new ValueType.ObjectType(true, schema.keys(Role.LOAD_BALANCER));
        Values root =
                reader.read(type, Mapping.of(ValueOrigin.DEFAULT, keys), "").orElseThrow();
        if (problems.isEmpty()) {
            new ConfigChecks(problems).checkLoadBalancer(root, schema);
        }
        return new Reading(root, reader.effective(), problems.list());
    }

    private static ConfigNode joined(ConfigNode first, ConfigNode second) {
        return new Sequence(
                first.origin(),
                Stream.of(first, second)
                        .flatMap(node -> node instanceof Sequence list ? list.elements().stream() : Stream.of(node))
                        .toList());
    }

    /** Returns the settings that were left out, each with its first error. */
    public Map<Offer, Problem> invalid() {
        return Collections.unmodifiableMap(invalid);
    }

    private Set<String> adoptedKeys() {
        return adopted.stream()
                .map(offer -> ClusterSettings.keyOf(offer.name()))
                .collect(Collectors.toSet());
    }

    /** Returns the load balancer's own effective values together with the adopted ones. */
    public List<EffectiveValue> addTo(List<EffectiveValue> ownValues) {
        Set<String> keys = adoptedKeys();
        List<EffectiveValue> all = new ArrayList<>();
        for (Key<?> key : schema.root().keys()) {
            (keys.contains(key.name()) ? merged.values() : ownValues)
                    .stream()
                            .filter(value -> EffectiveValue.isWithin(value.path(), key.name()))
                            .forEach(all::add);
        }
        return all;
    }

    /** Returns the load balancer's own configuration together with the adopted settings. */
    public LoadBalancerConfig addTo(LoadBalancerConfig config) {
        Values root = merged.root();
        List<Record> sections = sections(config.sections());
        return new LoadBalancerConfig(
                config.pushPeriod(),
                config.pushJitter(),
                config.tls()
                        .withOrdering(TlsSchema.ordering(sections))
                        .withPlainPorts(root.need(TlsSchema.PLAIN_PORTS)),
                config.listenAddresses(),
                root.need(LoadBalancerSchema.ALLOWED_LISTEN_PORTS),
                root.need(LoadBalancerSchema.ALLOWED_DOMAINS),
                config.defaults().withAdopted(SettingsSchema.toLayer(root)),
                config.transport(),
                config.trustedProxies(),
                config.identityProxies(),
                Stream.concat(config.staticBackends().stream(), staticBackends())
                        .toList(),
                config.limits(),
                config.timeouts(),
                sections);
    }

    private List<Record> sections(List<Record> ownSections) {
        Set<String> keys = adoptedKeys();
        List<Record> all = new ArrayList<>(ownSections);
        for (ConfigSection.Place place : ConfigSection.Place.values()) {
            schema.presentSections(place, merged.root()).forEach((section, values) -> {
                if (keys.contains(section.key().name())) {
                    Record record = section.toConfig(values, merged.root());
                    all.removeIf(record.getClass()::isInstance);
                    all.add(record);
                }
            });
        }
        return all;
    }

    private Stream<Application> staticBackends() {
        Map<String, Origin> origins = new HashMap<>();
        adopted.forEach(offer ->
                origins.put(offer.name(), offer.origin().orElse(Origin.UNKNOWN).withAuthor(offer.machine())));
        return merged.root().need(LoadBalancerSchema.STATIC_BACKENDS).stream().flatMap(backend -> {
            String name = ApplicationVersion.nameIn(backend.need(ApplicationSchema.NAME));
            return Stream.ofNullable(origins.get(ClusterSettings.nameOf(ClusterSettings.STATIC_BACKENDS, name)))
                    .flatMap(origin -> LoadBalancerSchema.staticBackend(backend, AllowedDirs.ANY, origin).stream());
        });
    }
}
