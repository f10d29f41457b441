package io.scrimplb.app.hosting.deploy;

import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.routing.condition.FleetUsage;
import io.scrimplb.membership.ApplicationUsage.VersionState;
import java.util.Optional;

/**
 * Chooses the version name for a deploy. Stateless.
 *
 * <p>Load balancers block rolled-back versions by name, so redeploying {@code 1.5.0} uses a name like {@code 1.5.0+2}.
 * The suffix does not affect compatibility.
 */
final class VersionChoice {
    /**
     * Prefix of the version names generated when the user gives none, as in {@code deploy-0.1}. Load balancers treat
     * these versions as compatible with each other.
     */
    private static final String UNNAMED = "deploy-0.";

    /** Leaves room for a numeric suffix within the 64-character limit for versions. */
    private static final int MAX_ROOT_CHARS = 52;

    private VersionChoice() {}

    /**
     * Chooses the version name for a deploy. The requested name may be unavailable, for example because it was rolled
     * back earlier. A number is then appended, as in {@code 1.5.0+2}.
     *
     * @param wanted the requested name; may be empty
     * @param beside the current version if this is a canary deploy, otherwise empty
     */
    static String choose(String application, String wanted, Optional<String> beside, FleetUsage usage) {
        String version = wanted;
        for (int number = 1; !canServe(application, version, beside, usage); number++) {
            version = numbered(wanted, number);
        }
        return version;
    }

    private static boolean canServe(String application, String version, Optional<String> beside, FleetUsage usage) {
        String text = text(application, version);
        if (usage.remembers(text, VersionState.ROLLED_BACK)) {
            return false;
        }
        return beside.isEmpty()
                || !(text.isEmpty()
                        || text.equals(text(application, beside.get()))
                        || usage.remembers(text, VersionState.REPLACED)
                        || usage.remembers(text, VersionState.RECENT));
    }

    static String numbered(String wanted, long number) {
        if (wanted.isEmpty() || wanted.startsWith(UNNAMED)) {
            return UNNAMED + number;
        }
        String root = wanted.replaceFirst("\\+[0-9]{1,4}$", "");
        return root.substring(0, Math.min(root.length(), MAX_ROOT_CHARS))
                + (root.contains("+") ? "." : "+")
                + (number + 1);
    }

    /** Returns the version string in the form that the load balancers use. */
    static String text(String application, String version) {
        return ApplicationVersion.of(application, version).text();
    }
}
