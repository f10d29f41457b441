package io.scrimplb.app.fleet.orchestrator.actuator;

import io.scrimplb.membership.trust.Invitation;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * What a new machine needs to know.
 *
 * @param name from {@link #newName}. The member must have it as its host name
 * @param term fencing term of the master
 * @param seeds addresses of load balancers, with their ports
 * @param credential in a cluster with a secret: a join token for a backend, an invitation for a load balancer
 * @param start shell commands of the operator
 */
public record MachineOrder(String name, long term, List<String> seeds, Optional<String> credential, String start) {
    private static final Pattern NAME = Pattern.compile("scrimp-(lb|backend)-[0-9a-f]{12}");

    /** A name that no other machine has. */
    public static String newName(boolean backend, RandomGenerator random) {
        return "scrimp-" + (backend ? "backend-" : "lb-") + HexFormat.of().toHexDigits(random.nextLong(), 12);
    }

    /** Whether {@link #newName} could have made it. */
    public static boolean isName(String name) {
        return NAME.matcher(name).matches();
    }

    /** The variables for {@link #start}. */
    Map<String, String> environment() {
        Map<String, String> variables = new TreeMap<>();
        variables.put("HOSTNAME", name);
        variables.put("JOIN", seeds.stream().map(seed -> "--join " + seed).collect(Collectors.joining(" ")));
        credential.ifPresent(
                text -> variables.put(Invitation.isMeant(text) ? "SCRIMP_INVITATION" : "SCRIMP_JOIN_TOKEN", text));
        return variables;
    }

    /** A shell script that sets the variables and runs {@link #start}. cloud-init takes it as user data. */
    String script() {
        StringBuilder script = new StringBuilder("#!/bin/sh\n");
        environment().forEach((key, value) -> script.append("export " + key + "='" + value.replace("'", "") + "'\n"));
        return script.append(start).append('\n').toString();
    }

    /** Without the token. */
    @Override
    public String toString() {
        return name;
    }
}
