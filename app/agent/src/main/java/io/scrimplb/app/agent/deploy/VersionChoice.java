package io.scrimplb.app.agent.deploy;

import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.routing.condition.FleetUsage;
import io.scrimplb.membership.ApplicationUsage.VersionState;
import java.util.Optional;

/**
 * Names the version of a deploy. Load balancers never forget a roll-back, and a backend has no right to undo one. So a version that could
 * not serve again gets a number, which keeps it compatible. Stateless.
 */
final class VersionChoice {
    /** With a number, for an application without versions. All of them may serve side by side. */
    private static final String UNNAMED = "deploy-0.";

    /** Leaves room for a number within the 64 characters of a version. */
    private static final int MAX_ROOT_CHARS = 58;

    private VersionChoice() {}

    /**
     * @param wanted empty for none
     * @param beside the version that goes on serving if the new one is a canary; else empty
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

    private static String numbered(String wanted, int number) {
        if (wanted.isEmpty() || wanted.startsWith(UNNAMED)) {
            return UNNAMED + number;
        }
        String root = wanted.replaceFirst("\\+[0-9]{1,4}$", "");
        return root.substring(0, Math.min(root.length(), MAX_ROOT_CHARS))
                + (root.contains("+") ? "." : "+")
                + (number + 1);
    }

    /** As the load balancers know it. */
    static String text(String application, String version) {
        return ApplicationVersion.of(application, version).text();
    }
}
