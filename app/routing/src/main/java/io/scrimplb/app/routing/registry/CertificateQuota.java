package io.scrimplb.app.routing.registry;

import io.scrimplb.membership.Claims;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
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

    private static final Uptime IN_USE = new Uptime(Duration.ofSeconds(Long.MAX_VALUE));

    /** When each name was given up, by the rights of the tokens; {@link #IN_USE} while it is in use. */
    private final Map<Claims, Map<String, Uptime>> names = new HashMap<>();

    private int all;
    private boolean refused;

    /**
     * Returns the quota for the next plan, without the names that were given up long enough ago. Names that the next plan
     * does not ask for count as given up.
     */
    CertificateQuota next(Uptime now) {
        CertificateQuota next = new CertificateQuota();
        names.forEach((rights, before) -> {
            Map<String, Uptime> own = new HashMap<>(before);
            own.replaceAll((host, givenUp) -> givenUp.equals(IN_USE) ? now : givenUp);
            own.values().removeIf(givenUp -> !now.isBefore(givenUp.plus(COUNTED)));
            if (!own.isEmpty()) {
                next.names.put(rights, own);
                next.all += own.size();
            }
        });
        return next;
    }

    /** Whether a certificate may be ordered for a name. Ask for names with {@link #has} first. */
    boolean grant(Claims rights, String host) {
        Map<String, Uptime> own = names.computeIfAbsent(rights, token -> new HashMap<>());
        if (!own.containsKey(host)) {
            if (own.size() >= MAX_NAMES_PER_TOKEN || all >= MAX_LIMITED_NAMES) {
                refused = true;
                return false;
            }
            all++;
        }
        own.put(host, IN_USE);
        return true;
    }

    /** Whether a name was granted before and still counts. */
    boolean has(Claims rights, String host) {
        return names.getOrDefault(rights, Map.of()).containsKey(host);
    }

    /** When a refused name may be granted; empty if none was refused or none is given up. */
    Optional<Uptime> deadline() {
        return !refused
                ? Optional.empty()
                : names.values().stream()
                        .flatMap(own -> own.values().stream())
                        .filter(givenUp -> !givenUp.equals(IN_USE))
                        .min(Comparator.naturalOrder())
                        .map(givenUp -> givenUp.plus(COUNTED));
    }
}
