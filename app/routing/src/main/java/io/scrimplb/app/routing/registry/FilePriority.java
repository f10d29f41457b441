package io.scrimplb.app.routing.registry;

import io.scrimplb.membership.Claims;
import java.util.Collection;
import java.util.Map;
import java.util.Set;

/**
 * Gives configuration files priority over container labels when both define the same route.
 *
 * @param files maps the name of each application defined in a file to its owner's permissions
 * @param containers the same for applications defined by container labels
 * @param hosts the host names that the containers want to serve
 */
record FilePriority(Map<String, Claims> files, Map<String, Claims> containers, Set<String> hosts) {
    boolean isFile(Claimant claimant) {
        return isAmong(files, claimant);
    }

    boolean isContainer(Claimant claimant) {
        return isAmong(containers, claimant);
    }

    /**
     * Settles a conflict between applications that want the same port or host for different protocols. An application
     * defined in a file beats its owner's containers at equal priority, and any application of lower priority.
     *
     * @param waiting the application that wants the port or host
     * @param served the applications that use the port or host now
     * @return whether {@code waiting} takes over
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
