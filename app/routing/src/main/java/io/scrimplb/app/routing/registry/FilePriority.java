package io.scrimplb.app.routing.registry;

import io.scrimplb.membership.Claims;
import java.util.Collection;
import java.util.Map;
import java.util.Set;

/**
 * Gives applications defined in files priority over those defined by container labels, when both request the same
 * route.
 *
 * @param files the applications defined in files, as a map from name to the owner's rights
 * @param containers the same for applications defined by labels
 * @param hosts the hosts that the containers request
 */
record FilePriority(Map<String, Claims> files, Map<String, Claims> containers, Set<String> hosts) {
    boolean isFile(Claimant claimant) {
        return isAmong(files, claimant);
    }

    boolean isContainer(Claimant claimant) {
        return isAmong(containers, claimant);
    }

    /**
     * Returns whether {@code waiting} may take over a port or host that other applications serve with a different
     * protocol. For this, it must be defined in a file. In addition, each of the others must either rank lower, or be a
     * container with the same rank and owner.
     *
     * @param waiting the application that needs the new protocol
     * @param served the applications that use the current protocol
     */
    boolean displaces(Claimant waiting, Collection<Claimant> served) {
        return isFile(waiting)
                && served.stream()
                        .filter(other -> other.rank().compareTo(waiting.rank()) <= 0)
                        .allMatch(other -> other.rank() == waiting.rank()
                                && isContainer(other)
                                && other.rights().equals(waiting.rights()));
    }

    private static boolean isAmong(Map<String, Claims> owners, Claimant claimant) {
        return !claimant.rank().remembered() && claimant.rights().equals(owners.get(claimant.application()));
    }
}
