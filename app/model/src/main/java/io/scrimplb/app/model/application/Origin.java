package io.scrimplb.app.model.application;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;
import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_EMPTY;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Where and when an application was defined.
 *
 * @param id identifies the source on its machine, and survives restarts and re-created containers: the path of a file,
 *     a Compose project and service or else a container name, or the key of a shared document or lease
 * @param timeMillis the file's last change, the container's creation, or the stamp of the document or lease, in
 *     milliseconds since 1970. Flags and environment variables have the time at which the process started
 * @param protectedBy the settings outside this source that have added access filters to the definition
 * @param consulted the settings outside this source that were present, whether or not they added anything
 * @param configMillis the time of the configuration file that holds those settings, or 0 if there is none
 * @param attribution where its access filters come from; empty if the source has set all of them itself
 * @param endings the protection that the operator has ended at this source
 * @param author the load balancer whose configuration has the definition, if this one has adopted it. Never sent or saved
 */
public record Origin(
        Kind kind,
        String id,
        long timeMillis,
        @JsonInclude(NON_EMPTY) List<OuterSetting> protectedBy,
        @JsonInclude(NON_EMPTY) List<OuterSetting> consulted,
        @JsonInclude(NON_DEFAULT) long configMillis,
        Optional<Attribution> attribution,
        @JsonInclude(NON_EMPTY) List<Ending> endings,
        @JsonIgnore Optional<String> author) {
    public static final Origin UNKNOWN = new Origin(Kind.CONFIGURATION, "", 0);

    /** The kinds of sources, in order of precedence. */
    public enum Kind {
        /** An application in the shared configuration. */
        DOCUMENT,
        /** The configuration file, a flag or an environment variable. */
        CONFIGURATION,
        FILE,
        CONTAINER,
        LEASE
    }

    /** The settings of a machine that add access filters to the definitions of other sources. */
    public enum OuterSetting {
        DOCKER_CONSTRAINT,
        DOCKER_ENTRYPOINTS,
        DOCKER_MIDDLEWARES,
        /** A document, flag or variable keeps the filters of the entry that it replaces in the configuration file. */
        CONFIGURATION_FILE
    }

    /**
     * Says which access filters of a definition its source has not written in our own terms.
     *
     * @param isTraefik whether the definition was translated from Traefik's labels
     * @param layers the layer of each such filter, by its hash
     * @param configured the hashes of the filters whose content is in the machine's configuration
     */
    public record Attribution(boolean isTraefik, Map<String, Restriction.Layer> layers, List<String> configured) {}

    public Origin {
        protectedBy = protectedBy.stream().distinct().toList();
        consulted = consulted.stream().distinct().toList();
    }

    public Origin(Kind kind, String id, long timeMillis) {
        this(kind, id, timeMillis, List.of(), List.of(), 0, Optional.empty(), List.of(), Optional.empty());
    }

    public Origin withTimeMillis(long millis) {
        return new Origin(kind, id, millis, protectedBy, consulted, configMillis, attribution, endings, author);
    }

    public Origin withAuthor(String machine) {
        return new Origin(
                kind, id, timeMillis, protectedBy, consulted, configMillis, attribution, endings, Optional.of(machine));
    }

    public Origin withConfigMillis(long millis) {
        return new Origin(kind, id, timeMillis, protectedBy, consulted, millis, attribution, endings, author);
    }

    /** Returns a copy that has the given time wherever it refers to the configuration file. */
    public Origin withConfigFile(String path, long millis) {
        return new Origin(
                kind,
                id,
                id.equals(path) ? millis : timeMillis,
                protectedBy,
                consulted,
                consulted.contains(OuterSetting.CONFIGURATION_FILE) ? millis : configMillis,
                attribution,
                endings,
                author);
    }

    /** Returns a copy that records that a setting was present, and whether it added access filters. */
    public Origin withConsulted(OuterSetting setting, boolean protects) {
        return new Origin(
                kind,
                id,
                timeMillis,
                protects
                        ? Stream.concat(protectedBy.stream(), Stream.of(setting))
                                .toList()
                        : protectedBy,
                Stream.concat(consulted.stream(), Stream.of(setting)).toList(),
                configMillis,
                attribution,
                endings,
                author);
    }

    public Origin withAttribution(Attribution filters) {
        return new Origin(
                kind, id, timeMillis, protectedBy, consulted, configMillis, Optional.of(filters), endings, author);
    }

    /** Returns a copy that records which filters a definition keeps from its entry in the configuration file. */
    public Origin withFiltersOfFile(List<String> hashes, long fileMillis) {
        Origin consulting = withConsulted(OuterSetting.CONFIGURATION_FILE, !hashes.isEmpty())
                .withConfigMillis(fileMillis);
        return hashes.isEmpty() ? consulting : consulting.withAttribution(new Attribution(false, Map.of(), hashes));
    }

    public Origin withEndings(List<Ending> given) {
        List<Ending> all = given.stream().filter(ending -> !ending.isEmpty()).toList();
        return new Origin(kind, id, timeMillis, protectedBy, consulted, configMillis, attribution, all, author);
    }

    /** Returns the time of the configuration file if that holds the filter with the given hash, or else 0. */
    public long configMillisOf(String hash) {
        return attribution
                        .filter(filters -> filters.configured().contains(hash))
                        .isPresent()
                ? configMillis
                : 0;
    }

    /** Returns the layer of the definition's filter with the given hash. */
    public Restriction.Layer layerOf(String hash) {
        return attribution.map(filters -> filters.layers().get(hash)).orElse(Restriction.Layer.DEFINITION);
    }

    /** Returns whether a container has the label that exempts it from {@code docker.constraint}. */
    public boolean hasConstraintLabel() {
        return consulted.contains(OuterSetting.DOCKER_CONSTRAINT)
                && !protectedBy.contains(OuterSetting.DOCKER_CONSTRAINT);
    }
}
