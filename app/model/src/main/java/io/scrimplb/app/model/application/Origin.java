package io.scrimplb.app.model.application;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;
import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_EMPTY;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.List;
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
 */
public record Origin(
        Kind kind,
        String id,
        long timeMillis,
        @JsonInclude(NON_EMPTY) List<OuterSetting> protectedBy,
        @JsonInclude(NON_EMPTY) List<OuterSetting> consulted,
        @JsonInclude(NON_DEFAULT) long configMillis) {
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

    public Origin {
        protectedBy = protectedBy.stream().distinct().toList();
        consulted = consulted.stream().distinct().toList();
    }

    public Origin(Kind kind, String id, long timeMillis) {
        this(kind, id, timeMillis, List.of(), List.of(), 0);
    }

    public Origin withConfigMillis(long millis) {
        return new Origin(kind, id, timeMillis, protectedBy, consulted, millis);
    }

    /** Returns a copy that has the given time wherever it refers to the configuration file. */
    public Origin withConfigFile(String path, long millis) {
        return new Origin(
                kind,
                id,
                id.equals(path) ? millis : timeMillis,
                protectedBy,
                consulted,
                consulted.contains(OuterSetting.CONFIGURATION_FILE) ? millis : configMillis);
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
                configMillis);
    }
}
