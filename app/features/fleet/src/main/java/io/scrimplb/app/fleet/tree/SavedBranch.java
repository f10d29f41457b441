package io.scrimplb.app.fleet.tree;

import io.scrimplb.io.IpLiteral;
import java.net.InetAddress;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The saved state of a child load balancer. It lets the child accept requests from its parents immediately after a
 * restart.
 *
 * @param parents the source addresses of the parent load balancers
 * @param ports the port allocated to each application version
 */
public record SavedBranch(Set<InetAddress> parents, Map<ParentPorts.Key, Integer> ports) {

    public static final SavedBranch NOTHING = new SavedBranch(Set.of(), Map.of());

    private static final Pattern PORT = Pattern.compile("port ([0-9]{1,5}) (\\S+) (.*)");
    private static final String PARENT = "parent ";

    /**
     * Parses the file, skipping malformed lines.
     *
     * @param cluster identifies the parents' cluster. Addresses saved for a different cluster are ignored
     */
    public static SavedBranch parse(String text, String cluster) {
        Set<InetAddress> parents = new HashSet<>();
        Map<ParentPorts.Key, Integer> ports = new LinkedHashMap<>();
        boolean same = text.startsWith(cluster + '\n');
        text.lines().forEach(line -> {
            Matcher port = PORT.matcher(line);
            if (port.matches()) {
                ports.put(new ParentPorts.Key(port.group(2), port.group(3)), Integer.parseInt(port.group(1)));
            } else if (same && line.startsWith(PARENT)) {
                IpLiteral.parse(line.substring(PARENT.length())).ifPresent(parents::add);
            }
        });
        return new SavedBranch(parents, ports);
    }

    /** Returns the contents of the state file. */
    public String text(String cluster) {
        StringBuilder text = new StringBuilder(cluster).append('\n');
        parents.forEach(
                parent -> text.append(PARENT).append(parent.getHostAddress()).append('\n'));
        ports.forEach(
                (key, port) -> text.append("port " + port + ' ' + key.application() + ' ' + key.version() + '\n'));
        return text.toString();
    }
}
