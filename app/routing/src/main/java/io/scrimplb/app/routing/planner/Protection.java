package io.scrimplb.app.routing.planner;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.scrimplb.app.model.application.Coverage;
import io.scrimplb.app.model.application.Restriction;
import io.scrimplb.app.model.application.Restriction.Layer;
import java.util.Comparator;

/**
 * One entry of a {@link Guard}: a restriction with which a route was served. All times are those of definitions, in
 * milliseconds since 1970, so that load balancers record the same entry whenever they see it.
 *
 * @param application the name under which the route was served
 * @param sinceMillis the time of the first definition that had the filter
 * @param timeMillis the time of the last definition that had it, or else of the definition that has ended it
 * @param configMillis the time of the configuration file, if that holds the filter's content; or else 0
 * @param layerHash the hash of all access filters of that definition, which is what state format 3 compares
 * @param limited whether only machines with a limited invitation have set it
 * @param despitePublic whether a definition of the route said {@code public: true} when it was recorded
 * @param ended whether the route no longer needs the filter. The entry stays, so that no outdated copy brings it back
 */
public record Protection(
        Restriction restriction,
        String application,
        long sinceMillis,
        long timeMillis,
        @JsonInclude(NON_DEFAULT) long configMillis,
        @JsonInclude(NON_DEFAULT) String layerHash,
        @JsonInclude(NON_DEFAULT) boolean limited,
        @JsonInclude(NON_DEFAULT) boolean despitePublic,
        @JsonInclude(NON_DEFAULT) boolean ended) {

    /** Orders all states of one entry, so that load balancers agree on the last in whichever order they hear of them. */
    private static final Comparator<Protection> OLDEST_FIRST = Comparator.comparingLong(Protection::timeMillis)
            .thenComparing(Protection::ended)
            .thenComparing(entry -> entry.kind() != Restriction.Kind.UNKNOWN)
            .thenComparing(Protection::despitePublic)
            .thenComparing(Protection::application)
            .thenComparing(Protection::layerHash)
            .thenComparing(entry -> entry.restriction().toString())
            .thenComparingLong(entry -> -entry.sinceMillis())
            .thenComparingLong(Protection::configMillis)
            .thenComparing(entry -> !entry.limited());

    /** Returns the entry for a restriction that only its time describes further. */
    public static Protection of(Restriction restriction, String application, long timeMillis) {
        return new Protection(restriction, application, timeMillis, timeMillis, 0, "", false, false, false);
    }

    /** Identifies the entry within its guard. */
    String key() {
        return layer() + " " + hash();
    }

    Layer layer() {
        return restriction.layer();
    }

    Restriction.Kind kind() {
        return restriction.kind();
    }

    String hash() {
        return restriction.hash();
    }

    Coverage coverage() {
        return restriction.coverage();
    }

    /** Returns the later of two states of one entry. */
    Protection later(Protection other) {
        return equals(other) || OLDEST_FIRST.compare(this, other) >= 0 ? this : other;
    }

    /** Returns the later of two states, with what the earlier one knows of the filter's past. It is never before either. */
    Protection combine(Protection other) {
        Protection later = later(other);
        if (ended != other.ended) {
            return later;
        }
        boolean areKnown = kind() != Restriction.Kind.UNKNOWN && other.kind() != Restriction.Kind.UNKNOWN;
        return new Protection(
                later.restriction,
                later.application,
                Math.min(sinceMillis, other.sinceMillis),
                later.timeMillis,
                Math.max(configMillis, other.configMillis),
                later.layerHash,
                areKnown ? limited && other.limited : later.limited,
                later.despitePublic,
                ended);
    }

    Protection endedAt(long millis) {
        var brief = new Restriction(layer(), kind(), hash(), Coverage.ALL, "");
        return new Protection(brief, application, 0, Math.max(timeMillis, millis), 0, "", false, false, true);
    }

    /** Returns a copy as if its definition had been saved again at the given time. */
    Protection savedAt(long millis) {
        return new Protection(
                restriction, application, millis, millis, configMillis, layerHash, limited, despitePublic, ended);
    }

    /** Returns a copy that overrules this entry's ending. */
    Protection renewed() {
        return new Protection(
                restriction,
                application,
                sinceMillis,
                timeMillis + 1,
                configMillis,
                layerHash,
                limited,
                despitePublic,
                false);
    }

    Protection withDespitePublic(boolean stood) {
        return new Protection(
                restriction, application, sinceMillis, timeMillis, configMillis, layerHash, limited, stood, ended);
    }

    Protection withCoverage(Coverage part) {
        return withRestriction(restriction.withCoverage(part));
    }

    Protection withRestriction(Restriction other) {
        return new Protection(
                other, application, sinceMillis, timeMillis, configMillis, layerHash, limited, despitePublic, ended);
    }
}
