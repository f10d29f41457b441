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
     * Maximum number of host names for which one tenant gets certificates. A tenant consists of all cluster members
     * whose join tokens grant the same rights. The value matches the Let's Encrypt limit of 50 certificates per
     * registered domain per week.
     */
    static final int MAX_NAMES_PER_TOKEN = 50;
    /**
     * Maximum number of host names for which all tenants together get certificates. This is half of what the {@code
     * acme} module can manage; the other half is left for the operator's own host names.
     */
    static final int MAX_LIMITED_NAMES = 1_000;
    /**
     * How long a host name still counts toward the certificate quota after its application has stopped using it. This
     * matches the period over which Let's Encrypt limits new orders.
     */
    static final Duration COUNTED = Duration.ofHours(3);

    private static final Uptime IN_USE = new Uptime(Duration.ofSeconds(Long.MAX_VALUE));

    /**
     * The host names in each tenant's quota, keyed by the tenant's rights. Each name maps to the time of its release,
     * or to {@link #IN_USE}.
     */
    private final Map<Claims, Map<String, Uptime>> names = new HashMap<>();

    private int all;
    private boolean refused;

    /**
     * Returns a copy of this quota for the next routing plan, with all host names marked as unused. The caller must
     * call {@code grant} for each name that is still in use. An unused name expires after the {@code COUNTED} period.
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
     * Counts a host name against a tenant's certificate quota, if there is room. A {@linkplain #has previously granted}
     * name always succeeds. Callers must pass all such names before any new ones.
     *
     * @param rights identifies the tenant
     * @return whether a certificate may be ordered for the host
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
