package io.scrimplb.app.routing.registry;

import io.scrimplb.membership.Claims;
import java.util.Collection;
import java.util.Map;

/**
 * One backend's applications, divided into those defined in files and those defined by container labels. If both kinds
 * request the same route, the file wins. Each map leads from an application's name to the rights of its owner.
 */
record FilePriority(Map<String, Claims> files, Map<String, Claims> containers) {
    boolean isFile(Claimant claimant) {
        return isAmong(files, claimant);
    }

    boolean isContainer(Claimant claimant) {
        return isAmong(containers, claimant);
    }

    /**
     * Returns whether the application {@code waiting} may take over a port or host that is now used with another
     * protocol. Files take priority over containers, so it may if it is defined in a file and only containers of the
     * same owner are in its way.
     *
     * @param served the applications that need the current protocol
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
