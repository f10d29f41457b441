package io.scrimplb.app.routing.registry;

import io.scrimplb.membership.Claims;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Limits the number of host names for which members with join tokens can get certificates. CAs rate-limit the whole
 * account over hours and days, so a name keeps counting for a while after it is released. Otherwise, a member that kept
 * changing its names could exhaust the rate limit for everyone. Not thread-safe.
 */
final class CertificateQuota {
    /**
     * Maximum number of host names for which one tenant gets certificates. Members with identical token rights count as
     * one tenant. The value matches the Let's Encrypt limit of 50 certificates per registered domain per week.
     */
    static final int MAX_NAMES_PER_TOKEN = 50;
    /**
     * Maximum number of certificate names for all members with join tokens together. This is half of what the
     * {@code acme} module handles, which leaves room for the operator's names.
     */
    static final int MAX_LIMITED_NAMES = 1_000;
    /**
     * How long a host name still counts toward the certificate quota after its application has stopped using it. This
     * matches the period over which Let's Encrypt limits new orders.
     */
    static final Duration COUNTED = Duration.ofHours(3);

    private static final Uptime IN_USE = new Uptime(Duration.ofSeconds(Long.MAX_VALUE));

    /**
     * The time at which each host name stopped being used, or {@link #IN_USE} if it is still used. The names are
     * grouped by the rights of the join token that requested them.
     */
    private final Map<Claims, Map<String, Uptime>> names = new HashMap<>();

    private int all;
    private boolean refused;

    /**
     * Returns a copy of this quota for the next routing plan. The copy treats every host name as unused until {@code
     * grant} is called for it again. Names that have been unused for {@code COUNTED} are dropped, which frees their
     * quota.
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

    /**
     * Counts {@code host} toward the quota of the tenant with {@code rights}, and returns whether a certificate may be
     * ordered for it. Call this first for the hosts that are already counted (see {@link #has}), and then for new ones.
     */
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

    /** Returns whether a name was granted earlier and still counts toward the quota. */
    boolean has(Claims rights, String host) {
        return names.getOrDefault(rights, Map.of()).containsKey(host);
    }

    /**
     * Returns when quota will next be freed, so that rejected host names can be retried. Returns empty if nothing was
     * rejected, or if every name in the quota is still in use.
     */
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
