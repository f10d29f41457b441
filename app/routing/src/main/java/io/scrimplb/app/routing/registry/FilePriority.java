package io.scrimplb.app.routing.registry;

import io.scrimplb.membership.Claims;
import java.util.Collection;
import java.util.Map;
import java.util.Set;

/**
 * Says which of a backend's applications are defined in files and which by container labels. If both kinds request the
 * same route, the file wins. Both maps associate an application's name with its owner's rights.
 *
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
     * Returns whether an application may change the protocol of a port or host that is in use. Only an application
     * defined in a file may do so. It can displace only containers that have the same owner.
     *
     * @param waiting the application that needs the new protocol
     * @param served the applications that need the current protocol. Lower-ranked applications are ignored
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
