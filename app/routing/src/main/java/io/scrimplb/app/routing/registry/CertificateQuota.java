package io.scrimplb.app.routing.registry;

import io.scrimplb.membership.Claims;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.Optional;

/**
 * Limits for how many names of members with join tokens certificates are ordered. Authorities count orders over hours
 * and days, for the whole account. So a name still counts for a while after it was given up: otherwise a member that
 * keeps changing its names would use up everybody's orders. Not thread-safe.
 */
final class CertificateQuota {
    /**
     * Names of members whose tokens allow the same. Let's Encrypt issues 50 certificates a week for a registered
     * domain.
     */
    static final int MAX_NAMES_PER_TOKEN = 50;
    /**
     * Maximum number of certificate names for all members with join tokens together. This is half of what the
     * {@code acme} module handles, which leaves room for the operator's names.
     */
    static final int MAX_LIMITED_NAMES = 1_000;
    /** How long a name counts after it was given up: the time over which Let's Encrypt counts orders. */
    static final Duration COUNTED = Duration.ofHours(3);

    /** When each name was given up, by the rights of the tokens; {@link Instant#MAX} while it is in use. */
    private final Map<Claims, Map<String, Instant>> names = new HashMap<>();

    private int all;
    private boolean refused;

    /**
     * Starts a new pass over all names, and drops those that were given up long enough ago. Names that are not granted
     * again in this pass count as given up.
     */
    void restart(Instant now) {
        refused = false;
        Instant limit = now.minus(COUNTED);
        for (Iterator<Map<String, Instant>> each = names.values().iterator(); each.hasNext(); ) {
            Map<String, Instant> own = each.next();
            int before = own.size();
            own.replaceAll((host, givenUp) -> givenUp.equals(Instant.MAX) ? now : givenUp);
            own.values().removeIf(givenUp -> !givenUp.isAfter(limit));
            all -= before - own.size();
            if (own.isEmpty()) {
                each.remove();
            }
        }
    }

    /** Whether a certificate may be ordered for a name. Ask for names with {@link #has} first. */
    boolean grant(Claims rights, String host) {
        Map<String, Instant> own = names.computeIfAbsent(rights, token -> new HashMap<>());
        if (!own.containsKey(host)) {
            if (own.size() >= MAX_NAMES_PER_TOKEN || all >= MAX_LIMITED_NAMES) {
                refused = true;
                return false;
            }
            all++;
        }
        own.put(host, Instant.MAX);
        return true;
    }

    /** Whether a name was granted before and still counts. */
    boolean has(Claims rights, String host) {
        return names.getOrDefault(rights, Map.of()).containsKey(host);
    }

    /** As {@link Registry#clockSet}. */
    void clockSet(Duration step) {
        names.values()
                .forEach(own ->
                        own.replaceAll((host, givenUp) -> givenUp.equals(Instant.MAX) ? givenUp : givenUp.plus(step)));
    }

    /** When a refused name may be granted; empty if none was refused or none is given up. */
    Optional<Instant> deadline() {
        return !refused
                ? Optional.empty()
                : names.values().stream()
                        .flatMap(own -> own.values().stream())
                        .filter(givenUp -> !givenUp.equals(Instant.MAX))
                        .min(Comparator.naturalOrder())
                        .map(givenUp -> givenUp.plus(COUNTED));
    }
}
