package io.scrimplb.app.routing.planner;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;
import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_EMPTY;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.scrimplb.app.model.application.Restriction;
import io.scrimplb.app.model.application.Restriction.Layer;
import io.scrimplb.app.model.application.Route;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * A {@link Guard} as it is saved and sent. Around the guard itself are the fields of state format 3, because a cluster is
 * upgraded one machine at a time, and a load balancer that skipped the guard could open its route.
 *
 * @param guard empty if an earlier release has written the record
 */
public record StoredGuard(
        Route route,
        String application,
        @JsonProperty(required = true) List<FormerProtection> protections,
        boolean sharesServer,
        boolean removed,
        long stampMillis,
        @JsonInclude(NON_DEFAULT) long replacedMillis,
        Optional<Guard> guard) {

    private static final Pattern DENY_LISTS = Pattern.compile("(a deny list \\([^)]*\\)( and )?)+");

    /**
     * All access filters of a definition or an override.
     *
     * @param source empty if the record only repeats one of ours
     * @param filters the hash of each filter, if they are known
     */
    public record FormerProtection(
            Layer layer,
            String hash,
            @JsonInclude(NON_DEFAULT) String summary,
            String source,
            long timeMillis,
            @JsonInclude(NON_EMPTY) List<String> filters) {}

    public static StoredGuard of(Guard guard) {
        List<FormerProtection> former = guard.inForce().stream()
                .map(entry -> new FormerProtection(
                        entry.layer() == Layer.OVERRIDE ? Layer.OVERRIDE : Layer.DEFINITION,
                        entry.layerHash(),
                        "",
                        "",
                        entry.timeMillis(),
                        List.of()))
                .distinct()
                .toList();
        long millis = guard.latestMillis();
        return new StoredGuard(
                guard.route(),
                guard.application(),
                former,
                guard.sharesServer(),
                false,
                millis,
                millis,
                Optional.of(guard));
    }

    public Guard toGuard() {
        return guard.orElseGet(this::converted);
    }

    /** An earlier release also ends a guard after an omission, so only its reopenings count. */
    private Guard converted() {
        List<Protection> entries = new ArrayList<>();
        for (FormerProtection former : protections) {
            for (String hash : former.filters().isEmpty() ? List.of(former.hash()) : former.filters()) {
                if (!former.source().isEmpty()) {
                    long time = former.timeMillis();
                    Restriction restriction = Restriction.unknown(former.layer(), hash, former.summary());
                    entries.add(new Protection(
                            restriction, application, time, time, 0, former.hash(), false, false, false));
                }
            }
        }
        return new Guard(
                route,
                entries,
                removed && protections.isEmpty() ? stampMillis : 0,
                sharesServer,
                List.of(),
                Optional.of(new Guard.Mark(application, stampMillis)).filter(mark -> removed),
                Optional.empty());
    }

    static boolean isOnlyDenyLists(String summary) {
        return DENY_LISTS.matcher(summary).matches();
    }
}
