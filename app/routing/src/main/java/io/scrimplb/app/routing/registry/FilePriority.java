package io.scrimplb.app.routing.registry;

import io.scrimplb.membership.Claims;
import java.util.Collection;
import java.util.Map;

/** The application files of one source and the containers that give way to them. Both maps give the owner of each application name. */
record FilePriority(Map<String, Claims> files, Map<String, Claims> containers) {
    boolean isFile(Claimant claimant) {
        return isAmong(files, claimant);
    }

    boolean isContainer(Claimant claimant) {
        return isAmong(containers, claimant);
    }

    /**
     * Returns whether a port or host must switch to the protocol that {@code waiting} needs. It must if {@code waiting}
     * is defined in a file and conflicts only with containers of the same owner, because files take priority over
     * containers.
     *
     * @param served the claimants that need the current protocol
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
