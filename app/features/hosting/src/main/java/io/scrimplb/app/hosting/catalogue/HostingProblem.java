package io.scrimplb.app.hosting.catalogue;

import static io.scrimplb.app.model.problem.ProblemCode.error;
import static io.scrimplb.app.model.problem.ProblemCode.warning;

import io.scrimplb.app.model.problem.Installation;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.ProblemCode;
import io.scrimplb.app.model.problem.Subject;

/** Problem codes for this machine's applications and containers. */
public enum HostingProblem implements ProblemCode {
    APPLICATION_FILE_INVALID(error(
            Subject.APPLICATION_FILE,
            "An application file on {machine} is broken",
            "{errors}.",
            "Correct this, and check the result with 'scrimp status'.")),
    APPLICATION_FILE_WARNING(
            warning(Subject.APPLICATION_FILE, "An application file on {machine} needs attention", "{warning}.", "")),
    APPLICATION_FILE_MISSING(error(
            Subject.APPLICATION_FILE,
            "An application file on {machine} is broken",
            "No valid file defines {application} any more. The application keeps its previous definition until the errors"
                    + " are fixed.",
            "Correct the files that have errors.")),
    ADDED_APPLICATIONS_UNREADABLE(error(
            "scrimp add",
            "An application on {machine} is not served",
            "The applications that were created with 'scrimp add' cannot be read: {error}.",
            "Check that no other process uses the state directory, and that its permissions are right.")),
    APPLICATION_FILE_LEFT_BEHIND(error(
            Subject.APPLICATION_FILE,
            "An application on {machine} is not served",
            "{file} cannot be moved to {directory}: {error}.",
            "Move or delete the file, and restart Scrimp LB.")),
    APPLICATION_PORT_RESERVED(error(
            "definitions",
            "An application on {machine} is not served",
            "{application} is skipped, because its port is {port}, which Scrimp"
                    + " already uses internally to serve a directory or socket.",
            "Correct its port.")),
    APPLICATION_HOST_UNKNOWN(error(
            "definitions",
            "An application on {machine} is not served",
            "The host {host} of {application} cannot be resolved.",
            "Correct its address, or fix the DNS server.")),
    APPLICATION_HOST_OUTSIDE_NETWORK(error(
            "definitions",
            "An application on {machine} is not served",
            "The host {host} of {application} cannot be resolved in the container of Scrimp LB.",
            "If it is a container, start it in a network of Scrimp LB. For host.docker.internal, add"
                    + " 'extra_hosts: [host.docker.internal:host-gateway]' to the service of Scrimp LB.")),
    APPLICATION_HOST_STALE(error(
            "definitions",
            "An application on {machine} may have an outdated address",
            "The host {host} of {application} cannot be resolved, so the host's last known address is used.",
            "Correct its address, or fix the DNS server.")),
    APPLICATION_ADDRESS_RESERVED(error(
            "definitions",
            "An application on {machine} is not served",
            "The address of {application} cannot be used. {reason}",
            "Correct its address.")),
    ENGINE_NOT_FOUND(error(
            "docker",
            "{machine} cannot find its container engine",
            "Containers cannot be listed: {error}.",
            "Start the engine (for Podman: systemctl enable --now podman.socket). If the"
                    + " socket is elsewhere,"
                    + " correct DOCKER_HOST or docker.socket.")),
    ENGINE_NOT_MOUNTED(error(
            "docker",
            "{machine} cannot use its container engine",
            "Containers cannot be listed: {error}.",
            "Give the container of Scrimp LB the volume /var/run/docker.sock:/var/run/docker.sock, and 'user: root'.")),
    ENGINE_UNREACHABLE(error(
            "docker",
            "{machine} cannot reach its container engine",
            "The engine at {socket} does not respond ({error}). Until it does, Scrimp LB keeps"
                    + " using its last list of containers and does not notice when one starts or stops.",
            "Start the engine, or correct DOCKER_HOST or docker.socket in the configuration.")),
    ENGINE_ACCESS_DENIED(error(
            "docker",
            "{machine} cannot reach its container engine",
            "The engine at {socket} refuses access ({error}). Until access is granted, Scrimp LB"
                    + " keeps using its last list of containers and does not notice when one starts or stops.",
            "Add the user {user} to the group of that socket, and restart Scrimp LB.")),
    CONTAINER_NOT_INSPECTED(error(
            "docker",
            "A container on {machine} cannot be inspected",
            "The engine returned no details for the container {container} ({error}), so the container's last known"
                    + " state is used.",
            "Check the log of the container engine.")),
    CONTAINER_STOPPED(error(
                    "docker",
                    "A container on {machine} is not running",
                    "The container {container} (application {application}) is not running on {machine}.",
                    "Start the container. If it exited unexpectedly, check its log.")
            .withCondition(Problem.DOWN)),
    CONTAINER_PAUSED(error(
                    "docker",
                    "A container on {machine} is not running",
                    "The container {container} (application {application}) is paused on {machine}.",
                    "Run 'docker unpause {container}' there, or the same command of Podman.")
            .withCondition(Problem.DOWN)),
    CONTAINER_MISSING(error(
                    "docker",
                    "A container on {machine} does not exist",
                    "The container {container} (application {application}) does not exist on {machine}.",
                    "Create the container, or correct its name in the application.")
            .withCondition(Problem.DOWN)),
    CONTAINER_LEAVING(warning(
                    "docker",
                    "A container on {machine} is going away",
                    "The container {container} (application {application}) is stopping or has been removed.",
                    "Do nothing. Requests wait up to 30 seconds for a new container.")
            .withCondition(Problem.LEAVING)),
    CONTAINERS_NOT_WATCHED(error(
            "docker",
            "A container on {machine} is not served",
            "The container {container} (application {application}) cannot be found, because Docker support is off.",
            "On a load balancer, " + Installation.CURRENT.flagAdvice("--docker")
                    + ". On a backend, start 'scrimp backend' again with --docker.")),
    CONTAINER_UNHEALTHY(warning(
            "docker",
            "A container on {machine} is not healthy",
            "The container {container} (application {application}) fails its health check. It gets requests only"
                    + " while no healthy instance answers.",
            "Check the container's log.")),
    CONTAINER_STILL_STARTING(warning(
            "docker",
            "A container on {machine} is not healthy",
            "The container {container} (application {application}) has not passed its health check yet. It gets requests only"
                    + " while no healthy instance answers.",
            "Check the container's log.")),
    CONTAINER_NETWORK_LOST(error(
            "docker",
            "A container on {machine} is not served",
            "The container {container} (application {application}) has lost the network of {owner}, which has stopped or restarted.",
            "Make sure that {owner} runs and has a network. Then run 'docker restart {container}'.")),
    CONTAINER_NETWORK_DELETED(error(
            "docker",
            "A container on {machine} is not served",
            "The container {container} (application {application}) uses the network of a container that was deleted.",
            "Re-create {container}, for example with 'docker compose up -d --force-recreate'.")),
    CONTAINER_UNREACHABLE(error(
            "docker",
            "A container on {machine} is not served",
            "Scrimp LB has no network route to the container {container} (application {application}).",
            "Publish its port (-p 127.0.0.1::{port}), or run Scrimp LB in a container on the same network.")),
    CONTAINER_IN_OTHER_NETWORK(error(
            "docker",
            "A container on {machine} is not served",
            "The container {container} (application {application}) has no network in common with Scrimp LB.",
            "Add {network} to the 'networks' of its service. If that is in another Compose file, also declare"
                    + " {network} there with 'external: true'.")),
    CONTAINER_PORT_CLOSED(error(
            "docker",
            "A container on {machine} is not served",
            "The container {container} (application {application}) is not listening on {addresses}.",
            "If the container has finished starting, make the application listen on 0.0.0.0:{port}, or"
                    + " correct its 'port' or the label scrimp.port.")),
    PORT_NOT_PUBLISHED(error(
            Subject.APPLICATION,
            "Clients cannot reach {name}",
            "The container of Scrimp LB on {machine} does not publish port {port}.",
            "To publish it, {advice}.")),
    CONTAINER_LABEL_INVALID(error(
            "docker",
            "A container on {machine} is not served",
            "{error}.",
            "Correct the label and recreate the container.")),
    CONTAINER_LABEL_UNSUPPORTED(error(
            "docker",
            "A container on {machine} was refused",
            "The {containers} cannot be served: {reason}.",
            "Follow that advice. After changing a label, recreate the container.")),
    CONTAINER_MIDDLEWARE_UNMAPPED(error(
            "docker",
            "A container on {machine} was refused",
            "The {containers} cannot be served, because the middleware {middleware} has no translation: {reason}.",
            settingHint(""))),
    CONTAINER_MIDDLEWARE_UNKNOWN(
            error(
                    "docker",
                    "A container on {machine} was refused",
                    "The {containers} cannot be served, because the middleware {middleware} has no translation: {reason}.",
                    "Scrimp LB cannot read this middleware, so look up what it does in Traefik's configuration. "
                            + settingHint(
                                    "Replace \"CHOICE\" with {choices}. The network \"private\" includes every container, and excludes Tailscale. "))),
    CONTAINER_ENTRY_POINT_UNKNOWN(error(
            "docker",
            "A container on {machine} was refused",
            "The {containers} cannot be served until docker.entrypoints says who may use Traefik's entry points.",
            "Does an entry point have middlewares in Traefik's configuration, such as a login? Scrimp LB cannot read them. "
                    + settingHint("Add any other entry point, and replace each \"CHOICE\" with {choices}."
                            + " An entry point that only your LAN or VPN could reach needs an allow list."
                            + " One that redirects to another needs the same filters as that one."
                            + " A router that names no entry point is on all that you list. "))),
    CONTAINER_ENTRY_POINTS_DIFFER(error(
            "docker",
            "A container on {machine} was refused",
            "The {containers} cannot be served, because a router is on entry points with different filters.",
            settingHint("Replace the words in capitals, so that these filters admit the clients of either entry point."
                    + " Name your LAN's own network, such as 192.168.1.0/24, and none that includes the containers."
                    + " Also copy the entry points' other filters, such as headers. "))),
    CONTAINER_RULE_MISSING(error(
            "docker",
            "A container on {machine} was refused",
            "The {containers} cannot be served, because a router has no rule, and Scrimp LB cannot read Traefik's defaultRule.",
            settingHint(
                    "Replace example.com with your domain. With the label traefik.enable=true, that gives {domains}."
                            + " For another domain, add the label traefik.http.routers.NAME.rule instead. "))),
    CONTAINER_NOT_ENABLED(
            error(
                    "docker",
                    "A container on {machine} was refused",
                    "The {containers} cannot be served, because a router has no rule.",
                    "With the label traefik.enable=true, docker.default-domain gives {domains}."
                            + " For another domain, add the label traefik.http.routers.NAME.rule instead. Then recreate the container.")),
    CONTAINER_UNCONFIRMED(error(
            "docker",
            "A container on {machine} is waiting for confirmation",
            "The Traefik labels of the {containers} are not used yet.",
            "If Traefik's entry points have middlewares, such as a login, write them in docker.entrypoints first."
                    + " Then run 'scrimp confirm' on that machine, which lists the routes and asks.")),
    CONTAINER_PROTECTION_IGNORED(error(
            "docker",
            "A container on {machine} was refused",
            "The container {container} is not served: {label} may restrict access to it, and would not apply to the"
                    + " routes that its other labels define.",
            "Write the restriction as scrimp.password, scrimp.login or scrimp.allow, and"
                    + " remove {label}. To keep Traefik's labels instead, use"
                    + " --docker traefik, and remove the scrimp labels for domains, paths and the port.")),
    CONTAINER_REQUESTS_DIVERTED(error(
            "docker",
            "A container on {machine} was refused",
            "The container {container} is not served: {label} may restrict access to it, because it sends the requests"
                    + " to another server, which may be a login proxy.",
            diversionHint() + ".")),
    IMAGE_NOT_INSPECTED(error(
            "docker",
            "A container on {machine} was refused",
            "The container {container} is not served: its image cannot be inspected ({error})."
                    + " Scrimp LB trusts only labels set on the container itself, and needs the image's"
                    + " labels to tell which those are.",
            "If you use a socket proxy, allow requests for /images there. If you trust all your"
                    + " images, you can set docker.trust-images to true instead.")),
    IMAGE_GONE(error(
            "docker",
            "A container on {machine} was refused",
            "The container {container} is not served: its image was replaced or deleted before Scrimp LB saw it."
                    + " Scrimp LB trusts only labels set on the container itself, and needs the image's"
                    + " labels to tell which those are.",
            "Create the container again from the present image. With Compose, run 'docker compose up -d"
                    + " --force-recreate'.")),
    IMAGE_LABELS_IGNORED(error(
            "docker",
            "A container on {machine} was refused",
            "The container {container} is not served: its settings are inherited from its image,"
                    + " and Scrimp LB trusts only settings made on the container itself. A label or variable"
                    + " that repeats the image's value also counts as inherited.",
            "Give the container labels of its own, or set scrimp.enable=false. If you trust all your"
                    + " images, you can set docker.trust-images to true instead.")),
    IMAGE_PROTECTION_IGNORED(error(
            "docker",
            "A container on {machine} was refused",
            "The container {container} is not served: it inherits labels or variables from its"
                    + " image that look like access restrictions. Scrimp LB ignores inherited settings, so"
                    + " serving the container could leave it unprotected.",
            "Override the image's labels and variables with different values on the container. If you"
                    + " trust all your images, you can set docker.trust-images to true instead.")),
    SLEEP_SETTINGS_DIFFER(error(
            Subject.APPLICATION,
            "{name} does not sleep",
            "Its instances on {machine} have different values for 'sleep-after' or 'unit'.",
            "Give all these instances the same values.")),
    SLEEP_FAILED(error(
            Subject.APPLICATION,
            "{name} cannot be put to sleep",
            "It keeps running on {machine}: {error}.",
            "Check that Scrimp is allowed to stop the application's unit or container.")),
    WAKE_FAILED(error(
            Subject.APPLICATION,
            "{name} did not wake up",
            "It could not be started on {machine}, so its clients get 503: {error}.",
            "Check the application's log."));

    private final Definition definition;

    HostingProblem(Definition definition) {
        this.definition = definition;
    }

    /** Returns the hint, without a final period, for a Traefik label that sends requests to another server. */
    public static String diversionHint() {
        return "Give the domain to the server that it names, and add the label scrimp.enable=false to this container."
                + " If the container has other routers that lead to itself, remove only this router and its service."
                + " Do not just remove the label, unless that server is the container itself";
    }

    /** Returns the hint for a missing setting. The explanation is empty, or ends in a space. */
    private static String settingHint(String explanation) {
        return "On that machine, add this to {file}, merging it with keys of the same name: {advice} " + explanation
                + "Then restart Scrimp LB; " + Installation.CURRENT.restartAdvice() + ".";
    }

    @Override
    public Definition definition() {
        return definition;
    }
}
